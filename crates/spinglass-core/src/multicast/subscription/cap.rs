//! A cap on the bytes that a member receives. It sets the load up to which a stream is taken in
//! full, so that all streams and all other datagrams together stay below the cap.
//!
//! Each stream may have its fair part of the cap, whatever it uses now: even if all of them grew
//! together, they would stay below. So a storm needs no message from any member ([`Load`]). While
//! some are thinned and others leave room, the ceiling rises step by step ("adaptive", as Hopkinson
//! et al. have it, TPDS 2009, for Gravitational Gossip).

use alloc::vec::Vec;
use core::time::Duration;

use crate::interest::load::Load;
use crate::multicast::{Cx, Multicast};

/// One stream's traffic to this member: the sampling fraction in millionths, and the stream's data
/// rate.
pub(in crate::multicast) type Brought = (u32, Load);

/// Gossip rounds between two checks of the received traffic against the receive rate limit.
const CHECK_ROUNDS: u32 = 10;
/// The minimum number of rounds after a change of the per-stream receive rate limit before it may
/// be raised. `FALL_ROUNDS` is the equivalent for lowering it.
///
/// A rise waits for up to one more for each agent of the region, a fall for up to one for every
/// four: each change is sent to all members, and all agents may be thinned at once.
const RISE_ROUNDS: u32 = 100;
const FALL_ROUNDS: u32 = 20;
/// The minimum increase of the per-stream receive rate limit, in steps of 19 %. Smaller ones are
/// skipped, since each change is sent to all members.
const RISE_STEPS: u8 = 2;
/// The percentage of the receive rate limit initially allotted to streams, until measurements show
/// that they stay within it. The rest is headroom: a 50-fold traffic spike overshoots by a third in
/// its first second, and digests and member records add to that.
const SURE: u64 = 50;
/// The percentage of the receive limit to aim for while some streams are downsampled and others
/// leave capacity unused.
const AIM: u64 = 70;
/// The percentage of the receive rate limit at which the bandwidth allotted to incoming streams is
/// reduced.
const TOO_MUCH: u64 = 95;
/// The percentage points by which the bandwidth allotted to incoming streams is cut when traffic
/// nears the receive rate limit.
const STEP: u64 = 10;
/// The number of receive rate measurements treated as unreliable at the start of a traffic spike,
/// when streams exceed their advertised rates and all members exchange new rate limits.
const ONSET_CHECKS: u32 = 4;
/// The fixed-point scale of the count of busy streams. The count decays over about
/// `BUSY_FADE_CHECKS` rate checks.
const BUSY_PARTS: u64 = 64;
const BUSY_FADE_CHECKS: u16 = 32;
const TRIM_MIN: u64 = 25;
/// Rounds of silence after which the receive limiter treats a stream's data rate as zero.
const QUIET_ROUNDS: u32 = 20;
/// Rounds of silence after which no part of the receive limit is reserved for a stream.
const IDLE_ROUNDS: u32 = 600;

/// Enforces a member's receive rate limit by adjusting the data rate above which streams are
/// downsampled.
#[derive(Debug)]
pub(in crate::multicast) struct Cap {
    /// The receive rate limit in bytes per second; 0 for no limit.
    limit: u64,
    ceiling: Load,
    /// The total bytes received up to the last rate check, and the part of them in multicast
    /// packets.
    counted: (u64, u64),
    /// The average bytes per second of traffic other than multicast packets, measured while no
    /// stream is downsampled.
    other: u64,
    /// Consecutive rate checks at which some stream was downsampled.
    thinned_checks: u32,
    /// The recent peak number of streams above their fair part of the receive limit, weighted by
    /// sampling fraction and scaled by [`BUSY_PARTS`].
    busy: u16,
    /// The percentage by which the bandwidth allotted to incoming streams is scaled, since they
    /// cause more traffic than their advertised rates.
    trim: u64,
    /// The first round in which the per-stream receive rate limit may be raised again. `falls_from`
    /// is the equivalent for lowering it.
    rises_from: u32,
    falls_from: u32,
}

impl Cap {
    pub(in crate::multicast) const fn new(limit: u64) -> Self {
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

    /// The data rate up to which a stream is received in full; faster streams are downsampled.
    pub(in crate::multicast) const fn ceiling(&self) -> Load {
        self.ceiling
    }

    /// Whether a receive limit is set and the traffic is due to be checked against it in `round`.
    pub(in crate::multicast) const fn is_due(&self, round: u32) -> bool {
        self.limit > 0 && round.is_multiple_of(CHECK_ROUNDS)
    }

    /// Updates the per-stream rate ceiling and returns whether it changed. `received` counts all
    /// bytes so far, `packets` those in packets; `streams` is each stream's traffic; `turn` is a
    /// random delay below the region's size.
    pub(in crate::multicast) fn check(
        &mut self,
        round: u32,
        round_time: Duration,
        turn: u32,
        received: u64,
        packets: u64,
        streams: &[Brought],
    ) -> bool {
        let (before, packets_before) = core::mem::replace(&mut self.counted, (received, packets));
        let interval_ms = (round_time * CHECK_ROUNDS).as_millis().max(1) as u64;
        let per_second = |bytes: u64| bytes.saturating_mul(1_000) / interval_ms;
        let came = per_second(received.saturating_sub(before));
        let of_packets = per_second(packets.saturating_sub(packets_before));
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

    /// The next allowance percentage (`trim`), given the bytes per second that `came` of late:
    /// repairs and duplicates make downsampled streams exceed their stated rates.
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
    /// Checks the received traffic against the receive limit when due, and updates the rate above
    /// which streams are downsampled.
    pub(in crate::multicast) fn update_cap(&mut self, cx: &mut Cx<'_>) {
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
            (stream.sampling.sieve().rating().millionths(), load)
        });
        let brought: Vec<_> = brought.collect();
        let (received, packets) = (cx.stats.bytes_received, cx.stats.packet_bytes_received);
        let turn = self.rng.below(cx.members.near_count().into()) as u32;
        if self.cap.check(self.round, self.config.round, turn, received, packets, &brought) {
            self.rate_active_streams(cx);
        }
    }
}

const WHOLE: u64 = 1_000_000;

/// The per-stream rate ceiling that keeps the total within `bytes` per second even if all streams
/// reach it.
fn fair(bytes: u64, streams: &[Brought]) -> Load {
    let shares: u64 = streams.iter().map(|(share, _)| u64::from(*share)).sum();
    let each = u128::from(bytes) * u128::from(WHOLE) / u128::from(shares.max(WHOLE));
    Load::of(u64::try_from(each).unwrap_or(u64::MAX))
}

/// The highest per-stream rate ceiling under which the streams, at their current rates, total at
/// most `bytes` per second.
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
    const ROUND: Duration = Duration::from_millis(100);

    /// Runs `checks` rate checks and returns the rate ceiling after each. `bytes` gives the bytes
    /// per second received under a ceiling.
    fn after(checks: u32, streams: &[Brought], bytes: impl Fn(Load) -> u64) -> Vec<Load> {
        let mut cap = Cap::new(100_000);
        let mut came = 0;
        let check = |check: u32| {
            came += bytes(cap.ceiling());
            cap.check(check * CHECK_ROUNDS, ROUND, 10, came, came, streams);
            cap.ceiling()
        };
        (1..=checks).map(check).collect()
    }

    #[test]
    fn per_stream_rate_limits_split_half_of_the_receive_bandwidth_limit_evenly() {
        let streams = [(ALL, Load::of(1_000)); 10];
        let ceilings = after(20, &streams, |_| 10_000);
        assert!(ceilings.iter().all(|ceiling| *ceiling == Load::of(5_000)), "{ceilings:?}");
        let tenths = [(ALL / 10, Load::of(1_000)); 100];
        assert_eq!(after(3, &tenths, |_| 10_000), [Load::of(5_000); 3]);
        assert_eq!(after(1, &[], |_| 0), [Load::of(50_000)], "one may use all");
    }

    #[test]
    fn the_receive_limit_is_per_second_whatever_the_gossip_interval() {
        let ceiling = |round_ms: u64| {
            let mut cap = Cap::new(100_000);
            for round in (1..=100).map(|check| check * CHECK_ROUNDS) {
                let gossip_bytes = 40 * round_ms * u64::from(round);
                cap.check(round, Duration::from_millis(round_ms), 10, gossip_bytes, 0, &[]);
            }
            cap.ceiling()
        };
        assert_eq!([20, 500].map(ceiling), [ceiling(100); 2]);
    }

    #[test]
    fn a_single_busy_stream_gets_the_unused_part_of_the_receive_limit() {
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
    fn brief_lulls_in_busy_streams_do_not_raise_the_per_stream_rate_limit() {
        let mut cap = Cap::new(100_000);
        for check in 1..60 {
            let mut streams = [(ALL, Load::of(if check % 3 == 0 { 1_000 } else { 50_000 })); 10];
            streams[0].1 = Load::of(50_000);
            cap.check(check * CHECK_ROUNDS, ROUND, 10, 0, 0, &streams);
            assert!(cap.ceiling() <= Load::of(10_000), "{:?}", cap.ceiling());
        }
    }

    #[test]
    fn the_receive_bandwidth_limit_holds_when_streams_understate_their_rate() {
        let streams = [(ALL, Load::of(50_000)); 10];
        let doubled = |ceiling: Load| 10 * ceiling.min(Load::of(50_000)).bytes_per_second() * 2;
        let ceilings = after(60, &streams, doubled);
        let late = ceilings.iter().skip(30).map(|ceiling| doubled(*ceiling));
        assert!(late.clone().all(|bytes| bytes <= 100_000), "{:?}", late.max());
    }
}
