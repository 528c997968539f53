//! Model checking: the real protocol as actors, and every order of events.
//!
//! The network may deliver each message never, once or often, at any time; so crashes, loss, sleep
//! and partitions need no steps of their own. Timers run whenever they are set. To keep the number
//! of states finite, each member runs only a few of them.
//!
//! `ORDER_STATES=1000000` explores more states.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use spinglass_order::message::{Join, Message, StateName, To};
use spinglass_order::{
    Incarnation, Index, Input, LogEvent, MemberId, MemberIncarnation, MemberIndex, Notice, Outbox,
    Packets, Protocol, Set, Settings, Signature, Term, Timer, View,
};
use stateright::actor::{Actor, ActorModel, ActorModelState, Id, Network, Out, model_timeout};
use stateright::{Checker, Expectation, Model, UniformChooser};

/// The timers that the model checker fires. The others only duplicate their effects or deal with
/// packet loss.
const TIMERS: [Timer; 6] =
    [Timer::Trust, Timer::Claim, Timer::Beat, Timer::View, Timer::Word, Timer::Want];

/// A local event that the model checker may trigger at a member at any time.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum Happening {
    Timer(Timer),
    /// The node receives packets: holds the sender's index and the exclusive end of their sequence
    /// numbers.
    Packets(u8, u64),
    /// The failure detector declares the member with this index dead.
    Down(u8),
}

/// A message, with the incarnations of its sender and receiver.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct Letter {
    from: MemberIncarnation,
    to: To,
    message: Message,
}

/// One member's state in the model checker: its protocol state, its timer budget and its deliveries
/// so far.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
struct State {
    protocol: Protocol,
    /// How many more timers may fire at this member. The limit keeps the state space finite.
    timers_left: u8,
    history: Vec<LogEvent>,
}

/// A member's initial state in the model checker, with the events that may happen to it and its
/// timer budget.
#[derive(Debug, Clone)]
struct Start {
    protocol: Protocol,
    happenings: Vec<Happening>,
    timers: u8,
}

fn incarnation(place: usize) -> MemberIncarnation {
    MemberIncarnation { member: MemberId([place as u8 + 1; 16]), incarnation: Incarnation(1) }
}

fn settings() -> Settings {
    Settings { keepers: 3, log_gap: Duration::ZERO, ..Settings::lan() }
}

impl State {
    /// Applies an input, records all deliveries, checks the invariants, and passes each message,
    /// timer change and notice to `wants`.
    fn handle(&mut self, input: Input, mut wants: impl FnMut(Want)) {
        let mut out = Outbox::default();
        // Refusals are part of the protocol.
        let _ = self.protocol.handle(input, &mut out);
        while let Some(delivery) = self.protocol.poll_delivery(&mut out) {
            self.history.push(delivery);
        }
        self.protocol.check_invariants();
        for (to, message) in out.messages {
            wants(Want::Send(to, message));
        }
        for (timer, set) in out.timers {
            wants(Want::Set(timer, set));
        }
        for notice in out.notices {
            wants(Want::Notify(notice));
        }
    }
}

enum Want {
    Send(To, Message),
    Set(Timer, Set),
    Notify(Notice),
}

impl Start {
    fn give(&self, state: &mut State, input: Input, out: &mut Out<Self>) {
        let from = self.protocol.own();
        state.handle(input, |want| match want {
            Want::Send(to, message) => {
                for place in (0..4).filter(|place| incarnation(*place) != from) {
                    if to == To::All || to == To::One(incarnation(place)) {
                        out.send(Id::from(place), Letter { from, to, message: message.clone() });
                    }
                }
            }
            Want::Set(timer, set) if TIMERS.contains(&timer) => match set {
                Set::Never => out.cancel_timer(Happening::Timer(timer)),
                _ => out.set_timer(Happening::Timer(timer), model_timeout()),
            },
            Want::Set(..) | Want::Notify(_) => (),
        });
    }
}

impl Actor for Start {
    type Msg = Letter;
    type Timer = Happening;
    type State = State;
    type Storage = ();
    type Random = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> State {
        for happening in &self.happenings {
            out.set_timer(happening.clone(), model_timeout());
        }
        State { protocol: self.protocol.clone(), timers_left: self.timers, history: Vec::new() }
    }

    fn on_msg(
        &self,
        _: Id,
        state: &mut Cow<'_, State>,
        _: Id,
        letter: Letter,
        out: &mut Out<Self>,
    ) {
        let mut next = state.as_ref().clone();
        let Letter { from, message, .. } = letter;
        let signature = Signature::default();
        self.give(&mut next, Input::Message { from, message, signature }, out);
        if next != **state {
            *state = Cow::Owned(next);
        }
    }

    fn on_timeout(&self, _: Id, state: &mut Cow<'_, State>, what: &Happening, out: &mut Out<Self>) {
        let mut next = state.as_ref().clone();
        let input = match what {
            Happening::Timer(_) if next.timers_left == 0 => {
                // The checker skips a step that only sets its own timer again.
                out.set_timer(what.clone(), model_timeout());
                return;
            }
            Happening::Timer(timer) => {
                next.timers_left -= 1;
                Input::Timer(*timer)
            }
            Happening::Packets(sender, until) => {
                Input::Arrived { sender: incarnation((*sender).into()), until: *until }
            }
            Happening::Down(place) => Input::Down(incarnation((*place).into())),
        };
        self.give(&mut next, input, out);
        *state = Cow::Owned(next);
    }
}

/// A group that is set up without faults, from founders and later joiners, as the starting state
/// for model checking.
struct Founding {
    states: Vec<State>,
    mail: VecDeque<(usize, Input)>,
}

impl Founding {
    fn new(members: usize, founders: usize) -> Self {
        let state = |place| State {
            protocol: Protocol::new(incarnation(place), settings()),
            timers_left: 0,
            history: Vec::new(),
        };
        let mut group = Self { states: (0..members).map(state).collect(), mail: VecDeque::new() };
        let join = Join { founders: founders as u8, ..Join::default() };
        for place in 0..founders {
            group.give(place, Input::Join(join));
        }
        for timer in [Timer::Join, Timer::Join, Timer::Join] {
            for place in 0..founders {
                group.give(place, Input::Timer(timer));
            }
        }
        group.give(0, Input::Timer(Timer::Claim));
        for place in founders..members {
            group.give(place, Input::Join(Join::default()));
            group.give(0, Input::Timer(Timer::View));
            group.give(0, Input::Timer(Timer::Beat));
        }
        assert!(group.states[0].protocol.is_sequencer());
        let are_in = |state: &State| state.protocol.delivered().members.len() == members;
        assert!(group.states.iter().all(are_in), "they did not found a group");
        group
    }

    /// Gives a member an input, and delivers all that follows from it.
    fn give(&mut self, place: usize, input: Input) {
        self.mail.push_back((place, input));
        while let Some((place, input)) = self.mail.pop_front() {
            let (members, mail) = (self.states.len(), &mut self.mail);
            let from = incarnation(place);
            self.states[place].handle(input, |want| match want {
                Want::Send(to, message) => {
                    let is_meant = |other: &usize| match to {
                        To::All => *other != place,
                        To::One(member) => incarnation(*other) == member,
                    };
                    for other in (0..members).filter(is_meant) {
                        let (message, signature) = (message.clone(), Signature::default());
                        mail.push_back((other, Input::Message { from, message, signature }));
                    }
                }
                Want::Notify(Notice::StateOffered { at, .. }) => {
                    mail.push_back((place, Input::StateLoaded { at }));
                }
                Want::Set(..) | Want::Notify(_) => (),
            });
            let wanted =
                self.states[place].history.drain(..).filter_map(|delivery| match delivery {
                    LogEvent::StateWanted { at } => Some(at),
                    _ => None,
                });
            let state = StateName { root: [0; 16], bytes: 0 };
            let made: Vec<Input> =
                wanted.map(|at| Input::StateMade { at, state: Some(state) }).collect();
            for input in made {
                self.mail.push_back((place, input));
            }
        }
    }

    /// Builds the model to check from this group's state. Each member may fire `timers` timers, and
    /// `happenings` lists further events by member.
    fn model(self, timers: u8, happenings: &[(usize, Happening)]) -> Group {
        let actors = self.states.into_iter().enumerate().map(|(place, state)| {
            let own = happenings.iter().filter(|(at, _)| *at == place);
            let (protocol, own_id) = (&state.protocol, state.protocol.own());
            let trust = (!protocol.is_sequencer()).then_some(Happening::Timer(Timer::Trust));
            // Keepers answer each log message; others speak by themselves.
            let is_keeper = protocol.latest().is_keeper(own_id);
            let word = (!is_keeper).then_some(Happening::Timer(Timer::Word));
            let own = own.map(|(_, happening)| happening.clone());
            let happenings = own.chain(trust).chain(word).collect();
            Start { protocol: state.protocol, happenings, timers }
        });
        ActorModel::new((), ())
            .actors(actors)
            .init_network(Network::new_unordered_duplicating([]))
            .property(Expectation::Always, ONE_ORDER, |_, state| has_one_order(state))
            .property(Expectation::Always, ONE_SEQUENCER, |_, state| has_one_sequencer(state))
            .property(Expectation::Always, SLOW_CHANGE, |_, state| keepers_change_slowly(state))
    }
}

type Group = ActorModel<Start>;
type Moment = ActorModelState<Start>;

const ONE_ORDER: &str = "all deliver the same in the same order";
const ONE_SEQUENCER: &str = "an epoch has one sequencer";
const SLOW_CHANGE: &str = "half of the keepers at least stay from view to view";
const SUCCESSION: &str = "a second sequencer that orders something";
const CHANGE: &str = "another view";

/// Set when any explored state reaches the situation under test. It is a flag, not a property,
/// because the checker cannot always reconstruct a path to that state.
static SEEN: AtomicBool = AtomicBool::new(false);

/// The part of a delivery that is the same for all: packets, or a view's number and members.
type Essence = (Option<(MemberIncarnation, Packets)>, u64, Vec<(MemberIndex, bool)>);

/// A delivery's log index and the content on which all members must agree. `None` for a snapshot
/// request.
fn essence(delivery: &LogEvent) -> Option<(Index, Essence)> {
    match delivery {
        LogEvent::Run { at, sender, packets } => {
            Some((*at, (Some((*sender, *packets)), 0, vec![])))
        }
        LogEvent::Skip { at, sender, packets } => {
            Some((*at, (Some((*sender, *packets)), 1, vec![])))
        }
        LogEvent::View(view) => {
            let members = view.members.iter().map(|member| (member.seat, member.is_keeper));
            Some((view.at, (None, view.number, members.collect())))
        }
        LogEvent::StateWanted { .. } => None,
    }
}

fn has_one_order(moment: &Moment) -> bool {
    let mut order = BTreeMap::new();
    moment.actor_states.iter().all(|state| {
        let mut history = state.history.iter().filter_map(essence);
        history.all(|(at, what)| *order.entry(at).or_insert_with(|| what.clone()) == what)
    })
}

fn has_one_sequencer(moment: &Moment) -> bool {
    let states = moment.actor_states.iter().map(|state| &state.protocol);
    let mut epochs: Vec<Term> =
        states.filter(|it| it.is_sequencer()).map(|it| it.latest().opened.0).collect();
    epochs.sort_unstable();
    epochs.windows(2).all(|pair| pair[0] != pair[1])
}

fn keepers_change_slowly(moment: &Moment) -> bool {
    moment.actor_states.iter().all(|state| {
        let views = state.history.iter().filter_map(|delivery| match delivery {
            LogEvent::View(view) => Some(view),
            _ => None,
        });
        let keepers = |view: &View| -> BTreeSet<MemberIndex> {
            view.members.iter().filter(|it| it.is_keeper).map(|it| it.seat).collect()
        };
        let keepers: Vec<BTreeSet<MemberIndex>> = views.map(keepers).collect();
        let share = |pair: &[BTreeSet<MemberIndex>]| pair[0].intersection(&pair[1]).count();
        keepers.windows(2).all(|pair| 2 * share(pair) >= pair[0].len())
    })
}

fn has_successor(moment: &Moment) -> bool {
    moment.actor_states.iter().any(|state| {
        let is_later = state.protocol.delivered().opened.0 > Term(1);
        is_later && matches!(state.history.last(), Some(LogEvent::Run { .. }))
    })
}

/// Checks the model's safety properties: breadth-first near the initial state, then along deeper
/// random paths.
fn check(model: Group) {
    let states = std::env::var("ORDER_STATES").ok().and_then(|it| it.parse().ok());
    let states = states.unwrap_or(20_000);
    let near = model.clone().checker().threads(2).target_state_count(states).spawn_bfs().join();
    eprintln!("{} states, {} steps deep", near.unique_state_count(), near.max_depth());
    for name in [ONE_ORDER, ONE_SEQUENCER, SLOW_CHANGE] {
        near.assert_no_discovery(name);
    }
    let deep = model.checker().target_max_depth(120).target_state_count(states);
    let deep = deep.spawn_simulation(1, UniformChooser).join();
    eprintln!("{} more, {} steps deep", deep.state_count(), deep.max_depth());
    deep.assert_properties();
}

/// Models three voters, any of which may start an election, and one packet that reaches each at an
/// arbitrary time.
#[test]
fn successive_sequencers_never_fork_the_log() {
    let packets = [0, 1, 2].map(|place| (place, Happening::Packets(1, 1)));
    let model = Founding::new(3, 3).model(4, &packets);
    check(model.property(Expectation::Always, SUCCESSION, |_, moment| {
        SEEN.fetch_or(has_successor(moment), Ordering::Relaxed);
        true
    }));
    assert!(SEEN.load(Ordering::Relaxed), "no run has {SUCCESSION}");
}

/// Models a voter being declared dead while the other members may start elections.
#[test]
fn removing_a_voter_during_elections_keeps_one_order_and_one_leader_per_term() {
    check_change(Founding::new(4, 3));
}

/// Models a group that replaces a failed voter while other members may start elections.
#[test]
fn adding_a_voter_during_elections_keeps_one_order_and_one_leader_per_term() {
    let mut group = Founding::new(4, 3);
    group.give(0, Input::Down(incarnation(2)));
    group.give(0, Input::Timer(Timer::View));
    group.give(0, Input::Timer(Timer::Beat));
    assert_eq!(group.states[0].protocol.delivered().keepers().count(), 2);
    check_change(group);
}

fn check_change(group: Founding) {
    let packets = [0, 1, 3].map(|place| (place, Happening::Packets(1, 1)));
    let downs = [0, 1].map(|place| (place, Happening::Down(2)));
    let happenings: Vec<_> = packets.into_iter().chain(downs).collect();
    let model = group.model(5, &happenings);
    check(model.property(Expectation::Always, CHANGE, |model, moment| {
        let former = model.actors[0].protocol.delivered().view;
        let is_later = |state: &Arc<State>| state.protocol.delivered().view > former;
        SEEN.fetch_or(moment.actor_states.iter().any(is_later), Ordering::Relaxed);
        true
    }));
    assert!(SEEN.load(Ordering::Relaxed), "no run has {CHANGE}");
}
