//! Clients that put items, send requests and publish by MQTT at one agent, and record the results.

use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use anyhow::{Result, ensure};

use super::door::Door;
use super::mqtt;

/// The pause of each client between two operations.
const INTERVAL: Duration = Duration::from_millis(200);
/// The topic on which the test clients put items (keyed records that expire).
pub(super) const ITEMS: &str = "ships";
/// The topic on which the test clients send requests, which workers echo back.
pub(super) const ECHO: &str = "echo";

/// The outcomes of all clients' operations. Each operation has a unique name, which is also its
/// payload.
#[derive(Debug, Default, Clone)]
pub(super) struct History {
    pub(super) items: Vec<String>,
    pub(super) replies: Vec<String>,
    /// Acknowledged MQTT messages that are not retained, with the number of each operation.
    pub(super) live: Vec<(usize, String)>,
    pub(super) retained: Vec<String>,
    /// The errors of failed operations. There must be none, since clients use only agents that are
    /// ready.
    pub(super) failures: Vec<String>,
}

/// The operation counter and result history that all test clients share.
#[derive(Debug, Default)]
pub(super) struct Recorder {
    /// The number of operations that the test clients have started.
    begun: AtomicUsize,
    history: Mutex<History>,
}

impl Recorder {
    pub(super) fn begun(&self) -> usize {
        self.begun.load(Ordering::SeqCst)
    }

    pub(super) fn history(&self) -> History {
        self.with(|history| history.clone())
    }

    fn with<T>(&self, work: impl FnOnce(&mut History) -> T) -> T {
        work(&mut self.history.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

/// The HTTP and MQTT endpoints of a running agent, with the recorder for its clients' results.
#[derive(Debug, Clone)]
pub(super) struct Target {
    pub(super) name: String,
    pub(super) door: Door,
    pub(super) broker: SocketAddr,
    pub(super) recorder: Arc<Recorder>,
}

impl Target {
    fn put_item(&self, number: usize) -> Result<()> {
        let key = format!("{}-{number}", self.name);
        let path = format!("/v1/items?topic={ITEMS}&key={key}&ttl=1h");
        let (status, body) = self.door.request("PUT", &path, "", r#"{"speed": 18}"#)?;
        ensure!(status < 300, "{path}: {status} {body}");
        self.recorder.with(|history| history.items.push(key));
        Ok(())
    }

    fn request(&self, number: usize) -> Result<()> {
        let text = format!("{}-{number}", self.name);
        let path = format!("/v1/topics/{ECHO}/request?timeout=9s&retry=true");
        let (status, reply) = self.door.request("POST", &path, "", &text)?;
        ensure!(status == 200 && reply == text, "request {text}: {status} {reply}");
        self.recorder.with(|history| history.replies.push(reply));
        Ok(())
    }

    fn publish_live(&self, number: usize) -> Result<()> {
        let topic = format!("mqtt/{}/live/{number}", self.name);
        mqtt::publish(self.broker, &topic, false)?;
        self.recorder.with(|history| history.live.push((number, topic)));
        Ok(())
    }

    fn publish_retained(&self, number: usize) -> Result<()> {
        let topic = format!("mqtt/{}/retained/{number}", self.name);
        mqtt::publish(self.broker, &topic, true)?;
        self.recorder.with(|history| history.retained.push(topic));
        Ok(())
    }
}

/// The client threads that send traffic to one agent. Dropping this stops them after their current
/// operations.
#[derive(Debug)]
pub(super) struct Clients {
    is_over: Arc<AtomicBool>,
    threads: Vec<JoinHandle<()>>,
}

impl Clients {
    pub(super) fn start(target: &Target) -> Self {
        let is_over = Arc::new(AtomicBool::new(false));
        let start = |operation: fn(&Target, usize) -> Result<()>| {
            let (target, is_over) = (target.clone(), Arc::clone(&is_over));
            thread::spawn(move || {
                while !is_over.load(Ordering::SeqCst) {
                    let number = target.recorder.begun.fetch_add(1, Ordering::SeqCst);
                    if let Err(error) = operation(&target, number) {
                        let failure = format!("{}: {error:#}", target.name);
                        target.recorder.with(|history| history.failures.push(failure));
                    }
                    thread::sleep(INTERVAL);
                }
            })
        };
        let operations =
            [Target::put_item, Target::request, Target::publish_live, Target::publish_retained];
        let threads = operations.into_iter().map(start).collect();
        Self { is_over, threads }
    }
}

impl Drop for Clients {
    fn drop(&mut self) {
        self.is_over.store(true, Ordering::SeqCst);
        for thread in self.threads.drain(..) {
            thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
        }
    }
}
