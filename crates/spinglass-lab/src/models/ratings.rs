//! The mechanism of gravitational gossip: a member receives gossip in proportion to its
//! susceptibility, and sends it in proportion to its infectivity.
//!
//! A member that should receive a share `r` of all messages before gossip stops has susceptibility
//! S = `-ln(1 - r)`. The share of members not reached falls as `e^(-S A)`, with the same A for all
//! members, whatever the infectivities.
//!
//! If gossip is lost, A is smaller than fitted. The controller of Adaptive Gravitational Gossip
//! (Hopkinson and others, 2009) adapts the amount of gossip, and how often a class is chosen, to
//! the shares received.

use spinglass_core::Prng;

use crate::gaps::Gaps;

/// A set of members that should all receive the same fraction of messages.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Class {
    /// The number of members in this class.
    pub members: usize,
    /// The fraction of all messages that each member of the class should receive. Must be below 1.
    pub rating: f64,
}

/// The measurements of a gossip simulation for one class of members, averaged per member.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub struct Seen {
    /// The mean fraction of published messages that a member of this class received.
    pub received: f64,
    /// The mean number of gossip messages that a member received per published message.
    pub heard: f64,
    /// The mean number of gossip messages that a member sent per published message.
    pub sent: f64,
    /// The coefficient of variation of the intervals between the messages that a member received.
    pub variation: f64,
}

/// A model of gravitational gossip: classes of members with target fractions of messages, and the
/// gossip parameters meant to achieve them.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Ratings {
    /// The group's classes; members of the first one send the messages.
    pub classes: Vec<Class>,
    /// For each class, the relative weight with which its members are chosen as gossip targets.
    pub susceptibility: Vec<f64>,
    /// The number of rounds for which each message is gossiped.
    pub rounds: u32,
    /// The gossip messages per round that a member with rating 1 would send. Each member sends in
    /// proportion to its rating.
    pub gossip: f64,
    /// The fraction of gossip messages that the simulated network loses.
    pub loss: f64,
}

/// The weight as a gossip target, `-ln(1 - share)`, of a member that should receive the fraction
/// `share` of all messages.
fn susceptibility(share: f64) -> f64 {
    -(-share).ln_1p()
}

impl Ratings {
    /// Creates the model with a gossip rate and a loss rate of zero. Use `fitted` to calibrate the
    /// gossip rate.
    #[must_use]
    pub(crate) fn new(classes: Vec<Class>, rounds: u32) -> Self {
        let susceptibility = classes.iter().map(|class| susceptibility(class.rating)).collect();
        Self { classes, susceptibility, rounds, gossip: 0.0, loss: 0.0 }
    }

    /// Simulates the spread of `messages` messages, and returns the measurements of each class.
    #[must_use]
    pub(crate) fn drawn(&self, messages: u32, seed: u64) -> Vec<Seen> {
        let mut rng = Prng::new(seed).fork("ratings");
        let class_of: Vec<usize> = self.class_of();
        // Draws a member with probability proportional to its susceptibility.
        let mut until = Vec::new();
        let mut sum = 0.0;
        for class in &class_of {
            sum += self.susceptibility[*class];
            until.push(sum);
        }
        let mut seen = vec![Seen::default(); self.classes.len()];
        let mut gaps = vec![Gaps::default(); class_of.len()];
        for number in 0..messages {
            let has = self.message(&class_of, &until, &mut seen, &mut rng);
            let got = gaps.iter_mut().zip(has).filter(|(_, has)| *has);
            for (gaps, _) in got {
                gaps.add(number.into());
            }
        }
        for (gaps, class) in gaps.iter().zip(&class_of) {
            seen[*class].variation += gaps.variation();
        }
        for (seen, class) in seen.iter_mut().zip(&self.classes) {
            let all = f64::from(messages) * class.members as f64;
            *seen = Seen {
                received: seen.received / all,
                heard: seen.heard / all,
                sent: seen.sent / all,
                variation: seen.variation / class.members as f64,
            };
        }
        seen
    }

    fn class_of(&self) -> Vec<usize> {
        let classes = self.classes.iter().enumerate();
        classes.flat_map(|(at, class)| std::iter::repeat_n(at, class.members)).collect()
    }

    /// Simulates the spread of one message and adds its counts to `seen`. Returns, for each member,
    /// whether it was reached.
    fn message(
        &self,
        class_of: &[usize],
        until: &[f64],
        seen: &mut [Seen],
        rng: &mut Prng,
    ) -> Vec<bool> {
        let unit = |rng: &mut Prng| rng.below(1 << 53) as f64 / (1_u64 << 53) as f64;
        let mut has = vec![false; class_of.len()];
        has[rng.index(self.classes[0].members)] = true;
        for _ in 0..self.rounds {
            let holders: Vec<usize> = (0..has.len()).filter(|member| has[*member]).collect();
            for from in holders {
                let wanted = self.gossip * self.classes[class_of[from]].rating;
                let count = wanted.floor() + f64::from(u8::from(unit(rng) < wanted.fract()));
                for _ in 0..count as u32 {
                    let at = unit(rng) * until.last().copied().unwrap_or(0.0);
                    let to = until.partition_point(|it| *it <= at).min(has.len() - 1);
                    seen[class_of[from]].sent += 1.0;
                    if self.loss > 0.0 && unit(rng) < self.loss {
                        continue;
                    }
                    seen[class_of[to]].heard += 1.0;
                    has[to] = true;
                }
            }
        }
        for (member, class) in class_of.iter().enumerate() {
            seen[*class].received += f64::from(u8::from(has[member]));
        }
        has
    }

    /// Runs one controller step from the fractions `seen` of `messages` messages: adjusts the
    /// overall gossip rate and each class's weight. As these interact, it corrects only `gain` of
    /// the error.
    #[must_use]
    pub(crate) fn corrected(mut self, seen: &[Seen], messages: u32, gain: f64) -> Self {
        let wanted = |(class, seen): (&Class, &Seen)| {
            // If a class received everything, its true share is only known to be above this one.
            let most = 1.0 - 0.5 / (f64::from(messages) * class.members as f64);
            let received = seen.received.clamp(1.0 - most, most);
            (susceptibility(class.rating) / susceptibility(received)).ln()
        };
        let wanted: Vec<f64> = self.classes.iter().zip(seen).map(wanted).collect();
        let all = wanted.iter().sum::<f64>() / wanted.len().max(1) as f64;
        self.gossip *= (gain * all).exp();
        for (own, wanted) in self.susceptibility.iter_mut().zip(wanted) {
            *own *= (gain * (wanted - all)).exp();
        }
        self
    }

    /// Calibrates the gossip rate by bisection until `class` receives its target fraction of
    /// messages, simulating `messages` messages per step.
    #[must_use]
    pub(crate) fn fitted(mut self, class: usize, messages: u32, seed: u64) -> Self {
        let (mut low, mut high) = (0.0, 8.0);
        for _ in 0..14 {
            self.gossip = f64::midpoint(low, high);
            let received = self.drawn(messages, seed)[class].received;
            if received < self.classes[class].rating {
                low = self.gossip;
            } else {
                high = self.gossip;
            }
        }
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn calibrated_gossip_gives_each_subscriber_class_its_target_fraction_of_messages() {
        let classes: Vec<Class> =
            [0.999, 0.75, 0.5, 0.25, 0.1].map(|rating| Class { members: 20, rating }).to_vec();
        let group = Ratings::new(classes, 12).fitted(1, 400, 1);
        let seen = group.drawn(4_000, 2);
        assert!((group.gossip - 0.94).abs() < 0.06, "{}", group.gossip);
        for (seen, class) in seen.iter().zip(&group.classes) {
            assert!((seen.received - class.rating).abs() < 0.015, "{seen:?} {class:?}");
            // As uneven as with a coin thrown for each message.
            let coin = (1.0 - class.rating).sqrt();
            assert!((seen.variation - coin).abs() < 0.05, "{seen:?} {coin}");
        }
        held_where_a_fifth_is_lost(group);
    }

    fn held_where_a_fifth_is_lost(group: Ratings) {
        let off = |group: &Ratings, seed| {
            let seen = group.drawn(2_000, seed);
            let off = |(seen, class): (&Seen, &Class)| (seen.received - class.rating).abs();
            seen.iter().zip(&group.classes).map(off).fold(0.0, f64::max)
        };
        let lossy = Ratings { loss: 0.2, ..group };
        assert!(off(&lossy, 3) > 0.1, "without a controller shares fall");
        let held = (0..20).fold(lossy, |group, window| {
            let seen = group.drawn(500, 10 + window);
            group.corrected(&seen, 500, 0.3)
        });
        assert!(off(&held, 4) < 0.02, "{} {held:?}", off(&held, 4));
    }
}
