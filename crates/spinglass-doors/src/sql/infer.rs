//! Infers the types of a statement's columns and parameters from its text: SQLite only knows the
//! types of values, but clients need those of columns before there are any rows.

mod context;
mod insertions;
mod numbers;
mod spellings;
mod texts;
mod truths;

use pgwire::api::Type;

use super::lexer::{Kind, Token};
use super::translate::split_distinct_on;
pub(super) use context::{assigned, parameters, times};
pub(super) use spellings::quoted_literal;
pub(super) use texts::{with_assigned_texts, with_typed_texts};

/// Looks up the type of a column by its name.
pub(super) type Columns<'a> = dyn Fn(&str) -> Option<Type> + 'a;

/// The deepest nesting at which an expression's type is inferred.
const DEPTH_MAX: usize = 20;
/// Functions with a fixed result type.
const RESULTS: [(&str, Type); 67] = [
    ("age", Type::INTERVAL),
    ("array_agg", Type::JSON),
    ("array_length", Type::INT4),
    ("avg", Type::FLOAT8),
    ("ceil", Type::FLOAT8),
    ("ceiling", Type::FLOAT8),
    ("clock_timestamp", Type::TIMESTAMPTZ),
    ("count", Type::INT8),
    ("current_database", Type::NAME),
    ("current_date", Type::DATE),
    ("current_schema", Type::NAME),
    ("current_setting", Type::TEXT),
    ("current_time", Type::TIME),
    ("current_timestamp", Type::TIMESTAMPTZ),
    ("current_user", Type::NAME),
    ("date", Type::DATE),
    ("date_bin", Type::TIMESTAMPTZ),
    ("date_part", Type::FLOAT8),
    ("date_trunc", Type::TIMESTAMPTZ),
    ("dense_rank", Type::INT8),
    ("exists", Type::BOOL),
    ("extract", Type::FLOAT8),
    ("floor", Type::FLOAT8),
    ("format_type", Type::TEXT),
    ("group_concat", Type::TEXT),
    ("has_table_privilege", Type::BOOL),
    ("isfinite", Type::BOOL),
    ("json_agg", Type::JSON),
    ("json_array", Type::JSON),
    ("json_build_array", Type::JSON),
    ("json_build_object", Type::JSON),
    ("json_object", Type::JSON),
    ("length", Type::INT8),
    ("localtime", Type::TIME),
    ("localtimestamp", Type::TIMESTAMP),
    ("lower", Type::TEXT),
    ("now", Type::TIMESTAMPTZ),
    ("pg_avg", Type::INTERVAL),
    ("pg_backend_pid", Type::INT4),
    ("pg_clock", Type::TIME),
    ("pg_is_in_recovery", Type::BOOL),
    ("pg_local", Type::TIMESTAMP),
    ("pg_sum", Type::INTERVAL),
    ("pg_table_is_visible", Type::BOOL),
    ("pg_today", Type::DATE),
    ("pg_type_is_visible", Type::BOOL),
    ("quote_ident", Type::TEXT),
    ("rank", Type::INT8),
    ("replace", Type::TEXT),
    ("round", Type::FLOAT8),
    ("row_number", Type::INT8),
    ("split_part", Type::TEXT),
    ("statement_timestamp", Type::TIMESTAMPTZ),
    ("string_agg", Type::TEXT),
    ("strpos", Type::INT8),
    ("substr", Type::TEXT),
    ("substring", Type::TEXT),
    ("time_bucket", Type::TIMESTAMPTZ),
    ("timezone", Type::TIMESTAMP),
    ("to_char", Type::TEXT),
    ("to_timestamp", Type::TIMESTAMPTZ),
    ("transaction_timestamp", Type::TIMESTAMPTZ),
    ("trim", Type::TEXT),
    ("typeof", Type::TEXT),
    ("upper", Type::TEXT),
    ("version", Type::TEXT),
    ("width_bucket", Type::INT4),
];
/// The functions that date and time arithmetic is translated to, each with the operator that it
/// replaces.
const RECKONS: [(&str, &str); 4] =
    [("pg_minus", "-"), ("pg_per", "/"), ("pg_plus", "+"), ("pg_times", "*")];
/// Functions that return the type of their first argument.
const SAME: [&str; 14] = [
    super::numerals::AS_TYPED,
    "abs",
    "coalesce",
    "first_value",
    "greatest",
    "lag",
    "last_value",
    "lead",
    "least",
    "max",
    "min",
    "nth_value",
    "nullif",
    "sum",
];
/// The maximum number of tokens in an operand that is examined. It bounds the work, as a statement
/// may have many overlapping operands.
const OPERAND_MAX: usize = 500;
/// The type names that may prefix a string literal, as in `date '2026-11-28'`.
const BEFORE_TEXTS: [&str; 5] = ["date", "interval", "time", "timestamp", "timestamptz"];
/// Keywords and operators whose result is a boolean.
const TRUTHS: [&str; 24] = [
    "=", "<>", "!=", "<", ">", "<=", ">=", "~", "~*", "!~", "!~*", "~~", "~~*", "!~~", "!~~*",
    "like", "ilike", "in", "is", "not", "and", "or", "between", "exists",
];
/// Keywords that end an operand of a comparison.
const ENDS: [&str; 35] = [
    "and",
    "as",
    "between",
    "by",
    "case",
    "distinct",
    "else",
    "end",
    "escape",
    "except",
    "from",
    "group",
    "having",
    "ilike",
    "in",
    "intersect",
    "is",
    "isnull",
    "join",
    "like",
    "limit",
    "not",
    "notnull",
    "offset",
    "on",
    "or",
    "order",
    "select",
    "set",
    "then",
    "union",
    "using",
    "when",
    "where",
    "window",
];

/// Resolves the type name in a cast to a PostgreSQL type. `None` for arrays and unknown names.
pub(super) fn named(name: &[Token]) -> Option<Type> {
    let name = match name {
        [schema, point, rest @ ..] if point.kind == Kind::Dot && schema.is_name() => rest,
        other => other,
    };
    let (first, rest) = name.split_first()?;
    if rest.iter().any(|it| it.text == "[") {
        return None;
    }
    let has_zone = rest.first().is_some_and(|it| it.is("with"));
    Some(match &*first.bare() {
        "bool" | "boolean" => Type::BOOL,
        "int2" | "smallint" => Type::INT2,
        "int" | "int4" | "integer" => Type::INT4,
        "int8" | "bigint" => Type::INT8,
        "float4" | "real" | "float8" | "double" | "numeric" | "decimal" => Type::FLOAT8,
        "text" | "varchar" | "character" | "bpchar" => Type::TEXT,
        "name" => Type::NAME,
        "oid" | "regclass" | "regtype" => Type::OID,
        "bytea" => Type::BYTEA,
        "json" | "jsonb" => Type::JSON,
        "timestamp" if !has_zone => Type::TIMESTAMP,
        "timestamptz" | "timestamp" => Type::TIMESTAMPTZ,
        "date" => Type::DATE,
        "time" if !has_zone => Type::TIME,
        "interval" => Type::INTERVAL,
        _ => return None,
    })
}

/// Infers the types of a query's result columns from its tokens, with `None` where inference fails.
/// Empty if the query selects `*`.
pub(super) fn columns(statement: &[Token], of: &Columns<'_>) -> Vec<Option<Type>> {
    Typer { columns: of, depth: DEPTH_MAX }.of_columns(statement)
}

/// Derives the names of a query's result columns from its `SELECT` list.
pub(super) fn names(statement: &[Token]) -> Vec<String> {
    items(statement).into_iter().map(name).collect()
}

/// The name of one item in a `SELECT`'s list.
pub(super) fn name(item: &[Token]) -> String {
    parts(item).1
}

/// Infers the type of an expression from its text.
pub(super) fn of_expression(expression: &[Token], columns: &Columns<'_>) -> Option<Type> {
    Typer { columns, depth: DEPTH_MAX }.of(expression)
}

/// Infers the types of the columns that subqueries define, such as `(SELECT max(at) AS last ..)`.
pub(super) fn made(statement: &[Token], columns: &Columns<'_>) -> Vec<(String, Type)> {
    let mut made = Vec::new();
    let queries = statement.iter().enumerate().filter(|(at, it)| *at > 0 && it.is("select"));
    for (at, _) in queries.take(MADE_MAX) {
        let query = statement.get(at..).unwrap_or(&[]);
        for item in items(query) {
            let (expression, name) = parts(item);
            let known = |name: &str| {
                let before = made.iter().find(|(made, _): &&(String, Type)| made == name);
                before.map(|(_, of)| of.clone()).or_else(|| columns(name))
            };
            if made.len() < MADE_MAX
                && let Some(of) = of_expression(expression, &known)
            {
                made.push((name, of));
            }
        }
    }
    made
}

/// The limit on both the subqueries that type inference examines and the subquery columns whose
/// types it records.
const MADE_MAX: usize = 100;

/// The items of a `SELECT`'s list.
fn items(statement: &[Token]) -> Vec<&[Token]> {
    let Some((first, rest)) = statement.split_first() else { return Vec::new() };
    if first.is("with") {
        let query = at_depth_0(rest).find(|(_, token)| token.is("select"));
        return query.map_or_else(Vec::new, |(at, _)| items(rest.get(at..).unwrap_or(&[])));
    }
    if !first.is("select") {
        return Vec::new();
    }
    let rest = match rest.split_first() {
        Some((word, rest)) if word.is("distinct") || word.is("all") => rest,
        _ => rest,
    };
    let rest = split_distinct_on(statement).map_or(rest, |(_, list)| list);
    let mut depth = 0_usize;
    let end = rest.iter().position(|token| {
        let is_end = ["from", "where", "union", "order", "limit"].iter().any(|it| token.is(it));
        let ends = depth == 0 && (is_end || token.kind == Kind::Close);
        depth += usize::from(token.kind == Kind::Open || token.is("case"));
        depth -= usize::from(depth > 0 && (token.kind == Kind::Close || token.is("end")));
        ends
    });
    let list = rest.get(..end.unwrap_or(rest.len())).unwrap_or(rest);
    let mut items = Vec::new();
    let mut from = 0;
    for (at, _) in at_depth_0(list).filter(|(_, token)| token.kind == Kind::Comma) {
        items.extend(list.get(from..at));
        from = at + 1;
    }
    items.extend(list.get(from..).filter(|last| !last.is_empty()));
    items
}

/// Iterates over the SQL tokens outside all parentheses and `CASE` expressions, with their indices.
fn at_depth_0(tokens: &[Token]) -> impl DoubleEndedIterator<Item = (usize, &Token)> {
    let mut depth = 0_usize;
    let outside: Vec<(usize, &Token)> = tokens
        .iter()
        .enumerate()
        .filter(|(_, token)| {
            let closes = token.kind == Kind::Close || token.is("end");
            let opens = token.kind == Kind::Open || token.is("case");
            depth = depth.saturating_sub(closes.into());
            let outside = depth == 0 && !opens && !closes;
            depth += usize::from(opens);
            outside
        })
        .collect();
    outside.into_iter()
}

/// Splits an item of a `SELECT` list into its expression and its result column name.
fn parts(item: &[Token]) -> (&[Token], String) {
    let (expression, alias) = match item {
        [expression @ .., word, alias] if word.is("as") => (expression, Some(alias)),
        [expression @ .., before, alias]
            if alias.is_name() && !alias.is("end") && ends_expression(before) =>
        {
            (item.get(..=expression.len()).unwrap_or(item), Some(alias))
        }
        _ => (item, None),
    };
    let name = alias.or_else(|| named_by(expression)).map(Token::bare);
    (expression, name.unwrap_or_else(|| "?column?".into()))
}

/// Whether `token` can end an expression, in which case a name that follows it is a column alias.
fn ends_expression(token: &Token) -> bool {
    let is_value = matches!(token.kind, Kind::Text | Kind::Number | Kind::Parameter | Kind::Close);
    is_value || token.is_name() && !token.is("not")
}

fn named_by(expression: &[Token]) -> Option<&Token> {
    match expression {
        [name, open, ..] if open.text == "(" && name.is_name() => Some(name),
        [schema, point, name, open, ..]
            if point.kind == Kind::Dot && schema.is_name() && open.text == "(" =>
        {
            Some(name)
        }
        [expression @ .., cast, of] if cast.is_operator("::") && of.is_name() => {
            // PostgreSQL names the column of `now()::date` "now", and that of `'1'::date` "date".
            let is_reckoned = at_depth_0(expression).any(|(_, it)| it.kind == Kind::Operator);
            named_by(expression).or(Some(of)).filter(|_| !is_reckoned)
        }
        [.., name] if name.is_name() => Some(name),
        _ => None,
    }
}

/// Infers the types of expressions, up to a limited depth of nesting.
#[derive(Clone, Copy)]
struct Typer<'a> {
    columns: &'a Columns<'a>,
    depth: usize,
}

impl Typer<'_> {
    fn of_columns(self, statement: &[Token]) -> Vec<Option<Type>> {
        let items = items(statement);
        let all = |item: &[Token]| item.last().is_some_and(|it| it.is_operator("*"));
        if items.iter().any(|item| all(item)) {
            return Vec::new();
        }
        items.into_iter().map(|item| self.of(parts(item).0)).collect()
    }

    fn of(self, expression: &[Token]) -> Option<Type> {
        let inner = Typer { depth: self.depth.checked_sub(1)?, ..self };
        if let [case, arms @ .., end] = expression
            && case.is("case")
            && end.is("end")
        {
            let (then, _) = at_depth_0(arms).find(|(_, it)| it.is("then"))?;
            let rest = expression.get(then + 2..)?;
            let ends = |it: &Token| it.is("when") || it.is("else") || it.is("end");
            let end = at_depth_0(rest).find(|(_, it)| ends(it));
            return inner.of(rest.get(..end.map_or(rest.len() - 1, |(at, _)| at))?);
        }
        if let [sign, rest @ ..] = expression
            && (sign.is_operator("-") || sign.is_operator("+"))
        {
            return inner.of(rest);
        }
        // `interval '1 day'`, `interval '5' minute`, `timestamp with time zone '2026-11-28'`.
        if let Some(text) = expression.iter().position(|it| it.kind == Kind::Text)
            && matches!(text, 1..=4)
            && expression.len() <= text + 2
            && expression.iter().take(text).all(|it| it.kind == Kind::Word)
            && expression.first().is_some_and(|it| BEFORE_TEXTS.iter().any(|word| it.is(word)))
        {
            return named(expression.get(..text)?);
        }
        let outside: Vec<(usize, &Token)> = at_depth_0(expression).collect();
        let is_truth = |token: &Token| {
            let known = TRUTHS.iter().any(|it| token.text.eq_ignore_ascii_case(it));
            known && matches!(token.kind, Kind::Word | Kind::Operator)
        };
        if outside.iter().any(|(_, token)| is_truth(token)) {
            return Some(Type::BOOL);
        }
        // Arrays and JSON values are joined too, and keep their type.
        if let Some((at, _)) = outside.iter().rev().find(|(_, it)| it.is_operator("||")) {
            let sides = [inner.of(expression.get(..*at)?), inner.of(expression.get(at + 1..)?)];
            let is_plain =
                |of: &Type| is_number(of) || [Type::TEXT, Type::BOOL, Type::VARCHAR].contains(of);
            if sides.iter().all(|of| of.as_ref().is_some_and(is_plain)) {
                return Some(Type::TEXT);
            }
        }
        if let Some(of) = inner.reckoned(expression, &outside) {
            return of;
        }
        let cast = outside.iter().rev().find(|(_, it)| it.is_operator("::"));
        if let Some((at, _)) = cast {
            return named(expression.get(at + 1..)?);
        }
        if let [moment @ .., at, time, zone, _] = expression
            && at.is("at")
            && time.is("time")
            && zone.is("zone")
        {
            let is_local = inner.of(moment) == Some(Type::TIMESTAMP);
            return Some(if is_local { Type::TIMESTAMPTZ } else { Type::TIMESTAMP });
        }
        if let [open, query @ .., close] = expression
            && open.text == "("
            && close.text == ")"
        {
            // A subquery has the type of its first column. Other parentheses only group.
            return if query.first().is_some_and(|it| it.is("select")) {
                inner.of_columns(query).into_iter().next()?
            } else if at_depth_0(query).any(|(_, it)| it.kind == Kind::Comma) {
                None
            } else {
                inner.of(query)
            };
        }
        self.of_call(expression)
    }

    /// The type of a column, a literal or a function call.
    fn of_call(self, expression: &[Token]) -> Option<Type> {
        let unqualified = match expression {
            [schema, point, rest @ ..] if schema.is("pg_catalog") && point.kind == Kind::Dot => {
                rest
            }
            other => other,
        };
        match unqualified {
            [literal] => self.of_one(literal),
            [_, point, column] if point.kind == Kind::Dot => (self.columns)(&column.bare()),
            [function, open, arguments @ ..] if open.text == "(" && function.is_name() => {
                let name = function.bare();
                if let Some((_, operator)) = RECKONS.iter().find(|(known, _)| *known == name) {
                    let left = first(arguments);
                    let right = first(arguments.get(left.len() + 1..)?);
                    return outcome(self.of(left), operator, self.of(right));
                }
                if name == "unnest" {
                    return self.of_elements(first(arguments));
                }
                if name == "generate_series" {
                    let is_time = self.of(first(arguments)).is_some_and(|it| is_moment(&it));
                    return Some(if is_time { Type::TIMESTAMPTZ } else { Type::INT8 });
                }
                let result = RESULTS.iter().find(|(known, _)| *known == name);
                if SAME.contains(&&*name) || name == "avg" {
                    let of = self.of(first(arguments));
                    // The mean of numbers is a float, and the mean of intervals is an interval.
                    return of
                        .filter(|of| name != "avg" || *of == Type::INTERVAL)
                        .or_else(|| result.map(|(_, of)| of.clone()));
                }
                result.map(|(_, of)| of.clone())
            }
            _ => None,
        }
    }

    /// The type of an array's elements, as in `ARRAY[1, 2]` and `x::int[]`.
    fn of_elements(self, array: &[Token]) -> Option<Type> {
        match array {
            [word, open, elements @ ..] if word.is("array") && open.text == "[" => {
                let (mut rest, mut found) = (elements, None);
                while !rest.is_empty() {
                    let element = first(rest);
                    let of = self.of(element)?;
                    found = match found {
                        Some(before) if before != of => {
                            (is_number(&before) && is_number(&of)).then_some(Type::FLOAT8)?.into()
                        }
                        _ => Some(of),
                    };
                    rest = rest.get(element.len() + 1..).unwrap_or(&[]);
                }
                found
            }
            [expression @ .., open, close] if open.text == "[" && close.text == "]" => {
                let cast = expression.iter().rposition(|it| it.is_operator("::"))?;
                named(expression.get(cast + 1..)?)
            }
            _ => None,
        }
    }

    fn of_one(self, token: &Token) -> Option<Type> {
        match token.kind {
            Kind::Text => Some(Type::TEXT),
            Kind::Number if token.text.bytes().all(|it| it.is_ascii_digit()) => Some(Type::INT8),
            Kind::Number => Some(Type::FLOAT8),
            Kind::Parameter => noted(token),
            Kind::Word if token.is("true") || token.is("false") => Some(Type::BOOL),
            Kind::Word | Kind::Quoted => {
                let name = token.bare();
                let is_value = name.starts_with("current_") || name.starts_with("local");
                let value = RESULTS.iter().find(|(known, _)| is_value && *known == name);
                value.map(|(_, of)| of.clone()).or_else(|| (self.columns)(&name))
            }
            _ => None,
        }
    }

    /// The type of an arithmetic expression. `None` if the expression has no arithmetic operator.
    fn reckoned(self, expression: &[Token], outside: &[(usize, &Token)]) -> Option<Option<Type>> {
        let find = |signs: &[&str]| {
            let mut operators = outside.iter().rev().filter(|(at, token)| {
                let before = at.checked_sub(1).and_then(|at| expression.get(at));
                let is_binary = before.is_some_and(|it| it.kind != Kind::Operator);
                is_binary && signs.iter().any(|sign| token.is_operator(sign))
            });
            operators.next()
        };
        let (at, operator) = find(&["+", "-"]).or_else(|| find(&["*", "/", "%"]))?;
        let (left, right) = (expression.get(..*at)?, expression.get(at + 1..)?);
        let (mut of_left, mut of_right) = (self.of(left), self.of(right));
        // A text beside a number is a number, too.
        let is_text = |side: &[Token]| matches!(side, [one] if one.kind == Kind::Text);
        if is_text(right) && of_left.as_ref().is_some_and(is_number) {
            of_right.clone_from(&of_left);
        } else if is_text(left) && of_right.as_ref().is_some_and(is_number) {
            of_left.clone_from(&of_right);
        }
        Some(outcome(of_left, &operator.text, of_right))
    }
}

/// The tokens of a call's first argument, given the tokens after the opening parenthesis.
fn first(arguments: &[Token]) -> &[Token] {
    let mut depth = 0_usize;
    let end = arguments.iter().position(|token| {
        let ends = depth == 0 && matches!(token.kind, Kind::Comma | Kind::Close);
        depth += usize::from(token.kind == Kind::Open);
        depth = depth.saturating_sub(usize::from(token.kind == Kind::Close));
        ends
    });
    arguments.get(..end.unwrap_or(arguments.len())).unwrap_or(arguments)
}

/// The result type of an arithmetic operator.
fn outcome(left: Option<Type>, operator: &str, right: Option<Type>) -> Option<Type> {
    match (left, operator, right) {
        (Some(Type::DATE), "-", Some(Type::DATE)) => Some(Type::INT4),
        (Some(left), "-", Some(right)) if is_moment(&left) && is_moment(&right) => {
            Some(Type::INTERVAL)
        }
        (Some(Type::TIME), "-", Some(Type::TIME)) => Some(Type::INTERVAL),
        (Some(Type::TIME), "+" | "-", Some(Type::INTERVAL))
        | (Some(Type::INTERVAL), "+", Some(Type::TIME)) => Some(Type::TIME),
        (Some(Type::DATE), "+", Some(Type::TIME)) | (Some(Type::TIME), "+", Some(Type::DATE)) => {
            Some(Type::TIMESTAMP)
        }
        (Some(Type::DATE), "+" | "-", Some(Type::INTERVAL))
        | (Some(Type::INTERVAL), "+", Some(Type::DATE)) => Some(Type::TIMESTAMP),
        (Some(Type::DATE), "+" | "-", Some(right)) if is_number(&right) => Some(Type::DATE),
        (Some(left), "+" | "-", Some(Type::INTERVAL)) if is_moment(&left) => Some(left),
        (Some(Type::INTERVAL), "+", Some(right)) if is_moment(&right) => Some(right),
        // An operand of unknown type, such as a parameter, counts as an interval when it is added
        // to a time.
        (Some(moment), "+", _) | (_, "+", Some(moment)) if is_moment(&moment) => Some(moment),
        (Some(Type::INTERVAL), _, Some(right)) if is_number(&right) => Some(Type::INTERVAL),
        (Some(left), "*", Some(Type::INTERVAL)) if is_number(&left) => Some(Type::INTERVAL),
        (Some(Type::INTERVAL), "+" | "-", Some(Type::INTERVAL)) => Some(Type::INTERVAL),
        (Some(left), _, Some(right)) if is_number(&left) && is_number(&right) => {
            let is_float = left == Type::FLOAT8 || right == Type::FLOAT8;
            Some(if is_float { Type::FLOAT8 } else { Type::INT8 })
        }
        _ => None,
    }
}

pub(super) const fn is_moment(of: &Type) -> bool {
    matches!(*of, Type::TIMESTAMPTZ | Type::TIMESTAMP | Type::DATE)
}

pub(super) const fn is_number(of: &Type) -> bool {
    matches!(*of, Type::INT2 | Type::INT4 | Type::INT8 | Type::FLOAT8 | Type::OID)
}

/// Writes the types that a client has declared for its parameters into the statement: `$1` becomes
/// `$1::int4`, in one token.
pub(super) fn note_types(statement: &mut [Token], declared: &[Option<Type>]) {
    for at in 0..statement.len() {
        let is_cast = statement.get(at + 1).is_some_and(|it| it.is_operator("::"));
        let Some(token) = statement.get_mut(at).filter(|it| it.kind == Kind::Parameter) else {
            continue;
        };
        let of = number(token).and_then(|at| declared.get(at)?.as_ref());
        let is_known = |of: &&Type| named(&[Token::word(of.name())]).is_some();
        let is_noted = token.text.contains("::");
        if let Some(of) = of.filter(is_known).filter(|_| !is_cast && !is_noted) {
            token.text = format!("{}::{}", token.text, of.name());
        }
    }
}

/// A parameter's index, from 0.
pub(super) fn number(parameter: &Token) -> Option<usize> {
    let number = parameter.text.strip_prefix('$')?;
    let number = number.split_once("::").map_or(number, |(number, _)| number);
    number.parse::<usize>().ok()?.checked_sub(1)
}

/// Returns the declared type that [`note_types`] appended to a parameter token, as in `$1::int4`.
fn noted(parameter: &Token) -> Option<Type> {
    named(&[Token::word(parameter.text.split_once("::")?.1)])
}

/// Whether this token ends an operand of a comparison.
fn is_arithmetic(token: &Token) -> bool {
    ["+", "-", "*", "/", "%"].iter().any(|sign| token.is_operator(sign))
}

fn ends_operand(token: &Token) -> bool {
    let is_word = ENDS.iter().any(|it| token.is(it));
    let compares = token.kind == Kind::Operator && TRUTHS.contains(&&*token.text);
    is_word || compares || matches!(token.kind, Kind::Comma | Kind::Semicolon)
}

/// The operand that ends just before the token at `end`.
fn operand_before(statement: &[Token], end: usize) -> &[Token] {
    let before = statement.get(..end).unwrap_or(&[]);
    let mut depth = 0_usize;
    let begin = before.iter().rposition(|token| {
        let opens = token.kind == Kind::Open || token.is("case");
        let closes = token.kind == Kind::Close || token.is("end");
        let ends = depth == 0 && (opens || !closes && ends_operand(token));
        depth += usize::from(closes);
        depth = depth.saturating_sub(usize::from(opens));
        ends
    });
    before.get(begin.map_or(0, |at| at + 1)..).unwrap_or(&[])
}

/// The operand that begins with the token at `begin`.
pub(super) fn operand_after(statement: &[Token], begin: usize) -> &[Token] {
    let after = statement.get(begin..).unwrap_or(&[]);
    let mut depth = 0_usize;
    let end = after.iter().position(|token| {
        let opens = token.kind == Kind::Open || token.is("case");
        let closes = token.kind == Kind::Close || token.is("end");
        let ends = depth == 0 && (closes || !opens && ends_operand(token));
        depth += usize::from(opens);
        depth = depth.saturating_sub(usize::from(closes));
        ends
    });
    after.get(..end.unwrap_or(after.len())).unwrap_or(after)
}

#[cfg(test)]
mod tests {
    use super::super::lexer::tokens;
    use super::*;

    fn column(name: &str) -> Option<Type> {
        Some(match name {
            "at" | "since" => Type::TIMESTAMPTZ,
            "load" => Type::FLOAT8,
            "id" => Type::TEXT,
            _ => return None,
        })
    }

    #[test]
    fn types_are_inferred_for_arithmetic_and_aggregate_expressions() {
        for (sql, expected) in [
            ("max(at)", Some(Type::TIMESTAMPTZ)),
            ("now() - at", Some(Type::INTERVAL)),
            ("e.at - interval '1 day' * 2", Some(Type::TIMESTAMPTZ)),
            ("at::date - 7", Some(Type::DATE)),
            ("avg(now() - at)", Some(Type::INTERVAL)),
            ("avg(load)", Some(Type::FLOAT8)),
            ("extract(epoch FROM at)", Some(Type::FLOAT8)),
            ("(SELECT min(since) FROM t)", Some(Type::TIMESTAMPTZ)),
            ("at AT TIME ZONE 'UTC'", Some(Type::TIMESTAMP)),
            ("at::timestamp with time zone", Some(Type::TIMESTAMPTZ)),
            ("max(at) OVER (ORDER BY id)", Some(Type::TIMESTAMPTZ)),
            ("$1::int + 5", Some(Type::INT8)),
            ("load * 2 + 1", Some(Type::FLOAT8)),
            ("'2' * load", Some(Type::FLOAT8)),
            ("coalesce(load, 0) > 1", Some(Type::BOOL)),
            ("time '12:00' + interval '1 hour'", Some(Type::TIME)),
            ("date '2026-01-01' + time '12:00'", Some(Type::TIMESTAMP)),
            ("unnest(ARRAY[1, f(2, 3)])", None),
            ("unnest(ARRAY[1, 2.5])", Some(Type::FLOAT8)),
            ("unnest($1::int[])", Some(Type::INT4)),
            ("generate_series(at, now(), '1 day')", Some(Type::TIMESTAMPTZ)),
            ("id !~~ 'x'", Some(Type::BOOL)),
            ("id || 'x'", Some(Type::TEXT)),
            ("unknown || 'x'", None),
            ("-1", Some(Type::INT8)),
        ] {
            assert_eq!(
                columns(&tokens(&format!("SELECT {sql} FROM t")), &column),
                [expected],
                "{sql}"
            );
        }
        let deep = "CASE WHEN a THEN ".repeat(5000) + "1" + &" END".repeat(5000);
        let deep = format!("SELECT {deep}");
        assert_eq!(columns(&tokens(&deep), &column), [None]);
        let with = tokens("WITH q AS (SELECT now() AS t) SELECT count(*), max(at) FROM q");
        assert_eq!(names(&with), ["count", "max"]);
        let made = made(&tokens("SELECT t FROM (SELECT max(at) AS t FROM e) q"), &column);
        assert_eq!(made, [("t".to_owned(), Type::TIMESTAMPTZ)]);
    }

    #[test]
    fn result_column_types_and_names_are_inferred_from_the_select_list() {
        let sql = "SELECT count(*), a.b, load > 1 AS hot, 'x' y, 1, 1.5, CAST(a AS int), \
                   b::float8, (SELECT 1 = 1), version() FROM t";
        let expected = [
            Some(Type::INT8),
            None,
            Some(Type::BOOL),
            Some(Type::TEXT),
            Some(Type::INT8),
            Some(Type::FLOAT8),
            None,
            Some(Type::FLOAT8),
            Some(Type::BOOL),
            Some(Type::TEXT),
        ];
        assert_eq!(columns(&tokens(sql), &column), expected);
        assert_eq!(names(&tokens(sql))[..4], ["count", "b", "hot", "y"]);
        assert_eq!(columns(&tokens("SELECT a.*, 1 FROM t"), &column), []);
    }

    #[test]
    fn only_strings_compared_with_timestamps_are_validated_as_timestamps() {
        for (sql, expected) in [
            ("now() - interval '1 day' < at", &[][..]),
            ("at + interval '1 hour' > now()", &[]),
            ("at + '1 hour' > now()", &[]),
            ("now() at time zone 'Asia/Tokyo' > now()", &[]),
            ("at IN (SELECT at FROM t WHERE id LIKE 'a%')", &[]),
            ("at > '2026' AND 'noon' >= since OR at IN ('x', 'y')", &["2026", "noon", "x", "y"]),
            ("at BETWEEN 'x' AND ('y') OR id = 'z'", &["x", "y"]),
        ] {
            assert_eq!(times(&tokens(sql), &column), expected, "{sql}");
        }
    }

    #[test]
    fn parameter_types_are_inferred_from_their_context() {
        let sql = "SELECT 1 FROM t WHERE a = $1 AND $2::int4 < b AND c IN ($3, $4) LIMIT $5";
        let column = |name: &str| match name {
            "a" => Some(Type::TEXT),
            "c" => Some(Type::INT8),
            _ => None,
        };
        let times = "SELECT 1 FROM t WHERE at BETWEEN $1 AND $2 AND date_trunc('day', at) < $3 \
                     AND at + $4 > $5 AND since NOT IN ($6) AND id = $7";
        let time = || Some(Type::TIMESTAMPTZ);
        let expected =
            [time(), time(), time(), Some(Type::INTERVAL), time(), time(), Some(Type::TEXT)];
        assert_eq!(parameters(&tokens(times), &self::column), expected);
        let mut declared = tokens("SELECT $1, $2 + 1, $1::text, $3");
        note_types(&mut declared, &[Some(Type::TIMESTAMPTZ), Some(Type::INT2), None]);
        let expected = [Some(Type::TIMESTAMPTZ), Some(Type::INT8), Some(Type::TEXT), None];
        assert_eq!(columns(&declared, &self::column), expected);
        assert_eq!(names(&declared)[0], "?column?");
        let contexts = "SELECT coalesce(load, $1) FROM t WHERE now() - interval '1 day' < $2 \
                        AND now() AT TIME ZONE $3 > $4 AND load > -$5 AND (load) = ($6) \
                        AND id LIKE $7 AND CASE WHEN $8 THEN 1 END = $9 \
                        AND at IS DISTINCT FROM $10";
        let float = || Some(Type::FLOAT8);
        let expected = [
            float(),
            time(),
            Some(Type::TEXT),
            Some(Type::TIMESTAMP),
            float(),
            float(),
            Some(Type::TEXT),
            Some(Type::BOOL),
            Some(Type::INT8),
            time(),
        ];
        assert_eq!(parameters(&tokens(contexts), &self::column), expected);
        let casts = "SELECT $1::text[], $2::double precision[], $3::int4[], $4::uuid, \
                     $5::text = x[1], $6::time with time zone, ($7)::varchar(10)[]";
        let expected = [
            Type::TEXT_ARRAY,
            Type::FLOAT8_ARRAY,
            Type::INT4_ARRAY,
            Type::UUID,
            Type::TEXT,
            Type::TIMETZ,
            Type::TEXT_ARRAY,
        ];
        assert_eq!(parameters(&tokens(casts), &self::column), expected.map(Some));
        let any = parameters(&tokens("SELECT 1 FROM t WHERE c = ANY($1)"), &column);
        assert_eq!(any, [Some(Type::INT8_ARRAY)]);
        let int = || Some(Type::INT8);
        let expected = [Some(Type::TEXT), Some(Type::INT4), int(), int(), int()];
        assert_eq!(parameters(&tokens(sql), &column), expected);
        assert_eq!(parameters(&tokens("SELECT $99999999"), &column), []);
    }
}
