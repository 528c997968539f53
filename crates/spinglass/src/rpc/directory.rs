//! Which members serve which topics, as the attribute `&serves` of their rows states it.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use spinglass_core::Instant;
use spinglass_core::wire::{Malformed, Put as _, Reader};

use super::Responder;
use crate::{MemberId, Row, Value};

pub(super) const ATTRIBUTE: &str = "&serves";
/// The attribute of a member that has old or failed jobs, or [notices](Notice).
pub(super) const BACKLOG_ATTRIBUTE: &str = "&backlog";
/// A transient queue group outlasts an outage of its workers' members for this time.
pub(super) const VACANCY_MAX: Duration = Duration::from_secs(60);
/// How long messages wait for a transient queue group that has lost its last worker, plus
/// `VACANCY_ROUND_TRIPS` for a new worker to connect, advertise itself and be discovered.
const TRANSIENT_VACANCY_MAX: Duration = Duration::from_secs(2);
const VACANCY_ROUND_TRIPS: u32 = 4;
/// The most queue groups that a member remembers.
pub(super) const GROUPS_MAX: usize = 1024;
/// The maximum number of levels in a topic pattern. A pattern's `shape` has one bit per level for
/// `+`, and the position of `#` in the higher bits.
const LEVELS: usize = 8;
/// The bit of a shape that marks a durable queue group, to which publishers send nothing.
const DURABLE: u16 = 1 << 15;

/// Determines whether a queue group applies backpressure to publishers and survives the loss of its
/// last worker.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum QueuePolicy {
    /// The queue group outlasts its workers, and its jobs are kept until they are done.
    Persistent,
    /// The queue group ends when its last worker withdraws, never slows a publisher, and gives the
    /// jobs of a lost worker to another one.
    Transient,
}

/// Identifies a queue group by a hash of its name and its policy. The same name with another policy
/// is a different group.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct GroupId {
    /// The upper 31 bits of the CRC-32 of the queue group's name; 0 is reserved for request
    /// workers.
    hash: u32,
    pub(super) policy: QueuePolicy,
}

impl GroupId {
    /// The reserved group id of workers that answer requests, as opposed to those in a named queue
    /// group.
    pub(super) const RESPONDERS: Self = Self::decode(0);
    const LAST: Self = Self::decode(u32::MAX);

    pub(super) fn new(name: &str, policy: QueuePolicy) -> Self {
        Self { hash: (crc32fast::hash(name.as_bytes()) >> 1).max(1), policy }
    }

    /// Whether a worker must ask the sender before starting one of this group's jobs. Requests skip
    /// that round trip, and a transient group's jobs may be repeated anyway.
    pub(super) fn needs_claims(self) -> bool {
        self != Self::RESPONDERS && self.policy == QueuePolicy::Persistent
    }

    /// Decodes a queue group id from its form in table rows and packets, where the lowest bit is
    /// the policy.
    pub(super) const fn decode(word: u32) -> Self {
        let policy = if word & 1 == 0 { QueuePolicy::Persistent } else { QueuePolicy::Transient };
        Self { hash: word >> 1, policy }
    }

    pub(super) fn encode(self) -> u32 {
        self.hash << 1 | u32::from(self.policy == QueuePolicy::Transient)
    }
}

/// A worker advertisement: the hashed topic or pattern that it serves, and its group. On a hash
/// collision, the worker refuses the job.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(from = "[u8; 10]", into = "[u8; 10]")]
pub(super) struct Entry {
    shape: u16,
    hash: u32,
    pub(super) group: GroupId,
}

impl From<[u8; 10]> for Entry {
    fn from(bytes: [u8; 10]) -> Self {
        Self::read(&mut Reader::new(&bytes)).expect("an entry has ten bytes")
    }
}

impl From<Entry> for [u8; 10] {
    fn from(entry: Entry) -> Self {
        let mut bytes = Vec::new();
        entry.encode(&mut bytes);
        bytes.try_into().expect("an entry has ten bytes")
    }
}

impl Entry {
    /// The key of the messages whose queue groups are not known yet.
    pub(super) const UNROUTED: Self = Self { shape: 0, hash: 0, group: GroupId::RESPONDERS };

    /// A job's id is its offset, so each journal's group of a name is another.
    pub(super) fn durable(topics: &str, name: &str) -> Self {
        let level = topics.split('/').next().unwrap_or_default();
        let group = GroupId::new(&format!("{name}\0{level}"), QueuePolicy::Persistent);
        let entry = Self::new(topics, group);
        Self { shape: entry.shape | DURABLE, ..entry }
    }

    pub(super) const fn is_durable(self) -> bool {
        self.shape & DURABLE != 0
    }

    pub(super) fn new(topics: &str, group: GroupId) -> Self {
        let shape =
            topics.split('/').take(LEVELS).zip(0..).map(|(level, at): (_, u16)| match level {
                "+" => 1 << at,
                "#" => (at + 1) << LEVELS,
                _ => 0,
            });
        Self { shape: shape.sum(), hash: crc32fast::hash(topics.as_bytes()), group }
    }

    pub(super) fn matches(self, topic: &str) -> bool {
        hash_as(self.shape, topic) == self.hash
    }

    pub(super) fn encode(self, out: &mut Vec<u8>) {
        out.put_u16(self.shape);
        out.put_u32(self.hash);
        out.put_u32(self.group.encode());
    }

    pub(super) fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        Ok(Self {
            shape: reader.u16()?,
            hash: reader.u32()?,
            group: GroupId::decode(reader.u32()?),
        })
    }

    /// Packs the worker advertisement into the two 64-bit header fields of a probe packet.
    pub(super) fn to_words(self) -> (u64, u64) {
        (u64::from(self.shape) << 32 | u64::from(self.hash), self.group.encode().into())
    }

    pub(super) const fn from_words(topics: u64, group: u64) -> Self {
        Self {
            shape: (topics >> 32) as u16,
            hash: topics as u32,
            group: GroupId::decode(group as u32),
        }
    }
}

/// Hashes `topic` after substituting wildcards at the levels given by `shape`, for comparison with
/// an advertised pattern's hash.
fn hash_as(shape: u16, topic: &str) -> u32 {
    let shape = shape & !DURABLE;
    if shape == 0 {
        return crc32fast::hash(topic.as_bytes());
    }
    let rest_at = usize::from(shape >> LEVELS).checked_sub(1);
    let levels = topic.split('/').take(rest_at.unwrap_or(LEVELS + 1)).enumerate();
    let levels =
        levels.map(|(at, level)| if at < LEVELS && shape >> at & 1 == 1 { "+" } else { level });
    crc32fast::hash(levels.chain(rest_at.map(|_| "#")).collect::<Vec<_>>().join("/").as_bytes())
}

/// A member's statement that a queue group has no worker. Times are in seconds since 1970.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Notice {
    pub(super) entry: Entry,
    pub(super) staffed_at: u64,
    pub(super) opened_at: u64,
    pub(super) removed_at: u64,
    /// The member whose row has it.
    #[serde(skip)]
    pub(super) source: Option<(MemberId, SocketAddr)>,
}

/// The value of [`BACKLOG_ATTRIBUTE`].
#[derive(Debug)]
pub(super) struct Backlog {
    pub(super) member: (MemberId, SocketAddr),
    /// Whether the member has jobs that outlive it, so that a list without it is incomplete.
    pub(super) has_saved_jobs: bool,
    pub(super) notices: Vec<Notice>,
}

impl Backlog {
    pub(super) fn encode(id: MemberId, has_saved_jobs: bool, notices: &[Notice]) -> Value {
        let rest = postcard::to_vec(&(has_saved_jobs, notices)).expect("memory takes every value");
        Value::bytes(&[&id.0[..], &rest].concat())
    }

    pub(super) fn of_row(row: &Row) -> Option<Self> {
        let Value::Bytes(bytes) = row.get(BACKLOG_ATTRIBUTE)? else { return None };
        let advert = Advert::of_attribute(row, BACKLOG_ATTRIBUTE, false)?;
        let (member, rest) =
            ((advert.member.id, advert.address), bytes.get(size_of::<MemberId>()..)?);
        let (has_saved_jobs, mut notices) =
            postcard::from_bytes::<(bool, Vec<Notice>)>(rest).unwrap_or_default();
        notices.retain(|notice| notice.entry.group.needs_claims());
        for notice in &mut notices {
            notice.source = Some(member);
        }
        Some(Self { member, has_saved_jobs, notices })
    }
}

/// A member's advertisement of the topics and queue groups that its workers serve, with its
/// address.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Advert {
    pub(super) member: Responder,
    pub(super) address: SocketAddr,
    pub(super) is_near: bool,
    pub(super) entries: BTreeSet<Entry>,
}

impl Advert {
    /// Encodes `entries` as the value of the `&serves` table attribute. It includes the member id,
    /// which query results lack.
    pub(super) fn encode(id: MemberId, entries: &BTreeSet<Entry>) -> Value {
        let mut out = id.0.to_vec();
        for entry in entries {
            entry.encode(&mut out);
        }
        if entries.is_empty() { Value::Null } else { Value::Bytes(out.into()) }
    }

    pub(super) fn of_row(row: &Row, is_near: bool) -> Option<Self> {
        Self::of_attribute(row, ATTRIBUTE, is_near)
    }

    pub(super) fn of_attribute(row: &Row, name: &str, is_near: bool) -> Option<Self> {
        let Value::Bytes(bytes) = row.get(name)? else { return None };
        let mut reader = Reader::new(bytes);
        let id = MemberId(reader.array().ok()?);
        let entries = std::iter::from_fn(|| Entry::read(&mut reader).ok());
        Some(Self {
            member: Responder {
                id,
                name: spinglass_node::member_names::display_name(id, row).into(),
            },
            address: row.get("contacts")?.as_list()?.first()?.as_text()?.parse().ok()?,
            is_near,
            entries: entries.collect(),
        })
    }
}

#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Directory {
    shapes: BTreeSet<u16>,
    members: BTreeMap<Entry, Vec<Arc<Advert>>>,
    /// The transient queue groups that have lost their last worker, each with its expiry time.
    vacant: BTreeMap<Entry, Instant>,
    /// The members that had workers in the previous directory, and have since left the table or
    /// become unreachable.
    pub(super) vanished: BTreeSet<MemberId>,
}

impl Directory {
    /// Indexes members by the topics that they serve. The local region comes first, and the rest of
    /// the order differs per sender.
    pub(super) fn new(own: MemberId, mut adverts: Vec<Arc<Advert>>) -> Self {
        let number = |id: MemberId| u128::from_le_bytes(id.0);
        adverts.sort_by_key(|it| (!it.is_near, number(it.member.id).wrapping_mul(number(own) | 1)));
        let mut directory = Self::default();
        for advert in adverts {
            for entry in &advert.entries {
                directory.shapes.insert(entry.shape);
                directory.members.entry(*entry).or_default().push(Arc::clone(&advert));
            }
        }
        directory
    }

    /// Carries over the queue groups of the `earlier` directory that now have no worker, so that
    /// they keep receiving messages: persistent ones until they are forgotten, and transient ones
    /// during an outage.
    pub(super) fn inherit(&mut self, earlier: &Self, now: Instant) {
        for (entry, members) in &earlier.members {
            let is_outage = earlier.vacant.contains_key(entry)
                || members.iter().any(|it| self.vanished.contains(&it.member.id));
            if entry.group.needs_claims() {
                self.set_remembered(*entry, true);
            } else if entry.group != GroupId::RESPONDERS
                && is_outage
                && !self.members.contains_key(entry)
                && self.vacant.len() < GROUPS_MAX
            {
                let until = earlier.vacant.get(entry).copied().unwrap_or(now + VACANCY_MAX);
                self.vacant.insert(*entry, until);
                self.set_remembered(*entry, true);
            }
        }
    }

    /// Sets whether a queue group is listed while it has no worker.
    pub(super) fn set_remembered(&mut self, entry: Entry, is_remembered: bool) {
        if is_remembered {
            self.members.entry(entry).or_default();
            self.shapes.insert(entry.shape);
        } else if self.members.get(&entry).is_some_and(Vec::is_empty) {
            self.members.remove(&entry);
        }
    }

    /// The persistent queue groups that have workers, and whether one of those is in this region.
    pub(super) fn staffed_groups(&self) -> impl Iterator<Item = (Entry, bool)> {
        let persistent = self.members.iter().filter(|(entry, _)| entry.group.needs_claims());
        persistent.filter_map(|(entry, members)| Some((*entry, members.first()?.is_near)))
    }

    /// The persistent queue groups that are listed without workers.
    pub(super) fn vacant_groups(&self) -> impl Iterator<Item = Entry> {
        let vacant = self.members.iter().filter(|(_, members)| members.is_empty());
        vacant.map(|(entry, _)| *entry).filter(|entry| entry.group.needs_claims())
    }

    /// Removes the queue groups that have had no worker for too long. Returns whether any was
    /// removed.
    pub(super) fn expire(&mut self, now: Instant) -> bool {
        let before = self.vacant.len();
        self.vacant.retain(|entry, until| now < *until || self.members.remove(entry).is_none());
        self.vacant.len() < before
    }

    /// How long the messages of a transient group wait while it has no worker.
    pub(super) fn vacancy_max(&self, group: GroupId, round_trip: Duration) -> Duration {
        let is_kept = self.vacant.keys().any(|it| it.group == group);
        if is_kept { VACANCY_MAX } else { TRANSIENT_VACANCY_MAX + round_trip * VACANCY_ROUND_TRIPS }
    }

    pub(super) fn has(&self, member: MemberId, entry: Entry) -> bool {
        self.members.get(&entry).is_some_and(|all| all.iter().any(|it| it.member.id == member))
    }

    pub(super) fn has_queue_groups(&self) -> bool {
        self.members.keys().any(|entry| entry.group != GroupId::RESPONDERS && !entry.is_durable())
    }

    fn matching(&self, topic: &str) -> impl Iterator<Item = (&Entry, &Vec<Arc<Advert>>)> {
        self.shapes.iter().flat_map(move |&shape| {
            let first = Entry { shape, hash: hash_as(shape, topic), group: GroupId::RESPONDERS };
            self.members.range(first..=Entry { group: GroupId::LAST, ..first })
        })
    }

    /// The members with workers for an entry, the nearest first.
    pub(super) fn members_of(&self, entry: Entry) -> impl Iterator<Item = (MemberId, SocketAddr)> {
        self.members.get(&entry).into_iter().flatten().map(|it| (it.member.id, it.address))
    }

    /// One entry for each queue group to which a publisher sends a topic's messages.
    pub(super) fn queue_entries(&self, topic: &str) -> Vec<Entry> {
        let mut all: Vec<_> = self
            .matching(topic)
            .filter(|(entry, _)| entry.group != GroupId::RESPONDERS && !entry.is_durable())
            .map(|(entry, members)| (entry.group, members.is_empty(), *entry))
            .collect();
        all.sort_unstable();
        all.dedup_by_key(|(group, ..)| *group);
        all.into_iter().map(|(.., entry)| entry).collect()
    }

    /// Returns a queue group's workers for a topic, with exact matches before wildcard matches.
    pub(super) fn workers(
        &self,
        topic: &str,
        group: GroupId,
    ) -> impl Iterator<Item = (Entry, &Arc<Advert>)> {
        let entries = self.matching(topic).filter(move |(entry, _)| entry.group == group);
        entries.flat_map(|(entry, members)| members.iter().map(|member| (*entry, member)))
    }
}

#[cfg(test)]
mod tests {
    use spinglass_core::{Pattern, Prng};

    use super::*;

    #[test]
    fn hashed_worker_advertisements_match_the_same_topics_as_their_patterns() {
        let (mut rng, mut matches) = (Prng::new(1), 0);
        let mut text = |levels: &[&str]| {
            (0..=rng.index(10))
                .map(|_| levels[rng.index(levels.len())])
                .collect::<Vec<_>>()
                .join("/")
        };
        for _ in 0..50_000 {
            let Ok(pattern) = Pattern::new(&text(&["a", "", "+", "+", "#"])) else { continue };
            let (entry, topic) =
                (Entry::new(pattern.as_str(), GroupId::RESPONDERS), text(&["a", "a", ""]));
            let is_match = hash_as(entry.shape, &topic) == entry.hash;
            assert_eq!(is_match, pattern.matches(&topic), "{pattern:?} {topic}");
            matches += usize::from(is_match);
        }
        assert!(matches > 1000);
    }
}
