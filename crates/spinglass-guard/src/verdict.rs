//! The decision to ban an address, as a pure function of its failures. Times are milliseconds.

use std::collections::BTreeMap;

/// The highest allowed value of a rule's `failures` setting, the number of failed logins that
/// triggers a ban.
pub(crate) const FAILURES_MAX: usize = 100;

#[derive(Debug, Clone, Copy)]
pub(crate) struct Threshold {
    pub(crate) failures: usize,
    pub(crate) machines: usize,
    pub(crate) within_ms: u64,
    pub(crate) ban_ms: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Ban {
    pub(crate) until_ms: u64,
    pub(crate) failures: u32,
    pub(crate) machines: u32,
    pub(crate) is_manual: bool,
}

impl Threshold {
    /// Returns how long a login failure can contribute to a ban, in milliseconds: the counting
    /// window plus the ban duration.
    pub(crate) const fn lifetime_ms(&self) -> u64 {
        self.within_ms + self.ban_ms
    }

    /// Returns the latest ban that the local machine `own` should apply, if any, given login
    /// `failures` as pairs of timestamp and reporting machine.
    ///
    /// A window justifies a ban if it has enough failures from enough machines, or from `own`
    /// alone. A failure that one machine has published under several member ids counts once.
    pub(crate) fn decide(&self, mut failures: Vec<(u64, &str)>, own: &str) -> Option<Ban> {
        failures.sort_unstable();
        failures.dedup();
        let (mut counts, mut start, mut ban) = (BTreeMap::<&str, usize>::new(), 0, None);
        for (end, &(time, machine)) in failures.iter().enumerate() {
            *counts.entry(machine).or_default() += 1;
            while time - failures[start].0 >= self.within_ms {
                let machine = failures[start].1;
                if let Some(count @ 2..) = counts.remove(machine) {
                    counts.insert(machine, count - 1);
                }
                start += 1;
            }
            let total = end + 1 - start;
            let by_fleet = total >= self.failures && counts.len() >= self.machines;
            if by_fleet || machine == own && counts[own] >= self.failures {
                ban = Some(Ban {
                    until_ms: time + self.ban_ms,
                    failures: total as u32,
                    machines: counts.len() as u32,
                    is_manual: false,
                });
            }
        }
        ban
    }
}
