//! The guarantee of topics: a subscriber that keeps reading gets every message, once and in order.

mod bounds;
mod crashes;
mod outages;
mod restarts;
mod slow_readers;
mod temporary;

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use spinglass::env::simulated::disk::Disk;
use spinglass::env::simulated::{self, Process, Simulation, time};
use spinglass::env::sleep;
use spinglass::{
    Builder, Durability, Event, GroupKeys, Message, Node, PORT, SigningKey, StreamId, SyncError,
    Wanted,
};
use tokio::sync::oneshot;

use crate::dice;
use crate::links::{Links, NarrowLink, SharedLinks, within};
use crate::network::ip_of;

const S: Duration = Duration::from_secs(1);
const STEP: Duration = Duration::from_millis(100);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Topics {
    One,
    /// Each message has a topic of its own.
    Fresh,
}

#[derive(Debug, Clone, Copy)]
struct Setup {
    seed: u64,
    machines: usize,
    /// The machines in each region.
    region: usize,
    topics: Topics,
    message_bytes: usize,
    history_bytes: usize,
    history_age: Duration,
    is_durable: bool,
    /// A machine that has no state file although the others do.
    temporary: Option<usize>,
    /// The size of a subscription's queue.
    queue_bytes: usize,
}

impl Setup {
    const fn new(machines: usize, region: usize) -> Self {
        Self {
            seed: 1,
            machines,
            region,
            topics: Topics::One,
            message_bytes: 40,
            history_bytes: 64 << 20,
            history_age: Duration::from_secs(900),
            is_durable: true,
            temporary: None,
            queue_bytes: 64 << 20,
        }
    }

    fn builder(&self, machine: usize) -> Builder {
        let address = |machine| SocketAddr::from((ip_of(machine), PORT));
        let builder = Node::builder()
            .name(format!("a{machine}"))
            .region(format!("/site{}", machine / self.region))
            .group_key(GroupKeys::from_key([7; 32]))
            .signing_key(SigningKey::from_seed([machine as u8 + 1; 32]))
            .history_bytes_max(self.history_bytes)
            .history_age_max(self.history_age)
            .subscription_limits(1 << 17, self.queue_bytes)
            .seeds([address(0), address(1)])
            .bind(address(machine));
        let has_state = self.is_durable && self.temporary != Some(machine);
        if has_state { builder.state_file("/simulated/state") } else { builder }
    }

    fn run(self, test: impl AsyncFnOnce(&mut Fleet) + 'static) {
        println!("{self:?}");
        let (simulation, links) = (Simulation::new(self.seed), SharedLinks::default());
        dice::reseed(self.seed);
        simulation.set_network(links.clone());
        for machine in 0..self.machines {
            simulation.add_machine(machine, ip_of(machine), 0);
        }
        simulation.block_on(async move {
            let (running, inboxes) = (BTreeMap::new(), BTreeMap::new());
            let mut fleet =
                Fleet { setup: self, links: links.0, running, inboxes, sent: Vec::new() };
            for machine in 0..self.machines {
                fleet.start(machine).await;
            }
            test(&mut fleet).await;
        });
    }
}

/// The events that one subscription has read.
#[derive(Debug, Default)]
struct Inbox {
    numbers: RefCell<Vec<u32>>,
    last_of_stream: RefCell<BTreeMap<StreamId, u32>>,
    /// The number of messages in each gap, if it says that.
    gaps: RefCell<Vec<Option<u64>>>,
    /// The time that the program takes for a message.
    work: Cell<Duration>,
    is_paused: Cell<bool>,
}

impl Inbox {
    fn add(&self, message: &Message) {
        let number = u32::from_le_bytes(*message.payload.first_chunk().unwrap());
        let is_whole = message.payload[4..].iter().all(|it| *it == number as u8);
        assert!(is_whole, "message {number} has another one's bytes");
        let before = self.last_of_stream.borrow_mut().insert(message.stream, number);
        assert!(before < Some(number), "{number} comes after {before:?}");
        self.numbers.borrow_mut().push(number);
    }
}

struct Fleet {
    setup: Setup,
    links: Rc<RefCell<Links>>,
    running: BTreeMap<usize, (Process, Arc<Node>)>,
    inboxes: BTreeMap<usize, Rc<Inbox>>,
    /// The publisher of each message so far.
    sent: Vec<usize>,
}

impl Fleet {
    async fn start(&mut self, machine: usize) {
        let process = Process::start(machine, Duration::ZERO, 1.0);
        let node = within(process, self.setup.builder(machine).start()).await.unwrap().unwrap();
        self.running.insert(machine, (process, Arc::new(node)));
    }

    fn kill(&mut self, machine: usize) {
        self.running.remove(&machine).unwrap().0.kill();
    }

    fn power_off(&mut self, machine: usize) {
        self.with_disk(machine, Disk::power_off);
        self.kill(machine);
    }

    fn with_disk<T>(&self, machine: usize, work: impl FnOnce(&mut Disk) -> T) -> T {
        self.running[&machine].0.enter(|| simulated::with_disk(work))
    }

    fn spawn<T: 'static>(
        &self,
        machine: usize,
        work: impl AsyncFnOnce(&Node) -> T + 'static,
    ) -> oneshot::Receiver<T> {
        let (process, node) = self.running[&machine].clone();
        within(process, async move { work(&node).await })
    }

    async fn on<T: 'static>(
        &self,
        machine: usize,
        work: impl AsyncFnOnce(&Node) -> T + 'static,
    ) -> T {
        self.spawn(machine, work).await.unwrap()
    }

    fn begin_reading(&mut self, machine: usize, wanted: Wanted) {
        let (inbox, topics) = (Rc::new(Inbox::default()), self.setup.topics);
        self.inboxes.insert(machine, Rc::clone(&inbox));
        drop(self.spawn(machine, async move |node| {
            let mut events = match topics {
                Topics::One => node.topic("orders").subscribe_to(wanted),
                Topics::Fresh => node.groups("orders/#").unwrap().subscribe_to(wanted),
            };
            while let Some(event) = events.next().await {
                if let Some(loss) = node.loss(&event) {
                    inbox.gaps.borrow_mut().push(loss.messages);
                }
                let Event::Message(message) = event else { continue };
                inbox.add(&message);
                if !inbox.work.get().is_zero() {
                    sleep(inbox.work.get()).await;
                }
                while inbox.is_paused.get() {
                    sleep(STEP).await;
                }
            }
        }));
    }

    /// Subscribes machines to all messages, and waits until that is known.
    async fn subscribe(&mut self, machines: impl IntoIterator<Item = usize>) {
        for machine in machines {
            self.begin_reading(machine, Wanted::live());
        }
        sleep(15 * S).await;
    }

    /// Publishes as fast as the publisher takes the messages.
    async fn burst(&mut self, publisher: usize, count: usize) {
        let (Setup { topics, message_bytes, .. }, first) = (self.setup, self.sent.len());
        self.sent.extend(std::iter::repeat_n(publisher, count));
        let publish = async move |node: &Node| {
            for number in first..first + count {
                let mut payload = (number as u32).to_le_bytes().to_vec();
                payload.resize(message_bytes, number as u8);
                let topic = match topics {
                    Topics::One => "orders".into(),
                    Topics::Fresh => format!("orders/{number}"),
                };
                node.topic(&topic).publish(payload).await.unwrap();
            }
        };
        self.on(publisher, publish).await;
    }

    /// Lets each of `publishers` send ten messages a second.
    async fn talk(&mut self, publishers: &[usize], time: Duration) {
        for _ in 0..time.as_millis() / STEP.as_millis() {
            for publisher in publishers {
                self.burst(*publisher, 1).await;
            }
            sleep(STEP).await;
        }
    }

    async fn confirm(&self, publisher: usize, durability: Durability) -> Result<(), SyncError> {
        self.on(publisher, async move |node| node.topic("orders").confirm(durability).await).await
    }

    fn cut_off(&self, machines: &[usize]) {
        self.links.borrow_mut().cut_off = machines.iter().copied().collect();
    }

    fn heal(&self) {
        self.cut_off(&[]);
    }

    /// The messages of others that a machine lacks.
    fn missing(&self, machine: usize) -> Vec<u32> {
        let mut got = self.inboxes[&machine].numbers.borrow().clone();
        got.sort_unstable();
        assert!(got.windows(2).all(|it| it[0] < it[1]), "{machine} got a message twice");
        let owed = (0..).zip(&self.sent).filter(|(_, publisher)| **publisher != machine);
        owed.map(|(number, _)| number).filter(|it| got.binary_search(it).is_err()).collect()
    }

    fn gaps(&self, machine: usize) -> Vec<Option<u64>> {
        self.inboxes[&machine].gaps.borrow().clone()
    }

    /// Waits until machines have all messages, without a gap, and returns how long that took. It
    /// gives up after a minute without progress.
    async fn complete(&self, machines: &[usize]) -> Duration {
        let lacking = || machines.iter().map(|it| self.missing(*it).len()).sum::<usize>();
        let (began, mut progressed, mut least) = (time(), time(), lacking());
        while least > 0 && time() < progressed + 60 * S {
            sleep(STEP).await;
            let left = lacking();
            if left < least {
                (progressed, least) = (time(), left);
            }
        }
        for machine in machines {
            let (missing, gaps) = (self.missing(*machine), self.gaps(*machine));
            let (count, first) = (missing.len(), missing.first());
            assert!(
                count == 0 && gaps.is_empty(),
                "{machine} lacks {count} from {first:?}: {gaps:?}"
            );
        }
        time() - began
    }

    /// The number of times that a machine has read a history.
    async fn catch_ups(&self, machine: usize) -> u64 {
        self.on(machine, async |node| node.limit_stats().await.history_calls).await
    }

    async fn has_alarm(&self, machine: usize, kind: &'static str) -> bool {
        self.on(machine, async move |node| node.alarms().iter().any(|it| it.kind == kind)).await
    }
}
