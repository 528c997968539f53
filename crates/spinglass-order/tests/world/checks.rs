//! The promises of ordered groups, checked against the deliveries to applications.
//!
//! Every application hashes its history. All that reach an entry must have the same hash there, so
//! any two histories are one, or one is the start of the other. That covers same view delivery,
//! virtual synchrony, total order, uniform delivery, and states that were taken a place too early
//! or too late.

use std::collections::{BTreeMap, BTreeSet};

use spinglass_order::message::Append;
use spinglass_order::{
    Generation, Index, Keep, MemberIncarnation, MemberIndex, Packets, Protocol, Term, View,
    ViewMember,
};

use super::World;
use super::app::{App, members};

/// The members of a view: each one's index, its incarnation, and whether it is a voter.
type Members = Vec<(MemberIndex, MemberIncarnation, bool)>;

pub(crate) struct Checks {
    pub(super) seed: u64,
    /// The hash of the history up to each entry.
    histories: BTreeMap<(Generation, Index), u64>,
    /// The members of each view, and which of them are voters.
    views: BTreeMap<(Generation, u64), Members>,
    /// For each packet, the last log entry that its sender had delivered before publishing it. Used
    /// to check causal order.
    causes: BTreeMap<(MemberIncarnation, u64), (Generation, Index)>,
    /// For each sender, the packet number below which packets may stay undelivered, because the
    /// sender was notified of its removal from the group.
    excused: BTreeMap<MemberIncarnation, u64>,
    /// The generation in which the group was first created. Generations from recovery are not
    /// recorded.
    founded: Option<Generation>,
    /// The member index assigned to each join request, by incarnation and attempt number.
    member_indexes: BTreeMap<(MemberIncarnation, u32), MemberIndex>,
    /// The index of the first log entry that each leader appended in its term.
    opened: BTreeMap<(Term, MemberIncarnation), Index>,
    /// The highest log index that any member has committed.
    settled: Index,
}

impl Checks {
    pub(crate) const fn new(seed: u64) -> Self {
        Self {
            seed,
            histories: BTreeMap::new(),
            views: BTreeMap::new(),
            causes: BTreeMap::new(),
            excused: BTreeMap::new(),
            founded: None,
            member_indexes: BTreeMap::new(),
            opened: BTreeMap::new(),
            settled: Index(0),
        }
    }

    pub(crate) fn published(&mut self, sender: MemberIncarnation, packet: u64, app: &App) {
        self.causes.insert((sender, packet), (app.generation, app.at));
    }

    /// Records that a member was notified of its removal from the group, so its packets below
    /// `next` may stay undelivered.
    pub(crate) fn out(&mut self, member: MemberIncarnation, next: u64) {
        self.excused.insert(member, next);
    }

    /// Records the first log index of a leader's term, from an `Append` message that the leader
    /// sends.
    pub(crate) fn appended(
        &mut self,
        from: MemberIncarnation,
        Append { epoch, slice, .. }: &Append,
    ) {
        if let Some(place) = slice.entries.iter().position(|entry| entry.epoch == *epoch) {
            let index = Index(slice.last().index.0 - (slice.entries.len() - 1 - place) as u64);
            let opened = self.opened.entry((*epoch, from)).or_insert(index);
            *opened = index.min(*opened);
        }
    }

    /// Checks that a new commit index reaches into the leader's own term. A majority for entries of
    /// earlier terms is not enough: after a rare order of faults, a later leader could replace
    /// them.
    pub(crate) fn settles(&mut self, protocol: &Protocol) {
        let (seed, settled) = (self.seed, protocol.committed());
        if settled > self.settled {
            let opened = self.opened.get(&protocol.latest().opened).copied().unwrap_or_default();
            assert!(settled >= opened, "seed {seed}: {settled:?} is settled before {opened:?}");
            self.settled = settled;
        }
    }

    /// Checks that packets delivered to an application are in their sender's order and in causal
    /// order.
    pub(crate) fn run(&self, app: &App, at: Index, sender: MemberIncarnation, packets: Packets) {
        let seed = self.seed;
        // A restarted member's packets begin anew.
        let next = app.next.get(&sender).copied().unwrap_or(0);
        assert_eq!(next, packets.from, "seed {seed}: VS-6, not in the sender's order");
        for packet in packets.from..packets.until {
            let cause = self.causes.get(&(sender, packet));
            let (generation, cause) = cause.expect("delivered packets were published");
            let is_after = *generation != app.generation || *cause < at;
            assert!(
                is_after,
                "seed {seed}: VS-6, packet {packet} of {sender:?} is delivered at {at:?}, before \
                 its cause at {cause:?}"
            );
        }
    }

    /// Checks that an application's history hash equals that of all other applications at the same
    /// log index.
    pub(crate) fn agree(&mut self, member: MemberIncarnation, app: &App) {
        let seed = self.seed;
        let known = *self.histories.entry((app.generation, app.at)).or_insert(app.hash);
        assert_eq!(
            known, app.hash,
            "seed {seed}: VS-10, {member:?} has another history at {:?}",
            app.at
        );
    }

    /// Checks a view that is delivered to an application: all members see the same one, view
    /// numbers never fall, and at most one voter changes at a time.
    pub(crate) fn view(&mut self, member: MemberIncarnation, app: &App, view: &View) {
        let seed = self.seed;
        let list = members(view);
        if view.generation.number == 1 {
            let founded = *self.founded.get_or_insert(view.generation);
            assert_eq!(founded, view.generation, "seed {seed}: two groups were founded");
        }
        for ViewMember { life: member, attempt, seat: index, .. } in &view.members {
            let first = *self.member_indexes.entry((*member, *attempt)).or_insert(*index);
            assert_eq!(first, *index, "seed {seed}: one request of {member:?} got two indexes");
        }
        let is_same = view.generation == app.generation;
        assert!(!is_same || view.number >= app.view, "seed {seed}: VS-2, views fall at {member:?}");
        let known =
            self.views.entry((view.generation, view.number)).or_insert_with(|| list.clone());
        assert_eq!(*known, list, "seed {seed}: VS-3, two views of one number");
        let keepers = |list: &[(MemberIndex, MemberIncarnation, bool)]| -> BTreeSet<MemberIndex> {
            list.iter().filter(|(_, _, is_keeper)| *is_keeper).map(|(index, ..)| *index).collect()
        };
        let new = keepers(&list);
        if let Some(former) = self.views.get(&(view.generation, view.number.wrapping_sub(1))) {
            let shared = keepers(former).intersection(&new).count();
            let (current, former) = (&new, keepers(former));
            let is_chain = 2 * shared >= former.len().min(new.len());
            assert!(is_chain, "seed {seed}: VS-7, {former:?} are followed by {current:?}");
            // Majorities before and after overlap only if one keeper comes or goes at a time.
            let changed = current.symmetric_difference(&former).count();
            assert!(changed <= 1, "seed {seed}: VS-7, {changed} keepers change at once");
        }
        assert!(!new.is_empty(), "seed {seed}: a view without keepers");
    }
}

impl World {
    /// Prints each node's status, view, term and log positions, under the heading `event`.
    pub(crate) fn print(&self, event: &str) {
        eprintln!("{:?} {event}", self.now);
        for node in &self.nodes {
            let protocol = node.member.protocol();
            let roster = protocol.latest();
            let member = |it: &ViewMember| {
                let (name, incarnation) = (it.life.member.0[0], it.life.incarnation.0);
                format!("{}:{name}@{incarnation}{}", it.seat.0, if it.is_keeper { "*" } else { "" })
            };
            let members: Vec<String> = roster.members.iter().map(member).collect();
            eprintln!(
                "  {}@{}{}{}{}{}{} view {} [{}] epoch {} last {}/{} settled {} delivered {} app {}",
                node.id.member.0[0],
                node.id.incarnation.0,
                if node.is_up { "" } else { " dead" },
                if node.is_awake(self.now) { "" } else { " asleep" },
                if node.is_paused { " paused" } else { "" },
                if protocol.is_sequencer() { " SEQUENCER" } else { "" },
                if protocol.needs_state() { " loading" } else { "" },
                roster.view,
                members.join(" "),
                roster.opened.0.0,
                roster.at.epoch.0,
                roster.at.index.0,
                protocol.committed().0,
                protocol.delivered().at.index.0,
                node.app.at.0,
            );
        }
    }

    /// Checks convergence after faults end: all live members share one view and one history, which
    /// includes everything that any member delivered and everything that they published.
    pub(crate) fn check_whole(&self) {
        let seed = self.checks.seed;
        let live: Vec<_> = self.nodes.iter().filter(|node| node.is_up && !node.is_lent).collect();
        let first = &live[0].app;
        for node in &live {
            let (id, app) = (node.id, &node.app);
            assert!(!node.is_paused, "seed {seed}: VS-11, {id:?} is still paused");
            assert!(app.view > 0, "seed {seed}: VS-11, {id:?} is still outside");
            let own = node.member.protocol().own();
            let is_member = app.members.iter().any(|(_, member, _)| *member == own);
            assert_ne!(is_member, node.is_learner, "seed {seed}: VS-1, {id:?} and its view");
            let (theirs, ours) = ((app.at, app.hash), (first.at, first.hash));
            assert_eq!(theirs, ours, "seed {seed}: VS-11, {id:?} is behind");
            let published = self.published.get(&id).copied().unwrap_or(0);
            let excused = self.checks.excused.get(&id).copied().unwrap_or(0);
            let delivered = app.next.get(&id).copied().unwrap_or(0).max(excused);
            assert_eq!(delivered, published, "seed {seed}: VS-9, packets of {id:?} are missing");
        }
        let furthest = self.checks.histories.keys().map(|(_, at)| *at).max();
        assert_eq!(furthest, Some(first.at), "seed {seed}: VS-8, a delivery of the dead is lost");
        let members = live.iter().filter(|node| !node.is_learner).count();
        assert_eq!(members, first.members.len(), "seed {seed}: a dead member is in the view");
    }

    /// Whether a majority of voters with the application state would remain if this node crashed. A
    /// voter that has been silent for seconds counts as lost, since it may be about to be replaced.
    pub(crate) fn may_crash(&self, node: usize) -> bool {
        let is_founding = || self.nodes.iter().all(|it| it.member.protocol().latest().view == 0);
        match self.settings.keep {
            // Until its first file is synced, a member has nothing to go on from.
            Keep::Log => return self.nodes[node].disk.has_log(),
            Keep::Promises if is_founding() => return true,
            Keep::Promises | Keep::Nothing => (),
        }
        let stays = |id: MemberIncarnation| {
            let mut nodes = self.nodes.iter().enumerate();
            let is_reachable = |place: usize| {
                let mut others = self.nodes.iter().filter(|it| it.is_up);
                others.all(|other| other.silent[place] < 40)
            };
            let found = nodes.find(|(place, it)| {
                let is_it = it.member.protocol().own() == id;
                *place != node && it.is_up && is_it && is_reachable(*place)
            });
            found.is_some_and(|(_, it)| it.app.view > 0 && !it.member.protocol().needs_state())
        };
        let latest = self.nodes.iter().map(|it| it.app.view).max().unwrap_or(0);
        if latest == 0 {
            return false;
        }
        let up = self.nodes.iter().filter(|it| it.is_up);
        let rosters =
            up.flat_map(|it| [it.member.protocol().latest(), it.member.protocol().delivered()]);
        let mut late = rosters.filter(|roster| roster.view >= latest);
        late.all(|roster| {
            let keepers: Vec<MemberIncarnation> =
                roster.keepers().map(|keeper| keeper.life).collect();
            let left = keepers.iter().filter(|id| stays(**id)).count();
            left > keepers.len() / 2
        })
    }
}
