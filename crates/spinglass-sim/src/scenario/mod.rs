//! Experiments. Each is a function from parameters to a report with its seeds and sample sizes.
//!
//! `spinglass lab NAME` runs them; docs/lab/research.md has their results. Long ones report
//! their progress, from 0 to 1, through `progress`.

pub mod analysis;
pub mod bimodality;
pub mod churn;
pub mod flat;
pub mod flood;
pub mod insiders;
pub mod loss;
pub mod pace;
pub mod partition;
pub mod perturb;
pub mod rotation;
pub mod rounds;
pub mod shares;
pub mod speed;
pub mod storm;
pub mod suspicion;
pub mod unstable;
pub mod wan;

use serde::Serialize;

/// Mean and spread of samples.
#[derive(Debug, Clone, Copy, PartialEq, Serialize)]
pub struct Summary {
    /// Number of samples.
    pub samples: usize,
    /// The mean of the samples.
    pub mean: f64,
    /// The smallest sample, or 0 if there are none.
    pub min: f64,
    /// The largest sample, or 0 if there are none.
    pub max: f64,
    /// The coefficient of variation: the standard deviation divided by the mean, or 0 if the mean
    /// is 0.
    pub variation: f64,
}

impl Summary {
    /// Summarises samples; all fields are 0 without samples.
    #[must_use]
    pub fn of(samples: &[f64]) -> Self {
        let count = samples.len().max(1) as f64;
        let mean = samples.iter().sum::<f64>() / count;
        let squares = samples.iter().map(|sample| (sample - mean).powi(2)).sum::<f64>();
        let deviation = (squares / count).sqrt();
        let least = samples.iter().copied().fold(f64::INFINITY, f64::min);
        Self {
            samples: samples.len(),
            mean,
            min: if least.is_finite() { least } else { 0.0 },
            max: samples.iter().copied().fold(0.0, f64::max),
            variation: if mean == 0.0 { 0.0 } else { deviation / mean },
        }
    }
}

/// Returns the coefficient of variation of the differences between consecutive sorted numbers.
fn variation(numbers: &[u64]) -> f64 {
    let mut sorted = numbers.to_vec();
    sorted.sort_unstable();
    let gaps: Vec<f64> = sorted.windows(2).map(|pair| (pair[1] - pair[0]) as f64).collect();
    Summary::of(&gaps).variation
}

/// The quantile `share` of the samples, which it sorts; 0 without samples.
pub fn quantile(samples: &mut [f64], share: f64) -> f64 {
    samples.sort_by(f64::total_cmp);
    let position = (samples.len() as f64 * share).ceil() as usize;
    samples.get(position.clamp(1, samples.len().max(1)) - 1).copied().unwrap_or(0.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn summaries_and_quantiles_match_known_values() {
        let summary = Summary::of(&[2.0, 4.0, 4.0, 4.0, 5.0, 5.0, 7.0, 9.0]);
        assert_eq!((summary.mean, summary.min, summary.max), (5.0, 2.0, 9.0));
        assert!((summary.variation - 0.4).abs() < 1e-12);
        assert_eq!(quantile(&mut [3.0, 1.0, 2.0, 4.0], 0.5), 2.0);
        assert_eq!(quantile(&mut [3.0, 1.0, 2.0, 4.0], 0.99), 4.0);
        assert_eq!(quantile(&mut [], 0.5), 0.0);
    }
}
