//! Congestion control for gossip about packets: digests, announcements, requests and pushes.
//!
//! Loss causes more of this gossip, so on a full link it would grow until nothing else passes. It
//! is spread over too many paths for their bandwidth estimates to notice that in time. So answers
//! clock it, as acknowledgments clock TCP (Jacobson, SIGCOMM 1988). A datagram spends its path's
//! credit, also for the packets that it requests. Some carry a probe, whose answer returns a
//! multiple of what was spent before it, and whose timeout returns half. So credit grows while
//! enough answers come, and else falls to a trickle.
//!
//! Invariant: a path that carries no more than that trickle has no probes, and soon no state.

use alloc::boxed::Box;
use alloc::collections::{BTreeMap, VecDeque};
use core::net::SocketAddr;
use core::time::Duration;

use super::rtt::RTT_MAX;
use crate::rng::mix;
use crate::time::Instant;
use crate::wire::outbox::{Content, Envelope, PacketRequest};

/// The credit of an unused path, in bytes, and the most that answers earn.
const CREDIT_INITIAL: usize = 4 << 10;
const CREDIT_MAX: usize = 16 << 20;
/// Credit grows by this much in each interval without any answer.
const TRICKLE_BYTES: usize = 128;
const TRICKLE_INTERVAL: Duration = Duration::from_millis(250);
/// Credit above the initial one loses one part in so many in each interval.
const DECAY_ONE_IN: usize = 8;
/// The credit that a probe returns, in per cent: if its answer has waited in a queue, if not, and
/// if it times out. So gossip shrinks once a full link drops three eighths of it, but only at a
/// random loss of two thirds.
const GAIN_QUEUED: usize = 130;
const GAIN_PROMPT: usize = 200;
const GAIN_LOST: usize = 50;
/// The same for a repair that was needed, while credit is low.
const GAIN_REPAIR: usize = 25;
/// The credit that a request needs at most, however large its packets are.
const NEEDED_MAX: usize = 1024;
/// The credit of a path that is too fast to have a queue.
const CREDIT_LOCAL: usize = 64 << 10;
/// Bytes that each datagram counts for beside its frames: the headers of IP and UDP, and the tag.
const DATAGRAM_OVERHEAD: usize = 44;
/// A probe is due when one part in so many of the remaining credit has been spent without one.
const UNPROBED_ONE_IN: usize = 4;
/// Maximum number of unanswered probes of one path. When full, the newest stands for the oldest.
const PROBES_MAX: usize = 64;
/// Maximum number of messages that wait for a path.
const WAITING_MAX: usize = 1024;
/// For how long a message waits if it is repeated anyway, and if it is not: that must outlast the
/// growth of a long path's credit.
const WAIT_TIME: Duration = Duration::from_millis(100);
const LONG_WAIT_TIME: Duration = Duration::from_secs(10);
/// Maximum number of paths. Further ones are not limited.
const PATHS_MAX: usize = 256;

/// The credit of each path that has carried gossip lately.
#[derive(Debug, Default)]
pub(crate) struct GossipCredit {
    paths: BTreeMap<SocketAddr, Account>,
    /// The paths whose waiting messages may have credit now.
    ready: VecDeque<SocketAddr>,
    probes_sent: u64,
}

#[derive(Debug)]
struct Account {
    credit: usize,
    /// The credit that was spent since the last probe.
    unprobed: usize,
    probes: VecDeque<Probe>,
    trickled: Instant,
    /// Messages, and the times at which they are dropped.
    waiting: VecDeque<(Envelope, Instant)>,
}

#[derive(Debug, Clone, Copy)]
struct Probe {
    number: u64,
    sent: Instant,
    spent: usize,
    has_timed_out: bool,
}

impl Account {
    fn spend(&mut self, bytes: usize) {
        (self.credit, self.unprobed) = (self.credit.saturating_sub(bytes), self.unprobed + bytes);
    }

    /// Returns whether messages wait for it.
    fn earn(&mut self, bytes: usize) -> bool {
        self.credit = (self.credit + bytes).min(CREDIT_MAX);
        !self.waiting.is_empty()
    }

    /// A request waits for the credit for one packet, so that smaller messages can pass it.
    fn affords(&self, envelope: &Envelope) -> bool {
        match envelope.content {
            Content::Solicit(ref it) => self.credit > it.packet_bytes.min(NEEDED_MAX),
            _ => self.credit > 0,
        }
    }

    /// Lets a message wait. Requests go first, since their packets are known to be missing, and of
    /// those the smallest: a busy stream must not take the credit of a light one.
    fn defer(&mut self, mut envelope: Envelope, now: Instant) {
        let mut is_repeated = !matches!(envelope.content, Content::Tails(_));
        if let Content::Solicit(request) = &mut envelope.content {
            // Its receiver's round will have passed, and a request for a past round is refused.
            (request.solicit.round, is_repeated) = (0, request.is_for_holes);
            let is_replaced = |other: &PacketRequest| {
                !other.is_for_holes && other.solicit.stream == request.solicit.stream
            };
            if !is_repeated {
                self.waiting.retain(
                    |(it, _)| !matches!(&it.content, Content::Solicit(other) if is_replaced(other)),
                );
            }
        }
        let rank = |envelope: &Envelope| match envelope.content {
            Content::Solicit(..) => envelope.content.requested_bytes(),
            _ => usize::MAX,
        };
        // The next round has a digest of its own.
        if self.waiting.len() < WAITING_MAX && !matches!(envelope.content, Content::Digest) {
            let position = self.waiting.partition_point(|(it, _)| rank(it) <= rank(&envelope));
            let wait = if is_repeated { WAIT_TIME } else { LONG_WAIT_TIME };
            self.waiting.insert(position, (envelope, now + wait));
        }
    }

    /// Returns the credit of the probes that were sent before a time, and are still unanswered.
    fn time_out(&mut self, before: Instant) -> usize {
        let lost = self.probes.iter_mut().filter(|it| it.sent < before && !it.has_timed_out);
        let spent = lost.map(|probe| {
            probe.has_timed_out = true;
            probe.spent
        });
        spent.sum::<usize>() / 100 * GAIN_LOST
    }
}

impl GossipCredit {
    fn account(&mut self, to: SocketAddr, now: Instant) -> Option<&mut Account> {
        let new = || Account {
            credit: CREDIT_INITIAL,
            unprobed: 0,
            probes: VecDeque::new(),
            trickled: now,
            waiting: VecDeque::new(),
        };
        let has_room = self.paths.len() < PATHS_MAX || self.paths.contains_key(&to);
        has_room.then(|| self.paths.entry(to).or_insert_with(new))
    }

    /// Returns a message, or the part of a request, for which its path has credit. The rest waits.
    pub(crate) fn admit(
        &mut self,
        to: SocketAddr,
        mut envelope: Envelope,
        now: Instant,
    ) -> Option<Envelope> {
        let Some(account) = self.account(to, now) else { return Some(envelope) };
        if !account.affords(&envelope) {
            account.defer(envelope, now);
            return None;
        }
        if envelope.content.requested_bytes() > account.credit
            && let Content::Solicit(request) = &mut envelope.content
            && let Some(solicit) =
                request.solicit.split_off((account.credit / request.packet_bytes).max(1))
        {
            let content = Content::Solicit(Box::new(PacketRequest { solicit, ..**request }));
            account.defer(Envelope { route: envelope.route, content }, now);
        }
        Some(envelope)
    }

    /// The next waiting message whose path has credit again.
    pub(crate) fn pop_ready(&mut self) -> Option<Envelope> {
        loop {
            let account = self.paths.get_mut(self.ready.front()?);
            let account =
                account.filter(|it| it.waiting.front().is_some_and(|next| it.affords(&next.0)));
            match account.and_then(|account| account.waiting.pop_front()) {
                Some((envelope, _)) => return Some(envelope),
                None => self.ready.pop_front(),
            };
        }
    }

    /// Spends credit on up to so many packets of this size that were not requested. Returns on how
    /// many. They take half of the credit at most, so large ones leave room for small ones.
    pub(crate) fn spend_on_pushes(
        &mut self,
        to: SocketAddr,
        (count, packet_bytes): (usize, usize),
        now: Instant,
    ) -> usize {
        let Some(account) = self.account(to, now) else { return count };
        let count = count.min(account.credit / 2 / packet_bytes.max(1));
        account.spend(count * packet_bytes);
        count
    }

    /// Spends credit on a datagram. Returns the number of a probe, if one must go with it.
    pub(crate) fn on_sent(&mut self, to: SocketAddr, bytes: usize, now: Instant) -> Option<u64> {
        let number = mix(u128::from(self.probes_sent) << 32 | 1, now.as_nanos());
        let account = self.account(to, now)?;
        account.spend(bytes + DATAGRAM_OVERHEAD);
        // The answer must come before the credit is gone, and one lost probe must not cost it all.
        let is_low = account.credit <= (UNPROBED_ONE_IN * account.unprobed).max(CREDIT_INITIAL / 2);
        if !is_low || account.unprobed < account.credit.min(CREDIT_INITIAL / 4) {
            return None;
        }
        let mut spent = core::mem::take(&mut account.unprobed);
        if account.probes.len() >= PROBES_MAX {
            let oldest = account.probes.pop_front().filter(|probe| !probe.has_timed_out);
            spent += oldest.map_or(0, |probe| probe.spent);
        }
        account.probes.push_back(Probe { number, sent: now, spent, has_timed_out: false });
        self.probes_sent += 1;
        Some(number)
    }

    /// Takes the answer to any probe. If it is one of these, returns when it was sent.
    pub(super) fn on_answer(
        &mut self,
        from: SocketAddr,
        number: u64,
        is_queued: impl FnOnce(Instant) -> bool,
    ) -> Option<Instant> {
        let account = self.paths.get_mut(&from)?;
        let position = account.probes.iter().position(|probe| probe.number == number)?;
        let Probe { sent, spent, has_timed_out, .. } = account.probes.remove(position)?;
        let gain = if is_queued(sent) { GAIN_QUEUED } else { GAIN_PROMPT };
        let gain = if has_timed_out { gain - GAIN_LOST } else { gain };
        let earned = spent / 100 * gain + account.time_out(sent);
        self.ready.extend(account.earn(earned).then_some(from));
        Some(sent)
    }

    /// Notes that a path is too fast to have a queue: its loss is random, or an outage has ended.
    pub(super) fn restore(&mut self, path: SocketAddr) {
        let Some(account) = self.paths.get_mut(&path) else { return };
        let missing = CREDIT_LOCAL.saturating_sub(account.credit);
        self.ready.extend(account.earn(missing).then_some(path));
    }

    /// Notes that a member has repaired a missing packet.
    pub(crate) fn on_repair(&mut self, from: SocketAddr, bytes: usize) {
        let account = self.paths.get_mut(&from).filter(|it| it.credit < CREDIT_INITIAL / 2);
        let earned = bytes * GAIN_REPAIR / 100;
        self.ready.extend(account.is_some_and(|account| account.earn(earned)).then_some(from));
    }

    /// Begins a round. `timeout` returns the time after which an answer on a path is overdue.
    pub(super) fn on_round(&mut self, timeout: impl Fn(SocketAddr) -> Duration, now: Instant) {
        self.ready.clear();
        self.paths.retain(|to, account| {
            if !account.probes.is_empty() {
                account.credit += account.time_out(now - timeout(*to));
            }
            account.waiting.retain(|(_, until)| now < *until);
            account.probes.retain(|probe| now.since(probe.sent) < RTT_MAX);
            if now.since(account.trickled) >= TRICKLE_INTERVAL {
                account.trickled = now;
                let trickle = TRICKLE_BYTES.min(CREDIT_INITIAL.saturating_sub(account.credit));
                account.unprobed = account.unprobed.saturating_sub(trickle);
                account.credit += trickle;
                account.credit -=
                    account.credit.saturating_sub(CREDIT_INITIAL).div_ceil(DECAY_ONE_IN);
            }
            self.ready.extend((!account.waiting.is_empty()).then_some(*to));
            account.credit != CREDIT_INITIAL
                || !account.probes.is_empty()
                || !account.waiting.is_empty()
        });
    }
}

#[cfg(test)]
mod tests {
    use alloc::vec::Vec;
    use core::ops::Range;

    use super::*;
    use crate::id::StreamId;
    use crate::multicast::Solicit;
    use crate::rng::Prng;
    use crate::wire::outbox::Route;

    const TO: SocketAddr =
        SocketAddr::new(core::net::IpAddr::V4(core::net::Ipv4Addr::LOCALHOST), 1);
    const ROUND: Duration = Duration::from_millis(100);
    const BYTES: usize = 200;

    fn envelope(content: Content) -> Envelope {
        Envelope { route: Route::to(TO), content }
    }

    /// The share of datagrams that leave in ten seconds, of a hundred a round.
    fn share_sent(loss_ppm: u32, is_queued: bool) -> f64 {
        let (mut credit, mut rng, mut sent) = (GossipCredit::default(), Prng::new(1), 0);
        for round in 0..200 {
            let now = Instant::START + ROUND * round;
            credit.on_round(|_| ROUND / 2, now);
            let mut probes = Vec::new();
            for _ in 0..100 {
                if credit.admit(TO, envelope(Content::Digest), now).is_some() {
                    probes.extend(credit.on_sent(TO, BYTES, now));
                    sent += u32::from(round >= 100);
                }
            }
            for number in probes.into_iter().filter(|_| !rng.chance_ppm(loss_ppm)) {
                assert_eq!(credit.on_answer(TO, number, |_| is_queued), Some(now));
            }
        }
        f64::from(sent) / 10_000.0
    }

    #[test]
    fn loss_behind_a_queue_reduces_gossip_to_a_trickle_and_either_alone_does_not() {
        let cases = [(0, true), (400_000, false), (600_000, true), (1_000_000, false)];
        let shares @ [queued, lossy, overloaded, cut] = cases.map(|(a, b)| share_sent(a, b));
        assert!(queued > 0.9 && lossy > 0.9, "{shares:?}");
        // Each timeout returns enough for one datagram.
        assert!(overloaded < 0.05 && (0.001..=0.01).contains(&cut), "{shares:?}");
    }

    #[test]
    fn a_large_request_leaves_in_parts_as_answers_come() {
        let (mut credit, now) = (GossipCredit::default(), Instant::START);
        let wanted = alloc::vec![20..30, 0..10];
        let solicit = Solicit { round: 0, stream: StreamId::default(), wanted };
        let request = PacketRequest { solicit, packet_bytes: 1_024, is_for_holes: true };
        let mut next = Some(envelope(Content::Solicit(Box::new(request))));
        let mut parts = Vec::<Vec<Range<u64>>>::new();
        while let Some(part) = next.and_then(|envelope| credit.admit(TO, envelope, now)) {
            let number = credit.on_sent(TO, part.content.requested_bytes(), now);
            let Content::Solicit(request) = part.content else { panic!("{part:?}") };
            parts.push(request.solicit.wanted);
            assert!(credit.pop_ready().is_none(), "the rest waits for the answer");
            number.and_then(|number| credit.on_answer(TO, number, |_| false));
            next = credit.pop_ready();
        }
        let sizes = parts.iter().map(|part| part.iter().cloned().flatten().count());
        assert!(sizes.clone().next() == Some(4) && sizes.count() == 3, "{parts:?}");
        let all = parts.into_iter().flat_map(|part| part.into_iter().rev().flatten());
        assert!(all.eq((0..10).chain(20..30)));
    }

    #[test]
    fn a_light_path_has_no_probes_and_is_forgotten() {
        let mut credit = GossipCredit::default();
        for round in 0..100 {
            let now = Instant::START + ROUND * round;
            credit.on_round(|_| ROUND / 2, now);
            assert!(round % 10 > 0 || credit.on_sent(TO, BYTES, now).is_none());
        }
        assert!(credit.paths.is_empty());
    }

    #[test]
    fn waiting_messages_and_paths_are_bounded() {
        let (mut credit, now) = (GossipCredit::default(), Instant::START);
        for port in 1..1_000 {
            credit.on_sent(SocketAddr::new(TO.ip(), port), CREDIT_INITIAL, now);
        }
        let tail = || envelope(Content::Tail(StreamId::default()));
        assert!((0..10_000).all(|_| credit.admit(TO, tail(), now).is_none()));
        assert_eq!((credit.paths.len(), credit.paths[&TO].waiting.len()), (PATHS_MAX, WAITING_MAX));
        credit.on_round(|_| ROUND / 2, now + WAIT_TIME);
        assert!(credit.paths[&TO].waiting.is_empty());
    }
}
