//! The table: its columns, their order and widths, and the lines in sight.

use std::cmp::Ordering;
use std::collections::BTreeSet;

use chrono::{DateTime, Local};
use ratatui::style::{Modifier, Style, Stylize as _};
use ratatui::text::{Line, Span};
use serde_json::Value as Json;

use super::facts::{is_for_people, rank, says};
use super::fleet::{Entry, Health, Kind, natural};
use super::theme::Theme;
use super::words::{ago, clock, count, part, percent, span};
use crate::output::{cut, padded, width};
use crate::values::shown;

/// The maximum width of a table column with arbitrary content, such as names or attribute values,
/// in terminal columns.
const COLUMN_MAX: usize = 28;
/// The space between two columns.
const GAP: &str = "  ";
/// The width of a row's health symbol and the space after it, in terminal columns.
const MARK: usize = 2;
const BAR: usize = 8;
/// The width of the percentage after a usage bar, in terminal columns.
const PERCENT: usize = 5;
/// The width of a memory usage label such as `121.1 of 127.5 GiB`, in terminal columns.
const MEMORY: usize = 18;
/// The minimum terminal width at which memory use is shown in bytes instead of as a percentage.
const WIDE: usize = 76;
/// The number of seconds without an update after which a row is dimmed.
const STALE_SECONDS: f64 = 30.0;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Column {
    Name,
    /// The zone that contains each machine, shown in search results that span zones.
    Zone,
    /// The number of a zone's machines.
    Machines,
    /// The number of a zone's machines that are down.
    Down,
    Load,
    Memory,
    LastSeen,
    Attribute(String),
}

/// The sort key of a table cell.
#[derive(Debug, Clone, PartialEq)]
enum Key {
    Number(f64),
    Text(String),
}

impl Key {
    /// Compares two sort keys: numbers by value, texts in natural order, and numbers before texts.
    fn compare(&self, other: &Self) -> Ordering {
        match (self, other) {
            (Self::Number(a), Self::Number(b)) => a.total_cmp(b),
            (Self::Text(a), Self::Text(b)) => natural(a, b),
            (Self::Number(_), Self::Text(_)) => Ordering::Less,
            (Self::Text(_), Self::Number(_)) => Ordering::Greater,
        }
    }
}

/// The kind of rows that the table lists, which determines its columns.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Content {
    /// The child zones of the displayed zone.
    Zones,
    /// The machines of one region.
    Machines,
    /// The table lists search results, which may be zones or machines.
    Found,
}

/// A table column, and the width needed to display its cells.
type Wide = (Column, usize);

/// The table's columns, and the order of its rows.
#[derive(Debug)]
pub(super) struct Table {
    content: Content,
    columns: Vec<Wide>,
    pub(super) sort: Column,
    pub(super) is_reversed: bool,
    /// The horizontal scroll position: the number of columns hidden after the fixed name column.
    pub(super) skipped: usize,
}

impl Table {
    pub(super) const fn new() -> Self {
        Self {
            content: Content::Zones,
            columns: Vec::new(),
            sort: Column::Name,
            is_reversed: false,
            skipped: 0,
        }
    }

    /// Chooses the table's columns and their widths for `entries`.
    pub(super) fn fit(&mut self, content: Content, entries: &[Entry], now: DateTime<Local>) {
        let usual: &[Column] = match content {
            Content::Zones => {
                &[Column::Name, Column::Machines, Column::Down, Column::Load, Column::Memory]
            }
            Content::Machines => &[Column::Name, Column::Load, Column::Memory, Column::LastSeen],
            Content::Found => &[Column::Name, Column::Zone, Column::Load, Column::Memory],
        };
        let names: BTreeSet<&String> =
            entries.iter().flat_map(|entry| entry.attributes.keys()).collect();
        // Machines' load and memory are in columns of their own.
        let is_usual = |name: &str| {
            content != Content::Zones && ["load", "memory", "memory_used"].contains(&name)
        };
        let mut names: Vec<&String> =
            names.into_iter().filter(|name| is_for_people(name) && !is_usual(name)).collect();
        names.sort_by_key(|name| rank(name));
        let attributes = names.into_iter().cloned().map(Column::Attribute);
        let columns = usual.iter().cloned().chain(attributes);
        self.content = content;
        self.columns = columns
            .map(|column| {
                let indent = if column == Column::Name { MARK } else { 0 };
                // There is room for the mark of the order.
                let title = indent + width(column.title(content)) + 1;
                let widest = column.width(entries, now).max(title);
                (column, widest)
            })
            .collect();
        if !self.columns.iter().any(|(column, _)| *column == self.sort) {
            self.sort = Column::Name;
        }
        self.skipped = self.skipped.min(self.columns.len().saturating_sub(1));
    }

    /// Makes the next column the sort column, or the previous one if `is_backwards` is set.
    pub(super) fn sort_by_next(&mut self, is_backwards: bool) {
        let at = self.columns.iter().position(|(column, _)| *column == self.sort).unwrap_or(0);
        let count = self.columns.len().max(1);
        let next = (at + if is_backwards { count - 1 } else { 1 }) % count;
        self.sort = self.columns.get(next).map_or(Column::Name, |(column, _)| column.clone());
    }

    /// Scrolls the table horizontally by one column.
    pub(super) fn scroll(&mut self, is_left: bool) {
        let most = self.columns.len().saturating_sub(2);
        let next = if is_left { self.skipped.saturating_sub(1) } else { self.skipped + 1 };
        self.skipped = next.min(most);
    }

    /// Whether the table is sorted in ascending order.
    fn is_ascending(&self) -> bool {
        let is_greatest_first =
            matches!(self.sort, Column::Machines | Column::Down | Column::Load | Column::Memory);
        is_greatest_first == self.is_reversed
    }

    /// Stably sorts `rows`, indices into `entries` that must be in name order, by the current sort
    /// column. Rows without a value come last.
    pub(super) fn order(&self, entries: &[Entry], rows: &mut [usize]) {
        let key = |row: &usize| entries.get(*row).and_then(|entry| self.sort.key(entry));
        let mut keyed: Vec<(Option<Key>, usize)> =
            rows.iter().map(|row| (key(row), *row)).collect();
        let is_ascending = self.is_ascending() || self.sort == Column::Name;
        keyed.sort_by(|(a, _), (b, _)| match (a, b) {
            (Some(a), Some(b)) if is_ascending => a.compare(b),
            (Some(a), Some(b)) => b.compare(a),
            _ => a.is_none().cmp(&b.is_none()),
        });
        for (row, (_, sorted)) in rows.iter_mut().zip(keyed) {
            *row = sorted;
        }
        if self.sort == Column::Name && self.is_reversed {
            rows.reverse();
        }
    }

    /// Returns the columns that fit into a width of `room` at the current scroll position, dropping
    /// the rightmost first.
    fn fitting(&self, room: usize) -> Vec<Wide> {
        let (first, others) = self.columns.split_at(self.columns.len().min(1));
        let mut left = room;
        let fitting =
            first.iter().chain(others.iter().skip(self.skipped)).map(|(column, width)| {
                let is_short = *column == Column::Memory && room < WIDE;
                (column.clone(), if is_short { BAR + 1 + PERCENT } else { *width })
            });
        let fits = |(column, width): &Wide| {
            let gap = if *column == Column::Name { 0 } else { GAP.len() };
            let fits = *width + gap <= left;
            left = left.saturating_sub(*width + gap);
            fits || *column == Column::Name
        };
        fitting.take_while(fits).collect()
    }

    /// Renders the table's header line, followed by one line for each of `entries`.
    pub(super) fn lines<'a>(
        &self,
        entries: impl Iterator<Item = &'a Entry>,
        room: usize,
        now: DateTime<Local>,
        theme: Theme,
    ) -> Vec<Line<'static>> {
        let columns = self.fitting(room);
        let mark = if self.is_ascending() { "▴" } else { "▾" };
        let titles = columns.iter().map(|(column, width)| {
            let sorted = if *column == self.sort { mark } else { "" };
            let title = format!("{}{sorted}", column.title(self.content));
            match column {
                Column::Name => padded(&format!("{}{title}", " ".repeat(MARK)), *width),
                _ if column.is_right() => left_padded(&title, *width),
                _ => padded(&title, *width),
            }
        });
        let titles = Line::from(titles.collect::<Vec<_>>().join(GAP)).bold();
        let lines = entries.map(|entry| self.line(entry, &columns, now, theme));
        std::iter::once(titles).chain(lines).collect()
    }

    fn line(
        &self,
        entry: &Entry,
        columns: &[Wide],
        now: DateTime<Local>,
        theme: Theme,
    ) -> Line<'static> {
        let mut spans = Vec::new();
        let mut columns = columns.iter().peekable();
        while let Some((column, width)) = columns.next() {
            if !spans.is_empty() {
                spans.push(Span::raw(GAP));
            }
            let mut room = *width;
            if column.is_usage() && entry.health == Health::Down && entry.path().is_none() {
                // Since when it is down stands in place of its load and memory.
                while let Some((_, width)) = columns.next_if(|(next, _)| next.is_usage()) {
                    room += GAP.len() + width;
                }
                spans.push(Span::styled(
                    padded(&cut(&down(entry, room, now), room), room),
                    theme.of(Health::Down),
                ));
                continue;
            }
            spans.extend(column.cell(entry, room, now, theme));
        }
        let mut style = Style::new();
        if entry.is_own {
            style = style.add_modifier(Modifier::BOLD);
        }
        if entry.age.is_some_and(|age| age > STALE_SECONDS) {
            style = style.add_modifier(Modifier::DIM);
        }
        Line::from(spans).style(style)
    }
}

/// Formats when a machine went down, adding for how long if that fits into `room` columns.
fn down(entry: &Entry, room: usize, now: DateTime<Local>) -> String {
    let Kind::Machine { since: Some(since), .. } = entry.kind else { return "down".into() };
    let short = format!("down since {}", clock(since, now));
    let full = format!("{short}, for {}", span((now - since).num_seconds() as f64));
    if width(&full) <= room { full } else { short }
}

fn left_padded(text: &str, to: usize) -> String {
    format!("{}{text}", " ".repeat(to.saturating_sub(width(text))))
}

impl Column {
    fn title(&self, content: Content) -> &str {
        match self {
            Self::Name if content == Content::Zones => "Zone",
            Self::Name => "Machine",
            Self::Zone => "In",
            Self::Machines => "Machines",
            Self::Down => "Down",
            Self::Load => "Load",
            Self::Memory => "Memory in use",
            Self::LastSeen => "Seen",
            Self::Attribute(name) => name,
        }
    }

    /// Whether this is the load, memory or last-seen column.
    const fn is_usage(&self) -> bool {
        matches!(self, Self::Load | Self::Memory | Self::LastSeen)
    }

    const fn is_right(&self) -> bool {
        matches!(self, Self::Machines | Self::Down | Self::LastSeen)
    }

    fn width(&self, entries: &[Entry], now: DateTime<Local>) -> usize {
        let widest = |text: &dyn Fn(&Entry) -> String| {
            let widths = entries.iter().map(|entry| width(&text(entry)));
            widths.max().unwrap_or(0).min(COLUMN_MAX)
        };
        match self {
            Self::Name => MARK + widest(&|entry| entry.title()),
            Self::Zone => widest(&|entry| entry.zone.clone()),
            Self::Machines | Self::Down => 0,
            Self::Load => BAR + 1 + PERCENT,
            Self::Memory => BAR + 1 + MEMORY,
            Self::LastSeen => "12 min ago".len(),
            Self::Attribute(name) => widest(&|entry| says(name, entry.attributes.get(name), now)),
        }
    }

    fn key(&self, entry: &Entry) -> Option<Key> {
        let counts = match &entry.kind {
            Kind::Zone(counts) => Some(*counts),
            Kind::Machine { .. } => None,
        };
        let number = match self {
            // Those that need a person come first.
            Self::Name => Some(f64::from(entry.health as u8)),
            Self::Zone => return Some(Key::Text(entry.zone.clone())),
            Self::Machines => counts.map(|counts| counts.total() as f64),
            Self::Down => counts.map(|counts| counts.down as f64),
            Self::Load => entry.usage().load_share().or_else(|| entry.usage().load),
            Self::Memory => entry.usage().memory_used,
            Self::LastSeen => entry.age,
            Self::Attribute(name) => {
                let value = entry.attributes.get(name).filter(|value| !value.is_null())?;
                let number = value.as_f64().map(Key::Number);
                return number.or_else(|| Some(Key::Text(shown(value))));
            }
        };
        number.map(Key::Number)
    }

    fn cell(
        &self,
        entry: &Entry,
        room: usize,
        now: DateTime<Local>,
        theme: Theme,
    ) -> Vec<Span<'static>> {
        let usage = entry.usage();
        let text = match self {
            Self::Name => {
                let name = padded(&cut(&entry.title(), room.saturating_sub(MARK)), room - MARK);
                return vec![theme.mark(entry.health), Span::raw(format!(" {name}"))];
            }
            Self::Load => match (usage.load_share(), usage.load) {
                (Some(share), _) => return with_bar(share, &percent(share), room, theme),
                (None, Some(load)) => says("load", Some(&Json::from(load)), now),
                (None, None) => "–".into(),
            },
            Self::Memory => match (usage.memory_used, usage.memory) {
                (Some(share), Some(all)) if room > BAR + 1 + PERCENT => {
                    return with_bar(share, &part(share * all, all), room, theme);
                }
                (Some(share), _) => return with_bar(share, &percent(share), room, theme),
                _ => "–".into(),
            },
            Self::LastSeen => entry.age.map_or_else(|| "–".into(), ago),
            Self::Zone => entry.zone.clone(),
            Self::Machines | Self::Down => match &entry.kind {
                Kind::Zone(counts) if *self == Self::Machines => count(counts.total()),
                Kind::Zone(counts) if counts.down > 0 => {
                    let down = left_padded(&count(counts.down), room);
                    return vec![Span::styled(down, theme.of(Health::Down))];
                }
                Kind::Zone(counts) if counts.knows_failures => "0".into(),
                _ => "–".into(),
            },
            Self::Attribute(name) => says(name, entry.attributes.get(name), now),
        };
        let text = cut(&text, room);
        let text = if self.is_right() { left_padded(&text, room) } else { padded(&text, room) };
        vec![Span::raw(text)]
    }
}

/// Renders a usage bar filled to the fraction `share`, followed by the right-aligned label
/// `number`.
fn with_bar(share: f64, number: &str, room: usize, theme: Theme) -> Vec<Span<'static>> {
    let number = left_padded(&cut(number, room - BAR - 1), room - BAR);
    theme.bar(share, BAR).into_iter().chain([Span::raw(number)]).collect()
}

impl Entry {
    /// Returns the entry's display name, with a trailing slash if it is a zone that the user can
    /// enter.
    pub(super) fn title(&self) -> String {
        let slash = if self.path().is_some() { "/" } else { "" };
        format!("{}{slash}", self.name)
    }
}
