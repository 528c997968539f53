//! Splits PostgreSQL's SQL into tokens, enough to distinguish and rewrite statements. Any text has
//! tokens, even an invalid one.

/// The lexical category of a SQL token.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    /// A keyword or a name without quotes.
    Word,
    /// A name in double quotes, which are part of the token.
    Quoted,
    /// A single-quoted string literal in SQLite's syntax: inner quotes are doubled, and there are
    /// no escapes.
    Text,
    Number,
    /// A parameter placeholder, such as `$1`.
    Parameter,
    Operator,
    Open,
    Close,
    Comma,
    Semicolon,
    Dot,
}

/// A SQL token: its kind, and the text to emit when the statement is written out for SQLite.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Token {
    pub(super) kind: Kind,
    pub(super) text: String,
}

impl Token {
    pub(super) fn new(kind: Kind, text: impl Into<String>) -> Self {
        Self { kind, text: text.into() }
    }

    pub(super) fn word(text: &str) -> Self {
        Self::new(Kind::Word, text)
    }

    /// Whether the token is this keyword, in any case.
    pub(super) fn is(&self, word: &str) -> bool {
        self.kind == Kind::Word && self.text.eq_ignore_ascii_case(word)
    }

    pub(super) fn is_operator(&self, operator: &str) -> bool {
        self.kind == Kind::Operator && self.text == operator
    }

    pub(super) const fn is_name(&self) -> bool {
        matches!(self.kind, Kind::Word | Kind::Quoted)
    }

    /// Returns the token's text, with identifiers and string literals unquoted, and unquoted words
    /// in lowercase.
    pub(super) fn bare(&self) -> String {
        let inside = |quote: char, doubled: &str| {
            let inner = self.text.strip_prefix(quote).and_then(|text| text.strip_suffix(quote));
            inner.unwrap_or(&self.text).replace(doubled, &quote.to_string())
        };
        match self.kind {
            Kind::Quoted => inside('"', "\"\""),
            Kind::Text => inside('\'', "''"),
            Kind::Word => self.text.to_ascii_lowercase(),
            _ => self.text.clone(),
        }
    }
}

/// Characters that operators consist of.
const OPERATOR: &str = "+-*/<>=~!@#%^&|`?:";

/// Splits a text into tokens. An invalid character becomes an operator, which SQLite refuses.
pub(super) fn tokens(sql: &str) -> Vec<Token> {
    let mut lexer = Lexer { rest: sql, tokens: Vec::new() };
    while lexer.step() {}
    lexer.tokens
}

/// Splits tokens into statements, and drops empty ones.
pub(super) fn statements(tokens: Vec<Token>) -> Vec<Vec<Token>> {
    let mut statements = vec![Vec::new()];
    for token in tokens {
        match (token.kind, statements.last_mut()) {
            (Kind::Semicolon, _) => statements.push(Vec::new()),
            (_, Some(last)) => last.push(token),
            (_, None) => {}
        }
    }
    statements.retain(|statement| !statement.is_empty());
    statements
}

/// Formats `text` as a SQL string literal: in single quotes, with inner ones doubled.
pub(super) fn quoted(text: &str) -> String {
    format!("'{}'", text.replace('\'', "''"))
}

/// Formats `name` as a SQL identifier: in double quotes, with inner ones doubled.
pub(super) fn quoted_name(name: &str) -> String {
    format!("\"{}\"", name.replace('"', "\"\""))
}

/// Joins tokens back into SQL text, separated by spaces where needed.
pub(super) fn joined(tokens: &[Token]) -> String {
    let mut text = String::new();
    for token in tokens {
        let tight = matches!(token.kind, Kind::Dot | Kind::Comma | Kind::Close);
        let joins = text.ends_with('(') || text.ends_with('.') && token.kind != Kind::Number;
        if !tight && !text.is_empty() && !joins {
            text.push(' ');
        }
        text.push_str(&token.text);
    }
    text
}

struct Lexer<'a> {
    rest: &'a str,
    tokens: Vec<Token>,
}

impl Lexer<'_> {
    fn push(&mut self, kind: Kind, text: impl Into<String>, bytes: usize) {
        self.tokens.push(Token::new(kind, text));
        self.skip(bytes);
    }

    fn skip(&mut self, bytes: usize) {
        self.rest = self.rest.get(bytes..).unwrap_or("");
    }

    /// The length in bytes of the longest prefix of the remaining input whose characters all
    /// satisfy `holds`.
    fn run(&self, holds: impl Fn(char) -> bool) -> usize {
        self.rest.find(|it| !holds(it)).unwrap_or(self.rest.len())
    }

    /// Reads a token, or skips a blank or a comment. Returns `false` at the end.
    fn step(&mut self) -> bool {
        let rest = self.rest;
        let Some(first) = rest.chars().next() else { return false };
        match first {
            it if it.is_whitespace() => self.skip(first.len_utf8()),
            '-' if rest.starts_with("--") => {
                self.skip(rest.find('\n').unwrap_or(rest.len()));
            }
            '/' if rest.starts_with("/*") => self.comment(),
            '\'' => self.text(0, false),
            'e' | 'E' if rest[1..].starts_with('\'') => self.text(1, true),
            '"' => self.quoted(),
            '$' => self.dollar(),
            '(' | '[' => self.push(Kind::Open, first, 1),
            ')' | ']' => self.push(Kind::Close, first, 1),
            ',' => self.push(Kind::Comma, first, 1),
            ';' => self.push(Kind::Semicolon, first, 1),
            '.' if !rest[1..].starts_with(|it: char| it.is_ascii_digit()) || self.after_name() => {
                self.push(Kind::Dot, first, 1);
            }
            '0'..='9' | '.' => self.number(),
            it if it.is_alphabetic() || it == '_' => {
                let bytes = self.run(|it| it.is_alphanumeric() || it == '_' || it == '$');
                self.push(Kind::Word, &rest[..bytes], bytes);
            }
            _ => self.operator(first),
        }
        true
    }

    /// Whether the last token is an identifier, so that a following `.` qualifies it instead of
    /// starting a number.
    fn after_name(&self) -> bool {
        self.tokens.last().is_some_and(Token::is_name)
    }

    /// Skips a comment. Comments may be nested.
    fn comment(&mut self) {
        let (mut depth, mut at) = (0_usize, 0);
        while at < self.rest.len() {
            let here = self.rest.get(at..).unwrap_or("");
            if here.starts_with("/*") {
                (depth, at) = (depth + 1, at + 2);
            } else if here.starts_with("*/") {
                (depth, at) = (depth - 1, at + 2);
            } else {
                at += here.chars().next().map_or(1, char::len_utf8);
            }
            if depth == 0 {
                break;
            }
        }
        self.skip(at);
    }

    /// Reads a string literal whose opening quote follows `prefix` bytes. An unterminated literal
    /// extends to the end of the input.
    fn text(&mut self, prefix: usize, escapes: bool) {
        let mut text = String::new();
        let mut bytes = prefix + 1;
        let mut rest = self.rest.get(bytes..).unwrap_or("").chars().peekable();
        while let Some(it) = rest.next() {
            bytes += it.len_utf8();
            match it {
                '\'' if rest.peek() == Some(&'\'') => {
                    rest.next();
                    bytes += 1;
                    text.push('\'');
                }
                '\'' => break,
                '\\' if escapes => {
                    let escaped = rest.next().unwrap_or('\\');
                    bytes += escaped.len_utf8();
                    text.push(match escaped {
                        'n' => '\n',
                        't' => '\t',
                        'r' => '\r',
                        other => other,
                    });
                }
                other => text.push(other),
            }
        }
        self.push(Kind::Text, quoted(&text), bytes);
    }

    fn quoted(&mut self) {
        let mut bytes = 1;
        let mut rest = self.rest.get(1..).unwrap_or("").chars().peekable();
        while let Some(it) = rest.next() {
            bytes += it.len_utf8();
            if it == '"' && rest.next_if_eq(&'"').is_none() {
                break;
            } else if it == '"' {
                bytes += 1;
            }
        }
        let text = self.rest.get(..bytes).unwrap_or(self.rest).to_owned();
        self.push(Kind::Quoted, text, bytes);
    }

    /// Reads a parameter placeholder such as `$1`, or a dollar-quoted string such as `$tag$ text
    /// $tag$`.
    fn dollar(&mut self) {
        let rest = self.rest;
        let digits = rest[1..].find(|it: char| !it.is_ascii_digit()).unwrap_or(rest.len() - 1);
        if digits > 0 {
            return self.push(Kind::Parameter, &rest[..=digits], digits + 1);
        }
        let tag = rest[1..].find('$').map(|end| &rest[..end + 2]);
        let tag = tag.filter(|tag| tag[1..tag.len() - 1].chars().all(char::is_alphanumeric));
        let body = tag.and_then(|tag| Some((tag, rest[tag.len()..].split_once(tag)?.0)));
        match body {
            Some((tag, text)) => {
                self.push(Kind::Text, quoted(text), text.len() + 2 * tag.len());
            }
            None => self.push(Kind::Operator, "$", 1),
        }
    }

    fn number(&mut self) {
        let mut bytes = self.run(|it| it.is_ascii_digit() || it == '.');
        let exponent = &self.rest[bytes..];
        if exponent.starts_with(['e', 'E']) {
            let sign = usize::from(exponent[1..].starts_with(['+', '-']));
            let digits = exponent[1 + sign..].chars().take_while(char::is_ascii_digit).count();
            bytes += if digits > 0 { 1 + sign + digits } else { 0 };
        }
        let text = self.rest[..bytes].to_owned();
        self.push(Kind::Number, text, bytes);
    }

    fn operator(&mut self, first: char) {
        let rest = self.rest;
        if !OPERATOR.contains(first) {
            return self.push(Kind::Operator, first, first.len_utf8());
        }
        let mut bytes = self.run(|it| OPERATOR.contains(it));
        // A comment or a sign ends an operator: `a<-1`, `*--`.
        let text = &rest[..bytes];
        if let Some(comment) = ["--", "/*"].iter().filter_map(|it| text.find(it)).min() {
            bytes = comment.max(1);
        }
        while bytes > 1 && rest[..bytes].ends_with(['+', '-']) {
            bytes -= 1;
        }
        if rest.starts_with("::") {
            bytes = 2;
        }
        self.push(Kind::Operator, &rest[..bytes], bytes);
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn texts(sql: &str) -> Vec<String> {
        tokens(sql).into_iter().map(|token| token.text).collect()
    }

    #[test]
    fn the_lexer_splits_sql_into_tokens_and_statements() {
        let sql = "SELECT a.b, \"c\"\"d\" FROM t -- a comment\n WHERE x::int4<-1.5e3 /* /* */ */;";
        let expected = [
            "SELECT",
            "a",
            ".",
            "b",
            ",",
            "\"c\"\"d\"",
            "FROM",
            "t",
            "WHERE",
            "x",
            "::",
            "int4",
            "<",
            "-",
            "1.5e3",
            ";",
        ];
        assert_eq!(texts(sql), expected);
        assert_eq!(statements(tokens(";; SELECT 1;SELECT ';' ;")).len(), 2);
    }

    #[test]
    fn string_literals_are_normalized_to_single_quotes() {
        assert_eq!(
            texts(r"E'it\'s' 'it''s' $$it's$$ $x$a$x$ $12"),
            ["'it''s'", "'it''s'", "'it''s'", "'a'", "$12"]
        );
        assert_eq!(texts("'no end"), ["'no end'"]);
    }

    proptest! {
        #[test]
        fn the_sql_lexer_yields_no_empty_token_for_arbitrary_input(sql in ".{0,80}") {
            for token in tokens(&sql) {
                prop_assert!(!token.text.is_empty());
            }
        }

        #[test]
        fn lexing_and_joining_arbitrary_punctuation_is_idempotent(
            sql in "[-'\"$eE/*:.;\\\\a1é \\[\\]]{0,40}"
        ) {
            let again = joined(&tokens(&sql));
            prop_assert_eq!(&joined(&tokens(&again)), &again);
        }
    }
}
