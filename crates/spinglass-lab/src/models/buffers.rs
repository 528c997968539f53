//! Members that hold a message for long are chosen by their hashes (Ozkasap, van Renesse, Birman,
//! Xiao, NGC 1999).

use spinglass_core::Prng;

/// The probability that no member holds a message, if each holds it independently with probability
/// `bufferers / members`: near e^-bufferers.
#[must_use]
pub fn nobody(members: usize, bufferers: f64) -> f64 {
    (1.0 - (bufferers / members as f64).min(1.0)).powf(members as f64)
}

/// Estimates the probability that no member holds a message, by sampling `messages` messages.
#[must_use]
pub(crate) fn nobody_counted(members: usize, bufferers: f64, messages: u64, seed: u64) -> f64 {
    let mut rng = Prng::new(seed).fork("bufferers");
    let keeps_ppb = (bufferers / members as f64 * 1e9) as u64;
    let is_kept = |rng: &mut Prng| (0..members).any(|_| rng.below(1_000_000_000) < keeps_ppb);
    let lost = (0..messages).filter(|_| !is_kept(&mut rng)).count();
    lost as f64 / messages as f64
}

/// The probability that no copy of a message survives when the fraction `gone` of members fail:
/// first if each buffers it independently, then if exactly the `bufferers` highest hashes do.
#[must_use]
pub(crate) fn nobody_left(members: usize, bufferers: u32, gone: f64) -> (f64, f64) {
    let stay = f64::from(bufferers) * (1.0 - gone);
    (nobody(members, stay), gone.powi(bufferers as i32))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_probability_that_no_member_buffers_a_message_matches_the_paper() {
        let near = |value: f64, wanted: f64| (value / wanted - 1.0).abs() < 0.03;
        assert!(near(nobody(100, 6.0), 2.1e-3) && near(nobody(100, 10.0), 2.7e-5));
        assert!(near(nobody(1_000_000, 6.0), 2.5e-3) && near(nobody(1_000_000, 3.0), 5.0e-2));
    }

    #[test]
    fn the_sampled_probability_that_no_member_buffers_a_message_matches_the_formula() {
        let (computed, counted) = (nobody(200, 3.0), nobody_counted(200, 3.0, 20_000, 1));
        assert!((computed - counted).abs() < 0.006, "{computed} {counted}");
    }
}
