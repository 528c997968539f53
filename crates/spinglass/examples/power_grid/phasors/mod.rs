//! Synchrophasors on the 39-bus system, with a page. See docs/guides/demos.md.
//!
//! ```text
//! replay --C37.118 by TCP--> a node per bus --topics--> a node per role --C37.118 by TCP--> tools
//! ```

mod c37;
mod case39;
#[path = "../../common/demo.rs"]
mod demo;
mod dynamics;
mod replay;
mod roles;
mod sensors;
mod server;
mod tally;

use std::sync::Arc;

use anyhow::Result;
use axum::routing::get;
use axum::{Json, Router};
use clap::Parser;

use self::replay::Replay;

/// Frames per second of each sensor.
const RATE: u32 = 30;
/// The share of datagrams that each node drops.
const LOSS: f64 = 0.05;

#[derive(Parser)]
#[command(bin_name = "power_grid --phasors", about = "Synchrophasors on the 39-bus system")]
struct Options {
    #[command(flatten)]
    common: demo::Common,
}

/// Runs the demo. The first argument is `--phasors`.
pub(crate) async fn run(arguments: &[String]) -> Result<()> {
    let Options { common } = Options::parse_from(arguments);
    let replay = Replay::start(roles::CONSUMERS, LOSS).await?;
    let tally = Arc::clone(&replay.tally);
    let state = get(move || async move { Json(tally.lock().await.to_json()) });
    let api = Router::new().route("/state", state);
    demo::serve(common.port, include_str!("page.html"), api).await?;
    loop {
        let result = demo::report(&replay.play(60).await?);
        if common.check {
            return result;
        }
    }
}

/// Runs a task in the background, and prints its error.
fn spawn(name: &'static str, task: impl Future<Output = Result<()>> + Send + 'static) {
    tokio::spawn(async move { task.await.inspect_err(|error| eprintln!("{name}: {error:#}")) });
}
