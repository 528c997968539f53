//! The options of `spinglass adhoc` that both programs parse.

use std::path::PathBuf;

use clap::{Args, ValueEnum, value_parser};
use spinglass::adhoc::Spread;

/// The value of `--spread`: which nodes of an ad hoc network forward a new message.
#[derive(Debug, Clone, Copy, ValueEnum)]
#[non_exhaustive]
pub enum Spreading {
    /// Every node repeats them
    Flood,
    /// Only nodes whose neighbours need it repeat them
    Relays,
    /// The nodes of one tree repeat them (MAODV)
    Tree,
}

impl From<Spreading> for Spread {
    fn from(spreading: Spreading) -> Self {
        match spreading {
            Spreading::Flood => Self::Flood,
            Spreading::Relays => Self::Relays,
            Spreading::Tree => Self::Tree,
        }
    }
}

/// Options of `adhoc demo`, which the laboratory's program runs.
#[derive(Debug, Args)]
pub struct Demo {
    /// Nodes; a third of them are members, and 40 share 200 by 200 metres
    #[arg(long, default_value_t = 40, value_parser = value_parser!(u16).range(4..=200))]
    pub nodes: u16,
    /// The radios' range in metres
    #[arg(long, default_value_t = 55, value_parser = value_parser!(u16).range(1..=150))]
    pub range: u16,
    /// The highest speed in metres a second
    #[arg(long, default_value_t = 10, value_parser = value_parser!(u16).range(..=100))]
    pub speed: u16,
    /// Simulated seconds in which one member sends
    #[arg(long, default_value_t = 120, value_parser = value_parser!(u32).range(1..=600))]
    pub seconds: u32,
    /// How new messages spread
    #[arg(long, value_enum, default_value = "relays")]
    spread: Spreading,
    /// The seed of the movements
    #[arg(long, default_value_t = 1)]
    pub seed: u64,
    /// Write the moving map as a web page, and do not draw it here
    #[arg(long, value_name = "FILE")]
    pub page: Option<PathBuf>,
}

impl Demo {
    /// Returns the dissemination strategy chosen by `--spread`: flooding, relays or a tree.
    #[must_use]
    pub fn spread(&self) -> Spread {
        self.spread.into()
    }
}
