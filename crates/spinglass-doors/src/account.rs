//! The account of a client on loopback, which any user of the machine can reach.

use std::ffi::CString;
use std::net::SocketAddr;

use nix::unistd::{Gid, Uid, User};
use spinglass::internal::tcp_client_user;
use tokio::net::TcpStream;

/// The advice for a client that is neither the owner nor in the group.
pub(crate) const WHO_IS_ADMITTED: &str =
    "this agent admits only root, its own user and, to read, the users in its group";

/// How a client's user is related to the agent's.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Account {
    /// The agent's own user, or root.
    Owner,
    /// A member of the agent's primary group, by the system's user database.
    Group,
    /// Any other user, or a client whose user the kernel does not know.
    Other,
}

/// The two ends of a client's connection.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Ends {
    client: SocketAddr,
    server: SocketAddr,
}

impl Ends {
    pub(crate) fn of(stream: &TcpStream) -> std::io::Result<Self> {
        Ok(Self { client: stream.peer_addr()?, server: stream.local_addr()? })
    }

    /// Finds the client's account. The user database may be on another machine, so that happens on
    /// another thread.
    pub(crate) async fn account(self) -> Account {
        let find = move || match tcp_client_user(self.client, self.server).map(Uid::from_raw) {
            Some(user) if user.is_root() || user == Uid::effective() => Account::Owner,
            Some(user) if is_in_group(user, Gid::effective()) => Account::Group,
            _ => Account::Other,
        };
        tokio::task::spawn_blocking(find).await.unwrap_or(Account::Other)
    }
}

#[cfg(target_os = "linux")]
fn is_in_group(user: Uid, group: Gid) -> bool {
    let Ok(Some(user)) = User::from_uid(user) else { return false };
    let Ok(name) = CString::new(user.name) else { return false };
    nix::unistd::getgrouplist(&name, user.gid).is_ok_and(|groups| groups.contains(&group))
}

#[cfg(not(target_os = "linux"))]
const fn is_in_group(_: Uid, _: Gid) -> bool {
    false
}
