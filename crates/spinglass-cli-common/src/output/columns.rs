//! Text in columns, aligned by the width on the screen, which differs from the number of letters.

use std::io::{self, IsTerminal as _};

use spinglass_agent::escape::plain;
use unicode_width::UnicodeWidthStr as _;

/// The terminal columns that a text takes: two for many East Asian letters, none for combining
/// accents.
pub fn width(text: &str) -> usize {
    text.width()
}

/// Truncates `text` to `most` terminal columns, ending with an ellipsis if anything was removed.
pub fn cut(text: &str, most: usize) -> String {
    if width(text) <= most {
        return text.to_owned();
    }
    let mut kept = String::new();
    let mut left = most.saturating_sub(1);
    for letter in text.chars() {
        let takes = width(letter.encode_utf8(&mut [0; 4]));
        let Some(rest) = left.checked_sub(takes) else { break };
        left = rest;
        kept.push(letter);
    }
    kept.push('…');
    kept
}

/// Appends spaces to a text, up to this width.
pub fn padded(text: &str, to: usize) -> String {
    format!("{text}{}", " ".repeat(to.saturating_sub(width(text))))
}

/// Returns the terminal's width in columns, or `None` if standard output is not a terminal.
pub fn of_terminal() -> Option<usize> {
    let out = io::stdout();
    let size = rustix::termios::tcgetwinsize(&out).ok().filter(|_| out.is_terminal())?;
    Some(usize::from(size.ws_col)).filter(|columns| *columns > 0)
}

/// Lays out rows in columns: the first one left-aligned, the others right-aligned. Escapes control
/// characters, since texts from others may be in the cells.
pub fn table(header: &[&str], rows: &[Vec<String>]) -> String {
    let header: Vec<String> = header.iter().map(|cell| plain(cell).into_owned()).collect();
    let plain_row = |row: &Vec<String>| row.iter().map(|cell| plain(cell).into_owned()).collect();
    let rows: Vec<Vec<String>> = rows.iter().map(plain_row).collect();
    let mut widths: Vec<usize> = header.iter().map(|cell| width(cell)).collect();
    for row in &rows {
        for (widest, cell) in widths.iter_mut().zip(row) {
            *widest = (*widest).max(width(cell));
        }
    }
    let mut text = String::new();
    for row in core::iter::once(&header).chain(&rows) {
        let mut line = String::new();
        for (column, (cell, widest)) in row.iter().zip(&widths).enumerate() {
            let pad = " ".repeat(widest.saturating_sub(width(cell)));
            let (before, behind) = if column == 0 { ("", &*pad) } else { (&*pad, "") };
            line += &format!("  {before}{cell}{behind}");
        }
        text.push_str(line.trim_end());
        text.push('\n');
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tables_left_align_the_first_column_and_right_align_the_others() {
        let rows = [vec!["a".to_owned(), "10".to_owned()], vec!["long".to_owned(), "7".to_owned()]];
        assert_eq!(table(&["", "n"], &rows), "         n\n  a     10\n  long   7\n");
    }

    #[test]
    fn columns_are_aligned_by_display_width() {
        let row = |name: &str| vec![name.to_owned(), "1".to_owned()];
        let rows = [row("東京"), row("e\u{301}a"), row("x\n\x1b[31m")];
        let want = "  id             n\n  東京           1\n  e\u{301}a             1\n  \
                    x\\n\\u{1b}[31m  1\n";
        assert_eq!(table(&["id", "n"], &rows), want);
    }

    #[test]
    fn wide_text_is_truncated_at_a_character_boundary() {
        assert_eq!(cut("東京都", 6), "東京都");
        assert_eq!(cut("東京都", 5), "東京…");
        assert_eq!(cut("東京都", 4), "東…");
        assert_eq!(cut("abc", 1), "…");
        assert_eq!(padded("東", 4), "東  ");
    }
}
