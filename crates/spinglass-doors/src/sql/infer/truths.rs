//! Writes truth values as `true` and `false` where they leave SQLite, which has numbers for them:
//! in texts, lists and other JSON values.

use pgwire::api::Type;

use super::super::lexer::{Kind, Token, quoted};
use super::super::translate::operand_with_casts;
use super::{Columns, of_expression};

/// Functions that make a list or another JSON value of their arguments.
const LISTS: [&str; 8] = [
    "array",
    "array_agg",
    "json_agg",
    "json_array",
    "json_build_array",
    "json_build_object",
    "json_object",
    "jsonb_agg",
];
/// The names of PostgreSQL's string types.
const TEXTS: [&str; 6] = ["bpchar", "char", "character", "name", "text", "varchar"];

/// How to render a boolean, which SQLite stores as 0 or 1, when it is converted to text or JSON.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Form {
    /// The boolean is rendered as the word `true` or `false`, as in a cast to text.
    Text,
    /// The letter `t` or `f`, as PostgreSQL's `concat` renders booleans.
    Letter,
    /// A JSON `true` or `false`, for use in an array or another JSON value.
    Json,
}

/// How to render the boolean arguments of `function`. `None` if they stay 0 or 1.
fn form(function: &Token) -> Option<Form> {
    let is = |names: &[&str]| names.iter().any(|name| function.is(name));
    match () {
        () if is(&LISTS) => Some(Form::Json),
        () if is(&["concat", "concat_ws"]) => Some(Form::Letter),
        () => None,
    }
}

/// Rewrites a statement so that booleans read `true` or `false`, not 1 or 0, in casts to text, `||`
/// concatenations and lists.
pub(super) fn with_truths(statement: &[Token], columns: &Columns<'_>) -> Vec<Token> {
    let mut out: Vec<Token> = Vec::with_capacity(statement.len());
    // Whether the last token belongs to a column after `||`.
    let mut is_joined = false;
    // The open parentheses: the form of truth values in them, and where the last argument begins.
    let mut open: Vec<(Option<Form>, usize)> = Vec::new();
    for (at, token) in statement.iter().enumerate() {
        let next = statement.get(at + 1);
        let ends = matches!(token.kind, Kind::Comma | Kind::Close) || token.is("order");
        if let Some((Some(form), begin)) = open.last().copied().filter(|_| ends) {
            write_truth(&mut out, begin, form, columns);
        }
        let is_cast =
            token.is_operator("::") && next.is_some_and(|it| TEXTS.iter().any(|name| it.is(name)));
        if is_cast || token.is_operator("||") {
            let begin = operand_with_casts(&out);
            write_truth(&mut out, begin, Form::Text, columns);
        }
        let follows = out.last().is_some_and(|it| it.is_operator("||"));
        is_joined =
            token.is_name() && (follows || is_joined) || is_joined && token.kind == Kind::Dot;
        // `ARRAY[[1, 2], [3, 4]]` is short for `ARRAY[ARRAY[1, 2], ARRAY[3, 4]]`.
        let begins = |it: &Token| matches!(it.kind, Kind::Comma | Kind::Open);
        if token.text == "[" && out.last().is_some_and(begins) {
            out.push(Token::word("ARRAY"));
        }
        let function = out.last().filter(|_| token.kind == Kind::Open).and_then(form);
        out.push(token.clone());
        match (token.kind, open.last_mut()) {
            (Kind::Open, _) => open.push((function, out.len())),
            (Kind::Close, _) => drop(open.pop()),
            (Kind::Comma, Some((_, begin))) => *begin = out.len(),
            (_, Some((_, begin))) if token.is("distinct") => *begin = out.len(),
            _ => {}
        }
        let continues = next.is_some_and(|it| {
            it.kind == Kind::Dot || it.kind == Kind::Open || it.is_operator("::")
        });
        if is_joined && token.is_name() && !continues {
            let begin = operand_with_casts(&out);
            write_truth(&mut out, begin, Form::Text, columns);
            is_joined = false;
        }
    }
    out
}

/// If the tokens of `out` from `begin` on are a boolean expression, wraps them in a `CASE` that
/// renders it in `form`.
fn write_truth(out: &mut Vec<Token>, begin: usize, form: Form, columns: &Columns<'_>) {
    let truth = out.get(begin..).unwrap_or(&[]);
    let is_query = truth.first().is_some_and(|it| it.is("select") || it.is("with"));
    if is_query || of_expression(truth, columns) != Some(Type::BOOL) {
        return;
    }
    let (no, yes) = if form == Form::Letter { ("f", "t") } else { ("false", "true") };
    let [open, close] = [Token::new(Kind::Open, "("), Token::new(Kind::Close, ")")];
    let when = |number: &str, text: &str| {
        let number = Token::new(Kind::Number, number);
        [Token::word("WHEN"), number, Token::word("THEN"), Token::new(Kind::Text, quoted(text))]
    };
    // An expression with operators needs parentheses.
    let head = [Token::word("CASE"), open.clone()];
    out.splice(begin..begin, head);
    out.push(close.clone());
    out.extend(when("0", no).into_iter().chain(when("1", yes)));
    out.push(Token::word("END"));
    if form == Form::Json {
        out.splice(begin..begin, [Token::word("json"), open]);
        out.push(close);
    }
}

#[cfg(test)]
mod tests {
    use super::super::super::lexer::{joined, tokens};
    use super::*;

    fn column(name: &str) -> Option<Type> {
        match name {
            "own" => Some(Type::BOOL),
            "cpus" => Some(Type::INT8),
            _ => None,
        }
    }

    #[test]
    fn sql_booleans_convert_to_the_strings_true_and_false() {
        let truth = |sql: &str| format!("CASE ({sql}) WHEN 0 THEN 'false' WHEN 1 THEN 'true' END");
        for (from, to) in [
            ("own::text", truth("own") + " :: text"),
            ("(cpus > 1)::varchar", truth("(cpus > 1)") + " :: varchar"),
            ("cpus::bool::text", truth("cpus :: bool") + " :: text"),
            ("id || h.own", format!("id || {}", truth("h.own"))),
            ("own || id", truth("own") + " || id"),
            ("cpus::text || id", "cpus :: text || id".into()),
            ("ARRAY[[1], [2]]", "ARRAY [ ARRAY [ 1], ARRAY [ 2]]".into()),
            ("ARRAY(SELECT a = 1)", "ARRAY (SELECT a = 1)".into()),
            ("array_agg(DISTINCT own)", format!("array_agg (DISTINCT json ({}))", truth("own"))),
            ("ARRAY[true, 1]", format!("ARRAY [ json ({}), 1]", truth("true"))),
            (
                "json_build_object('own', NOT own, 'load', f(own))",
                format!("json_build_object ('own', json ({}), 'load', f (own))", truth("NOT own")),
            ),
            (
                "concat(id, own)",
                "concat (id, CASE (own) WHEN 0 THEN 'f' WHEN 1 THEN 't' END)".into(),
            ),
        ] {
            let typed = with_truths(&tokens(from), &column);
            assert_eq!(joined(&typed), to, "{from}");
        }
    }
}
