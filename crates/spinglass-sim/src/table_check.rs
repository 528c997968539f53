//! Checkers for the table and the failure detector: what must hold in every run, whatever the
//! faults [RELIABILITY 4.2, 4.3].
//!
//! | | holds if |
//! |---|---|
//! | AS-1 | every row held was issued, byte for byte, by an agent that may issue it |
//! | AS-2 | at each observer a line's version never decreases, and an agent's version is one row |
//! | AS-3 | no agent accepts a row from more than a minute ahead of its own clock |
//! | AS-6 | a dropped line returns only with a greater version |
//! | AS-8 | an agent holds only rows of the zones on its path, each in the right table |
//! | MB-1, AS-9 | healthy agents do not drop each other's rows, whatever the clocks say |
//! | MB-3 | an agent removed in one incarnation is not held again in that incarnation |
//! | MB-4 | rows and inventories stay within the round's budget, whatever is requested |
//!
//! AS-4, AS-5, MB-2, MB-5 and MB-6 concern the final state: see
//! [`table_truth`](crate::table_truth). The tests of `spinglass-summary` cover AS-7, that functions
//! are bounded and deterministic.

use std::collections::{BTreeMap, BTreeSet};

use spinglass_core::crypto::{Hash, PublicKey};
use spinglass_core::frame::Frame;
use spinglass_core::link::{LONG_HEADER_BYTES, SHORT_HEADER_BYTES};
use spinglass_core::table::{Kind, RowKey, TableRow, Version, ZonePath};
use spinglass_core::wire::Reader;
use spinglass_core::{Event, Incarnation, Instant, Node, Now, Transmit};

use crate::check::{VIOLATIONS_MAX, Violation};
use crate::world::Observer;

/// The type byte of the frame that precedes a page of table rows sent to a joining member.
/// `PAGE_BYTES` is the page size, and `LISTING_BUDGETS` caps page traffic as a multiple of the
/// gossip byte budget.
const PAGE: u8 = 51;
const PAGE_BYTES: usize = 8 << 10;
const LISTING_BUDGETS: usize = 16;

/// Most milliseconds by which a row's issue time may be ahead of its holder's clock.
const SKEW_MAX_MS: u64 = 60_000;
/// The size, in bytes, of the authentication tag that encryption appends to a datagram.
const TAG_BYTES: usize = 16;
/// Bytes before a frame's body.
const FRAME_HEADER_BYTES: usize = 3;

/// Checks the invariants of all agents' membership tables and of the failure detector during a
/// simulation.
#[derive(Debug, Default)]
pub(crate) struct TableChecker {
    /// Whether to parse the frames of sent datagrams. This needs simulated cryptography, which
    /// leaves them unencrypted.
    inspect: bool,
    /// The members whose outgoing datagrams the simulation corrupts on purpose, so that they differ
    /// from the protocol's output.
    pub tampered: BTreeSet<usize>,
    /// The healthy members. It is a violation if one of them removes another from its table.
    pub well: BTreeSet<usize>,
    /// Pairs of members with a blocked path between them: they may drop each other.
    pub parted: BTreeSet<(usize, usize)>,
    /// Members that are leaving. They are exempt from the per-round traffic budget, since they
    /// announce their departure at once.
    pub leaving: BTreeSet<usize>,
    /// The key, version and hash of every table row that its author has published.
    issued: BTreeSet<(RowKey, Version, Hash)>,
    /// Row versions that their author replaced before any check saw them. The first row with such a
    /// version that is seen at another member is accepted as the genuine one.
    superseded: BTreeSet<(RowKey, Version)>,
    /// The region of each signing key's agent.
    regions: BTreeMap<PublicKey, ZonePath>,
    /// The index of the agent that owns each agent row, by row key.
    owners: BTreeMap<RowKey, usize>,
    seen: BTreeMap<usize, Seen>,
    /// The last incarnation in which an agent was removed, by (member, member's incarnation,
    /// agent).
    condemned: BTreeMap<(usize, u64, RowKey), Incarnation>,
    sent: BTreeMap<usize, Sent>,
    /// The number of table rows checked, to confirm that the checker did not pass vacuously.
    pub rows: u64,
    violations: Vec<Violation>,
}

/// The contents of a member's table when its invariants were last checked.
#[derive(Debug, Default)]
struct Seen {
    incarnation: u64,
    revision: u64,
    lines: BTreeMap<RowKey, Line>,
}

/// The newest version of one table row that a member has held in its current incarnation, and
/// whether it still holds it.
#[derive(Debug, Clone)]
struct Line {
    version: Version,
    hash: Hash,
    kind: Kind,
    is_held: bool,
}

/// The table gossip traffic that a member has sent in the current round.
#[derive(Debug, Default)]
struct Sent {
    /// The member's incarnation and the table gossip round to which these counts belong.
    round: (u64, u32),
    bytes: usize,
    /// The number of pages of table rows sent to joining members. They have a budget separate from
    /// gossip.
    pages: usize,
}

/// Identifies when, and at which member and incarnation, an invariant is being checked.
#[derive(Debug, Clone, Copy)]
struct Site {
    at: Now,
    member: usize,
    incarnation: u64,
}

impl TableChecker {
    /// Creates an invariant checker. If `inspect` is set, it also parses sent datagrams, which
    /// requires simulated cryptography.
    #[must_use]
    pub(crate) fn new(inspect: bool) -> Self {
        Self { inspect, ..Self::default() }
    }

    /// Returns the violations of table invariants found so far, earliest first.
    #[must_use]
    pub(crate) fn violations(&self) -> &[Violation] {
        &self.violations
    }

    /// Records that `member` violated the named invariant, unless the limit on recorded violations
    /// has been reached.
    pub(crate) fn violate(
        &mut self,
        invariant: &'static str,
        member: usize,
        at: Instant,
        what: String,
    ) {
        if self.violations.len() < VIOLATIONS_MAX {
            self.violations.push(Violation { invariant, member, at: at.as_nanos(), what });
        }
    }

    /// Checks all rows that a member holds, after its table has changed.
    fn check_node(&mut self, site: Site, node: &Node) {
        let own = node.own_record().public_key;
        self.regions.entry(own).or_insert_with(|| node.table().region().clone());
        let mut seen = self.seen.remove(&site.member).unwrap_or_default();
        if seen.incarnation != site.incarnation {
            seen = Seen { incarnation: site.incarnation, ..Seen::default() };
        }
        seen.revision = node.table().revision();
        if let Some(row) = node.table().own_row() {
            self.owners.insert(row.key(), site.member);
        }
        let mut held = BTreeSet::new();
        for row in node.table().held() {
            held.insert(row.key());
            self.check_incarnation(site, row);
            let last = seen.lines.get(&row.key());
            if last.is_some_and(|last| last.is_held && last.hash == row.hash()) {
                continue;
            }
            self.rows += 1;
            if *row.issuer() == own {
                self.note_issued(row, last);
            } else if self.superseded.remove(&(row.key(), row.version())) {
                self.issued.insert((row.key(), row.version(), row.hash()));
            }
            self.check_row(site, node, row);
            if let Some(last) = last {
                self.check_directive(site, row, last);
            }
            let (version, hash, kind) = (row.version(), row.hash(), row.kind());
            seen.lines.insert(row.key(), Line { version, hash, kind, is_held: true });
        }
        for (key, line) in &mut seen.lines {
            if line.is_held && !held.contains(key) {
                line.is_held = false;
                self.on_dropped(site, *key, line);
            }
        }
        self.seen.insert(site.member, seen);
    }

    /// Records a row seen in its author's own table as genuine, and notes any versions skipped
    /// since `last`.
    fn note_issued(&mut self, row: &TableRow, last: Option<&Line>) {
        let (key, version) = (row.key(), row.version());
        self.issued.insert((key, version, row.hash()));
        if row.kind() == Kind::Agent
            && let Some(last) = last.filter(|it| it.version.incarnation == version.incarnation)
        {
            let skipped = last.version.counter.saturating_add(1)..version.counter;
            self.superseded.extend(skipped.map(|counter| (key, Version { counter, ..version })));
        }
    }

    /// Checks a row's issuer, zone and issue time.
    fn check_row(&mut self, site: Site, node: &Node, row: &TableRow) {
        let mut wrong = Vec::new();
        let region = node.table().region();
        let in_place = match row.kind() {
            Kind::Agent => row.zone() == region,
            Kind::Zone => row.zone() != region && region.is_within(row.zone()),
            Kind::Function | Kind::Order => region.is_within(row.zone()),
        };
        if !in_place {
            wrong.push(("AS-8", "does not belong to this table"));
        }
        let subject = match row.kind() {
            Kind::Agent | Kind::Function | Kind::Order => Some(row.zone().clone()),
            Kind::Zone => row.zone().child(row.name()).ok(),
        };
        let issuer = self.regions.get(row.issuer());
        let may_issue = issuer.zip(subject).is_some_and(|(issuer, zone)| issuer.is_within(&zone));
        if !may_issue || !self.issued.contains(&(row.key(), row.version(), row.hash())) {
            wrong.push(("AS-1", "was not issued by an agent that may"));
        }
        let is_own = *row.issuer() == node.own_record().public_key;
        if !is_own && row.issued_ms() > site.at.wall_ms.saturating_add(SKEW_MAX_MS) {
            wrong.push(("AS-3", "is from the future"));
        }
        for (invariant, what) in wrong {
            let what = format!("{} {what}", shown(row));
            self.violate(invariant, site.member, site.at.monotonic, what);
        }
    }

    /// Checks that a member holds no row from an incarnation of an agent that it has already
    /// removed.
    fn check_incarnation(&mut self, site: Site, row: &TableRow) {
        let condemned = self.condemned.get(&(site.member, site.incarnation, row.key()));
        if condemned.is_some_and(|removed| row.version().incarnation <= *removed) {
            let what = format!("{} is of a life in which the agent was removed", shown(row));
            self.violate("MB-3", site.member, site.at.monotonic, what);
        }
    }

    /// Checks that a row's version has not gone back from `last`, the newest that the member held,
    /// and that a dropped row returns only with a higher version.
    fn check_directive(&mut self, site: Site, row: &TableRow, last: &Line) {
        let (version, hash) = (row.version(), row.hash());
        let shown = |what: &str| format!("{} {what} {:?}", shown(row), last.version);
        let wrong = if !last.is_held && version <= last.version {
            ("AS-6", shown("came back after"))
        } else if (version, hash) < (last.version, last.hash) {
            ("AS-2", shown("came after"))
        } else if row.kind() == Kind::Agent && version == last.version {
            ("AS-2", shown("is another row of version"))
        } else {
            return;
        };
        self.violate(wrong.0, site.member, site.at.monotonic, wrong.1);
    }

    fn on_dropped(&mut self, site: Site, key: RowKey, line: &Line) {
        let owner = self.owners.get(&key).filter(|_| line.kind == Kind::Agent);
        let is_well = |member: &usize| self.well.contains(member);
        let is_parted = |owner: &usize| self.parted.contains(&(site.member, *owner));
        let owner = owner.filter(|owner| is_well(owner) && is_well(&site.member));
        if let Some(owner) = owner.filter(|owner| !is_parted(owner)) {
            let what = format!("dropped agent {owner}, which is well");
            self.violate("MB-1/AS-9", site.member, site.at.monotonic, what);
        }
    }

    /// Adds bytes to those that a member sent in this round, and checks its budget.
    fn spend(&mut self, site: Site, node: &Node, bytes: usize, pages: usize) {
        let round = (site.incarnation, node.table().round());
        let sent = self.sent.entry(site.member).or_default();
        if sent.round != round {
            (sent.round, sent.bytes, sent.pages) = (round, 0, 0);
        }
        (sent.bytes, sent.pages) = (sent.bytes + bytes, sent.pages + pages);
        let (got, gossip) = (sent.bytes, node.config().table.bytes_per_round);
        let limit = gossip + (sent.pages * PAGE_BYTES).min(LISTING_BUDGETS * gossip);
        if got > limit && !self.leaving.contains(&site.member) {
            let what = format!("{got} bytes of rows in round {round:?}, the budget is {limit}");
            self.violate("MB-4", site.member, site.at.monotonic, what);
        }
    }

    /// Charges a sent datagram's table frames to the member's per-round budget, and records any
    /// agent removals that it announces.
    fn inspect_at(&mut self, site: Site, node: &Node, datagram: &[u8]) {
        let is_long = datagram.first().is_some_and(|version| version & 0x80 != 0);
        let header = if is_long { LONG_HEADER_BYTES } else { SHORT_HEADER_BYTES };
        let frames = datagram.get(header..datagram.len().saturating_sub(TAG_BYTES));
        let mut reader = Reader::new(frames.unwrap_or(&[]));
        while let (Some(&kind), Some(Ok(frame))) = (reader.rest().first(), Frame::next(&mut reader))
        {
            match frame {
                _ if kind == PAGE => self.spend(site, node, 0, 1),
                Frame::Row(row) => {
                    self.spend(site, node, row.bytes().len(), 0);
                }
                Frame::Inventory(inventory) => {
                    let mut bytes = Vec::new();
                    inventory.encode(&mut bytes);
                    self.spend(site, node, bytes.len() + FRAME_HEADER_BYTES, 0);
                }
                Frame::Accusations(verdict) if verdict.accusations.len() > 1 => {
                    let key = (site.member, site.incarnation, verdict.subject);
                    let last = self.condemned.entry(key).or_insert(verdict.incarnation);
                    *last = (*last).max(verdict.incarnation);
                }
                _ => (),
            }
        }
    }
}

fn shown(row: &TableRow) -> String {
    format!("{:?} {} of {}, {:?}", row.kind(), row.name(), row.zone(), row.version())
}

impl Observer for TableChecker {
    fn event(&mut self, _at: Instant, _member: usize, _incarnation: u64, _event: &Event) {}

    fn handled(&mut self, at: Now, member: usize, incarnation: u64, node: &Node) {
        let seen = self.seen.get(&member).map(|seen| (seen.incarnation, seen.revision));
        if seen != Some((incarnation, node.table().revision())) {
            self.check_node(Site { at, member, incarnation }, node);
        }
    }

    fn sent(
        &mut self,
        at: Instant,
        member: usize,
        node: &Node,
        transmit: &Transmit,
        segments: &[u8],
    ) {
        if !self.inspect || self.tampered.contains(&member) {
            return;
        }
        let incarnation = self.seen.get(&member).map_or(0, |seen| seen.incarnation);
        // Only the monotonic time is known here; no issue times are checked.
        let site = Site { at: Now { monotonic: at, wall_ms: 0 }, member, incarnation };
        for datagram in segments.chunks(transmit.segment_bytes.max(1)) {
            self.inspect_at(site, node, datagram);
        }
    }
}
