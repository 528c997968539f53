//! Publishes through an agent: by the standard input of `spinglass send`, or by HTTP.

use std::time::Duration;

use anyhow::{Context as _, Result};
use tokio::io::AsyncWriteExt as _;
use tokio::process::ChildStdin;
use tokio::sync::mpsc;
use tokio::time::timeout;

use super::{http, line};
use crate::member::load::Publisher;
use crate::member::protocol::Report;
use crate::member::send_report;

/// The maximum number of message lines per write to the agent, which mimics a program with buffered
/// output.
const LINES_MAX: usize = 64;
/// The interval at which a sender repeats its probe message, which tests the delivery path before
/// the benchmark starts.
const PROBE_INTERVAL: Duration = Duration::from_millis(200);

/// The interface through which messages are written to the agent.
#[derive(Debug)]
pub(super) enum Sink {
    Pipe(ChildStdin),
    Http(http::Connection),
}

/// A channel to the task that publishes messages through the agent. The default value has no task,
/// for a member that only receives.
#[derive(Debug, Clone, Default)]
pub(super) struct Outlet(Option<mpsc::Sender<Vec<u8>>>);

impl Outlet {
    /// Spawns the task that writes messages to `sink`. It keeps sending `probe` until the first
    /// real message is offered.
    pub(super) fn start(sink: Sink, mut probe: Vec<u8>) -> Self {
        let capacity = if matches!(sink, Sink::Pipe(_)) { LINES_MAX } else { 1 };
        let (sender, lines) = mpsc::channel(capacity);
        line::encode(&mut probe);
        tokio::spawn(async move {
            if let Err(error) = sink.forward(lines, probe).await {
                // If the controller is gone, this process ends soon.
                let _ = send_report(&Report::Trouble(format!("cannot publish: {error:#}")));
            }
        });
        Self(Some(sender))
    }
}

impl Publisher for Outlet {
    async fn offer(&self, mut message: Vec<u8>) -> Result<()> {
        line::encode(&mut message);
        Ok(self.0.as_ref().context("this member only receives")?.send(message).await?)
    }
}

impl Sink {
    async fn forward(mut self, mut lines: mpsc::Receiver<Vec<u8>>, probe: Vec<u8>) -> Result<()> {
        let mut batch = Vec::new();
        while timeout(PROBE_INTERVAL, lines.recv_many(&mut batch, LINES_MAX)).await.is_err() {
            self.write(&mut vec![probe.clone()]).await?;
        }
        while !batch.is_empty() {
            self.write(&mut batch).await?;
            batch.clear();
            lines.recv_many(&mut batch, LINES_MAX).await;
        }
        Ok(())
    }

    async fn write(&mut self, lines: &mut Vec<Vec<u8>>) -> Result<()> {
        match self {
            Self::Pipe(pipe) => {
                // The last line needs its end, too.
                lines.push(Vec::new());
                pipe.write_all(&lines.join(&b'\n')).await?;
            }
            Self::Http(connection) => {
                for line in lines {
                    http::publish(connection, line).await?;
                }
            }
        }
        Ok(())
    }
}
