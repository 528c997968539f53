//! A [`Protocol`] with its timers: what a host drives.

use alloc::collections::BTreeMap;
use core::time::Duration;

use crate::backoff::Backoff;
use crate::event::{Input, LogEvent, Notice, Reject};
use crate::ids::{Index, MemberId, MemberIncarnation, Packets};
use crate::journal::{Record, Saved};
use crate::message::{Body, Message, To};
use crate::outbox::{Outbox, Set, Timer};
use crate::placement::Profile;
use crate::protocol::Protocol;
use crate::settings::Settings;
use crate::timeouts::RoundTrips;

/// The target number of join requests per retry interval from all waiting members together. Beyond
/// it, each delays its next request.
const JOINS_OF_ALL: u32 = 4;
/// The limit on how long other members' join requests can postpone this member's next one, in retry
/// intervals.
const JOIN_DELAY_MAX: u32 = 16;

/// One member of an ordered group: the consensus state machine with its timers. It does no I/O; the
/// caller feeds it inputs and polls its outputs.
///
/// After each call of a `handle` method, the host empties the `poll` methods, then calls
/// [`handle_timeout`](Self::handle_timeout) once [`poll_timeout`](Self::poll_timeout) has passed.
/// `now` is the time since a moment that the host chose, and never goes backwards.
///
/// ```
/// use core::time::Duration;
/// use spinglass_order::{
///     Incarnation, Input, LogEvent, Member, MemberId, MemberIncarnation, Settings,
/// };
/// use spinglass_order::message::Join;
///
/// // A group of one: its only founder orders its own packets.
/// let own = MemberIncarnation { member: MemberId([1; 16]), incarnation: Incarnation(1) };
/// let mut member = Member::new(own, Settings::lan(), 7);
/// let mut now = Duration::ZERO;
/// member.handle(now, Input::Join(Join { founders: 1, ..Join::default() })).unwrap();
/// member.handle(now, Input::Arrived { sender: own, until: 3 }).unwrap();
/// while !member.protocol().is_sequencer() {
///     now = member.poll_timeout().unwrap();
///     member.handle_timeout(now);
/// }
/// assert!(matches!(member.poll_delivery(now), Some(LogEvent::View(view)) if view.number == 1));
/// assert!(matches!(member.poll_delivery(now), Some(LogEvent::Run { .. })));
/// ```
#[derive(Debug)]
pub struct Member {
    protocol: Protocol,
    out: Outbox,
    /// When each timer is due, in the order of [`Timer::ALL`].
    due: [Option<Duration>; Timer::ALL.len()],
    random: u64,
    /// If a timer fires later than this after its deadline, the process is assumed to have been
    /// suspended.
    silence: Duration,
    /// The number of other members' join requests received since this member's last one, by which
    /// it delays its next.
    joins_received: u32,
    backoff: Backoff,
    /// The last rejected snapshot offer, with its provider and log index. It is retried if the
    /// matching `Welcome` arrives later.
    last_offer: Option<((MemberIncarnation, Index), Input)>,
}

fn offer_of(input: &Input) -> Option<((MemberIncarnation, Index), Input)> {
    let Input::Message { from, message, .. } = input else { return None };
    let Body::Offer { at, .. } = message.body else { return None };
    Some(((*from, at), input.clone()))
}

impl Member {
    /// Creates a member that is in no group yet. `seed` seeds the random jitter of its timers.
    #[must_use]
    pub fn new(own: MemberIncarnation, settings: Settings, seed: u64) -> Self {
        Self::restore(own, settings, seed, Saved::default())
    }

    /// Creates a member from the state saved before a restart. If it is still
    /// [inside](Protocol::is_inside) its group, pass it [`Input::Resume`] next, otherwise
    /// [`Input::Join`].
    #[must_use]
    pub fn restore(own: MemberIncarnation, settings: Settings, seed: u64, saved: Saved) -> Self {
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

    /// Applies one input to the protocol at time `now`, and updates the timers. Collect the outputs
    /// with the `poll_*` methods.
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

    /// If `input` is a `Welcome`, takes the matching snapshot offer that arrived before it. Offers
    /// are multicast, so they can overtake it, and are not repeated for seconds.
    fn take_early_offer(&mut self, input: &Input) -> Option<Input> {
        let Input::Message { from, message, .. } = input else { return None };
        let Body::Welcome(roster) = &message.body else { return None };
        self.last_offer.take_if(|(it, _)| *it == (*from, roster.at.index)).map(|(_, offer)| offer)
    }

    /// Creates the group at once, after an [`Input::Join`] as sole founder. The caller must know by
    /// other means that no group exists yet.
    pub fn found_now(&mut self, now: Duration) {
        self.protocol.found_now(&mut self.out);
        self.set_timers(now);
    }

    /// Makes every entry in the local log deliverable, since some may have committed without this
    /// member knowing. Use it to salvage data when abandoning the group. Afterwards, only poll
    /// deliveries, and acknowledge none of them.
    pub fn salvage(&mut self) {
        self.protocol.salvage();
    }

    /// Records whether a member, possibly this one, has a disk. Once called, this member as leader
    /// also replaces healthy voters: to gain disks first, then to spread over failure domains.
    pub fn set_durable(&mut self, member: MemberId, is_durable: bool) {
        self.protocol.set_durable(member, is_durable);
    }

    /// Sets the profiles of all members, including this one, by which [voters are
    /// chosen](crate::placement). From then on, a member without a profile cannot become a voter,
    /// and the voter set is frozen while any voter lacks one.
    pub fn set_profiles(&mut self, now: Duration, profiles: BTreeMap<MemberId, Profile>) {
        self.protocol.set_profiles(profiles, &mut self.out);
        self.set_timers(now);
    }

    /// Scales the configured timeouts up to cover the measured round trips, and further while they
    /// expire without progress. Running timers are unaffected.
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

    /// A dry run of [`Input::Recall`]: probes the members that have not answered yet, and reports
    /// those that have by [`Notice::Survivors`]. `is_new` discards earlier answers.
    ///
    /// # Errors
    /// This member would refuse a recall.
    pub fn survey(&mut self, is_new: bool) -> Result<(), Reject> {
        self.protocol.survey(is_new, &mut self.out)
    }

    /// Sets whether, in a group with three voters, this leader keeps a failed voter until a
    /// replacement exists. A quorum needs both other voters anyway, and the retained one restores
    /// fault tolerance as soon as it returns.
    pub const fn retain_keepers(&mut self, retains: bool) {
        self.protocol.retain_keepers(retains);
    }

    pub(crate) const fn require_admission(&mut self) {
        self.protocol.require_admission();
    }

    pub(crate) fn admit(&mut self, now: Duration, sender: MemberIncarnation, packets: Packets) {
        self.protocol.admit(sender, packets, &mut self.out);
        self.set_timers(now);
    }

    /// Postpones this member's next join request as other members' requests arrive. They are
    /// multicast, so hundreds of members retrying at full rate would crowd out the answers.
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
                for due in self.due(Timer::Join).iter_mut() {
                    *due += delay;
                }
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

    /// Takes the next record to append to the write-ahead log. The records produced by one input
    /// belong together.
    pub fn poll_record(&mut self) -> Option<Record> {
        self.out.records.pop_front()
    }

    /// Takes the next event to deliver to the application. This may queue outgoing messages, so
    /// call `poll_message` afterwards.
    pub fn poll_delivery(&mut self, now: Duration) -> Option<LogEvent> {
        let delivery = self.protocol.poll_delivery(&mut self.out);
        self.set_timers(now);
        delivery
    }

    /// The time at which a timer is due next.
    #[must_use]
    pub fn poll_timeout(&self) -> Option<Duration> {
        self.due.iter().flatten().min().copied()
    }

    /// The underlying state machine, for inspecting the member's role, view and log position.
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
