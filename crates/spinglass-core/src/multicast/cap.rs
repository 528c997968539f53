//! A cap on the bytes that a member receives. It sets the load up to which a stream is taken in
//! full, so that all streams and all other datagrams together stay below the cap.
//!
//! Each stream may have its fair part of the cap, whatever it uses now: even if all of them grew
//! together, they would stay below. So a storm needs no message from any member ([`Load`]). While
//! some are thinned and others leave room, the ceiling rises step by step ("adaptive", as Hopkinson
//! et al. have it, TPDS 2009, for Gravitational Gossip).

use alloc::vec::Vec;

use super::{Cx, Multicast};
use crate::interest::load::Load;

/// One stream's traffic to this member: the share that is taken of it, in millionths, and its load.
pub(super) type Brought = (u32, Load);

/// Rounds between two checks.
const CHECK_ROUNDS: u32 = 10;
/// Rounds between two changes of the ceiling at least.
///
/// A rise waits for up to one more for each agent of the region, a fall for up to one for every
/// four: each change is sent to all members, and all agents may be thinned at once.
const RISE_ROUNDS: u32 = 100;
const FALL_ROUNDS: u32 = 20;
/// Steps that a ceiling rises by at least, for the same reason.
const RISE_STEPS: u8 = 2;
/// Per cent of the cap that streams may bring until they are seen to keep to it. A storm of 50
/// times brings a third more than that in its first second, before its senders know, and digests
/// and introductions besides.
const SURE: u64 = 50;
/// Per cent of the cap to aim at while some streams are thinned and others leave room.
const AIM: u64 = 70;
/// Per cent of the cap at which less is taken.
const TOO_MUCH: u64 = 95;
/// Per cent by which `trim` falls in that case.
const STEP: u64 = 10;
/// Checks at the start of a storm that are inconclusive: streams are busier than their packets say,
/// and every member learns of all others' new ceilings.
const ONSET_CHECKS: u32 = 4;
/// Busy streams are counted in this many parts each. The count fades within about so many checks.
const BUSY_PARTS: u64 = 64;
const BUSY_FADE_CHECKS: u16 = 32;
const TRIM_MIN: u64 = 25;
/// Rounds of silence after which a stream counts as bringing nothing for now.
const QUIET_ROUNDS: u32 = 20;
/// Rounds of silence after which a stream is not counted any more.
const IDLE_ROUNDS: u32 = 600;

/// The cap of one member.
#[derive(Debug)]
pub(super) struct Cap {
    /// Bytes per second; 0 if there is no cap.
    limit: u64,
    ceiling: Load,
    /// Bytes received until the last check: in all, and in packets.
    counted: (u64, u64),
    /// Bytes per second outside packets, on average while nothing is thinned.
    other: u64,
    /// Checks in a row at which streams were thinned.
    thinned_checks: u32,
    /// The most streams that have lately exceeded their fair part together, weighted by their
    /// shares, in [`BUSY_PARTS`].
    busy: u16,
    /// Correction of what streams may bring, in per cent, since they bring more than they say.
    trim: u64,
    /// The rounds from which the ceiling may rise, and fall.
    rises_from: u32,
    falls_from: u32,
}

impl Cap {
    pub(super) const fn new(limit: u64) -> Self {
        Self {
            limit,
            ceiling: Load::ANY,
            counted: (0, 0),
            other: 0,
            thinned_checks: 0,
            busy: 0,
            trim: 100,
            rises_from: 0,
            falls_from: 0,
        }
    }

    /// The load up to which a stream is taken in full.
    pub(super) const fn ceiling(&self) -> Load {
        self.ceiling
    }

    /// Whether a check is due.
    pub(super) const fn is_due(&self, round: u32) -> bool {
        self.limit > 0 && round.is_multiple_of(CHECK_ROUNDS)
    }

    /// Updates the ceiling. `received` counts all bytes so far, `packets` those in packets;
    /// `streams` is the traffic of each stream; `turn` is a random number below the number of the
    /// region's agents. Returns whether the ceiling changed.
    pub(super) fn check(
        &mut self,
        round: u32,
        turn: u32,
        received: u64,
        packets: u64,
        streams: &[Brought],
    ) -> bool {
        let (before, packets_before) = core::mem::replace(&mut self.counted, (received, packets));
        let came = received.saturating_sub(before);
        let of_packets = packets.saturating_sub(packets_before);
        let is_thinned = streams.iter().any(|(share, load)| *share > 0 && *load > self.ceiling);
        self.thinned_checks = if is_thinned { self.thinned_checks + 1 } else { 0 };
        if self.thinned_checks == 1 {
            self.rises_from = self.rises_from.max(round.saturating_add(turn));
        }
        if !is_thinned {
            self.other = (self.other * 15 + came.saturating_sub(of_packets)) / 16;
        }
        self.trim = self.trimmed(came, is_thinned);
        let part = |percent: u64| self.limit.saturating_sub(self.other) / 100 * percent;
        let sure = fair(part(SURE) / 100 * self.trim, streams);
        // A thinned stream often looks calm, since mostly its packets of low load arrive.
        let busy = streams.iter().filter(|(_, load)| *load > sure).map(|it| u64::from(it.0));
        let busy = u16::try_from(busy.sum::<u64>() * BUSY_PARTS / WHOLE).unwrap_or(u16::MAX);
        self.busy = busy.max(self.busy - self.busy.div_ceil(BUSY_FADE_CHECKS));
        let aim = part(AIM) / 100 * self.trim;
        let most = Load::of(aim.saturating_mul(BUSY_PARTS) / u64::from(self.busy.max(1)));
        let wanted = match self.thinned_checks {
            0..ONSET_CHECKS => sure,
            _ => sure.max(fitting(aim, streams).min(most)),
        };
        let rises = wanted >= self.ceiling.more(RISE_STEPS) && round >= self.rises_from;
        let falls = wanted < self.ceiling && round >= self.falls_from;
        if rises || falls {
            self.ceiling = wanted;
            self.rises_from = round.saturating_add(RISE_ROUNDS).saturating_add(turn);
            self.falls_from = round.saturating_add(FALL_ROUNDS).saturating_add(turn / 4);
        }
        rises || falls
    }

    /// Corrects `trim` by the bytes that came while streams were thinned: with repairs and
    /// duplicates, streams bring more than they say.
    fn trimmed(&self, came: u64, is_thinned: bool) -> u64 {
        let is_too_much = came.saturating_mul(100) >= self.limit.saturating_mul(TOO_MUCH);
        if !is_thinned {
            // The correction wears off slowly.
            (self.trim + 1).min(100)
        } else if is_too_much && self.thinned_checks >= ONSET_CHECKS {
            self.trim.saturating_sub(STEP).max(TRIM_MIN)
        } else {
            self.trim
        }
    }
}

impl Multicast {
    /// Checks the traffic received, and updates the ceiling.
    pub(super) fn update_cap(&mut self, cx: &mut Cx<'_>) {
        if !self.cap.is_due(self.round) {
            return;
        }
        let (quiet, idle) = (self.round.saturating_sub(QUIET_ROUNDS), IDLE_ROUNDS);
        let taken = self.streams.active().filter(|stream| {
            stream.id.sender != self.own && self.round.saturating_sub(stream.active_round) < idle
        });
        let brought = taken.map(|stream| {
            let is_quiet = stream.active_round < quiet;
            let load = if is_quiet { Load::NONE } else { stream.load() };
            (stream.sieve().rating().millionths(), load)
        });
        let brought: Vec<_> = brought.collect();
        let (received, packets) = (cx.stats.bytes_received, cx.stats.packet_bytes_received);
        let turn = self.rng.below(cx.members.near_count().into()) as u32;
        if self.cap.check(self.round, turn, received, packets, &brought) {
            self.rate_active_streams(cx);
        }
    }
}

const WHOLE: u64 = 1_000_000;

/// The load that each stream may have if all grow alike.
fn fair(bytes: u64, streams: &[Brought]) -> Load {
    let shares: u64 = streams.iter().map(|(share, _)| u64::from(*share)).sum();
    let each = u128::from(bytes) * u128::from(WHOLE) / u128::from(shares.max(WHOLE));
    Load::of(u64::try_from(each).unwrap_or(u64::MAX))
}

/// The highest ceiling under which the streams, at their present loads, bring at most `bytes`.
fn fitting(bytes: u64, streams: &[Brought]) -> Load {
    let brought = |ceiling: Load| -> u64 {
        let of = |(share, load): &Brought| {
            load.min(&ceiling).bytes_per_second().saturating_mul((*share).into()) / WHOLE
        };
        streams.iter().map(of).fold(0, u64::saturating_add)
    };
    let (mut fits, mut beyond) = (0, u8::MAX);
    while fits + 1 < beyond {
        let middle = fits + (beyond - fits) / 2;
        if brought(Load(middle)) <= bytes { fits = middle } else { beyond = middle }
    }
    Load(fits)
}

#[cfg(test)]
mod tests {
    use super::*;

    const ALL: u32 = 1_000_000;

    /// The ceilings of a member that receives `bytes` per second under each of them.
    fn after(checks: u32, streams: &[Brought], bytes: impl Fn(Load) -> u64) -> Vec<Load> {
        let mut cap = Cap::new(100_000);
        let mut came = 0;
        let check = |check: u32| {
            came += bytes(cap.ceiling());
            cap.check(check * CHECK_ROUNDS, 10, came, came, streams);
            cap.ceiling()
        };
        (1..=checks).map(check).collect()
    }

    #[test]
    fn all_streams_together_stay_well_below_the_cap_whatever_they_do() {
        let streams = [(ALL, Load::of(1_000)); 10];
        let ceilings = after(20, &streams, |_| 10_000);
        assert!(ceilings.iter().all(|ceiling| *ceiling == Load::of(5_000)), "{ceilings:?}");
        let tenths = [(ALL / 10, Load::of(1_000)); 100];
        assert_eq!(after(3, &tenths, |_| 10_000), [Load::of(5_000); 3]);
        assert_eq!(after(1, &[], |_| 0), [Load::of(50_000)], "one may use all");
    }

    #[test]
    fn a_single_busy_stream_gets_the_unused_part_of_the_cap() {
        let storm = Load::of(1_000_000);
        let mut streams = alloc::vec![(ALL, Load::of(1_000)); 9];
        streams.push((ALL, storm));
        let brings = |ceiling: Load| 9_000 + storm.min(ceiling).bytes_per_second();
        let ceilings = after(60, &streams, brings);
        assert_eq!(ceilings.first(), Some(&Load::of(5_000)));
        let last = brings(*ceilings.last().unwrap());
        assert!((60_000..95_000).contains(&last), "{last} of 100,000");
    }

    #[test]
    fn brief_lulls_in_busy_streams_do_not_raise_the_load_ceiling() {
        let mut cap = Cap::new(100_000);
        for check in 1..60 {
            let mut streams = [(ALL, Load::of(if check % 3 == 0 { 1_000 } else { 50_000 })); 10];
            streams[0].1 = Load::of(50_000);
            cap.check(check * CHECK_ROUNDS, 10, 0, 0, &streams);
            assert!(cap.ceiling() <= Load::of(10_000), "{:?}", cap.ceiling());
        }
    }

    #[test]
    fn the_receive_cap_holds_when_streams_understate_their_load() {
        let streams = [(ALL, Load::of(50_000)); 10];
        let doubled = |ceiling: Load| 10 * ceiling.min(Load::of(50_000)).bytes_per_second() * 2;
        let ceilings = after(60, &streams, doubled);
        let late = ceilings.iter().skip(30).map(|ceiling| doubled(*ceiling));
        assert!(late.clone().all(|bytes| bytes <= 100_000), "{:?}", late.max());
    }
}
