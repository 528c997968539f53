//! Keeps a sender's messages in order across its restarts, each of which begins a new stream.
//!
//! The new stream waits until the earlier ones have delivered or given up all known packets. If
//! further packets of those turn up after it has begun, they are a gap.

use alloc::vec::Vec;

use super::delivery::Consumer;
use crate::id::StreamId;
use crate::multicast::streams::set::Class;
use crate::multicast::streams::stream::Stream;
use crate::multicast::{Cx, Multicast};

impl Multicast {
    /// Delivers the next messages and gaps of a stream that changed.
    pub(crate) fn deliver(&mut self, id: StreamId, cx: &mut Cx<'_>) {
        if self.streams.incarnations(id).all(|it| it.id == id) || !self.keeps_order(id) {
            return self.deliver_stream(id, cx);
        }
        let mut ids: Vec<_> = self.streams.incarnations(id).map(|it| it.id).collect();
        ids.sort_unstable();
        let begun = self.streams.incarnations(id).filter(|it| it.tally.messages_delivered > 0);
        let begun = begun.map(|it| it.id).max();
        // Packets that wait cannot be released.
        let must_flush = self.buffered.bytes() > self.config.catch_up_bytes_max()
            || self.streams.incarnations(id).any(|it| it.window.is_overfull());
        let (latest, mut must_wait) = (ids.last().copied(), false);
        for id in ids {
            let Some(stream) = self.streams.peek_mut(&id).filter(|it| it.window.has_undelivered())
            else {
                continue;
            };
            if stream.start.is_replayed() && Some(id) < begun {
                // The application has asked for these old messages.
                self.deliver_stream(id, cx);
            } else if must_wait {
                stream.upstream.awaited_round = self.round;
            } else {
                if Some(id) < begun {
                    stream.abandon();
                } else if must_flush && Some(id) < latest {
                    stream.give_up_all();
                }
                self.deliver_stream(id, cx);
                must_wait = Some(id) >= begun
                    && self.streams.get(&id).is_some_and(|it| it.window.has_undelivered());
            }
        }
    }

    /// Gives up a stream's missing packets, and delivers all others at once.
    pub(in crate::multicast) fn flush_stream(&mut self, id: StreamId, cx: &mut Cx<'_>) {
        let open =
            self.streams.incarnations(id).filter(|it| it.id <= id && it.window.has_undelivered());
        let open = open.map(|it| it.id).filter(|it| *it == id || self.keeps_order(id));
        for id in open.collect::<Vec<_>>() {
            self.resolve_start(id, u64::MAX, cx);
            if let Some(stream) = self.streams.peek_mut(&id) {
                stream.give_up_all();
            }
            self.deliver(id, cx);
        }
    }

    /// Whether the stream must wait for its sender's earlier incarnations. Internal topics
    /// distinguish incarnations themselves, and must not wait for a dead one.
    fn keeps_order(&self, id: StreamId) -> bool {
        let is_subscribed = |it: &Stream| it.class == Class::Application && it.assembler.is_some();
        self.consumer(id.topic) == Consumer::Application
            && !self.skips_stale(id.topic)
            && self.streams.get(&id).is_some_and(is_subscribed)
    }
}
