//! Fault injection, for demonstrations and tests.

use spinglass_core::Prng;

use crate::error::StartError;

const PPM: f64 = 1e6;

/// Drops received datagrams, each independently of all others.
///
/// It runs after offloaded segments are split: a firewall that drops at random drops whole runs of
/// up to 64 datagrams at once, which is another kind of loss.
#[derive(Debug)]
pub struct Dropper {
    loss_ppm: u32,
    rng: Prng,
}

impl Dropper {
    /// Creates a fault injector that drops each datagram with this probability, from 0 to 1.
    ///
    /// # Errors
    /// The probability is not between 0 and 1.
    pub fn new(probability: f64, seed: u64) -> Result<Self, StartError> {
        if !(0.0..=1.0).contains(&probability) {
            return Err(StartError::DropProbability(probability));
        }
        // The check above keeps the value in range.
        Ok(Self { loss_ppm: (probability * PPM).round() as u32, rng: Prng::new(seed) })
    }

    /// Randomly decides whether fault injection drops the next received datagram.
    pub(crate) fn drops(&mut self) -> bool {
        self.rng.chance_ppm(self.loss_ppm)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn injected_packet_loss_matches_the_configured_probability() {
        let mut dropper = Dropper::new(0.2, 7).unwrap();
        let dropped = (0..100_000).filter(|_| dropper.drops()).count();
        assert!((19_000..21_000).contains(&dropped), "{dropped}");
        assert!((0..1000).all(|_| !Dropper::new(0.0, 1).unwrap().drops()));
        assert!((0..1000).all(|_| Dropper::new(1.0, 1).unwrap().drops()));
        assert!(Dropper::new(1.01, 1).is_err() && Dropper::new(f64::NAN, 1).is_err());
    }
}
