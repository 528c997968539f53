//! `spinglass on`: runs a program for each event.

use std::pin::pin;

use anyhow::{Context as _, Result, ensure};
use clap::Args;
use tokio::process::Command;
use tokio::task::JoinSet;

use crate::daemon::events::{EventKind, Machine};
use crate::daemon::handlers::{Queue, as_declared, run};
use crate::error::Code;
use crate::output::{Format, Verdict, reader_gone, write};
use crate::socket::client::{Client, next};
use crate::socket::endpoint::unexpected;
use crate::socket::protocol::{Answer, Request};

/// The maximum bytes of an event handler's output that `spinglass on` prints.
const PRINTED_BYTES_MAX: usize = 1 << 20;

/// Command-line options of `spinglass on`, which runs a program for each selected event.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  spinglass on member-failed -- /usr/local/bin/page
  spinglass on member-join,member-leave -- sh -c 'cat >> machines.log'
  spinglass on topic:deploy -- ./deploy.sh          then, anywhere: echo v2 | spinglass send deploy

Events are member-join, member-leave, member-failed (machines of this region), topic:NAME, and
user:NAME, which ends the message with a newline as Serf does. The program gets SPINGLASS_EVENT and
SPINGLASS_NAME, and the message or a line for each machine on its standard input, in Serf's format;
also Serf's own variables. To run it on only one machine:

  spinglass on member-failed -- sh -c 'spinglass lock page --once \"$SPINGLASS_EVENT_ID\" -- page'

An agent runs such programs itself with --on, or [[on]] in its settings.")]
pub(crate) struct On {
    /// The events, separated by commas
    #[arg(value_delimiter = ',', required = true)]
    events: Vec<EventKind>,
    /// The program, and its arguments
    #[arg(last = true, required = true)]
    command: Vec<String>,
    #[command(flatten)]
    client: Client,
}

/// Runs `spinglass on`: subscribes to the given events at the local agent, and runs the user's
/// program for them.
///
/// # Errors
/// No agent runs, or it has ended.
pub(crate) async fn on(options: &On, format: Format) -> Result<Verdict> {
    let On { events, command, client } = options;
    let request = Request::Events { kinds: events.iter().map(EventKind::canonical).collect() };
    let mut agent = client.open_stream(&request).await?;
    let mut own = Machine::default();
    let (mut queue, mut running) = (Queue::default(), JoinSet::<Result<String>>::new());
    let mut gone = pin!(reader_gone());
    loop {
        tokio::select! {
            // A program that has begun may finish.
            () = &mut gone, if running.is_empty() => return Ok(Verdict::Good),
            answer = next(&mut agent), if queue.has_room() => match answer? {
                Some(Answer::Machine(machine)) => own = machine,
                Some(Answer::Event(event)) => queue.add(as_declared(event, events)),
                Some(Answer::Error(error)) => anyhow::bail!(error),
                Some(_) => return Err(unexpected()),
                None => anyhow::bail!(Code::Unavailable.with("the agent has ended")),
            },
            Some(ran) = running.join_next() => match ran? {
                Ok(output) if !output.is_empty() => write(format!("{output}\n").as_bytes())?,
                Ok(_) => (),
                Err(error) => format.say(&format!("{error:#}")),
            },
        }
        if running.is_empty()
            && let Some(batch) = queue.take(false)
        {
            for lost in batch.iter().filter(|it| it.follows_gap) {
                format.say(&format!("gap: messages of {} are lost", lost.kind));
            }
            let (words, own) = (command.clone(), own.clone());
            running.spawn(async move {
                let mut program = Command::new(words.first().map_or("", String::as_str));
                program.args(words.iter().skip(1));
                let (status, output) =
                    run(program, &batch, &own, PRINTED_BYTES_MAX).await.context(words.join(" "))?;
                ensure!(status.success(), "{} failed ({status}): {output}", words.join(" "));
                Ok(output)
            });
        }
    }
}
