//! Keeps asking the agent for what the screen shows. Each kind of question has a task of its own,
//! so that a slow answer from another zone delays neither keys nor the agent's own news.

use std::time::Duration;

use anyhow::Result;
use spinglass_doors::told::{HostsTold, ZoneTold};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

use super::fleet::Doubts;
use super::requests::Look;
use crate::socket::client::Client;

/// The shortest and the longest pause between two looks.
const LOOK_EVERY: Duration = Duration::from_secs(1);
const LOOK_AT_LEAST_EVERY: Duration = Duration::from_secs(10);
/// Looks take at most one part in this many of the time, so that large zones stay cheap.
const SHARE: u32 = 20;
/// The interval between questions about doubtful machines, which go to all regions.
const DOUBTS_EVERY: Duration = Duration::from_secs(30);
/// A search goes to other agents once nothing has been typed for this long.
const TYPED: Duration = Duration::from_millis(250);
/// The interval at which a search is repeated.
const SEARCH_EVERY: Duration = Duration::from_secs(10);
/// The time that other zones have to answer.
const ANSWER_WITHIN: Duration = Duration::from_secs(5);

/// A query, and the zone in which to ask it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Question {
    pub(super) zone: String,
    pub(super) sql: String,
}

/// An answer for the screen.
#[derive(Debug)]
pub(super) enum News {
    Look(Result<Look>),
    /// A zone that is not on the agent's path.
    Zone(String, Result<ZoneTold>),
    Found(Question, Result<HostsTold>),
    Doubts(Doubts),
}

/// The tasks, which end with this.
#[derive(Debug)]
pub(super) struct Feed {
    zone: watch::Sender<String>,
    question: watch::Sender<Option<Question>>,
    news: mpsc::Receiver<News>,
    _tasks: JoinSet<()>,
}

impl Feed {
    pub(super) fn new(client: &Client, zone: &str) -> Self {
        let (sender, news) = mpsc::channel(16);
        let (zone, zones) = watch::channel(zone.to_owned());
        let (question, questions) = watch::channel(None);
        let mut tasks = JoinSet::new();
        tasks.spawn(look(client.clone(), zones, sender.clone()));
        tasks.spawn(search(client.clone(), questions, sender.clone()));
        tasks.spawn(doubt(client.clone(), sender));
        Self { zone, question, news, _tasks: tasks }
    }

    /// Asks for this zone and this question from now on.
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

    /// Waits for the next answer. A call that is dropped before it returns loses none.
    pub(super) async fn next(&mut self) -> Option<News> {
        self.news.recv().await
    }
}

async fn look(client: Client, mut zones: watch::Receiver<String>, news: mpsc::Sender<News>) {
    loop {
        let zone = zones.borrow_and_update().clone();
        let begun = Instant::now();
        let looked = async {
            let look = client.look().await;
            let is_told = |look: &Look| look.path.iter().any(|told| told.path == zone);
            let is_elsewhere = look.as_ref().is_ok_and(|look| !is_told(look));
            news.send(News::Look(look)).await.ok()?;
            if is_elsewhere {
                let told = client.zone(&zone).await;
                news.send(News::Zone(zone, told)).await.ok()?;
            }
            Some(())
        };
        tokio::select! {
            looked = looked => if looked.is_none() { return },
            // Another zone is wanted at once.
            changed = zones.changed() => if changed.is_ok() { continue } else { return },
        }
        let pause = (begun.elapsed() * SHARE).clamp(LOOK_EVERY, LOOK_AT_LEAST_EVERY);
        tokio::select! {
            () = sleep(pause) => (),
            changed = zones.changed() => if changed.is_err() { return },
        }
    }
}

async fn search(
    client: Client,
    mut questions: watch::Receiver<Option<Question>>,
    news: mpsc::Sender<News>,
) {
    loop {
        let question = questions.borrow_and_update().clone();
        let asked = async {
            // Without a question, this waits for the next one.
            let Some(question) = question else { return std::future::pending().await };
            sleep(TYPED).await;
            let found = client.hosts(&question.zone, &question.sql, ANSWER_WITHIN).await;
            news.send(News::Found(question, found)).await.ok()?;
            sleep(SEARCH_EVERY).await;
            Some(())
        };
        tokio::select! {
            asked = asked => if asked.is_none() { return },
            changed = questions.changed() => if changed.is_err() { return },
        }
    }
}

async fn doubt(client: Client, news: mpsc::Sender<News>) {
    loop {
        // An agent that does not answer is told of by the looks.
        if let Ok(hosts) = client.hosts("/", Doubts::SQL, ANSWER_WITHIN).await
            && news.send(News::Doubts(Doubts::of(&hosts))).await.is_err()
        {
            return;
        }
        sleep(DOUBTS_EVERY).await;
    }
}
