//! Production replicas under seeds, against a reference model.
//!
//! The network loses, delays, reorders and repeats messages. Members are partitioned, restart
//! without their memory, and have wrong clocks. `SEEDS=0..10000` chooses the seeds.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use spinglass_core::crypto::{PublicKey, Signature};
use spinglass_core::{Draft, MemberId, Pattern, Prng};

use super::discovery::Reach;
use super::follow::Follows;
use super::message::{Credentials, Message, Request};
use super::record::{Record, Signer};
use super::replica::{Author, Limits, Local, Now, Replica, TICK_MS};
use super::{Item, ItemError, Publisher};
use spinglass_node::connection::CallError;

const TOPIC: &str = "ships";
const EPOCH_MS: u64 = 1_800_000_000_000;
const HOUR_MS: u64 = 3_600_000;

/// A fake signer that uses a checksum, because Ed25519 would dominate the simulation's run time.
struct Checksum(PublicKey);

impl Signer for Checksum {
    fn sign(&self, text: &[u8]) -> Signature {
        let mut signature = [self.0.0[0]; 64];
        signature[..4].copy_from_slice(&crc32fast::hash(text).to_le_bytes());
        Signature(signature)
    }

    fn verify(&self, key: &PublicKey, text: &[u8], signature: &Signature) -> bool {
        Self(*key).sign(text) == *signature
    }
}

fn author(credentials: Credentials) -> Author {
    let publisher = Publisher { id: credentials.id(), name: String::new(), certified: None };
    Author { publisher: Arc::new(publisher), credentials }
}

/// Identifies an item in the reference model by its publisher and key.
type Key = (MemberId, String);

/// Returns an item's publisher and key, and the sequence number of the test write stored in its
/// payload.
fn entry(item: &Item) -> (Key, u64) {
    let number = u64::from_le_bytes(item.payload().try_into().unwrap());
    ((item.publisher().id, item.key().into()), number)
}

struct Member {
    replica: Replica,
    side: u64,
    skew_ms: i64,
    /// The write number of each live item, rebuilt only from the replica's change notifications, as
    /// a watcher would see it.
    watched: BTreeMap<Key, u64>,
    /// For each key, the sequence number of the latest write that this member has made or received.
    latest: BTreeMap<Key, u64>,
}

impl Member {
    fn id(&self) -> MemberId {
        self.replica.local.author.publisher.id
    }

    fn items(&self) -> BTreeMap<Key, u64> {
        self.replica.items(|_| true).iter().map(entry).collect()
    }
}

/// The last write to a key in the reference model. A deletion has `expires_ms` 0.
struct Write {
    number: u64,
    expires_ms: u64,
}

struct World {
    rng: Prng,
    limits: Limits,
    ms: u64,
    loss_ppm: u32,
    members: Vec<Member>,
    flying: BTreeMap<u64, Vec<(usize, MemberId, Message)>>,
    /// The counter that assigns unique sequence numbers to both writes and member incarnations.
    counter: u64,
    model: BTreeMap<Key, Write>,
    /// The keys exempt from comparison with the model, because their last write may have been lost
    /// when its publisher restarted.
    unsure: BTreeSet<Key>,
    /// Maps the hash of each sent record to the sequence number of the write that created it.
    numbers: BTreeMap<u64, u64>,
    sent: Vec<Message>,
    /// The optional rate limit on member 0's link: bytes per millisecond, and the time at which its
    /// queue drains.
    slow_link: Option<(u64, u64)>,
    /// Whether all members refuse connections.
    uses_topics: bool,
    /// A member that receives, but whose messages and calls are all lost.
    mute: Option<usize>,
    /// The answers to calls, by the time at which they arrive.
    answers: BTreeMap<u64, Vec<Answer>>,
}

struct Answer {
    /// The index and incarnation of the member that made the call and will receive this response.
    to: (usize, u64),
    request: Request,
    result: Result<Vec<Message>, CallError>,
}

impl World {
    fn new(seed: u64, members: u8, limits: Limits) -> Self {
        let (flying, model, unsure, numbers, sent) = Default::default();
        let mut world = Self {
            rng: Prng::new(seed),
            limits,
            ms: 0,
            loss_ppm: 0,
            members: Vec::new(),
            flying,
            counter: 0,
            model,
            unsure,
            numbers,
            sent,
            slow_link: None,
            uses_topics: false,
            mute: None,
            answers: BTreeMap::new(),
        };
        world.members = (0..members).map(|key| world.member(key, false)).collect();
        world
    }

    fn member(&mut self, key: u8, is_ephemeral: bool) -> Member {
        self.counter += 1;
        let key = PublicKey([key; 32]);
        let author = author(Credentials { key, name: String::new(), chain: Vec::new() });
        let signer = Arc::new(Checksum(key));
        let local = Local { author, signer, incarnation: self.counter, is_ephemeral };
        let replica = Replica::new(local, self.limits, self.rng.next_u64());
        Member { replica, side: 0, skew_ms: 0, watched: BTreeMap::new(), latest: BTreeMap::new() }
    }

    /// Restarts a member without its memory, and with a new identity if a key is given.
    fn restart(&mut self, at: usize, new_key: Option<u8>) {
        let Member { side, skew_ms, .. } = self.members[at];
        let member = self.member(new_key.unwrap_or(at as u8), new_key.is_some());
        self.members[at] = Member { side, skew_ms, ..member };
    }

    fn reaches(&self, from: usize, to: usize) -> bool {
        self.mute != Some(from) && self.members[from].side == self.members[to].side
    }

    fn now(&self, at: usize) -> Now {
        let wall_ms = (EPOCH_MS + self.ms).saturating_add_signed(self.members[at].skew_ms);
        Now { ms: self.ms, wall_ms }
    }

    /// Puts an item, or deletes it if there is no TTL.
    fn write(&mut self, at: usize, key: u64, ttl_ms: Option<u64>) -> Result<(), ItemError> {
        self.counter += 1;
        let (now, number, member) = (self.now(at), self.counter, &mut self.members[at]);
        let (key, value) = (key.to_string(), Draft::from(number.to_le_bytes().to_vec()));
        match ttl_ms {
            Some(ttl_ms) => member.replica.put(TOPIC, &key, &value, ttl_ms, now)?,
            None => drop(member.replica.delete(TOPIC, &key, now)?),
        }
        let key = (member.id(), key);
        self.observe(at);
        self.members[at].latest.insert(key.clone(), number);
        self.unsure.remove(&key);
        self.model
            .insert(key, Write { number, expires_ms: ttl_ms.map_or(0, |it| now.wall_ms + it) });
        Ok(())
    }

    fn observe(&mut self, at: usize) {
        let member = &mut self.members[at];
        for change in member.replica.take_changes() {
            let (key, number) = entry(&change.item);
            if change.is_live {
                let latest = member.latest.get(&key).copied().unwrap_or(0);
                assert!(number >= latest, "write {number} returned after {latest} at {at}");
                member.watched.insert(key, number);
            } else {
                assert_eq!(member.watched.remove(&key), Some(number));
            }
        }
    }

    fn deliver(&mut self, to: usize, from: MemberId, message: Message) {
        let batch = if let Message::Batch(batch) = &message { Some(batch.clone()) } else { None };
        let (now, author) = (self.now(to), batch.as_ref().map(|it| author(it.credentials.clone())));
        self.members[to].replica.receive(from, message, author, now);
        self.observe(to);
        let Some(batch) = batch else { return };
        for record in &batch.records {
            let key = (batch.credentials.id(), record.key.to_string());
            let latest = self.members[to].latest.entry(key).or_default();
            *latest = self.numbers.get(&record.fingerprint).map_or(*latest, |it| *it.max(latest));
        }
    }

    fn note_numbers(&mut self, from: MemberId, message: &Message) {
        if let Message::Batch(batch) = message {
            for record in batch.records.iter().filter(|it| !it.is_checkpoint()) {
                let number = || self.model[&(from, record.key.to_string())].number;
                self.numbers.entry(record.fingerprint).or_insert_with(number);
            }
        }
    }

    fn send(&mut self, at: usize, message: &Message) {
        let message = Message::parse(&message.encode(), &Limits::DEFAULT).unwrap();
        let from = self.members[at].id();
        self.note_numbers(from, &message);
        let receivers = (0..self.members.len()).filter(|to| *to != at && self.reaches(at, *to));
        for to in receivers.collect::<Vec<_>>() {
            let (is_lost, is_late) =
                (self.rng.chance_ppm(self.loss_ppm), self.rng.chance_ppm(self.loss_ppm / 4));
            let mut ticks = 1;
            if let Some((bytes_per_ms, free_at)) = self.slow_link.as_mut().filter(|_| to == 0) {
                if *free_at > self.ms + 2_000 {
                    continue;
                }
                *free_at = self.ms.max(*free_at) + message.encode().len() as u64 / *bytes_per_ms;
                ticks += (*free_at - self.ms) / TICK_MS;
            }
            let delays = [(!is_lost).then_some(ticks), is_late.then(|| 1 + self.rng.below(50))];
            for ticks in delays.into_iter().flatten() {
                let due = self.flying.entry(self.ms + ticks * TICK_MS).or_default();
                due.push((to, from, message.clone()));
            }
        }
        self.sent.push(message);
    }

    fn call(&mut self, at: usize, request: Request) {
        let caller = self.members[at].id();
        let holder = self.members.iter().position(|it| it.id() == request.to);
        let mut result = Err(CallError::Unavailable);
        if let Some(holder) = holder.filter(|it| self.reaches(at, *it) && !self.uses_topics) {
            let now = self.now(holder);
            result =
                self.members[holder].replica.serve(caller, &request, now).ok_or(CallError::Refused);
        }
        let mut arrival = self.ms + TICK_MS;
        for message in result.iter().flatten() {
            self.note_numbers(request.to, message);
            if let Some((bytes_per_ms, free_at)) = self.slow_link.as_mut().filter(|_| at == 0) {
                *free_at = self.ms.max(*free_at) + message.encode().len() as u64 / *bytes_per_ms;
                arrival = free_at.next_multiple_of(TICK_MS) + TICK_MS;
            }
            self.sent.push(message.clone());
        }
        if self.rng.chance_ppm(self.loss_ppm / 2) {
            result = result.and(Err(CallError::Timeout));
            arrival += self.rng.below(30) * TICK_MS;
        }
        let to = (at, self.members[at].replica.local.incarnation);
        self.answers.entry(arrival).or_default().push(Answer { to, request, result });
    }

    fn answer(&mut self, Answer { to: (at, incarnation), request, result }: Answer) {
        if self.members[at].replica.local.incarnation == incarnation {
            let result = result.map(|it| {
                for it in it {
                    self.deliver(at, request.to, it);
                }
            });
            let now = self.now(at);
            self.members[at].replica.on_call_end(&(request.topic, request.publisher), result, now);
        }
    }

    fn run(&mut self, ms: u64) {
        for _ in 0..ms / TICK_MS {
            self.ms += TICK_MS;
            for (to, from, message) in self.flying.remove(&self.ms).unwrap_or_default() {
                self.deliver(to, from, message);
            }
            while let Some(due) = self.answers.first_entry().filter(|it| *it.key() <= self.ms) {
                for answer in due.remove() {
                    self.answer(answer);
                }
            }
            for at in 0..self.members.len() {
                let now = self.now(at);
                self.members[at].replica.tick(now);
                self.observe(at);
                while let Some(request) = self.members[at].replica.poll_call() {
                    self.call(at, request);
                }
                while let Some(message) = self.members[at].replica.poll_transmit() {
                    self.send(at, &message);
                }
            }
        }
    }

    fn heal(&mut self) {
        self.loss_ppm = 0;
        for member in &mut self.members {
            (member.side, member.skew_ms) = (0, 0);
        }
    }

    fn is_complete(&self, at: usize) -> bool {
        self.members[at].replica.is_complete(&Pattern::new("#").unwrap(), self.now(at))
    }

    /// Asserts that all members hold the same items, and that these match the reference model.
    fn assert_converged(&self) {
        let mut items = self.members[0].items();
        for (at, member) in self.members.iter().enumerate() {
            assert_eq!((&member.items(), &member.watched), (&items, &items), "member {at}");
        }
        let live = self.model.iter().filter(|(_, write)| write.expires_ms > EPOCH_MS + self.ms);
        let mut expected: BTreeMap<_, _> = live.map(|(key, it)| (key.clone(), it.number)).collect();
        for items in [&mut items, &mut expected] {
            items.retain(|key, _| !self.unsure.contains(key));
        }
        assert_eq!(items, expected);
    }

    /// Exempts from model checks the writes that no member still holds, or that compaction may drop
    /// because their publisher has lost them or considers them expired.
    fn excuse_losses(&mut self, has_checkpoints: bool) {
        for (key, write) in &self.model {
            let holds = |it: &Member| it.latest.get(key) == Some(&write.number);
            let drops =
                |it: &Member| it.id() == key.0 && it.watched.get(key) != Some(&write.number);
            let is_live = write.expires_ms > EPOCH_MS + self.ms;
            if !self.members.iter().any(holds)
                || has_checkpoints && is_live && self.members.iter().any(drops)
            {
                self.unsure.insert(key.clone());
            }
        }
    }
}

fn random_history(seed: u64) {
    let rng = &mut Prng::new(seed).fork("workload");
    let has_checkpoints = seed.is_multiple_of(2);
    let garbage_bytes = if has_checkpoints { 500 } else { usize::MAX };
    let limits = Limits { garbage_bytes, ..Limits::DEFAULT };
    let mut world = World::new(seed, 3 + (seed % 3) as u8, limits);
    world.loss_ppm = [0, 50_000, 200_000, 500_000][rng.index(4)];
    world.uses_topics = seed % 5 == 4;
    for step in 0..150 {
        let (at, key) = (rng.index(world.members.len()), rng.below(6));
        let ttl_ms = [500, 5_000, HOUR_MS, HOUR_MS][rng.index(4)];
        match rng.below(100) {
            0..50 => world.write(at, key, Some(ttl_ms)).unwrap(),
            50..75 => world.write(at, key, None).unwrap(),
            75..87 => world.members[at].side = rng.below(2),
            87..92 => world.restart(at, None),
            92..94 => world.restart(at, Some(10 + step)),
            _ => world.members[at].skew_ms = rng.below(240_000) as i64 - 120_000,
        }
        world.excuse_losses(has_checkpoints);
        let ticks = [0, 1, 1, 2, 30][rng.index(5)];
        world.run(ticks * TICK_MS);
        world.excuse_losses(has_checkpoints);
    }
    world.heal();
    world.run(30_000);
    world.assert_converged();
    world.run(20_000);
    assert!((0..world.members.len()).all(|at| world.is_complete(at)), "a member is incomplete");
}

#[test]
fn random_item_writes_under_faults_converge_to_the_reference_model() {
    let seeds = spinglass_testbed::sweep(0..10, 0..100);
    let fails = |seed: &u64| std::panic::catch_unwind(|| random_history(*seed)).is_err();
    let failed: Vec<_> = seeds.filter(fails).take(3).collect();
    assert!(failed.is_empty(), "seeds {failed:?} failed");
}

/// Member 2, whose clock is slow, keeps announcing records that member 1 considers expired. Member
/// 1 has more of them, but announces them no more, so the digests never become equal.
#[test]
fn a_replica_stops_fetching_from_a_source_whose_items_have_expired() {
    let mut world = World::new(1, 3, Limits::DEFAULT);
    world.run(20_000);
    world.members[2].side = 1;
    world.write(0, 0, Some(5_000)).unwrap();
    world.run(2 * TICK_MS);
    world.members[2].side = 0;
    world.mute = Some(2);
    world.write(0, 1, Some(5_000)).unwrap();
    world.run(2 * TICK_MS);
    assert_eq!([1, 2].map(|at| world.members[at].items().len()), [2, 1]);
    world.members[0].side = 1;
    world.members[2].skew_ms = -120_000;
    world.run(6_000);
    world.mute = None;
    world.run(30_000);
    assert!(world.is_complete(1));
}

/// So many requests are lost that retries have slowed down. The outages end at all points of the
/// slow interval.
#[test]
fn a_fetch_whose_requests_were_lost_for_long_resumes_soon_after_the_outage() {
    for outage_ms in (30_000..50_000).step_by(4_000) {
        let mut world = World::new(1, 2, Limits::DEFAULT);
        world.members[1].side = 1;
        world.write(0, 0, Some(HOUR_MS)).unwrap();
        world.run(1_000);
        (world.members[1].side, world.mute) = (0, Some(1));
        world.run(outage_ms);
        assert!(world.members[1].items().is_empty());
        world.mute = None;
        world.run(10_000);
        world.assert_converged();
    }
}

#[test]
fn an_item_survives_100_000_writes_to_other_keys_and_memory_stays_bounded() {
    let mut world = World::new(1, 2, Limits::DEFAULT);
    world.write(0, 0, Some(HOUR_MS)).unwrap();
    world.run(15_000);
    for key in 1..=50_000 {
        world.write(0, key, Some(HOUR_MS)).unwrap();
        world.write(0, key, None).unwrap();
        if key % 500 == 0 {
            world.run(TICK_MS);
            assert!(world.members.iter().all(|it| it.replica.bytes() < 1 << 20));
        }
    }
    world.restart(1, None);
    world.run(8_000);
    world.assert_converged();
}

#[test]
fn a_deletion_after_a_restart_reaches_a_member_that_was_away_for_days() {
    let mut world = World::new(1, 3, Limits::DEFAULT);
    world.write(0, 0, Some(168 * HOUR_MS)).unwrap();
    world.run(1_000);
    world.members[2].side = 1;
    for at in [0, 1] {
        world.restart(at, None);
    }
    world.write(0, 0, None).unwrap();
    world.run(1_000);
    world.ms += 167 * HOUR_MS;
    world.run(1_000);
    assert_eq!(world.members[2].items().len(), 1);
    world.heal();
    world.run(10_000);
    world.assert_converged();
    world.ms += 2 * HOUR_MS;
    world.run(1_000);
    assert!(world.members.iter().all(|it| it.replica.bytes() == 0), "the tombstone stays");
}

#[tokio::test]
async fn a_publisher_keeps_the_tombstone_of_its_last_item_until_the_ttl_expires() {
    let (mut world, mut follows) = (World::new(1, 2, Limits::DEFAULT), Follows::new(Reach::Region));
    let (topic, task) =
        (Pattern::new(TOPIC).unwrap(), || spinglass_node::env::Scoped::spawn(async {}));
    follows.lease(&topic, &mut world.members[0].replica, 0, task).unwrap();
    world.write(0, 0, Some(168 * HOUR_MS)).unwrap();
    world.run(1_000);
    world.members[1].side = 1;
    world.write(0, 0, None).unwrap();
    world.run(1_000);
    for (hours, is_followed) in [(167, true), (2, false)] {
        world.ms += hours * HOUR_MS;
        world.run(1_000);
        follows.tick(Reach::Region, false, &mut world.members[0].replica, world.ms);
        world.heal();
        world.run(15_000);
        world.assert_converged();
        assert_eq!(follows.receives(TOPIC), is_followed);
    }
}

/// Restarts the first `members` members with empty state, and returns how many records are sent in
/// the next `seconds` as they catch up.
fn refetch(world: &mut World, members: usize, seconds: u64) -> usize {
    world.run(10_000);
    for at in 0..members {
        world.restart(at, None);
    }
    world.sent.clear();
    world.run(seconds * 1_000);
    world.assert_converged();
    let records = |it: &Message| if let Message::Batch(it) = it { it.records.len() } else { 0 };
    world.sent.iter().map(records).sum()
}

#[test]
fn an_item_reader_on_a_250_kbit_link_fetches_each_record_about_once() {
    for (publishers, uses_topics) in [(1, false), (8, false), (1, true), (8, true)] {
        let mut world = World { uses_topics, ..World::new(1, 1 + publishers, Limits::DEFAULT) };
        for key in 0..8_000 {
            world.write(1 + key % usize::from(publishers), key as u64, Some(HOUR_MS)).unwrap();
        }
        world.run(1_000);
        world.slow_link = Some((31, 0));
        let sent = refetch(&mut world, 1, 70);
        assert!(sent < 10_000, "{sent} records of {publishers} publishers");
    }
}

#[test]
fn item_replicas_that_restart_together_share_multicast_fetch_responses() {
    for uses_topics in [false, true] {
        let mut world = World { uses_topics, ..World::new(1, 11, Limits::DEFAULT) };
        for key in 0..3_000 {
            world.write(10, key, Some(HOUR_MS)).unwrap();
        }
        let sent = refetch(&mut world, 10, 10);
        assert!(sent < 6_000, "{sent} records");
    }
}

/// Builds a simulation in which partitioned member 2 still holds a deleted item whose tombstone the
/// others have compacted away.
fn with_a_stale_member() -> World {
    let mut world = World::new(1, 3, Limits { garbage_bytes: 0, ..Limits::DEFAULT });
    world.write(0, 0, Some(HOUR_MS)).unwrap();
    world.run(15_000);
    world.members[2].side = 1;
    world.write(0, 0, None).unwrap();
    world.run(1_000);
    world
}

#[test]
fn a_publisher_recovering_from_a_stale_replica_does_not_revive_deleted_items() {
    let mut world = with_a_stale_member();
    world.restart(0, None);
    world.members[0].side = 1;
    world.run(10_000);
    assert_eq!(world.members[0].items().len(), 1);
    world.write(0, 1, None).unwrap();
    world.run(1_000);
    world.heal();
    world.run(30_000);
    world.assert_converged();
}

#[test]
fn a_replica_rejects_item_versions_older_than_those_listed_in_a_checkpoint() {
    let mut world = with_a_stale_member();
    world.members[1].side = 2;
    world.write(0, 0, Some(HOUR_MS)).unwrap();
    world.run(TICK_MS);
    world.members[1].side = 0;
    world.write(0, 1, None).unwrap();
    world.run(2 * TICK_MS);
    let first = world.sent.iter().find(|it| matches!(it, Message::Batch(_))).unwrap();
    world.deliver(1, world.members[2].id(), first.clone());
    assert!(world.members[1].items().is_empty());
}

#[test]
fn a_restarted_publisher_recovers_its_earlier_items_while_it_keeps_writing() {
    let mut world = World::new(1, 4, Limits::DEFAULT);
    for key in 1..500 {
        world.write(0, key, Some(HOUR_MS)).unwrap();
    }
    world.run(1_000);
    world.restart(0, None);
    for key in 1_000..2_000 {
        world.write(0, key, None).unwrap();
    }
    for _ in 0..200 {
        world.write(0, 0, Some(HOUR_MS)).unwrap();
        world.run(TICK_MS);
    }
    assert_eq!(world.members[0].items().len(), 500);
    assert!(world.is_complete(0), "it takes lagging followers for holders of unknown records");
}

#[test]
fn a_relay_cannot_change_a_record_or_move_it_to_another_topic() {
    let mut world = World::new(1, 3, Limits::DEFAULT);
    world.members[2].side = 1;
    world.write(0, 0, Some(HOUR_MS)).unwrap();
    world.run(TICK_MS);
    let Some(Message::Batch(genuine)) = world.sent.pop() else { panic!("no batch") };
    let (mut changed, mut moved) = (genuine.clone(), genuine.clone());
    let mut bytes = genuine.records[0].bytes().to_vec();
    bytes[15] += 1;
    changed.records = vec![Arc::new(Record::parse(&bytes, &Limits::DEFAULT).unwrap())];
    moved.topic = "planes".into();
    for (batch, items) in [(changed, 0), (moved, 0), (genuine, 1)] {
        world.deliver(2, world.members[1].id(), Message::Batch(batch));
        assert_eq!(world.members[2].items().len(), items);
    }
}

#[test]
fn an_item_index_at_its_memory_limit_reports_incomplete_until_items_are_deleted() {
    let limits = Limits { items: 20, index_bytes: 14_000, garbage_bytes: 500, ..Limits::DEFAULT };
    let mut world = World::new(1, 2, limits);
    for at in [0, 1] {
        for key in 0..20 {
            world.write(at, key, Some(HOUR_MS)).unwrap();
        }
        assert_eq!(world.write(at, 20, Some(HOUR_MS)), Err(ItemError::Quota));
    }
    world.run(60_000);
    assert!(!world.is_complete(0) && world.members[0].replica.bytes() <= limits.index_bytes);
    world.write(0, 0, Some(HOUR_MS)).unwrap();
    world.write(0, 0, None).unwrap();
    assert_eq!(world.write(0, 20, Some(HOUR_MS)), Err(ItemError::Full));
    for key in 0..20 {
        world.write(0, key, None).unwrap();
    }
    world.run(60_000);
    world.assert_converged();
    assert!(world.is_complete(0) && world.is_complete(1));
}

#[test]
fn idle_anti_entropy_traffic_does_not_grow_with_the_number_of_item_replicas() {
    let mut world = World::new(1, 60, Limits::DEFAULT);
    world.write(0, 0, Some(HOUR_MS)).unwrap();
    world.run(30_000);
    assert!(world.sent.len() < 60, "{} messages", world.sent.len());
}

#[test]
fn damaged_item_replication_messages_are_rejected_or_round_trip() {
    let mut world = World::new(1, 2, Limits { garbage_bytes: 0, ..Limits::DEFAULT });
    for key in 0..4 {
        world.write(0, key, (key > 1).then_some(HOUR_MS)).unwrap();
    }
    world.run(1_000);
    world.restart(1, None);
    world.run(8_000);
    world.sent.push(Message::Hello(Pattern::new("a/#").unwrap()));
    let (from, now) = (world.members[0].id(), world.now(1));
    for _ in 0..5_000 {
        let mut bytes = world.sent[world.rng.index(world.sent.len())].encode();
        let at = world.rng.index(bytes.len());
        bytes[at] = world.rng.next_u64() as u8;
        bytes.truncate(world.rng.index(4 * bytes.len()));
        if let Ok(message) = Message::parse(&bytes, &Limits::DEFAULT) {
            assert_eq!(message.encode(), bytes);
            world.members[1].replica.receive(from, message, None, now);
        }
    }
    world.members[1].replica.tick(now);
}
