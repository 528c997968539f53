//! The HTTP handshake of a WebSocket.

use axum::http::{HeaderValue, StatusCode, header};
use tokio_tungstenite::tungstenite::handshake::machine::TryParse as _;
use tokio_tungstenite::tungstenite::handshake::server::{Request, create_response, write_response};

use crate::http::Origin;

/// The maximum size of a WebSocket upgrade request. It leaves room for the cookies that browsers
/// add.
const REQUEST_BYTES_MAX: usize = 16 << 10;
const SUBPROTOCOL: &str = "mqtt";

/// The HTTP status and explanation with which a WebSocket upgrade request is refused.
#[derive(Debug)]
pub(super) struct Rejection(StatusCode, pub(super) &'static str);

impl Rejection {
    pub(super) fn response(&self) -> Vec<u8> {
        let Self(status, text) = self;
        let length = text.len() + 1;
        format!(
            "HTTP/1.1 {status}\r\nConnection: close\r\nSec-WebSocket-Version: 13\r\n\
             Content-Type: text/plain\r\nContent-Length: {length}\r\n\r\n{text}\n"
        )
        .into()
    }
}

/// An accepted WebSocket upgrade request, with the HTTP response to send.
pub(super) struct Upgrade {
    pub(super) request_size: usize,
    pub(super) response: Vec<u8>,
    /// Whether the request comes from a web page whose origin is neither loopback nor on the
    /// allowed list.
    pub(super) is_foreign_page: bool,
}

/// Parses the WebSocket upgrade request at the start of `bytes`, and builds the response. Returns
/// `None` if the request is incomplete.
pub(super) fn answer(
    bytes: &[u8],
    origins: &[Origin],
    admits_foreign_pages: bool,
) -> Result<Option<Upgrade>, Rejection> {
    let invalid =
        |_| Rejection(StatusCode::BAD_REQUEST, "this port serves MQTT, also by WebSocket");
    let Some((size, request)) = Request::try_parse(bytes).map_err(invalid)? else {
        if bytes.len() < REQUEST_BYTES_MAX {
            return Ok(None);
        }
        let status = StatusCode::REQUEST_HEADER_FIELDS_TOO_LARGE;
        return Err(Rejection(status, "the WebSocket request is too large"));
    };
    let mut response = create_response(&request).map_err(invalid)?;
    let values = |name| {
        request.headers().get_all(name).into_iter().map(|it| it.to_str().unwrap_or_default())
    };
    let is_foreign_page = !values(header::ORIGIN).all(|it| Origin::is_local_or_among(it, origins));
    if is_foreign_page && !admits_foreign_pages {
        let text = "the page's origin is not allowed: see --mqtt-origin";
        return Err(Rejection(StatusCode::FORBIDDEN, text));
    }
    let mut offered = values(header::SEC_WEBSOCKET_PROTOCOL).flat_map(|list| list.split(','));
    if !offered.any(|name| name.trim() == SUBPROTOCOL) {
        return Err(Rejection(StatusCode::BAD_REQUEST, "offer the WebSocket subprotocol mqtt"));
    }
    let chosen = HeaderValue::from_static(SUBPROTOCOL);
    response.headers_mut().insert(header::SEC_WEBSOCKET_PROTOCOL, chosen);
    let mut bytes = Vec::new();
    write_response(&mut bytes, &response).map_err(invalid)?;
    Ok(Some(Upgrade { request_size: size, response: bytes, is_foreign_page }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_websocket_upgrade_needs_an_allowed_origin_and_the_mqtt_subprotocol() {
        let status = |origin: &str, protocols: &str| {
            let request = format!(
                "GET / HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\
                 Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\
                 Origin: {origin}\r\nSec-WebSocket-Protocol: {protocols}\r\n\r\n"
            );
            let answer = answer(request.as_bytes(), &["https://a.example".parse().unwrap()], false);
            answer.map(|it| it.is_some()).map_err(|it| it.0.as_u16())
        };
        assert_eq!(status("http://localhost:3000", "chat, mqtt"), Ok(true));
        assert_eq!(status("https://a.example", "mqtt"), Ok(true));
        assert_eq!(status("https://a.example", "chat"), Err(400));
        assert_eq!(status("https://localhost.example", "mqtt"), Err(403));
        assert_eq!(status("null", "mqtt"), Err(403));
    }
}
