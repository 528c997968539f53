//! The screen of `top`: the verdict, one zone's table, and the effects of keys.

use std::iter;

use anyhow::Result;
use chrono::{DateTime, Local};
use ratatui::Frame;
use ratatui::crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use ratatui::layout::Rect;
use ratatui::style::{Color, Modifier, Style, Stylize as _};
use ratatui::text::{Line, Span};
use spinglass_agent::escape::plain;
use spinglass_agent::internal::{Level, Reason};
use spinglass_agent::types::{HostsInfo, ZoneInfo};

use super::facts::facts;
use super::feed::{Question, Update};
use super::fleet::{Doubts, Entry, Fleet, Health, Usage, natural};
use super::panel::{self, panel};
use super::requests::Snapshot;
use super::search::Search;
use super::table::{Content, Table};
use super::theme::Theme;
use super::words::{
    bytes, capital, clock, count, machines, percent, sentence, several, verdict, wrapped,
};
use crate::output::{cut, width};

/// The key bindings of `spinglass top` and their descriptions, for the help text.
pub(super) const KEYS: [(&str, &str); 9] = [
    ("Up Down PgUp PgDn Home End", "choose a row"),
    ("Right, Enter", "open a zone or a machine"),
    ("Left, Backspace", "go to the zone above"),
    ("/", "search as you type; Esc ends it"),
    ("s, S", "sort by another column"),
    ("r", "reverse the order"),
    ("<, >", "show other columns"),
    ("?", "show these keys"),
    ("q, Esc, Ctrl-C", "stop"),
];
/// Example searches for the help text of `spinglass top`.
pub(super) const SEARCHES: &str = "Searches: web   down   role=db   load > 4";
/// The main key bindings, shown in the footer line as far as they fit.
const HINTS: [(&str, &str); 6] = [
    ("/", "search"),
    ("?", "keys"),
    ("q", "stop"),
    ("Enter", "open"),
    ("←", "zone above"),
    ("s", "sort"),
];
const GAP: &str = "   ";
/// The maximum length of the search text, in characters.
const SEARCH_MAX: usize = 200;
/// The maximum number of lines that each warning in the screen's header may take.
const NOTE_MAX: usize = 2;
/// The minimum terminal height, in lines, at which the header shows warnings.
const TALL: usize = 14;

/// Whether the main loop should continue or quit after a key press.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Action {
    Nothing,
    Stop,
}

/// The state of the `top` screen.
#[derive(Debug)]
pub(super) struct Screen {
    theme: Theme,
    fleet: Fleet,
    /// The path of the zone that is shown.
    zone: String,
    /// The rows of the displayed zone, fetched separately if that zone does not contain the local
    /// agent.
    elsewhere: Option<ZoneInfo>,
    /// The error from reading the displayed zone.
    trouble: Option<String>,
    /// When the agent stopped answering, and why.
    silence: Option<(DateTime<Local>, String)>,
    /// The worst fault of the store or a service, which the machines do not show.
    fault: Option<(Health, String)>,
    /// The search text that the user has typed; empty if no search is active.
    search: String,
    is_typing: bool,
    /// The most recent search query for which results have arrived from other zones.
    answered: Option<Question>,
    found: Option<HostsInfo>,
    entries: Vec<Entry>,
    /// Indices of the entries that match the search, in display order.
    rows: Vec<usize>,
    table: Table,
    chosen: usize,
    /// The scroll position: the index in `rows` of the first visible row.
    top: usize,
    in_sight: usize,
    /// Whether the user has opened the details panel of the selected machine.
    is_open: bool,
    /// Whether the terminal is tall enough to show the details panel without the user opening it.
    is_roomy: bool,
    shows_keys: bool,
}

impl Screen {
    /// Creates a screen that shows the given zone, or else the one that `Fleet::opening` picks.
    pub(super) fn new(
        snapshot: Snapshot,
        zone: Option<ZoneInfo>,
        now: DateTime<Local>,
        theme: Theme,
    ) -> Self {
        let fleet = Fleet::new(snapshot, now, Doubts::default());
        let mut screen = Self {
            theme,
            zone: zone.as_ref().map_or_else(|| fleet.opening(), |zone| zone.path.clone()),
            fleet,
            elsewhere: zone,
            trouble: None,
            silence: None,
            fault: None,
            search: String::new(),
            is_typing: false,
            answered: None,
            found: None,
            entries: Vec::new(),
            rows: Vec::new(),
            table: Table::new(),
            chosen: 0,
            top: 0,
            in_sight: 1,
            is_open: false,
            is_roomy: false,
            shows_keys: false,
        };
        screen.arrange();
        screen
    }

    /// The path of the zone that is shown.
    pub(super) fn zone(&self) -> &str {
        &self.zone
    }

    /// Returns the host query for the current search in the displayed zone's descendants; `None`
    /// without a search or in a region.
    pub(super) fn question(&self) -> Option<Question> {
        let is_region = self.current().is_none_or(|current| current.region);
        let sql = Search::parse(&self.search).sql().filter(|_| !is_region)?;
        Some(Question { zone: self.zone.clone(), sql })
    }

    /// Updates the screen's state with a polling result. An error is recorded for display, and the
    /// previous rows are kept.
    pub(super) fn apply(&mut self, updates: Update, now: DateTime<Local>) {
        match updates {
            Update::Snapshot(Ok(snapshot)) => {
                let doubts = std::mem::take(&mut self.fleet.doubts);
                self.fleet = Fleet::new(snapshot, now, doubts);
                self.silence = None;
            }
            Update::Snapshot(Err(error)) => {
                let since = self.silence.take().map_or(now, |(since, _)| since);
                self.silence = Some((since, reason(&error)));
            }
            Update::Zone(zone, current) if zone == self.zone => match current {
                Ok(current) => (self.elsewhere, self.trouble) = (Some(current), None),
                Err(error) => self.trouble = Some(reason(&error)),
            },
            // The user has gone elsewhere in the meantime.
            Update::Zone(..) => return,
            Update::Found(question, found) => self.apply_found(question, found),
            Update::Doubts(doubts) => self.fleet.doubts = doubts,
            Update::Reasons(reasons) => {
                let worst = reasons.iter().find(|it| ["store", "services"].contains(&it.subject));
                self.fault = worst.map(|Reason { status, text, .. }| {
                    let is_failing = *status == Level::Failing;
                    (if is_failing { Health::Down } else { Health::Alarm }, capital(&plain(text)))
                });
            }
        }
        self.arrange();
    }

    fn apply_found(&mut self, question: Question, found: Result<HostsInfo>) {
        match found {
            Ok(hosts) => {
                let silent = u64::from(hosts.silent);
                self.found = Some(hosts);
                self.trouble = (silent > 0).then(|| {
                    format!(
                        "{} did not answer: machines there are missing.",
                        several(silent, "zone")
                    )
                });
            }
            Err(error) => self.trouble = Some(reason(&error)),
        }
        self.answered = Some(question);
    }

    /// Returns the rows of the displayed zone; `None` until they have been fetched.
    fn current(&self) -> Option<&ZoneInfo> {
        let elsewhere = self.elsewhere.as_ref().filter(|current| current.path == self.zone);
        self.fleet.zone(&self.zone).or(elsewhere)
    }

    /// Returns the entry of the selected table row, if any.
    fn entry(&self) -> Option<&Entry> {
        self.entries.get(*self.rows.get(self.chosen)?)
    }

    /// Recomputes the rows, and keeps the selected entry selected.
    fn arrange(&mut self) {
        let chosen = self.entry().cloned();
        let (mut entries, mut content) = (Vec::new(), Content::Machines);
        if let Some(current) = self.current() {
            entries = self.fleet.entries(current);
            if !current.region {
                content = if self.search.is_empty() { Content::Zones } else { Content::Found };
            }
        }
        if content == Content::Found {
            entries.extend(self.fleet.machines(&self.zone, self.found.as_ref()));
        }
        entries.sort_by(|a, b| natural(&a.name, &b.name));
        self.table.fit(content, &entries, self.fleet.at);
        let search = Search::parse(&self.search);
        let matching = entries.iter().enumerate().filter(|(_, entry)| search.matches(entry));
        self.rows = matching.map(|(at, _)| at).collect();
        self.table.order(&entries, &mut self.rows);
        let is_chosen = |row: &usize| {
            chosen.as_ref().zip(entries.get(*row)).is_some_and(|(chosen, it)| it.is_same(chosen))
        };
        let last = self.rows.len().saturating_sub(1);
        self.chosen = self.rows.iter().position(is_chosen).unwrap_or_else(|| self.chosen.min(last));
        self.entries = entries;
    }

    /// Applies a key press to the selection, zone, search or sort order, and returns whether to
    /// quit.
    pub(super) fn key(&mut self, key: KeyEvent) -> Action {
        let is_control = key.modifiers.contains(KeyModifiers::CONTROL);
        if is_control && key.code == KeyCode::Char('c') {
            return Action::Stop;
        }
        if std::mem::take(&mut self.shows_keys) {
            return if key.code == KeyCode::Char('q') { Action::Stop } else { Action::Nothing };
        }
        if self.is_typing && self.is_typed(key.code, is_control) {
            return Action::Nothing;
        }
        let last = self.rows.len().saturating_sub(1);
        match key.code {
            KeyCode::Char('q') => return Action::Stop,
            KeyCode::Esc if !self.search.is_empty() => self.search_for(String::new()),
            KeyCode::Esc if self.is_open && !self.is_roomy => self.is_open = false,
            KeyCode::Esc => return Action::Stop,
            KeyCode::Up | KeyCode::Char('k') => self.chosen = self.chosen.saturating_sub(1),
            KeyCode::Down | KeyCode::Char('j') => self.chosen = (self.chosen + 1).min(last),
            KeyCode::PageUp => self.chosen = self.chosen.saturating_sub(self.in_sight),
            KeyCode::PageDown => self.chosen = (self.chosen + self.in_sight).min(last),
            KeyCode::Home => self.chosen = 0,
            KeyCode::End => self.chosen = last,
            KeyCode::Right | KeyCode::Enter => self.open(),
            KeyCode::Left | KeyCode::Backspace => self.leave(),
            KeyCode::Char('/') => self.is_typing = true,
            KeyCode::Char('?') => self.shows_keys = true,
            KeyCode::Char('>') => self.table.scroll(false),
            KeyCode::Char('<') => self.table.scroll(true),
            KeyCode::Char(letter @ ('s' | 'S' | 'r')) => {
                match letter {
                    'r' => self.table.is_reversed = !self.table.is_reversed,
                    _ => self.table.sort_by_next(letter == 'S'),
                }
                self.arrange();
            }
            _ => (),
        }
        Action::Nothing
    }

    /// Applies a key press to the search text being edited. Returns whether the key was consumed.
    fn is_typed(&mut self, code: KeyCode, is_control: bool) -> bool {
        let mut search = self.search.clone();
        match code {
            KeyCode::Char('u') if is_control => search.clear(),
            KeyCode::Char(_) if is_control => return true,
            KeyCode::Char(letter) if search.chars().count() < SEARCH_MAX => search.push(letter),
            KeyCode::Char(_) => return true,
            KeyCode::Backspace if search.pop().is_some() => (),
            KeyCode::Esc | KeyCode::Backspace => {
                self.is_typing = false;
                search.clear();
            }
            KeyCode::Enter => {
                self.is_typing = false;
                return true;
            }
            _ => return false,
        }
        self.search_for(search);
        true
    }

    /// Sets the search text, and selects the first matching row.
    fn search_for(&mut self, search: String) {
        let is_end = search.is_empty();
        if is_end {
            (self.answered, self.trouble) = (None, None);
            self.found = None;
        }
        self.search = search;
        self.arrange();
        if !is_end {
            (self.chosen, self.top) = (0, 0);
        }
    }

    fn open(&mut self) {
        match self.entry().map(Entry::path) {
            Some(Some(zone)) => {
                self.search.clear();
                self.go(zone);
            }
            Some(None) if !self.is_roomy => self.is_open = !self.is_open,
            _ => (),
        }
    }

    /// Navigates to the parent zone, keeping any active search.
    fn leave(&mut self) {
        let above = above(&self.zone).map(str::to_owned);
        let Some(above) = above else { return };
        let name = self.zone.rsplit('/').next().unwrap_or_default().to_owned();
        self.go(above);
        // The zone that the user comes from is chosen.
        let is_former = |row: &usize| self.entries.get(*row).is_some_and(|it| it.name == name);
        self.chosen = self.rows.iter().position(is_former).unwrap_or(0);
    }

    fn go(&mut self, zone: String) {
        (self.zone, self.elsewhere, self.trouble, self.answered) = (zone, None, None, None);
        (self.chosen, self.top, self.table.skipped) = (0, 0, 0);
        (self.is_typing, self.is_open) = (false, false);
        self.found = None;
        self.entries.clear();
        self.arrange();
    }

    /// Draws the header, the table or key help, and the footer into `frame`.
    pub(super) fn draw(&mut self, frame: &mut Frame<'_>) {
        let area = frame.area();
        let (columns, rows) = (usize::from(area.width), usize::from(area.height));
        let mut lines = self.head(columns, rows);
        let room = rows.saturating_sub(lines.len() + 1);
        let chosen = if self.shows_keys {
            lines.extend(keys());
            None
        } else {
            let (body, chosen) = self.body(columns, room);
            let chosen = chosen.map(|at| at + lines.len());
            lines.extend(body);
            chosen
        };
        lines.truncate(rows.saturating_sub(1));
        let buffer = frame.buffer_mut();
        for (line, y) in lines.iter().zip(area.top()..area.bottom()) {
            buffer.set_line(area.left(), y, line, area.width);
        }
        if let Some(y) = chosen.filter(|at| *at < lines.len()).and_then(|at| u16::try_from(at).ok())
        {
            let row = Rect { y: area.top() + y, height: 1, ..area };
            // Colours would become backgrounds.
            buffer.set_style(row, Style::new().fg(Color::Reset).add_modifier(Modifier::REVERSED));
        }
        let Some(last) = area.bottom().checked_sub(1) else { return };
        let foot = self.foot(columns);
        buffer.set_line(area.left(), last, &foot, area.width);
        if self.is_typing {
            let typed = u16::try_from(width(&self.typed(columns))).unwrap_or(area.width);
            frame.set_cursor_position((area.left() + typed.min(area.width - 1), last));
        }
    }

    /// Renders the header: the fleet's overall status, any warnings, and a line about the displayed
    /// zone.
    fn head(&self, columns: usize, rows: usize) -> Vec<Line<'static>> {
        let total = self.fleet.total();
        let agent = self.fleet.agent();
        let (health, says) = match (&self.silence, &self.fault) {
            (Some((since, _)), _) => {
                let agent = agent.as_deref().unwrap_or("the agent");
                let since = clock(*since, self.fleet.at);
                (Health::Doubtful, format!("{agent} has not responded since {since}"))
            }
            (None, Some(fault)) if fault.0 < Health::Alarm || total.down == 0 => fault.clone(),
            (None, _) => (total.health(), verdict(total, &self.fleet.failed(), self.fleet.at)),
        };
        // The colour of the text is for what may need a person.
        let style = if health == Health::Up { Style::new() } else { self.theme.of(health) };
        let mut first =
            vec![self.theme.mark(health), Span::styled(format!(" {says}"), style).bold()];
        let from = agent.map(|agent| format!("from {agent}")).unwrap_or_default();
        let taken = 2 + width(&says) + GAP.len() + width(&from);
        if let Some(space) = columns.checked_sub(taken) {
            first.push(Span::raw(format!("{}{GAP}", " ".repeat(space))));
            first.push(Span::raw(from).dim());
        }
        let mut lines = vec![Line::from(first)];
        if rows >= TALL {
            for (health, note) in self.notes() {
                let wrapped = wrapped(&note, columns.saturating_sub(2), NOTE_MAX);
                let marks = iter::once(self.theme.mark(health)).chain(iter::repeat(Span::raw(" ")));
                let line = |(mark, says): (_, String)| {
                    Line::from(vec![mark, Span::raw(format!(" {says}"))])
                };
                lines.extend(marks.zip(wrapped).map(line));
            }
        }
        lines.push(self.zone_line(columns));
        lines
    }

    /// Returns the warnings to show below the fleet's status, such as alarms and query errors, each
    /// with its severity.
    fn notes(&self) -> Vec<(Health, String)> {
        let mut notes = Vec::new();
        if let Some((_, reason)) = &self.silence {
            notes.push((Health::Doubtful, format!("This is its last known state. {reason}")));
        }
        let alarms = self.fleet.alarms();
        if let Some(alarm) = alarms.first() {
            let more = match alarms.len() {
                1 => String::new(),
                all => format!(" And {} more: `spinglass doctor`.", all - 1),
            };
            let says = [&alarm.says, &alarm.advice].map(|text| sentence(&plain(text))).join(" ");
            notes.push((Health::Alarm, says + &more));
        }
        // Without rows, it stands in their place.
        let trouble = self.trouble.as_ref().filter(|_| !self.rows.is_empty());
        notes.extend(trouble.map(|trouble| (Health::Doubtful, trouble.clone())));
        notes
    }

    /// Renders a line with the displayed zone's path, machine counts, resource usage and summary
    /// attributes.
    fn zone_line(&self, columns: usize) -> Line<'static> {
        let path = plain(&self.zone).into_owned();
        let mut says = Vec::new();
        if let Some(current) = self.current() {
            let counts = self.fleet.counts(current);
            says.push(machines(counts));
            if !current.whole {
                says.push(format!("{} rows are here", count(current.rows.len() as u64)));
            }
            let usage = Usage::of_zone(&current.summary);
            says.extend(usage.load_share().map(|load| format!("load {}", percent(load))));
            if let Some((used, all)) = usage.memory_used.zip(usage.memory) {
                says.push(format!("memory {} of {}", percent(used), bytes(all)));
            }
            let facts = facts(&current.summary, self.fleet.at);
            let is_own = |name: &str| name != "contacts";
            let facts = facts.iter().filter(|(name, _)| is_own(name));
            says.extend(facts.map(|(name, value)| format!("{name} {value}")));
        }
        let mut line = path;
        let path = Span::raw(cut(&line, columns)).bold();
        let mut rest = String::new();
        for part in says {
            // A part that does not fit is left out, not cut.
            if width(&line) + GAP.len() + width(&part) <= columns {
                let part = format!("{GAP}{part}");
                line += &part;
                rest += &part;
            }
        }
        Line::from(vec![path, Span::raw(rest)])
    }

    /// Renders the table and the details panel. Returns their lines, and the index of the selected
    /// row's line.
    fn body(&mut self, columns: usize, room: usize) -> (Vec<Line<'static>>, Option<usize>) {
        let now = self.fleet.at;
        let Some(entry) = self.entry().cloned() else {
            return (
                wrapped(&self.nothing(), columns, 3).into_iter().map(Line::from).collect(),
                None,
            );
        };
        // The titles, the rows and an empty line.
        let left = room.saturating_sub(self.rows.len() + 2);
        self.is_roomy = left >= panel::HEIGHT_MIN;
        let shows_panel = entry.path().is_none() && (self.is_roomy || self.is_open);
        let beside = match shows_panel {
            false => Vec::new(),
            true if self.is_roomy => panel(&entry, columns, left, now, self.theme),
            true => panel(&entry, columns, room / 2, now, self.theme),
        };
        let gap = usize::from(self.is_roomy && shows_panel);
        self.in_sight = room.saturating_sub(1 + gap + beside.len()).max(1);
        // Scrolls no further than needed.
        let last = self.rows.len().saturating_sub(self.in_sight);
        self.top =
            self.top.clamp((self.chosen + 1).saturating_sub(self.in_sight), self.chosen).min(last);
        let in_sight = self.rows.iter().skip(self.top).take(self.in_sight);
        let in_sight = in_sight.filter_map(|row| self.entries.get(*row));
        let mut lines = self.table.lines(in_sight, columns, now, self.theme);
        lines.extend(iter::repeat_n(Line::default(), gap));
        lines.extend(beside);
        (lines, Some(1 + self.chosen - self.top))
    }

    /// Returns the message shown in place of an empty table, such as an error or a loading notice.
    fn nothing(&self) -> String {
        if let Some(trouble) = &self.trouble {
            return trouble.clone();
        }
        if self.current().is_none() {
            return format!("{} is loading …", self.zone);
        }
        if self.search.is_empty() {
            return format!("{} is empty.", self.zone);
        }
        if self.question() != self.answered {
            return "Searching …".into();
        }
        let above = above(&self.zone).map(|above| format!(" ← searches in {above}."));
        format!("Nothing in {} matches.{}", self.zone, above.unwrap_or_default())
    }

    /// Returns the search prompt and text for the footer, truncated on the left to fit `columns`.
    fn typed(&self, columns: usize) -> String {
        let typed = format!("/{}", plain(&self.search));
        // The end matters most.
        let mut letters = typed.char_indices().map(|(at, _)| &typed[at..]);
        let fits = |text: &&str| width(text) < columns;
        letters.find(fits).unwrap_or_default().to_owned()
    }

    fn foot(&self, columns: usize) -> Line<'static> {
        if self.is_typing || !self.search.is_empty() {
            let typed = self.typed(columns);
            let found = self.rows.len() as u64;
            let says = format!("{GAP}{} found{GAP}Esc: show all", count(found));
            let says = if width(&typed) + width(&says) <= columns { says } else { String::new() };
            return Line::from(vec![Span::raw(typed).bold(), Span::raw(says).dim()]);
        }
        let mut left = columns;
        let hints = HINTS.iter().map_while(|(key, does)| {
            let hint = format!("{key} {does}{GAP}");
            left = left.checked_sub(width(hint.trim_end()))?;
            left = left.saturating_sub(GAP.len());
            Some([Span::raw(*key).bold(), Span::raw(format!(" {does}{GAP}")).dim()])
        });
        Line::from(hints.flatten().collect::<Vec<_>>())
    }
}

/// Renders the help screen: one line per key binding, then example searches.
fn keys() -> Vec<Line<'static>> {
    let widest = KEYS.iter().map(|(key, _)| width(key)).max().unwrap_or(0);
    let line = |(key, does): &(&'static str, &'static str)| {
        Line::from(vec![Span::raw(format!("{key:widest$}  ")).bold(), Span::raw(*does)])
    };
    let searches = [Line::default(), Line::from(SEARCHES)];
    iter::once(Line::default()).chain(KEYS.iter().map(line)).chain(searches).collect()
}

/// Returns the path of the parent of `zone`; `None` for the root.
fn above(zone: &str) -> Option<&str> {
    match zone.rsplit_once('/')? {
        (_, "") => None,
        ("", _) => Some("/"),
        (above, _) => Some(above),
    }
}

/// The reason of an error, as a sentence that is safe to print.
fn reason(error: &anyhow::Error) -> String {
    sentence(&plain(&format!("{error:#}")))
}

#[cfg(test)]
mod tests {
    use chrono::TimeZone as _;
    use ratatui::Terminal;
    use ratatui::backend::TestBackend;
    use serde_json::json;
    use spinglass_agent::types::AlarmInfo;

    use super::super::samples::{hosts, lost, machine_row, own, region, row, snapshot, zone};
    use super::*;

    const INK: Theme = Theme { is_coloured: true };

    fn now() -> DateTime<Local> {
        Local.with_ymd_and_hms(2026, 12, 24, 14, 17, 0).unwrap()
    }

    /// Returns the given time on the tests' fixed date, in RFC 3339 format.
    fn at(hour: u32, minute: u32) -> String {
        Local.with_ymd_and_hms(2026, 12, 24, hour, minute, 0).unwrap().to_rfc3339()
    }

    /// Builds a test snapshot with three machines in `/usa/ithaca`, and its ancestor zones `/usa`
    /// and `/`.
    fn fleet() -> Snapshot {
        let mut machines =
            vec![machine_row("web2", 2.0), machine_row("web10", 15.0), machine_row("db", 0.5)];
        machines[0].own = true;
        machines[2].attributes.insert("role".into(), "db".into());
        let sums = json!({
            "nmembers": 20, "fleet_down": 2, "fleet_load": 4, "fleet_cpus": 16, "users": 42,
            "fleet_memory": 1_u64 << 40, "fleet_memory_used": 0.25,
        });
        let quiet = json!({"nmembers": 3, "fleet_down": 0});
        snapshot(vec![
            zone("/", vec![own("usa", &quiet), row("eu", &sums)], &json!({"nmembers": 23})),
            zone("/usa", vec![own("ithaca", &quiet), row("boston", &quiet)], &quiet),
            region("/usa/ithaca", machines),
        ])
    }

    fn screen(snapshot: Snapshot) -> Screen {
        Screen::new(snapshot, None, now(), INK)
    }

    fn press(screen: &mut Screen, code: KeyCode) -> Action {
        screen.key(KeyEvent::new(code, KeyModifiers::NONE))
    }

    fn type_in(screen: &mut Screen, text: &str) {
        for letter in text.chars() {
            assert_eq!(press(screen, KeyCode::Char(letter)), Action::Nothing);
        }
    }

    fn terminal(screen: &mut Screen, columns: u16, rows: u16) -> Terminal<TestBackend> {
        let mut terminal = Terminal::new(TestBackend::new(columns, rows)).unwrap();
        terminal.draw(|frame| screen.draw(frame)).unwrap();
        terminal
    }

    fn drawn(screen: &mut Screen, columns: u16, rows: u16) -> String {
        terminal(screen, columns, rows).backend().to_string()
    }

    fn names(screen: &Screen) -> Vec<String> {
        screen.rows.iter().map(|row| screen.entries[*row].title()).collect()
    }

    #[test]
    fn the_top_command_opens_at_the_deepest_zone_with_several_children_or_a_dead_machine() {
        assert_eq!(screen(fleet()).zone(), "/usa/ithaca");
        let mut alone = fleet();
        alone.path[2].rows.truncate(1);
        assert_eq!(screen(alone.clone()).zone(), "/usa", "it has two zones");
        alone.path[1].rows.truncate(1);
        assert_eq!(screen(alone.clone()).zone(), "/");
        alone.lost = vec![lost("web3", "/usa/ithaca", &at(14, 5))];
        assert_eq!(screen(alone.clone()).zone(), "/usa/ithaca", "a machine there is down");
        alone.lost.clear();
        alone.path[0].rows.truncate(1);
        let mut only = screen(alone);
        assert_eq!(only.zone(), "/usa/ithaca");
        let text = drawn(&mut only, 80, 24);
        assert!(text.contains("web2 in /usa/ithaca") && text.contains("2.0 on 16 CPUs"), "{text}");
    }

    #[test]
    fn the_top_command_keeps_listing_machines_that_are_down() {
        let mut snapshot = fleet();
        snapshot.lost = vec![lost("web10", "/usa/ithaca", &at(14, 5))];
        // Two others report it as silent.
        for name in ["web2", "web3"] {
            let mut deaf = machine_row(name, 1.0);
            deaf.attributes.insert("unheard".into(), json!(["db"]));
            snapshot.path[2].rows.push(deaf);
        }
        let mut screen = screen(snapshot);
        assert_eq!(names(&screen), ["web10", "db", "web2", "web2", "web3"], "troubles come first");
        let text = drawn(&mut screen, 80, 24);
        // Two are down in Europe, at an unknown time.
        for expected in [
            "■ 3 machines are down",
            "from web2",
            "/usa/ithaca   5 machines, 1 down, 1 suspect",
            "■ web10     down since 14:05, for 12 min",
            "▲ db        ╸─────── ",
            "● web2      ╸─────── ",
            "Down since 14:05, for 12 min. It does not respond. Check that it runs, and",
            "UDP port 7710 is open.",
        ] {
            assert!(text.contains(expected), "{expected}: {text}");
        }
        press(&mut screen, KeyCode::Down);
        let text = drawn(&mut screen, 80, 24);
        assert!(text.contains("Suspect. web2 and web3 do not receive from it."), "{text}");
    }

    #[test]
    fn narrow_terminals_lose_the_least_important_columns() {
        let mut screen = screen(fleet());
        let text = drawn(&mut screen, 100, 10);
        let wide = "● web2      ━───────  13 %  ━━━━────   32.0 of 64.0 GiB     1 s ago";
        assert!(text.contains(wide) && text.contains("cpus"), "{text}");
        let text = drawn(&mut screen, 80, 10);
        assert!(text.contains(wide) && text.contains("role") && !text.contains("cpus"), "{text}");
        let text = drawn(&mut screen, 60, 10);
        let narrow = "● web2      ━───────  13 %  ━━━━────  50 %     1 s ago";
        assert!(text.contains(narrow) && !text.contains("role"), "{text}");
        for columns in 1..120 {
            for rows in [1, 2, 5, 24] {
                drawn(&mut screen, columns, rows);
            }
        }
        // The key shows what did not fit.
        press(&mut screen, KeyCode::Char('>'));
        press(&mut screen, KeyCode::Char('>'));
        let text = drawn(&mut screen, 60, 10);
        assert!(text.contains("role") && !text.contains("Load"), "{text}");
    }

    #[test]
    fn the_top_command_shows_statistics_for_each_zone() {
        let mut screen = screen(fleet());
        press(&mut screen, KeyCode::Left);
        press(&mut screen, KeyCode::Backspace);
        let text = drawn(&mut screen, 100, 10);
        for expected in [
            "■ 2 machines are down",
            "/   28 machines, 2 down",
            "Zone▴",
            "■ eu/           22      2  ━━──────  25 %  ━━──────     0.3 of 1.0 TiB",
            "● usa/           6      0  –",
        ] {
            assert!(text.contains(expected), "{expected}: {text}");
        }
        assert!(text.contains("users") && text.contains("42"), "{text}");
        assert_eq!(screen.entry().unwrap().name, "usa", "it came from there");
    }

    #[test]
    fn the_search_filters_rows_on_every_keystroke() {
        let mut screen = screen(fleet());
        type_in(&mut screen, "/web1");
        assert_eq!(names(&screen), ["web10"]);
        let text = drawn(&mut screen, 60, 10);
        assert!(text.contains("/web1   1 found   Esc: show all"), "{text}");
        press(&mut screen, KeyCode::Backspace);
        assert_eq!(names(&screen), ["web2", "web10"]);
        // `q` and `s` are letters of the search.
        type_in(&mut screen, "qs");
        let text = drawn(&mut screen, 60, 10);
        assert!(text.contains("Nothing in /usa/ithaca matches. ← searches in /usa."), "{text}");
        press(&mut screen, KeyCode::Esc);
        assert_eq!(names(&screen).len(), 3);

        type_in(&mut screen, "/load > 1");
        press(&mut screen, KeyCode::Enter);
        assert_eq!(names(&screen), ["web2", "web10"]);
        type_in(&mut screen, "s");
        assert_eq!(names(&screen), ["web10", "web2"], "by load, and still only these");
        assert_eq!(press(&mut screen, KeyCode::Esc), Action::Nothing, "it ends the search");
        assert_eq!(press(&mut screen, KeyCode::Esc), Action::Stop);
    }

    #[test]
    fn a_search_finds_machines_in_descendant_zones() {
        let mut screen = screen(fleet());
        type_in(&mut screen, "/web");
        assert_eq!(screen.question(), None, "all machines of the region are here");
        press(&mut screen, KeyCode::Left);
        let question = screen.question().unwrap();
        assert_eq!(question.zone, "/usa");
        assert_eq!(names(&screen), ["web2", "web10"]);
        let others = [
            json!({"id": "web7", "zone": "/usa/boston", "load": 8, "cpus": 16}),
            json!({"id": "web2", "zone": "/usa/ithaca"}),
        ];
        screen.apply(Update::Found(question, Ok(hosts(&others))), now());
        assert_eq!(names(&screen), ["web2", "web7", "web10"]);
        let text = drawn(&mut screen, 80, 10);
        assert!(text.contains("● web7      /usa/boston  ━━━━────  50 %"), "{text}");
        type_in(&mut screen, "/ rome");
        assert!(drawn(&mut screen, 80, 10).contains("Searching …"));
        let question = screen.question().unwrap();
        screen.apply(Update::Found(question, Ok(hosts(&[]))), now());
        assert!(drawn(&mut screen, 80, 10).contains("Nothing in /usa matches. ← searches in /."));
    }

    #[test]
    fn sorting_keeps_the_selected_row() {
        let mut screen = screen(fleet());
        assert_eq!(names(&screen), ["db", "web2", "web10"]);
        press(&mut screen, KeyCode::Down);
        type_in(&mut screen, "s");
        assert_eq!(names(&screen), ["web10", "web2", "db"], "the busiest first");
        type_in(&mut screen, "r");
        assert_eq!(names(&screen), ["db", "web2", "web10"]);
        type_in(&mut screen, "Sr");
        type_in(&mut screen, "r");
        assert_eq!(names(&screen), ["web10", "web2", "db"], "by name, the other way round");
        assert_eq!(screen.entry().unwrap().name, "web2");
        let mut busy = fleet();
        busy.path[2].rows.push(machine_row("web3", 16.0));
        screen.apply(Update::Snapshot(Ok(busy)), now());
        assert_eq!((screen.chosen, &*screen.entry().unwrap().name), (2, "web2"));
    }

    #[test]
    fn remote_names_are_escaped_and_truncated() {
        let mut snapshot = fleet();
        snapshot.path[2].rows[0].name = "x\u{202e}\x1b[31m".into();
        snapshot.path[2].rows[1].name = "東京".repeat(20);
        snapshot.path[2].rows[2].attributes.insert("role".into(), "a\nb\x1b[2J".into());
        let mut screen = screen(snapshot);
        let text = drawn(&mut screen, 110, 24);
        assert!(text.contains("x\\u{202e}\\u{1b}[31m") && !text.contains('\u{202e}'), "{text}");
        assert!(text.contains("a\\nb\\u{1b}[2J") && !text.contains('\x1b'), "{text}");
        assert!(text.contains(&format!("{}東…", "東京".repeat(6))), "{text}");
    }

    #[test]
    fn arrow_keys_enter_and_leave_zones() {
        let mut screen = screen(fleet());
        assert_eq!(press(&mut screen, KeyCode::Right), Action::Nothing, "a machine is not a zone");
        assert_eq!(screen.zone(), "/usa/ithaca");
        press(&mut screen, KeyCode::Left);
        press(&mut screen, KeyCode::Left);
        assert_eq!(screen.zone(), "/");
        assert_eq!(press(&mut screen, KeyCode::Left), Action::Nothing);
        press(&mut screen, KeyCode::Home);
        press(&mut screen, KeyCode::Enter);
        assert_eq!(screen.zone(), "/eu");
        assert!(drawn(&mut screen, 60, 10).contains("/eu is loading …"));
        let error = anyhow::anyhow!("no agent there answers");
        screen.apply(Update::Zone("/eu".into(), Err(error)), now());
        assert!(drawn(&mut screen, 60, 10).contains("No agent there answers."));
        let paris = zone("/eu", vec![row("paris", &json!({"nmembers": 9}))], &json!({}));
        screen.apply(Update::Zone("/eu".into(), Ok(paris)), now());
        assert!(drawn(&mut screen, 60, 10).contains("● paris/"));
        press(&mut screen, KeyCode::Right);
        assert_eq!(screen.zone(), "/eu/paris");
        screen.apply(Update::Zone("/eu".into(), Ok(zone("/eu", Vec::new(), &json!({})))), now());
        assert!(drawn(&mut screen, 60, 10).contains("/eu/paris is loading …"), "that is too late");
        assert_eq!(press(&mut screen, KeyCode::Char('q')), Action::Stop);
    }

    #[test]
    fn the_last_state_stays_on_screen_when_the_agent_is_gone() {
        let mut screen = screen(fleet());
        for _ in 0..2 {
            screen.apply(Update::Snapshot(Err(anyhow::anyhow!("no agent listens"))), now());
        }
        let text = drawn(&mut screen, 80, 20);
        assert!(text.contains("▲ web2 has not responded since 14:17"), "{text}");
        assert!(text.contains("No agent listens.") && text.contains("web10"), "{text}");
        screen.apply(Update::Snapshot(Ok(fleet())), now());
        assert!(!drawn(&mut screen, 80, 20).contains("does not answer"));
    }

    #[test]
    fn an_alarm_is_shown_with_its_remedy() {
        let mut snapshot = fleet();
        snapshot.path[0].rows.truncate(1);
        snapshot.alarms = vec![AlarmInfo {
            kind: "clock".into(),
            says: "the clock is 14 s slow".into(),
            advice: "turn on time synchronisation: `timedatectl set-ntp true`".into(),
            severe: false,
            since: at(14, 3),
        }];
        let text = drawn(&mut screen(snapshot), 80, 20);
        for expected in [
            "◆ 1 alarm, all 6 machines are up",
            "◆ The clock is 14 s slow. Turn on time synchronisation: `timedatectl set-ntp",
            "  true`.",
        ] {
            assert!(text.contains(expected), "{expected}: {text}");
        }
    }

    #[test]
    fn a_failing_service_is_the_headline() {
        let mut snapshot = fleet();
        snapshot.path[0].rows.truncate(1);
        let text = "service web has no healthy instance".into();
        let (status, advice) = (Level::Failing, String::new());
        let reason = Reason { status, subject: "services", name: None, text, advice };
        let mut screen = screen(snapshot);
        screen.apply(Update::Reasons(vec![reason]), now());
        let text = drawn(&mut screen, 80, 20);
        assert!(text.contains("■ Service web has no healthy instance"), "{text}");
    }

    #[test]
    fn only_visible_rows_are_drawn_and_key_bindings_are_listed() {
        let mut snapshot = fleet();
        let machines = (0..5000).map(|number| machine_row(&format!("m{number}"), 1.0));
        snapshot.path[2].rows.extend(machines);
        let mut screen = screen(snapshot);
        drawn(&mut screen, 80, 24);
        press(&mut screen, KeyCode::PageDown);
        let (body, chosen) = screen.body(80, 20);
        assert_eq!((body.len(), chosen, screen.chosen), (20, Some(19), 20));
        press(&mut screen, KeyCode::End);
        let text = drawn(&mut screen, 80, 24);
        assert!(text.contains("web10") && !text.contains("m4980"), "{text}");
        // Enter opens the machine's attributes below the table, and Esc closes them.
        press(&mut screen, KeyCode::Enter);
        let text = drawn(&mut screen, 80, 24);
        assert!(text.contains("web10 in /usa/ithaca") && text.contains("● m4999"), "{text}");
        assert_eq!(press(&mut screen, KeyCode::Esc), Action::Nothing);
        assert!(!drawn(&mut screen, 80, 24).contains("web10 in /usa/ithaca"));
        press(&mut screen, KeyCode::Char('?'));
        let text = drawn(&mut screen, 60, 24);
        assert!(KEYS.iter().all(|(key, does)| text.contains(key) && text.contains(does)), "{text}");
        press(&mut screen, KeyCode::Char('?'));
        assert!(drawn(&mut screen, 80, 24).contains("web10"));
    }

    #[test]
    fn without_colours_the_top_command_shows_status_by_symbols_alone() {
        let colours = |theme| {
            let mut screen = Screen::new(fleet(), None, now(), theme);
            let terminal = terminal(&mut screen, 80, 24);
            let cells = terminal.backend().buffer().content();
            cells.iter().filter(|cell| cell.fg != Color::Reset).count()
        };
        assert!(colours(INK) > 0);
        assert_eq!(colours(Theme { is_coloured: false }), 0);
    }
}
