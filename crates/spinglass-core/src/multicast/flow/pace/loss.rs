//! The rate at which receivers can repair the loss that most of them report.

/// The percentage of members' per-round repair budget that steady packet loss may use.
const REPAIRS_PERCENT: u64 = 70;
/// The number of rounds over which the long-term packet loss rate is averaged.
const LONG_ROUNDS: u32 = 16;
const SHORT_ROUNDS: u32 = 4;

/// A slow and a fast moving average of the packet loss rate, scaled so that `255 * 256` is 100 %.
#[derive(Debug, Default)]
pub(super) struct Loss {
    long: u32,
    short: u32,
}

impl Loss {
    /// Updates both moving averages with a round's median packet loss, in 255ths.
    pub(super) fn on_round(&mut self, lost: u8) {
        let average = |mean: u32, rounds| (mean * (rounds - 1) + (u32::from(lost) << 8)) / rounds;
        self.short = average(self.short, SHORT_ROUNDS);
        self.long = average(self.long, LONG_ROUNDS).min(self.short);
    }

    /// The highest send rate whose long-term losses fit in a repair budget of `repair_bytes` per
    /// second.
    pub(super) fn ceiling(&self, repair_bytes: u64) -> u64 {
        repairable(repair_bytes, self.long)
    }

    /// Returns the highest send rate whose recent losses fit in a repair budget of `repair_bytes`
    /// per second. A sender does not speed up beyond it.
    pub(super) fn growth_limit(&self, repair_bytes: u64) -> u64 {
        repairable(repair_bytes, self.short)
    }
}

/// The highest send rate whose losses fit in `repair_bytes` per second. `lost` is the loss rate,
/// where `255 * 256` is 100 %.
pub(super) fn repairable(repair_bytes: u64, lost: u32) -> u64 {
    let bytes = u128::from(repair_bytes / 100 * REPAIRS_PERCENT) * (255 << 8);
    u64::try_from(bytes / u128::from(lost.max(1))).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_send_rate_is_capped_so_that_lost_packets_fit_the_retransmission_budget() {
        let mut loss = Loss::default();
        assert!(loss.ceiling(2_621_440) > 1 << 30);
        for _ in 0..200 {
            loss.on_round(51);
        }
        assert!((8959..8980).contains(&(loss.ceiling(2_621_440) >> 10)), "at 20 %");
    }
}
