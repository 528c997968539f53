//! A classic group under load: a fast sender, sleeping members, and a healthy member's throughput.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use spinglass_sim::scenario::Summary;
use spinglass_sim::scenario::perturb::{SAMPLE, WARM_UP};

use super::{SettingError, within};
use crate::baselines::virtual_synchrony::{Settings, VirtualSynchrony};
use crate::stage::{Audience, Costs, Stage, Wires};

/// The largest backlog, measured in sending time, that a blocked sender catches up on. Messages
/// beyond it are skipped.
const ARREARS_MAX: Duration = Duration::from_secs(1);

/// The rate and size of published messages, and the simulated hosts' processing time per datagram.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Load {
    /// The publishing rate, in messages per second.
    pub rate: u64,
    /// The size of each published message, in bytes.
    pub bytes: usize,
    /// The processing time per datagram, in microseconds, on hosts of the paper's era. This cost of
    /// acknowledgements makes virtual synchrony's saturation point depend on the group size.
    pub datagram_us: u64,
    /// A host's processing time per KiB, in microseconds, in addition to `datagram_us`.
    pub kibibyte_us: u64,
}

impl Load {
    /// Checks the settings; messages may have up to `bytes_max` bytes.
    pub(super) fn check(&self, bytes_max: usize) -> Result<(), SettingError> {
        within("load.rate", [self.rate as f64], 1.0, 10_000.0)?;
        within("load.bytes", [self.bytes as f64], 1.0, bytes_max as f64)?;
        within("load.datagram_us", [self.datagram_us as f64], 0.0, 10_000.0)?;
        within("load.kibibyte_us", [self.kibibyte_us as f64], 0.0, 10_000.0)
    }

    /// The processing times of hosts that are `faster` times as fast.
    pub(super) fn costs(&self, faster: u32) -> Costs {
        Costs {
            datagram: Duration::from_micros(self.datagram_us) / faster,
            kibibyte: Duration::from_micros(self.kibibyte_us) / faster,
        }
    }
}

/// Parameters of one throughput run of a virtually synchronous group in which some members are
/// intermittently paused.
#[derive(Debug, Clone)]
pub(super) struct Classic {
    /// The group's size. Member 0 sends; the throughput of the last one is measured.
    pub members: usize,
    /// The parameters of the virtual synchrony protocol that every member runs.
    pub settings: Settings,
    /// The time that a simulated host takes to process a datagram.
    pub costs: Costs,
    /// The intermittently paused members: each one's index, and the fraction of time slots in which
    /// it is paused.
    pub sleepers: Vec<(usize, f64)>,
    /// Share of datagrams lost.
    pub loss: f64,
    /// Largest additional delay of a datagram.
    pub delay: Duration,
    /// The publishing rate, in messages per second.
    pub rate: u64,
    /// The size of each published message, in bytes.
    pub bytes: usize,
    /// The number of throughput samples to take after the warm-up.
    pub samples: usize,
    /// The seed of the simulation's random number generator.
    pub seed: u64,
}

/// The throughput and membership changes measured in one run of a virtually synchronous group.
#[derive(Debug, Clone, Copy)]
pub(super) struct Seen {
    /// The throughput samples of the measured member, in messages delivered per second.
    pub throughput: Summary,
    /// Number of view changes at the sender.
    pub views: u64,
    /// The mean fraction of members that were excluded from the group's view.
    pub outside: f64,
}

/// Counts the messages delivered to one member.
struct Listener {
    member: usize,
    received: u64,
}

impl Audience for Listener {
    fn delivered(&mut self, _at: u64, member: usize, _sender: usize, _sequence: u64) {
        self.received += u64::from(member == self.member);
    }
}

impl Classic {
    fn stage(&self) -> Stage<VirtualSynchrony> {
        let member = |own| VirtualSynchrony::new(own, self.members, self.settings);
        let members = (0..self.members).map(member).collect();
        let (least, most) = (Duration::from_micros(50), Duration::from_micros(250) + self.delay);
        let wires = Wires::Flat { least, most, loss_ppm: (self.loss * 1e6) as u32 };
        let mut stage = Stage::new(members, wires, self.costs, self.seed);
        for (member, share) in &self.sleepers {
            stage.set_sleep(*member, (share * 1e6) as u32);
        }
        stage
    }

    /// Simulates the group and samples its throughput. The sender publishes at `rate`, and catches
    /// up after being blocked.
    pub(super) fn run(&self) -> Seen {
        let mut stage = self.stage();
        let mut listener = Listener { member: self.members - 1, received: 0 };
        let gap = Duration::from_nanos(1_000_000_000 / self.rate);
        let arrears_max = (ARREARS_MAX.as_nanos() / gap.as_nanos()) as u64;
        let per_sample = SAMPLE.as_nanos() / gap.as_nanos();
        let warm_up = (WARM_UP.as_nanos() / SAMPLE.as_nanos()) as usize;
        let (mut samples, mut arrears, mut outside, mut views) = (Vec::new(), 0, 0, 0);
        for sample in 0..warm_up + self.samples {
            listener.received = 0;
            for _ in 0..per_sample {
                arrears = (arrears + 1).min(arrears_max);
                // The application retries while it lags, like a blocked writer that is woken.
                for _ in 0..4 {
                    while arrears > 0 && stage.publish(0, self.bytes, &mut listener) {
                        arrears -= 1;
                    }
                    stage.run(gap / 4, &mut listener);
                }
            }
            if sample < warm_up {
                views = stage.member(0).views();
                continue;
            }
            samples.push(listener.received as f64 / SAMPLE.as_secs_f64());
            outside += (0..self.members).filter(|at| stage.member(*at).is_outside()).count();
        }
        Seen {
            throughput: Summary::of(&samples),
            views: stage.member(0).views() - views,
            outside: outside as f64 / (self.members * samples.len()) as f64,
        }
    }
}
