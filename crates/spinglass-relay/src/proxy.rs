//! The TCP connection to a relay, through an HTTP proxy if there is one (CONNECT, RFC 9110,
//! section 9.3.6).

use std::future::{Ready, ready};
use std::io;
use std::str::FromStr;
use std::task::{Context, Poll};

use hyper::Uri;
use hyper::header::HeaderValue;
use hyper_util::client::legacy::connect::proxy::Tunnel;
use hyper_util::client::proxy::matcher::Matcher;
use hyper_util::rt::TokioIo;
use tokio::net::TcpStream;
use tower_service::Service;

use crate::dial::dial;
use crate::error::RelayError;
use crate::url::{RelayUrl, host_and_port};

/// The port of a proxy whose URL names none.
const PROXY_PORT: u16 = 8080;

/// An HTTP proxy: `http://HOST:PORT`, or `http://USER:PASSWORD@HOST:PORT`. In the user and the
/// password `%40` stands for `@`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Proxy {
    host: String,
    port: u16,
    /// The header `Proxy-Authorization`, if the URL names a user. `Debug` hides it.
    authorization: Option<HeaderValue>,
}

impl FromStr for Proxy {
    type Err = RelayError;

    fn from_str(text: &str) -> Result<Self, RelayError> {
        // The error shows the URL without its password.
        let bad = || {
            let scheme = text.find("://").and_then(|end| text.get(..end + 3)).unwrap_or_default();
            let host = text.trim_start_matches(scheme).rsplit('@').next().unwrap_or_default();
            RelayError::Proxy(format!("{scheme}{host}"))
        };
        let any_relay = Uri::from_static("https://relay");
        let proxy =
            Matcher::builder().all(text).build_lossy().intercept(&any_relay).ok_or_else(bad)?;
        let address = proxy.uri().authority().filter(|_| proxy.uri().scheme_str() == Some("http"));
        let address = address.and_then(|it| host_and_port(it.as_str(), PROXY_PORT));
        let (host, port) = address.ok_or_else(bad)?;
        Ok(Self { host, port, authorization: proxy.basic_auth().cloned() })
    }
}

/// Hands a tunnel the connection to its proxy.
struct Connected(Option<TcpStream>);

impl Service<Uri> for Connected {
    type Response = TokioIo<TcpStream>;
    type Error = io::Error;
    type Future = Ready<io::Result<Self::Response>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, _: Uri) -> Self::Future {
        ready(self.0.take().map(TokioIo::new).ok_or_else(|| io::ErrorKind::NotConnected.into()))
    }
}

/// Connects to a relay.
///
/// # Errors
/// A text that says which host can't be reached, and why.
pub(crate) async fn reach(url: &RelayUrl, proxy: Option<&Proxy>) -> Result<TcpStream, String> {
    let Some(Proxy { host, port, authorization }) = proxy else {
        return dial(url.host(), url.port()).await.map_err(|error| error.to_string());
    };
    let stream = dial(host, *port).await;
    let stream = stream.map_err(|error| format!("the proxy {host}:{port}: {error}"))?;
    let mut tunnel = Tunnel::new(Uri::default(), Connected(Some(stream)));
    if let Some(authorization) = authorization {
        tunnel = tunnel.with_auth(authorization.clone());
    }
    let opened = tunnel.call(url.https().map_err(|error| error.to_string())?).await;
    opened.map(TokioIo::into_inner).map_err(|error| {
        format!(
            "the proxy {host}:{port} gives no connection ({error}): check that it allows CONNECT \
             to the relay, and give a password as http://USER:PASSWORD@{host}:{port}"
        )
    })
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
            assert_eq!(
                proxy.authorization.as_ref().map(|it| it.to_str().unwrap()),
                proof.as_deref(),
                "{text}"
            );
            assert!(!format!("{proxy:?}").contains("Basic"));
        }
        let bad = ["", "https://proxy", "socks5://a:secret@proxy:1", "a:secret@proxy:x"];
        for text in bad {
            let error = text.parse::<Proxy>().unwrap_err().to_string();
            assert!(!error.contains("secret"), "{error}");
        }
    }
}
