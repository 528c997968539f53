//! Members of [`Flush`] in a small world: links with delays of their own, a log, deaths, sleepers.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use bytes::Bytes;
use proptest::prelude::*;
use spinglass_core::{MemberId, Prng};

use super::flush::{Flush, Tag};
use super::{SynchronousEvent, SynchronousMessage};
use crate::ordered::OrderedView;

const MEMBERS: usize = 6;
const TICK: Duration = Duration::from_millis(5);

#[derive(Clone)]
enum Entry {
    View(OrderedView),
    Note(MemberId, Bytes),
}

fn id(member: usize) -> MemberId {
    MemberId([member as u8; 16])
}

fn view(number: u64, members: impl IntoIterator<Item = usize>) -> OrderedView {
    OrderedView { number, members: members.into_iter().map(id).collect(), ..OrderedView::default() }
}

struct World {
    now: Duration,
    rng: Prng,
    members: Vec<Flush>,
    /// The simulated members in the latest view, each with the index of the next log entry that it
    /// will read.
    live: BTreeMap<usize, usize>,
    asleep_until: Vec<Duration>,
    log: Vec<Entry>,
    views: u64,
    links: BTreeMap<(usize, usize), VecDeque<(Tag, SynchronousMessage)>>,
    sent: Vec<(usize, Bytes)>,
}

impl World {
    fn change(&mut self) {
        self.views += 1;
        self.log.push(Entry::View(view(self.views, self.live.keys().copied())));
    }

    fn publish(&mut self, from: usize) {
        let Some(tag) = self.members[from].tag() else { return };
        let payload = Bytes::from(format!("{:06}", self.sent.len()));
        self.sent.push((from, payload.clone()));
        self.members[from].on_own(self.now, tag, payload.clone());
        for to in (0..MEMBERS).filter(|to| *to != from) {
            let message = SynchronousMessage { from: id(from), payload: payload.clone() };
            self.links.entry((from, to)).or_default().push_back((tag, message));
        }
    }

    /// Crashes a simulated member. Its last messages are lost unless another member has them or it
    /// has reported them in a view change; those are retransmitted.
    fn kill(&mut self, dead: usize) {
        self.live.remove(&dead);
        let last = self.members[dead].tag().map(|tag| tag.view);
        let waiting = |to: &usize| {
            let link = self.links.get(&(dead, *to)).into_iter().flatten();
            link.filter(|(tag, _)| Some(tag.view) == last).count()
        };
        let lost = self.live.keys().map(waiting).min().unwrap_or(0);
        for (_, link) in self.links.range_mut((dead, 0)..(dead + 1, 0)) {
            link.truncate(link.len().saturating_sub(lost));
        }
        self.change();
    }

    fn tick(&mut self, chatter: usize) {
        self.now += TICK;
        for (at, next) in self.live.clone() {
            if self.asleep_until[at] > self.now {
                continue;
            }
            if self.rng.index(100) < chatter {
                self.publish(at);
            }
            let member = &mut self.members[at];
            for from in 0..MEMBERS {
                let link = self.links.entry((from, at)).or_default();
                if self.rng.index(8) == 0 {
                    let count = self.rng.index(link.len() + 1);
                    for (tag, it) in link.drain(..count) {
                        member.on_message(self.now, tag, it);
                    }
                }
            }
            let until = next + self.rng.index(self.log.len() - next + 1);
            for entry in self.log[next..until].iter().cloned() {
                match entry {
                    Entry::View(view) => member.on_view(self.now, view),
                    Entry::Note(from, note) => member.on_note(self.now, from, &note),
                }
            }
            self.live.insert(at, until);
            if member.poll_timeout().is_some_and(|due| due <= self.now) {
                member.on_timeout(self.now);
            }
            while let Some(note) = member.poll_note() {
                self.log.push(Entry::Note(id(at), note));
            }
        }
    }
}

/// Simulates a group in which members join and crash, and one may pause. Returns the final state
/// and the pausing member, if any.
fn run(seed: u64) -> (World, Option<usize>) {
    let mut world = World {
        now: Duration::ZERO,
        rng: Prng::new(seed),
        members: (0..MEMBERS).map(|at| Flush::new(id(at))).collect(),
        live: (0..3).map(|at| (at, 0)).collect(),
        asleep_until: vec![Duration::ZERO; MEMBERS],
        log: Vec::new(),
        views: 0,
        links: BTreeMap::new(),
        sent: Vec::new(),
    };
    let sleeper = seed.is_multiple_of(2).then_some(1);
    world.change();
    for joiner in 3..MEMBERS {
        for dies in [false, true] {
            for _ in 0..world.rng.index(60) {
                world.tick(30);
            }
            if let Some(sleeper) = sleeper {
                world.asleep_until[sleeper] = world.now + TICK * world.rng.index(300) as u32;
            }
            if dies {
                world.kill(joiner - 1);
            } else {
                world.live.insert(joiner, world.log.len());
                world.change();
            }
        }
    }
    for _ in 0..400 {
        world.tick(30);
    }
    for _ in 0..1_500 {
        world.tick(0);
    }
    (world, sleeper)
}

#[test]
fn members_that_survive_a_view_deliver_the_same_messages_in_it() {
    let mut skips = 0;
    for seed in spinglass_testbed::sweep(0..30, 0..200) {
        let (mut world, sleeper) = run(seed);
        let mut agreed: BTreeMap<u64, BTreeSet<Bytes>> = BTreeMap::new();
        let mut view_of = BTreeMap::new();
        for at in 0..MEMBERS {
            let (mut view, mut got, mut is_whole) = (0, BTreeSet::new(), true);
            let (mut last, mut all) = (BTreeMap::new(), BTreeSet::new());
            let is_live = world.live.contains_key(&at);
            let end = is_live.then(|| SynchronousEvent::View(OrderedView::default()));
            for event in std::iter::from_fn(|| world.members[at].poll_event()).chain(end) {
                match event {
                    SynchronousEvent::Message(SynchronousMessage { from, payload }) => {
                        assert!(last.insert(from, payload.clone()) < Some(payload.clone()));
                        assert_eq!(*view_of.entry(payload.clone()).or_insert(view), view);
                        got.insert(payload.clone());
                        all.insert(payload);
                    }
                    SynchronousEvent::View(next) => {
                        assert!(next.number > 0 || view == world.views, "seed {seed}: it is stuck");
                        let got = std::mem::take(&mut got);
                        if std::mem::replace(&mut is_whole, true) && view > 0 {
                            let known = agreed.entry(view).or_insert_with(|| got.clone());
                            assert_eq!(*known, got, "seed {seed}, view {view}");
                        }
                        view = next.number;
                    }
                    _ => {
                        assert!(sleeper == Some(at) || !is_live, "seed {seed}: {at} is healthy");
                        (is_whole, skips) = (false, skips + 1);
                    }
                }
            }
            let mut own = world.sent.iter().filter(|(from, _)| *from == at);
            let is_healthy = is_live && sleeper != Some(at);
            assert!(!is_healthy || own.all(|(_, it)| all.contains(it)), "seed {seed}");
        }
    }
    assert!(skips > 0, "no sleeper was left behind");
}

#[test]
fn an_unrecoverable_message_is_reported_as_skipped_before_the_next_view() {
    let (mut flush, now) = (Flush::new(id(0)), Duration::ZERO);
    let mut other = Flush::new(id(1));
    for member in [&mut flush, &mut other] {
        member.on_view(now, view(1, 0..3));
    }
    let lost = SynchronousMessage { from: id(2), payload: Bytes::new() };
    other.on_message(now, Tag { view: 1, number: 0 }, lost);
    for member in [&mut flush, &mut other] {
        member.on_view(now, view(2, 0..2));
    }
    for (from, note) in [(0, flush.poll_note()), (1, other.poll_note())] {
        flush.on_note(now, id(from), &note.unwrap());
    }
    assert_eq!(std::iter::from_fn(|| flush.poll_event()).count(), 1);
    flush.on_timeout(flush.poll_timeout().unwrap());
    let events: Vec<_> = std::iter::from_fn(|| flush.poll_event()).collect();
    assert_eq!(events, [SynchronousEvent::Skipped, SynchronousEvent::View(view(2, 0..2))]);
}

#[test]
fn buffered_messages_stay_bounded_when_the_application_reads_no_events() {
    let (mut flush, large) = (Flush::new(id(0)), Bytes::from(vec![0; 1 << 20]));
    flush.on_view(Duration::ZERO, view(1, 0..2));
    for (view, number) in (0..200).flat_map(|number| [(1, number), (9, number)]) {
        let message = SynchronousMessage { from: id(1), payload: large.clone() };
        flush.on_message(Duration::ZERO, Tag { view, number }, message);
    }
    let events: Vec<_> = std::iter::from_fn(|| flush.poll_event()).collect();
    assert_eq!((events.len(), events.last()), (1 + 32 + 1, Some(&SynchronousEvent::Skipped)));
    flush.on_timeout(flush.poll_timeout().unwrap());
    assert_eq!(flush.poll_timeout(), None, "messages of an unknown view are gone");
}

proptest! {
    #[test]
    fn arbitrary_view_synchrony_flush_messages_do_not_block_later_view_changes(
        inputs in prop::collection::vec((0..3_u64, any::<Vec<u8>>(), any::<u64>()), 0..20),
    ) {
        let (mut flush, now) = (Flush::new(id(0)), Duration::ZERO);
        for number in 1..=2 {
            flush.on_view(now, view(number, 0..2));
        }
        for (view, mut rest, number) in inputs {
            for byte in rest.iter_mut().take(3) {
                *byte %= 2;
            }
            flush.on_note(now, id(1), &[&view.to_le_bytes()[..], &rest].concat());
            let message = SynchronousMessage { from: id(1), payload: rest.into() };
            flush.on_message(now, Tag { view, number: number >> 1 }, message);
        }
        flush.on_view(now, view(9, 0..2));
        let last = std::iter::from_fn(|| flush.poll_event()).last();
        prop_assert_eq!(last, Some(SynchronousEvent::View(view(9, 0..2))));
    }
}
