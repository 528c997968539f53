//! The environment variables that size the seeded tests: `SWEEP=full` runs each test's full sweep
//! instead of its sample, and `SEEDS` overrides the seeds of both.

use std::ops::Range;

/// Returns the random seeds of a test that is too long to run in full after each change: those in
/// `SEEDS`, or else `full` under `SWEEP=full`, or else `sample`.
///
/// # Panics
/// As [`chosen_seeds`] and [`sample_or_full`].
#[must_use]
pub fn sweep(sample: Range<u64>, full: Range<u64>) -> Range<u64> {
    seeds(sample_or_full(sample, full))
}

/// Returns `full` under `SWEEP=full`, and otherwise `sample`. It sizes what is not a range of
/// seeds, such as a number of cases or a model checker's bound.
///
/// # Panics
/// `SWEEP` has another value, which would otherwise shorten the nightly run unnoticed.
#[must_use]
pub fn sample_or_full<T>(sample: T, full: T) -> T {
    match std::env::var_os("SWEEP") {
        None => sample,
        Some(text) if text == "full" => full,
        Some(text) => panic!("SWEEP is {text:?}: set it to \"full\", or unset it"),
    }
}

/// Returns the random seeds for a test: those in the environment variable `SEEDS`, or else
/// `default`.
///
/// # Panics
/// As [`chosen_seeds`].
#[must_use]
pub fn seeds(default: Range<u64>) -> Range<u64> {
    chosen_seeds().unwrap_or(default)
}

/// Parses the random seeds in the environment variable `SEEDS`, if set: one seed (`17`) or a range
/// (`0..1000`).
///
/// # Panics
/// The variable has another form, or the range is empty.
#[must_use]
pub fn chosen_seeds() -> Option<Range<u64>> {
    let text = std::env::var_os("SEEDS")?;
    let seeds = text.to_str().and_then(parse);
    assert!(seeds.is_some(), "SEEDS is {text:?}: give one seed, as 17, or a range, as 0..1000");
    seeds
}

fn parse(text: &str) -> Option<Range<u64>> {
    let seeds = match text.split_once("..") {
        Some((first, end)) => first.parse().ok()?..end.parse().ok()?,
        None => {
            let seed: u64 = text.parse().ok()?;
            seed..seed.checked_add(1)?
        }
    };
    (!seeds.is_empty()).then_some(seeds)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn seed_parsing_accepts_a_number_or_a_range_and_rejects_an_empty_range() {
        assert_eq!([parse("17"), parse("5..1000")], [Some(17..18), Some(5..1000)]);
        for text in ["", "5..5", "9..2", "..9", "1..=9", "-1", "x", "18446744073709551615"] {
            assert_eq!(parse(text), None, "{text}");
        }
    }
}
