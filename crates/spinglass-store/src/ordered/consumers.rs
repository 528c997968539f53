//! The state machine and the subscribers of an ordered group at one member.
//!
//! Invariant: both get the same messages and views in the same order. Where a snapshot or another
//! group replaces messages, subscribers get `Skipped`.

use bytes::Bytes;
use spinglass_core::MemberId;

use super::application::{
    Application, OrderedEvent, OrderedMessage, OrderedView, Stateless, fetch,
};
use super::attachment::Attachment;
use super::pending::PendingCalls;
use super::position::Position;
use super::readers::{OrderedEvents, Readers};

pub(super) struct Consumers {
    attachment: Attachment,
    readers: Readers,
    position: Position,
    /// Whether a view or a snapshot was delivered. Any later snapshot skips messages.
    has_begun: bool,
    /// Whether subscribers have got `Skipped` since the last view.
    has_skipped: bool,
}

impl Consumers {
    pub(super) fn new(application: Option<Box<dyn Application>>) -> Self {
        Self {
            attachment: Attachment::new(application),
            readers: Readers::default(),
            position: Position::default(),
            has_begun: false,
            has_skipped: false,
        }
    }

    /// The position of the last message that was delivered.
    pub(super) const fn position(&self) -> Position {
        self.position
    }

    /// Returns `false` if it is too late for a state machine.
    pub(super) fn attach(&mut self, application: Box<dyn Application>) -> bool {
        self.attachment.attach(application)
    }

    /// Goes on without a state machine, unless one is attached.
    pub(super) fn settle(&mut self, is_strict: bool) {
        self.attachment.settle(Stateless { is_strict });
    }

    pub(super) const fn awaits_application(&self) -> bool {
        self.attachment.is_awaited()
    }

    pub(super) fn stop_waiting(&mut self) {
        self.attachment.stop_waiting();
    }

    /// The state machine, for taking its snapshots.
    pub(super) fn application(&mut self) -> &mut (dyn Application + 'static) {
        self.attachment.application()
    }

    pub(super) fn subscribe(&mut self) -> OrderedEvents {
        self.readers.add()
    }

    /// Delivers the messages that follow the position `after`. If this member sent them, `own` is
    /// the first one's number, and their callers are answered.
    pub(super) fn on_messages(
        &mut self,
        after: Position,
        from: MemberId,
        own: Option<u64>,
        messages: Vec<Bytes>,
        pending: &mut PendingCalls,
    ) {
        self.position = after;
        let application = self.attachment.application();
        if application.reads() {
            fetch(messages.iter());
        }
        let mut events = Vec::with_capacity(messages.len());
        for (payload, offset) in messages.into_iter().zip(0..) {
            self.position = self.position.next();
            let message = OrderedMessage { position: self.position, from, payload };
            let answer = application.message(&message, own.is_some());
            if let Some(first) = own {
                pending.answer(first + offset, Ok((self.position, answer)));
            }
            events.push(OrderedEvent::Message(message));
        }
        self.readers.dispatch_all(events);
    }

    /// Delivers a view. That of another group may have reached the same position with other
    /// messages. `publish` sees the view before subscribers do.
    pub(super) fn on_view(
        &mut self,
        view: OrderedView,
        is_other_group: bool,
        publish: impl FnOnce(&OrderedView),
    ) {
        if !std::mem::take(&mut self.has_skipped) && is_other_group {
            self.readers.dispatch(OrderedEvent::Skipped { until: self.position });
        }
        let view = OrderedView { position: self.position, ..view };
        self.attachment.application().view(&view);
        publish(&view);
        self.readers.dispatch(OrderedEvent::View(view));
        self.has_begun = true;
    }

    /// Returns `false` if the state machine refuses the snapshot.
    pub(super) fn on_snapshot(&mut self, position: Position, state: &Bytes) -> bool {
        if !self.attachment.application().load(position, state) {
            return false;
        }
        if position != self.position && self.has_begun {
            self.readers.dispatch(OrderedEvent::Skipped { until: position });
            self.has_skipped = true;
        }
        self.position = position;
        self.has_begun = true;
        true
    }

    /// `publish` runs before subscribers see the change.
    pub(super) fn on_paused(&mut self, is_paused: bool, publish: impl FnOnce()) {
        self.attachment.application().paused(is_paused);
        publish();
        self.readers.dispatch(if is_paused { OrderedEvent::Paused } else { OrderedEvent::Resumed });
    }
}

#[cfg(test)]
mod tests {
    use std::pin::pin;
    use std::task::{Context, Poll, Waker};

    use super::*;

    fn skips(events: &mut OrderedEvents) -> Vec<Position> {
        let (mut skips, cx) = (Vec::new(), &mut Context::from_waker(Waker::noop()));
        while let Poll::Ready(Some(event)) = pin!(events.next()).poll(cx) {
            if let OrderedEvent::Skipped { until } = event {
                skips.push(until);
            }
        }
        skips
    }

    #[test]
    fn subscribers_are_told_once_of_the_messages_that_a_later_snapshot_replaces() {
        let mut consumers = Consumers::new(Some(Box::new(Stateless { is_strict: false })));
        let mut events = consumers.subscribe();
        let first = Position::default().next();
        assert!(consumers.on_snapshot(first, &Bytes::new()));
        assert_eq!(skips(&mut events), []);

        assert!(consumers.on_snapshot(first.next(), &Bytes::new()));
        consumers.on_view(OrderedView::default(), true, |_| ());
        assert_eq!(skips(&mut events), [first.next()]);

        consumers.on_view(OrderedView::default(), true, |_| ());
        assert_eq!(skips(&mut events), [first.next()], "another group has other messages");
    }
}
