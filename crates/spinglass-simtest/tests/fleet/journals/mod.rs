//! The guarantees of journals: every acknowledged message is read, an offset names the same message
//! everywhere, and no cursor falls.

mod damage;
mod failures;
mod operations;
mod random;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use spinglass::env::simulated::disk::Disk;
use spinglass::env::simulated::{self, Process, Simulation, time};
use spinglass::env::{self, sleep, timeout};
use spinglass::{
    GroupKeys, HolderState, Journal, JournalEvent, JournalStart, JournalStatus, Node, PORT,
    SigningKey, Store, StoreOptions, VotingRole,
};
use tokio::sync::oneshot;

use crate::dice;
use crate::links::{Links, SharedLinks, within};
use crate::network::ip_of;

const S: Duration = Duration::from_secs(1);
/// A fleet without faults does anything within this time.
const PATIENCE: Duration = Duration::from_secs(300);
const LEVEL: &str = "sales";
const ALL: &str = "sales/#";

/// The servers come first. The other machines are clients of the store.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Setup {
    pub(crate) seed: u64,
    pub(crate) servers: usize,
    pub(crate) clients: usize,
    /// Whether each client has a region of its own.
    pub(crate) has_sites: bool,
    pub(crate) message_bytes: usize,
    /// The size and the age of each member's history, if not the defaults.
    pub(crate) history: Option<(usize, Duration)>,
}

impl Setup {
    pub(crate) const fn new(servers: usize, clients: usize) -> Self {
        Self { seed: 1, servers, clients, has_sites: false, message_bytes: 40, history: None }
    }

    pub(crate) fn run(self, test: impl AsyncFnOnce(&mut Fleet) + 'static) {
        println!("{self:?}");
        let _log = std::env::var_os("LOG").map(|_| crate::log::start());
        let (simulation, links) = (Simulation::new(self.seed), SharedLinks::default());
        dice::reseed(self.seed);
        simulation.set_network(links.clone());
        let machines = self.servers + self.clients;
        for machine in 0..machines {
            simulation.add_machine(machine, ip_of(machine), 0);
        }
        simulation.block_on(async move {
            let mut fleet = Fleet {
                setup: self,
                links: links.0,
                running: BTreeMap::new(),
                facts: Rc::default(),
            };
            for machine in 0..machines {
                fleet.start(machine).await;
            }
            sleep(10 * S).await;
            test(&mut fleet).await;
        });
    }
}

/// All that publishers and readers have seen. Each new fact is checked against the others.
#[derive(Debug, Default)]
struct Facts {
    /// The number of the message at each offset; `None` for a gap.
    offsets: RefCell<BTreeMap<u64, Option<u64>>>,
    /// The offset of each message that has a receipt.
    receipts: RefCell<BTreeMap<u64, u64>>,
}

impl Facts {
    fn note(&self, offset: u64, number: Option<u64>) {
        let before = self.offsets.borrow_mut().insert(offset, number);
        assert!(before.is_none_or(|it| it == number), "{offset} was {before:?}, and is {number:?}");
    }

    fn note_receipt(&self, number: u64, offset: u64) {
        self.note(offset, Some(number));
        let before = self.receipts.borrow_mut().insert(number, offset);
        assert!(before.is_none_or(|it| it == offset), "{number} is at {before:?} and at {offset}");
    }

    /// Returns the number of a message.
    fn note_event(&self, event: &JournalEvent) -> Option<u64> {
        match event {
            JournalEvent::Message(message) => {
                let number = u64::from_le_bytes(*message.payload.first_chunk().unwrap());
                assert!(message.payload[8..].iter().all(|it| *it == number as u8));
                assert_eq!(*message.topic, topic_of(number));
                assert!(message.headers.is_empty(), "{:?}", message.headers);
                self.note(message.offset, Some(number));
                Some(number)
            }
            JournalEvent::Gap(gap) if gap.publisher.is_some() => {
                self.note(gap.offset, None);
                None
            }
            _ => None,
        }
    }
}

fn topic_of(number: u64) -> String {
    format!("{LEVEL}/{}", ["new", "refund"][usize::from(number % 5 == 4)])
}

fn payload_of(number: u64, bytes: usize) -> Vec<u8> {
    let mut payload = number.to_le_bytes().to_vec();
    payload.resize(bytes, number as u8);
    payload
}

/// Publishes messages with their numbers as ids, and waits for their receipts.
async fn publish(journal: &Journal, facts: &Facts, numbers: Vec<u64>, bytes: usize) {
    let mut receipts = Vec::new();
    for number in numbers {
        let (topic, id) = (topic_of(number), number.to_string());
        let receipt = journal.publish_with_id(&topic, &id, payload_of(number, bytes)).await;
        receipts.push((number, receipt.unwrap()));
    }
    for (number, receipt) in receipts {
        facts.note_receipt(number, receipt.await.unwrap().offset);
    }
}

/// The content of a journal.
#[derive(Debug, Default)]
struct Replay {
    numbers: Vec<u64>,
    gaps: Vec<spinglass::JournalGap>,
}

pub(crate) struct Fleet {
    setup: Setup,
    pub(crate) links: Rc<RefCell<Links>>,
    pub(crate) running: BTreeMap<usize, (Process, Arc<Node>)>,
    facts: Rc<Facts>,
}

impl Fleet {
    pub(crate) async fn start(&mut self, machine: usize) {
        let Setup { servers, has_sites, .. } = self.setup;
        let address = |machine| SocketAddr::from((ip_of(machine), PORT));
        let is_server = machine < servers;
        let site = if has_sites && !is_server { machine } else { 0 };
        let mut builder = Node::builder()
            .name(format!("a{machine}"))
            .region(format!("/site{site}"))
            .group_key(GroupKeys::from_key([7; 32]))
            .signing_key(SigningKey::from_seed([machine as u8 + 1; 32]))
            .seeds((0..servers.min(3)).map(address))
            .bind(address(machine))
            .state_file("/simulated/state");
        if let Some((bytes, age)) = self.setup.history {
            builder = builder.history_bytes_max(bytes).history_age_max(age);
        }
        let process = Process::start(machine, Duration::ZERO, 1.0);
        crate::log::name(process, &format!("a{machine}"));
        let start = async move {
            let node = builder.start().await.unwrap();
            let role = if is_server { VotingRole::Server } else { VotingRole::Client };
            let options = StoreOptions::default().agent().role(role).machine(&machine.to_string());
            let _store = Store::with_options(&node, options);
            node.journals().hold();
            node
        };
        self.running.insert(machine, (process, Arc::new(within(process, start).await.unwrap())));
    }

    pub(crate) fn kill(&mut self, machine: usize) {
        self.running.remove(&machine).unwrap().0.kill();
    }

    pub(crate) fn power_off(&mut self, machine: usize) {
        self.with_disk(machine, Disk::power_off);
        self.kill(machine);
    }

    /// Works on a machine's disk, also while it is down.
    pub(crate) fn with_disk<T>(&self, machine: usize, work: impl FnOnce(&mut Disk) -> T) -> T {
        Process::start(machine, Duration::ZERO, 1.0).enter(|| simulated::with_disk(work))
    }

    /// The files of a machine's journals, the oldest segment first.
    fn files(&self, machine: usize) -> Vec<PathBuf> {
        let mut paths = self.with_disk(machine, |disk| disk.paths());
        paths.retain(|it| it.starts_with("/simulated/state.journals") && !it.ends_with("known"));
        paths
    }

    fn segments(&self, machine: usize) -> Vec<PathBuf> {
        self.files(machine).into_iter().filter(|path| path.extension().is_none()).collect()
    }

    /// Stops a machine, and deletes its copies of journals.
    fn wipe(&mut self, machine: usize) {
        self.kill(machine);
        self.remove(machine, self.files(machine));
    }

    fn remove(&self, machine: usize, paths: Vec<PathBuf>) {
        for path in paths {
            Process::start(machine, Duration::ZERO, 1.0).enter(|| env::fs::remove(&path).unwrap());
        }
    }

    pub(crate) fn cut_off(&self, machines: &[usize]) {
        self.links.borrow_mut().cut_off = machines.iter().copied().collect();
    }

    pub(crate) fn spawn<T: 'static>(
        &self,
        machine: usize,
        work: impl AsyncFnOnce(&Node) -> T + 'static,
    ) -> oneshot::Receiver<T> {
        let (process, node) = self.running[&machine].clone();
        within(process, async move { work(&node).await })
    }

    fn spawn_on_journal<T: 'static>(
        &self,
        machine: usize,
        work: impl AsyncFnOnce(Journal) -> T + 'static,
    ) -> oneshot::Receiver<T> {
        self.spawn(machine, async |node| work(node.journals().open(LEVEL).await.unwrap()).await)
    }

    async fn on_journal<T: 'static>(
        &self,
        machine: usize,
        work: impl AsyncFnOnce(Journal) -> T + 'static,
    ) -> T {
        finish(self.spawn_on_journal(machine, work)).await
    }

    fn begin_publishing(
        &self,
        machine: usize,
        numbers: impl IntoIterator<Item = u64>,
    ) -> oneshot::Receiver<()> {
        let (facts, bytes) = (Rc::clone(&self.facts), self.setup.message_bytes);
        let numbers = numbers.into_iter().collect();
        self.spawn_on_journal(machine, async move |it| publish(&it, &facts, numbers, bytes).await)
    }

    async fn publish(&self, machine: usize, numbers: impl IntoIterator<Item = u64>) {
        finish(self.begin_publishing(machine, numbers)).await;
    }

    async fn status(&self) -> JournalStatus {
        let client = *self.running.keys().next_back().unwrap();
        self.on_journal(client, async |journal| journal.status().await).await
    }

    /// Waits until the journal has all its holders, and returns them, the leader first.
    pub(crate) async fn holders(&self) -> Vec<usize> {
        let deadline = time() + PATIENCE;
        loop {
            let mut status = self.status().await;
            let is_sound = |state| matches!(state, HolderState::Leader | HolderState::Follower);
            if status.holders.len() == self.setup.servers.min(3)
                && status.holders.iter().all(|holder| is_sound(holder.state))
            {
                status.holders.sort_by_key(|holder| holder.state != HolderState::Leader);
                return status.holders.iter().map(|it| it.name[1..].parse().unwrap()).collect();
            }
            assert!(time() < deadline, "{status:#?}");
            sleep(S).await;
        }
    }

    pub(crate) fn has_alarm(&self, machine: usize, kind: &str) -> bool {
        let (process, node) = &self.running[&machine];
        process.enter(|| node.alarms().iter().any(|alarm| alarm.kind == kind))
    }

    async fn replay(&self, machine: usize, start: JournalStart) -> Replay {
        let facts = Rc::clone(&self.facts);
        let replay = async move |journal: Journal| {
            let end = journal.read(ALL, JournalStart::New).await.unwrap().first_offset();
            let mut reader = journal.read(ALL, start).await.unwrap();
            let (mut replay, mut next) = (Replay::default(), reader.first_offset());
            while next < end {
                let event = reader.next().await.unwrap();
                replay.numbers.extend(facts.note_event(&event));
                match &event {
                    JournalEvent::Gap(gap) => replay.gaps.push(gap.clone()),
                    _ => assert_eq!(event.offset(), next),
                }
                next = event.offset() + 1;
            }
            replay
        };
        self.on_journal(machine, replay).await
    }

    /// Checks that the journal has each acknowledged message once, and returns its content.
    async fn check(&self) -> Replay {
        let client = *self.running.keys().next_back().unwrap();
        let replay = self.replay(client, JournalStart::Offset(1)).await;
        let mut numbers = replay.numbers.clone();
        numbers.sort_unstable();
        let twice = numbers.windows(2).find(|pair| pair[0] == pair[1]);
        assert_eq!(twice, None, "a message is there twice");
        let receipts = self.facts.receipts.borrow();
        let lost = receipts.iter().find(|(number, _)| numbers.binary_search(number).is_err());
        assert_eq!(lost, None, "an acknowledged message is lost: {:?}", replay.gaps);
        replay
    }

    /// Like [`check`](Self::check), for a journal that has these messages alone, and no gap.
    async fn expect(&self, numbers: impl IntoIterator<Item = u64>) {
        let mut replay = self.check().await;
        replay.numbers.sort_unstable();
        assert_eq!((replay.numbers, replay.gaps), (Vec::from_iter(numbers), Vec::new()));
    }
}

pub(crate) async fn finish<T>(task: oneshot::Receiver<T>) -> T {
    timeout(PATIENCE, task).await.expect("a task does not end").unwrap()
}
