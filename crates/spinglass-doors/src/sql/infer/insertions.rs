//! Tokens to add to a statement, collected while its positions still hold.

use std::collections::BTreeMap;

use super::super::lexer::Token;

/// New tokens, by the position that they precede.
#[derive(Debug, Default)]
pub(super) struct Insertions(BTreeMap<usize, Vec<Token>>);

impl Insertions {
    /// Adds tokens that begin an expression at `at`, after all else that is inserted there.
    pub(super) fn begin(&mut self, at: usize, tokens: impl IntoIterator<Item = Token>) {
        self.0.entry(at).or_default().extend(tokens);
    }

    /// Adds tokens that end an expression before `at`, ahead of all else that is inserted there.
    pub(super) fn end(&mut self, at: usize, tokens: impl IntoIterator<Item = Token>) {
        self.0.entry(at).or_default().splice(..0, tokens);
    }

    pub(super) fn apply(mut self, statement: &[Token]) -> Vec<Token> {
        let mut out = Vec::with_capacity(statement.len());
        for at in 0..=statement.len() {
            out.extend(self.0.remove(&at).unwrap_or_default());
            out.extend(statement.get(at).cloned());
        }
        out
    }
}
