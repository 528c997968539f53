//! The choice of a journal's holders.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use spinglass_core::MemberId;
use spinglass_node::env::{self, Instant};

use crate::entry::Id;
use crate::link::{Link, PATIENCE, lock};
use crate::wire::{Profile, Request};

/// A link is wide if it carries a probe there and back within a round trip and this time. That
/// takes about 20 Mbit/s, or 10 in one direction if the other is much faster.
const PROBE_BYTES: usize = 64 << 10;
const PROBE_TIME: Duration = Duration::from_millis(50);
/// The first probes also open the congestion window, and any may meet a busy processor.
const PROBES: usize = 4;
/// A probe that takes longer shows a narrow link at once.
const PROBE_TIME_MAX: Duration = Duration::from_secs(1);
/// The results of probes stay valid for these times.
const WIDE_FOR: Duration = Duration::from_secs(3600);
const NARROW_FOR: Duration = Duration::from_millis(40);
/// Probes of a long path take many round trips, and each attempt to found a journal would repeat
/// them. So their result also lasts for this many.
const NARROW_ROUND_TRIPS: u32 = 100;
const NARROW_FOR_MAX: Duration = Duration::from_secs(3600);

/// A member that has offered to hold journals.
#[derive(Debug, Clone)]
pub(super) struct Candidate {
    pub(super) id: Id,
    pub(super) profile: Profile,
    pub(super) round_trip: Duration,
    pub(super) is_wide: bool,
}

#[derive(Debug, Clone, Copy)]
struct Width {
    is_wide: bool,
    measured: Instant,
    valid_for: Duration,
}

/// The candidates that this member reaches. All of its journals share the calls that find them.
#[derive(Debug)]
pub(super) struct Survey {
    link: Arc<Link>,
    last: tokio::sync::Mutex<Option<(Instant, Vec<Candidate>)>>,
    widths: Mutex<BTreeMap<Id, Width>>,
}

impl Survey {
    pub(super) fn new(link: Arc<Link>) -> Self {
        Self { link, last: tokio::sync::Mutex::new(None), widths: Mutex::default() }
    }

    /// The candidates whom the rules allow to hold a level, as they were at most `age` ago.
    pub(super) async fn candidates(&self, level: &str, age: Duration) -> Vec<Candidate> {
        let mut allowed = Vec::new();
        for candidate in self.all(age).await {
            let rights = self.link.rights_of(candidate.id).await;
            if rights.is_ok_and(|rights| rights.check_holder(level).is_ok()) {
                allowed.push(candidate);
            }
        }
        allowed
    }

    async fn all(&self, age: Duration) -> Vec<Candidate> {
        let mut last = self.last.lock().await;
        if let Some((_, candidates)) = last.as_ref().filter(|(made, _)| made.elapsed() < age) {
            return candidates.clone();
        }
        let members = self.link.candidates().await;
        lock(&self.widths).retain(|member, _| members.contains(member));
        let answers = join_all(members.iter().map(|member| self.ask(*member))).await;
        let candidates: Vec<Candidate> = answers.into_iter().flatten().collect();
        *last = Some((Instant::now(), candidates.clone()));
        candidates
    }

    async fn ask(&self, id: Id) -> Option<Candidate> {
        let (profile, round_trip) = self.time(id, Bytes::new()).await?;
        let is_wide = id == self.link.own() || self.is_wide(id).await;
        Some(Candidate { id, profile, round_trip, is_wide })
    }

    async fn time(&self, member: Id, probe: Bytes) -> Option<(Profile, Duration)> {
        let began = Instant::now();
        let answer =
            self.link.exchange::<Option<Profile>>(member, &Request::Profile, probe, PATIENCE);
        Some((answer.await.ok()?.0?, began.elapsed()))
    }

    async fn is_wide(&self, member: Id) -> bool {
        let known = lock(&self.widths).get(&member).copied();
        if let Some(width) = known.filter(|width| width.measured.elapsed() < width.valid_for) {
            return width.is_wide;
        }
        let is_wide = self.probe(member).await == Some(true);
        let shortest = self.link.shared().inspect(move |node| node.rtt(MemberId(member)));
        let shortest = shortest.await.flatten().map_or_default(|rtt| rtt.min());
        // Probes cost most where they fail, so they become rare there.
        let valid_for = match known {
            _ if is_wide => WIDE_FOR,
            Some(earlier) if !earlier.is_wide => (earlier.valid_for * 8).min(NARROW_FOR_MAX),
            // A first failure may come from a busy processor.
            _ => NARROW_FOR.max(shortest * NARROW_ROUND_TRIPS),
        };
        lock(&self.widths).insert(member, Width { is_wide, measured: Instant::now(), valid_for });
        is_wide
    }

    async fn probe(&self, member: Id) -> Option<bool> {
        let (_, round_trip) = self.time(member, Bytes::new()).await?;
        for _ in 0..PROBES {
            let probe = self.time(member, vec![0; PROBE_BYTES].into());
            let (_, time) = env::timeout(PROBE_TIME_MAX + 4 * round_trip, probe).await??;
            if time < round_trip + PROBE_TIME {
                return Some(true);
            }
        }
        Some(false)
    }
}

/// The best addition to a journal's holders, leaving out `shunned`.
pub(super) fn choose(candidates: &[Candidate], holders: &[Id], shunned: &[Id]) -> Option<Id> {
    let present = || candidates.iter().filter(|it| holders.contains(&it.id)).map(|it| &it.profile);
    let has_servers = candidates.iter().any(|it| it.profile.is_server);
    let is_free = |it: &&Candidate| {
        let is_used = holders.contains(&it.id) || shunned.contains(&it.id);
        it.is_wide && !is_used && (it.profile.is_server || !has_servers)
    };
    let cost = |candidate: &&Candidate| {
        let Profile { machine, region, journals, .. } = &candidate.profile;
        let shares_machine = present().any(|it| it.machine == *machine);
        let shares_region = present().any(|it| it.region == *region);
        (shares_machine, shares_region, *journals, candidate.round_trip)
    };
    candidates.iter().filter(is_free).min_by_key(cost).map(|candidate| candidate.id)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn candidate(number: u8, machine: u64, region: &str) -> Candidate {
        let profile = Profile { machine, region: region.into(), ..Profile::default() };
        Candidate { id: [number; 16], profile, round_trip: Duration::ZERO, is_wide: true }
    }

    #[test]
    fn holders_are_spread_over_machines_and_then_over_regions() {
        let mut all = vec![candidate(0, 0, "a"), candidate(1, 0, "a"), candidate(2, 1, "a")];
        assert_eq!(choose(&all, &[[0; 16]], &[]), Some([2; 16]));
        all.push(candidate(3, 2, "b"));
        assert_eq!(choose(&all, &[[0; 16]], &[]), Some([3; 16]));
        assert_eq!(choose(&all, &[[0; 16], [3; 16]], &[[2; 16]]), Some([1; 16]));
    }

    #[test]
    fn a_narrow_link_rules_a_member_out_and_so_do_servers_beside_it() {
        let mut all = [candidate(0, 0, "a"), candidate(1, 1, "a")];
        all[1].is_wide = false;
        assert_eq!(choose(&all, &[[0; 16]], &[]), None);
        all[1].is_wide = true;
        all[0].profile.is_server = true;
        assert_eq!(choose(&all, &[[0; 16]], &[]), None);
    }
}
