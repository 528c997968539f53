//! Gives numbers PostgreSQL's meaning in `||` and in `round`, where SQLite has another.

use std::ops::Range;

use pgwire::api::Type;

use super::super::lexer::{Kind, Token};
use super::insertions::Insertions;
use super::{Columns, OPERAND_MAX, is_arithmetic, of_expression, operand_after, operand_before};

/// Lets arithmetic precede `||`, writes floats there as a cast does, and marks the calls of `round`
/// whose halves go to the even number.
pub(super) fn with_numbers(statement: &[Token], columns: &Columns<'_>) -> Vec<Token> {
    let mut insertions = Insertions::default();
    for (at, token) in statement.iter().enumerate() {
        if token.is_operator("||") {
            for operand in joined_operands(statement, at) {
                enclose(&mut insertions, statement, operand, columns);
            }
        } else if token.is("round")
            && let Some(close) = end_of_float_argument(statement, at, columns)
        {
            let null = [Token::new(Kind::Comma, ","), Token::word("NULL")];
            insertions.begin(close, [null.clone(), null].concat());
        }
    }
    insertions.apply(statement)
}

/// The tokens outside all parentheses and `CASE`, and those that delimit them, with positions.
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

/// Puts an operand of `||` in parentheses if it calculates, and casts it if it is a float.
fn enclose(
    insertions: &mut Insertions,
    statement: &[Token],
    operand: Range<usize>,
    columns: &Columns<'_>,
) {
    let tokens = &statement[operand.clone()];
    let is_float = of_expression(tokens, columns) == Some(Type::FLOAT8);
    if !is_float && !outermost(tokens).iter().any(|(_, it)| is_arithmetic(it)) {
        return;
    }
    let mut end = vec![Token::new(Kind::Close, ")")];
    if is_float {
        end.extend([Token::new(Kind::Operator, "::"), Token::word("text")]);
    }
    insertions.begin(operand.start, [Token::new(Kind::Open, "(")]);
    insertions.end(operand.end, end);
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
