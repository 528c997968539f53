//! `recv --durable`, `--from` and `--since`: prints the messages of a journal.

use std::io::{self, Write as _};

use anyhow::{Result, bail};

use crate::error::Code;
use crate::output::{Format, note, unwritten, while_read};
use crate::socket::client::{Client, Subscription};
use crate::socket::delivery::{DeliveryKind, Form};
use crate::socket::endpoint::unexpected;
use crate::socket::journal::{JournalAnswer, JournalRequest, Reading, Session, is_outage};
use crate::socket::progress::WRITE_BYTES;
use crate::socket::reconnect::{Outage, RECONNECT_INTERVAL};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Outcome {
    Printed,
    /// Only a time was asked for, and no journal has answered.
    NoJournal,
}

pub(super) struct Replay<'a> {
    pub(super) reading: Reading,
    /// The messages that are still to be printed.
    pub(super) left: u64,
    pub(super) form: Form,
    pub(super) format: Format,
    pub(super) client: &'a Client,
}

impl Replay<'_> {
    /// # Errors
    /// No agent runs, it refuses, another reader takes over, or standard output is closed.
    pub(super) async fn run(mut self) -> Result<Outcome> {
        let outcome = while_read(self.follow()).await?;
        // A reader that ends after the last message must not cut this short.
        if outcome == Outcome::Printed {
            self.commit().await?;
        }
        Ok(outcome)
    }

    async fn follow(&mut self) -> Result<Outcome> {
        let mut outage = Outage::default();
        loop {
            match Session::open(self.client, JournalRequest::Read(self.reading.clone())).await {
                Ok(session) => {
                    if !self.accept(&session.answer)? {
                        return Ok(Outcome::NoJournal);
                    }
                    outage.end();
                    self.print(session.into_events()).await?;
                }
                Err(error) if is_outage(&error) && self.client.used_socket().is_some() => (),
                Err(error) if is_outage(&error) && self.is_optional() => {
                    return Ok(Outcome::NoJournal);
                }
                // A reader waits for a quorum, also for that of the store.
                Err(error) if Code::of(&error) == Code::Unavailable && outage.is_open() => (),
                Err(error) => return Err(error),
            }
            if self.left == 0 {
                return Ok(Outcome::Printed);
            }
            if outage.begin() {
                note("spinglass: the agent is gone: waiting for it to come back");
            }
            tokio::time::sleep(RECONNECT_INTERVAL).await;
        }
    }

    const fn is_optional(&self) -> bool {
        let Reading { durable, from, printed, .. } = &self.reading;
        durable.is_none() && from.is_none() && printed.is_none()
    }

    /// Returns whether a journal's events follow the agent's first answer.
    fn accept(&mut self, answer: &JournalAnswer) -> Result<bool> {
        let opened = match answer {
            JournalAnswer::Opened(opened) => opened,
            JournalAnswer::NoJournal => return Ok(false),
            JournalAnswer::Unanswered => {
                note(
                    "spinglass: no journal answers: reading the senders' histories, which may \
                     have less",
                );
                return Ok(false);
            }
            _ => return Err(unexpected()),
        };
        if let Some(notice) = &opened.notice {
            self.format.say(&format!("spinglass: {notice}"));
        }
        let Reading { from, printed, .. } = &mut self.reading;
        if printed.is_none() && from.is_some_and(|from| from.max(1) != opened.first_offset) {
            let first = opened.first_offset;
            self.format
                .say(&format!("spinglass: the name exists, so it continues at offset {first}"));
        }
        *printed = Some(opened.first_offset - 1);
        self.reading.token = opened.token;
        Ok(true)
    }

    /// Prints events until none are left to print, or the agent is gone.
    async fn print(&mut self, mut events: Subscription) -> Result<()> {
        let mut text = Vec::new();
        while self.left > 0 {
            let Some(first) = events.next().await else { break };
            let (mut next, mut last, mut end) = (Some(first), None, None);
            while let Some(delivery) = next.take() {
                if let DeliveryKind::Ended { reason } = delivery.what {
                    end = Some(reason);
                    break;
                }
                // A notice goes to standard error at once, so earlier messages must be out.
                if !delivery.is_message() {
                    write(&mut text)?;
                }
                match self.format {
                    Format::Json => delivery.as_json(&mut text)?,
                    Format::Text => delivery.as_text(self.form, &mut text)?,
                }
                self.left -= u64::from(delivery.is_message());
                last = delivery.offset();
                // An acknowledgement shows that a slow program still reads, so they stay frequent.
                if self.left > 0 && text.len() < WRITE_BYTES {
                    next = events.try_next();
                }
            }
            write(&mut text)?;
            self.reading.printed = last.or(self.reading.printed);
            if let Some(reason) = end {
                bail!(Code::Conflict.with(reason));
            }
            if let Some(last) = last.filter(|_| self.reading.durable.is_some()) {
                events.ack(last).await;
            }
        }
        Ok(())
    }

    /// Waits until the name's next reader is sure to continue after the printed messages.
    async fn commit(&self) -> Result<()> {
        let Reading { filter, durable, printed, .. } = &self.reading;
        let (Some(name), Some(offset)) = (durable.clone(), *printed) else { return Ok(()) };
        let level = filter.split('/').next().unwrap_or_default().into();
        let committed =
            Session::open(self.client, JournalRequest::Ack { level, name, offset }).await;
        committed
            .map(drop)
            .map_err(|error| error.context("the next reader may get these messages again"))
    }
}

fn write(text: &mut Vec<u8>) -> Result<()> {
    let mut out = io::stdout().lock();
    out.write_all(text).and_then(|()| out.flush()).map_err(unwritten)?;
    text.clear();
    Ok(())
}
