//! Prints keys and values: letters of any script as they are, control characters escaped.

use std::io::{self, BufWriter, Write as _};

use anyhow::Result;
use spinglass_agent::escape::{plain, plain_lines};
use spinglass_agent::types::{EntryInfo, ValueInfo};

use crate::output::{Format, unwritten, width, write};
use crate::socket::delivery::Form;
use crate::socket::protocol::Hex;

/// The longest cell that counts towards a column's width. Longer cells overflow, so that one large
/// value does not pad every row.
const COLUMN_BYTES_MAX: usize = 80;

/// A number with its noun, such as `1 key` or `2 keys`.
pub(super) fn count(number: usize, noun: &str) -> String {
    format!("{number} {noun}{}", if number == 1 { "" } else { "s" })
}

/// Formats a store entry's key, revision and value as table cells, with tabs and line breaks
/// escaped.
pub(super) fn cells(entry: &EntryInfo) -> [String; 3] {
    let value = match &entry.value {
        ValueInfo::Text(text) => plain(&text.replace('\\', "\\\\")).into_owned(),
        ValueInfo::Hex(hex) => format!("x'{hex}'"),
    };
    [plain(&entry.key).into_owned(), entry.revision.to_string(), value]
}

/// Prints one value: escaped on a terminal, and text with a final newline, unless the form is raw.
pub(super) fn value(entry: &EntryInfo, form: Form, format: Format) -> Result<()> {
    if format == Format::Json {
        return format.print(entry, |_| String::new());
    }
    let is_terminal = matches!(form, Form::Terminal);
    let text = match &entry.value {
        ValueInfo::Text(text) if matches!(form, Form::Raw) => return write(text.as_bytes()),
        ValueInfo::Text(text) if is_terminal => plain_lines(text),
        ValueInfo::Text(text) => text.into(),
        ValueInfo::Hex(hex) if is_terminal => format!("x'{hex}'").into(),
        ValueInfo::Hex(hex) => return write(&Hex(hex.clone()).bytes()?),
    };
    // A person and a shell's $() both want the end of a line.
    write(format!("{text}{}", if text.ends_with('\n') { "" } else { "\n" }).as_bytes())
}

/// Prints store entries as a table of key, revision and value, or as JSON.
pub(super) fn list(entries: &[EntryInfo], format: Format) -> Result<()> {
    if format == Format::Json {
        return format.print(&entries, |_| String::new());
    }
    let mut out = BufWriter::new(io::stdout().lock());
    write_table(entries, &mut out).and_then(|()| out.flush()).map_err(unwritten)
}

fn write_table(entries: &[EntryInfo], out: &mut impl io::Write) -> io::Result<()> {
    let header = ["key", "revision", "value"].map(String::from);
    let rows: Vec<[String; 3]> = std::iter::once(header).chain(entries.iter().map(cells)).collect();
    let measure = |cell: &str| match cell.len() {
        bytes if bytes > COLUMN_BYTES_MAX => None,
        bytes if cell.is_ascii() => Some(bytes),
        _ => Some(width(cell)),
    };
    let widest = |column: usize| rows.iter().filter_map(|row| measure(&row[column])).max();
    let widths = [0, 1, 2].map(|column| widest(column).unwrap_or(0));
    for row @ [key, revision, value] in &rows {
        let pad = |column: usize| {
            let missing = measure(&row[column]).map(|width| widths[column] - width);
            " ".repeat(missing.unwrap_or(0))
        };
        write!(out, "  {key}{}  {}{revision}", pad(0), pad(1))?;
        if value.is_empty() { writeln!(out)? } else { writeln!(out, "  {}{value}", pad(2))? }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(key: &str, value: &[u8]) -> EntryInfo {
        EntryInfo { key: key.into(), revision: 7, ttl: None, value: ValueInfo::new(value) }
    }

    #[test]
    fn a_large_value_in_a_key_listing_does_not_widen_the_other_rows() {
        let large = "x".repeat(1000);
        let entries = [entry("東京", b""), entry("b", large.as_bytes()), entry("c", b"\xff")];
        let mut table = Vec::new();
        write_table(&entries, &mut table).unwrap();
        let expected = format!(
            "  key   revision  value\n  東京         7\n  b            7  {large}\n  \
             c            7  x'ff'\n"
        );
        assert_eq!(String::from_utf8(table).unwrap(), expected);
    }
}
