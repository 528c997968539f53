//! The request of an HTTP or HTTPS check.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;

use http_body_util::{BodyExt as _, Empty, Limited};
use hyper::body::{Bytes, Incoming};
use hyper::header::{HOST, HeaderName, HeaderValue, USER_AGENT};
use hyper::http::uri::Authority;
use hyper::{Method, Request, StatusCode, Uri};
use hyper_util::rt::TokioIo;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::task::JoinSet;

use super::check::Finding;
use super::probe::connect;
use super::tls;

const BODY_BYTES_MAX: usize = 4096;

/// Options of an HTTP or HTTPS check.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct HttpOptions {
    /// The HTTP method of the health check's request; `GET` by default.
    pub method: Option<String>,
    /// Request headers. `Host` is also the name that the certificate must have.
    pub headers: BTreeMap<String, String>,
    /// A PEM file of the CAs to trust, instead of the system's.
    pub ca: Option<PathBuf>,
    /// Whether to verify the certificate; true by default.
    pub verify: Option<bool>,
}

/// The target and request options of an HTTP or HTTPS health check.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HttpCheck {
    /// The resource to request: `/PATH` or `https:/PATH` at the service's own address, or a full
    /// URL.
    pub(crate) target: String,
    pub(crate) options: HttpOptions,
}

/// A response whose body has not been read.
pub(super) struct Response {
    inner: hyper::Response<Incoming>,
    _connection: JoinSet<hyper::Result<()>>,
}

impl Response {
    pub(super) fn status(&self) -> StatusCode {
        self.inner.status()
    }

    /// Reads the response body as text. Returns `None` unless the status is 2xx and the body fits
    /// in `BODY_BYTES_MAX`.
    pub(super) async fn text(self) -> Option<String> {
        self.status().is_success().then_some(())?;
        let body = Limited::new(self.inner.into_body(), BODY_BYTES_MAX).collect().await.ok()?;
        Some(String::from_utf8_lossy(&body.to_bytes()).into_owned())
    }
}

impl HttpCheck {
    pub(crate) fn new(target: impl Into<String>) -> Self {
        Self { target: target.into(), options: HttpOptions::default() }
    }

    pub(super) fn validate(&self) -> Result<(), String> {
        match self.options {
            HttpOptions { ca: None, verify: None, .. } => (),
            _ if !self.is_tls() => return Err("ca and verify need an https check".into()),
            HttpOptions { ca: Some(_), verify: Some(false), .. } => {
                return Err("give ca or verify = false, not both".into());
            }
            _ => (),
        }
        self.request(&self.uri()?, "localhost").map(drop)
    }

    fn is_tls(&self) -> bool {
        self.target.starts_with("https:")
    }

    fn uri(&self) -> Result<Uri, String> {
        let target = self.target.as_str();
        let is_url = target.starts_with("http://") || target.starts_with("https://");
        let text = target.strip_prefix("https:").filter(|_| !is_url).unwrap_or(target);
        let uri = text.parse().ok().filter(|_| is_url || text.starts_with('/'));
        uri.ok_or_else(|| format!("invalid path {text:?}: begin with a slash"))
    }

    fn request(&self, uri: &Uri, host: &str) -> Result<Request<Empty<Bytes>>, String> {
        let method = self.options.method.as_deref().unwrap_or("GET").to_ascii_uppercase();
        let method: Method =
            method.parse().map_err(|_| format!("invalid HTTP method {method:?}"))?;
        let request = Request::builder()
            .method(method)
            .header(HOST, host)
            .header(USER_AGENT, "spinglass-check");
        let request = request.uri(uri.path_and_query().map_or("/", |it| it.as_str()));
        let mut request = request.body(Empty::new()).map_err(|error| error.to_string())?;
        for (name, value) in &self.options.headers {
            let header = name.parse::<HeaderName>().ok().zip(value.parse::<HeaderValue>().ok());
            let (name, value) = header.ok_or_else(|| format!("invalid HTTP header {name:?}"))?;
            request.headers_mut().insert(name, value);
        }
        Ok(request)
    }

    /// Sends the health check's HTTP request to the host in its URL or, if it has only a path, to
    /// one of the service's addresses.
    pub(super) async fn send(&self, service: &[SocketAddr]) -> Result<Response, Finding> {
        let uri = self.uri().map_err(Finding::failing)?;
        let (host, addresses) = match (uri.authority(), service.first()) {
            (Some(authority), _) => self.resolve(authority).await?,
            (None, Some(address)) if self.is_tls() => (address.to_string(), service.to_vec()),
            (None, at) => {
                (format!("localhost:{}", at.map_or(0, SocketAddr::port)), service.to_vec())
            }
        };
        let request = self.request(&uri, &host).map_err(Finding::failing)?;
        let stream = connect(&addresses).await?;
        let response = if self.is_tls() {
            let host = Authority::try_from(request.headers()[HOST].as_bytes());
            let host = host.map_err(|_| Finding::failing("invalid Host header"))?;
            let stream = tls::connect(stream, bare(&host), &self.options).await;
            exchange(stream.map_err(Finding::failing)?, request).await
        } else {
            exchange(stream, request).await
        };
        response.map_err(|_| Finding::failing("no answer in HTTP"))
    }

    async fn resolve(&self, authority: &Authority) -> Result<(String, Vec<SocketAddr>), Finding> {
        let usual = if self.is_tls() { 443 } else { 80 };
        let (host, port) = (authority.host(), authority.port_u16().unwrap_or(usual));
        let found = tokio::net::lookup_host((bare(authority), port)).await;
        let found: Vec<_> = found.into_iter().flatten().collect();
        if found.is_empty() {
            return Err(Finding::failing(format!("{host} has no address")));
        }
        Ok((format!("{host}:{port}"), found))
    }
}

/// A host without the brackets of an IPv6 address.
fn bare(authority: &Authority) -> &str {
    authority.host().trim_matches(['[', ']'])
}

async fn exchange(
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    request: Request<Empty<Bytes>>,
) -> hyper::Result<Response> {
    let (mut sender, driver) = hyper::client::conn::http1::handshake(TokioIo::new(stream)).await?;
    let mut connection = JoinSet::new();
    connection.spawn(driver);
    Ok(Response { inner: sender.send_request(request).await?, _connection: connection })
}
