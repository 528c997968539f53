//! Translates functions that return rows in the list of a query's columns.
//!
//! `SELECT id, unnest(tags) FROM hosts` becomes
//! `SELECT id, pg_rows.pg_item1 AS unnest FROM hosts, pg_rows(tags)`: the table `pg_rows` has a row
//! for each element of its arrays, side by side.

use super::super::lexer::{Kind, Token};
use crate::sql::vtab::LISTS_MAX;

/// The set-returning functions, each with the SQL to put before and after its arguments to get its
/// rows as an array.
const SETS: [(&str, &str, &str); 7] = [
    ("generate_series", "(SELECT json_group_array(value) FROM generate_series(", "))"),
    ("json_array_elements", "", ""),
    ("json_array_elements_text", "", ""),
    ("jsonb_array_elements", "", ""),
    ("jsonb_array_elements_text", "", ""),
    ("string_to_table", "string_to_array(", ")"),
    ("unnest", "", ""),
];
/// Keywords that end a query's `FROM` clause, or its `SELECT` list if it has no `FROM`.
const ENDS: [&str; 13] = [
    "where",
    "group",
    "having",
    "window",
    "order",
    "limit",
    "offset",
    "fetch",
    "for",
    "union",
    "except",
    "intersect",
    "returning",
];
/// Functions that compute one value from many rows.
const AGGREGATES: [&str; 14] = [
    "array_agg",
    "avg",
    "bool_and",
    "bool_or",
    "count",
    "every",
    "group_concat",
    "json_agg",
    "json_object_agg",
    "jsonb_agg",
    "max",
    "min",
    "string_agg",
    "sum",
];

/// The clause of a `SELECT` that the rewriter is currently in.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
enum Part {
    #[default]
    Outside,
    Columns,
    Tables,
    Conditions,
    /// The rewriter is inside a `GROUP BY` or `ORDER BY` clause.
    Order,
}

/// The state of one `SELECT` while its set-returning functions are moved into its `FROM` clause.
#[derive(Debug, Default)]
struct Query {
    part: Part,
    has_tables: bool,
    /// Whether set-returning functions must stay in place, because extra rows would change the
    /// query's aggregates or window functions.
    refuses: bool,
    /// The index in the output tokens at which a table can be appended to the query's `FROM`
    /// clause.
    end: Option<usize>,
    /// For each distinct call of a set-returning function: its arguments as written, and the array
    /// expression that replaces it.
    arrays: Vec<(Vec<Token>, Vec<Token>)>,
}

/// Moves set-returning functions such as `unnest` from the `SELECT` list into a `pg_rows` table in
/// `FROM`. Calls in `FROM` or in conditions stay.
pub(super) fn in_tables(statement: &[Token]) -> Vec<Token> {
    let calls = |pair: &[Token]| matches!(pair, [name, open] if set(name, open).is_some());
    if statement.windows(2).any(calls) { queries(statement) } else { statement.to_vec() }
}

fn set(name: &Token, open: &Token) -> Option<(&'static str, &'static str)> {
    around(name).filter(|_| open.text == "(")
}

/// If `name` is a set-returning function, the SQL to put before and after its arguments to get its
/// rows as an array.
pub(super) fn around(name: &Token) -> Option<(&'static str, &'static str)> {
    let found = SETS.iter().find(|(set, ..)| name.is(set));
    found.map(|(_, before, after)| (*before, *after))
}

/// Rewrites the set-returning functions of each `SELECT` in `tokens`, recursing into subqueries.
fn queries(tokens: &[Token]) -> Vec<Token> {
    let (mut out, mut rest, mut query) = (Vec::new(), tokens, Query::default());
    while let Some((token, after)) = rest.split_first() {
        let before = |holds: fn(&Token) -> bool| out.last().is_some_and(holds);
        let is_name = before(|it| it.kind == Kind::Dot || it.is("as"));
        let is_keyword = token.kind == Kind::Word && !is_name;
        let is_compared = before(|it| it.is("distinct"));
        if is_keyword && token.is("select") {
            query.close(&mut out);
            query = Query { part: Part::Columns, refuses: refuses(after), ..Query::default() };
        } else if is_keyword && token.is("from") && query.part == Part::Columns && !is_compared {
            (query.part, query.has_tables) = (Part::Tables, true);
        } else if is_keyword && query.part != Part::Outside && ENDS.iter().any(|it| token.is(it)) {
            query.end.get_or_insert(out.len());
            let is_order = token.is("group") || token.is("order");
            query.part = if is_order { Part::Order } else { Part::Conditions };
        }
        rest = query.step(rest, &mut out, true);
    }
    query.close(&mut out);
    out
}

impl Query {
    /// Copies the next token, call or parenthesized group to `out`, replacing set-returning
    /// functions. Returns the remaining tokens.
    fn step<'a>(&mut self, rest: &'a [Token], out: &mut Vec<Token>, is_outer: bool) -> &'a [Token] {
        let Some((token, after)) = rest.split_first() else { return rest };
        let may_replace = !self.refuses && matches!(self.part, Part::Columns | Part::Order);
        if may_replace
            && let Some(open) = after.first()
            && let Some((prefix, suffix)) = set(token, open)
            && let (inside, more) = group(after)
            && let Some(number) = self.number(inside, prefix, suffix)
        {
            if let [.., schema, point] = out.as_slice()
                && schema.is("pg_catalog")
                && point.kind == Kind::Dot
            {
                out.truncate(out.len() - 2);
            }
            let begins = out.last().is_some_and(|it| {
                it.kind == Kind::Comma
                    || ["select", "distinct", "all"].iter().any(|word| it.is(word))
            });
            let ends = more.first().is_none_or(|it| it.kind == Kind::Comma || it.is("from"));
            out.push(Token::word(&format!("pg_rows.pg_item{number}")));
            if is_outer && begins && ends && self.part == Part::Columns {
                out.extend([Token::word("AS"), Token::word(&token.bare())]);
            }
            return more;
        }
        out.push(token.clone());
        if token.kind != Kind::Open {
            return after;
        }
        let (inside, more) = group(rest);
        if inside.first().is_some_and(|it| it.is("select") || it.is("with") || it.is("values")) {
            out.extend(queries(inside));
        } else {
            let mut inside = inside;
            while !inside.is_empty() {
                inside = self.step(inside, out, false);
            }
        }
        let length = rest.len() - more.len();
        out.extend(
            rest.get(..length)
                .and_then(<[Token]>::last)
                .filter(|it| it.kind == Kind::Close)
                .cloned(),
        );
        more
    }

    /// Registers a set-returning call as an argument of `pg_rows`, reusing an identical one, and
    /// returns its 1-based position. `None` beyond `LISTS_MAX`.
    fn number(&mut self, arguments: &[Token], before: &str, after: &str) -> Option<usize> {
        let said = [&[Token::word(before)], arguments].concat();
        if let Some(at) = self.arrays.iter().position(|(known, _)| *known == said) {
            return Some(at + 1);
        }
        (self.arrays.len() < LISTS_MAX).then_some(())?;
        let array = [vec![Token::word(before)], queries(arguments), vec![Token::word(after)]];
        self.arrays.push((said, array.concat()));
        Some(self.arrays.len())
    }

    /// Finishes the query by adding `pg_rows(..)`, with the collected arrays, to its `FROM` clause.
    fn close(&mut self, out: &mut Vec<Token>) {
        let arrays = std::mem::take(&mut self.arrays);
        if arrays.is_empty() {
            return;
        }
        let begin =
            if self.has_tables { Token::new(Kind::Comma, ",") } else { Token::word("FROM") };
        let mut table = vec![begin, Token::word("pg_rows"), Token::new(Kind::Open, "(")];
        for (at, (_, array)) in arrays.into_iter().enumerate() {
            if at > 0 {
                table.push(Token::new(Kind::Comma, ","));
            }
            table.extend(array.into_iter().filter(|it| !it.text.is_empty()));
        }
        table.push(Token::new(Kind::Close, ")"));
        let end = self.end.unwrap_or(out.len()).min(out.len());
        out.splice(end..end, table);
    }
}

/// Splits tokens that start with an opening parenthesis into those inside the group and those after
/// it.
pub(super) fn group(tokens: &[Token]) -> (&[Token], &[Token]) {
    let mut depth = 0_usize;
    let end = tokens.iter().position(|token| {
        depth += usize::from(token.kind == Kind::Open);
        depth = depth.saturating_sub(usize::from(token.kind == Kind::Close));
        depth == 0
    });
    let end = end.unwrap_or(tokens.len());
    (tokens.get(1..end).unwrap_or(&[]), tokens.get(end + 1..).unwrap_or(&[]))
}

/// Whether moving the query's set-returning functions into `FROM` would change the result of its
/// aggregates or window functions. For aggregates, it is safe if `GROUP BY` lists the functions.
fn refuses(query: &[Token]) -> bool {
    let clause = |words: &[&str], tokens: &[Token]| {
        let mut depth = 0_usize;
        let end = tokens.iter().position(|token| {
            let is_word = token.is("select") || words.iter().any(|word| token.is(word));
            let is_end = is_word || token.kind == Kind::Close;
            let ends = depth == 0 && is_end;
            depth += usize::from(token.kind == Kind::Open);
            depth = depth.saturating_sub(usize::from(token.kind == Kind::Close));
            ends
        });
        end.unwrap_or(tokens.len())
    };
    let (list, rest) = query.split_at(clause(&["from", "union", "group", "order"], query));
    let calls = |pair: &[Token], words: &[&str]| match pair {
        [name, open] => open.text == "(" && words.iter().any(|it| name.is(it)),
        _ => false,
    };
    if list.windows(2).any(|pair| calls(pair, &["over"])) {
        return true;
    }
    let groups = rest.get(clause(&["group", "union", "order"], rest)..).unwrap_or(&[]);
    let groups = match groups {
        [group, by, more @ ..] if group.is("group") && by.is("by") => {
            let ends = ["having", "window", "order", "limit", "offset", "fetch", "union", "except"];
            more.get(..clause(&ends, more)).unwrap_or(&[])
        }
        _ if list.windows(2).any(|pair| calls(pair, &AGGREGATES)) => return true,
        _ => return false,
    };
    // The function may be listed by its column's number or name, or as it is written.
    let is_listed = |at: usize, item: &[Token]| {
        let name = item.last().filter(|it| it.is_name());
        items(groups).into_iter().any(|group| match group {
            [one] => {
                one.text == (at + 1).to_string() || name.is_some_and(|it| it.bare() == one.bare())
            }
            many => item.starts_with(many),
        })
    };
    let returns_rows = |item: &[Token]| {
        item.windows(2).any(|it| matches!(it, [name, open] if set(name, open).is_some()))
    };
    items(list).into_iter().enumerate().any(|(at, item)| returns_rows(item) && !is_listed(at, item))
}

/// Splits a list at its commas.
pub(super) fn items(list: &[Token]) -> Vec<&[Token]> {
    let mut depth = 0_usize;
    let split = list.split(|token| {
        depth += usize::from(token.kind == Kind::Open);
        depth = depth.saturating_sub(usize::from(token.kind == Kind::Close));
        depth == 0 && token.kind == Kind::Comma
    });
    split.collect()
}

#[cfg(test)]
mod tests {
    use super::super::super::lexer::{joined, tokens};
    use super::*;

    #[test]
    fn set_returning_functions_move_to_the_from_clause() {
        for (from, to) in [
            (
                "SELECT unnest(array[1, 2])",
                "SELECT pg_rows.pg_item1 AS unnest FROM pg_rows (array [ 1, 2])",
            ),
            (
                "SELECT id, unnest(tags) t FROM hosts h JOIN z ON a = b WHERE c ORDER BY 2",
                "SELECT id, pg_rows.pg_item1 t FROM hosts h JOIN z ON a = b, pg_rows (tags) \
                 WHERE c ORDER BY 2",
            ),
            (
                "SELECT upper(unnest(a)), unnest(b) UNION SELECT unnest(a) FROM t",
                "SELECT upper (pg_rows.pg_item1), pg_rows.pg_item2 FROM pg_rows (a, b) \
                 UNION SELECT pg_rows.pg_item1 AS unnest FROM t, pg_rows (a)",
            ),
            (
                "x IN (SELECT unnest(a))",
                "x IN (SELECT pg_rows.pg_item1 AS unnest FROM pg_rows (a))",
            ),
            (
                "SELECT unnest(a) t, count(*) FROM h GROUP BY t",
                "SELECT pg_rows.pg_item1 t, count (*) FROM h, pg_rows (a) GROUP BY t",
            ),
            ("SELECT count(*), unnest(a) FROM h", "SELECT count (*), unnest (a) FROM h"),
            (
                "SELECT unnest(a), count(*) FROM h GROUP BY b",
                "SELECT unnest (a), count (*) FROM h GROUP BY b",
            ),
            ("SELECT 1 FROM unnest(a) t", "SELECT 1 FROM unnest (a) t"),
        ] {
            assert_eq!(joined(&in_tables(&tokens(from))), to, "{from}");
        }
    }
}
