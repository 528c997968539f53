//! Three shore stations publish vessels as items. A page shows each station's view, filters it by
//! a condition, and cuts stations off. See docs/guides/demos.md.
//!
//! ```sh
//! cargo run --release -p spinglass --example harbour
//! ```

mod ais;
#[path = "../common/demo.rs"]
mod demo;
mod network;
mod page;
mod scenario;
mod stations;
mod tracks;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result};
use clap::Parser;

use self::stations::Harbour;

/// Time between two positions of a vessel.
const STEP: Duration = Duration::from_secs(1);

#[derive(Parser)]
#[command(about = "Three shore stations publish vessels as items")]
struct Options {
    #[command(flatten)]
    common: demo::Common,
    /// Replay the AIS positions of an NMEA 0183 log instead of generated tracks.
    #[arg(long, value_name = "FILE")]
    ais: Option<PathBuf>,
}

#[tokio::main]
async fn main() -> Result<()> {
    let Options { common, ais } = Options::parse();
    let tracks = match ais {
        Some(path) => ais::read(&path).with_context(|| format!("cannot replay {path:?}"))?,
        None => tracks::generate(),
    };
    let harbour = Arc::new(Harbour::start(tracks).await?);
    demo::serve(common.port, include_str!("page.html"), page::api(&harbour)).await?;
    if common.check {
        return demo::report(&scenario::run(&harbour, 60).await?);
    }
    loop {
        harbour.step().await?;
        tokio::time::sleep(STEP).await;
        harbour.verify().await?;
    }
}
