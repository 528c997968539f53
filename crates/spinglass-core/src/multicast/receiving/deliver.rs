//! Delivery: passes each stream's messages and gaps to its topic's consumer, in order.

use core::mem::replace;
use core::time::Duration;

use super::delivery::Consumer;
use crate::event::{Event, Gap};
use crate::id::{Sequence, StreamId};
use crate::interest::share::{Rating, Sieve};
use crate::multicast::format::framing::{Assembled, Contents, MessageBatch, Whole};
use crate::multicast::history::HistoryEvent;
use crate::multicast::streams::slot::Next;
use crate::multicast::streams::tally::TopicTally;
use crate::multicast::{Cx, Multicast};
use crate::timer::Timer;
use crate::trace::Seen;

impl Multicast {
    /// Delivers the next messages and gaps of a stream, regardless of its sender's other streams.
    pub(in crate::multicast) fn deliver_stream(&mut self, id: StreamId, cx: &mut Cx<'_>) {
        if self.is_starting(&id) {
            return;
        }
        let consumer = self.consumer(id.topic);
        let has_history = self.is_historic(id.topic, cx.members);
        if has_history {
            self.check_after_absence(id.sender, cx);
        }
        let Some(stream) = self.streams.get_mut(&id) else { return };
        if stream.start.is_discovering() && !stream.start.has_discovered(self.round) {
            return;
        }
        stream.start.end_discovery();
        let (sieve, deliver_from) = (stream.delivered, stream.start.first());
        let takes_batches = consumer == Consumer::Application
            && sieve.rating() == Rating::ALL
            && !cx.tracer.is_enabled();
        let mut delay = Duration::ZERO;
        while stream.credit > 0 {
            stream.end_replay(stream.window.next());
            if stream.want_next(cx.now, self.round) {
                cx.timers.set_earlier(Timer::Solicit, cx.now + self.repair.plan.gap_wait());
                break;
            }
            let Some(next) = stream.window.pop_next() else { break };
            // A run of missing packets may reach beyond the replay.
            stream.end_replay(stream.window.next() - 1);
            match next {
                Next::Packet(sequence, held) => {
                    let is_first = sequence >= deliver_from && stream.start.on_delivery();
                    if is_first && stream.newest.is_truncated() {
                        let dropped = stream.kept_from(self.round).min(sequence);
                        if dropped > 0 {
                            emit_gap(consumer, Gap::new(id, Sequence(0), dropped), cx);
                        }
                    }
                    stream.credit = stream.credit.saturating_sub(held.len());
                    let content = &stream.joined_content(&held);
                    let Some(assembler) = &mut stream.assembler else { continue };
                    let waited = self.config.round * self.round.saturating_sub(held.round + 1);
                    let sent = stream.start.sent_by(sequence);
                    let age = sent.map_or(waited, |sent| cx.now.since(sent).max(waited));
                    if has_history && replace(&mut delay, age) != age {
                        cx.deliveries.emit_history(HistoryEvent::Delayed(age));
                    }
                    let run = Contents { sequence, packet_bytes: held.content_bytes(), content };
                    let tally = &mut stream.tally;
                    let pushed = assembler.push_run(id, run, held.first(), |it| match it {
                        Assembled::Batch(batch) if takes_batches && sequence >= deliver_from => {
                            emit_batch(batch, tally, cx);
                        }
                        messages => messages.for_each(|whole| {
                            if whole.first.0 >= deliver_from {
                                emit_message(consumer, &sieve, id, whole, tally, cx);
                            }
                        }),
                    });
                    let (Ok(last) | Err(last)) = pushed;
                    let bytes = stream.window.pop_until(last.0 + 1);
                    stream.credit = stream.credit.saturating_sub(bytes);
                    if pushed.is_err() {
                        emit_gap(consumer, Gap::new(id, Sequence(last.0), 1), cx);
                    }
                }
                Next::PassedOver => {
                    if let Some(assembler) = &mut stream.assembler {
                        assembler.cut();
                    }
                }
                Next::Lost { from, packets, thinned } => {
                    cx.stats.packets_thinned += thinned;
                    let is_replay = (stream.start.awaits_replay() || stream.suspended.is_some())
                        && from < stream.start.owed_from();
                    let is_recoverable = has_history && thinned == 0 && !is_replay;
                    cx.stats.packets_unrepaired += packets - thinned;
                    if !is_recoverable {
                        cx.stats.packets_lost += packets - thinned;
                        stream.tally.packets_lost += packets;
                    }
                    // Packets that were carried for others, sent before the application wanted
                    // them, or no longer kept are no gap.
                    let kept =
                        if stream.start.awaits_replay() { stream.kept_from(self.round) } else { 0 };
                    let kept = kept.min(stream.start.owed_from());
                    let mut numbers =
                        from.max(deliver_from).max(kept)..from.saturating_add(packets);
                    let is_meant = |number| {
                        sieve.takes(number)
                            && (stream.start.is_replayed() || stream.sampling.took(number))
                    };
                    let are_meant = numbers.any(is_meant);
                    let Some(assembler) = &mut stream.assembler else { continue };
                    let open = assembler
                        .open_since()
                        .filter(|first| sieve.takes(first.0) && first.0 >= deliver_from);
                    if open.is_some() || are_meant {
                        let gap = Gap { is_recoverable, ..Gap::new(id, Sequence(from), packets) };
                        emit_gap(consumer, gap, cx);
                    }
                    assembler.cut();
                }
            }
        }
        if !delay.is_zero() {
            cx.deliveries.emit_history(HistoryEvent::Delayed(Duration::ZERO));
        }
    }
}

/// Delivers a message if the subscriber's sample includes the packet in which it starts.
fn emit_message(
    consumer: Consumer,
    sieve: &Sieve,
    stream: StreamId,
    whole: Whole,
    tally: &mut TopicTally,
    cx: &mut Cx<'_>,
) {
    if !sieve.takes(whole.first.0) {
        return;
    }
    tally.delivered(1, whole.draft.payload.len());
    let message = whole.of(stream);
    cx.stats.messages_delivered += 1;
    cx.stats.bytes_delivered += message.payload.len() as u64;
    let delivered = || Seen::Delivered { last: message.last, bytes: message.payload.len() };
    cx.tracer.note(cx.now, stream, message.first.0, delivered);
    cx.deliveries.push(consumer, Event::Message(message));
}

fn emit_batch(batch: MessageBatch, tally: &mut TopicTally, cx: &mut Cx<'_>) {
    tally.delivered(batch.len(), batch.payload_bytes());
    cx.stats.messages_delivered += batch.len() as u64;
    cx.stats.bytes_delivered += batch.payload_bytes() as u64;
    cx.deliveries.emit_batch(batch);
}

pub(in crate::multicast) fn emit_gap(consumer: Consumer, gap: Gap, cx: &mut Cx<'_>) {
    cx.stats.gaps += u64::from(!gap.is_recoverable);
    cx.tracer.note_lost(cx.now, gap.stream, gap.from.0, gap.packets);
    cx.deliveries.push(consumer, Event::Gap(gap));
}
