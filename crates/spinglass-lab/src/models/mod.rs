//! The papers' closed forms and recurrences, each with a Monte Carlo run of the process that it
//! describes.
//!
//! `spinglass_core::plan` has the recurrences of bimodal multicast, and sizes buffers with them.

pub mod buffers;
pub mod detection;
pub mod parity;
pub mod ratings;
pub mod spread;
pub mod zones;

/// `ln(n!)` for all n up to `most`.
fn log_factorials(most: u64) -> Vec<f64> {
    let mut logs = vec![0.0];
    let mut sum = 0.0;
    for number in 1..=most {
        sum += (number as f64).ln();
        logs.push(sum);
    }
    logs
}

/// The probability of `hits` successes in `trials` trials.
fn binomial(trials: u64, hits: u64, probability: f64, logs: &[f64]) -> f64 {
    let ways = logs[trials as usize] - logs[hits as usize] - logs[(trials - hits) as usize];
    let power = |count: u64, base: f64| if count == 0 { 0.0 } else { count as f64 * base };
    (ways + power(hits, probability.ln()) + power(trials - hits, (-probability).ln_1p())).exp()
}
