//! The options by which `serve` and `recv` join a queue group.

use clap::Args;

use crate::socket::requests::Offer;

#[derive(Debug, Args)]
#[group(skip)]
pub(crate) struct GroupOptions {
    /// Share the topic's published messages with this queue group: each goes to one worker
    #[arg(long, value_name = "GROUP", group = "queue_group")]
    queue: Option<String>,
    /// The same for a group whose jobs lie in the topic's journal, and so outlive the machines of
    /// their publishers
    #[arg(long, value_name = "GROUP", group = "queue_group")]
    durable_queue: Option<String>,
    /// Give a job to another worker up to N times, if one that has begun it is lost; by default 0,
    /// and 5 with --durable-queue
    #[arg(long, value_name = "N", requires = "queue_group")]
    repeats: Option<u32>,
}

impl GroupOptions {
    pub(crate) const fn is_given(&self) -> bool {
        self.queue.is_some() || self.durable_queue.is_some()
    }

    pub(crate) fn may_repeat(&self) -> bool {
        match self.repeats {
            Some(repeats) => repeats > 0,
            None => self.durable_queue.is_some(),
        }
    }

    /// The offer of a worker that takes one job at a time.
    pub(crate) fn offer(&self, topic: &str) -> Offer {
        Offer {
            topic: topic.into(),
            queue: self.queue.clone().or_else(|| self.durable_queue.clone()),
            is_durable: self.durable_queue.is_some(),
            concurrency: 1,
            prefetch: 0,
            repeats: self.repeats,
            retries: 0,
            deadline: None,
        }
    }
}
