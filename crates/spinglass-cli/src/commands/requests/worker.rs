//! The lifecycle of a worker command: it connects, reconnects, withdraws and finishes its jobs.

use std::future::pending;
use std::pin::pin;

use anyhow::Result;
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader, split};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::sleep;

use super::link::{Link, OwnMember, first_answer, to_agent};
use crate::ending::interruption;
use crate::join::Join;
use crate::output::{Format, Verdict};
use crate::socket::client::Client;
use crate::socket::endpoint::write_line;
use crate::socket::protocol::{Answer, Request};
use crate::socket::reconnect::{Outage, RECONNECT_INTERVAL};
use crate::socket::requests::{JobInfo, Offer, Outcome, Report};

/// A CLI worker for requests or queue-group messages. `start` is called for each job, and returns
/// the future that processes it. If it fails, the job goes to another worker, and this one ends.
pub(crate) struct Work<'a, S> {
    pub(crate) offer: Offer,
    /// How many more jobs the worker accepts before it deregisters.
    pub(crate) jobs_left: u64,
    pub(crate) client: &'a Client,
    pub(crate) join: &'a Join,
    pub(crate) format: Format,
    pub(crate) start: S,
}

impl<S, F> Work<'_, S>
where
    S: FnMut(JobInfo) -> Result<F>,
    F: Future<Output = Outcome> + Send + 'static,
{
    /// Processes jobs until `jobs_left` is used up, `end` completes or a signal arrives, then
    /// deregisters and finishes the running ones. A further signal abandons them.
    pub(crate) async fn run_until(mut self, end: impl Future<Output = ()>) -> Result<Verdict> {
        let (stop, stopping) = watch::channel(false);
        let signals = async {
            tokio::select! {
                result = interruption(true) => result?,
                () = end => (),
            }
            stop.send_replace(true);
            interruption(false).await
        };
        tokio::select! {
            biased;
            // The second signal has cut jobs short.
            result = signals => Ok(result.map(|()| Verdict::Interrupted)?),
            result = self.stay_connected(&stopping) => result.map(|()| Verdict::Good),
        }
    }

    async fn stay_connected(&mut self, stopping: &watch::Receiver<bool>) -> Result<()> {
        let (request, client, join) = (Request::Serve(self.offer.clone()), self.client, self.join);
        // An own member might not reach the fleet of an agent that has run here.
        let mut needs_agent = !join.configures_member() && client.used_socket().is_some();
        let mut outage = Outage::default();
        loop {
            let mut signal = stopping.clone();
            let stopped = async move { Ok(signal.wait_for(|it| *it).await.map(drop)?) };
            if self.jobs_left == 0 {
                return Ok(());
            } else if let Some(link) = to_agent(client, join, &request).await? {
                needs_agent = true;
                outage.end();
                self.take_jobs(link, stopped).await?;
            } else if !needs_agent {
                let member = OwnMember::start(join).await?;
                let until = async {
                    tokio::select! {
                        result = stopped => result,
                        result = agent_start(&member, client, join) => result,
                    }
                };
                let result = self.take_jobs(member.link(request.clone())?, until).await;
                member.leave().await;
                result?;
            } else if outage.begin() {
                let socket = client.socket();
                self.format.say(&format!(
                    "spinglass: waiting for the agent at {} to come back",
                    socket.path().display()
                ));
            }
            if *stopping.borrow() {
                return Ok(());
            }
            sleep(RECONNECT_INTERVAL).await;
        }
    }

    /// Accepts and runs jobs until the future `until` completes or the agent disconnects, then
    /// waits for the running jobs to finish.
    async fn take_jobs(
        &mut self,
        mut link: Link,
        until: impl Future<Output = Result<()>>,
    ) -> Result<()> {
        if first_answer(&mut link).await?.is_none() {
            return Ok(());
        }
        self.format.say(&format!("spinglass: serving {:?}", self.offer.topic));
        let (answers, mut out) = split(link);
        let (mut lines, mut until) = (BufReader::new(answers).lines(), pin!(until));
        let (mut running, mut has_more, mut is_withdrawn) = (JoinSet::new(), true, false);
        while has_more || !running.is_empty() {
            let report = tokio::select! {
                result = &mut until, if !is_withdrawn => {
                    result?;
                    is_withdrawn = true;
                    if !running.is_empty() {
                        self.format.say("spinglass: finishing the running jobs");
                    }
                    Report::Withdraw
                }
                Some(report) = running.join_next() => report?,
                line = lines.next_line(), if has_more => {
                    let answer = line.ok().flatten().and_then(|it| serde_json::from_str(&it).ok());
                    let Some(Answer::Job(job)) = answer else {
                        has_more = false;
                        continue;
                    };
                    let ticket = job.ticket;
                    let outcome = match (self.start)(job) {
                        Ok(outcome) => outcome,
                        Err(error) => {
                            let outcome = Outcome::Returned;
                            let _ = write_line(&mut out, &Report::Ended { ticket, outcome }).await;
                            // The agent closes its side when it has read that.
                            let _ = lines.next_line().await;
                            return Err(error);
                        }
                    };
                    running.spawn(async move { Report::Ended { ticket, outcome: outcome.await } });
                    self.jobs_left = self.jobs_left.saturating_sub(1);
                    if self.jobs_left > 0 {
                        continue;
                    }
                    Report::Withdraw
                }
            };
            // If the agent is gone, the next read reports that.
            let _ = write_line(&mut out, &report).await;
        }
        // The agent closes its side when it has read all reports.
        let _ = out.shutdown().await;
        let _ = lines.next_line().await;
        Ok(())
    }
}

/// Waits until a local agent has started that should replace the command's embedded node.
async fn agent_start(member: &OwnMember, client: &Client, join: &Join) -> Result<()> {
    member.meet().await?;
    if join.configures_member() {
        return pending().await;
    }
    while !client.agent_info().await.is_ok_and(|info| info.is_some()) {
        sleep(RECONNECT_INTERVAL).await;
    }
    Ok(())
}
