//! Subscriptions at the remote site, while a publisher in the data centre sends numbered messages.

use std::ops::Range;
use std::time::Duration;

use spinglass::env::simulated::time;
use spinglass::env::{sleep, timeout};
use spinglass::{Event, Loss, Node, Pattern, Subscription, Wanted};
use spinglass_testbed::seeds;

use super::{Link, REMOTE, SEED, builder, simulation_with, spawn};

const S: Duration = Duration::from_secs(1);
/// The publisher sends one message in each step, from this time on.
const START: Duration = Duration::from_secs(20);
const STEP: Duration = Duration::from_millis(50);
const MESSAGES: u32 = 1000;

/// Names the topic of each message.
type Topics = fn(u32) -> String;

const ONE: Topics = |_| "orders/all".into();
const TWO: Topics = |number| format!("orders/{}", number % 5 / 3);
const EACH: Topics = |number| format!("orders/{}/{}", number / 2, number % 2);

#[derive(Debug, Clone)]
struct Scenario {
    topics: Topics,
    /// The number of messages that are published at once.
    burst: u32,
    history_bytes: usize,
    loss: f64,
    /// The machine that is cut off, and the seconds in which it is.
    cut: Option<(usize, Range<u32>)>,
}

const CALM: Scenario =
    Scenario { topics: ONE, burst: 1, history_bytes: 32 << 20, loss: 0.0, cut: None };

#[derive(Debug, Default)]
struct Received {
    numbers: Vec<u32>,
    losses: Vec<Loss>,
    /// The longest time from a message's publication to its arrival.
    delay_max: Duration,
}

async fn until(at: Duration) {
    sleep(at.saturating_sub(time())).await;
}

/// Subscribes at a second of the run.
async fn subscribe(node: &Node, at: u32, filter: &str, wanted: Wanted) -> Subscription {
    until(at * S).await;
    match Pattern::has_wildcards(filter) {
        true => node.groups(filter).unwrap().subscribe_to(wanted),
        false => node.topic(filter).subscribe_to(wanted),
    }
}

async fn receive(node: &Node, at: u32, filter: &str, wanted: Wanted) -> Received {
    read(node, &mut subscribe(node, at, filter, wanted).await).await
}

/// Reads until nothing more comes.
async fn read(node: &Node, events: &mut Subscription) -> Received {
    let mut received = Received::default();
    while let Some(Some(event)) = timeout(45 * S, events.next()).await {
        received.losses.extend(node.loss(&event));
        let Event::Message(message) = event else { continue };
        assert!(message.headers.is_empty(), "{message:?}");
        let number = u32::from_le_bytes(message.payload[..].try_into().unwrap());
        received.numbers.push(number);
        received.delay_max = received.delay_max.max(time().saturating_sub(START + STEP * number));
    }
    received
}

impl Scenario {
    /// Runs `subscriber` on a machine, which may be the publisher's.
    fn run<T: 'static>(
        &self,
        (seed, machine): (u64, usize),
        subscriber: impl AsyncFnOnce(&Node) -> T + 'static,
    ) -> T {
        let Self { topics, burst, history_bytes, loss, cut } = self.clone();
        let link = Link { round_trip: Duration::from_millis(40), loss, ..Link::default() };
        let cut_off = link.cut_off.clone();
        simulation_with(seed, 4, &link).block_on(async move {
            let (mut subscriber, mut result) = (Some(subscriber), Vec::new());
            for number in 0..4 {
                let subscriber = subscriber.take_if(|_| number == machine);
                let (done, receiver) = tokio::sync::oneshot::channel();
                if subscriber.is_some() {
                    result.push(receiver);
                }
                drop(spawn(number, async move {
                    let node =
                        builder(number).history_bytes_max(history_bytes).start().await.unwrap();
                    let publish = async {
                        for message in (0..MESSAGES * burst).filter(|_| number == SEED) {
                            until(START + STEP * (message / burst)).await;
                            let payload = message.to_le_bytes().to_vec();
                            node.topic(&topics(message)).publish(payload).await.unwrap();
                        }
                    };
                    let subscribe = async {
                        if let Some(subscriber) = subscriber {
                            drop(done.send(subscriber(&node).await));
                        }
                    };
                    tokio::join!(publish, subscribe, std::future::pending::<()>());
                }));
            }
            if let Some((machine, seconds)) = cut {
                until(seconds.start * S).await;
                cut_off.set(Some(machine));
                until(seconds.end * S).await;
                cut_off.set(None);
            }
            result.remove(0).await.unwrap()
        })
    }
}

impl Received {
    /// Asserts that all messages came in order, from one published within `first`.
    #[track_caller]
    fn assert_complete(&self, first: Range<Duration>, end: u32, what: &dyn std::fmt::Debug) {
        let start = *self.numbers.first().unwrap_or_else(|| panic!("{what:?}: {self:?}"));
        let wrong = self.numbers.iter().zip(start..).find(|(got, expected)| *got != expected);
        assert_eq!((wrong, &self.losses), (None, &Vec::new()), "{what:?}");
        assert_eq!(self.numbers.last(), Some(&(end - 1)), "{what:?}");
        assert!(first.contains(&(START + STEP * start)), "{what:?} begins with {start}");
    }
}

/// The times at which the first message for a subscription from this second on may be published.
fn shortly_before(second: u32) -> Range<Duration> {
    second * S - S / 2..second * S + STEP
}

#[test]
fn a_whole_level_keeps_its_publishers_order_under_loss_and_across_an_outage() {
    for (topics, burst) in [(TWO, 1), (EACH, 1), (TWO, 20)] {
        for (cut, loss) in [(None, 0.05), (Some(REMOTE), 0.05), (Some(SEED), 0.05)] {
            let cut = cut.map(|machine| (machine, 30..50));
            for seed in seeds(0..1) {
                let scenario = Scenario { topics, burst, loss, cut: cut.clone(), ..CALM };
                let read = async |node: &Node| receive(node, 10, "orders/#", Wanted::live()).await;
                let (got, what) =
                    (scenario.run((seed, REMOTE), read), (seed, topics(9), burst, &cut));
                got.assert_complete(shortly_before(20), MESSAGES * burst, &what);
            }
        }
    }
}

#[test]
fn a_subscription_begins_when_it_is_made() {
    for (topics, filter) in [(ONE, "orders/all"), (TWO, "orders/#"), (EACH, "orders/#")] {
        for seed in seeds(0..1) {
            for machine in [REMOTE, 2] {
                let read = async |node: &Node| receive(node, 40, filter, Wanted::live()).await;
                let got = Scenario { topics, ..CALM }.run((seed, machine), read);
                got.assert_complete(shortly_before(40), MESSAGES, &(seed, machine, topics(9)));
            }
        }
    }
}

#[test]
fn a_subscription_reads_the_past_once_and_in_order_without_disturbing_another() {
    for (topics, filter) in [(ONE, "orders/all"), (TWO, "orders/#"), (EACH, "orders/#")] {
        for seed in seeds(0..1) {
            for machine in [REMOTE, SEED] {
                let read = async |node: &Node| {
                    let wanted = || Wanted::live().with_own();
                    tokio::join!(
                        receive(node, 10, filter, wanted()),
                        receive(node, 50, filter, wanted().since(20 * S)),
                        // The publisher has been quiet for longer than others keep its packets.
                        receive(node, 100, filter, wanted().since(60 * S)),
                    )
                };
                let scenario = Scenario { topics, loss: 0.02, ..CALM };
                let ((live, during, after), what) =
                    (scenario.run((seed, machine), read), (seed, machine, topics(9)));
                live.assert_complete(shortly_before(20), MESSAGES, &what);
                during.assert_complete(shortly_before(30), MESSAGES, &what);
                after.assert_complete(shortly_before(40), MESSAGES, &what);
            }
        }
    }
}

/// The subscriber's agent starts in an outage, and searches for publishers in vain.
#[test]
fn a_subscription_reads_the_past_of_a_publisher_that_is_out_of_reach_at_first() {
    for (topics, filter) in [(ONE, "orders/all"), (EACH, "orders/#")] {
        for end in [65, 100] {
            let scenario = Scenario { topics, cut: Some((REMOTE, 0..end)), ..CALM };
            let late = async move |node: &Node| {
                let mut events = subscribe(node, 30, filter, Wanted::live().since(60 * S)).await;
                until(end * S).await;
                read(node, &mut events).await
            };
            scenario.run((1, REMOTE), late).assert_complete(shortly_before(20), MESSAGES, &end);
        }
    }
}

#[test]
fn an_outage_interrupts_the_reading_of_the_past_without_a_loss() {
    let scenario = Scenario { burst: 200, cut: Some((REMOTE, 73..170)), ..CALM };
    let slow = async |node: &Node| {
        let mut events = subscribe(node, 71, "orders/all", Wanted::live().since(60 * S)).await;
        let (mut count, mut losses) = (0, 0);
        until(75 * S).await;
        while let Some(Some(event)) = timeout(120 * S, events.next()).await {
            count += u32::from(matches!(event, Event::Message(_)));
            losses += u32::from(node.loss(&event).is_some());
        }
        (count, losses)
    };
    assert_eq!(scenario.run((1, REMOTE), slow), (200 * MESSAGES, 0));
}

#[test]
fn a_subscription_made_in_an_outage_is_complete_and_skips_part_of_anothers_catch_up() {
    let topics: Topics = |number| format!("orders/{}", number % 40);
    let scenario = Scenario { topics, cut: Some((REMOTE, 30..55)), ..CALM };
    let both = async |node: &Node| {
        let from = |second| receive(node, second, "orders/#", Wanted::live());
        tokio::join!(from(10), from(50))
    };
    let mut older = [0, 1, 2, 3, 4, 5, 6, 7, 8].map(|seed| {
        let (old, mut new) = scenario.run((seed, REMOTE), both);
        let older = new.numbers.extract_if(.., |it| START + STEP * *it < 50 * S - S / 2).count();
        old.assert_complete(shortly_before(20), MESSAGES, &"the old one");
        new.assert_complete(shortly_before(50), MESSAGES, &"the new one");
        older
    });
    // The age of a packet is unknown if it comes before its publisher's list, as some do.
    older.sort_unstable();
    assert!(older[4] < 300, "{older:?} of the 400 older messages");
}

#[test]
fn a_catch_up_of_more_messages_than_a_queue_holds_loses_none() {
    let scenario = Scenario { burst: 400, cut: Some((2, 25..55)), ..CALM };
    let read = async |node: &Node| {
        let mut events = subscribe(node, 10, "orders/all", Wanted::live()).await;
        let (mut batch, mut count) = (Vec::new(), 0);
        while timeout(45 * S, events.next_batch(&mut batch)).await.is_some() {
            count += batch.drain(..).filter(|it| matches!(it, Event::Message(_))).count();
            sleep(S / 2).await;
        }
        count
    };
    assert_eq!(scenario.run((1, 2), read), 400 * MESSAGES as usize);
}

#[test]
fn a_past_beyond_the_history_has_a_gap() {
    let read =
        async |node: &Node| receive(node, 60, "orders/all", Wanted::live().since(60 * S)).await;
    let mut got = Scenario { history_bytes: 64 << 10, ..CALM }.run((1, REMOTE), read);
    let lost = u64::from(MESSAGES) - got.numbers.len() as u64;
    assert_eq!(got.losses.drain(..).map(|it| it.messages).collect::<Vec<_>>(), [Some(lost)]);
    // The first messages, from before the topic was busy, are kept with those of quiet topics.
    let kept = got.numbers.iter().zip(0..).take_while(|(got, expected)| *got == expected).count();
    got.numbers.drain(..kept);
    got.assert_complete(25 * S..60 * S, MESSAGES, &"after the gap");
}

#[test]
fn a_gap_names_its_topic_and_publisher_and_counts_its_messages() {
    for (history_bytes, machine) in [(32 << 10, 2), (32 << 10, REMOTE)] {
        for seed in seeds(0..1) {
            let scenario =
                Scenario { burst: 7, history_bytes, cut: Some((machine, 30..45)), ..CALM };
            let read = async |node: &Node| receive(node, 10, "orders/all", Wanted::live()).await;
            let Received { numbers, losses, .. } = scenario.run((seed, machine), read);
            let counted: Option<u64> = losses.iter().map(|loss| loss.messages).sum();
            let missing = u64::from(7 * MESSAGES) - numbers.len() as u64;
            assert!(
                missing > 0 && counted == Some(missing),
                "{seed}, {scenario:?}: {missing}, {losses:?}"
            );
            for loss in losses {
                assert_eq!(loss.topic.as_deref(), Some("orders/all"));
                assert_eq!(loss.publisher_name.as_deref(), Some("a1"));
            }
        }
    }
}

#[test]
fn a_maximum_age_replaces_delayed_messages_by_a_gap_also_beside_a_patient_subscription() {
    for (topics, filter) in [(ONE, "orders/all"), (EACH, "orders/#")] {
        for seed in seeds(0..1) {
            let scenario = Scenario { topics, cut: Some((REMOTE, 30..60)), ..CALM };
            let fresh = async move |node: &Node| {
                receive(node, 10, filter, Wanted::live().max_age(2 * S)).await
            };
            let both = async move |node: &Node| {
                tokio::join!(fresh(node), receive(node, 10, filter, Wanted::live()))
            };
            let (beside, patient) = scenario.run((seed, REMOTE), both);
            patient.assert_complete(shortly_before(20), MESSAGES, &(seed, filter));
            for got in [scenario.run((seed, REMOTE), fresh), beside] {
                let what = (seed, filter, got.numbers.len(), got.delay_max);
                assert!(got.delay_max < 3 * S && got.numbers.is_sorted(), "{what:?}");
                assert!(got.numbers.len() > 350 && !got.losses.is_empty(), "{what:?}");
            }
        }
    }
}

#[test]
fn a_removed_agent_raises_an_alarm_until_it_is_back() {
    let scenario = Scenario { cut: Some((3, 30..50)), ..CALM };
    let alarms = scenario.run((1, 3), async |node: &Node| {
        let mut alarms = Vec::new();
        for second in 25..150 {
            until(second * S).await;
            alarms.push(node.alarms().iter().any(|alarm| alarm.kind == "removed"));
        }
        alarms.dedup();
        alarms
    });
    assert_eq!(alarms, [false, true, false]);
}
