//! Authentication, by the client's account or by the agent's token.
//!
//! | client on loopback | reads | writes |
//! |---|---|---|
//! | root, or the agent's user | yes | with the token; without a group key and a token, yes |
//! | a user in the agent's group | yes | with the token |
//! | any other | with the token | with the token |
//!
//! Clients send the token in `Authorization`, or in a header of its own if a proxy needs that one.
//! A browser sends it as a password, which its event streams then carry too.

use std::sync::Arc;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderName, StatusCode, header};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use spinglass_agent::Caller;
use tokio::sync::OnceCell;

use super::{Api, Problem};
use crate::account::{Account, Ends, WHO_IS_ADMITTED};

/// The dedicated HTTP header for the agent's API token, for clients that need `Authorization` for a
/// proxy's password.
const TOKEN: HeaderName = HeaderName::from_static("spinglass-token");
/// The paths that need no credentials on loopback, since supervisors, Prometheus and proxies run
/// as other users.
const OPEN_PATHS: [&str; 6] = [
    "/healthz",
    "/readyz",
    "/metrics",
    "/v1/discovery/prometheus",
    "/v1/discovery/traefik",
    "/v3/discovery:endpoints",
];

/// The client of one connection. Its account is looked up at most once, when it is first needed.
#[derive(Debug, Clone)]
pub(super) struct Peer {
    ends: Ends,
    account: Arc<OnceCell<Account>>,
}

impl Peer {
    pub(super) fn new(ends: Ends) -> Self {
        Self { ends, account: Arc::default() }
    }
}

async fn account_of(parts: &Parts) -> Account {
    match parts.extensions.get::<Peer>() {
        Some(peer) => *peer.account.get_or_init(|| peer.ends.account()).await,
        None => Account::Other,
    }
}

/// The result of comparing a request's token with the agent's.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Token {
    NotConfigured,
    Missing,
    Wrong,
    Right,
}

impl Token {
    fn of(headers: &HeaderMap, api: &Api) -> Self {
        let token = api.options.token.borrow();
        let Some(token) = token.as_deref() else { return Self::NotConfigured };
        let text = |name: &HeaderName| headers.get(name).and_then(|it| it.to_str().ok());
        let credentials = |wanted: &str| {
            let (scheme, credentials) = text(&header::AUTHORIZATION)?.split_once(' ')?;
            scheme.eq_ignore_ascii_case(wanted).then(|| credentials.trim())
        };
        if let Some(given) = text(&TOKEN).or_else(|| credentials("bearer")) {
            return if is_same(token, given) { Self::Right } else { Self::Wrong };
        }
        // Another password may be a proxy's.
        match credentials("basic").and_then(password) {
            Some(given) if is_same(token, &given) => Self::Right,
            _ => Self::Missing,
        }
    }

    fn require(self) -> Result<(), Problem> {
        match self {
            Self::Right => Ok(()),
            Self::Wrong => Err(Problem::unauthorized(
                "Bearer realm=\"spinglass\", error=\"invalid_token\"",
                "this is not the agent's token: it is the first line of its --http-token FILE",
            )),
            Self::Missing => Err(Problem::unauthorized(
                "Bearer realm=\"spinglass\"",
                "this needs the agent's token: Authorization: Bearer TOKEN",
            )),
            Self::NotConfigured => Err(Problem::new(
                StatusCode::FORBIDDEN,
                "this agent allows this client no changes by HTTP: start it with --http-token FILE",
            )),
        }
    }
}

/// The password in the credentials of the scheme `Basic` (RFC 7617).
fn password(credentials: &str) -> Option<String> {
    let decoded = String::from_utf8(BASE64.decode(credentials).ok()?).ok()?;
    Some(decoded.split_once(':')?.1.to_owned())
}

/// An extractor that succeeds if a client on loopback may make this request, as far as it reads.
#[derive(Debug)]
pub(super) struct Admitted;

impl FromRequestParts<Api> for Admitted {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, api: &Api) -> Result<Self, Problem> {
        let token = Token::of(&parts.headers, api);
        if OPEN_PATHS.contains(&parts.uri.path())
            || token == Token::Right
            || account_of(parts).await != Account::Other
        {
            return Ok(Self);
        }
        match token {
            Token::NotConfigured => Err(Problem::new(
                StatusCode::FORBIDDEN,
                format!("{WHO_IS_ADMITTED}: join that group, or start it with --http-token FILE"),
            )),
            Token::Missing => Err(Problem::unauthorized(
                "Basic realm=\"spinglass\", Bearer realm=\"spinglass\"",
                &format!("{WHO_IS_ADMITTED}: others give its token, as a password or by `Bearer`"),
            )),
            Token::Wrong | Token::Right => token.require().map(|()| Self),
        }
    }
}

/// An extractor that succeeds if the client has the token, or its account may use the agent.
#[derive(Debug)]
pub(super) struct Identified;

impl FromRequestParts<Api> for Identified {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, api: &Api) -> Result<Self, Problem> {
        if account_of(parts).await == Account::Other {
            Token::of(&parts.headers, api).require()?;
        }
        Ok(Self)
    }
}

/// An extractor that succeeds if the request carries the agent's token.
#[derive(Debug)]
pub(super) struct HasToken;

impl FromRequestParts<Api> for HasToken {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, api: &Api) -> Result<Self, Problem> {
        Token::of(&parts.headers, api).require().map(|()| Self)
    }
}

/// An extractor that succeeds if the client may write.
#[derive(Debug)]
pub(super) struct Authenticated(pub(super) Caller);

impl FromRequestParts<Api> for Authenticated {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, api: &Api) -> Result<Self, Problem> {
        let token = Token::of(&parts.headers, api);
        let is_open = token == Token::NotConfigured && api.options.is_open;
        if !is_open || account_of(parts).await != Account::Owner {
            token.require()?;
        }
        Ok(Self(Caller::client("an HTTP client", true)))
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
