//! Keeps the characters of numbers such as `1.10` where a statement needs them, and not the value:
//! in functions of texts, in an equality with a quoted number, and in what is stored.

use std::collections::BTreeMap;

use pgwire::api::Type;

use super::super::lexer::{Kind, Token, quoted};
use super::super::numerals::{AS_TYPED, is_spelled_number, number};
use super::Columns;

/// Functions whose first argument is a text.
const OF_TEXTS: [&str; 17] = [
    "btrim",
    "char_length",
    "concat",
    "left",
    "length",
    "lower",
    "lpad",
    "ltrim",
    "replace",
    "right",
    "rpad",
    "rtrim",
    "split_part",
    "starts_with",
    "substr",
    "substring",
    "upper",
];
/// The most tokens of an `IN` list that are examined.
const LIST_MAX: usize = 2000;

/// The tokens on both sides of a column.
#[derive(Clone, Copy)]
struct Around<'a> {
    statement: &'a [Token],
    from: usize,
    to: usize,
}

impl<'a> Around<'a> {
    fn before(self, less: usize) -> Option<&'a Token> {
        self.statement.get(self.from.checked_sub(less)?)
    }

    fn after(self, more: usize) -> Option<&'a Token> {
        self.statement.get(self.to + more)
    }

    /// Includes parentheses that only group, such as those that a `CAST` leaves.
    fn grouped(mut self) -> Self {
        let is_call = |it: &Token| it.is_name() && !super::ends_operand(it) || it.is("in");
        while self.before(1).is_some_and(|it| it.kind == Kind::Open)
            && self.after(0).is_some_and(|it| it.kind == Kind::Close)
            && !self.before(2).is_some_and(is_call)
        {
            (self.from, self.to) = (self.from - 1, self.to + 1);
        }
        self
    }

    fn is_first_argument_of(self, functions: &[&str]) -> bool {
        self.before(1).is_some_and(|it| it.kind == Kind::Open)
            && self.before(2).is_some_and(|it| functions.iter().any(|name| it.is(name)))
            && self.after(0).is_some_and(|it| matches!(it.kind, Kind::Comma | Kind::Close))
    }

    fn is_read_as_text(self) -> bool {
        let Some(next) = self.after(0) else {
            return self.before(1).is_some_and(|it| it.is_operator("||"));
        };
        if next.is_operator("::") {
            return self.after(1).is_some_and(|it| it.is("text") || it.is("varchar"));
        }
        if calculates(self.before(1)) || calculates(Some(next)) {
            return false;
        }
        let word = if next.is("not") { self.after(1) } else { Some(next) };
        let is_word = |it: &Token| it.kind == Kind::Text && number(it.bare().trim()).is_none();
        next.is_operator("||")
            || self.before(1).is_some_and(|it| it.is_operator("||"))
            || word.is_some_and(|it| it.is("like") || it.is("ilike") || it.is_operator("~"))
            || self.is_first_argument_of(&OF_TEXTS)
            || self.is_first_argument_of(&["coalesce"]) && self.after(1).is_some_and(is_word)
    }

    /// The positions of the quoted numbers that the column must equal, or differ from.
    fn quoted_equals(self) -> Vec<usize> {
        let is_equality = |it: &Token| ["=", "<>", "!="].iter().any(|sign| it.is_operator(sign));
        let is_operator = |it: Option<&Token>| it.is_some_and(|it| it.kind == Kind::Operator);
        let list = usize::from(self.after(0).is_some_and(|it| it.is("not")));
        let mut positions = Vec::new();
        if self.before(1).is_some_and(is_equality) {
            if !is_operator(self.after(0)) && !is_operator(self.before(3)) {
                positions.extend(self.from.checked_sub(2));
            }
        } else if is_operator(self.before(1)) {
            return positions;
        } else if self.after(0).is_some_and(is_equality) && !is_operator(self.after(2)) {
            positions.push(self.to + 1);
        } else if self.after(list).is_some_and(|it| it.is("in")) {
            let is_plain = |it: &Token| matches!(it.kind, Kind::Text | Kind::Number | Kind::Comma);
            let items = (list + 2..LIST_MAX).take_while(|at| self.after(*at).is_some_and(is_plain));
            positions.extend(items.map(|at| self.to + at));
            // A number among them equals each of its spellings.
            if positions.iter().any(|at| self.statement[*at].kind == Kind::Number) {
                positions.clear();
            }
        }
        positions.retain(|at| {
            let token = self.statement.get(*at);
            token.is_some_and(|it| it.kind == Kind::Text && number(it.bare().trim()).is_some())
        });
        positions
    }
}

fn calculates(token: Option<&Token>) -> bool {
    token.is_some_and(|it| ["+", "-", "*", "/", "%"].iter().any(|sign| it.is_operator(sign)))
}

/// Lets columns of numbers have their characters where the statement reads those.
pub(super) fn with_spellings(statement: &[Token], columns: &Columns<'_>) -> Vec<Token> {
    // New tokens, by the position that they precede.
    let mut insertions: BTreeMap<usize, Vec<Token>> = BTreeMap::new();
    let mut insert = |at: usize, tokens: &[Token]| {
        insertions.entry(at).or_default().extend_from_slice(tokens);
    };
    let (open, close) = (Token::new(Kind::Open, "("), Token::new(Kind::Close, ")"));
    let as_text = [Token::new(Kind::Operator, "::"), Token::word("text")];
    for (at, token) in statement.iter().enumerate().filter(|(_, it)| it.is_name()) {
        let Some(of) = columns(&token.bare()) else { continue };
        let mut column = Around { statement, from: at, to: at + 1 };
        while column.from >= 2 && column.before(1).is_some_and(|it| it.kind == Kind::Dot) {
            column.from -= 2;
        }
        if column.after(0).is_some_and(|it| matches!(it.kind, Kind::Open | Kind::Dot))
            || column.before(1).is_some_and(|it| it.is_operator("::") || it.is("as"))
        {
            continue;
        }
        if of == Type::BOOL && column.is_first_argument_of(&["length", "lower", "upper"]) {
            insert(column.to, &as_text);
        }
        if of != Type::FLOAT8 && of != Type::INT8 {
            continue;
        }
        let equals = column.grouped().quoted_equals();
        let is_spelled = |at: &&usize| is_spelled_number(&statement[**at].bare());
        let is_text = of == Type::FLOAT8 && column.grouped().is_read_as_text();
        let is_compared = equals.iter().any(|at| of == Type::FLOAT8 || is_spelled(&at));
        if !is_text && !is_compared {
            continue;
        }
        let name = Token::new(Kind::Text, quoted(&token.bare()));
        insert(column.from, &[Token::word(AS_TYPED), open.clone()]);
        insert(column.to, &[Token::new(Kind::Comma, ","), name, close.clone()]);
        if is_text {
            insert(column.to, &as_text);
        }
        // With a collation, a text is not converted to the column's type.
        for at in equals.iter().filter(is_spelled) {
            insert(at + 1, &[Token::word("COLLATE"), Token::word("binary")]);
        }
    }
    let mut out = Vec::with_capacity(statement.len());
    for at in 0..=statement.len() {
        out.extend(insertions.remove(&at).unwrap_or_default());
        out.extend(statement.get(at).cloned());
    }
    out
}

/// Returns the characters of an expression that is only a number or a truth value, in quotes.
pub(in super::super) fn quoted_literal(expression: &[Token]) -> Option<Token> {
    let text = match expression {
        [truth] if truth.is("true") || truth.is("false") => truth.bare(),
        [number] if number.kind == Kind::Number => number.bare(),
        [sign, number] if sign.is_operator("-") && number.kind == Kind::Number => {
            format!("-{}", number.bare())
        }
        _ => return None,
    };
    Some(Token::new(Kind::Text, quoted(&text)))
}
