//! The panel below the table: one machine's state, what to check, and its attributes.

use chrono::{DateTime, Local};
use ratatui::style::Stylize as _;
use ratatui::text::{Line, Span};
use serde_json::Value as Json;

use super::facts::facts;
use super::fleet::{Entry, Health, Kind};
use super::theme::Theme;
use super::words::{clock, list, part, percent, sentence, span, wrapped};
use crate::output::{cut, padded, width};
use crate::values::shown;

/// The number of free terminal lines needed to show the machine details panel automatically.
pub(super) const HEIGHT_MIN: usize = 6;
/// The maximum number of lines in the details panel that describe a machine's problem.
const SAYS_MAX: usize = 3;
/// The minimum width of one column of attributes in the details panel, in terminal columns.
const FACT: usize = 36;
const GAP: &str = "  ";

/// Renders the details panel of a machine: its name, any problem, and its attributes.
pub(super) fn panel(
    entry: &Entry,
    columns: usize,
    rows: usize,
    now: DateTime<Local>,
    theme: Theme,
) -> Vec<Line<'static>> {
    let title = format!(" {} in {} ", entry.name, entry.zone);
    let title = cut(&title, columns.saturating_sub(GAP.len()));
    let rule = "─".repeat(columns.saturating_sub(GAP.len() + width(&title)));
    let mut lines = vec![Line::from(vec!["──".dim(), title.bold(), rule.dim()])];
    let state = wrapped(&condition(entry, now), columns, SAYS_MAX);
    lines.extend(state.into_iter().map(|line| Line::styled(line, theme.of(entry.health))));
    let mut facts = facts(&entry.attributes, now);
    // These are shown together, and a machine that is down has none.
    facts.retain(|(name, _)| !["load", "cpus", "memory", "memory_used"].contains(&&**name));
    facts.splice(..0, usage(entry));
    lines.extend(in_columns(&facts, columns, rows.saturating_sub(lines.len())));
    lines
}

/// Explains why a machine is down or unhealthy, and what the operator should check.
fn condition(entry: &Entry, now: DateTime<Local>) -> String {
    let contacts = entry.attributes.get("contacts").and_then(Json::as_array);
    let port = contacts.and_then(|contacts| contacts.first()?.as_str()?.rsplit_once(':'));
    let port = port.and_then(|(_, port)| port.parse::<u16>().ok());
    let passes = port.map_or_else(|| "UDP".into(), |port| format!("UDP port {port}"));
    match (&entry.kind, entry.health) {
        (Kind::Machine { since, .. }, Health::Down) => {
            let since = since.map(|since| {
                let seconds = (now - since).num_seconds() as f64;
                format!(" since {}, for {}", clock(since, now), span(seconds))
            });
            format!(
                "Down{}. It does not respond. Check that it runs, and that {passes} is open.",
                since.unwrap_or_default()
            )
        }
        (Kind::Machine { suspected_by, .. }, Health::Doubtful) => {
            let does = if suspected_by.len() == 1 { "does" } else { "do" };
            format!(
                "Suspect. {} {does} not receive from it. Check that {passes} is open.",
                list(suspected_by)
            )
        }
        (_, Health::Alarm) => sentence("it has an alarm: `spinglass doctor` there shows the cause"),
        _ => String::new(),
    }
}

fn usage(entry: &Entry) -> Vec<(String, String)> {
    let usage = entry.usage();
    let load = usage.load.map(|load| {
        let load = shown(&Json::from(load));
        let cpus = usage.cpus.map(|cpus| format!(" on {cpus} CPUs"));
        ("load".to_owned(), format!("{load}{}", cpus.unwrap_or_default()))
    });
    let memory = match (usage.memory_used, usage.memory) {
        (Some(share), Some(all)) => Some(part(share * all, all)),
        (share, _) => share.map(percent),
    };
    load.into_iter().chain(memory.map(|memory| ("memory".to_owned(), memory))).collect()
}

/// Lays out attributes in as many columns as fit, read from top to bottom.
fn in_columns(facts: &[(String, String)], room: usize, rows: usize) -> Vec<Line<'static>> {
    let beside = (room / FACT).max(1);
    let each = (room / beside).saturating_sub(GAP.len());
    let names = facts.iter().map(|(name, _)| width(name)).max().unwrap_or(0).min(each / 2);
    let height = facts.len().div_ceil(beside).min(rows);
    let is_cut = height * beside < facts.len();
    let line = |row: usize| {
        if is_cut && row + 1 == height {
            let left = facts.len() - (height - 1) * beside;
            return Line::from(format!("and {left} more: `spinglass table --all`")).dim();
        }
        let height = if is_cut { height - 1 } else { height };
        let fact = |column: usize| {
            let (name, says) = facts.get(column * height + row)?;
            let says = padded(&cut(says, each.saturating_sub(names + GAP.len())), each - names);
            let name = padded(&cut(name, names), names + GAP.len());
            Some([Span::raw(name).dim(), Span::raw(says)])
        };
        Line::from((0..beside).filter_map(fact).flatten().collect::<Vec<_>>())
    };
    (0..height).map(line).collect()
}
