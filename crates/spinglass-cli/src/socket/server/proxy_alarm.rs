//! The alarm `proxy`, which a command holds while its connection is open.

use std::sync::{Arc, Mutex, PoisonError, Weak};

use spinglass::{Alarm, Node};
use tokio::sync::OwnedSemaphorePermit;

const ALARM: &str = "proxy";

const TEXT_CHARS_MAX: usize = 1000;

/// One client's contribution to the `proxy` alarm, which reports an outdated proxy configuration.
/// Dropping it withdraws the client's text.
#[derive(Debug)]
pub(super) struct ProxyAlarm {
    node: Weak<Node>,
    text: Arc<str>,
    _permit: OwnedSemaphorePermit,
}

impl ProxyAlarm {
    pub(super) fn raise(node: &Arc<Node>, text: String, permit: OwnedSemaphorePermit) -> Self {
        let text = text.chars().take(TEXT_CHARS_MAX).collect::<String>().into();
        let alarm = Self { node: Arc::downgrade(node), text, _permit: permit };
        alarm.update(|texts| texts.push(Arc::clone(&alarm.text)));
        alarm
    }

    fn update(&self, change: impl FnOnce(&mut Vec<Arc<str>>)) {
        // A process has one agent.
        static TEXTS: Mutex<Vec<Arc<str>>> = Mutex::new(Vec::new());
        let mut texts = TEXTS.lock().unwrap_or_else(PoisonError::into_inner);
        change(&mut texts);
        let advice = "a proxy here is out of date until that is fixed: its command keeps trying";
        match self.node.upgrade() {
            Some(node) if texts.is_empty() => node.clear_alarm(ALARM),
            Some(node) => node.raise_alarm(Alarm::new(ALARM, texts.join("; "), advice)),
            None => (),
        }
    }
}

impl Drop for ProxyAlarm {
    fn drop(&mut self) {
        self.update(|texts| texts.retain(|text| !Arc::ptr_eq(text, &self.text)));
    }
}
