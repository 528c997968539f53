//! An agent's zones as a tree for people: its own path unfolded, everything else a row.

use std::collections::BTreeMap;

use serde_json::{Map, Value as Json};
use spinglass_agent::escape::plain;
use spinglass_agent::types::{RowInfo, ZoneInfo};

use crate::output::{cut, padded, width};
use crate::values::shown;

/// Attributes hidden by default: the row's name replaces `id`, and the rest are internal to agents.
/// Attributes that begin with `&` are internal and hidden too.
const LEFT_OUT: [&str; 3] = ["id", "contacts", "depth"];
/// The attributes that are constant while a machine runs. Their columns are displayed last, so that
/// they are the first to be omitted in a narrow terminal.
const LAST: [&str; 6] = ["agent", "arch", "booted", "hostname", "kernel", "os"];
/// The name prefix of the default summary function's outputs. Their columns are shown last, after
/// those of user-defined summaries.
const FLEET: &str = "fleet_";
/// Maximum width of a value, in terminal columns.
const CELL_MAX: usize = 24;
/// The space between two columns.
const GAP: &str = "  ";

/// Display options for the zone tree: which attributes to show, and at what width.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct View {
    /// Whether to also display the attributes that are internal to agents.
    pub(super) all: bool,
    /// Maximum width of a line, in columns; `None` shows everything in full.
    pub(super) columns: Option<usize>,
}

/// Formats the zones that an agent holds as a text tree, root first.
pub(super) fn tree(zones: &[ZoneInfo], view: View) -> String {
    let mut lines = vec![Line { left: "/".into(), zone: 0, cells: Vec::new() }];
    if let Some(root) = zones.first() {
        lines[0].cells = view.cells(&root.summary, None);
    }
    grow(zones, "", view, &mut lines);
    let mut text = aligned(&lines, view);
    for error in zones.iter().flat_map(|zone| &zone.errors) {
        text += &format!("no value: {}\n", plain(error));
    }
    text
}

/// One output line of the zone tree, showing a zone or an agent with its attributes.
struct Line {
    /// The start of the line: the tree-drawing characters and the name of the zone or agent.
    left: String,
    /// The depth of the zone that holds the row. Rows of one zone share their columns.
    zone: usize,
    cells: Vec<Cell>,
}

/// One attribute of a table row, formatted for display.
struct Cell {
    name: String,
    text: String,
}

fn grow(zones: &[ZoneInfo], indent: &str, view: View, lines: &mut Vec<Line>) {
    let Some((zone, below)) = zones.split_first() else { return };
    let depth = lines.iter().map(|line| line.zone).max().unwrap_or(0) + 1;
    for (index, row) in zone.rows.iter().enumerate() {
        let is_last = index + 1 == zone.rows.len();
        let (branch, trunk) = if is_last { ("└─ ", "   ") } else { ("├─ ", "│  ") };
        lines.push(Line {
            left: format!("{indent}{branch}{}", named(row)),
            zone: depth,
            cells: view.cells(&row.attributes, Some(row.age)),
        });
        if row.own {
            grow(below, &format!("{indent}{trunk}"), view, lines);
        }
    }
}

fn named(row: &RowInfo) -> String {
    let mark = if row.own && is_agent(&row.attributes) { " *" } else { "" };
    format!("{}{mark}", plain(&row.name))
}

/// Whether a row describes an agent rather than a zone.
fn is_agent(attributes: &Map<String, Json>) -> bool {
    attributes.get("depth").is_some_and(|depth| *depth == 0)
}

impl View {
    fn cells(self, attributes: &Map<String, Json>, age: Option<f64>) -> Vec<Cell> {
        let is_shown = |name: &str| {
            // Every agent is one.
            let is_plain = name != "nmembers" || !is_agent(attributes);
            self.all || is_plain && !name.starts_with('&') && !LEFT_OUT.contains(&name)
        };
        let shown = attributes.iter().filter(|(name, _)| is_shown(name)).map(|(name, value)| {
            let value = shown(value);
            let value = plain(&value);
            let value = if self.columns.is_some() { cut(&value, CELL_MAX) } else { value.into() };
            Cell { name: name.clone(), text: format!("{} {value}", plain(name)) }
        });
        let silent = |age| Cell { name: "age".into(), text: format!("silent for {age} s") };
        let age = age.filter(|age| *age >= 15.0).map(silent);
        // The age comes first: it matters most that an agent is silent.
        age.into_iter().chain(shown).collect()
    }
}

fn aligned(lines: &[Line], view: View) -> String {
    let widest = lines.iter().map(|line| width(&line.left)).max().unwrap_or(0);
    let mut text = String::new();
    let mut zones: BTreeMap<usize, Vec<(&str, usize)>> = BTreeMap::new();
    for line in lines {
        let cells = match view.columns {
            None => line.cells.iter().map(|cell| format!("{GAP}{}", cell.text)).collect(),
            Some(columns) => {
                let room = columns.saturating_sub(widest);
                let of_zone = || fitting(lines.iter().filter(|it| it.zone == line.zone), room);
                let fitting = zones.entry(line.zone).or_insert_with(of_zone);
                in_columns(&line.cells, fitting)
            }
        };
        let row = format!("{}{cells}", padded(&line.left, widest));
        text += row.trim_end();
        text.push('\n');
    }
    match view.columns {
        Some(columns) => text.lines().map(|line| cut(line, columns) + "\n").collect(),
        None => text,
    }
}

/// Selects the attribute columns of a zone's rows that fit into `room` terminal columns, and
/// returns their names and widths.
fn fitting<'a>(lines: impl Iterator<Item = &'a Line>, room: usize) -> Vec<(&'a str, usize)> {
    let mut widths: BTreeMap<&str, usize> = BTreeMap::new();
    for cell in lines.flat_map(|line| &line.cells) {
        let widest = widths.entry(&cell.name).or_default();
        *widest = (*widest).max(width(&cell.text));
    }
    let rank = |name: &str| (name != "age", LAST.contains(&name) || name.starts_with(FLEET));
    let mut columns: Vec<(&str, usize)> = widths.into_iter().collect();
    columns.sort_by_key(|(name, _)| rank(name));
    let mut left = room;
    columns.retain(|(_, width)| {
        let fits = GAP.len() + width <= left;
        left -= if fits { GAP.len() + width } else { 0 };
        fits
    });
    columns
}

fn in_columns(cells: &[Cell], columns: &[(&str, usize)]) -> String {
    let text = |(name, width): &(&str, usize)| {
        let cell = cells.iter().find(|cell| cell.name == *name);
        format!("{GAP}{}", padded(cell.map_or("", |cell| &cell.text), *width))
    };
    columns.iter().map(text).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn zone(path: &str, rows: &[(&str, bool, i64)]) -> ZoneInfo {
        let row = |(name, own, load): &(&str, bool, i64)| RowInfo {
            name: (*name).into(),
            member: None,
            own: *own,
            age: 0.0,
            attributes:
                json!({ "id": name, "load": load, "depth": i64::from(!name.starts_with('n')) })
                    .as_object()
                    .expect("a JSON object")
                    .clone(),
        };
        let rows = rows.iter().map(row).collect();
        ZoneInfo {
            path: path.into(),
            region: true,
            rows,
            summary: Map::new(),
            errors: Vec::new(),
            whole: true,
        }
    }

    #[test]
    fn the_zone_tree_view_expands_only_the_zones_that_contain_the_local_agent() {
        let root = zone("/", &[("eu", false, 3), ("usa", true, 1)]);
        let usa = zone("/usa", &[("n1", true, 1), ("n2", false, 2)]);
        let want =
            "/\n├─ eu       load 3\n└─ usa      load 1\n   ├─ n1 *  load 1\n   └─ n2    load 2\n";
        assert_eq!(tree(&[root, usa], View::default()), want);
    }

    #[test]
    fn the_zone_tree_view_fits_the_terminal_width() {
        let mut usa = zone("/", &[("n1", true, 1), ("n2", false, 200)]);
        let more =
            json!({ "&topics": "x'4c'", "arch": "x86_64", "note": "a\n\x1b[32m", "up": true });
        let more = more.as_object().expect("a JSON object").clone();
        for row in &mut usa.rows {
            row.attributes.extend(more.clone());
        }
        usa.rows[1].name = "n2\x1b[31m".into();
        let at = |columns| tree(std::slice::from_ref(&usa), View { columns, all: false });
        let want = "/\n├─ n1 *          load 1    note a\\n\\u{1b}[32m  up true\n\
                    └─ n2\\u{1b}[31m  load 200  note a\\n\\u{1b}[32m  up true\n";
        assert_eq!(at(Some(60)), want);
        for columns in 1..100 {
            let text = at(Some(columns));
            assert!(text.lines().all(|line| width(line) <= columns), "{columns}: {text}");
        }
        let full = at(None);
        assert!(full.contains("arch x86_64  load 200") && !full.contains("&topics"), "{full}");
        assert!(!full.contains('\x1b'), "{full}");
        let all = tree(&[usa], View { columns: None, all: true });
        assert!(all.contains("&topics x'4c'") && all.contains("depth 0"), "{all}");
    }
}
