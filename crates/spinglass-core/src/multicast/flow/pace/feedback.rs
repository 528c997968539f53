//! Receiver feedback: the sample of members that a sender asks whether they keep up, and their
//! votes.
//!
//! The sender draws them at random among the members that take its packets. Nobody volunteers: a
//! few hostile members could else be the majority of its answers. Each member has one vote, by its
//! newest answer, and one that does not answer votes as overloaded. Members that forward packets in
//! the sender's tree are few, but do most of the work: half of the questions go to them.

use alloc::collections::{BTreeMap, VecDeque};
use alloc::vec::Vec;
use core::cmp::Reverse;
use core::net::SocketAddr;
use core::time::Duration;

use crate::members::sampling::Feeder;
use crate::rng::Prng;
use crate::time::Instant;
use crate::wire::multicast::pace::PaceReport;

/// Maximum number of receiver reports counted, newest first; it covers all in groups of up to 33.
/// In larger ones, 30 % overloaded receivers look like a majority in one sample of 200.
pub(super) const SAMPLE_SIZE: usize = 32;
/// How long a receiver's flow control report stays valid, plus one round trip.
const VOTE_TTL: Duration = Duration::from_secs(1);
/// A report that a receiver keeps up counts only while the rate that it refers to is at least this
/// percentage of the current send rate.
const KNOWN_PERCENT: u64 = 60;
/// The placeholder for the unknown capacity of a receiver that has not answered.
pub(super) const SILENT: u64 = u64::MAX - 1;
/// The timeout of a flow control request, or three round trips if that is longer. A later answer
/// still replaces the recorded timeout.
const ANSWER_WITHIN: Duration = Duration::from_millis(300);
/// A flow control answer within this time shows that no queue has built up, since the request
/// travels behind the data packets.
const PROMPT: Duration = Duration::from_millis(6);
/// On a slower answer, a receiver's minimum round trip grows by this plus `1 / DRIFT_PART` of
/// itself, once per `DRIFT_PERIOD`, since its path may have changed.
const DRIFT: Duration = Duration::from_micros(20);
const DRIFT_PART: u32 = 64;
const DRIFT_PERIOD: Duration = Duration::from_millis(100);
/// Maximum number of unanswered flow control requests: those of 16 rounds. When full, the oldest is
/// forgotten.
const QUESTIONS_MAX: usize = 256;
/// Maximum number of receivers whose minimum round trip time is remembered. When full, all are
/// forgotten.
const MEMBERS_MAX: usize = 512;
/// Rounds for which the largest observed subscriber count is kept before a smaller one may replace
/// it.
const SUBSCRIBERS_ROUNDS: u32 = 10;

/// A sender's flow control polling state: its open requests, and the latest report of each sampled
/// receiver.
#[derive(Debug)]
pub(super) struct Feedback {
    pub(super) rng: Prng,
    questions: VecDeque<Question>,
    votes: BTreeMap<SocketAddr, Vote>,
    /// The minimum round trip time to each receiver, without queueing delay.
    shortest_trips: BTreeMap<SocketAddr, Duration>,
    /// The number of subscribers to the sender's packets, and the round in which it was counted.
    subscribers: Option<(usize, u32)>,
    /// The members that forward this sender's packets in its multicast tree.
    feeders: Vec<Feeder>,
}

/// A flow control request that the receiver has not answered yet.
#[derive(Debug)]
struct Question {
    mark: u64,
    to: SocketAddr,
    at: Instant,
    /// The sender's rate, in bytes per second.
    rate: u64,
    /// Whether the flow control request has timed out.
    is_late: bool,
}

/// A receiver's latest flow control report, or the record that it did not answer.
#[derive(Debug, Clone, Copy)]
struct Vote {
    /// When the flow control request was sent to the receiver.
    at: Instant,
    mark: u64,
    /// The send rate when the receiver was asked, in bytes per second.
    rate: u64,
    /// The rate that the receiver can sustain, in bytes per second: see [`Votes::level`].
    level: u64,
    /// The mean rate of all senders, as reported by a receiver that is not overloaded, or else 0.
    mean: u64,
    lost: u8,
    behind: u8,
    /// Whether the flow control reply arrived within [`PROMPT`], which shows that no queue has
    /// built up.
    is_prompt: bool,
    /// The estimated queueing delay: how far the answer's round trip exceeded the receiver's
    /// minimum, allowing a quarter for jitter.
    queued: Duration,
}

/// A summary of the receivers' recent flow control reports, from which the sender sets its rate.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Votes {
    /// The number of receiver reports counted.
    pub(super) received: usize,
    /// The number of receivers that reported overload or did not answer.
    pub(super) overloaded: usize,
    /// The number of receivers that keep up and answered without delay.
    pub(super) prompt: usize,
    /// Whether any forwarder is overloaded or was slow to answer.
    pub(super) is_feeder_busy: bool,
    /// The median time for which flow control requests waited in queues behind data packets.
    pub(super) queued: Duration,
    /// The number of receivers that could have reported, at most [`SAMPLE_SIZE`].
    pub(super) sample_size: usize,
    /// The median rate that receivers can sustain, in bytes per second: [`SILENT`] if it is
    /// unknown, and `u64::MAX` if they are not overloaded.
    pub(super) level: u64,
    /// The mean rate of all backlogged senders in bytes per second, as the median non-overloaded
    /// receiver reports it; 0 if no other sender competes.
    pub(super) mean: u64,
    /// The median packet loss before repair among receivers that keep up, in 255ths.
    pub(super) lost: u8,
    /// The median age of the oldest missing packet, in rounds.
    pub(super) behind: u8,
    /// The number of members served by all forwarders, by the forwarders that reported, and by the
    /// overloaded forwarders.
    pub(super) fed: (usize, usize, usize),
}

impl Feedback {
    pub(super) fn new(rng: Prng) -> Self {
        Self {
            rng,
            questions: VecDeque::new(),
            votes: BTreeMap::new(),
            shortest_trips: BTreeMap::new(),
            subscribers: None,
            feeders: Vec::new(),
        }
    }

    /// A member's round trip without queues; zero if it has never answered.
    pub(super) fn shortest_trip(&self, member: SocketAddr) -> Duration {
        self.shortest_trips.get(&member).copied().unwrap_or_default()
    }

    /// Whether at least half of the reporting receivers have a minimum round trip within `PROMPT`.
    pub(super) fn is_local(&self) -> bool {
        lower_median(self.votes.keys().map(|member| self.shortest_trip(*member))) <= PROMPT
    }

    /// Whether `member` last reported overload or failed to answer.
    pub(super) fn is_overloaded(&self, member: SocketAddr) -> bool {
        self.votes.get(&member).is_some_and(|vote| vote.level < u64::MAX)
    }

    /// Whether the unanswered flow control request with the id `mark` was sent at or after `time`.
    pub(super) fn was_asked_since(&self, mark: u64, time: Instant) -> bool {
        self.questions.iter().any(|it| it.mark == mark && it.at >= time)
    }

    /// The packet loss in `member`'s last flow control report, in 255ths.
    pub(super) fn lost_at(&self, member: SocketAddr) -> u8 {
        self.votes.get(&member).map_or(0, |vote| vote.lost)
    }

    /// The forwarders of this sender's packets, if they and their children make up most
    /// subscribers; otherwise empty.
    pub(super) fn feeders_of_most(&self) -> Vec<SocketAddr> {
        let reach: usize = self.feeders.iter().map(|feeder| feeder.feeds + 1).sum();
        let are_most = reach * 2 > self.subscribers().unwrap_or(0);
        self.feeders.iter().filter(|_| are_most).map(|feeder| feeder.address).collect()
    }

    /// Returns the number of subscribers to this sender's packets; `None` if it has published
    /// nothing.
    pub(super) fn subscribers(&self) -> Option<usize> {
        self.subscribers.map(|(subscribers, _)| subscribers)
    }

    /// Records the subscriber count of a sampled packet, unless a larger recent count is still
    /// valid.
    pub(super) fn note_subscribers(&mut self, subscribers: usize, round: u32) {
        let holds = |(known, noted): (usize, u32)| {
            known > subscribers && round - noted < SUBSCRIBERS_ROUNDS
        };
        if !self.subscribers.is_some_and(holds) {
            self.subscribers = Some((subscribers, round));
        }
    }

    /// Records the members that forward this sender's packets in its multicast tree.
    pub(super) fn note_feeders(&mut self, feeders: Vec<Feeder>) {
        self.feeders = feeders;
    }

    /// Picks a random forwarder, weighted by the number of members that it serves.
    pub(super) fn draw_feeder(&mut self) -> Option<SocketAddr> {
        let fed = self.feeders.iter().map(|feeder| feeder.feeds).sum();
        let mut drawn = self.rng.index(fed);
        let feeder = self.feeders.iter().find(|feeder| {
            let is_drawn = drawn < feeder.feeds;
            drawn = drawn.saturating_sub(feeder.feeds);
            is_drawn
        });
        feeder.map(|feeder| feeder.address)
    }

    /// Registers a flow control request to `to`, and returns its mark; `None` if it was just asked.
    /// `rate` is the send rate in bytes per second.
    pub(super) fn ask(&mut self, to: SocketAddr, rate: u64, now: Instant) -> Option<u64> {
        let mut just_asked = self.questions.iter().rev().take_while(|it| it.at == now);
        if just_asked.any(|it| it.to == to) {
            return None;
        }
        if self.questions.len() >= QUESTIONS_MAX {
            self.questions.pop_front();
        }
        let mark = self.rng.next_u64();
        self.questions.push_back(Question { mark, to, at: now, rate, is_late: false });
        Some(mark)
    }

    /// Records a receiver's flow control report and its round trip time. Returns whether it matched
    /// an open request.
    pub(super) fn on_report(
        &mut self,
        from: SocketAddr,
        report: &PaceReport,
        now: Instant,
    ) -> bool {
        let asked = |it: &Question| (it.mark, it.to) == (report.mark, from);
        let asked = self.questions.iter().position(asked).and_then(|at| self.questions.remove(at));
        let Some(Question { mark, at, rate, .. }) = asked else { return false };
        let period = |at: Instant| u128::from(at.as_nanos()) / DRIFT_PERIOD.as_nanos();
        let has_drifted = self.votes.get(&from).is_some_and(|it| period(it.at) == period(at));
        let least = match self.shortest_trips.remove(&from) {
            Some(least) if has_drifted => now.since(at).min(least),
            Some(least) => now.since(at).min(least + least / DRIFT_PART + DRIFT),
            _ => now.since(at),
        };
        if self.shortest_trips.len() >= MEMBERS_MAX {
            self.shortest_trips.clear();
        }
        self.shortest_trips.insert(from, least);
        let PaceReport { strains, level, lost, behind, .. } = *report;
        let reported = u64::from(level) << 10;
        let (level, mean) = if strains == 0 { (u64::MAX, reported) } else { (reported, 0) };
        let (is_prompt, queued) =
            (now.since(at) <= PROMPT, now.since(at).saturating_sub(least / 4 * 5));
        let vote = Vote { at, mark, rate, level, mean, lost, behind, is_prompt, queued };
        self.vote(from, vote);
        true
    }

    /// Times out unanswered flow control requests and expires old reports, once per round.
    pub(super) fn on_round(&mut self, now: Instant, rtt: Duration) {
        let within = ANSWER_WITHIN.max(rtt * 3);
        let ttl = VOTE_TTL + rtt;
        let mut questions = core::mem::take(&mut self.questions);
        questions.retain(|question| now.since(question.at) <= ttl);
        let late = questions.iter_mut().filter(|it| !it.is_late && now.since(it.at) > within);
        for question in late {
            question.is_late = true;
            self.on_silence(question);
        }
        self.questions = questions;
        self.votes.retain(|_, vote| now.since(vote.at) <= ttl);
    }

    fn on_silence(&mut self, question: &Question) {
        let Question { mark, to, at, rate, .. } = *question;
        // Before the first answer, silence says nothing about load: the round trip is unknown.
        if !self.shortest_trips.is_empty() {
            let (mean, lost, behind, is_prompt, queued) = (0, 0, 0, false, Duration::ZERO);
            self.vote(
                to,
                Vote { at, mark, rate, level: SILENT, mean, lost, behind, is_prompt, queued },
            );
        }
    }

    /// Discards all receiver reports and open requests, which are obsolete after a rate change.
    pub(super) fn forget(&mut self) {
        self.votes.clear();
        self.questions.clear();
    }

    /// Summarizes the newest receiver reports. `rate` is the current send rate in bytes per second.
    pub(super) fn count(&self, rate: u64) -> Votes {
        let is_overloaded = |vote: &Vote| vote.level < u64::MAX;
        let is_known = |vote: &Vote| is_overloaded(vote) || vote.rate / KNOWN_PERCENT * 100 >= rate;
        let mut votes: Vec<&Vote> = self.votes.values().filter(|vote| is_known(vote)).collect();
        // Of those asked at the same time, chance decides.
        votes.sort_unstable_by_key(|vote| (Reverse(vote.at), vote.mark));
        votes.truncate(SAMPLE_SIZE);
        let voters = self.subscribers().unwrap_or(0);
        let feeders = self.feeders.iter();
        let received = feeders.filter_map(|it| Some((it.feeds, self.votes.get(&it.address)?)));
        let received: Vec<(usize, &Vote)> = received.filter(|(_, vote)| is_known(vote)).collect();
        let overloaded = received.iter().filter(|(_, vote)| is_overloaded(vote));
        let fed = (
            self.feeders.iter().map(|feeder| feeder.feeds).sum(),
            received.iter().map(|(feeds, _)| feeds).sum(),
            overloaded.map(|(feeds, _)| feeds).sum(),
        );
        // They are few, and may lie: one fall follows them by a quarter at most.
        let of_feeders = upper_median(received.iter().map(|(_, vote)| vote.level));
        let calm = || votes.iter().filter(|vote| !is_overloaded(vote));
        Votes {
            received: votes.len(),
            overloaded: votes.len() - calm().count(),
            prompt: calm().filter(|vote| vote.is_prompt).count(),
            is_feeder_busy: received.iter().any(|(_, vote)| is_overloaded(vote) || !vote.is_prompt),
            queued: lower_median(votes.iter().map(|vote| vote.queued)),
            sample_size: voters.max(votes.len()).clamp(1, SAMPLE_SIZE),
            level: upper_median(votes.iter().map(|vote| vote.level))
                .min(of_feeders.max(rate / 4 * 3)),
            mean: lower_median(calm().map(|vote| vote.mean)),
            lost: lower_median(calm().map(|vote| vote.lost)),
            behind: lower_median(votes.iter().map(|vote| vote.behind)),
            fed,
        }
    }

    fn vote(&mut self, from: SocketAddr, vote: Vote) {
        let known = self.votes.entry(from).or_insert(vote);
        if known.at <= vote.at {
            *known = vote;
        }
    }
}

/// The median of the receivers' capacities: the higher middle value for an even count, and
/// `u64::MAX` for none.
fn upper_median(levels: impl Iterator<Item = u64>) -> u64 {
    let mut levels: Vec<u64> = levels.collect();
    levels.sort_unstable();
    levels.get(levels.len() / 2).copied().unwrap_or(u64::MAX)
}

/// The median; of an even number of values, the lower one, and 0 of none.
pub(super) fn lower_median<T: Copy + Default + Ord>(values: impl Iterator<Item = T>) -> T {
    let mut values: Vec<T> = values.collect();
    values.sort_unstable();
    values.get(values.len().saturating_sub(1) / 2).copied().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn address(member: u16) -> SocketAddr {
        SocketAddr::from(([10, 0, 0, 1], member))
    }

    /// Summarizes the reports of 31 receivers, the first three of them forwarders. Those in
    /// `overloaded` do not keep up, and all lag by `behind` rounds.
    fn votes(overloaded: &[u16], behind: u8) -> Votes {
        let mut feedback = Feedback::new(Prng::new(1));
        feedback.note_subscribers(31, 1);
        let feeder = |(member, feeds)| Feeder { address: address(member), feeds };
        feedback.note_feeders([(1, 8), (2, 8), (3, 7)].map(feeder).into());
        for member in 1..=31 {
            let mark = feedback.ask(address(member), 1 << 20, Instant::START).unwrap();
            let strains = u8::from(overloaded.contains(&member));
            let report = PaceReport { mark, strains, level: 900, lost: 0, behind };
            assert!(feedback.on_report(address(member), &report, Instant::START));
        }
        feedback.count(1 << 20)
    }

    #[test]
    fn overload_reports_of_forwarders_are_weighted_by_the_members_they_serve() {
        assert!(!votes(&[1, 2], 2).are_overloaded(), "two may sleep");
        let all = votes(&[1, 2, 3], 2);
        assert!(all.are_overloaded());
        assert_eq!((all.overloaded, all.level, all.fed), (3, 900 << 10, (23, 23, 23)));
        assert!(!votes(&[1, 2, 3], 0).are_overloaded(), "nobody lacks anything: they may lie");
        assert!(!votes(&(10..25).collect::<Vec<_>>(), 0).are_overloaded(), "15 of 31");
        assert!(votes(&(10..26).collect::<Vec<_>>(), 0).are_overloaded(), "16 of 31");
    }

    #[test]
    fn an_unanswered_flow_control_request_counts_as_overload_of_unknown_capacity() {
        let mut feedback = Feedback::new(Prng::new(1));
        feedback.note_subscribers(1, 1);
        let ask = |feedback: &mut Feedback, at| feedback.ask(address(1), 1 << 20, at).unwrap();
        let at = |ms| Instant::START + Duration::from_millis(ms);
        let report = |mark| PaceReport { mark, strains: 1, level: 700, lost: 0, behind: 0 };
        let mark = ask(&mut feedback, at(0));
        feedback.on_report(address(1), &report(mark), at(1));
        let mark = ask(&mut feedback, at(100));
        feedback.on_round(at(500), Duration::ZERO);
        assert_eq!(feedback.count(1 << 20).level, SILENT);
        assert!(feedback.on_report(address(1), &report(mark), at(600)));
        assert_eq!(feedback.count(1 << 20).level, 700 << 10);
    }
}
