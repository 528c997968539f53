//! The fleet's store while its agents are killed, frozen, cut apart, added and replaced: every call
//! takes effect at one moment between its begin and its end, and in the end all agents serve.
//!
//! `CHAOS_SECONDS=600` goes on for so long, and `SEEDS=17` draws other faults.

#[path = "../../../spinglass/tests/common/history.rs"]
mod history;

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::io::{BufRead as _, BufReader, Write as _};
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{scope, sleep};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use serde_json::{Value, json};
use spinglass_testbed::{Process, Signal, wait_for};

use super::fleet::{Fleet, address};
use history::{Call, KEYS, check};

const MACHINES: usize = 6;
const AGENTS_MIN: usize = 3;
/// The duration of a network partition after which each side has declared the other's members dead.
const LONG_CUT_MIN: Duration = Duration::from_secs(15);
/// The client's timeout for one store request, after which the request counts as lost.
const PATIENCE: Duration = Duration::from_secs(8);

/// The completed store reads and writes at each machine, recorded for the linearizability check.
type Calls = [Mutex<Vec<Call>>; MACHINES];

pub(crate) fn number(name: &str, default: u64) -> u64 {
    std::env::var(name).ok().and_then(|text| text.parse().ok()).unwrap_or(default)
}

/// A linear congruential random number generator, with the constants of Knuth's MMIX.
struct Dice(u64);

impl Dice {
    fn below(&mut self, bound: u64) -> u64 {
        self.0 =
            self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) % bound
    }
}

/// Sends a request to an agent by its socket.
pub(crate) fn ask(agent: &mut BufReader<UnixStream>, request: &Value) -> Option<Value> {
    agent.get_mut().write_all(format!("{request}\n").as_bytes()).ok()?;
    let mut line = String::new();
    agent.read_line(&mut line).ok().filter(|read| *read > 0)?;
    serde_json::from_str(&line).ok()
}

/// Issues store reads and writes at one agent, recording completed ones in `history`, until `stop`
/// is set.
fn work(socket: &Path, client: usize, history: &Mutex<Vec<Call>>, stop: &AtomicBool) {
    let mut agent = None;
    for number in 0.. {
        if stop.load(Ordering::Relaxed) {
            return;
        }
        if agent.is_none() {
            agent = UnixStream::connect(socket).ok().map(BufReader::new);
        }
        let Some(open) = &mut agent else {
            sleep(Duration::from_millis(50));
            continue;
        };
        open.get_ref().set_read_timeout(Some(PATIENCE)).expect("the timeout is set");
        let key = (client + number) % KEYS;
        let name = format!("key{key}");
        let is_write = (client + number / KEYS).is_multiple_of(2);
        let value = format!("{client}/{number}");
        let request = if is_write {
            let hex = value.bytes().fold(String::new(), |mut hex, byte| {
                let _ = write!(hex, "{byte:02x}");
                hex
            });
            json!({ "request": "store", "store": "set", "key": name, "value": hex })
        } else {
            json!({ "request": "store", "store": "get", "key": name })
        };
        let begun = Instant::now();
        let answer = ask(open, &request);
        let ended = Instant::now();
        let Some(answer) = answer else {
            agent = None;
            continue;
        };
        let entry = &answer["entries"][0];
        let done = if is_write {
            answer["revision"].as_u64().map(|revision| (revision, value))
        } else if answer["entries"].is_array() {
            let text = entry["text"].as_str().unwrap_or_default().to_owned();
            Some((entry["revision"].as_u64().unwrap_or(0), text))
        } else {
            None
        };
        if let Some((revision, value)) = done {
            let call = Call { key, is_write, begun, ended, revision, value };
            history.lock().expect("no client panics").push(call);
        }
        sleep(Duration::from_millis(10));
    }
}

/// Moves a test machine to the virtual switch `switch`, which partitions it from machines on other
/// switches. All machines start on switch 0.
pub(crate) fn plug(fleet: &Fleet, machine: usize, switch: u64) {
    fleet.namespace(0).add_switch(&format!("br{switch}"));
    fleet.namespace(0).ip(&format!("link set p{machine} master br{switch}"));
}

/// A drop guard for a fleet and its machine count that kills leftover processes on each machine.
pub(crate) struct Teardown<'a>(pub(crate) &'a Fleet, pub(crate) usize);

impl Drop for Teardown<'_> {
    fn drop(&mut self) {
        for machine in 1..=self.1 {
            // After SIGQUIT, PostgreSQL frees its shared memory.
            let gentle = [[Signal::CONT, Signal::QUIT]; 5].concat();
            for signal in gentle.into_iter().chain([Signal::KILL; 5]) {
                if !self.0.namespace(machine).signal_all(signal) {
                    break;
                }
                sleep(Duration::from_millis(200));
            }
        }
    }
}

/// A drop guard that sets the flag that stops worker threads, even if the test panics.
pub(crate) struct Stop<'a>(pub(crate) &'a AtomicBool);

impl Drop for Stop<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

/// A fault or membership change to apply to the fleet.
#[derive(Debug, Clone, Copy)]
enum Step {
    /// An agent is killed, and restarts with its state.
    Crash,
    Freeze,
    /// The network splits at random for a few seconds.
    ShortSplit,
    /// A random network partition that continues until members are declared dead.
    LongSplit,
    /// The oldest agent, initially the store's creator, is isolated for longer than it takes to
    /// declare a member dead.
    LongCut,
    /// An agent stops cleanly, and restarts with its state.
    Restart,
    Join,
    /// The oldest agent leaves for good.
    Leave,
    /// A new agent joins, and the oldest one leaves.
    Replace,
}

const SHORT: [Step; 3] = [Step::Crash, Step::Freeze, Step::ShortSplit];
const OTHERS: [Step; 6] =
    [Step::LongSplit, Step::LongCut, Step::Restart, Step::Join, Step::Leave, Step::Replace];

/// A running agent in the chaos test: its machine, serial number and process.
struct Member {
    machine: usize,
    /// The agent's sequence number among all agents of the test, used in its name and state
    /// directory.
    serial: usize,
    process: Process,
}

struct Chaos<'a> {
    fleet: &'a Fleet,
    history: &'a Calls,
    dice: Dice,
    /// The fleet's agents, oldest first.
    agents: Vec<Member>,
    next_serial: usize,
}

impl Chaos<'_> {
    /// Starts an agent with all others as its seeds. The first agent has none, and so creates the
    /// store.
    fn start(&self, machine: usize, serial: usize) -> Process {
        std::fs::create_dir_all(self.fleet.folder.join(format!("s{serial}")))
            .expect("mkdir succeeds");
        let mut options = format!("--name a{serial} --state s{serial} --keep-identity");
        let others = self.agents.iter().filter(|agent| agent.machine != machine);
        let seeds: Vec<String> = others.map(|agent| address(agent.machine)).collect();
        if !seeds.is_empty() {
            options = format!("{options} --seeds {}", seeds.join(","));
        }
        self.fleet.agent(machine, &options)
    }

    /// Waits until every agent is ready, and has answered a read and a write of every key.
    fn wait_until_served(&self) {
        let since = Instant::now();
        for Member { machine, .. } in &self.agents {
            wait_for(&format!("the store serves at machine {machine}"), || {
                let calls = self.history[machine - 1].lock().expect("no client panics");
                let recent = calls.iter().rev().take_while(|call| call.ended > since);
                let recent = recent.filter(|call| call.begun > since);
                recent.map(|call| (call.key, call.is_write)).collect::<BTreeSet<_>>().len()
                    == 2 * KEYS
            });
            let what = format!("machine {machine} is ready");
            wait_for(&what, || self.fleet.http(*machine, "/readyz").0 == 200);
        }
    }

    fn join(&mut self) {
        let is_free = |machine: &usize| self.agents.iter().all(|agent| agent.machine != *machine);
        let Some(machine) = (1..=MACHINES).find(is_free) else { return };
        let serial = self.next_serial;
        self.next_serial += 1;
        let process = self.start(machine, serial);
        self.agents.push(Member { machine, serial, process });
        self.wait_until_served();
    }

    fn leave(&mut self) {
        if self.agents.len() > AGENTS_MIN {
            self.wait_until_served();
            self.agents.remove(0).process.terminate();
        }
    }

    /// Stops an agent with a signal, and restarts it after a delay.
    fn restart(&mut self, index: usize, ending: Signal, time: Duration) {
        self.agents[index].process.signal(ending);
        self.agents[index].process.wait().expect("the process exits");
        sleep(time);
        let Member { machine, serial, .. } = self.agents[index];
        self.agents[index].process = self.start(machine, serial);
    }

    /// Temporarily partitions the given agents from the rest of the fleet.
    fn split(&self, indices: &[usize], time: Duration) {
        let machines: Vec<usize> = indices.iter().map(|it| self.agents[*it].machine).collect();
        eprintln!("    machines {machines:?} are cut off for {time:?}");
        for machine in &machines {
            plug(self.fleet, *machine, 1);
        }
        sleep(time);
        for machine in &machines {
            plug(self.fleet, *machine, 0);
        }
        // A later step could hide what the agents make of a long cut.
        if time >= LONG_CUT_MIN {
            self.wait_until_served();
        }
    }

    fn take(&mut self, step: Step) {
        let count = self.agents.len();
        let index = self.dice.below(count as u64) as usize;
        let short = Duration::from_millis(100 + self.dice.below(4_000));
        let long = short + LONG_CUT_MIN;
        // At least one agent is on each side.
        let sides = 1 + self.dice.below((1 << count) - 2);
        let some: Vec<usize> = (0..count).filter(|index| sides >> index & 1 == 1).collect();
        let now = SystemTime::now()
            .duration_since(UNIX_EPOCH)
            .expect("the clock is after 1970")
            .as_secs();
        let (minute, second, machine) = (now / 60 % 60, now % 60, self.agents[index].machine);
        eprintln!("{minute:02}:{second:02} {step:?} among {count} agents; drew machine {machine}");
        match step {
            Step::Crash => self.restart(index, Signal::KILL, short),
            Step::Freeze => {
                self.agents[index].process.signal(Signal::STOP);
                sleep(short);
                self.agents[index].process.signal(Signal::CONT);
            }
            Step::ShortSplit => self.split(&some, short),
            Step::LongSplit => self.split(&some, long),
            Step::LongCut => self.split(&[0], long),
            Step::Restart => {
                self.wait_until_served();
                self.restart(index, Signal::TERM, Duration::ZERO);
            }
            Step::Join => self.join(),
            Step::Leave => self.leave(),
            Step::Replace => {
                self.join();
                self.leave();
            }
        }
        sleep(Duration::from_millis(self.dice.below(1_500)));
    }

    fn take_any(&mut self, steps: &[Step]) {
        let index = self.dice.below(steps.len() as u64) as usize;
        self.take(steps[index]);
    }

    /// Starts the fleet, injects each kind of fault and membership change, and then random ones
    /// until `end`.
    fn run(&mut self, end: Instant) {
        for _ in 0..AGENTS_MIN {
            self.join();
        }
        for step in [Step::LongCut, Step::Join, Step::Join] {
            self.take(step);
        }
        for step in SHORT {
            self.take(step);
        }
        for step in [Step::Replace, Step::LongSplit] {
            self.take(step);
            self.take_any(&SHORT);
        }
        for step in [Step::Leave, Step::Restart, Step::Leave] {
            self.take(step);
        }
        while Instant::now() < end {
            for _ in 0..3 {
                self.take_any(&SHORT);
            }
            self.take_any(&OTHERS);
        }
        self.wait_until_served();
    }
}

/// Checks linearizability even if the store has stopped serving, since a violation is the more
/// informative failure.
#[test]
fn the_store_stays_linearizable_under_random_faults() {
    let Some(fleet) = Fleet::new("chaos", MACHINES) else { return };
    let _teardown = Teardown(&fleet, MACHINES);
    let (history, stop) = (Calls::default(), AtomicBool::new(false));
    let dice = Dice(spinglass_testbed::seeds(1..2).start);
    let mut chaos =
        Chaos { fleet: &fleet, history: &history, dice, agents: Vec::new(), next_serial: 1 };
    let end = Instant::now() + Duration::from_secs(number("CHAOS_SECONDS", 0));
    let ran = scope(|scope| {
        let _stop = Stop(&stop);
        for client in 0..2 * MACHINES {
            let socket = fleet.folder.join(format!("{}.sock", client % MACHINES + 1));
            let (calls, stop) = (&history[client % MACHINES], &stop);
            scope.spawn(move || work(&socket, client, calls, stop));
        }
        scope.spawn(|| chaos.run(end)).join()
    });
    let calls = history.each_ref().map(|calls| calls.lock().expect("no client panics").clone());
    let calls = calls.concat();
    eprintln!("{} calls", calls.len());
    check(&calls);
    assert!(ran.is_ok(), "the history is linearizable, but a step failed");
}
