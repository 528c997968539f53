//! `spinglass top`: the fleet in a terminal, live: how it is, and its machines, zone by zone.

mod facts;
mod feed;
mod fleet;
mod panel;
mod requests;
#[cfg(test)]
mod samples;
mod screen;
mod search;
mod table;
mod theme;
pub(crate) mod words;

use std::io::{self, IsTerminal as _};
use std::time::Duration;

use anyhow::{Result, ensure};
use chrono::Local;
use clap::Args;
use ratatui::crossterm::event::{self, Event, KeyEventKind};
use tokio::sync::mpsc;

use self::feed::Feed;
use self::screen::{Action, KEYS, SEARCHES, Screen};
use self::theme::Theme;
use crate::output::Verdict;
use crate::socket::client::Client;

/// How often the keyboard input thread checks whether it should exit.
const KEYS_INTERVAL: Duration = Duration::from_millis(200);

/// Options of `top`.
#[derive(Debug, Args)]
#[command(after_help = help())]
pub(crate) struct Top {
    /// The zone to begin with [default: this machine's region, or the nearest zone with several
    /// rows]
    zone: Option<String>,
    #[command(flatten)]
    client: Client,
}

fn help() -> String {
    let keys: String = KEYS.iter().map(|(key, does)| format!("  {key:<29}{does}\n")).collect();
    format!(
        "Keys:\n{keys}\n{SEARCHES}\n\n\
         ● is up, ◆ has an alarm, ▲ is suspect (some receive nothing from it), ■ is down.\n\
         NO_COLOR=1 turns colours off.\n\n\
         Any zone can be entered: agents there are asked for those that this agent does not hold. \
         For\nscripts there is `spinglass table show ZONE --json`."
    )
}

/// Runs `spinglass top`, the live terminal view of the fleet, until the user quits.
///
/// # Errors
/// Standard input or output is not a terminal, no agent runs, or the zone can't be read.
pub(crate) async fn top(options: &Top) -> Result<Verdict> {
    ensure!(
        io::stdout().is_terminal() && io::stdin().is_terminal(),
        "spinglass top draws on a terminal: for scripts there is `spinglass table show --json`"
    );
    // Asks before the screen opens, so that a missing agent is an error and not an empty screen.
    let zone = match &options.zone {
        Some(zone) => Some(options.client.zone(zone).await?),
        None => None,
    };
    let snapshot = options.client.snapshot().await?;
    let mut screen = Screen::new(snapshot, zone, Local::now(), Theme::of_terminal());
    let mut feed = Feed::new(&options.client, screen.zone());
    let (sender, mut keys) = mpsc::channel(64);
    std::thread::spawn(move || read_keys(&sender));
    let mut terminal = ratatui::try_init()?;
    let _restored = Restored;
    loop {
        terminal.draw(|frame| screen.draw(frame))?;
        tokio::select! {
            key = keys.recv() => match key {
                Some(Event::Key(key)) if key.kind != KeyEventKind::Release => {
                    if screen.key(key) == Action::Stop {
                        return Ok(Verdict::Good);
                    }
                    feed.want(screen.zone(), screen.question());
                }
                // The size has changed, for example.
                Some(_) => (),
                None => return Ok(Verdict::Good),
            },
            Some(updates) = feed.next() => screen.apply(updates, Local::now()),
        }
    }
}

/// A guard that restores the terminal on drop, even if a signal ends the command.
struct Restored;

impl Drop for Restored {
    fn drop(&mut self) {
        ratatui::restore();
    }
}

/// Forwards terminal input events to `sender` until its receiver is dropped. It blocks, so it needs
/// a dedicated thread.
fn read_keys(sender: &mpsc::Sender<Event>) {
    while !sender.is_closed() {
        match event::poll(KEYS_INTERVAL) {
            Ok(false) => continue,
            Ok(true) => (),
            Err(_) => return,
        }
        let Ok(key) = event::read() else { return };
        if sender.blocking_send(key).is_err() {
            return;
        }
    }
}
