//! Forward error correction with parities on request: type II hybrid ARQ, as described by
//! Nonnenmacher, Biersack and Towsley (IEEE/ACM ToN 6(4), 1998).
//!
//! Messages go in blocks of `k`, each followed by `ahead` parities; any parity replaces any lost
//! message. After a block, a receiver that still lacks parts reports the number, unless it has seen
//! another one report as many. The sender multicasts as many further parities as the neediest
//! receiver lacks, and this repeats until no receiver asks.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::stage::{Cx, Kind, Protocol};

/// The size in bytes of a repair request, and also of a data packet's header.
const CONTROL_BYTES: usize = 40;
/// How long a receiver waits for packets in flight before it requests more parity packets.
const ASK_AFTER: Duration = Duration::from_millis(5);
/// The maximum random delay added to `ASK_AFTER`, so that another receiver's request can suppress
/// this one's.
const ASK_WITHIN: Duration = Duration::from_millis(20);
/// How long the sender collects receivers' repair requests for a block before it sends parity
/// packets.
const GATHER: Duration = Duration::from_millis(30);
/// How long a receiver waits before repeating its request for a block that is still incomplete.
const ASK_AGAIN: Duration = Duration::from_millis(100);

/// Parameters of the forward error correction (FEC) baseline protocol.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Settings {
    /// The number of data messages in each FEC block.
    pub block: u64,
    /// The number of parity packets sent proactively with each FEC block, before any receiver
    /// requests more.
    pub ahead: u64,
}

/// The wire messages of the forward error correction baseline.
#[derive(Debug, Clone, Copy)]
pub enum Message {
    /// One packet of a block: a data message or a parity. Data messages have the lower indices.
    Part {
        /// The number of the FEC block that the packet belongs to.
        block: u64,
        /// The packet's position in its block: data messages first, then parities.
        index: u64,
        /// The payload size in bytes.
        bytes: usize,
    },
    /// A receiver's request for more parity packets, because it cannot decode a block yet.
    Lacks {
        /// The number of the block that the receiver cannot decode yet.
        block: u64,
        /// How many more packets the receiver needs to decode the block.
        parts: u64,
    },
    /// Announces that the sender has sent the packets of this FEC block and of all earlier ones.
    Sent(u64),
}

/// The timers of the forward error correction baseline.
#[derive(Debug, Clone, Copy)]
pub enum Timer {
    /// Fires when a receiver should request the packets that it lacks to decode this FEC block.
    Ask(u64),
    /// Fires when the sender should answer the collected repair requests for this FEC block.
    Answer(u64),
}

/// A receiver's state for a block of which it has too few packets to decode.
#[derive(Debug, Default)]
struct Open {
    parts: BTreeSet<u64>,
    /// Whether the timer for requesting this block's missing packets is running.
    is_waiting: bool,
    /// The most missing packets that another receiver has reported since the request timer was set.
    /// This member asks only if it lacks more.
    most_missing: u64,
}

/// One group member running the forward error correction baseline. Member 0 is the sender.
#[derive(Debug)]
pub(crate) struct Fec {
    settings: Settings,
    bytes: usize,
    /// The number of data messages published so far. Used only at the sender.
    messages: u64,
    parts_sent: BTreeMap<u64, u64>,
    asked: BTreeMap<u64, u64>,
    parities: u64,
    /// The FEC blocks that this receiver cannot decode yet, by block number. Empty at the sender.
    open: BTreeMap<u64, Open>,
    /// The number of the first FEC block not tracked yet. Earlier blocks are either complete or
    /// listed in `open`.
    next: u64,
    whole: u64,
}

impl Fec {
    /// Creates a member whose parity packets have `bytes` bytes of payload.
    #[must_use]
    pub(crate) const fn new(settings: Settings, bytes: usize) -> Self {
        Self {
            settings,
            bytes,
            messages: 0,
            parts_sent: BTreeMap::new(),
            asked: BTreeMap::new(),
            parities: 0,
            open: BTreeMap::new(),
            next: 0,
            whole: 0,
        }
    }

    /// Returns the number of FEC blocks for which this member has received enough packets to decode
    /// them.
    #[must_use]
    pub(crate) const fn whole(&self) -> u64 {
        self.whole
    }

    /// Returns the number of parity packets that this member has sent.
    #[must_use]
    pub(crate) const fn parities(&self) -> u64 {
        self.parities
    }

    fn send_parities(&mut self, block: u64, count: u64, cx: &mut Cx<'_, Self>) {
        let parts = self.parts_sent.entry(block).or_insert(self.settings.block);
        for index in *parts..*parts + count {
            cx.multicast(
                CONTROL_BYTES + self.bytes,
                Message::Part { block, index, bytes: self.bytes },
            );
        }
        *parts += count;
        self.parities += count;
        cx.multicast(CONTROL_BYTES, Message::Sent(block));
    }

    /// Returns how many more packets this receiver needs to decode an FEC block.
    fn lacks(&self, block: u64) -> u64 {
        self.open.get(&block).map_or(0, |open| self.settings.block - open.parts.len() as u64)
    }

    fn take_part(&mut self, block: u64, index: u64, cx: &mut Cx<'_, Self>) {
        self.learn(block);
        let Some(open) = self.open.get_mut(&block) else { return };
        open.parts.insert(index);
        if open.parts.len() as u64 == self.settings.block {
            self.open.remove(&block);
            self.whole += 1;
            let first = block * self.settings.block;
            for sequence in first..first + self.settings.block {
                cx.deliver(0, sequence);
            }
        }
    }

    /// Starts tracking `block`, and all earlier blocks not seen yet, as incomplete.
    fn learn(&mut self, block: u64) {
        while self.next <= block {
            self.open.insert(self.next, Open::default());
            self.next += 1;
        }
    }

    /// Schedules a request for the missing packets of `block` after a short random delay, unless
    /// one is already scheduled.
    fn ask_soon(&mut self, block: u64, cx: &mut Cx<'_, Self>) {
        if let Some(open) = self.open.get_mut(&block)
            && !open.is_waiting
        {
            open.is_waiting = true;
            open.most_missing = 0;
            let more = Duration::from_nanos(cx.rng.below(ASK_WITHIN.as_nanos() as u64));
            cx.set_timer(ASK_AFTER + more, Timer::Ask(block));
        }
    }
}

impl Protocol for Fec {
    type Message = Message;
    type Timer = Timer;

    fn start(&mut self, _cx: &mut Cx<'_, Self>) {}

    fn publish(&mut self, bytes: usize, cx: &mut Cx<'_, Self>) -> bool {
        let (block, index) =
            (self.messages / self.settings.block, self.messages % self.settings.block);
        self.messages += 1;
        cx.multicast(CONTROL_BYTES + bytes, Message::Part { block, index, bytes });
        if index + 1 == self.settings.block {
            self.send_parities(block, self.settings.ahead, cx);
        }
        true
    }

    fn hear(&mut self, _from: usize, message: Message, cx: &mut Cx<'_, Self>) {
        match message {
            Message::Part { block, index, .. } => {
                self.take_part(block, index, cx);
                // A later block has begun, so the announcement of this one's end was lost.
                let earlier: Vec<u64> = self.open.range(..block).map(|(at, _)| *at).collect();
                for block in earlier {
                    self.ask_soon(block, cx);
                }
            }
            Message::Sent(block) => {
                self.learn(block);
                self.ask_soon(block, cx);
            }
            Message::Lacks { block, parts } if cx.own == 0 => {
                if !self.asked.contains_key(&block) {
                    cx.set_timer(GATHER, Timer::Answer(block));
                }
                let most = self.asked.entry(block).or_default();
                *most = parts.max(*most);
            }
            Message::Lacks { block, parts } => {
                if let Some(open) = self.open.get_mut(&block) {
                    open.most_missing = open.most_missing.max(parts);
                }
            }
        }
    }

    fn wake(&mut self, timer: Timer, cx: &mut Cx<'_, Self>) {
        match timer {
            Timer::Ask(block) => {
                let lacks = self.lacks(block);
                let Some(open) = self.open.get_mut(&block) else { return };
                if lacks > open.most_missing {
                    cx.multicast(CONTROL_BYTES, Message::Lacks { block, parts: lacks });
                }
                open.most_missing = 0;
                cx.set_timer(ASK_AGAIN, Timer::Ask(block));
            }
            Timer::Answer(block) => {
                let count = self.asked.remove(&block).unwrap_or(0);
                self.send_parities(block, count, cx);
            }
        }
    }

    fn kind(message: &Message) -> Kind {
        match message {
            Message::Part { .. } => Kind::Data,
            Message::Lacks { .. } => Kind::Request,
            Message::Sent(_) => Kind::Control,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::models::parity;
    use crate::stage::{Costs, Nobody, Stage, Wires};

    fn run(members: usize, ahead: u64, loss_ppm: u32, blocks: u64) -> Stage<Fec> {
        let settings = Settings { block: 20, ahead };
        let (least, most) = (Duration::from_millis(1), Duration::from_millis(2));
        let wires = Wires::Flat { least, most, loss_ppm };
        let all = (0..members).map(|_| Fec::new(settings, 500)).collect();
        let mut stage = Stage::new(all, wires, Costs::default(), 3);
        for _ in 0..blocks * settings.block {
            stage.publish(0, 500, &mut Nobody);
            stage.run(Duration::from_millis(5), &mut Nobody);
        }
        stage.run(Duration::from_secs(5), &mut Nobody);
        stage
    }

    #[test]
    fn fec_receivers_decode_their_blocks_with_the_predicted_number_of_parity_packets() {
        for members in [2, 40] {
            let stage = run(members, 0, 50_000, 1_000);
            let whole: Vec<u64> = (1..members).map(|at| stage.member(at).whole()).collect();
            assert!(whole.iter().all(|whole| *whole >= 999), "{whole:?}");
            let per_message = stage.member(0).parities() as f64 / 20_000.0;
            let needed = parity::needed(members - 1, 20, 0.05);
            // Lost requests may lower the first answer, but do not raise the total.
            assert!((per_message / needed - 1.0).abs() < 0.1, "{per_message} {needed}");
        }
    }

    #[test]
    fn enough_proactive_fec_parity_packets_make_repair_requests_rare() {
        let stage = run(10, 10, 20_000, 100);
        let asked: u64 = (1..10).map(|member| stage.sent(member).requests).sum();
        assert!(asked <= 2, "{asked}");
        assert_eq!(stage.member(0).parities(), 1_000);
    }
}
