//! Translates expressions with times: SQLite only has texts and numbers, and its operators don't
//! know dates.
//!
//! | PostgreSQL | here |
//! |---|---|
//! | `interval '1 day'`, `date '2026-11-28'` | `'1 day'::interval`, `'2026-11-28'::date` |
//! | `a - b`, `a + b`, `a * b`, `a / b`, if one may be a time | `pg_minus(a, b)`, .. |
//! | `now()`, `max(at)`, any other time | `(now() COLLATE times)`, which compares as a time |
//! | `current_timestamp`, `current_date` | `now()`, `pg_today()` |
//! | `extract(hour FROM at)` | `date_part('hour', at)` |
//! | `at AT TIME ZONE 'UTC'` | `timezone('UTC', at)` |
//!
//! A statement without times stays unchanged.

use pgwire::api::Type;

use super::super::infer::{Columns, is_number, of_expression};
use super::super::lexer::{Kind, Token};

/// Function and type names whose presence means that a statement needs the date and time
/// translation.
const SIGNS: [&str; 21] = [
    "age",
    "clock_timestamp",
    "current_date",
    "current_time",
    "current_timestamp",
    "date",
    "date_bin",
    "date_part",
    "date_trunc",
    "extract",
    "interval",
    "localtime",
    "localtimestamp",
    "now",
    "statement_timestamp",
    "time",
    "timestamp",
    "timestamptz",
    "timezone",
    "to_timestamp",
    "transaction_timestamp",
];
/// Keywords that return a value without parentheses, and the functions that replace them.
const VALUES: [(&str, &str); 5] = [
    ("current_date", "pg_today"),
    ("current_time", "pg_clock"),
    ("current_timestamp", "now"),
    ("localtime", "pg_clock"),
    ("localtimestamp", "pg_local"),
];
/// The type names that may prefix a string literal, as in `date '2026-11-28'`.
const TYPED: [&str; 5] = ["date", "interval", "time", "timestamp", "timestamptz"];
/// Units that may follow an interval's text, as in `interval '5' minute`.
const UNITS: [&str; 6] = ["year", "month", "day", "hour", "minute", "second"];
/// Keywords that separate expressions, except those that are also function names.
const BETWEEN: [&str; 52] = [
    "all",
    "and",
    "any",
    "as",
    "asc",
    "between",
    "by",
    "case",
    "cross",
    "desc",
    "distinct",
    "else",
    "end",
    "escape",
    "except",
    "exists",
    "first",
    "following",
    "from",
    "full",
    "glob",
    "group",
    "having",
    "ilike",
    "in",
    "inner",
    "intersect",
    "is",
    "isnull",
    "join",
    "last",
    "lateral",
    "like",
    "limit",
    "natural",
    "not",
    "notnull",
    "nulls",
    "offset",
    "on",
    "or",
    "order",
    "outer",
    "preceding",
    "returning",
    "select",
    "then",
    "union",
    "using",
    "values",
    "when",
    "where",
];
/// Keywords that attach a suffix to the preceding operand, such as `COLLATE` and `OVER`.
const GO_ON: [&str; 4] = ["collate", "filter", "over", "within"];

/// Rewrites PostgreSQL's date and time operators and keywords as function calls. Returns `None` if
/// the statement involves no dates or times.
pub(super) fn with_times(statement: &[Token], columns: &Columns<'_>) -> Option<Vec<Token>> {
    let speaks = |token: &Token| {
        let is_sign = SIGNS.iter().any(|it| token.is(it));
        let is_value = token.is_name() || token.kind == Kind::Parameter;
        let of = || of_expression(std::slice::from_ref(token), columns);
        is_sign || is_value && of().is_some_and(|it| is_time(&it))
    };
    statement.iter().any(speaks).then(|| Writer::new(columns, statement).written())
}

const fn is_time(of: &Type) -> bool {
    matches!(*of, Type::TIMESTAMPTZ | Type::TIMESTAMP | Type::DATE | Type::TIME | Type::INTERVAL)
}

/// An operand, or an operator between two operands.
#[derive(Debug)]
enum Piece {
    Operand(Vec<Token>),
    Operator(Token),
}

struct Writer<'a> {
    columns: &'a Columns<'a>,
    rest: &'a [Token],
    /// The SQL token that precedes the expression being rewritten.
    before: Option<&'a Token>,
    /// Whether the rewriter is in a `FROM` or `JOIN` clause, where identifiers are not values.
    names_tables: bool,
    /// How many more levels of nested parentheses and `CASE` expressions may be rewritten.
    depth: usize,
}

/// SQL keywords after which parentheses hold a list or a subquery, rather than a single value.
const BEFORE_MANY: [&str; 9] =
    ["all", "any", "as", "exists", "in", "lateral", "some", "using", "values"];
/// The deepest nesting of parentheses and CASEs that is translated.
const DEPTH_MAX: usize = 100;

impl<'a> Writer<'a> {
    const fn new(columns: &'a Columns<'a>, rest: &'a [Token]) -> Self {
        Self { columns, rest, before: None, names_tables: false, depth: DEPTH_MAX }
    }

    fn next(&mut self) -> Option<&'a Token> {
        let (token, rest) = self.rest.split_first()?;
        self.rest = rest;
        Some(token)
    }

    /// Consumes the rest of the parenthesized group or `CASE` that was just opened. Returns its
    /// inner tokens and its closing token.
    fn inside(&mut self, is_case: bool) -> (&'a [Token], Option<&'a Token>) {
        let mut depth = 1_usize;
        for (at, token) in self.rest.iter().enumerate() {
            let (opens, closes) = if is_case {
                (token.is("case"), token.is("end"))
            } else {
                (token.kind == Kind::Open, token.kind == Kind::Close)
            };
            depth = depth + usize::from(opens) - usize::from(closes);
            if depth == 0 {
                let (inside, rest) = self.rest.split_at(at);
                self.rest = rest.get(1..).unwrap_or(&[]);
                return (inside, Some(token));
            }
        }
        (std::mem::take(&mut self.rest), None)
    }

    fn rewritten(&self, inside: &[Token]) -> Vec<Token> {
        match self.depth.checked_sub(1) {
            Some(depth) => Writer { depth, ..Writer::new(self.columns, inside) }.written(),
            None => inside.to_vec(),
        }
    }

    /// Records a separator between expressions, and tracks whether it starts or ends a list of
    /// tables.
    fn pass(&mut self, token: &'a Token) {
        let is_distinct = self.before.is_some_and(|it| it.is("distinct"));
        if token.is("from") || token.is("join") {
            self.names_tables = !is_distinct;
        } else if token.kind == Kind::Word && !token.is("lateral") {
            self.names_tables = false;
        }
        self.before = Some(token);
    }

    fn written(mut self) -> Vec<Token> {
        let (mut out, mut pieces) = (Vec::new(), Vec::new());
        while let Some(token) = self.next() {
            let ends = match token.kind {
                Kind::Comma | Kind::Semicolon | Kind::Close => true,
                Kind::Operator => !matches!(
                    &*token.text,
                    "::" | "+" | "-" | "*" | "/" | "%" | "||" | "->" | "->>"
                ),
                Kind::Word => {
                    let after_point =
                        matches!(pieces.last(), Some(Piece::Operand(it)) if ends_in_point(it));
                    let is_between = BETWEEN.iter().any(|it| token.is(it));
                    let is_case = token.is("case");
                    is_between && !after_point && !is_case
                }
                _ => false,
            };
            if ends {
                self.end(&mut pieces, &mut out);
                out.push(token.clone());
                self.pass(token);
            } else if !self.piece(token, &mut pieces) {
                // The second of two operands in a row is an alias for the first.
                self.end(&mut pieces, &mut out);
                out.push(token.clone());
            }
        }
        self.end(&mut pieces, &mut out);
        out
    }

    /// Adds a token to the expression. Returns `false` if the token does not belong to it.
    fn piece(&mut self, token: &'a Token, pieces: &mut Vec<Piece>) -> bool {
        if let Some(Piece::Operand(last)) = pieces.last_mut()
            && (token.kind != Kind::Operator || token.text == "::" || ends_in_point(last))
        {
            return self.go_on(token, last);
        }
        if token.kind == Kind::Operator {
            pieces.push(Piece::Operator(token.clone()));
            return true;
        }
        let operand = self.operand(token);
        pieces.push(Piece::Operand(operand));
        true
    }

    /// Reads and translates the first part of an operand: a parenthesized group, a `CASE`, a typed
    /// literal, `extract(..)` or a single token.
    fn operand(&mut self, token: &'a Token) -> Vec<Token> {
        if token.kind == Kind::Open {
            return self.group(token);
        }
        if token.is("case") {
            let (inside, end) = self.inside(true);
            let inside = self.rewritten(inside);
            return [vec![token.clone()], inside, end.cloned().into_iter().collect()].concat();
        }
        let is_called = self.rest.first().is_some_and(|it| it.text == "(");
        if let Some((_, function)) = VALUES.iter().find(|(word, _)| token.is(word)) {
            if is_called {
                // Skips the precision of the seconds.
                self.next();
                self.inside(false);
            }
            return vec![
                Token::word(function),
                Token::new(Kind::Open, "("),
                Token::new(Kind::Close, ")"),
            ];
        }
        if token.is("extract") && is_called {
            self.next();
            let (inside, _) = self.inside(false);
            return self.extracted(inside);
        }
        if TYPED.iter().any(|it| token.is(it)) {
            let zone = self.rest.iter().take_while(|it| {
                ["with", "without", "time", "zone"].iter().any(|word| it.is(word))
            });
            let zone = zone.count();
            if let Some(text) = self.rest.get(zone).filter(|it| it.kind == Kind::Text) {
                let has_zone = self.rest.first().is_some_and(|it| it.is("with"));
                self.rest = self.rest.get(zone + 1..).unwrap_or(&[]);
                let of = if has_zone { "timestamptz".into() } else { token.bare() };
                return self.literal(text, &of);
            }
        }
        vec![token.clone()]
    }

    /// Rewrites a typed literal such as `date '2026-11-28'` as a `::` cast. Also consumes a
    /// trailing unit, as in `interval '5' minute`.
    fn literal(&mut self, text: &Token, of: &str) -> Vec<Token> {
        let unit = self.rest.first().filter(|it| UNITS.iter().any(|unit| it.is(unit)));
        let text = match unit.filter(|_| of == "interval") {
            Some(unit) => {
                self.next();
                let text = format!("{} {}", text.bare(), unit.bare());
                Token::new(Kind::Text, super::super::lexer::quoted(&text))
            }
            None => text.clone(),
        };
        vec![text, Token::new(Kind::Operator, "::"), Token::word(of)]
    }

    /// Translates `extract(part FROM time)`.
    fn extracted(&self, inside: &[Token]) -> Vec<Token> {
        let (part, time) = match inside {
            [part, from, time @ ..] if from.is("from") => (part.bare(), time),
            _ => (String::new(), inside),
        };
        let head = [
            Token::word("date_part"),
            Token::new(Kind::Open, "("),
            Token::new(Kind::Text, super::super::lexer::quoted(&part)),
            Token::new(Kind::Comma, ","),
        ];
        [head.to_vec(), self.rewritten(time), vec![Token::new(Kind::Close, ")")]].concat()
    }

    fn group(&mut self, open: &Token) -> Vec<Token> {
        let (inside, close) = self.inside(false);
        let inside = self.rewritten(inside);
        [vec![open.clone()], inside, close.cloned().into_iter().collect()].concat()
    }

    /// Extends the operand `last` with call arguments, a `.name`, a cast or `AT TIME ZONE`. Returns
    /// `false` if `token` does not continue it.
    fn go_on(&mut self, token: &'a Token, last: &mut Vec<Token>) -> bool {
        let ends_in_name = last.last().is_some_and(Token::is_name);
        if token.kind == Kind::Open && (ends_in_name || token.text == "[") {
            last.extend(self.group(token));
        } else if token.kind == Kind::Dot || ends_in_point(last) {
            last.push(token.clone());
        } else if token.is_operator("::") {
            last.push(token.clone());
            self.type_name(last);
        } else if GO_ON.iter().any(|it| token.is(it)) {
            last.push(token.clone());
            if token.is("collate") || self.rest.first().is_some_and(|it| it.text != "(") {
                last.extend(self.next().cloned());
            }
        } else if token.is("at")
            && matches!(self.rest, [time, zone, ..] if time.is("time") && zone.is("zone"))
        {
            self.rest = self.rest.get(2..).unwrap_or(&[]);
            let zone = self.next().map(|it| self.operand(it)).unwrap_or_default();
            let time = std::mem::take(last);
            let comma = vec![Token::new(Kind::Comma, ",")];
            let head = vec![Token::word("timezone"), Token::new(Kind::Open, "(")];
            *last = [head, zone, comma, time, vec![Token::new(Kind::Close, ")")]].concat();
        } else {
            return false;
        }
        true
    }

    /// Reads the name of a type after `::`.
    fn type_name(&mut self, last: &mut Vec<Token>) {
        last.extend(self.next().cloned());
        let more = ["precision", "varying", "with", "without", "time", "zone"];
        while let Some(token) = self.rest.first() {
            let is_more = token.kind == Kind::Dot
                || last.last().is_some_and(|it| it.kind == Kind::Dot)
                || more.iter().any(|it| token.is(it));
            if token.text == "(" {
                let open = token.clone();
                self.next();
                let (inside, close) = self.inside(false);
                last.push(open);
                last.extend(inside.iter().chain(close).cloned());
                continue;
            }
            if !is_more {
                break;
            }
            last.extend(self.next().cloned());
        }
    }

    /// Combines the collected operands and operators by precedence, translating time arithmetic,
    /// and appends the expression to `out`.
    fn end(&self, pieces: &mut Vec<Piece>, out: &mut Vec<Token>) {
        let mut operands: Vec<Vec<Token>> = Vec::new();
        let mut operators: Vec<Token> = Vec::new();
        let mut sign: Vec<Token> = Vec::new();
        let mut is_after_operand = false;
        for piece in pieces.drain(..) {
            match piece {
                Piece::Operand(operand) => {
                    operands.push(self.signed(std::mem::take(&mut sign), operand));
                    is_after_operand = true;
                }
                Piece::Operator(operator) if is_after_operand => {
                    while operators.last().is_some_and(|it| binds(it) >= binds(&operator)) {
                        self.reduce(&mut operands, &mut operators);
                    }
                    operators.push(operator);
                    is_after_operand = false;
                }
                Piece::Operator(operator) => sign.push(operator),
            }
        }
        if !is_after_operand && !operators.is_empty() {
            // In `a.b *` no operand follows, so there is nothing to compute.
            operands.push(std::mem::take(&mut sign));
        }
        while !operators.is_empty() && operands.len() > 1 {
            self.reduce(&mut operands, &mut operators);
        }
        out.extend(operands.into_iter().flatten().chain(operators).chain(sign));
    }

    /// Applies unary signs to an operand. An interval is negated by multiplying it by -1, because
    /// SQLite cannot negate it.
    fn signed(&self, sign: Vec<Token>, operand: Vec<Token>) -> Vec<Token> {
        let is_span =
            !sign.is_empty() && of_expression(&operand, self.columns) == Some(Type::INTERVAL);
        let operand = self.compared(operand);
        if !is_span {
            return [sign, operand].concat();
        }
        if sign.iter().filter(|it| it.is_operator("-")).count() % 2 == 0 {
            return operand;
        }
        let number = vec![Token::new(Kind::Number, "-1")];
        Self::called("pg_times", operand, number, &[])
    }

    /// Builds `(function(left, right) COLLATE times)` to replace an arithmetic operator, so that
    /// the result compares chronologically.
    fn called(function: &str, left: Vec<Token>, right: Vec<Token>, cast: &[Token]) -> Vec<Token> {
        let (open, close) = (Token::new(Kind::Open, "("), Token::new(Kind::Close, ")"));
        let comma = Token::new(Kind::Comma, ",");
        let called = vec![open.clone(), Token::word(function), open];
        let cast = [vec![close.clone()], cast.to_vec()].concat();
        let end = vec![Token::word("COLLATE times"), close];
        [called, left, vec![comma], right, cast, end].concat()
    }

    /// Combines the last operator and its operands into one operand.
    fn reduce(&self, operands: &mut Vec<Vec<Token>>, operators: &mut Vec<Token>) {
        let (Some(right), Some(left), Some(operator)) =
            (operands.pop(), operands.pop(), operators.pop())
        else {
            return;
        };
        let function = match &*operator.text {
            "+" => "pg_plus",
            "-" => "pg_minus",
            "*" => "pg_times",
            "/" => "pg_per",
            _ => "",
        };
        let of = |operand: &[Token]| of_expression(operand, self.columns);
        let is_plain = |operand: &[Token]| of(operand).is_some_and(|it| is_number(&it));
        let is_verbatim = function.is_empty() || self.names_tables || right.is_empty();
        let reckons = !(is_verbatim || is_plain(&left) && is_plain(&right));
        operands.push(if reckons {
            // A time of day begins again after 24 hours.
            let is_clock = matches!(
                (of(&left), of(&right)),
                (Some(Type::TIME), Some(Type::INTERVAL)) | (Some(Type::INTERVAL), Some(Type::TIME))
            );
            let cast = Token::new(Kind::Operator, "::");
            let [span, clock] = ["interval", "time"].map(Token::word);
            let cast = if is_clock { vec![cast.clone(), span, cast, clock] } else { Vec::new() };
            Self::called(function, left, right, &cast)
        } else {
            [left, vec![operator], right].concat()
        });
    }

    /// Adds a collation to a computed SQL operand, so that times compare chronologically, but
    /// strings derived from times compare as text.
    fn compared(&self, mut operand: Vec<Token>) -> Vec<Token> {
        let is_column = operand.iter().all(|it| it.is_name() || it.kind == Kind::Dot);
        let holds_many = operand.first().is_some_and(|it| it.kind == Kind::Open)
            && self.before.is_some_and(|it| BEFORE_MANY.iter().any(|word| it.is(word)));
        if is_column || holds_many || self.names_tables {
            return operand;
        }
        let is_text = operand.first().is_some_and(Token::is_name) || operand.len() > 1;
        let of = of_expression(&operand, self.columns);
        if let Some(function) = operand.first_mut().filter(|_| of == Some(Type::INTERVAL))
            && (function.is("sum") || function.is("avg"))
        {
            *function = Token::word(&format!("pg_{}", function.bare()));
        }
        let collation = match of {
            Some(of) if is_time(&of) => "COLLATE times",
            Some(Type::TEXT) if is_text => "COLLATE BINARY",
            _ => return operand,
        };
        let open = vec![Token::new(Kind::Open, "(")];
        let end = vec![Token::word(collation), Token::new(Kind::Close, ")")];
        [open, operand, end].concat()
    }
}

fn ends_in_point(operand: &[Token]) -> bool {
    operand.last().is_some_and(|it| it.kind == Kind::Dot)
}

/// An operator's precedence in SQLite.
fn binds(operator: &Token) -> u8 {
    match &*operator.text {
        "+" | "-" => 1,
        "*" | "/" | "%" => 2,
        _ => 3,
    }
}
