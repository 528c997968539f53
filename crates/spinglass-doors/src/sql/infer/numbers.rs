//! Gives numbers PostgreSQL's meaning in `||` and in `round`, where SQLite has another.

use std::ops::Range;

use pgwire::api::Type;

use super::super::lexer::{Kind, Token};
use super::{Columns, of_expression, operand_after, operand_before};

/// The most tokens of an operand that are examined. It bounds the work for a long chain of `||`.
const OPERAND_MAX: usize = 500;
const ARITHMETIC: [&str; 5] = ["+", "-", "*", "/", "%"];

/// Lets arithmetic precede `||`, writes floats there as a cast does, and marks the calls of `round`
/// whose halves go to the even number.
pub(super) fn with_numbers(statement: &[Token], columns: &Columns<'_>) -> Vec<Token> {
    let mut insertions: Vec<(usize, Vec<Token>)> = Vec::new();
    for (at, token) in statement.iter().enumerate() {
        if token.is_operator("||") {
            for operand in joined_operands(statement, at) {
                insertions.extend(enclosed(statement, operand, columns));
            }
        } else if token.is("round")
            && let Some(close) = end_of_float_argument(statement, at, columns)
        {
            let null = [Token::new(Kind::Comma, ","), Token::word("NULL")];
            insertions.push((close, [null.clone(), null].concat()));
        }
    }
    // At one position, a closing parenthesis goes first.
    insertions
        .sort_by_key(|(at, tokens)| (*at, tokens.first().is_some_and(|it| it.kind != Kind::Close)));
    let (mut insertions, mut out) = (insertions.into_iter().peekable(), Vec::new());
    for at in 0..=statement.len() {
        while let Some((_, tokens)) = insertions.next_if(|it| it.0 == at) {
            out.extend(tokens);
        }
        out.extend(statement.get(at).cloned());
    }
    out
}

/// The tokens that are outside all parentheses and `CASE`, with their positions.
fn outermost(tokens: &[Token]) -> Vec<(usize, &Token)> {
    let (mut depth, mut found) = (0_usize, Vec::new());
    for (at, token) in tokens.iter().enumerate() {
        if token.kind == Kind::Close || token.is("end") {
            depth = depth.saturating_sub(1);
        }
        if depth == 0 {
            found.push((at, token));
        }
        depth += usize::from(token.kind == Kind::Open || token.is("case"));
    }
    found
}

/// The operands of the `||` at this position, but not the left one if another `||` has it.
fn joined_operands(statement: &[Token], at: usize) -> Vec<Range<usize>> {
    let mut operands = Vec::new();
    let near = &statement[at.saturating_sub(OPERAND_MAX)..at];
    let left = operand_before(near, near.len());
    if left.len() < OPERAND_MAX && !outermost(left).iter().any(|(_, it)| it.is_operator("||")) {
        operands.push(at - left.len()..at);
    }
    let right = operand_after(&statement[..statement.len().min(at + 1 + OPERAND_MAX)], at + 1);
    let mut length = right.len();
    for pair in outermost(right).windows(2) {
        let [(_, before), (next_at, next)] = pair else { continue };
        let ends_value = !matches!(before.kind, Kind::Operator | Kind::Dot | Kind::Open);
        // A word after a value is its alias, or belongs to the clause.
        if next.is_operator("||")
            || ends_value && next.is_name() && !before.is("case") && !next.is("end")
        {
            length = *next_at;
            break;
        }
    }
    if length < OPERAND_MAX {
        operands.push(at + 1..at + 1 + length);
    }
    operands
}

/// The tokens that an operand of `||` needs around it, each with its position.
fn enclosed(
    statement: &[Token],
    operand: Range<usize>,
    columns: &Columns<'_>,
) -> Vec<(usize, Vec<Token>)> {
    let tokens = &statement[operand.clone()];
    let is_float = of_expression(tokens, columns) == Some(Type::FLOAT8);
    let calculates = |(_, it): &(usize, &Token)| ARITHMETIC.iter().any(|sign| it.is_operator(sign));
    if !is_float && !outermost(tokens).iter().any(calculates) {
        return Vec::new();
    }
    let mut end = vec![Token::new(Kind::Close, ")")];
    if is_float {
        end.extend([Token::new(Kind::Operator, "::"), Token::word("text")]);
    }
    vec![(operand.start, vec![Token::new(Kind::Open, "(")]), (operand.end, end)]
}

/// The position of the closing parenthesis, if the function at `at` has one argument that is
/// `double precision`. Only a column makes it so: literals and casts to `numeric` do not.
fn end_of_float_argument(statement: &[Token], at: usize, columns: &Columns<'_>) -> Option<usize> {
    statement.get(at + 1).filter(|it| it.kind == Kind::Open)?;
    let argument = operand_after(&statement[..statement.len().min(at + OPERAND_MAX)], at + 2);
    let close = at + 2 + argument.len();
    statement.get(close).filter(|it| it.kind == Kind::Close)?;
    let is_float = |it: &Token| {
        it.is_name() && matches!(columns(&it.bare()), Some(Type::FLOAT8 | Type::VARCHAR))
    };
    let is_exact = argument.iter().any(|it| it.is("numeric") || it.is("decimal"));
    (argument.iter().any(is_float) && !is_exact).then_some(close)
}

#[cfg(test)]
mod tests {
    use super::super::super::lexer::{joined, tokens};
    use super::*;

    #[test]
    fn arithmetic_precedes_a_join_and_floats_are_rounded_to_even() {
        let column = |name: &str| (name == "load").then_some(Type::FLOAT8);
        for (from, to) in [
            (
                "SELECT a + 1 || b || c * 2 name FROM t",
                "SELECT (a + 1) || b || (c * 2) name FROM t",
            ),
            ("id || f(x + 1) || 'y' = z - 1", "id || f (x + 1) || 'y' = z - 1"),
            ("'x' || load", "'x' || (load) :: text"),
            ("round(load) + round(2.5)", "round (load, NULL, NULL) + round (2.5)"),
            ("round(load, 1), round(load::numeric)", "round (load, 1), round (load :: numeric)"),
        ] {
            assert_eq!(joined(&with_numbers(&tokens(from), &column)), to, "{from}");
        }
    }
}
