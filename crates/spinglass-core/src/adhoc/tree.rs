//! One tree between all members, after MAODV (Royer and Perkins, MobiCom 1999).
//!
//! A node that needs a position on the tree searches in growing rings. Nodes that are nearer to the
//! leader than it was reply, and it grafts the best branch. If none replies, it leads a tree of its
//! own. Leaders announce themselves to all, and the one with the higher tag joins the other's tree.
//! A node that is not a member leaves when it has no child.
//!
//! It is tuned to lose less than the original: every node takes data from any neighbour, and
//! announces its parent in each hello, so that a lost graft or prune is repaired.

use alloc::collections::{BTreeSet, VecDeque};
use alloc::vec::Vec;
use core::cmp::Reverse;
use core::time::Duration;

use super::frame::{Control, Rank, Tag};
use super::jitter;
use super::neighbours::Neighbours;
use super::spread::HOPS_MAX;
use crate::{Instant, Prng};

/// Tree message that announces the sender's rank in the multicast tree, and its parent in `to`.
const POSITION: u8 = 0;
/// Tree message in which a tree's leader announces itself. All nodes rebroadcast it.
const LEADER: u8 = 1;
/// Tree message that searches for a parent with a better rank. `hops` is the remaining hop limit.
const SEARCH: u8 = 2;
/// Tree message that answers a search with a route to the multicast tree. `hops` is the route's
/// length.
const REPLY: u8 = 3;
/// Tree message that accepts an offered route and makes the sender a child of the receiver.
const GRAFT: u8 = 4;

/// The hop limit of each attempt of an expanding ring search.
const RINGS: [u8; 4] = [1, 3, 7, HOPS_MAX];
const LEADER_BEATS: u32 = 5;
/// Maximum number of remembered searches and leader announcements, and of queued tree messages.
const NOTED_MAX: usize = 128;
/// The rank of a node that is on no tree.
const OUTSIDE: Rank = Rank { leader: Tag::MAX, count: 0, hops: u8::MAX };

impl Rank {
    /// The key by which ranks in the tree are compared; lower is better. No node has a better rank
    /// than its parent.
    const fn order(self) -> (Tag, Reverse<u32>, u8) {
        (self.leader, Reverse(self.count), self.hops)
    }

    const fn below(self) -> Self {
        Self { hops: self.hops.saturating_add(1), ..self }
    }
}

/// The state of a search for the multicast tree that passed through this node: the previous hop,
/// and the best reply so far, with its sender in `to`.
#[derive(Debug)]
struct Route {
    id: u32,
    back: Tag,
    best: Option<Control>,
}

#[derive(Debug, Clone, Copy)]
struct Search {
    id: u32,
    ring: usize,
    until: Instant,
}

#[derive(Debug)]
pub(super) struct Tree {
    own: Tag,
    tick: Duration,
    rng: Prng,
    rank: Rank,
    parent: Option<Tag>,
    children: BTreeSet<Tag>,
    search: Option<Search>,
    routes: VecDeque<Route>,
    beats: u32,
    waiting: Vec<(Instant, Control)>,
}

impl Tree {
    pub(super) fn new(own: Tag, tick: Duration, rng: Prng) -> Self {
        let (parent, children, search, routes, waiting) = Default::default();
        Self { own, tick, rng, rank: OUTSIDE, parent, children, search, routes, beats: 0, waiting }
    }

    /// Whether this node has a parent or child in the tree other than `from`.
    pub(super) fn leads_beyond(&self, from: Tag) -> bool {
        self.parent.iter().chain(&self.children).any(|it| *it != from)
    }

    pub(super) fn due(&self) -> Option<Instant> {
        self.waiting.iter().map(|it| it.0).chain(self.search.map(|it| it.until)).min()
    }

    /// Concludes a search that has timed out, and returns the next tree message that is due for
    /// sending.
    pub(super) fn poll(&mut self, now: Instant) -> Option<Control> {
        if let Some(search) = self.search.take_if(|it| it.until <= now) {
            self.conclude(now, search);
        }
        let (_, control) = self.waiting.remove(self.waiting.iter().position(|it| it.0 <= now)?);
        Some(if control.kind == POSITION { self.position() } else { control })
    }

    pub(super) fn position(&self) -> Control {
        Control {
            kind: POSITION,
            id: 0,
            to: self.parent.unwrap_or(self.own),
            hops: 0,
            rank: self.rank,
        }
    }

    const fn is_leader(&self) -> bool {
        self.parent.is_none() && self.rank.leader == self.own && self.rank.hops == 0
    }

    fn send(&mut self, now: Instant, control: Control) {
        if self.waiting.len() < NOTED_MAX {
            self.waiting.push((now + jitter(&mut self.rng, self.tick * 2), control));
        }
    }

    /// Queues a tree control message for one neighbour. It is sent twice, since broadcasts lack the
    /// link-layer retries of unicast.
    fn send_to(&mut self, now: Instant, to: Tag, control: Control) {
        self.send(now, Control { to, ..control });
        self.send(now + self.tick * 2, Control { to, ..control });
    }

    fn settle(&mut self, now: Instant, parent: Option<Tag>, rank: Rank) {
        if (parent, rank.leader, rank.hops) != (self.parent, self.rank.leader, self.rank.hops) {
            self.send(now, self.position());
        }
        (self.parent, self.rank) = (parent, rank);
    }

    /// Remembers the id and previous hop of a search or leader announcement. Returns whether it is
    /// new.
    fn note(&mut self, id: u32, back: Tag) -> bool {
        let is_new = self.routes.iter().all(|it| it.id != id);
        if is_new {
            self.routes.truncate(NOTED_MAX - 1);
            self.routes.push_front(Route { id, back, best: None });
        }
        is_new
    }

    fn begin(&mut self, now: Instant, kind: u8, hops: u8) -> u32 {
        let id = self.rng.next_u64() as u32;
        self.note(id, self.own);
        self.send(now, Control { kind, id, to: 0, hops, rank: self.rank });
        id
    }

    pub(super) fn on_beat(&mut self, now: Instant) {
        self.beats = self.beats.wrapping_add(1);
        if self.is_leader() {
            self.rank.count = self.beats;
            if self.beats.is_multiple_of(LEADER_BEATS) {
                self.begin(now, LEADER, HOPS_MAX);
            }
        }
    }

    /// Drops tree links to lost neighbours, then searches for a new parent, or leaves the tree if
    /// this node is a childless non-member.
    pub(super) fn repair(&mut self, now: Instant, neighbours: &Neighbours, is_member: bool) {
        self.children.retain(|child| neighbours.all.contains_key(child));
        self.parent.take_if(|parent| !neighbours.all.contains_key(parent));
        if !is_member && self.children.is_empty() {
            self.search = None;
            self.settle(now, None, OUTSIDE);
        } else if self.parent.is_none() && !self.is_leader() && self.search.is_none() {
            self.search(now, 0);
        }
    }

    fn search(&mut self, now: Instant, ring: usize) {
        let Some(hops) = RINGS.get(ring).copied() else {
            if !self.is_leader() {
                self.settle(now, None, Rank { leader: self.own, count: self.beats, hops: 0 });
                self.begin(now, LEADER, HOPS_MAX);
            }
            return;
        };
        let until = now + self.tick * (4 + 4 * u32::from(hops.min(16)));
        self.search = Some(Search { id: self.begin(now, SEARCH, hops), ring, until });
    }

    fn conclude(&mut self, now: Instant, search: Search) {
        if !self.graft(now, search.id) {
            self.search(now, search.ring + 1);
        }
    }

    /// Joins the multicast tree as a child of the neighbour with the best reply to search `id`.
    /// Returns `false` if there was no reply.
    fn graft(&mut self, now: Instant, id: u32) -> bool {
        let best = self.routes.iter_mut().find(|it| it.id == id).and_then(|it| it.best.take());
        let Some(best) = best else { return false };
        self.search = None;
        self.children.remove(&best.to);
        self.settle(now, Some(best.to), best.rank);
        self.send_to(now, best.to, Control { kind: GRAFT, ..best });
        true
    }

    /// Applies a neighbour's tree message: updates parent and children, and answers or forwards
    /// searches.
    pub(super) fn on_control(&mut self, now: Instant, from: Tag, control: Control) {
        let Control { kind, id, to, hops, rank } = control;
        match kind {
            POSITION => self.on_position(now, from, to, rank),
            LEADER | SEARCH if self.note(id, from) => {
                let is_attached = self.is_leader() || self.parent.is_some_and(|it| it != from);
                if kind == SEARCH && is_attached && self.rank.order() <= rank.order() {
                    return self.send_to(
                        now,
                        from,
                        Control { kind: REPLY, hops: 0, rank: self.rank, ..control },
                    );
                }
                if kind == LEADER
                    && self.is_leader()
                    && rank.leader < self.own
                    && self.search.is_none()
                {
                    self.search(now, 1);
                }
                if hops > 1 {
                    self.send(now, Control { hops: hops.min(HOPS_MAX) - 1, ..control });
                }
            }
            REPLY if to == self.own && hops < HOPS_MAX => self.on_reply(now, from, control),
            GRAFT if to == self.own => {
                self.children.insert(from);
                self.graft(now, id);
            }
            _ => (),
        }
    }

    fn on_position(&mut self, now: Instant, from: Tag, its_parent: Tag, rank: Rank) {
        if its_parent == self.own {
            self.children.insert(from);
        } else {
            self.children.remove(&from);
        }
        if self.parent == Some(from) {
            // In a loop the hops rise until it breaks.
            if rank.hops < HOPS_MAX {
                self.settle(now, self.parent, rank.below());
            } else {
                self.parent = None;
            }
        }
    }

    fn on_reply(&mut self, now: Instant, from: Tag, reply: Control) {
        let Some(route) = self.routes.iter_mut().find(|it| it.id == reply.id) else { return };
        let offer = Control { to: from, hops: reply.hops + 1, rank: reply.rank.below(), ..reply };
        let cost = |it: Control| (it.rank.leader, it.hops, it.rank.hops);
        if route.best.is_none_or(|best| cost(offer) < cost(best)) {
            route.best = Some(offer);
            let back = route.back;
            if back != self.own {
                self.send_to(now, back, offer);
            }
        }
    }
}
