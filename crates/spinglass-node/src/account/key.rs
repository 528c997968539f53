//! The private group key of members that were given none.
//!
//! It keeps other accounts out of a fleet on loopback. Nothing on disk depends on it, so a lost key
//! costs only a restart of the members that still run with it.

use std::fs::File;
use std::io;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use spinglass_crypto::{GroupKeys, KeyError, beside};

use super::{create_private_directory, state_home};
use crate::alarms::{Alarm, Alarms};
use crate::env;

const FILE: &str = "user.key";
const ALARM: &str = "user_key";
const RETRY_AFTER: Duration = Duration::from_secs(5);

/// This process's key while the file can't be used. Its members thus still find each other.
static UNSAVED: Mutex<Option<GroupKeys>> = Mutex::new(None);

/// The key that this account's members share.
#[derive(Debug)]
pub struct UserKey {
    keys: GroupKeys,
    /// Set if the key could not be saved, so that other processes have another one.
    alarm: Option<Alarm>,
}

impl UserKey {
    /// The key of the agent that a member joins, which may run with another home directory.
    pub(crate) const fn of_agent(keys: GroupKeys) -> Self {
        Self { keys, alarm: None }
    }

    pub const fn keys(&self) -> &GroupKeys {
        &self.keys
    }

    /// Reads the account's key, and makes it at first use.
    ///
    /// # Errors
    /// The file is damaged, or other accounts can read it.
    pub fn load() -> Result<Self, KeyError> {
        let mut unsaved = UNSAVED.lock().unwrap_or_else(PoisonError::into_inner);
        let new = unsaved.clone().unwrap_or_else(GroupKeys::generate);
        let reason = match state_home().map(|home| load_or_store(&home, &new)) {
            Ok(Ok(keys)) => return Ok(Self { keys, alarm: None }),
            Ok(Err(KeyError::Io { path, source })) => format!("{}: {source}", path.display()),
            Ok(Err(error @ KeyError::Denied { .. })) => error.to_string(),
            Ok(Err(error)) => return Err(error),
            Err(error) => error.to_string(),
        };
        *unsaved = Some(new.clone());
        let says = format!(
            "this account's private key can't be saved, so other processes reach this member \
             only through an agent's socket: {reason}"
        );
        let advice = "free space on its disk, or else set $XDG_STATE_HOME to a writable directory \
                      or give all members a group key, and start them again";
        Ok(Self { keys: new, alarm: Some(Alarm::new(ALARM, says, advice)) })
    }

    /// Keeps the alarm raised, if there is one, until the key has been saved.
    pub(crate) async fn keep_trying(self, alarms: Arc<Alarms>) {
        let Some(alarm) = self.alarm else { return };
        let _raised = alarms.hold(alarm);
        loop {
            env::sleep(RETRY_AFTER).await;
            if let Ok(Ok(Self { keys, alarm: None })) = env::blocking(Self::load).await
                && keys.text() == self.keys.text()
            {
                return;
            }
        }
    }
}

fn load_or_store(home: &Path, new: &GroupKeys) -> Result<GroupKeys, KeyError> {
    let path = home.join(FILE);
    if !path.exists() {
        // Programs that start together for the first time must end up with one key.
        let _lock = lock(&path).map_err(|source| KeyError::Io { path: path.clone(), source })?;
        if !path.exists() {
            new.store(&path, false)?;
        }
    }
    GroupKeys::load(&path)
}

fn lock(key_file: &Path) -> io::Result<File> {
    if let Some(directory) = key_file.parent() {
        create_private_directory(directory)?;
    }
    let file =
        File::options().append(true).create(true).mode(0o600).open(beside(key_file, ".lock"))?;
    file.lock()?;
    Ok(file)
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::MetadataExt as _;

    use super::*;

    #[test]
    fn programs_that_start_together_get_one_private_key() {
        let parent = tempfile::tempdir().unwrap();
        let home = parent.path().join("state/spinglass");
        let start = || load_or_store(&home, &GroupKeys::generate()).unwrap().text();
        let keys: Vec<_> = std::thread::scope(|scope| {
            let programs: Vec<_> = (0..16).map(|_| scope.spawn(start)).collect();
            programs.into_iter().map(|program| program.join().unwrap()).collect()
        });
        assert!(keys.iter().all(|key| *key == keys[0]));
        let mode = |path: &Path| path.metadata().unwrap().mode() & 0o777;
        assert_eq!((mode(&home), mode(&home.join(FILE))), (0o700, 0o600));
    }
}
