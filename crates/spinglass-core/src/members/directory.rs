//! Records of known members, which introduced themselves or were introduced by others.

use alloc::collections::BTreeMap;
use alloc::sync::Arc;
use core::net::{IpAddr, SocketAddr};

use super::MemberRecord;
use super::introductions::Backoff;
use crate::compact::{Index, Pieces};
use crate::id::{Incarnation, MemberId};
use crate::wire::link::BootName;

/// Gossip rounds (5 s by default) for which packets from before a member's restart are still
/// accepted: the last ones, or all of a short incarnation, may still be under repair.
const PAST_INCARNATION_ROUNDS: u32 = 50;

/// How a received member record compares with the stored one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Learned {
    /// The record belongs to a previously unknown member.
    New,
    /// The record has a newer incarnation or key, or belongs to a member whose earlier record may
    /// have been evicted.
    Newer,
    /// The received member record equals the stored one.
    Known,
    /// The record is of an earlier incarnation or an old key, and is ignored.
    Stale,
}

/// The signed records of known members, indexed by member id, process start (boot) and address.
#[derive(Debug)]
pub(super) struct Directory {
    /// The known members, in no order.
    met: Pieces<Met>,
    positions: Positions,
    /// For each recently restarted member, the round in which the restart was seen and its previous
    /// incarnation.
    restarted: BTreeMap<MemberId, (u32, Incarnation)>,
    /// The maximum number of cached member records. When full, the least recently seen member is
    /// evicted.
    records_max: usize,
    pub(super) evicted: u64,
}

/// Lookup indexes into the list of member records.
#[derive(Debug)]
struct Positions {
    by_id: Index,
    by_boot: Index,
    by_address: Index,
}

#[derive(Debug)]
struct Met {
    record: Arc<MemberRecord>,
    /// The backoff state for sending the local member's record to this peer.
    backoff: Backoff,
    /// The last four bytes of the id of the peer's process start (boot); the index uses the first
    /// four.
    boot: u32,
    /// The local gossip round in which the peer's record was last received.
    last_seen: u32,
}

impl Directory {
    pub(super) const fn new(records_max: usize) -> Self {
        Self {
            met: Pieces::new(),
            positions: Positions {
                by_id: Index::new(),
                by_boot: Index::new(),
                by_address: Index::new(),
            },
            restarted: BTreeMap::new(),
            records_max,
            evicted: 0,
        }
    }

    pub(super) fn records(&self) -> impl Iterator<Item = &Arc<MemberRecord>> {
        self.met.iter().map(|met| &met.record)
    }

    pub(super) fn find(&self, id: MemberId) -> Option<&Arc<MemberRecord>> {
        self.met.get(self.position_of(id)?).map(|met| &met.record)
    }

    /// Finds a member's record by the id of its process start (boot). Only part of the id is
    /// compared, so one in some trillions is a false match.
    pub(super) fn named(&self, boot: BootName) -> Option<&Arc<MemberRecord>> {
        let [front, back] = halves(boot);
        let mut met = self.positions.by_boot.positions(front).filter_map(|at| self.met.get(at));
        met.find(|met| met.boot == back).map(|met| &met.record)
    }

    /// Whether an incarnation has ended so recently that its packets are still accepted.
    pub(super) fn is_past_incarnation(
        &self,
        id: MemberId,
        incarnation: Incarnation,
        round: u32,
    ) -> bool {
        self.restarted.get(&id).is_some_and(|(since, before)| {
            incarnation >= *before && round.saturating_sub(*since) <= PAST_INCARNATION_ROUNDS
        })
    }

    pub(super) fn learn(
        &mut self,
        record: &Arc<MemberRecord>,
        boot: BootName,
        round: u32,
    ) -> Learned {
        let id = record.id();
        let (mut learned, mut restarted) = (Learned::Newer, None);
        if let Some(met) = self.position_of(id).and_then(|position| self.met.get_mut(position)) {
            if met.record.supersedes(record) {
                return Learned::Stale;
            }
            met.last_seen = round;
            if *met.record == **record {
                return Learned::Known;
            }
            restarted = self.restarted.get(&id).copied().filter(|(since, _)| {
                // After several restarts in a row, the first one gives the latest incarnation known
                // before.
                round.saturating_sub(*since) <= PAST_INCARNATION_ROUNDS
            });
            if met.record.incarnation != record.incarnation {
                let before = restarted.map_or(met.record.incarnation, |(_, before)| before);
                restarted = Some((round, before));
            }
            self.forget(id);
        } else if self.met.len() >= self.records_max {
            let oldest = self.met.iter().min_by_key(|met| (met.last_seen, met.record.id()));
            let oldest = oldest.map(|met| met.record.id());
            if let Some(oldest) = oldest {
                self.forget(oldest);
            }
            self.evicted += 1;
        } else {
            learned = Learned::New;
        }
        self.restarted.extend(restarted.map(|restarted| (id, restarted)));
        let [front, back] = halves(boot);
        let record = Arc::clone(record);
        self.insert(
            front,
            Met { record, backoff: Backoff::default(), boot: back, last_seen: round },
        );
        learned
    }

    fn insert(&mut self, boot_front: u32, met: Met) {
        let (position, record) = (self.met.len(), &met.record);
        self.positions.by_id.insert(id_bits(record.id()), position);
        self.positions.by_boot.insert(boot_front, position);
        self.positions.by_address.insert(address_bits(record.address), position);
        self.met.push(met);
    }

    pub(super) fn forget(&mut self, id: MemberId) {
        let Some(position) = self.position_of(id) else { return };
        // The last record takes its place, unless it is the last itself.
        self.met.swap_remove(position);
        self.positions.swap_remove(position, self.met.len());
        self.restarted.remove(&id);
    }

    fn position_of(&self, id: MemberId) -> Option<usize> {
        let is_it = |at: &usize| self.met.get(*at).is_some_and(|met| met.record.id() == id);
        self.positions.by_id.positions(id_bits(id)).find(is_it)
    }

    // --- introductions

    /// The backoff state for sending this member's record to the member at `address`.
    pub(super) fn backoff(&self, address: SocketAddr) -> Option<&Backoff> {
        self.met.get(self.first_at(address)?).map(|met| &met.backoff)
    }

    /// The mutable backoff state for sending this member's record to an address.
    pub(super) fn backoff_mut(&mut self, address: SocketAddr) -> Option<&mut Backoff> {
        let position = self.first_at(address)?;
        self.met.get_mut(position).map(|met| &mut met.backoff)
    }

    /// Schedules this member's signed record to be resent to the peer at the given address, or to
    /// all peers for `None`.
    pub(super) fn forget_introductions(&mut self, address: Option<SocketAddr>) {
        let is_there = |met: &&mut Met| address.is_none_or(|it| it == met.record.address);
        for met in self.met.iter_mut().filter(is_there) {
            met.backoff.forget();
        }
    }

    fn first_at(&self, address: SocketAddr) -> Option<usize> {
        let is_it = |at: &usize| self.met.get(*at).is_some_and(|met| met.record.address == address);
        self.positions.by_address.positions(address_bits(address)).find(is_it)
    }

    pub(super) fn check_invariants(&self, records_max: usize) {
        assert!(self.met.len() <= records_max);
        let Positions { by_id, by_boot, by_address } = &self.positions;
        assert!([by_id, by_boot, by_address].iter().all(|index| index.len() == self.met.len()));
        for (position, met) in self.met.iter().enumerate() {
            assert!(
                self.position_of(met.record.id()) == Some(position),
                "a record that is not found"
            );
        }
    }
}

impl Positions {
    fn swap_remove(&mut self, position: usize, last: usize) {
        for index in [&mut self.by_id, &mut self.by_boot, &mut self.by_address] {
            index.swap_remove(position, last);
        }
    }
}

fn id_bits(id: MemberId) -> u32 {
    let [a, b, c, d, ..] = id.0;
    u32::from_le_bytes([a, b, c, d])
}

fn halves(boot: BootName) -> [u32; 2] {
    let [a, b, c, d, e, f, g, h] = boot.0;
    [u32::from_le_bytes([a, b, c, d]), u32::from_le_bytes([e, f, g, h])]
}

/// Folds a socket address into a 32-bit index key, from the parts that vary within a network: the
/// IP address's last bytes and the port.
fn address_bits(address: SocketAddr) -> u32 {
    let low = match address.ip() {
        IpAddr::V4(ip) => ip.to_bits(),
        IpAddr::V6(ip) => (ip.to_bits() ^ ip.to_bits() >> 64) as u32,
    };
    low ^ u32::from(address.port()) << 16
}
