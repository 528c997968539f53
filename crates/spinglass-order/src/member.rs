//! A [`Protocol`] with its timers: what a host drives.

use alloc::collections::BTreeMap;
use core::time::Duration;

use crate::backoff::Backoff;
use crate::event::{Delivery, Input, Notice, Reject};
use crate::ids::{Index, Life, MemberId};
use crate::journal::{Record, Saved};
use crate::message::{Body, Message, To};
use crate::outbox::{Outbox, Set, Timer};
use crate::placement::Profile;
use crate::protocol::Protocol;
use crate::settings::Settings;
use crate::timeouts::RoundTrips;

/// Requests to join that all members together send in the time in which one repeats its own.
const JOINS_OF_ALL: u32 = 4;
/// The most that others delay a member's request, in such times.
const JOIN_DELAY_MAX: u32 = 16;

/// One member of an ordered group.
///
/// After each call of a `handle` method, the host empties the `poll` methods, then calls
/// [`handle_timeout`](Self::handle_timeout) once [`poll_timeout`](Self::poll_timeout) has passed.
/// `now` is the time since a moment that the host chose, and never goes backwards.
///
/// ```
/// use core::time::Duration;
/// use spinglass_order::{Delivery, Incarnation, Input, Life, Member, MemberId, Settings};
/// use spinglass_order::message::Join;
///
/// // A group of one: its only founder orders its own packets.
/// let own = Life { member: MemberId([1; 16]), incarnation: Incarnation(1) };
/// let mut member = Member::new(own, Settings::lan(), 7);
/// let mut now = Duration::ZERO;
/// member.handle(now, Input::Join(Join { founders: 1, ..Join::default() })).unwrap();
/// member.handle(now, Input::Arrived { sender: own, until: 3 }).unwrap();
/// while !member.protocol().is_sequencer() {
///     now = member.poll_timeout().unwrap();
///     member.handle_timeout(now);
/// }
/// assert!(matches!(member.poll_delivery(now), Some(Delivery::View(view)) if view.number == 1));
/// assert!(matches!(member.poll_delivery(now), Some(Delivery::Run { .. })));
/// ```
#[derive(Debug)]
pub struct Member {
    protocol: Protocol,
    out: Outbox,
    /// When each timer is due, in the order of [`Timer::ALL`].
    due: [Option<Duration>; Timer::ALL.len()],
    random: u64,
    /// A timer that runs so much too late shows that the process was stopped.
    silence: Duration,
    /// The requests of others that have delayed this member's next one.
    joins_received: u32,
    backoff: Backoff,
    /// The last offer of a snapshot that was refused, with its provider and its entry.
    last_offer: Option<((Life, Index), Input)>,
}

fn offer_of(input: &Input) -> Option<((Life, Index), Input)> {
    let Input::Message { from, message, .. } = input else { return None };
    let Body::Offer { at, .. } = message.body else { return None };
    Some(((*from, at), input.clone()))
}

impl Member {
    /// A member that is in no group yet. Its delays are random, by `seed`.
    #[must_use]
    pub fn new(own: Life, settings: Settings, seed: u64) -> Self {
        Self::restore(own, settings, seed, Saved::default())
    }

    /// A member that continues from what its host stored for a former incarnation. If it is
    /// [inside](Protocol::is_inside) its group, it needs [`Input::Resume`] next, else
    /// [`Input::Join`].
    #[must_use]
    pub fn restore(own: Life, settings: Settings, seed: u64, saved: Saved) -> Self {
        Self {
            silence: settings.silence,
            joins_received: 0,
            backoff: Backoff::default(),
            last_offer: None,
            protocol: Protocol::restore(own, settings, saved),
            out: Outbox::default(),
            due: [None; Timer::ALL.len()],
            random: seed,
        }
    }

    /// Sets how many times this incarnation has been in the group before: see
    /// [`Protocol::attempts`].
    #[must_use]
    pub fn after(self, attempts: u32) -> Self {
        Self { protocol: self.protocol.after(attempts), ..self }
    }

    /// Handles an input.
    ///
    /// # Errors
    /// The input is of no use.
    pub fn handle(&mut self, now: Duration, input: Input) -> Result<(), Reject> {
        self.back_off(now);
        // Hosts' timers are late, often by a millisecond, which is as long as a pause between log
        // messages.
        if self.due(Timer::Pace).take_if(|due| *due <= now).is_some() {
            let _ = self.protocol.handle(Input::Timer(Timer::Pace), &mut self.out);
            self.set_timers(now);
        }
        self.give_way(&input);
        let (offer, early_offer) = (offer_of(&input), self.take_early_offer(&input));
        let result = self.protocol.handle(input, &mut self.out);
        if result.is_err() {
            self.last_offer = offer.or_else(|| self.last_offer.take());
        } else if let Some(offer) = early_offer {
            let _ = self.protocol.handle(offer, &mut self.out);
        }
        self.set_timers(now);
        result
    }

    /// The offer that belongs to a welcome, if it has come first. It is sent to all members, so it
    /// takes another way, and it is not repeated for seconds.
    fn take_early_offer(&mut self, input: &Input) -> Option<Input> {
        let Input::Message { from, message, .. } = input else { return None };
        let Body::Welcome(roster) = &message.body else { return None };
        self.last_offer.take_if(|(it, _)| *it == (*from, roster.at.index)).map(|(_, offer)| offer)
    }

    /// Founds the group at once, after [`Input::Join`] with one founder. This is for a host that
    /// has made sure by other means that there is no group.
    pub fn found_now(&mut self, now: Duration) {
        self.protocol.found_now(&mut self.out);
        self.set_timers(now);
    }

    /// Lets a member that was dropped from its group found another one. This is for a host that has
    /// found out by other means that the group has ended.
    pub fn allow_founding(&mut self) {
        self.protocol.allow_founding();
    }

    /// Makes all entries deliverable that this member holds, committed or not. This is for a host
    /// that abandons the group and saves its data: a member may hold commits that it has not
    /// learned of. Afterwards the host must take only deliveries from it, and acknowledge none.
    pub fn salvage(&mut self) {
        self.protocol.salvage();
    }

    /// Notes whether a member, perhaps this one, has a disk. From the first call on, this member as
    /// the sequencer also replaces working keepers: by members with a disk, and then by members in
    /// failure domains that have fewer keepers.
    pub fn set_durable(&mut self, member: MemberId, is_durable: bool) {
        self.protocol.set_durable(member, is_durable);
    }

    /// Describes the members, this one included, for the [choice of keepers](crate::placement).
    /// From the first call on, a member without a profile gets no vote, and the keepers stay as
    /// they are while one of them has none.
    pub fn set_profiles(&mut self, now: Duration, profiles: BTreeMap<MemberId, Profile>) {
        self.protocol.set_profiles(profiles, &mut self.out);
        self.set_timers(now);
    }

    /// Lengthens the waits of the settings as far as these round trips need it, and further while
    /// they expire without progress. Timers that run stay as they are.
    pub fn set_round_trips(&mut self, round_trips: RoundTrips) {
        self.backoff.measured = round_trips;
        self.protocol.set_round_trips(self.backoff.round_trips());
    }

    fn back_off(&mut self, now: Duration) {
        self.backoff.update(self.protocol.awaits_others().then(|| self.protocol.committed()), now);
        if self.backoff.round_trips() != self.protocol.round_trips() {
            self.protocol.set_round_trips(self.backoff.round_trips());
        }
    }

    /// Asks which members would answer an [`Input::Recall`], without changing anything. Each call
    /// asks those that have not answered since the last new survey, and reports the others by
    /// [`Notice::Survivors`].
    ///
    /// # Errors
    /// This member would refuse a recall.
    pub fn survey(&mut self, is_new: bool) -> Result<(), Reject> {
        self.protocol.survey(is_new, &mut self.out)
    }

    /// Sets whether this member, as the sequencer, leaves a lost keeper of three in the view until
    /// another member can replace it. The other two are both needed either way, but a keeper that
    /// stays makes a quorum with either of them when it returns.
    pub const fn retain_keepers(&mut self, retains: bool) {
        self.protocol.retain_keepers(retains);
    }

    /// Makes this member give up its paused group as soon as it receives a message from another
    /// group's sequencer. This suits groups without a state.
    ///
    /// A paused group has no sequencer for the other group to yield to, so both would otherwise
    /// remain.
    pub const fn yield_when_paused(&mut self) {
        self.protocol.yield_when_paused();
    }

    /// Delays the next request to join for each one of another member. All members receive each, so
    /// hundreds that repeat theirs at the usual pace would leave no time for the answers.
    fn give_way(&mut self, input: &Input) {
        match input {
            Input::Timer(Timer::Join) => self.joins_received = 0,
            Input::Message { message: Message { body: Body::Join(_), .. }, .. }
                if self.protocol.waits_for_welcome()
                    && self.joins_received < JOINS_OF_ALL * JOIN_DELAY_MAX =>
            {
                self.joins_received += 1;
                if self.joins_received < JOINS_OF_ALL {
                    return;
                }
                let delay =
                    self.random_part(self.protocol.timeouts().join_every * 2 / JOINS_OF_ALL);
                self.due(Timer::Join).iter_mut().for_each(|due| *due += delay);
            }
            _ => (),
        }
    }

    /// Runs the timers that are due.
    pub fn handle_timeout(&mut self, now: Duration) {
        if self.poll_timeout().is_some_and(|due| now.saturating_sub(due) > self.silence) {
            let _ = self.handle(now, Input::Woke);
        }
        for (position, timer) in Timer::ALL.into_iter().enumerate() {
            let due = self.due.get_mut(position).and_then(|due| due.take_if(|due| *due <= now));
            if due.is_some() {
                // Timers are never refused.
                let _ = self.handle(now, Input::Timer(timer));
            }
        }
    }

    /// The next message to send.
    pub fn poll_message(&mut self) -> Option<(To, Message)> {
        loop {
            let (to, mut message) = self.out.messages.pop_front()?;
            if self.backoff.trim(to, &mut message.body, self.protocol.settings().idle_beat) {
                return Some((to, message));
            }
        }
    }

    /// The next notification for the host.
    pub fn poll_notice(&mut self) -> Option<Notice> {
        self.out.notices.pop_front()
    }

    /// The next record to keep on disk. All that one call leaves belong together.
    pub fn poll_record(&mut self) -> Option<Record> {
        self.out.records.pop_front()
    }

    /// The next delivery for the application. It may leave messages to send.
    pub fn poll_delivery(&mut self, now: Duration) -> Option<Delivery> {
        let delivery = self.protocol.poll_delivery(&mut self.out);
        self.set_timers(now);
        delivery
    }

    /// The time at which a timer is due next.
    #[must_use]
    pub fn poll_timeout(&self) -> Option<Duration> {
        self.due.iter().flatten().min().copied()
    }

    /// The protocol's state.
    #[must_use]
    pub const fn protocol(&self) -> &Protocol {
        &self.protocol
    }

    fn set_timers(&mut self, now: Duration) {
        while let Some((timer, set)) = self.out.timers.pop_front() {
            let due = match set {
                Set::After { least, spread } => Some(now + least + self.random_part(spread)),
                Set::Within(delay) => {
                    let at = now + delay;
                    Some(self.due(timer).map_or(at, |due: Duration| due.min(at)))
                }
                Set::Never => None,
            };
            *self.due(timer) = due;
        }
    }

    fn due(&mut self, timer: Timer) -> &mut Option<Duration> {
        let [trust, progress, election, pause, pace, beat, sweep, view, word, join, want, fetch] =
            &mut self.due;
        match timer {
            Timer::Trust => trust,
            Timer::Progress => progress,
            Timer::Claim => election,
            Timer::Pause => pause,
            Timer::Pace => pace,
            Timer::Beat => beat,
            Timer::Sweep => sweep,
            Timer::View => view,
            Timer::Word => word,
            Timer::Join => join,
            Timer::Want => want,
            Timer::Fetch => fetch,
        }
    }

    /// A random duration below `spread`, by SplitMix64.
    fn random_part(&mut self, spread: Duration) -> Duration {
        self.random = self.random.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut word = self.random;
        word = (word ^ (word >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        word = (word ^ (word >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        word ^= word >> 31;
        let part = (u128::from(word) * spread.as_nanos()) >> 64;
        Duration::from_nanos(u64::try_from(part).unwrap_or(u64::MAX))
    }
}
