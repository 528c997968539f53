//! Gives every refusal the same form and a reason, also those that come from the libraries below
//! the server's handlers.
//!
//! hyper answers a request that it can't read with a bare status line, and no handler sees the
//! request. [`ExplainedErrors`] sits between hyper and the client, and replaces this answer with a
//! problem that gives the reason. To find the reason it keeps the first [`RECEIVED_BYTES_MAX`]
//! bytes that have arrived since the last answer.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use axum::body::to_bytes;
use axum::http::{StatusCode, Uri, header};
use axum::response::{IntoResponse as _, Response};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

use super::problem::{PROBLEM, Problem};

/// Maximum number of an HTTP request's leading bytes that are buffered to diagnose it if it is
/// malformed.
const RECEIVED_BYTES_MAX: usize = 8 << 10;
/// Maximum size of a library's error body that is reused as the detail of a problem response.
const DETAIL_BYTES_MAX: usize = 4 << 10;
/// The status line prefix of a Switching Protocols response, after which the connection no longer
/// carries HTTP.
const SWITCHED: &[u8] = b"HTTP/1.1 101";

/// Rewrites any HTTP error response, including those from libraries, into the problem details
/// format of RFC 9457.
pub(super) async fn in_one_form(response: Response) -> Response {
    let status = response.status();
    let is_error = status.is_client_error() || status.is_server_error();
    let kind = response.headers().get(header::CONTENT_TYPE);
    if !is_error || kind.is_some_and(|kind| kind == PROBLEM) {
        return response;
    }
    let (parts, body) = response.into_parts();
    let reason = to_bytes(body, DETAIL_BYTES_MAX).await.unwrap_or_default();
    let reason = String::from_utf8_lossy(&reason).trim().to_owned();
    let detail = if reason.is_empty() { "see /openapi.json".to_owned() } else { reason };
    let mut replacement = Problem::new(status, detail).into_response();
    for (name, value) in &parts.headers {
        if name != header::CONTENT_TYPE && name != header::CONTENT_LENGTH {
            replacement.headers_mut().append(name, value.clone());
        }
    }
    replacement
}

/// A stream wrapper that replaces hyper's empty 4xx responses to malformed requests with ones that
/// explain the error.
#[derive(Debug)]
pub(super) struct ExplainedErrors<S> {
    stream: S,
    /// The first request bytes received since the last response, kept to diagnose a malformed
    /// request.
    received: Vec<u8>,
    has_answered: bool,
    /// The explanatory response being sent in place of hyper's empty error response, and how many
    /// of its bytes are written.
    replacement: Option<(Vec<u8>, usize)>,
    /// Whether the next write may begin an HTTP error response. It cannot after a partial write
    /// (`is_start` is false) or a WebSocket upgrade (`is_http` is false).
    is_start: bool,
    is_http: bool,
}

impl<S> ExplainedErrors<S> {
    pub(super) const fn new(stream: S) -> Self {
        let received = Vec::new();
        Self {
            stream,
            received,
            has_answered: false,
            replacement: None,
            is_start: true,
            is_http: true,
        }
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for ExplainedErrors<S> {
    fn poll_read(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        let before = buf.filled().len();
        ready!(Pin::new(&mut this.stream).poll_read(cx, buf))?;
        if this.is_http {
            if std::mem::take(&mut this.has_answered) {
                this.received.clear();
            }
            let space = RECEIVED_BYTES_MAX.saturating_sub(this.received.len());
            this.received.extend(buf.filled().iter().skip(before).take(space));
        }
        Poll::Ready(Ok(()))
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for ExplainedErrors<S> {
    fn poll_write(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &[u8],
    ) -> Poll<io::Result<usize>> {
        let this = self.get_mut();
        if this.replacement.is_none() && this.is_http && this.is_start {
            this.replacement = bare_refusal(buf).map(|status| (answer(status, &this.received), 0));
            this.is_http = !buf.starts_with(SWITCHED);
        }
        if let Some((replacement, written)) = &mut this.replacement {
            while let Some(rest) = replacement.get(*written..).filter(|rest| !rest.is_empty()) {
                let more = ready!(Pin::new(&mut this.stream).poll_write(cx, rest))?;
                if more == 0 {
                    return Poll::Ready(Err(io::ErrorKind::WriteZero.into()));
                }
                *written += more;
            }
            this.replacement = None;
            return Poll::Ready(Ok(buf.len()));
        }
        let written = ready!(Pin::new(&mut this.stream).poll_write(cx, buf))?;
        this.is_start = written == buf.len();
        this.has_answered = true;
        Poll::Ready(Ok(written))
    }

    fn poll_flush(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.get_mut().stream).poll_flush(cx)
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.get_mut().stream).poll_shutdown(cx)
    }
}

/// Returns the status if `written` is a 4xx response without a body. Such responses come from
/// hyper, since the server's own handlers always send one.
fn bare_refusal(written: &[u8]) -> Option<StatusCode> {
    let versions = [b"HTTP/1.1 ", b"HTTP/1.0 "];
    let rest = versions.iter().find_map(|version| written.strip_prefix(*version))?;
    let status = StatusCode::from_bytes(rest.get(..3)?).ok()?;
    let head = std::str::from_utf8(rest).ok()?.strip_suffix("\r\n\r\n")?;
    let is_bare = head.lines().any(|line| line.eq_ignore_ascii_case("content-length: 0"));
    (status.is_client_error() && is_bare).then_some(status)
}

/// Encodes a complete HTTP error response that explains the defect in the `received` request and
/// closes the connection.
fn answer(status: StatusCode, received: &[u8]) -> Vec<u8> {
    let problem = Problem::new(status, why(status, received));
    let body = serde_json::to_string(&problem).unwrap_or_default();
    let reason = status.canonical_reason().unwrap_or_default();
    let length = body.len();
    format!(
        "HTTP/1.1 {} {reason}\r\ncontent-type: {PROBLEM}\r\ncontent-length: {length}\r\n\
         connection: close\r\n\r\n{body}",
        status.as_u16()
    )
    .into_bytes()
}

/// Returns an explanation of why the `received` HTTP request could not be parsed.
fn why(status: StatusCode, received: &[u8]) -> String {
    match status {
        StatusCode::URI_TOO_LONG => return "the address is too long".into(),
        StatusCode::REQUEST_HEADER_FIELDS_TOO_LARGE => {
            return "there are too many headers, or they are too long".into();
        }
        _ => (),
    }
    let mut lines = received.split(|byte| *byte == b'\n').map(<[u8]>::trim_ascii_end);
    let first = lines.find(|line| !line.is_empty()).unwrap_or_default();
    let rest = first.iter().position(|byte| *byte == b' ').and_then(|at| first.get(at + 1..));
    let is_method = |byte: &u8| byte.is_ascii_alphabetic() || *byte == b'-';
    let method = first.iter().take_while(|byte| **byte != b' ');
    let Some(rest) = rest.filter(|_| method.into_iter().all(is_method)) else {
        return "invalid HTTP request; this server speaks HTTP/1.1, without TLS".into();
    };
    let version = rest.iter().rposition(|byte| *byte == b' ');
    let version =
        version.filter(|at| rest.get(at + 1..).is_some_and(|it| it.starts_with(b"HTTP/")));
    let address = version.and_then(|at| rest.get(..at)).unwrap_or(rest);
    if let Some((at, raw)) = address.iter().enumerate().find(|(_, byte)| !may_stand(**byte)) {
        let shown = char::from(*raw).escape_default();
        return format!(
            "the address has a raw '{shown}' as its character {}, which HTTP writes as %{raw:02X}: \
             let the client encode it, such as curl -G --data-urlencode 'sql=SELECT ...' URL",
            at + 1
        );
    }
    if version.is_none() {
        return "the first line does not end with HTTP/1.1".into();
    }
    let bad = (2..).zip(lines.take_while(|line| !line.is_empty())).find(|(_, line)| {
        let name = line.split(|byte| *byte == b':').next().unwrap_or_default();
        name.len() == line.len() || !name.iter().all(|byte| byte.is_ascii_graphic())
    });
    match bad {
        Some((number, _)) => format!("line {number} is not a valid header: NAME: VALUE"),
        None => "a header can't be read".into(),
    }
}

/// Whether a request URI may contain this byte without percent-encoding.
fn may_stand(byte: u8) -> bool {
    byte.is_ascii_graphic() && byte != b'#' && {
        let text = [b'/', b'?', byte];
        std::str::from_utf8(&text).is_ok_and(|text| text.parse::<Uri>().is_ok())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_error_for_a_malformed_http_request_names_the_defect() {
        let bad = StatusCode::BAD_REQUEST;
        for (received, says) in [
            ("GET /v1/query?sql=a+>+4 HTTP/1.1\r\n\r\n", "raw '>' as its character 17, which HTTP"),
            ("GET /v1/query?sql=a b HTTP/1.1\r\n\r\n", "raw ' ' as its character 16"),
            ("GET /caf\u{e9} HTTP/1.1\r\n\r\n", "%C3"),
            ("GET /\r\n\r\n", "HTTP/1.1"),
            ("\u{16}\u{3}\u{1} hello", "without TLS"),
            ("", "without TLS"),
            ("GET / HTTP/1.1\r\nHost: a\r\nno header\r\n\r\n", "line 3"),
        ] {
            let reason = why(bad, received.as_bytes());
            assert!(reason.contains(says), "{received:?}: {reason}");
        }
    }

    #[test]
    fn only_http_errors_without_a_body_are_selected_to_get_an_explanatory_body() {
        let bare = b"HTTP/1.1 400 Bad Request\r\ncontent-length: 0\r\ndate: x\r\n\r\n";
        assert_eq!(bare_refusal(bare), Some(StatusCode::BAD_REQUEST));
        for other in [
            "HTTP/1.1 204 No Content\r\n\r\n",
            "HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n",
            "HTTP/1.1 400 Bad Request\r\ncontent-length: 3\r\n\r\nabc",
            "data: HTTP/1.1 400\r\ncontent-length: 0\r\n\r\n",
            "HTTP/1.1 ",
        ] {
            assert_eq!(bare_refusal(other.as_bytes()), None, "{other}");
        }
    }
}
