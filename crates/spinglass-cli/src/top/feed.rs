//! Keeps asking the agent for what the screen shows. Each kind of question has a task of its own,
//! so that a slow answer from another zone delays neither keys nor the agent's own news.

use std::time::Duration;

use anyhow::Result;
use spinglass_agent::internal::Reason;
use spinglass_agent::types::{HostsInfo, ZoneInfo};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

use super::fleet::Doubts;
use super::requests::Snapshot;
use crate::commands::status::Report;
use crate::socket::client::Client;

/// The minimum pause between two polls of the agent for screen data.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
const POLL_INTERVAL_MAX: Duration = Duration::from_secs(10);
/// The pause after a poll, as a multiple of the time that the poll took, so that watching large
/// zones stays cheap.
const SHARE: u32 = 20;
/// The interval between fleet-wide queries for machines that show signs of trouble.
const DOUBTS_INTERVAL: Duration = Duration::from_secs(30);
/// The debounce delay between the last keystroke and sending a search to other agents.
const TYPED: Duration = Duration::from_millis(250);
/// The interval at which a search is repeated.
const SEARCH_INTERVAL: Duration = Duration::from_secs(10);
/// The timeout for other zones' replies to a host query.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(5);

/// An SQL query over hosts, and the zone whose hosts it searches.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Question {
    pub(super) zone: String,
    pub(super) sql: String,
}

/// A result from one of the background polling tasks, for `spinglass top` to display.
#[derive(Debug)]
pub(super) enum Update {
    Snapshot(Result<Snapshot>),
    /// The path and fetched rows of a zone that does not contain the local agent.
    Zone(String, Result<ZoneInfo>),
    Found(Question, Result<HostsInfo>),
    Doubts(Doubts),
    /// The reasons of the verdict.
    Reasons(Vec<Reason>),
}

/// Owns the background tasks that poll the agent for `spinglass top`, and cancels them on drop.
#[derive(Debug)]
pub(super) struct Feed {
    zone: watch::Sender<String>,
    question: watch::Sender<Option<Question>>,
    updates: mpsc::Receiver<Update>,
    _tasks: JoinSet<()>,
}

impl Feed {
    pub(super) fn new(client: &Client, zone: &str) -> Self {
        let (sender, updates) = mpsc::channel(16);
        let (zone, zones) = watch::channel(zone.to_owned());
        let (question, questions) = watch::channel(None);
        let mut tasks = JoinSet::new();
        tasks.spawn(snapshot(client.clone(), zones, sender.clone()));
        tasks.spawn(search(client.clone(), questions, sender.clone()));
        tasks.spawn(verdict(client.clone(), sender.clone()));
        tasks.spawn(doubt(client.clone(), sender));
        Self { zone, question, updates, _tasks: tasks }
    }

    /// Sets the zone and the query to poll from now on.
    pub(super) fn want(&self, zone: &str, question: Option<Question>) {
        self.zone.send_if_modified(|wanted| {
            let is_new = wanted != zone;
            if is_new {
                zone.clone_into(wanted);
            }
            is_new
        });
        self.question.send_if_modified(|wanted| {
            let is_new = *wanted != question;
            *wanted = question;
            is_new
        });
    }

    /// Waits for the next result from any polling task. Cancel-safe.
    pub(super) async fn next(&mut self) -> Option<Update> {
        self.updates.recv().await
    }
}

async fn snapshot(
    client: Client,
    mut zones: watch::Receiver<String>,
    updates: mpsc::Sender<Update>,
) {
    loop {
        let zone = zones.borrow_and_update().clone();
        let begun = Instant::now();
        let looked = async {
            let snapshot = client.snapshot().await;
            let is_on_path =
                |snapshot: &Snapshot| snapshot.path.iter().any(|info| info.path == zone);
            let is_elsewhere = snapshot.as_ref().is_ok_and(|snapshot| !is_on_path(snapshot));
            updates.send(Update::Snapshot(snapshot)).await.ok()?;
            if is_elsewhere {
                let info = client.zone(&zone).await;
                updates.send(Update::Zone(zone, info)).await.ok()?;
            }
            Some(())
        };
        tokio::select! {
            looked = looked => if looked.is_none() { return },
            // Another zone is wanted at once.
            changed = zones.changed() => if changed.is_ok() { continue } else { return },
        }
        let pause = (begun.elapsed() * SHARE).clamp(POLL_INTERVAL, POLL_INTERVAL_MAX);
        tokio::select! {
            () = sleep(pause) => (),
            changed = zones.changed() => if changed.is_err() { return },
        }
    }
}

async fn search(
    client: Client,
    mut questions: watch::Receiver<Option<Question>>,
    updates: mpsc::Sender<Update>,
) {
    loop {
        let question = questions.borrow_and_update().clone();
        let asked = async {
            // Without a question, this waits for the next one.
            let Some(question) = question else { return std::future::pending().await };
            sleep(TYPED).await;
            let found = client.hosts(&question.zone, &question.sql, ANSWER_TIMEOUT).await;
            updates.send(Update::Found(question, found)).await.ok()?;
            sleep(SEARCH_INTERVAL).await;
            Some(())
        };
        tokio::select! {
            asked = asked => if asked.is_none() { return },
            changed = questions.changed() => if changed.is_err() { return },
        }
    }
}

async fn verdict(client: Client, updates: mpsc::Sender<Update>) {
    loop {
        if let Ok(report) = Report::fetch(&client).await
            && updates.send(Update::Reasons(report.verdict.reasons)).await.is_err()
        {
            return;
        }
        sleep(POLL_INTERVAL_MAX).await;
    }
}

async fn doubt(client: Client, updates: mpsc::Sender<Update>) {
    loop {
        // The polling task reports an agent that does not answer.
        if let Ok(hosts) = client.hosts("/", Doubts::SQL, ANSWER_TIMEOUT).await
            && updates.send(Update::Doubts(Doubts::of(&hosts))).await.is_err()
        {
            return;
        }
        sleep(DOUBTS_INTERVAL).await;
    }
}
