//! Reads one publisher's history into one subscription, until that is live again.

use std::collections::VecDeque;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::multicast::HistoryKind;
use spinglass_core::rules::Action;
use spinglass_core::{Incarnation, MemberId};
use tokio::sync::Notify;

use super::Service;
use super::allowance::{Allowance, Held};
use super::lease::{CALL_PATIENCE, Lease};
use super::pages::{DISK_PATIENCE, Route};
use super::prefetch::Prefetch;
use super::wire::{Call, Clock, Cursor, POSITIONS_MAX, Page, Read as ReadPage, parse_answer};
use crate::alarms::Alarm;
use crate::connection::{CallError, Priority};
use crate::delivery::catch_up::{CatchUp, Need, Out, Pass, Rewind, TRANSIT_TIME};
use crate::delivery::names::Name;
use crate::delivery::past::Topics;
use crate::delivery::queue::{Read, SharedQueue};
use crate::delivery::topics::id_of;
use crate::env::{self, Instant};
use crate::history_log::Listing;
use crate::history_log::record::{Index, Record};
use crate::member_names::Source as NameSource;

/// The pages that one subscription fetches at once, from all its publishers.
const WINDOW_MAX: usize = 32;
/// A page that takes longer halves the window, so that a slow link delivers in small steps.
const PAGE_TIME: Duration = Duration::from_secs(2);
/// A pass that began too late is repeated from this many times further back.
const REWIND_FACTOR: u32 = 8;
/// Failed calls after which a publisher is given up, unless it is known to have missing messages.
const ATTEMPTS_UNOWED: u32 = 4;
/// The pause between failed calls, and between looks at the end of a history, which doubles.
const PAUSE: Range<Duration> = Duration::from_millis(100)..Duration::from_secs(30);
const POLL: Range<Duration> = Duration::from_millis(5)..Duration::from_secs(1);
/// A publisher is given up once its messages have come for this long while no call has reached it.
const ONE_WAY_TIME: Duration = Duration::from_secs(45);
/// A publisher's silence raises an alarm after this time.
const SILENCE_ALARM: Duration = Duration::from_secs(30);
/// A message waits for its predecessor on another topic until this much more is read, or for this
/// long. That one is at most a send queue behind it.
const ORDER_BYTES: usize = 4 << 20;
const ORDER_TIME: Duration = Duration::from_secs(2);

/// The publisher does not answer, or the subscription has ended.
#[derive(Debug)]
struct Abandoned;

enum Stop {
    Abandoned,
    Rewind,
}

impl From<Abandoned> for Stop {
    fn from(_: Abandoned) -> Self {
        Self::Abandoned
    }
}

impl From<Rewind> for Stop {
    fn from(_: Rewind) -> Self {
        Self::Rewind
    }
}

/// The publisher's clock, as one answer has shown it.
#[derive(Debug, Clone)]
struct Reading {
    clock: Clock,
    asked: Instant,
    answered: Instant,
}

struct Reader<'a> {
    service: &'a Service,
    queue: &'a SharedQueue,
    publisher: MemberId,
    topics: Topics,
    lease: &'a Lease,
    activity: Arc<Notify>,
    route: Route,
    has_answered: bool,
    /// When a check began that has not ended, and how far back it reached then.
    checking: Option<(Instant, Duration)>,
    window: usize,
    /// When messages that wait for their predecessors were last released, and the bytes since.
    ordered: (Instant, usize),
}

pub(super) async fn catch_up(service: Arc<Service>, Read { queue, publisher, activity }: Read) {
    let start = queue.with_catch_up(|it, _| (it.topics().clone(), it.reach(publisher)));
    let (Some((topics, reach)), Some(route)) = (start, service.route(publisher).await) else {
        return;
    };
    let counters = &service.shared.history.counters;
    counters.catch_ups.fetch_add(1, Ordering::Relaxed);
    let lease = Lease::new(Arc::clone(&queue), topics.clone(), Cursor::Ago(nanos(reach)));
    let mut reader = Reader {
        service: &service,
        queue: &queue,
        publisher,
        topics,
        lease: &lease,
        activity,
        route,
        has_answered: false,
        checking: None,
        window: 2,
        ordered: (Instant::now(), 0),
    };
    let result = tokio::select! {
        biased;
        () = queue.closed() => Ok(()),
        result = reader.run() => result,
        () = lease.keep(&service, publisher) => Ok(()),
    };
    if result.is_err() {
        counters.catch_ups_abandoned.fetch_add(1, Ordering::Relaxed);
        let unchecked = reader.checking.map(|(began, age)| age.saturating_add(began.elapsed()));
        queue.with_catch_up(|catch_up, stages| {
            stages.with_out(|out| catch_up.give_up(publisher, unchecked, out));
            stages.release(publisher, Duration::ZERO);
        });
    }
    lease.release(&service, publisher).await;
}

fn nanos(time: Duration) -> u64 {
    u64::try_from(time.as_nanos()).unwrap_or(u64::MAX)
}

fn backoff(bounds: &Range<Duration>, attempt: u32) -> Duration {
    (bounds.start * (1 << attempt.min(16))).min(bounds.end)
}

impl Reading {
    /// The bounds of the publisher's index now.
    fn now(&self) -> Range<Index> {
        let after = |since: Instant| self.clock.now.saturating_add(nanos(since.elapsed()));
        after(self.answered)..after(self.asked)
    }

    /// The most that an index may be old.
    fn age_of(&self, index: Index) -> Duration {
        Duration::from_nanos(self.now().end.saturating_sub(index))
    }
}

impl Reader<'_> {
    fn change<T>(&self, act: impl FnOnce(&mut CatchUp, Out<'_>) -> T) -> Result<T, Abandoned> {
        let result = self.queue.with_catch_up(|it, stages| stages.with_out(|out| act(it, out)));
        result.ok_or(Abandoned)
    }

    fn begin_pass(&self, from: Index, floor: Index) -> Result<Pass, Abandoned> {
        let read = self.change(|it, _| it.verified_from(self.publisher, from))?;
        Ok(Pass::new(self.publisher, read, floor))
    }

    async fn run(&mut self) -> Result<(), Abandoned> {
        let (mut reading, _) = self.ask(&Call::Hold(self.lease.hold()), CALL_PATIENCE).await?;
        let (mut pass, mut reach) = (None::<Pass>, TRANSIT_TIME);
        // The index up to which a check must read; `None` until the next listing shows it.
        let (mut target, mut idle_looks) = (Some(0), 0);
        loop {
            let need = self.change(|it, _| it.take_need(self.publisher, &reading.now()))?;
            let Need { from, floor, is_check, reports_forgotten } = need;
            let reports_forgotten =
                reports_forgotten || pass.as_ref().is_some_and(|it| it.reports_forgotten);
            let mut current = match pass.take() {
                Some(pass) if !is_check || pass.read.start <= from => pass,
                _ => self.begin_pass(from, floor)?,
            };
            current.reports_forgotten = reports_forgotten;
            current.is_final |= current.read.start <= floor;
            if is_check {
                let age = reading.age_of(current.read.start);
                (target, self.checking) = (None, Some((Instant::now(), age)));
            }
            let before = current.read.end;
            match self.advance(&mut current, &mut reading, &mut target).await {
                Ok(true) => return Ok(()),
                Ok(false) if current.read.end == before => {
                    // The rest of a message is yet to be sent.
                    env::sleep(backoff(&POLL, idle_looks)).await;
                    idle_looks += 1;
                }
                Ok(false) => idle_looks = 0,
                Err(Stop::Rewind) => {
                    reach = reach.saturating_mul(REWIND_FACTOR);
                    let from = current.read.start.saturating_sub(nanos(reach));
                    let from = from.max(current.rewind_limit(floor));
                    current = Pass::new(self.publisher, from..from, floor);
                    current.reports_forgotten = reports_forgotten;
                }
                Err(Stop::Abandoned) => return Err(Abandoned),
            }
            pass = Some(current);
        }
    }

    /// Lists the next pages and reads them. Returns whether the subscription is live again.
    async fn advance(
        &mut self,
        pass: &mut Pass,
        reading: &mut Reading,
        target: &mut Option<Index>,
    ) -> Result<bool, Stop> {
        let (id, from) = (self.publisher, pass.read.end);
        self.lease.move_to(Cursor::At(from));
        let (mut positions, missing) =
            self.change(|it, _| (it.positions(id, from, reading.age_of(from)), it.missing(id)))?;
        positions.truncate(POSITIONS_MAX);
        let call = Call::List { from, topics: self.topics.clone(), positions };
        let (new, listing) = self.ask(&call, DISK_PATIENCE).await?;
        let Listing { pages, until, end } = listing.ok_or(Abandoned)?;
        *reading = new;
        let goal = *target.get_or_insert(end);
        let mut pages = VecDeque::from(pages);
        if !pages.is_empty() {
            let is_durable = reading.clock.is_durable;
            let kind = if is_durable { HistoryKind::Durable } else { HistoryKind::Temporary };
            self.change(|it, _| it.owe(id, kind))?;
        }
        self.skip_stale(pass, &mut pages, reading)?;
        if self.read_pages(pass, pages, goal, reading).await? {
            return Ok(true);
        }
        self.reach(pass, until, goal)?;
        if until >= end {
            let running: Incarnation = reading.clock.incarnation;
            self.change(|it, out| it.settle(pass, missing, running, out))??;
        }
        Ok(self.try_finish(pass, goal, (until >= end).then_some(reading))?)
    }

    /// Moves a pass past an index.
    fn reach(&mut self, pass: &mut Pass, index: Index, goal: Index) -> Result<(), Abandoned> {
        pass.read.end = pass.read.end.max(index);
        self.lease.move_to(Cursor::At(pass.read.end));
        if pass.read.end >= goal && self.checking.take().is_some() {
            self.change(|it, _| it.await_open(pass))?;
        }
        Ok(())
    }

    /// Goes live if nothing is missing. `end` is the answer that has listed the history's end, if
    /// the pass has come that far.
    fn try_finish(
        &self,
        pass: &Pass,
        goal: Index,
        end: Option<&Reading>,
    ) -> Result<bool, Abandoned> {
        let finish = self.queue.with_catch_up(|catch_up, stages| {
            if let Some(Reading { clock, asked, .. }) = end {
                // No predecessor of these messages is still to come.
                let is_all_sent = clock.unsent.is_zero();
                let age = if is_all_sent { Duration::ZERO } else { asked.elapsed() + clock.unsent };
                stages.release(self.publisher, age);
            }
            let is_complete = pass.read.end >= goal && catch_up.is_complete(self.publisher);
            if is_complete {
                stages.with_out(|out| catch_up.finish(pass, out));
            }
            is_complete
        });
        finish.ok_or(Abandoned)
    }

    /// Leaves out the pages that are older than the subscription's maximum age, but for the last,
    /// which shows the gap.
    fn skip_stale(
        &self,
        pass: &mut Pass,
        pages: &mut VecDeque<Range<Index>>,
        reading: &Reading,
    ) -> Result<(), Abandoned> {
        let Some(age) = self.queue.wanted().age_max else { return Ok(()) };
        let stale = pages.partition_point(|page| reading.age_of(page.end) > age);
        if pages.drain(..stale.saturating_sub(1)).count() > 0 {
            pass.is_final = true;
            if !matches!(self.topics, Topics::One(_)) {
                self.change(|it, out| it.report_unknown(self.publisher, out))?;
            }
        }
        Ok(())
    }

    /// Returns whether the subscription has gone live before the last page.
    async fn read_pages(
        &mut self,
        pass: &mut Pass,
        mut pages: VecDeque<Range<Index>>,
        goal: Index,
        reading: &Reading,
    ) -> Result<bool, Stop> {
        let (service, publisher, mut fetching) = (self.service, self.publisher, Prefetch::new());
        let (mut allowance, mut page_bytes) = (Allowance::of(self.queue), 0);
        while let Some(next) = pages.front().cloned() {
            self.reach(pass, next.start, goal)?;
            let held = Held { open: pass.open_bytes(), ahead: fetching.len() * page_bytes };
            fetching.during(allowance.wait_for_room(self.queue, held)).await.ok_or(Abandoned)?;
            let share = WINDOW_MAX / self.change(|it, _| it.behind())?.max(1);
            let share = share.min(allowance.window());
            for page in pages.iter().take(self.window.min(share).max(1)).skip(fetching.len()) {
                fetching.push(service.fetch(publisher, self.route, self.read_of(page)));
            }
            let began = Instant::now();
            let page = match fetching.next().await {
                Some(Ok(page)) => page,
                _ => {
                    (fetching, self.window) = (Prefetch::new(), 1);
                    self.refetch(&next).await?
                }
            };
            page_bytes = page.bytes();
            let is_slow = began.elapsed() > PAGE_TIME;
            self.window =
                if is_slow { self.window / 2 } else { self.window + 1 }.clamp(1, WINDOW_MAX);
            let age_max = self.queue.wanted().age_max.map_or(u64::MAX, nanos);
            pass.stale_until = reading.now().end.saturating_sub(age_max);
            self.push_page(pass, &page).await?;
            pages.pop_front();
            self.reach(pass, next.end, goal)?;
            if !pages.is_empty() && self.try_finish(pass, goal, None)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn read_of(&self, page: &Range<Index>) -> ReadPage {
        let is_signed = self.route != Route::Near;
        ReadPage { page: page.clone(), topics: self.topics.clone(), is_signed }
    }

    /// Fetches a page from the publisher itself, for as long as that is waited for.
    async fn refetch(&mut self, page: &Range<Index>) -> Result<Page, Abandoned> {
        let (answer, _) = self.call(&Call::Read(self.read_of(page)), DISK_PATIENCE).await?;
        if matches!(self.route, Route::Relay(_)) {
            self.route = Route::Far;
        }
        Page::parse(&answer).map_err(|_| Abandoned)
    }

    async fn push_page(&mut self, pass: &mut Pass, page: &Page) -> Result<(), Stop> {
        let bodies = page.bodies().map_err(|_| Abandoned)?;
        let records = self.allowed(&bodies).await?;
        self.change(|catch_up, out| {
            for (record, name) in records {
                catch_up.push_record(pass, record, name.as_ref(), out)?;
            }
            Ok::<_, Rewind>(())
        })??;
        let (since, bytes) = (self.ordered.0.elapsed(), self.ordered.1 + page.bytes());
        self.ordered.1 = bytes;
        if bytes >= ORDER_BYTES || since >= ORDER_TIME {
            self.queue.release(self.publisher, since + Duration::from_nanos(1));
            self.ordered = (Instant::now(), 0);
        }
        Ok(())
    }

    /// The records that belong to the subscription and that the rules allow, with their names.
    async fn allowed<'b>(
        &self,
        bodies: &'b [Bytes],
    ) -> Result<Vec<(Record<'b>, Option<Name>)>, Abandoned> {
        let shared = &self.service.shared;
        let mut records = Vec::<(Record<'_>, Option<Name>)>::new();
        for body in bodies {
            let record = Record::parse(body).map_err(|_| Abandoned)?;
            let Some((topic, text)) = record.topic() else {
                records.push((record, None));
                continue;
            };
            let last = records.last().and_then(|(_, name)| name.clone());
            let name = last
                .filter(|it| it.topic() == topic.plain() && **it.text() == *text)
                .or_else(|| {
                    let is_valid = id_of(text) == topic.plain()
                        && self.topics.contains(topic, text)
                        && shared.may_subscribe(text);
                    is_valid.then(|| shared.names.known(topic.plain(), &text.into()))
                });
            records.extend(name.map(|name| (record, Some(name))));
        }
        if shared.rules.revision() > 0 {
            let publisher = self.publisher;
            let names: Vec<_> = records.iter().map(|(_, name)| name.clone()).collect();
            let allowed = shared.inspect(move |node| {
                let allows = |name: &Name| node.allows(publisher, &Action::Publish(name.text()));
                names
                    .iter()
                    .map(|it| it.as_ref().map_or(Some(true), allows))
                    .collect::<Option<Vec<_>>>()
            });
            let mut allowed = allowed.await.flatten().ok_or(Abandoned)?.into_iter();
            records.retain(|_| allowed.next() == Some(true));
        }
        Ok(records)
    }

    async fn ask(
        &mut self,
        call: &Call,
        patience: Duration,
    ) -> Result<(Reading, Option<Listing>), Abandoned> {
        let (answer, asked) = self.call(call, patience).await?;
        let (clock, listing) = parse_answer(&answer).map_err(|_| Abandoned)?;
        if !clock.name.is_empty() {
            self.service.shared.member_names.learn(
                self.publisher,
                &clock.name,
                NameSource::Indirect,
            );
        }
        Ok((Reading { clock, asked, answered: Instant::now() }, listing))
    }

    /// Calls the publisher until it answers, and also returns when that call was made. An outage
    /// looks like a crash, and a crash may end in a restart, but a gap is final.
    async fn call(
        &mut self,
        call: &Call,
        patience: Duration,
    ) -> Result<(Bytes, Instant), Abandoned> {
        let (shared, id) = (&self.service.shared, self.publisher);
        let longest = self.queue.wanted().age_max.unwrap_or(Duration::MAX);
        let longest = longest.min(shared.history.limits().age);
        let (began, mut one_way, mut _alarm) = (Instant::now(), Duration::ZERO, None);
        let mut arrivals = self.change(|it, _| it.waiting(id))?.ok_or(Abandoned)?.arrivals;
        for attempt in 0.. {
            let asked = Instant::now();
            match self.service.call(id, call, Priority::Normal, patience).await {
                // It is busy, or unsure of this member's certificate.
                Ok(answer) if answer.is_empty() => self.lease.set_connected(true),
                Ok(answer) => {
                    self.has_answered = true;
                    self.lease.set_connected(true);
                    return Ok((answer, asked));
                }
                Err(CallError::Refused)
                    if !self.has_answered && !self.change(|it, _| it.has_history(id))? =>
                {
                    self.change(|it, _| it.note_no_history(id))?;
                    break;
                }
                Err(error) => self.lease.set_connected(error == CallError::Refused),
            }
            let waiting = self.change(|it, _| it.waiting(id))?.ok_or(Abandoned)?;
            let has_closed =
                shared.inspect(move |node| node.has_closed(id)).await.ok_or(Abandoned)?;
            if (has_closed || waiting.has_closed) && !(waiting.is_durable && waiting.is_owed)
                || !waiting.is_owed && attempt >= ATTEMPTS_UNOWED
                || began.elapsed() >= longest
                || one_way >= ONE_WAY_TIME
            {
                break;
            }
            if !waiting.is_owed && !self.has_answered {
                self.queue.with_catch_up(|catch_up, stages| {
                    if stages.with_out(|out| catch_up.stop_holding(id, out)) {
                        stages.release(id, Duration::ZERO);
                    }
                });
            } else if _alarm.is_none() && began.elapsed() >= SILENCE_ALARM {
                _alarm = Some(shared.alarms.hold(silence_alarm(id)));
            }
            env::sleep(PAUSE.start).await;
            let pause = backoff(&PAUSE, attempt).min(longest.saturating_sub(began.elapsed()));
            if env::timeout(pause, self.activity.notified()).await.is_some() {
                shared.connections.reconnect(id);
            }
            if std::mem::replace(&mut arrivals, waiting.arrivals) < waiting.arrivals {
                one_way += asked.elapsed().min(ONE_WAY_TIME / 16);
            }
        }
        Err(Abandoned)
    }
}

fn silence_alarm(publisher: MemberId) -> Alarm {
    let says = format!("a subscriber here lacks messages of {publisher}, which does not answer");
    let advice = "start that member or restore its link. Its later messages wait for it, at most \
                  for --history-age, and a subscription with --max-age waits less";
    Alarm::new("history_silent", says, advice)
}
