//! Parts that the live demos share: options, the page's server, and checks.

use std::net::Ipv4Addr;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use axum::Router;
use axum::response::Html;
use axum::routing::get;
use serde::Serialize;
use tokio::net::TcpListener;
use tokio::time::{Instant, sleep, timeout};

/// The maximum time that a demo waits for any condition before it fails.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(60);

#[derive(clap::Args)]
pub(crate) struct Common {
    /// The port of the demo's web page on 127.0.0.1; 0 picks a free one.
    #[arg(long, default_value_t = 0)]
    pub(crate) port: u16,
    /// Run the scenario once, and exit with its result.
    #[arg(long)]
    pub(crate) check: bool,
}

/// Serves a page and its API on loopback, in the background.
pub(crate) async fn serve(port: u16, page: &'static str, api: Router) -> Result<()> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port)).await;
    let listener = listener.with_context(|| format!("cannot listen on port {port}"))?;
    println!("open http://{}/", listener.local_addr()?);
    tokio::spawn(axum::serve(listener, api.route("/", get(Html(page)))).into_future());
    Ok(())
}

/// Polls a condition until it holds, and returns how long that took.
pub(crate) async fn wait_until(
    what: &str,
    mut holds: impl AsyncFnMut() -> Result<bool>,
) -> Result<Duration> {
    let started = Instant::now();
    let poll = async {
        while !holds().await? {
            sleep(Duration::from_millis(100)).await;
        }
        Ok(started.elapsed())
    };
    timeout(TIMEOUT, poll).await.with_context(|| format!("timed out waiting until {what}"))?
}

/// The pass or fail result of one check in a demo scenario, with its description.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct Check {
    pub(crate) passed: bool,
    /// Whether the result depends on the machine's speed. Tests do not assert these.
    pub(crate) is_timed: bool,
    text: String,
}

impl Check {
    pub(crate) fn exact(passed: bool, text: String) -> Self {
        Self { passed, is_timed: false, text }
    }

    pub(crate) fn timed(passed: bool, text: String) -> Self {
        Self { passed, is_timed: true, text }
    }
}

/// Prints the checks, and fails unless all have passed.
pub(crate) fn report(checks: &[Check]) -> Result<()> {
    for check in checks {
        println!("{:6} {}", if check.passed { "ok" } else { "FAILED" }, check.text);
    }
    ensure!(checks.iter().all(|check| check.passed), "a check has failed");
    Ok(())
}
