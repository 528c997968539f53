//! The check of callers. A request must name a host of loopback, or a proxy that the operator has
//! configured. Of all web pages, only the server's own may send requests.
//!
//! A page on the internet can make its own name resolve to 127.0.0.1, and then read the answers of
//! any server there: `Host` shows the foreign name. A page can also send requests across origins
//! without reading the answers: `Origin` shows its origin. And it can load an answer as a script,
//! a style or an image, without an `Origin`: `Sec-Fetch-Site` shows that, and [`restrict_use`]
//! covers browsers that do not send it.

use std::fmt;
use std::net::IpAddr;
use std::str::FromStr;

use axum::extract::{Request, State};
use axum::http::uri::{PathAndQuery, Uri};
use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};

use super::problem::Problem;

/// The `Sec-Fetch-Site` header, in which a browser states how the requesting page's origin relates
/// to this server.
const FETCH_SITE: HeaderName = HeaderName::from_static("sec-fetch-site");
const RESOURCE_POLICY: HeaderName = HeaderName::from_static("cross-origin-resource-policy");
/// The URL paths of static files. They contain no fleet data, so other sites may link to them.
const STATIC_PATHS: [&str; 4] = ["/", "/console.css", "/console.js", "/openapi.json"];

/// The address where a proxy serves the console, such as `https://fleet.example.org`, with a path
/// if the console is not at the top.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Origin {
    /// The origin, as browsers write it in `Origin`.
    text: String,
    /// The host name, without a port.
    name: String,
    /// The console's path, without a slash at its end.
    path: String,
}

impl Origin {
    /// Whether the value of an `Origin` header names loopback or one of `allowed`.
    pub(crate) fn is_local_or_among(header: &str, allowed: &[Self]) -> bool {
        header.split_once("://").is_some_and(|(_, host)| is_loopback(host))
            || allowed.iter().any(|origin| origin.text.eq_ignore_ascii_case(header))
    }
}

/// The error returned when a string is not a valid `http://` or `https://` origin.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("invalid origin {0:?}: use https://HOST or https://HOST:PORT, as a browser shows it")]
pub struct InvalidOrigin(String);

impl FromStr for Origin {
    type Err = InvalidOrigin;

    fn from_str(text: &str) -> Result<Self, InvalidOrigin> {
        let no = || InvalidOrigin(text.to_owned());
        let uri: Uri = text.parse().map_err(|_| no())?;
        let (Some(scheme), Some(authority)) = (uri.scheme_str(), uri.authority()) else {
            return Err(no());
        };
        let usual = match scheme {
            "http" => 80,
            "https" => 443,
            _ => return Err(no()),
        };
        let name = authority.host().to_ascii_lowercase();
        let has_bad_port = authority.port().is_some() && authority.port_u16().is_none();
        if name.is_empty() || authority.as_str().contains('@') || has_bad_port {
            return Err(no());
        }
        // Browsers leave out the default port.
        let port = authority.port_u16().filter(|port| *port != usual);
        let port = port.map(|port| format!(":{port}")).unwrap_or_default();
        let path = uri.path().trim_end_matches('/').to_owned();
        Ok(Self { text: format!("{scheme}://{name}{port}"), name, path })
    }
}

impl fmt::Display for Origin {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}{}", self.text, self.path)
    }
}

/// Rejects HTTP requests whose `Host` header names an unknown host, or that come from another
/// origin's web page.
pub(super) async fn only_known_callers(
    State(proxied): State<std::sync::Arc<[Origin]>>,
    request: Request,
    next: Next,
) -> Response {
    match check(request.uri().path(), request.headers(), &proxied) {
        Ok(()) => next.run(request).await,
        Err(detail) => Problem::new(StatusCode::FORBIDDEN, detail).into_response(),
    }
}

/// Keeps browsers from using a response as a script, a style or an image of another origin's page.
pub(super) fn restrict_use(headers: &mut HeaderMap) {
    headers.insert(header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    headers.insert(RESOURCE_POLICY, HeaderValue::from_static("same-origin"));
}

fn check(path: &str, headers: &HeaderMap, proxied: &[Origin]) -> Result<(), String> {
    let text = |name| headers.get(name).and_then(|value| value.to_str().ok());
    let host = text(header::HOST).unwrap_or_default();
    let is_proxied = proxied.iter().any(|origin| name_of(host).eq_ignore_ascii_case(&origin.name));
    if !is_loopback(host) && !is_proxied {
        return Err("call it 127.0.0.1, [::1] or localhost; if a proxy shows it under another \
                    name, start the agent with --http-origin https://NAME"
            .into());
    }
    let Some(origin) = headers.get(header::ORIGIN) else {
        let is_foreign = matches!(text(FETCH_SITE), Some("cross-site" | "same-site"));
        if is_foreign && !STATIC_PATHS.contains(&path) {
            return Err("pages of other origins may neither load nor link to this address: open \
                        the console at /, or enter the address in the browser"
                .into());
        }
        return Ok(());
    };
    let origin = origin.to_str().unwrap_or("null");
    let is_own =
        is_loopback(host) && origin.split_once("://").is_some_and(|(_, name)| name == host);
    if is_own || proxied.iter().any(|it| it.text.eq_ignore_ascii_case(origin)) {
        return Ok(());
    }
    Err("pages of other origins have nothing to do here; if a proxy shows the console, start the \
         agent with --http-origin and the origin that the browser shows"
        .into())
}

/// Strips the port, if any, from a `host:port` string.
fn name_of(host: &str) -> &str {
    match host.rsplit_once(':') {
        Some((name, port)) if port.bytes().all(|byte| byte.is_ascii_digit()) => name,
        _ => host,
    }
}

fn is_loopback(host: &str) -> bool {
    let name = name_of(host);
    let bare = name.trim_start_matches('[').trim_end_matches(']');
    name.eq_ignore_ascii_case("localhost")
        || bare.parse().is_ok_and(|address: IpAddr| address.is_loopback())
}

/// Strips a reverse proxy's path prefix and extra leading slashes from a request URI. Returns
/// `None` if there is nothing to strip.
pub(super) fn own_address(uri: &Uri, proxied: &[Origin]) -> Option<Uri> {
    let path = uri.path();
    let below = |origin: &Origin| {
        let rest = path.strip_prefix(&origin.path).filter(|_| !origin.path.is_empty())?;
        (rest.is_empty() || rest.starts_with('/')).then_some(rest)
    };
    let rest = proxied.iter().find_map(below).unwrap_or(path);
    let plain = format!("/{}", rest.trim_start_matches('/'));
    if plain == path {
        return None;
    }
    let query = uri.query().map(|query| format!("?{query}")).unwrap_or_default();
    let mut parts = uri.clone().into_parts();
    parts.path_and_query = PathAndQuery::try_from(format!("{plain}{query}")).ok();
    Uri::from_parts(parts).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn origins(texts: &[&str]) -> Vec<Origin> {
        texts.iter().map(|text| text.parse().unwrap()).collect()
    }

    #[test]
    fn loopback_names_are_recognized() {
        let here = ["127.0.0.1", "127.0.0.1:7780", "localhost:7780", "LOCALHOST", "[::1]:7780"];
        assert!(here.into_iter().all(is_loopback));
        let others = ["example.org", "example.org:7780", "10.0.0.1:7780", "127.0.0.1.example", ""];
        assert!(!others.into_iter().any(is_loopback));
    }

    #[test]
    fn origins_are_normalized_like_a_browsers_origin_header_and_invalid_ones_rejected() {
        for (text, shown) in [
            ("https://fleet.example.org", "https://fleet.example.org"),
            ("https://Fleet.example.org:443/", "https://fleet.example.org"),
            ("http://10.0.0.1:8080/spin/", "http://10.0.0.1:8080/spin"),
            ("https://[fd00::1]:8443", "https://[fd00::1]:8443"),
        ] {
            assert_eq!(text.parse::<Origin>().unwrap().to_string(), shown);
        }
        for text in ["", "fleet.example.org", "ftp://a", "https://", "https://u@a", "*", "null"] {
            assert_eq!(text.parse::<Origin>(), Err(InvalidOrigin(text.into())), "{text}");
        }
    }

    #[test]
    fn loopback_and_proxied_origins_are_accepted() {
        let proxied = origins(&["https://fleet.example.org"]);
        for (host, origin, without, with) in [
            ("127.0.0.1:7780", None, true, true),
            ("127.0.0.1:7780", Some("http://127.0.0.1:7780"), true, true),
            ("127.0.0.1:7780", Some("http://127.0.0.1:80"), false, false),
            ("127.0.0.1:7780", Some("null"), false, false),
            ("127.0.0.1:7780", Some("https://evil.example"), false, false),
            // Proxies that keep the host name, and one that does not.
            ("fleet.example.org", None, false, true),
            ("fleet.example.org:443", Some("https://fleet.example.org"), false, true),
            ("127.0.0.1:7780", Some("https://fleet.example.org"), false, true),
            ("fleet.example.org", Some("http://fleet.example.org"), false, false),
            ("fleet.example.org", Some("https://evil.example"), false, false),
            ("evil.example", None, false, false),
        ] {
            let mut headers = HeaderMap::new();
            headers.insert(header::HOST, host.parse().unwrap());
            origin.map(|origin| headers.insert(header::ORIGIN, origin.parse().unwrap()));
            let allowed = [&[][..], &proxied].map(|it| check("/", &headers, it).is_ok());
            assert_eq!(allowed, [without, with], "{host} {origin:?}");
        }
    }

    #[test]
    fn cross_site_requests_reach_only_the_console_page_unless_their_origin_is_allowed() {
        let proxied = origins(&["https://fleet.example.org"]);
        for (path, site, origin, is_allowed) in [
            ("/v1/kv/a", "cross-site", None, false),
            ("/v1/kv/a", "same-site", None, false),
            ("/metrics", "cross-site", None, false),
            ("/v1/kv/a", "cross-site", Some("https://evil.example"), false),
            ("/v1/kv/a", "cross-site", Some("https://fleet.example.org"), true),
            ("/v1/kv/a", "same-origin", None, true),
            ("/v1/kv/a", "none", None, true),
            ("/", "cross-site", None, true),
        ] {
            let mut headers = HeaderMap::new();
            headers.insert(header::HOST, "127.0.0.1:7780".parse().unwrap());
            headers.insert(FETCH_SITE, site.parse().unwrap());
            origin.map(|origin| headers.insert(header::ORIGIN, origin.parse().unwrap()));
            assert_eq!(check(path, &headers, &proxied).is_ok(), is_allowed, "{path} {site}");
        }
    }

    #[test]
    fn the_path_prefix_of_a_reverse_proxy_is_stripped() {
        let proxied = origins(&["https://fleet.example.org/spin/"]);
        for (asked, means) in [
            ("/", None),
            ("/v1/zones/", None),
            ("/spin", Some("/")),
            ("/spin/v1/query?sql=a//b", Some("/v1/query?sql=a//b")),
            ("//console.css", Some("/console.css")),
            ("/spinning", None),
        ] {
            let uri: Uri = asked.parse().unwrap();
            let own = own_address(&uri, &proxied).map(|uri| uri.to_string());
            assert_eq!(own.as_deref(), means, "{asked}");
        }
    }
}
