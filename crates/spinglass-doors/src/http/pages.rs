//! The console: a page built into the program.

use axum::http::header;
use axum::response::{IntoResponse, Response};

const HTML: &str = include_str!("../console/index.html");
const STYLE: &str = include_str!("../console/console.css");
const SCRIPT: &str = include_str!("../console/console.js");
const WORKER: &str = include_str!("../console/console-worker.js");
/// The OpenAPI description of the HTTP API.
const OPENAPI: &str = include_str!("openapi.json");
/// The console's Content Security Policy, which allows only its own scripts and styles, and forbids
/// framing. The hash permits the inline script that redirects `/console` to `/console/` behind a
/// proxy, since the page's links are relative.
const POLICY: &str = "default-src 'none'; \
                      script-src 'self' 'sha256-aeYx85mVCNrXH5e4wvlGrh2WclmPOJlfFHEvtnE/2ls='; \
                      style-src 'self'; img-src data:; connect-src 'self'; \
                      frame-ancestors 'none'; \
                      base-uri 'none'; form-action 'none'";

pub(super) async fn page() -> Response {
    asset("text/html; charset=utf-8", HTML)
}

pub(super) async fn style() -> Response {
    asset("text/css; charset=utf-8", STYLE)
}

pub(super) async fn script() -> Response {
    asset("text/javascript; charset=utf-8", SCRIPT)
}

pub(super) async fn worker() -> Response {
    asset("text/javascript; charset=utf-8", WORKER)
}

pub(super) async fn openapi() -> Response {
    asset("application/json", OPENAPI)
}

fn asset(kind: &'static str, text: &'static str) -> Response {
    let headers = [
        (header::CONTENT_TYPE, kind),
        (header::CONTENT_SECURITY_POLICY, POLICY),
        (header::REFERRER_POLICY, "no-referrer"),
        // The program may be replaced by another version.
        (header::CACHE_CONTROL, "no-cache"),
    ];
    (headers, text).into_response()
}
