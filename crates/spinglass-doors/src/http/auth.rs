//! Authentication. An agent under the development key, which keeps nothing secret, lets every
//! client on the machine write; any other agent requires a token.
//!
//! Clients send the token in `Authorization`, or in a header of its own if a proxy needs that one.

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{HeaderName, StatusCode, header};
use spinglass_agent::Caller;

use super::{Api, Problem};

/// The dedicated HTTP header for the agent's API token, for clients that need `Authorization` for a
/// proxy's password.
const TOKEN: HeaderName = HeaderName::from_static("spinglass-token");

/// An extractor that succeeds if the HTTP request carries the agent's API token, or if the agent
/// requires none.
#[derive(Debug)]
pub(super) struct Authenticated(pub(super) Caller);

impl FromRequestParts<Api> for Authenticated {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, api: &Api) -> Result<Self, Problem> {
        let text = |name: &HeaderName| parts.headers.get(name).and_then(|it| it.to_str().ok());
        let bearer = text(&header::AUTHORIZATION).and_then(|it| it.split_once(' '));
        let bearer = bearer.filter(|(scheme, _)| scheme.eq_ignore_ascii_case("bearer"));
        let given = text(&TOKEN).or_else(|| bearer.map(|(_, token)| token.trim()));
        let writer = || Self(Caller::client("an HTTP client", true));
        match (api.options.token.borrow().as_deref(), given) {
            (None, _) if api.options.is_open => Ok(writer()),
            (Some(token), Some(given)) if is_same(token, given) => Ok(writer()),
            (Some(_), Some(_)) => Err(Problem::unauthorized(
                "Bearer realm=\"spinglass\", error=\"invalid_token\"",
                "this is not the agent's token: it is the first line of its --http-token FILE",
            )),
            (Some(_), None) => Err(Problem::unauthorized(
                "Bearer realm=\"spinglass\"",
                "this needs the agent's token: Authorization: Bearer TOKEN",
            )),
            (None, _) => Err(Problem::new(
                StatusCode::FORBIDDEN,
                "this agent allows no changes by HTTP: start it with --http-token FILE",
            )),
        }
    }
}

/// Compares two API tokens in constant time, so that timing does not reveal how much of a guess is
/// correct.
fn is_same(token: &str, given: &str) -> bool {
    let differs = token.bytes().zip(given.bytes()).fold(0, |sum, (a, b)| sum | (a ^ b));
    token.len() == given.len() && differs == 0
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn token_comparison_rejects_different_shorter_and_longer_tokens() {
        assert!(is_same("abc", "abc"));
        assert!(!is_same("abc", "abd") && !is_same("abc", "ab") && !is_same("abc", "abcd"));
    }
}
