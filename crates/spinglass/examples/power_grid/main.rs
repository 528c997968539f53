//! The paper's power grid: producers follow the load of their contracts, relays take a share of the
//! readings around them, and the market a small share of all. Then a storm brings fifty times as
//! many readings.
//!
//! ```sh
//! cargo run --release -p spinglass --example power_grid                       # on loopback
//! cargo run --release -p spinglass --example power_grid -- --simulate 10000   # in virtual time
//! cargo run --release -p spinglass --example power_grid -- --phasors          # C37.118, a page
//! ```

mod live;
mod model;
mod phasors;
mod simulated;

use std::error::Error;

/// A `Result` with a boxed error, used throughout this example.
type Outcome<T = ()> = Result<T, Box<dyn Error + Send + Sync>>;

/// The durations in seconds of the demo's three phases: calm, storm, calm.
const PHASES: [u32; 3] = [6, 6, 6];

#[tokio::main]
async fn main() -> Outcome {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    match &arguments.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        [] => live::run(PHASES).await.map(|seen| print!("{seen}")),
        ["--simulate", members] if members.parse::<usize>().is_ok() => {
            simulated::run(members.parse()?, PHASES).map(|seen| print!("{seen}"))
        }
        ["--phasors", ..] => Ok(phasors::run(&arguments).await?),
        _ => Err("usage: power_grid [--phasors | --simulate MEMBERS (at least 128)]".into()),
    }
}
