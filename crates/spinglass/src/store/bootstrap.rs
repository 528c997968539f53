//! The standing group that holds the store: it begins when somebody first uses it, and agents join
//! it by themselves.
//!
//! An agent whose programs use the store calls for it on a topic that all agents take. Of each
//! region the agents with the lowest names that the rules allow answer, and join; the caller's
//! agent joins, too, unless there are many agents: then it sends its calls to one that has joined.
//! So the store costs nothing until then.
//!
//! Agents that remember who they are keep the store in a file, and go on from it at their next
//! start. Until most of them are back the store waits, and they answer calls, so that nobody begins
//! another one.

use std::collections::VecDeque;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::rules::Action;
use spinglass_core::{Member, MemberId};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{Instant, MissedTickBehavior, interval, sleep};

use super::backend::{Part, Replica};
use super::client::Away;
use super::codec;
use super::expiry::Lasting;
use super::server::Serving;
use super::state::{Change, State};
use crate::alarms::Alarm;
use crate::clock::random_part;
use crate::event::Event;
use crate::group::Group;
use crate::ordered::{Founders, Ordered, OrderedError, OrderedStatus, Position, Replicated};

/// The topic of the store's group.
pub(crate) const STORE: &str = "&store";
/// The topic of calls for it. A call names the agent that may found the group.
/// Messages with headers there are about lent keepers.
///
/// A search chose the last level, so that the name begins with the same four bytes as that of
/// `&events`, which every agent takes. Rows list only these bytes, so they do not grow.
pub(crate) const WANTED: &str = "&store/wanted/aaldgeihjl";
/// The answer of an agent that is in the group, also while that waits for others.
const STANDS: &[u8] = b"it stands";
/// The call of an agent in whose region the rules let nobody keep the store.
const ANYBODY: &[u8] = b"anybody";
/// The time for which agents of other regions then offer to found it, before the lowest one does.
const OFFER_FOR: Duration = Duration::from_millis(2_500);
/// The time after such an answer in which nobody founds another group.
const STANDS_FOR: Duration = Duration::from_secs(10);
/// The time after its start in which an agent counts those that it knew before: they may start
/// later.
const EXPECTS_FOR: Duration = Duration::from_secs(60);
/// The alarm while the store does not work.
const ALARM: &str = "store";
/// The time between two calls.
const CALL_EVERY: Duration = Duration::from_secs(1);
/// In a large fleet, the first call comes after a random time: up to so much for each agent.
const DELAY_EACH: Duration = Duration::from_millis(5);
const DELAY_MAX: Duration = Duration::from_secs(2);
/// The time between two looks at how many agents there are, and whether the store works.
const LOOK_EVERY: Duration = Duration::from_secs(10);
/// Agents in a fleet of which all join that use the store. In larger ones others hold it for them.
pub(super) const ALL_JOIN: usize = 64;
/// Agents remembered that hold the store.
const SERVERS_MAX: usize = 8;
/// Agents that join, if there is one region; with several, of each of them.
const HOLDERS: usize = 5;
const HOLDERS_OF_EACH: usize = 2;

/// This agent's way to the store, once there is one, or the reason why there is none.
pub(super) type Held = Result<Option<Part>, OrderedError>;

/// The agents among which some hold the store.
struct Fleet {
    /// Agents in all regions.
    count: usize,
    /// Those of this agent's that the rules let keep the store.
    region: Vec<Member>,
}

type Joining = Pin<Box<dyn Future<Output = Result<Replicated<State>, OrderedError>> + Send>>;

/// The task that joins the store's group when it is needed.
pub(super) struct Standing {
    /// Any topic of the node.
    node: Group,
    own: MemberId,
    held: watch::Sender<Held>,
    /// Whether a program of this agent uses the store.
    wanted: watch::Receiver<bool>,
    changed: watch::Sender<Position>,
    /// The most agents seen at a time.
    seen: usize,
    /// Whether this agent is in the group.
    is_in: Arc<AtomicBool>,
    begun: Instant,
    /// When another agent last told that there is a group, and when this one did.
    stood: Option<Instant>,
    told: Option<Instant>,
    /// When another agent last called.
    called: Option<Instant>,
    /// Since when this agent offers to found the store for another region, and no lower one does.
    offers: Option<Instant>,
    /// Agents that hold the store, the last heard one last.
    servers: VecDeque<MemberId>,
    /// Agents in a fleet of which all join that use the store.
    all_join: usize,
    serving: JoinSet<()>,
}

impl Standing {
    pub(super) fn new(
        (node, own): (&Group, MemberId),
        held: watch::Sender<Held>,
        wanted: watch::Receiver<bool>,
        changed: watch::Sender<Position>,
        all_join: usize,
    ) -> Self {
        let (node, is_in) = (node.named(STORE), Arc::default());
        Self {
            node,
            own,
            held,
            wanted,
            changed,
            seen: 0,
            is_in,
            begun: Instant::now(),
            stood: None,
            told: None,
            called: None,
            offers: None,
            servers: VecDeque::new(),
            all_join,
            serving: JoinSet::new(),
        }
    }

    pub(super) async fn run(mut self) {
        let calls = self.node.named(WANTED);
        if let Err(denied) = calls.may_subscribe().and_then(|()| calls.may_publish()) {
            let topic = calls.name().into();
            let _ = self.held.send_replace(Err(OrderedError::Denied { topic, denied }));
            return;
        }
        let mut heard = calls.subscribe();
        let mut ticks = interval(CALL_EVERY);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut looks = interval(LOOK_EVERY);
        looks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let (mut lasting, mut expiring) = (Lasting::default(), JoinSet::new());
        let mut seconds = interval(Duration::from_secs(1));
        seconds.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut joining: Option<(Founders, Joining)> = None;
        if self.node.shared().store_file.as_ref().is_some_and(|file| file.exists()) {
            joining = Some((Founders::none(), self.enter(Founders::none())));
        }
        loop {
            let has_it = self.has_it();
            let is_missing = *self.wanted.borrow() && !has_it;
            tokio::select! {
                event = heard.next() => match event {
                    Some(Event::Message(message)) if !message.headers.is_empty() => (),
                    Some(Event::Message(message)) if message.payload == STANDS => {
                        self.stood = Some(Instant::now());
                        self.note_server(message.stream.sender);
                        if is_missing && self.seen > self.all_join {
                            ticks.reset_immediately();
                        }
                        joining.take_if(|(founders, _)| *founders != Founders::none());
                    }
                    Some(Event::Message(_)) if self.is_in.load(Ordering::Relaxed) => {
                        // All agents hear it, so one answer is enough for all calls of a second.
                        if self.told.is_none_or(|told| told.elapsed() >= CALL_EVERY) {
                            self.told = Some(Instant::now());
                            drop(calls.try_publish(STANDS));
                        }
                    }
                    Some(Event::Message(message)) => {
                        self.called = Some(Instant::now());
                        // A guest may have to take the place of an agent that is gone.
                        if self.state().is_none() {
                            let Some(fleet) = self.fleet().await else { return };
                            let founder = self.founder(&message.payload, &fleet, &calls);
                            self.answer(founder, &fleet, &mut joining);
                        }
                    }
                    Some(_) => (),
                    None => return,
                },
                _ = seconds.tick(), if has_it && expiring.is_empty() => {
                    if let Some(state) = self.state() {
                        let over = self.over(&state, &mut lasting);
                        if !over.is_empty() {
                            let change = codec::change(&Change::Expire(over));
                            // If it fails, the next one follows.
                            expiring.spawn(async move { drop(state.call(change).await) });
                        }
                    }
                }
                Some(_) = expiring.join_next() => (),
                _ = looks.tick() => {
                    let count = self.node.shared().look(spinglass_core::Node::member_count).await;
                    let Some(count) = count else { return };
                    self.seen = self.seen.max(count);
                    self.tell_pause();
                    if self.lacks_holders(count) {
                        // Those that should hold the store join, for example after a restart.
                        drop(calls.try_publish(Bytes::new()));
                    }
                }
                _ = ticks.tick(), if is_missing => {
                    let Some(fleet) = self.fleet().await else { return };
                    // All hear the answer to another agent's call.
                    let is_called = self.called.is_some_and(|it| it.elapsed() < CALL_EVERY);
                    if self.is_guest(&fleet) && (self.ask_others() || is_called) {
                        continue;
                    }
                    let founder = fleet.region.iter().map(|member| member.id).min();
                    let call = founder.as_ref().map_or(ANYBODY, |founder| &founder.0).to_vec();
                    // The next call follows soon.
                    drop(calls.try_publish(call));
                    let waits = |(founders, _): &(Founders, _)| *founders == Founders::none();
                    if joining.as_ref().is_none_or(waits) {
                        self.answer(founder, &fleet, &mut joining);
                    }
                }
                changed = self.wanted.changed() => if changed.is_err() {
                    return;
                } else {
                    ticks.reset_after(self.delay());
                },
                joined = join(&mut joining) => {
                    joining = None;
                    match joined {
                        Ok(state) => self.hold(state),
                        Err(error) => {
                            self.is_in.store(false, Ordering::Relaxed);
                            // Callers learn why. The next ones may have more luck.
                            let _ = self.held.send_replace(Err(error));
                            sleep(CALL_EVERY).await;
                            let _ = self.held.send_replace(Ok(None));
                        }
                    }
                }
            }
        }
    }

    fn has_it(&self) -> bool {
        matches!(&*self.held.borrow(), Ok(Some(part)) if !part.is_lost())
    }

    fn state(&self) -> Option<Replicated<State>> {
        match &*self.held.borrow() {
            Ok(Some(Part::Here(copy))) => Some(copy.state.clone()),
            _ => None,
        }
    }

    /// Holds the store, also for others.
    fn hold(&mut self, state: Replicated<State>) {
        let copy = Replica { own: self.own, state, changed: self.changed.subscribe() };
        self.serving.abort_all();
        self.serving.spawn(Serving::new(&self.node, copy.clone()).run());
        let _ = self.held.send_replace(Ok(Some(Part::Here(copy))));
    }

    fn note_server(&mut self, server: MemberId) {
        self.servers.retain(|known| *known != server);
        self.servers.push_back(server);
        if self.servers.len() > SERVERS_MAX {
            self.servers.pop_front();
        }
    }

    /// The time until the first call: a job that begins everywhere at once must not make thousands
    /// of calls, which all agents hear.
    fn delay(&self) -> Duration {
        if self.seen <= self.all_join || !self.servers.is_empty() {
            return Duration::ZERO;
        }
        let most = DELAY_EACH.saturating_mul(u32::try_from(self.seen).unwrap_or(u32::MAX));
        random_part(most.min(DELAY_MAX))
    }

    /// The agent that may found the store, by a call. For a region without one, the lowest agent of
    /// each other region names itself, and the lowest of these founds it.
    fn founder(&mut self, call: &[u8], fleet: &Fleet, calls: &Group) -> Option<MemberId> {
        let named = call.first_chunk().copied().map(MemberId);
        if named.is_some_and(|named| named < self.own) {
            self.offers = None;
        }
        if call != ANYBODY || fleet.region.iter().map(|it| it.id).min() != Some(self.own) {
            return named;
        }
        drop(calls.try_publish(self.own.0.to_vec()));
        self.offers.take_if(|since| since.elapsed() > STANDS_FOR);
        (self.offers.get_or_insert_with(Instant::now).elapsed() >= OFFER_FOR).then_some(self.own)
    }

    /// Uses the store of another agent. Returns whether one is known.
    fn ask_others(&mut self) -> bool {
        // One that did not answer is tried again after the others.
        let Some(server) = self.servers.pop_back() else { return false };
        let away = Away::new(&self.node, self.own, server);
        let _ = self.held.send_replace(Ok(Some(Part::Away(away))));
        true
    }

    /// Whether others hold the store for this agent.
    fn is_guest(&self, fleet: &Fleet) -> bool {
        fleet.count > self.all_join && !self.is_holder(fleet)
    }

    /// Whether this agent holds the store for others.
    fn is_holder(&self, Fleet { region, .. }: &Fleet) -> bool {
        let before = region.iter().filter(|member| member.id < self.own).count();
        let is_alone = region.iter().all(|member| member.region == "/");
        let may = region.iter().any(|member| member.id == self.own);
        may && before < if is_alone { HOLDERS } else { HOLDERS_OF_EACH }
    }

    /// The keys whose time is over, if it is this agent's turn to say so.
    fn over(&self, state: &Replicated<State>, lasting: &mut Lasting) -> Vec<(String, Position)> {
        let OrderedStatus { view, is_member, is_paused, .. } = state.group().status();
        let place = view.members.iter().position(|member| *member == self.own);
        match place.filter(|_| is_member && !is_paused) {
            Some(place) => state.read(|state| lasting.over(state, self.begun.elapsed(), place)),
            None => Vec::new(),
        }
    }

    /// Whether too few agents hold the store, and it is this one's turn to call others.
    fn lacks_holders(&self, count: usize) -> bool {
        let status = self.state().map(|state| state.group().status());
        status.is_some_and(|OrderedStatus { view, is_member, is_paused, .. }| {
            let is_first = view.members.first() == Some(&self.own);
            is_first && is_member && !is_paused && view.members.len() < HOLDERS.min(count)
        })
    }

    /// Raises an alarm while the store does not work.
    fn tell_pause(&self) {
        let alarms = &self.node.shared().alarms;
        if self.state().is_some_and(|state| state.group().status().is_paused) {
            alarms.raise(Alarm::new(
                ALARM,
                "the fleet's store is paused: most of the agents that keep it do not answer",
                "start them again, or mend the network between them; if they are gone for good, \
                 `spinglass kv recover` goes on without them",
            ));
        } else {
            alarms.clear(ALARM);
        }
    }

    async fn fleet(&self) -> Option<Fleet> {
        let see = |node: &spinglass_core::Node| {
            let own = node.table().region().to_string();
            let may = |it: &Member| node.allows(it.id, &Action::Keep(STORE)) != Some(false);
            let region = node.members().filter(|it| it.region == own && may(it)).collect();
            Fleet { count: node.member_count(), region }
        };
        self.node.shared().look(see).await
    }

    /// Joins the group if this agent should, or founds it.
    fn answer(
        &self,
        founder: Option<MemberId>,
        fleet: &Fleet,
        joining: &mut Option<(Founders, Joining)>,
    ) {
        let stands = self.stood.is_some_and(|stood| stood.elapsed() < STANDS_FOR);
        let is_founder = founder == Some(self.own) && !stands && self.sees_most(fleet);
        let joins = *self.wanted.borrow() && !self.is_guest(fleet);
        if !is_founder && !self.is_holder(fleet) && !joins {
            return;
        }
        let founders = if is_founder { Founders::of(1) } else { Founders::none() };
        // A founder that only waits to join would wait for ever.
        if joining.as_ref().is_some_and(|(known, _)| *known == founders || !is_founder) {
            return;
        }
        *joining = None;
        *joining = Some((founders, self.enter(founders)));
    }

    fn enter(&self, founders: Founders) -> Joining {
        let (group, changed) = (self.node.clone(), self.changed.clone());
        Box::pin(enter(group, founders, changed, Arc::clone(&self.is_in)))
    }

    /// Whether this agent sees most of the agents that it has ever seen. Else it may be cut off,
    /// and a group that it founds would be a second one.
    fn sees_most(&self, fleet: &Fleet) -> bool {
        let is_new = self.begun.elapsed() < EXPECTS_FOR;
        let before = if is_new { self.node.shared().remembered } else { 0 };
        2 * fleet.count > self.seen.max(before)
    }
}

async fn join(
    joining: &mut Option<(Founders, Joining)>,
) -> Result<Replicated<State>, OrderedError> {
    match joining {
        Some((_, joining)) => joining.await,
        None => std::future::pending().await,
    }
}

/// Joins the group, or founds it.
async fn enter(
    group: Group,
    founders: Founders,
    changed: watch::Sender<Position>,
    is_in: Arc<AtomicBool>,
) -> Result<Replicated<State>, OrderedError> {
    let file = group.shared().store_file.clone();
    let ordered: Ordered = loop {
        let mut joining = group.ordered(founders);
        if let Some(file) = &file {
            joining = joining.on_disk(file);
        }
        match joining.join().await {
            // An attempt that was given up is still about to leave.
            Err(OrderedError::Joined) => sleep(CALL_EVERY / 10).await,
            joined => break joined?,
        }
    };
    is_in.store(true, Ordering::Relaxed);
    Replicated::join(&ordered, State::new(changed)).await
}

#[cfg(test)]
mod tests {
    use crate::topics::id_of;

    #[test]
    fn the_topic_of_calls_takes_no_room_in_the_row_of_an_agent() {
        assert_eq!(id_of(super::WANTED).0[..4], id_of("&events").0[..4]);
    }
}
