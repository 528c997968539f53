//! Scenarios: experiments in TOML files, each at full size and at a small one.

use serde::Deserialize;
use thiserror::Error;

use crate::experiment::adhoc::Adhoc;
use crate::experiment::astrolabe::Astrolabe;
use crate::experiment::bimodality::Bimodality;
use crate::experiment::buffers::Buffers;
use crate::experiment::detector::Detector;
use crate::experiment::fec::Fec;
use crate::experiment::figure1::Figure1;
use crate::experiment::figure2::Figure2;
use crate::experiment::figure3::Figure3;
use crate::experiment::micropartitions::Micropartitions;
use crate::experiment::ratings::Ratings;
use crate::experiment::scaling::Scaling;
use crate::experiment::troubles::Troubles;
use crate::experiment::{Experiment, SettingError};

/// Names and files of all built-in scenarios.
pub fn built_in() -> impl Iterator<Item = (&'static str, &'static str)> {
    BUILT_IN.into_iter()
}

const BUILT_IN: [(&str, &str); 13] = [
    ("figure1", include_str!("../scenarios/figure1.toml")),
    ("figure3", include_str!("../scenarios/figure3.toml")),
    ("micropartitions", include_str!("../scenarios/micropartitions.toml")),
    ("figure2", include_str!("../scenarios/figure2.toml")),
    ("fec", include_str!("../scenarios/fec.toml")),
    ("buffers", include_str!("../scenarios/buffers.toml")),
    ("bimodality", include_str!("../scenarios/bimodality.toml")),
    ("astrolabe", include_str!("../scenarios/astrolabe.toml")),
    ("detector", include_str!("../scenarios/detector.toml")),
    ("ratings", include_str!("../scenarios/ratings.toml")),
    ("scaling", include_str!("../scenarios/scaling.toml")),
    ("troubles", include_str!("../scenarios/troubles.toml")),
    ("adhoc", include_str!("../scenarios/adhoc.toml")),
];

/// Selects between the full version of an experiment and a small, quick one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Extent {
    /// The full experiment, which takes minutes.
    Full,
    /// A small version, which takes seconds.
    Small,
}

impl Extent {
    fn of<T>(self, full: T, small: T) -> T {
        match self {
            Self::Full => full,
            Self::Small => small,
        }
    }
}

/// Reasons why a text is not a valid scenario.
#[derive(Debug, Error)]
pub enum ScenarioError {
    /// The text can't be parsed.
    #[error("{0}")]
    Toml(#[from] toml::de::Error),
    /// A setting is invalid.
    #[error(transparent)]
    Setting(#[from] SettingError),
}

/// The contents of a scenario's TOML file: which experiment to run, and its settings at full and at
/// small size.
#[derive(Debug, Deserialize)]
#[serde(tag = "experiment", rename_all = "lowercase")]
enum Scenario {
    Figure1 { full: Figure1, small: Figure1 },
    Figure3 { full: Figure3, small: Figure3 },
    Micropartitions { full: Micropartitions, small: Micropartitions },
    Figure2 { full: Figure2, small: Figure2 },
    Fec { full: Fec, small: Fec },
    Buffers { full: Buffers, small: Buffers },
    Bimodality { full: Bimodality, small: Bimodality },
    Astrolabe { full: Astrolabe, small: Astrolabe },
    Detector { full: Detector, small: Detector },
    Ratings { full: Ratings, small: Ratings },
    Scaling { full: Scaling, small: Scaling },
    Troubles { full: Troubles, small: Troubles },
    Adhoc { full: Adhoc, small: Adhoc },
}

/// Parses a scenario's TOML, and returns its validated experiment at the size `extent`.
///
/// # Errors
/// Fails if the text is not TOML, names no experiment, or lacks, adds or misuses a setting.
pub fn parse(text: &str, extent: Extent) -> Result<Box<dyn Experiment>, ScenarioError> {
    let experiment: Box<dyn Experiment> = match toml::from_str(text)? {
        Scenario::Figure1 { full, small } => Box::new(extent.of(full, small)),
        Scenario::Figure3 { full, small } => Box::new(extent.of(full, small)),
        Scenario::Micropartitions { full, small } => Box::new(extent.of(full, small)),
        Scenario::Figure2 { full, small } => Box::new(extent.of(full, small)),
        Scenario::Fec { full, small } => Box::new(extent.of(full, small)),
        Scenario::Buffers { full, small } => Box::new(extent.of(full, small)),
        Scenario::Bimodality { full, small } => Box::new(extent.of(full, small)),
        Scenario::Astrolabe { full, small } => Box::new(extent.of(full, small)),
        Scenario::Detector { full, small } => Box::new(extent.of(full, small)),
        Scenario::Ratings { full, small } => Box::new(extent.of(full, small)),
        Scenario::Scaling { full, small } => Box::new(extent.of(full, small)),
        Scenario::Adhoc { full, small } => Box::new(extent.of(full, small)),
        Scenario::Troubles { full, small } => Box::new(extent.of(full, small)),
    };
    experiment.check()?;
    Ok(experiment)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_built_in_scenarios_parse_and_have_jobs() {
        for (name, text) in built_in() {
            for extent in [Extent::Full, Extent::Small] {
                let experiment = parse(text, extent).unwrap_or_else(|it| panic!("{name}: {it}"));
                assert!(!experiment.jobs().is_empty());
            }
        }
    }

    #[test]
    fn an_invalid_scenario_is_rejected_with_the_reason() {
        let bad = |text: &str| parse(text, Extent::Full).err().map(|error| error.to_string());
        assert!(bad("experiment = 'figure9'").unwrap().contains("figure9"));
        let text = BUILT_IN[0].1;
        assert!(bad(&text.replace("seeds", "sheds")).unwrap().contains("sheds"));
        let rate = bad(&text.replacen("rate = 200", "rate = 0", 1)).unwrap();
        assert_eq!(rate, "load.rate is 0: it must be from 1 to 10000");
        let seeds = bad(&text.replacen("seeds = [1, 2, 3]", "seeds = []", 1)).unwrap();
        assert_eq!(seeds, "seeds is empty: give at least one value");
    }
}
