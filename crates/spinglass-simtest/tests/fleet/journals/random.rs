//! Random faults, while two shops publish and a named reader moves between machines.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use spinglass::env::simulated::time;
use spinglass::env::sleep;
use spinglass::{HolderState, JournalError, JournalStart};
use spinglass_testbed::sweep;

use super::{ALL, Fleet, PATIENCE, S, Setup, publish};
use crate::{dice, for_each};

/// The numbers of one shop's messages begin at a multiple of this.
const NUMBERS_PER_SHOP: u64 = 1 << 32;

/// The programs' own durable state.
#[derive(Debug, Default)]
struct Programs {
    /// How many messages of each shop have receipts.
    sold: [Cell<u64>; 2],
    is_closing_time: Cell<bool>,
    /// The first offset whose acknowledgement was not committed, and the first that was not read.
    committed: Cell<u64>,
    read: Cell<u64>,
}

struct Run<'a> {
    fleet: &'a mut Fleet,
    programs: Rc<Programs>,
    has_publisher_lost_power: bool,
}

impl Run<'_> {
    fn machines(&self) -> usize {
        self.fleet.setup.servers + self.fleet.setup.clients
    }

    /// The first two clients are shops, and the others read.
    fn start_program(&self, machine: usize) {
        let Some(client) = machine.checked_sub(self.fleet.setup.servers) else { return };
        let (programs, facts) = (Rc::clone(&self.programs), Rc::clone(&self.fleet.facts));
        let bytes = self.fleet.setup.message_bytes;
        drop(self.fleet.spawn_on_journal(machine, async move |journal| {
            while client < 2 && !programs.is_closing_time.get() {
                // After a restart, this repeats the messages that have no receipt.
                let (sold, count) = (&programs.sold[client], dice::count(1, 30) as u64);
                let first = client as u64 * NUMBERS_PER_SHOP + sold.get();
                publish(&journal, &facts, (first..first + count).collect(), bytes).await;
                sold.set(sold.get() + count);
                sleep(dice::seconds(0.01, 1.0)).await;
            }
            if client < 2 {
                return;
            }
            loop {
                let committed = programs.committed.get();
                let mut reader =
                    journal.read_durable("ledger", ALL, JournalStart::Offset(1)).await.unwrap();
                assert!(reader.first_offset() >= committed, "the cursor has fallen");
                assert!(
                    reader.first_offset() <= programs.read.get().max(1),
                    "the cursor has skipped"
                );
                let error = loop {
                    let event = match reader.next().await {
                        Ok(event) => event,
                        Err(error) => break error,
                    };
                    facts.note_event(&event);
                    programs.read.set(programs.read.get().max(event.offset() + 1));
                    reader.ack(event.offset());
                    if dice::chance(0.05) && reader.commit().await.is_ok() {
                        programs.committed.set(programs.committed.get().max(event.offset() + 1));
                    }
                };
                assert_eq!(error, JournalError::TakenOver("ledger".into()));
                sleep(dice::seconds(5.0, 40.0)).await;
            }
        }));
    }

    async fn start_all(&mut self) {
        for machine in 0..self.machines() {
            self.fleet.with_disk(machine, |disk| disk.is_full = false);
            if !self.fleet.running.contains_key(&machine) {
                self.fleet.start(machine).await;
                self.start_program(machine);
            }
        }
    }

    fn stop(&mut self, machine: usize, loses_power: bool) {
        if !self.fleet.running.contains_key(&machine) {
            return;
        }
        println!("{:?}: {machine} stops; it loses power: {loses_power}", time());
        if loses_power {
            self.has_publisher_lost_power |= machine >= self.fleet.setup.servers;
            self.fleet.power_off(machine);
        } else {
            self.fleet.kill(machine);
        }
    }

    async fn leader(&self) -> usize {
        let holders = self.fleet.status().await.holders;
        let leader = holders.iter().find(|holder| holder.state == HolderState::Leader);
        leader.and_then(|leader| leader.name[1..].parse().ok()).unwrap_or_default()
    }

    async fn fault(&mut self) {
        let (servers, machines) = (self.fleet.setup.servers, self.machines());
        let leader = self.leader().await;
        let mut length = dice::seconds(0.1, 20.0);
        match dice::index(8) {
            0 => self.stop(dice::index(machines), dice::chance(0.5)),
            1 => {
                self.stop(leader, dice::chance(0.5));
                self.stop(servers + dice::index(2), dice::chance(0.5));
            }
            2 => {
                for server in 0..servers {
                    self.stop(server, true);
                    sleep(dice::sometimes(0.3, || dice::seconds(0.001, 2.0))).await;
                }
            }
            3 | 4 => {
                let mut side: Vec<_> = (0..machines).filter(|_| dice::chance(0.3)).collect();
                side.extend(dice::sometimes(0.5, || Some(leader)));
                println!("{:?}: {side:?} are cut off", time());
                self.fleet.cut_off(&side);
                // Long enough for a holder to be replaced, or to be in the middle of that.
                length += dice::sometimes(0.3, || dice::seconds(55.0, 80.0));
            }
            5 => self.fleet.with_disk(dice::index(servers), |disk| disk.is_full = true),
            6 => {
                let pair = (dice::index(servers), dice::index(servers));
                self.fleet.links.borrow_mut().blocked.insert(pair);
            }
            _ if servers >= 3 => {
                self.heal().await;
                let holder = dice::pick(&self.fleet.holders().await).unwrap();
                println!("{:?}: {holder} loses its copy", time());
                self.fleet.wipe(holder);
            }
            _ => (),
        }
        sleep(length).await;
    }

    async fn heal(&mut self) {
        println!("{:?}: all is mended", time());
        self.fleet.cut_off(&[]);
        self.fleet.links.borrow_mut().blocked.clear();
        self.start_all().await;
    }
}

async fn run(fleet: &mut Fleet) {
    {
        let mut links = fleet.links.borrow_mut();
        links.delay = dice::sometimes(0.5, || dice::seconds(0.0002, 0.005));
        links.loss = dice::sometimes(0.3, || dice::scaled(0.001, 0.02));
    }
    let mut run = Run { fleet, programs: Rc::default(), has_publisher_lost_power: false };
    // Each client has used the journal, so that it can while it is cut off.
    for machine in run.fleet.setup.servers..run.machines() {
        run.fleet.on_journal(machine, async |_| ()).await;
        run.start_program(machine);
    }
    for _ in 0..dice::count(3, 8) {
        sleep(dice::seconds(0.01, 10.0)).await;
        run.fault().await;
        if dice::chance(0.7) || !run.fleet.running.contains_key(&(run.machines() - 1)) {
            run.heal().await;
        }
    }
    run.heal().await;
    let (programs, deadline) = (Rc::clone(&run.programs), time() + PATIENCE);
    let sold = || programs.sold.each_ref().map(Cell::get);
    let before = sold();
    while sold().iter().zip(before).any(|(now, before)| *now < before + 60) {
        assert!(time() < deadline, "no receipts come: {:#?}", run.fleet.status().await);
        sleep(S).await;
    }
    programs.is_closing_time.set(true);
    sleep(Duration::from_secs(10)).await;
    let replay = run.fleet.check().await;
    assert!(replay.gaps.is_empty() || run.has_publisher_lost_power, "{:?}", replay.gaps);
    while programs.read.get() <= replay.numbers.len() as u64 {
        assert!(time() < deadline, "the reader is stuck: {:#?}", run.fleet.status().await);
        sleep(S).await;
    }
}

#[test]
fn every_promise_of_journals_holds_under_random_faults() {
    for_each(sweep(0..12, 0..500), |seed| {
        dice::reseed(seed);
        let servers = dice::pick(&[1, 2, 3, 3, 3, 4, 4, 5]).unwrap();
        let (has_sites, message_bytes) = (dice::chance(0.5), dice::count(10, 5000));
        Setup { seed, servers, clients: 4, has_sites, message_bytes, history: None }.run(run);
    });
}
