//! Translates the end of a query: the order of its rows, and how many of them it returns.
//!
//! | PostgreSQL | SQLite |
//! |---|---|
//! | `ORDER BY a, b DESC` | `ORDER BY a NULLS LAST, b DESC NULLS FIRST` |
//! | `LIMIT ALL OFFSET 1`, `OFFSET 1 ROWS` | `LIMIT -1 OFFSET 1` |
//! | `FETCH FIRST 5 ROWS ONLY` | `LIMIT 5` |

use super::super::lexer::{Kind, Token};

/// Keywords that end `ORDER BY` in a query or in a window.
const ENDS: [&str; 8] = ["limit", "offset", "fetch", "for", "rows", "range", "groups", "union"];

/// A term of `ORDER BY`.
#[derive(Debug, Clone, Copy, Default)]
struct Term {
    is_begun: bool,
    descends: bool,
    /// Whether the sort term has an explicit `NULLS FIRST` or `NULLS LAST`.
    places_nulls: bool,
}

impl Term {
    /// Places NULLs as PostgreSQL does, as if they were larger than all values.
    fn end(self, out: &mut Vec<Token>) {
        if self.is_begun && !self.places_nulls {
            let place = if self.descends { "NULLS FIRST" } else { "NULLS LAST" };
            out.push(Token::word(place));
        }
    }
}

/// Adds `NULLS FIRST` or `NULLS LAST` to each `ORDER BY` term that has neither, so that SQLite
/// sorts NULLs as PostgreSQL does.
pub(super) fn with_nulls(statement: &[Token]) -> Vec<Token> {
    let mut out: Vec<Token> = Vec::with_capacity(statement.len());
    // The term at each depth of parentheses, if an ORDER BY lists it.
    let (mut term, mut outer): (Option<Term>, Vec<Option<Term>>) = (None, Vec::new());
    for (at, token) in statement.iter().enumerate() {
        let before = |less: usize| at.checked_sub(less).and_then(|at| statement.get(at));
        let after_point = before(1).is_some_and(|it| it.kind == Kind::Dot);
        match token.kind {
            Kind::Open => {
                term = term.map(|it| Term { is_begun: true, ..it });
                outer.push(term.take());
            }
            Kind::Close => {
                if let Some(it) = term.take() {
                    it.end(&mut out);
                }
                term = outer.pop().flatten();
            }
            Kind::Comma if term.is_some() => {
                if let Some(it) = term.replace(Term::default()) {
                    it.end(&mut out);
                }
            }
            Kind::Word if after_point => {}
            Kind::Word if token.is("by") && before(1).is_some_and(|it| it.is("order")) => {
                // `WITHIN GROUP (ORDER BY x)` takes no place for NULLs.
                let is_within = before(3).is_some_and(|it| it.is("group"));
                term = (!is_within).then(Term::default);
                out.push(token.clone());
                continue;
            }
            Kind::Word if term.is_some_and(|it| it.is_begun) => {
                if ENDS.iter().any(|word| token.is(word)) {
                    if let Some(it) = term.take() {
                        it.end(&mut out);
                    }
                } else if let Some(term) = &mut term {
                    term.descends |= token.is("desc");
                    term.places_nulls |= token.is("nulls");
                }
            }
            _ => {}
        }
        if let Some(term) = &mut term {
            term.is_begun |= !matches!(token.kind, Kind::Comma | Kind::Close);
        }
        out.push(token.clone());
    }
    if let Some(it) = term {
        it.end(&mut out);
    }
    out
}

/// Writes `LIMIT`, `OFFSET` and `FETCH`, in any order, as SQLite's `LIMIT .. OFFSET ..`.
pub(super) fn with_limits(statement: &[Token]) -> Vec<Token> {
    let (mut out, mut rest) = (Vec::with_capacity(statement.len()), statement);
    while let Some((token, after)) = rest.split_first() {
        if !out.last().is_some_and(names_next)
            && let Some((clauses, more)) = limits(rest)
        {
            out.extend(clauses);
            rest = more;
        } else {
            out.push(token.clone());
            rest = after;
        }
    }
    out
}

/// Whether a word that follows `token` must be read as a SQL identifier, even if it is also a
/// keyword.
fn names_next(token: &Token) -> bool {
    let is_sign = matches!(token.kind, Kind::Dot | Kind::Comma | Kind::Operator | Kind::Open);
    is_sign || token.is("as") || token.is("select")
}

/// Parses a query's `LIMIT`, `OFFSET` and `FETCH` clauses. Returns them in SQLite's syntax, with
/// the remaining tokens.
fn limits(tokens: &[Token]) -> Option<(Vec<Token>, &[Token])> {
    let (mut limit, mut offset, mut rest) = (None, None, tokens);
    while let Some((clause, after)) = rest.split_first() {
        if clause.is("limit") && limit.is_none() {
            let (count, more) = value(after)?;
            (limit, rest) = (Some(count), more);
        } else if clause.is("offset") && offset.is_none() {
            let (count, more) = value(after)?;
            let is_row = more.first().is_some_and(|it| it.is("row") || it.is("rows"));
            (offset, rest) = (Some(count), more.get(usize::from(is_row)..)?);
        } else if clause.is("fetch") && limit.is_none() {
            let (_, after) =
                after.split_first().filter(|(it, _)| it.is("first") || it.is("next"))?;
            let (count, more) = value(after).unwrap_or_else(|| (vec![number("1")], after));
            let [row, only, more @ ..] = more else { return None };
            ((row.is("row") || row.is("rows")) && only.is("only")).then_some(())?;
            (limit, rest) = (Some(count), more);
        } else {
            break;
        }
    }
    if limit.is_none() && offset.is_none() {
        return None;
    }
    let is_all = |count: &Vec<Token>| match count.as_slice() {
        [count] => count.is("all") || count.is("null"),
        _ => false,
    };
    // SQLite takes a negative number as no limit.
    let limit = limit.filter(|it| !is_all(it)).map(|it| unless_null(it, "-1"));
    let limit = limit.unwrap_or_else(|| vec![number("-1")]);
    let mut clauses = [vec![Token::word("LIMIT")], limit].concat();
    if let Some(offset) = offset {
        clauses.push(Token::word("OFFSET"));
        clauses.extend(unless_null(offset, "0"));
    }
    Some((clauses, rest))
}

/// Wraps a `LIMIT` or `OFFSET` expression in `ifnull(.., otherwise)` unless it is a literal,
/// because SQLite rejects NULL there.
fn unless_null(count: Vec<Token>, otherwise: &str) -> Vec<Token> {
    if matches!(count.as_slice(), [one] if one.kind == Kind::Number) {
        return count;
    }
    let comma = Token::new(Kind::Comma, ",");
    let end = vec![comma, number(otherwise), Token::new(Kind::Close, ")")];
    [vec![Token::word("ifnull"), Token::new(Kind::Open, "(")], count, end].concat()
}

fn number(digits: &str) -> Token {
    Token::new(Kind::Number, digits)
}

/// Splits off the row-count expression of a `LIMIT`, `OFFSET` or `FETCH` clause from the tokens
/// after it. `None` if it is missing.
fn value(tokens: &[Token]) -> Option<(Vec<Token>, &[Token])> {
    let mut depth = 0_usize;
    let end = tokens.iter().position(|token| {
        let ends = ["limit", "offset", "fetch", "for", "row", "rows"];
        let ends = ends.iter().any(|word| token.is(word)) || token.kind == Kind::Close;
        let is_end = depth == 0 && ends;
        depth += usize::from(token.kind == Kind::Open);
        depth = depth.saturating_sub(usize::from(token.kind == Kind::Close));
        is_end
    });
    let (value, rest) = tokens.split_at(end.unwrap_or(tokens.len()));
    (!value.is_empty()).then(|| (value.to_vec(), rest))
}

#[cfg(test)]
mod tests {
    use super::super::super::lexer::{joined, tokens};
    use super::*;

    #[test]
    fn order_by_is_rewritten_to_sort_nulls_as_the_largest_values() {
        for (from, to) in [
            ("ORDER BY a", "ORDER BY a NULLS LAST"),
            (
                "ORDER BY 1 DESC, t.limit LIMIT 2",
                "ORDER BY 1 DESC NULLS FIRST, t.limit NULLS LAST LIMIT 2",
            ),
            (
                "ORDER BY a NULLS FIRST, f(b, c) ASC",
                "ORDER BY a NULLS FIRST, f (b, c) ASC NULLS LAST",
            ),
            (
                "rank() OVER (ORDER BY a DESC ROWS 1 PRECEDING), b",
                "rank () OVER (ORDER BY a DESC NULLS FIRST ROWS 1 PRECEDING), b",
            ),
            (
                "ORDER BY (SELECT a ORDER BY b)",
                "ORDER BY (SELECT a ORDER BY b NULLS LAST) NULLS LAST",
            ),
            ("WITHIN GROUP (ORDER BY a)", "WITHIN GROUP (ORDER BY a)"),
            ("GROUP BY a, b", "GROUP BY a, b"),
        ] {
            assert_eq!(joined(&with_nulls(&tokens(from))), to, "{from}");
        }
    }

    #[test]
    fn limit_offset_and_fetch_are_normalized_to_sqlite_syntax() {
        for (from, to) in [
            ("LIMIT ALL OFFSET 1", "LIMIT -1 OFFSET 1"),
            ("offset $1 rows", "LIMIT -1 OFFSET ifnull ($1, 0)"),
            ("OFFSET 2 LIMIT 1 + 1", "LIMIT ifnull (1 + 1, -1) OFFSET 2"),
            ("(SELECT a LIMIT NULL) b LIMIT 3", "(SELECT a LIMIT -1) b LIMIT 3"),
            ("OFFSET 1 ROW FETCH NEXT ROW ONLY", "LIMIT 1 OFFSET 1"),
            ("FETCH FIRST 5 ROWS ONLY FOR UPDATE", "LIMIT 5 FOR UPDATE"),
            ("SELECT t.limit, a AS offset", "SELECT t.limit, a AS offset"),
            ("LIMIT", "LIMIT"),
        ] {
            assert_eq!(joined(&with_limits(&tokens(from))), to, "{from}");
        }
    }
}
