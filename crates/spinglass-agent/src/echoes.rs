//! Recognizes one client's messages among all that its agent sends.

use std::collections::hash_map::{Entry, HashMap};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use spinglass::Group;
use spinglass::env::sleep;

/// The maximum number of distinct payloads that one client has published but the agent has not yet
/// sent. At this limit, publishing waits.
const UNSENT_MAX: usize = 16_384;
const POLL_INTERVAL: Duration = Duration::from_millis(2);

/// Counts one client's unsent messages by payload hash, to recognize them among all the messages
/// that its agent sends.
#[derive(Debug, Default)]
pub(crate) struct Echoes(Mutex<HashMap<blake3::Hash, usize>>);

impl Echoes {
    fn lock(&self) -> MutexGuard<'_, HashMap<blake3::Hash, usize>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records the hash of a payload that the client is about to publish, first waiting if
    /// `UNSENT_MAX` are outstanding.
    pub(crate) async fn expect(&self, payload: &[u8], topic: &Group) {
        if self.lock().len() >= UNSENT_MAX {
            let has_room = async {
                while self.lock().len() >= UNSENT_MAX {
                    sleep(POLL_INTERVAL).await;
                }
            };
            tokio::select! {
                biased;
                () = has_room => (),
                // Any that are left then were refused, or the node is gone.
                _ = topic.flush() => self.lock().clear(),
            }
        }
        let hash = blake3::hash(payload);
        *self.lock().entry(hash).or_default() += 1;
    }

    /// Returns whether a just-sent payload was registered with `expect`, and if so removes one
    /// registration.
    pub(crate) fn take(&self, payload: &[u8]) -> bool {
        let mut counts = self.lock();
        if counts.is_empty() {
            return false;
        }
        let Entry::Occupied(mut count) = counts.entry(blake3::hash(payload)) else { return false };
        *count.get_mut() -= 1;
        if *count.get() == 0 {
            count.remove();
        }
        true
    }
}
