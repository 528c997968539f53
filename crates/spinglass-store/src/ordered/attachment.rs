//! The time between joining an ordered group and saying what to do with its messages.
//!
//! A program joins first, and attaches its state machine next. A member that never does must not
//! hold up the others, so delivery waits only briefly. But a busy machine can take longer than any
//! such wait. So what is delivered meanwhile is kept, and replayed to a state machine that is late.

use bytes::Bytes;

use super::application::{Answer, Application, OrderedMessage, OrderedView};
use super::position::Position;

/// The most deliveries that are kept for a late state machine, beside one snapshot.
const DELIVERIES_MAX: usize = 4096;
/// The most bytes in their messages.
const BYTES_MAX: usize = 4 << 20;

/// The receiver of an ordered group's deliveries.
pub(super) enum Attachment {
    /// Messages and snapshots wait for the program.
    Awaited(Backlog),
    /// The wait is over, but a state machine can still be attached.
    Overdue(Backlog),
    Settled(Box<dyn Application>),
}

impl Attachment {
    pub(super) fn new(application: Option<Box<dyn Application>>) -> Self {
        application.map_or_else(|| Self::Awaited(Backlog::default()), Self::Settled)
    }

    pub(super) const fn is_awaited(&self) -> bool {
        matches!(self, Self::Awaited(_))
    }

    pub(super) fn stop_waiting(&mut self) {
        if let Self::Awaited(backlog) = self {
            *self = Self::Overdue(std::mem::take(backlog));
        }
    }

    /// Attaches a state machine, and brings it up to date. Returns `false` if it is too late.
    pub(super) fn attach(&mut self, mut application: Box<dyn Application>) -> bool {
        let (Self::Awaited(backlog) | Self::Overdue(backlog)) = self else { return false };
        if !backlog.replay(application.as_mut()) {
            return false;
        }
        *self = Self::Settled(application);
        true
    }

    /// Installs `fallback` for good, unless an application is attached.
    pub(super) fn settle(&mut self, fallback: impl Application + 'static) {
        if !matches!(self, Self::Settled(_)) {
            *self = Self::Settled(Box::new(fallback));
        }
    }

    pub(super) fn application(&mut self) -> &mut (dyn Application + 'static) {
        match self {
            Self::Awaited(backlog) | Self::Overdue(backlog) => backlog,
            Self::Settled(application) => application.as_mut(),
        }
    }
}

/// The deliveries that a state machine has missed.
#[derive(Default)]
pub(super) struct Backlog {
    deliveries: Vec<Missed>,
    bytes: usize,
    /// Whether no state machine can follow any more: deliveries were dropped, or another member
    /// was sent an empty snapshot.
    is_void: bool,
}

enum Missed {
    Snapshot(Position, Bytes),
    Message(OrderedMessage),
    View(OrderedView),
}

impl Backlog {
    fn push(&mut self, missed: Missed) {
        if self.deliveries.len() > DELIVERIES_MAX || self.bytes > BYTES_MAX {
            self.make_void();
        }
        if !self.is_void {
            self.deliveries.push(missed);
        }
    }

    fn make_void(&mut self) {
        *self = Self { is_void: true, ..Self::default() };
    }

    /// Returns whether `application` is up to date now.
    fn replay(&self, application: &mut dyn Application) -> bool {
        for missed in &self.deliveries {
            match missed {
                Missed::Snapshot(position, state) => {
                    if !application.load(*position, state) {
                        return false;
                    }
                }
                Missed::Message(message) => drop(application.message(message, false)),
                Missed::View(view) => application.view(view),
            }
        }
        !self.is_void
    }
}

impl Application for Backlog {
    fn message(&mut self, message: &OrderedMessage, _: bool) -> Option<Answer> {
        self.bytes += message.payload.len();
        self.push(Missed::Message(message.clone()));
        None
    }

    fn reads(&self) -> bool {
        false
    }

    fn view(&mut self, view: &OrderedView) {
        self.push(Missed::View(view.clone()));
    }

    fn paused(&mut self, _: bool) {}

    fn save(&mut self) -> Bytes {
        self.make_void();
        Bytes::new()
    }

    fn load(&mut self, position: Position, state: &Bytes) -> bool {
        // A snapshot replaces all that came before it.
        self.deliveries.clear();
        self.bytes = 0;
        self.push(Missed::Snapshot(position, state.clone()));
        true
    }
}

#[cfg(test)]
mod tests {
    use super::super::application::Stateless;
    use super::*;

    fn overdue_after(messages: usize, payload: &Bytes) -> Attachment {
        let mut attachment = Attachment::new(None);
        attachment.stop_waiting();
        let (position, from) = Default::default();
        let message = OrderedMessage { position, from, payload: payload.clone() };
        for _ in 0..messages {
            attachment.application().message(&message, false);
        }
        attachment
    }

    fn attaches(mut attachment: Attachment) -> bool {
        attachment.attach(Box::new(Stateless { is_strict: true }))
    }

    #[test]
    fn a_state_machine_is_refused_once_the_backlog_has_overflowed() {
        assert!(attaches(overdue_after(DELIVERIES_MAX, &Bytes::new())));
        assert!(!attaches(overdue_after(2 * DELIVERIES_MAX, &Bytes::new())));
        let large = Bytes::from(vec![0; BYTES_MAX / 2]);
        assert!(attaches(overdue_after(2, &large)));
        assert!(!attaches(overdue_after(3, &large)));
    }

    #[test]
    fn a_state_machine_is_refused_after_an_empty_state_was_given_or_an_invalid_one_taken() {
        let mut provider = overdue_after(0, &Bytes::new());
        assert!(provider.application().save().is_empty());
        assert!(!attaches(provider));
        let mut joiner = overdue_after(0, &Bytes::new());
        assert!(joiner.application().load(Position::default(), &Bytes::from("a state")));
        assert!(!attaches(joiner));
    }
}
