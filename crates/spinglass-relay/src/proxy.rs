//! The TCP connection to a relay, through an HTTP proxy if there is one (CONNECT, RFC 9110,
//! section 9.3.6).

use std::fmt;
use std::str::FromStr;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use zeroize::Zeroizing;

use crate::dial::dial;
use crate::error::RelayError;
use crate::url::{RelayUrl, host_and_port};

/// The port of a proxy whose URL names none.
const PROXY_PORT: u16 = 8080;
/// The most bytes of a proxy's answer, up to its empty line.
const ANSWER_BYTES_MAX: usize = 8192;

/// An HTTP proxy: `http://HOST:PORT`, or `http://USER:PASSWORD@HOST:PORT`. In the user and the
/// password `%40` stands for `@`.
#[derive(Clone, PartialEq, Eq)]
pub struct Proxy {
    host: String,
    port: u16,
    /// The value of the `Proxy-Authorization` header, if the URL names a user.
    authorization: Option<Zeroizing<String>>,
}

impl fmt::Debug for Proxy {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { host, port, .. } = self;
        formatter
            .debug_struct("Proxy")
            .field("host", host)
            .field("port", port)
            .finish_non_exhaustive()
    }
}

impl FromStr for Proxy {
    type Err = RelayError;

    fn from_str(text: &str) -> Result<Self, RelayError> {
        let (scheme, rest) = text.split_once("://").unwrap_or(("http", text));
        let (user, address) = rest.rsplit_once('@').map_or((None, rest), |(it, at)| (Some(it), at));
        // The error shows the URL without its password.
        let bad = || RelayError::Proxy(format!("{scheme}://{address}"));
        if !scheme.eq_ignore_ascii_case("http") {
            return Err(bad());
        }
        let (host, port) = host_and_port(address, PROXY_PORT).ok_or_else(bad)?;
        let authorization = user.map(|user| basic(user).ok_or_else(bad)).transpose()?;
        Ok(Self { host, port, authorization })
    }
}

/// Encodes a URL's `USER:PASSWORD` for HTTP's Basic scheme [RFC 7617]. `None` if it is malformed or
/// contains control characters.
fn basic(user: &str) -> Option<Zeroizing<String>> {
    let user = percent_decoded(user)?;
    let user =
        if user.contains(&b':') { user } else { Zeroizing::new([&user, &b":"[..]].concat()) };
    let is_control = |byte: &u8| byte.is_ascii_control();
    (!user.iter().any(is_control))
        .then(|| Zeroizing::new(format!("Basic {}", STANDARD.encode(&user))))
}

fn percent_decoded(text: &str) -> Option<Zeroizing<Vec<u8>>> {
    let mut decoded = Zeroizing::new(Vec::with_capacity(text.len()));
    let mut bytes = text.bytes();
    while let Some(byte) = bytes.next() {
        let mut digit = || char::from(bytes.next()?).to_digit(16);
        let byte = if byte == b'%' { u8::try_from(16 * digit()? + digit()?).ok()? } else { byte };
        decoded.push(byte);
    }
    Some(decoded)
}

/// Connects to a relay.
///
/// # Errors
/// A text that says which host can't be reached, and why.
pub(crate) async fn reach(url: &RelayUrl, proxy: Option<&Proxy>) -> Result<TcpStream, String> {
    let Some(Proxy { host, port, authorization }) = proxy else {
        return dial(url.host(), url.port()).await.map_err(|error| error.to_string());
    };
    let failed = |error: std::io::Error| format!("the proxy {host}:{port}: {error}");
    let mut stream = dial(host, *port).await.map_err(failed)?;
    let authority = url.authority();
    let proof = authorization.as_deref().map(|it| format!("Proxy-Authorization: {it}\r\n"));
    let proof = Zeroizing::new(proof.unwrap_or_default());
    let request =
        format!("CONNECT {authority} HTTP/1.1\r\nHost: {authority}\r\n{}\r\n", proof.as_str());
    let request = Zeroizing::new(request);
    stream.write_all(request.as_bytes()).await.map_err(failed)?;
    let mut answer = Vec::new();
    // Reads byte by byte: all bytes after the empty line come from the relay.
    while !answer.ends_with(b"\r\n\r\n") {
        if answer.len() >= ANSWER_BYTES_MAX {
            return Err(format!("the proxy {host}:{port} sends too long an answer"));
        }
        answer.push(stream.read_u8().await.map_err(failed)?);
    }
    let text = String::from_utf8_lossy(&answer);
    let first = text.lines().next().unwrap_or_default();
    let mut words = first.split(' ');
    let is_http = words.next().is_some_and(|word| word.starts_with("HTTP/1."));
    match words.next().filter(|_| is_http) {
        Some(status) if status.starts_with('2') => Ok(stream),
        Some("407") => Err(format!(
            "the proxy {host}:{port} asks for another password: say \
             http://USER:PASSWORD@{host}:{port}"
        )),
        _ => Err(format!("the proxy {host}:{port} says {first:?}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn proxy_urls_parse_with_their_credentials() {
        for (text, host, port, proof) in [
            ("proxy", "proxy", 8080, None),
            ("HTTP://proxy:3128/", "proxy", 3128, None),
            ("http://[fd00::1]:3128", "fd00::1", 3128, None),
            // RFC 7617's own example.
            (
                "http://Aladdin:open%20sesame@proxy",
                "proxy",
                8080,
                Some("QWxhZGRpbjpvcGVuIHNlc2FtZQ=="),
            ),
            ("a:b%40c:@proxy:1", "proxy", 1, Some("YTpiQGM6")),
            ("http://me@proxy", "proxy", 8080, Some("bWU6")),
        ] {
            let proxy: Proxy = text.parse().unwrap();
            assert_eq!((proxy.host.as_str(), proxy.port), (host, port), "{text}");
            let proof = proof.map(|proof| format!("Basic {proof}"));
            assert_eq!(proxy.authorization.as_deref().map(|it| &**it), proof.as_deref(), "{text}");
        }
        let bad = ["", "https://proxy", "socks5://a:secret@proxy:1", "a:secret%0D@proxy", "a:%4@b"];
        for text in bad {
            let error = text.parse::<Proxy>().unwrap_err().to_string();
            assert!(!error.contains("secret"), "{error}");
        }
    }
}
