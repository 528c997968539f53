//! The load of a measurement: numbered messages by an eager sender, by a steady one, or in batches.
//! Members of other systems (`opponents/member`) contain this file, too, so all get the same load.

use std::future::Future;
use std::io::{self, ErrorKind};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use rustix::time::{
    Itimerspec, TimerfdClockId, TimerfdFlags, TimerfdTimerFlags, Timespec, timerfd_create,
    timerfd_settime,
};
use tokio::net::unix::pipe::Receiver;

use super::payload::{HEADER_BYTES, Header, Kind, first_number};
use super::protocol::{Order, Report};
use super::send_report;
use crate::clock::monotonic_ns;
use crate::statistics::Histogram;

/// The parameters of a run of numbered benchmark messages: count, size, rate and time limit.
#[derive(Debug, Clone, Copy)]
pub struct Emission {
    /// The measurement step that the messages belong to.
    pub step: u32,
    /// The number of messages to publish; fewer are sent if `time` elapses first.
    pub count: u64,
    /// Bytes of each message, header included.
    pub bytes: usize,
    /// The target publishing rate in messages per second; 0 publishes as fast as the system accepts
    /// them.
    pub rate: f64,
    /// The interval between batches of published messages; zero disables batching.
    pub tick: Duration,
    /// The time limit for publishing, after which the sender stops even if messages remain.
    pub time: Duration,
}

impl Emission {
    /// Creates a workload that publishes messages of `bytes` bytes as fast as possible for
    /// `seconds`.
    pub fn eager(step: u32, bytes: usize, seconds: f64) -> Self {
        let time = Duration::try_from_secs_f64(seconds).unwrap_or(Duration::MAX);
        Self { step, count: u64::MAX, bytes, rate: 0.0, tick: Duration::ZERO, time }
    }
}

/// Converts an `Emit` or `Eager` command into the parameters of a publishing run. Returns `None`
/// for other commands.
pub(super) fn emission(order: &Order, step: u32) -> Option<Emission> {
    match *order {
        Order::Emit { count, bytes, rate, tick_us } => {
            let tick = Duration::from_micros(tick_us);
            Some(Emission { step, count, bytes, rate, tick, time: Duration::MAX })
        }
        Order::Eager { bytes, seconds } => Some(Emission::eager(step, bytes, seconds)),
        _ => None,
    }
}

/// The publishing interface of a messaging system under benchmark.
pub trait Publisher: Send + Sync {
    /// Publishes a message, and returns once the system under benchmark has accepted it.
    fn offer(&self, message: Vec<u8>) -> impl Future<Output = Result<()>> + Send;
}

/// The result of a publishing run: the message count and the backpressure delays.
#[derive(Debug, Default)]
pub struct Published {
    /// The number of messages published.
    pub count: u64,
    /// The backpressure delay of each message, from its scheduled time until the system accepted
    /// it. Without a target rate, a message is due once the previous one is accepted.
    pub held: Histogram,
}

impl From<u64> for Published {
    fn from(count: u64) -> Self {
        Self { count, held: Histogram::default() }
    }
}

/// Spawns `publishing` as a task, and reports its result or error to the benchmark controller.
pub fn in_background<P: Into<Published>>(
    publishing: impl Future<Output = Result<P>> + Send + 'static,
) {
    tokio::spawn(async move {
        let began = Instant::now();
        let outcome = publishing.await;
        let seconds = began.elapsed().as_secs_f64();
        let report = match outcome.map(Into::into) {
            Ok(Published { count, held }) => {
                Report::Published { count, seconds, held: held.buckets() }
            }
            Err(error) => Report::Trouble(format!("{error:#}")),
        };
        // If the controller is gone, this process ends soon.
        let _ = send_report(&report);
    });
}

/// Publishes the numbered messages that `emission` describes through each publisher in `by`,
/// round-robin.
///
/// # Errors
/// The system does not take a message.
pub async fn numbered<P: Publisher>(by: &[P], emission: Emission) -> Result<Published> {
    numbered_from(0, by, emission).await
}

/// Like [`numbered`], but encodes the member index `sender` in each message's number.
pub(super) async fn numbered_from<P: Publisher>(
    sender: usize,
    by: &[P],
    emission: Emission,
) -> Result<Published> {
    let content = vec![0x5a; emission.bytes.saturating_sub(HEADER_BYTES)];
    let schedule = Schedule::new(emission.rate * by.len() as f64, emission.tick)?;
    let end_ns = schedule.began_ns.saturating_add(nanoseconds(emission.time));
    let mut published = Published::default();
    // An eager sender reads the clock once per message.
    let mut now_ns = schedule.began_ns;
    for number in (0..emission.count).map(|number| first_number(sender) + number) {
        if now_ns >= end_ns {
            break;
        }
        for publisher in by {
            let (due_ns, sent_ns) = match schedule.may_wait(published.count) {
                true => (schedule.await_turn(published.count).await?, monotonic_ns()),
                false => (now_ns, now_ns),
            };
            let header = Header { kind: Kind::Counted, step: emission.step, number, sent_ns };
            publisher.offer(header.with(&content)).await?;
            now_ns = monotonic_ns();
            published.held.add(now_ns.saturating_sub(due_ns));
            published.count += 1;
        }
    }
    Ok(published)
}

fn nanoseconds(time: Duration) -> u64 {
    u64::try_from(time.as_nanos()).unwrap_or(u64::MAX)
}

/// Paces a sender by giving each message a due time. A late message is sent at once, so the rate
/// holds on average.
#[derive(Debug)]
pub struct Schedule {
    began_ns: u64,
    /// The time between two messages, in nanoseconds; `None` to send as fast as possible.
    interval_ns: Option<f64>,
    tick_ns: f64,
    alarm: Alarm,
}

/// The number of messages after which a sender that never sleeps yields to the runtime, so that the
/// node's task can run.
const YIELD_AFTER: u64 = 1024;

impl Schedule {
    /// Starts a schedule of `rate` messages per second, released in batches every `tick`, as
    /// described at [`Emission`].
    ///
    /// # Errors
    /// The process has no room for one more file.
    pub fn new(rate: f64, tick: Duration) -> Result<Self> {
        Ok(Self {
            began_ns: monotonic_ns(),
            interval_ns: (rate > 0.0).then(|| 1e9 / rate),
            tick_ns: tick.as_nanos() as f64,
            alarm: Alarm::new().context("cannot make a timer")?,
        })
    }

    const fn may_wait(&self, number: u64) -> bool {
        self.interval_ns.is_some() || number.is_multiple_of(YIELD_AFTER)
    }

    /// Waits until message `number` is due, and returns its due time in nanoseconds on the
    /// monotonic clock.
    ///
    /// # Errors
    /// The timer can't be used.
    pub(crate) async fn await_turn(&self, number: u64) -> Result<u64> {
        let pauses = number.is_multiple_of(YIELD_AFTER);
        let Some(interval_ns) = self.interval_ns else {
            if pauses {
                tokio::task::yield_now().await;
            }
            return Ok(monotonic_ns());
        };
        let mut after_ns = interval_ns * number as f64;
        if self.tick_ns > 0.0 {
            after_ns = (after_ns / self.tick_ns).ceil() * self.tick_ns;
        }
        // In range: no run takes centuries.
        let due_ns = self.began_ns + after_ns as u64;
        if due_ns > monotonic_ns() {
            self.alarm.wait_until(due_ns).await.context("cannot use a timer")?;
        } else if pauses {
            tokio::task::yield_now().await;
        }
        Ok(due_ns)
    }
}

/// A kernel timer with a precision of a few microseconds, for pacing messages. Tokio's timers have
/// millisecond precision, which would send each millisecond's messages as a batch.
///
/// It is read like a pipe, from which eight bytes come when it has expired.
#[derive(Debug)]
struct Alarm(Receiver);

impl Alarm {
    fn new() -> io::Result<Self> {
        let flags = TimerfdFlags::NONBLOCK | TimerfdFlags::CLOEXEC;
        let timer = timerfd_create(TimerfdClockId::Monotonic, flags)?;
        Ok(Self(Receiver::from_owned_fd_unchecked(timer)?))
    }

    /// Sleeps until the monotonic clock reaches `at_ns`.
    async fn wait_until(&self, at_ns: u64) -> io::Result<()> {
        const SECOND: u64 = 1_000_000_000;
        let part = |ns: u64| i64::try_from(ns).unwrap_or(i64::MAX);
        let it_value = Timespec { tv_sec: part(at_ns / SECOND), tv_nsec: part(at_ns % SECOND) };
        let it_interval = Timespec { tv_sec: 0, tv_nsec: 0 };
        let once = Itimerspec { it_interval, it_value };
        timerfd_settime(&self.0, TimerfdTimerFlags::ABSTIME, &once)?;
        loop {
            self.0.readable().await?;
            match self.0.try_read(&mut [0; 8]) {
                Err(error) if error.kind() == ErrorKind::WouldBlock => (),
                read => return read.map(drop),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Mutex;

    use super::*;

    /// A mock publisher that accepts each message after a delay and records its header.
    #[derive(Default)]
    struct Taking {
        pause: Duration,
        taken: Mutex<Vec<Header>>,
    }

    impl Publisher for Taking {
        async fn offer(&self, message: Vec<u8>) -> Result<()> {
            if !self.pause.is_zero() {
                tokio::time::sleep(self.pause).await;
            }
            let (header, _) = Header::split(&message).context("a header")?;
            self.taken.lock().unwrap().push(header);
            Ok(())
        }
    }

    const STEADY: Emission = Emission {
        step: 3,
        count: 20,
        bytes: 100,
        rate: 2000.0,
        tick: Duration::ZERO,
        time: Duration::MAX,
    };

    /// Publishes `emission` to the mock publisher. Returns the result, the recorded headers, and
    /// the monotonic time just before the run.
    fn run(taking: Taking, emission: Emission) -> (Published, Vec<Header>, u64) {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        let (taking, before_ns) = ([taking], monotonic_ns());
        let published = runtime.block_on(numbered(&taking, emission)).unwrap();
        let [Taking { taken, .. }] = taking;
        (published, taken.into_inner().unwrap(), before_ns)
    }

    #[test]
    fn a_fixed_rate_load_generator_sends_no_message_ahead_of_schedule() {
        let (published, taken, before_ns) = run(Taking::default(), STEADY);
        assert_eq!((published.count, published.held.count(), taken.len()), (20, 20, 20));
        for (number, header) in (0..).zip(&taken) {
            assert_eq!((header.step, header.number), (3, number));
            assert!(header.sent_ns >= before_ns + number * 500_000, "{number}");
        }
    }

    #[test]
    fn the_load_generator_sends_no_batch_before_its_scheduled_time() {
        let batches = Emission { tick: Duration::from_millis(5), ..STEADY };
        let (_, taken, before_ns) = run(Taking::default(), batches);
        // Ten messages are due in each tick.
        assert!(taken[1].sent_ns >= before_ns + 5_000_000);
        assert!(taken[11].sent_ns >= before_ns + 10_000_000);
    }

    #[test]
    fn an_unpaced_sender_stops_at_its_time_limit_and_reports_backpressure_delay() {
        let slow = Taking { pause: Duration::from_millis(2), ..Taking::default() };
        let (published, taken, _) = run(slow, Emission::eager(3, 100, 0.03));
        assert!((1..=16).contains(&published.count), "{}", published.count);
        assert_eq!(taken.len() as u64, published.count);
        assert!(published.held.quantile_ms(0.0) >= 1.9);
    }
}
