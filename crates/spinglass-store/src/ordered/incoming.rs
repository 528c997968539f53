//! Passes what arrives on an ordered group's topics to its engine.

use std::collections::VecDeque;
use std::task::Context;
use std::time::Duration;

use spinglass_core::{MemberId, Message};
use spinglass_node::delivery::counter_header::count_of;
use spinglass_node::delivery::event::Event;
use spinglass_node::delivery::subscription::Subscription;
use spinglass_order::{Incarnation, Input, MemberIncarnation};

use super::engine::Engine;
use super::rights::Rights;
use super::sequence::{self, Numbers};
use super::transmitter::CLOCK;

pub(super) struct Incoming {
    payload: Polled,
    log: Polled,
    /// This member's own control topic.
    own: Polled,
    numbers: Numbers,
}

impl Incoming {
    pub(super) fn new(subscriptions: [Subscription; 3]) -> Self {
        let [payload, log, own] =
            subscriptions.map(|subscription| Polled { subscription, events: VecDeque::new() });
        Self { payload, log, own, numbers: Numbers::default() }
    }

    /// Returns whether control messages have arrived.
    pub(super) fn poll_control(&mut self, cx: &mut Context<'_>) -> bool {
        self.log.poll(cx) | self.own.poll(cx)
    }

    /// Returns whether payloads have arrived.
    pub(super) fn poll_payloads(&mut self, cx: &mut Context<'_>) -> bool {
        self.payload.poll(cx)
    }

    /// The senders of the control messages that have arrived.
    pub(super) fn senders(&self) -> impl Iterator<Item = MemberId> {
        self.log.events.iter().chain(&self.own.events).filter_map(sender_of)
    }

    /// Whether the node has stopped.
    pub(super) fn is_closed(&self) -> bool {
        [&self.payload, &self.log, &self.own].iter().any(|topic| topic.subscription.is_closed())
    }

    pub(super) fn receive(&mut self, engine: &mut Engine, rights: &Rights, now: Duration) {
        let mut payloads = Vec::new();
        for event in self.payload.events.drain(..) {
            match event {
                Event::Message(message) => {
                    let sender = incarnation_of(&message);
                    if let Some((number, expiry)) = sequence::header_of(&message) {
                        engine.on_header(now, sender, number, expiry);
                    }
                    self.numbers.take(sender, message, &mut payloads);
                }
                Event::MemberDown { id, incarnation, .. } => {
                    let member = spinglass_order::MemberId(id.0);
                    let peer =
                        MemberIncarnation { member, incarnation: Incarnation(incarnation.0) };
                    engine.input(now, Input::Down(peer));
                }
                // The next message's number shows what is missing.
                _ => (),
            }
        }
        if !payloads.is_empty() {
            engine.on_payloads(now, payloads);
        }
        for event in self.log.events.drain(..).chain(self.own.events.drain(..)) {
            if let Event::Message(message) = event
                && engine.admit(&message)
            {
                let (from, right) = (incarnation_of(&message), rights.of(message.stream.sender));
                let clock = count_of(&message, CLOCK);
                engine.on_control(now, from, right, message.payload);
                if let Some(clock) = clock {
                    engine.on_clock(now, from.member, clock);
                }
            }
        }
    }
}

/// A subscription to one of an ordered group's topics, with the events received but not yet
/// processed.
#[derive(Debug)]
struct Polled {
    subscription: Subscription,
    events: VecDeque<Event>,
}

impl Polled {
    /// Moves the subscription's pending events into the buffer. Returns whether there are any, or
    /// the subscription has closed.
    fn poll(&mut self, cx: &mut Context<'_>) -> bool {
        self.subscription.poll_batch(&mut self.events, cx).is_ready()
    }
}

fn sender_of(event: &Event) -> Option<MemberId> {
    let Event::Message(message) = event else { return None };
    Some(message.stream.sender)
}

/// The incarnation of a message's sender.
fn incarnation_of(message: &Message) -> MemberIncarnation {
    let stream = &message.stream;
    let member = spinglass_order::MemberId(stream.sender.0);
    MemberIncarnation { member, incarnation: Incarnation(stream.incarnation.0) }
}
