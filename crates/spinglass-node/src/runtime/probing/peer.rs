//! The paths to one advertised address: those that are validated, and the search for others.
//!
//! A search challenges the candidates in rounds that back off. A validated path replaces the
//! present one if it is preferred, or once the present one has failed to answer.

use std::net::SocketAddr;
use std::time::Duration;

use spinglass_core::table::ZonePath;
use spinglass_core::{Instant, MemberId};

use super::Cx;
use crate::env;
use crate::net::routes::Path;

/// The rounds in which a search tries for a better path than the one that works.
pub(super) const ROUNDS: u32 = 4;
/// The longest wait between two rounds for an address that is in the table, or is a forwarder's.
/// The search for any other may be for a lost member, and backs off to `RETRY_INTERVAL_MAX`.
const ROUND_INTERVAL_MAX: Duration = Duration::from_secs(16);
/// A response that takes longer has followed losses or an outage.
const RTT_MAX: Duration = Duration::from_secs(3);
/// The first intervals after which an unanswered path is in doubt, has failed, and is dropped. They
/// are those after its first, second and fifth challenge.
const DOUBTED: u32 = 1;
const FAILED: u32 = 3;
const DROPPED: u32 = 31;
/// How long a NAT is trusted to keep a mapping. Common routers drop one after 30 s.
pub(super) const MAPPING_TTL: Duration = Duration::from_secs(20);
/// The wait after a search that found no path, or not the best. It grows fourfold each time.
const RETRY_INTERVAL: Duration = Duration::from_secs(4);
const RETRY_INTERVAL_MAX: Duration = Duration::from_secs(300);
/// A search for a peer that has not been needed for this long, nor in its round, gives up.
const NEEDED_WITHIN: Duration = Duration::from_secs(10);
const CANDIDATES_MAX: usize = 12;
/// The maximum number of members with one advertised address that get its traffic.
const CLAIMS_MAX: usize = 4;
/// The credit of a path that is validated, advertised, or leads through a forwarder.
pub(super) const UNLIMITED: usize = usize::MAX;

#[derive(Debug)]
pub(super) struct Candidate {
    pub(super) path: Path,
    /// Sent on this path only. It is reused until answered, so that a late response counts.
    pub(super) nonce: u64,
    /// The bytes that may be sent on this path: at most those received from it, or about it.
    pub(super) credit: usize,
    /// When the nonce was first sent.
    pub(super) sent: Option<Instant>,
}

/// A path at whose end a member has signed a response.
#[derive(Debug, Clone)]
pub(super) struct Validated {
    pub(super) member: MemberId,
    /// The address that the member advertises. A seed's, or a former one, may differ from it.
    pub(super) name: SocketAddr,
    pub(super) region: ZonePath,
    pub(super) path: Path,
    /// Where the response came from: a member on two networks may send from the other one.
    pub(super) source: SocketAddr,
    /// This member's address as seen there, and the token for it; `None` unless the path is direct
    /// and the member forwards.
    pub(super) observed: Option<(SocketAddr, u64)>,
    /// The shortest time that a response took from the first challenge; `None` if it was not timed.
    pub(super) rtt: Option<Duration>,
    pub(super) since: Instant,
    /// The time of the last response; `None` if this member's address has changed since.
    pub(super) confirmed: Option<Instant>,
    pub(super) unanswered_since: Option<Instant>,
}

impl Validated {
    fn interval(&self, cx: &Cx<'_>) -> Duration {
        cx.interval.max(self.rtt.unwrap_or_default().min(RTT_MAX))
    }

    fn is_overdue(&self, intervals: u32, cx: &Cx<'_>) -> bool {
        self.unanswered_since
            .is_some_and(|since| cx.now.since(since) >= self.interval(cx) * intervals)
    }

    pub(super) fn has_failed(&self, cx: &Cx<'_>) -> bool {
        self.is_overdue(FAILED, cx)
    }

    /// Whether the path needs no copies on others. `last_seen` is its last datagram's time.
    pub(super) fn is_sure(&self, last_seen: Option<Instant>, cx: &Cx<'_>) -> bool {
        let is_open =
            last_seen.max(self.confirmed).is_some_and(|at| cx.now.since(at) < MAPPING_TTL);
        !self.is_overdue(DOUBTED, cx) && (is_open || matches!(self.path, Path::Local(_)))
    }
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Search {
    began: Instant,
    /// The number of rounds since the last news.
    pub(super) round: u32,
    pub(super) due: Instant,
    /// Whether it tries for a better path even if the present one answers.
    improves: bool,
}

#[derive(Debug, Default)]
pub(super) struct Peer {
    /// One for each member that advertises the address. Any member can claim one.
    pub(super) paths: Vec<Validated>,
    pub(super) candidates: Vec<Candidate>,
    pub(super) search: Option<Search>,
    /// The time of the last round; `None` if there never was one.
    pub(super) challenged: Option<Instant>,
    /// The number of searches in a row that have not found the best candidate to work.
    failures: u32,
    /// When this member last sent to the peer, or wanted a path to it.
    pub(super) needed: Instant,
    /// The bytes that had been sent to it at the last round.
    pub(super) sent_bytes: u64,
    /// Whether envelopes travel between the two.
    pub(super) is_mutual: bool,
}

impl Peer {
    pub(super) fn best(&self, name: SocketAddr) -> Option<&Validated> {
        self.paths.iter().min_by_key(|it| it.path.rank(name))
    }

    /// Adds a candidate, or credit to it. Returns it, and whether it is new.
    pub(super) fn add(&mut self, path: Path, credit: usize, cx: &Cx<'_>) -> (u64, bool) {
        if let Some(known) = self.candidates.iter_mut().find(|it| cx.is_same(it.path, path)) {
            let most = cx.challenge_bytes * ROUNDS as usize;
            known.credit = match known.credit.saturating_add(credit) {
                UNLIMITED => UNLIMITED,
                sum => sum.min(most),
            };
            return (known.nonce, false);
        }
        if self.candidates.len() >= CANDIDATES_MAX {
            let is_unused = |it: &Candidate| self.paths.iter().all(|used| used.path != it.path);
            self.candidates.remove(self.candidates.iter().position(is_unused).unwrap_or(0));
        }
        let nonce = env::random();
        self.candidates.push(Candidate { path, nonce, credit, sent: None });
        (nonce, true)
    }

    /// Starts a search, or ends the backoff of one that runs.
    pub(super) fn start(&mut self, improves: bool, cx: &Cx<'_>) {
        let due = self.challenged.map_or(cx.now, |at| cx.now.max(at + cx.interval));
        let search = self.search.get_or_insert(Search { began: due, round: 0, due, improves });
        (search.round, search.due) = (0, due);
        search.improves |= improves;
        self.needed = cx.now;
    }

    /// Limits the wait for the next round to `ROUND_INTERVAL_MAX` if the peer `is_present`.
    pub(super) fn limit_backoff(&mut self, is_present: impl FnOnce() -> bool) {
        if let (Some(search), Some(challenged)) = (&mut self.search, self.challenged)
            && search.due > challenged + ROUND_INTERVAL_MAX
            && is_present()
        {
            search.due = challenged + ROUND_INTERVAL_MAX;
        }
    }

    /// Whether the last round was at least this long ago, and no search runs.
    pub(super) fn has_rested(&self, time: Duration, now: Instant) -> bool {
        self.search.is_none() && self.challenged.is_none_or(|at| now.since(at) >= time)
    }

    /// Whether it is time to repeat a search that did not find the best candidate to work.
    pub(super) fn is_retry_due(&self, now: Instant) -> bool {
        let factor = 4_u32.saturating_pow(self.failures.saturating_sub(1));
        let wait = RETRY_INTERVAL.saturating_mul(factor).min(RETRY_INTERVAL_MAX);
        self.has_rested(wait, now)
    }

    /// Whether a search has had the time to find a direct path, and has not.
    pub(super) fn is_unreachable(&self, name: SocketAddr, cx: &Cx<'_>) -> bool {
        let is_over = |it: Search| cx.now.since(it.began) >= cx.interval * FAILED;
        match self.best(name) {
            Some(best) => best.observed.is_none() || best.has_failed(cx),
            None => self.failures > 0 || self.search.is_some_and(is_over),
        }
    }

    pub(super) fn has_better_candidate(&self, name: SocketAddr) -> bool {
        let best = self.best(name).map(|it| it.path.rank(name));
        self.candidates.iter().any(|it| Some(it.path.rank(name)) < best)
    }

    pub(super) fn may_be_local(&self) -> bool {
        self.candidates.iter().any(|it| matches!(it.path, Path::Local(_)))
    }

    /// Whether the present paths have answered since the search began.
    pub(super) fn is_confirmed(&self) -> bool {
        !self.paths.is_empty() && self.paths.iter().all(|it| it.unanswered_since.is_none())
    }

    /// Ends the search if a further round is of no use. `last_seen` is the time of the last
    /// datagram on the present path.
    pub(super) fn finishes(
        &mut self,
        name: SocketAddr,
        last_seen: Option<Instant>,
        now: Instant,
    ) -> bool {
        let Some(Search { round, improves, .. }) = self.search else { return true };
        let is_wanting = improves && self.has_better_candidate(name);
        let is_over = match self.is_confirmed() {
            _ if now.since(self.needed) > NEEDED_WITHIN && Some(self.needed) <= self.challenged => {
                true
            }
            true => round >= if is_wanting { ROUNDS } else { 1 },
            // A member that sends on its present route needs no other.
            false => round >= ROUNDS && last_seen > self.challenged,
        };
        if is_over {
            self.failures += u32::from(is_wanting || self.paths.is_empty());
            self.search = None;
            self.candidates.retain(|it| !matches!(it.path, Path::Via(_)));
        }
        is_over
    }

    /// Begins a round, and returns the paths to challenge in it with their nonces. `forwarders` are
    /// tried too.
    pub(super) fn begin_round(
        &mut self,
        name: SocketAddr,
        forwarders: &[SocketAddr],
        cx: &Cx<'_>,
    ) -> Vec<(Path, u64, bool)> {
        let Some(Search { round, improves, .. }) = self.search else { return Vec::new() };
        let is_trusted = !self.paths.is_empty() && (round == 0 || self.is_confirmed());
        let present: Vec<Path> = self.paths.iter().map(|it| it.path).collect();
        let best = self.best(name).map(|it| it.path.rank(name));
        // A relay has no route to a neighbour that advertises its local address.
        let usual = [Path::At(name), cx.path_to(name, name)].into_iter();
        for path in
            usual.chain(present.iter().copied()).chain(forwarders.iter().map(|it| Path::Via(*it)))
        {
            self.add(path, UNLIMITED, cx);
        }
        for path in self.paths.iter_mut().filter(|_| round == 0) {
            path.unanswered_since.get_or_insert(cx.now);
        }
        let is_confirmed = self.is_confirmed();
        let interval = self.best(name).map_or(cx.interval, |it| it.interval(cx));
        let wait = interval.saturating_mul(1 << round.min(u16::BITS)).min(RETRY_INTERVAL_MAX);
        if let Some(it) = &mut self.search {
            (it.round, it.due) = (round + 1, cx.now + wait);
        }
        self.challenged = Some(cx.now);
        self.sent_bytes = cx.traffic.get(name).map_or(0, |it| it.sent_bytes);
        let is_wanted = |path: Path| match path {
            _ if present.iter().any(|it| cx.is_same(*it, path)) => !is_confirmed,
            Path::Via(forwarder) => forwarders.contains(&forwarder),
            _ => !is_trusted || improves && Some(path.rank(name)) < best,
        };
        let affordable = |it: &mut Candidate| {
            let is_free = it.credit == UNLIMITED;
            it.credit = it.credit.checked_sub(if is_free { 0 } else { cx.challenge_bytes })?;
            it.sent.get_or_insert(cx.now);
            Some((it.path, it.nonce, is_free))
        };
        self.candidates.iter_mut().filter(|it| is_wanted(it.path)).filter_map(affordable).collect()
    }

    /// Takes a response into account. `is_live` says that datagrams come from the advertised
    /// address, which counts as the present path while none is validated.
    pub(super) fn adopt(&mut self, name: SocketAddr, new: Validated, is_live: bool, cx: &Cx<'_>) {
        let rank = new.path.rank(name);
        let is_young = self.search.is_none_or(|it| cx.now.since(it.began) < cx.interval * FAILED);
        match self.paths.iter_mut().find(|it| it.member == new.member) {
            Some(old) if cx.is_same(old.path, new.path) => {
                let rtt = old.rtt.into_iter().chain(new.rtt).min();
                return *old = Validated { since: old.since, rtt, ..new };
            }
            Some(old) if rank >= old.path.rank(name) && !old.has_failed(cx) => return,
            None if rank > Path::At(name).rank(name) && is_live && is_young => return,
            _ => (),
        }
        match new.path {
            Path::Local(local) => {
                let advertised = name;
                tracing::info!(%advertised, %local, "reaching a member by its local address");
            }
            path => tracing::debug!(advertised = %name, ?path, "a path is validated"),
        }
        // A member that has restarted with another identity replaces its former self.
        self.paths.retain(|it| it.member != new.member && !cx.is_same(it.path, new.path));
        if self.paths.len() < CLAIMS_MAX {
            self.paths.push(new);
        }
        self.failures = 0;
        if self.has_better_candidate(name) {
            self.start(true, cx);
        }
    }

    pub(super) fn drop_dead_paths(&mut self, cx: &Cx<'_>) {
        self.paths.retain(|it| !it.is_overdue(DROPPED, cx));
    }
}
