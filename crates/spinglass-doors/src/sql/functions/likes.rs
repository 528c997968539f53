//! `LIKE` and `ILIKE`, in which a backslash escapes the next character unless `ESCAPE` says
//! otherwise.

use std::str::Chars;

use rusqlite::functions::FunctionFlags;
use rusqlite::{Connection, Result};

use super::{text, user};

/// The maximum length of a `LIKE` or `ILIKE` pattern, in bytes.
const PATTERN_BYTES_MAX: usize = 1000;

/// Registers the functions behind SQLite's operators: `like` and, for `ILIKE`, `match`.
pub(super) fn load(connection: &Connection, flags: FunctionFlags) -> Result<()> {
    for (name, folds) in [("like", false), ("match", true)] {
        for arguments in [2, 3] {
            connection.create_scalar_function(name, arguments, flags, move |context| {
                let (Some(mut pattern), Some(mut all)) = (text(context, 0), text(context, 1))
                else {
                    return Ok(None);
                };
                let mut escape = Some('\\');
                if arguments == 3 {
                    let Some(escapes) = text(context, 2) else { return Ok(None) };
                    let mut letters = escapes.chars();
                    escape = letters.next();
                    if letters.next().is_some() {
                        return Err(user("invalid escape string: it has one character at most"));
                    }
                }
                if pattern.len() > PATTERN_BYTES_MAX {
                    return Err(user("the LIKE pattern is too long"));
                }
                if folds {
                    (pattern, all) = (pattern.to_lowercase(), all.to_lowercase());
                    escape = escape.and_then(|it| it.to_lowercase().next());
                }
                is_like(&pattern, &all, escape)
                    .map(Some)
                    .ok_or_else(|| user("LIKE pattern must not end with escape character"))
            })?;
        }
    }
    Ok(())
}

/// Matches `text` against a SQL `LIKE` pattern. It backtracks only to the last `%`, so the
/// worst-case time is the product of both lengths. Returns `None` if the pattern ends with the
/// escape character.
fn is_like(pattern: &str, text: &str, escape: Option<char>) -> Option<bool> {
    let (mut pattern, mut text) = (pattern.chars(), text.chars());
    let mut again: Option<(Chars<'_>, Chars<'_>)> = None;
    loop {
        let (mut after, mut rest) = (pattern.clone(), text.clone());
        let (wanted, letter) = (after.next(), rest.next());
        let fits = match wanted {
            Some(it) if Some(it) == escape => Some(after.next()?) == letter,
            Some('%') => {
                again = Some((after.clone(), text.clone()));
                pattern = after;
                continue;
            }
            Some('_') => letter.is_some(),
            Some(it) => Some(it) == letter,
            None if letter.is_none() => return Some(true),
            None => false,
        };
        if fits {
            (pattern, text) = (after, rest);
        } else if let Some((percent, from)) = again.as_mut().filter(|_| letter.is_some()) {
            from.next();
            (pattern, text) = (percent.clone(), from.clone());
        } else {
            return Some(false);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn like_and_ilike_honor_wildcards_escapes_and_nulls() {
        let connection = Connection::open_in_memory().unwrap();
        load(&connection, FunctionFlags::SQLITE_UTF8).unwrap();
        let holds = |condition: &str| -> Result<Option<bool>> {
            connection.query_row(&format!("SELECT {condition}"), [], |row| row.get(0))
        };
        for (condition, expected) in [
            ("'abbc' LIKE 'a%c'", true),
            ("'' LIKE '%'", true),
            ("'abc' LIKE '_b%'", true),
            ("'abb' LIKE 'a%c'", false),
            ("'' LIKE '_'", false),
            ("'ab' LIKE 'a'", false),
            ("'a' LIKE 'A'", false),
            (r"'a_b' LIKE 'a\_b'", true),
            (r"'axb' LIKE 'a\_b'", false),
            (r"'axb' NOT LIKE 'a\_b'", true),
            (r"'50%' LIKE '%\%'", true),
            (r"'a\b' LIKE 'a\\b'", true),
            (r"'A_B' MATCH 'a\_b'", true),
            ("'A_B' MATCH 'a!_b' ESCAPE '!'", true),
            ("'AxB' NOT MATCH 'a!_b' ESCAPE '!'", true),
            (r"'a\b' LIKE 'a\_' ESCAPE ''", true),
            ("'a%' LIKE 'a%%' ESCAPE '%'", true),
        ] {
            assert_eq!(holds(condition).unwrap(), Some(expected), "{condition}");
        }
        assert_eq!(holds("'a' LIKE NULL").unwrap(), None);
        assert!(
            holds(r"'a' LIKE 'a\'").is_ok_and(|it| it == Some(false))
                || holds(r"'a\' LIKE 'a\'").is_err()
        );
        assert!(holds("'a' LIKE 'a' ESCAPE 'ab'").is_err());
        let (pattern, text) = ("%a".repeat(40), "a".repeat(39) + "b");
        assert_eq!(is_like(&pattern, &text, None), Some(false));
    }
}
