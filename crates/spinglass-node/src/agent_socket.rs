//! The location of an agent's command socket, for the agent and all its clients.
//!
//! Any user can create any name in the temporary folder. So a default socket there counts only if
//! its folder, and the process behind it, belong to the caller. If another user has taken the
//! folder's name, the agent uses a name with a random suffix, which clients find by its owner.

use std::ffi::OsString;
use std::fs::{self, Metadata};
use std::io::{self, ErrorKind};
use std::os::unix::fs::{FileTypeExt as _, MetadataExt as _};
use std::path::{Path, PathBuf};

use rustix::process::{geteuid, getuid};
use spinglass_crypto::{beside, random};
use tokio::net::UnixStream;

/// The socket of an agent that runs as a system service, as in the unit file.
const SERVICE_SOCKET: &str = "/run/spinglass/agent.sock";

/// The path of a Unix socket on which an agent may listen for commands.
#[derive(Debug, Clone)]
pub struct AgentSocket {
    path: PathBuf,
    /// Whether the socket must belong to this user, because its path is a default that another user
    /// could have created first.
    must_be_own: bool,
}

impl AgentSocket {
    /// The socket at a path that the user has chosen, or else the default of this user's agent.
    #[must_use]
    pub fn new(chosen: Option<PathBuf>) -> Self {
        if let Some(path) = chosen {
            return Self { path, must_be_own: false };
        }
        let temporary = std::env::temp_dir();
        if let Some(folder) = std::env::var_os("XDG_RUNTIME_DIR").map(PathBuf::from)
            && let Some(found) = fs::metadata(&folder).ok().filter(Metadata::is_dir)
        {
            let must_be_own = folder.starts_with(&temporary) || found.mode() & 0o002 != 0;
            return Self { path: folder.join("spinglass.sock"), must_be_own };
        }
        Self::outside_session()
    }

    /// The sockets that a client tries, in order: the chosen one, or else this user's and the
    /// system service's.
    #[must_use]
    pub fn candidates(chosen: Option<PathBuf>) -> Vec<Self> {
        if chosen.is_some() {
            return vec![Self::new(chosen)];
        }
        let mut candidates = vec![Self::new(None)];
        // A job of cron has no $XDG_RUNTIME_DIR, and must find a login's agent all the same.
        let (of_session, outside) = (Self::of_session(), Self::outside_session());
        if candidates[0].path == of_session.path {
            candidates.push(outside);
        } else if candidates[0].path == outside.path {
            candidates.push(of_session);
        }
        candidates.push(Self::new(Some(SERVICE_SOCKET.into())));
        candidates
    }

    fn of_session() -> Self {
        let path = format!("/run/user/{}/spinglass.sock", getuid().as_raw());
        Self { path: path.into(), must_be_own: false }
    }

    fn outside_session() -> Self {
        Self { path: own_folder(&std::env::temp_dir()).join("agent.sock"), must_be_own: true }
    }

    /// Returns this socket path with `suffix` appended, for a process that runs alongside the
    /// agent.
    #[must_use]
    pub fn with_suffix(&self, suffix: &str) -> Self {
        Self { path: beside(&self.path, suffix), ..*self }
    }

    /// The filesystem path of the agent's Unix command socket.
    #[must_use]
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// A name for this socket that stays the same however its path is written. A user's default
    /// socket has one name in a login session and outside it, although its path differs.
    #[must_use]
    pub fn lasting_name(&self) -> OsString {
        if self.path == Self::of_session().path || self.path == Self::outside_session().path {
            return "default".into();
        }
        let path = std::path::absolute(&self.path).unwrap_or_else(|_| self.path.clone());
        let folder = path.parent().and_then(|folder| fs::canonicalize(folder).ok());
        match folder.zip(path.file_name()) {
            Some((folder, name)) => folder.join(name).into(),
            None => path.into(),
        }
    }

    /// Whether this is the socket of the system service.
    #[must_use]
    pub(crate) fn is_of_service(&self) -> bool {
        self.path == Path::new(SERVICE_SOCKET)
    }

    /// Whether the path has a socket that this user may trust, even if no process listens there.
    #[must_use]
    pub fn exists(&self) -> bool {
        let found = fs::metadata(&self.path);
        found.is_ok_and(|found| found.file_type().is_socket()) && !self.is_foreign()
    }

    /// Whether another user has created the default socket, or the folder that would hold it.
    #[must_use]
    pub fn is_foreign(&self) -> bool {
        let is_other = |found: Metadata| !is_own(&found);
        // The temporary folder itself belongs to root.
        let is_other_folder = |found: Metadata| found.uid() != 0 && is_other(found);
        let folder = self.path.parent().and_then(|folder| fs::metadata(folder).ok());
        self.must_be_own
            && (fs::symlink_metadata(&self.path).is_ok_and(is_other)
                || folder.is_some_and(is_other_folder))
    }

    /// Connects to the agent's command socket, rejecting a default socket that another user owns.
    ///
    /// # Errors
    /// The system's error, or [`ErrorKind::NotFound`] for a default socket of another user.
    pub async fn connect(&self) -> io::Result<UnixStream> {
        let foreign = || io::Error::new(ErrorKind::NotFound, "the socket is another user's");
        if self.is_foreign() {
            return Err(foreign());
        }
        let stream = UnixStream::connect(&self.path).await?;
        // The file may have been replaced since the check above.
        if self.must_be_own && stream.peer_cred()?.uid() != geteuid().as_raw() {
            return Err(foreign());
        }
        Ok(stream)
    }
}

fn is_own(found: &Metadata) -> bool {
    found.uid() == geteuid().as_raw()
}

/// Returns this user's socket directory under `temporary`, or an unused path at which to create
/// one.
fn own_folder(temporary: &Path) -> PathBuf {
    let is_own_folder =
        |path: &Path| fs::symlink_metadata(path).is_ok_and(|it| it.is_dir() && is_own(&it));
    let name = format!("spinglass-{}", getuid().as_raw());
    let usual = temporary.join(&name);
    if is_own_folder(&usual) {
        return usual;
    }
    // The other user may have removed the usual folder since the agent chose another.
    let prefix = format!("{name}.");
    let entries = fs::read_dir(temporary).into_iter().flatten().flatten();
    let similar = entries.filter(|it| it.file_name().to_string_lossy().starts_with(&prefix));
    match similar.map(|entry| entry.path()).filter(|path| is_own_folder(path)).min() {
        Some(other) => other,
        None if fs::symlink_metadata(&usual).is_err() => usual,
        None => temporary.join(format!("{prefix}{:012x}", u64::from_le_bytes(random()) >> 16)),
    }
}
