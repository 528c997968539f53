//! Medians over the runs, and the ratios of our figures to those of the other systems.

use serde::Serialize;

use super::contender::{Role, System};
use super::{Run, What};
use crate::search::Sender;
use crate::statistics::median;

/// The median results over repeated runs, for one messaging system, group size and sender mode.
#[derive(Debug, Clone, Serialize)]
pub(super) struct Medians {
    #[serde(flatten)]
    pub(super) system: System,
    pub(super) members: usize,
    pub(super) sender: Sender,
    /// The median throughput over repeated runs, in messages per second. A run in which the group
    /// did not keep up counts as 0, except in the full-speed (`eager`) benchmark. It is 0
    /// if any run has failed.
    pub(super) messages_per_second: f64,
    /// The median number of messages delivered per second, including runs in which the group did
    /// not keep up with the sender.
    pub(super) delivered_per_second: f64,
    /// The lowest rate among the runs divided by the median rate, as a measure of variation.
    least_over_median: f64,
    /// The lowest share of delivered messages in any run.
    pub(super) delivered_share: f64,
    pub(super) cpu_us_per_delivery: f64,
    pub(super) busiest_cpu_us_per_message: f64,
    pub(super) busiest_bytes_per_message: Option<f64>,
    pub(super) p50_ms: f64,
    pub(super) p99_ms: f64,
    pub(super) ramp_seconds: Option<f64>,
}

/// Spinglass's median results, and their ratios to the best of the competing systems.
#[derive(Debug, Clone, Serialize)]
pub(super) struct Comparison {
    #[serde(flatten)]
    pub(super) medians: Medians,
    /// Spinglass's rate divided by the best rate of any competing system at its default settings,
    /// in any sender mode.
    pub(super) rate_over_best: Option<f64>,
    pub(super) rate_over_best_tls: Option<f64>,
    pub(super) rate_over_baseline: Option<f64>,
    /// Spinglass's median latency divided by the lowest among the competing systems at their
    /// defaults. Set only when all run at the same rate.
    pub(super) p50_over_best: Option<f64>,
    pub(super) cpu_over_best: Option<f64>,
}

/// Groups `runs` by messaging system, group size and sender mode, and returns each group's medians.
pub(super) fn medians(what: What, runs: &[Run]) -> Vec<Medians> {
    let key = |run: &Run| (run.system.clone(), run.members, run.sender);
    let mut groups: Vec<Vec<&Run>> = Vec::new();
    for run in runs {
        match groups.iter_mut().find(|group| key(group[0]) == key(run)) {
            Some(group) => group.push(run),
            None => groups.push(vec![run]),
        }
    }
    let counted = |run: &Run| match run.sustained || what == What::Eager {
        true => run.messages_per_second,
        false => 0.0,
    };
    let of_group = |runs: Vec<&Run>| {
        let of = |figure: &dyn Fn(&Run) -> f64| median(runs.iter().copied().map(figure).collect());
        let if_measured = |figure: fn(&Run) -> Option<f64>| {
            runs.iter().copied().map(figure).collect::<Option<_>>().map(median)
        };
        let least = |figure: &dyn Fn(&Run) -> f64| {
            runs.iter().copied().map(figure).fold(f64::MAX, f64::min)
        };
        let (system, members, sender) = key(runs[0]);
        Medians {
            system,
            members,
            sender,
            messages_per_second: if runs.iter().any(|run| run.failed) { 0.0 } else { of(&counted) },
            delivered_per_second: of(&|run| run.messages_per_second),
            least_over_median: ratio(least(&counted), of(&counted)),
            delivered_share: least(&|run| run.delivered_share),
            cpu_us_per_delivery: of(&|run| run.cpu_us_per_delivery),
            busiest_cpu_us_per_message: of(&|run| run.busiest_cpu_us_per_message),
            busiest_bytes_per_message: if_measured(|run| run.busiest_bytes_per_message),
            p50_ms: of(&|run| run.times.p50_ms),
            p99_ms: of(&|run| run.times.p99_ms),
            ramp_seconds: if_measured(|run| run.ramp_seconds),
        }
    };
    groups.into_iter().map(of_group).collect()
}

/// Compares Spinglass's runs with those of the other messaging systems at the same group size.
pub(super) fn compare(what: What, runs: &[Run]) -> Vec<Comparison> {
    let all = medians(what, runs);
    let compared = |ours: &Medians| {
        let members = ours.members;
        let others = |role| {
            all.iter().filter(move |other| other.system.role == role && other.members == members)
        };
        let rate_over = |role| {
            let highest = |rate: fn(&Medians) -> f64| others(role).map(rate).reduce(f64::max);
            // If no rate of the others counts, their late messages count for them.
            let best = highest(|other| other.messages_per_second).filter(|best| *best > 0.0);
            let best = best.or_else(|| highest(|other| other.delivered_per_second))?;
            (what != What::Cost).then_some(ratio(ours.messages_per_second, best))
        };
        let over_lowest = |figure: fn(&Medians) -> f64| {
            let best = others(Role::Peer).map(figure).reduce(f64::min)?;
            (what == What::Cost).then_some(figure(ours) / best)
        };
        Comparison {
            medians: ours.clone(),
            rate_over_best: rate_over(Role::Peer),
            rate_over_best_tls: rate_over(Role::PeerTls),
            rate_over_baseline: rate_over(Role::Baseline),
            p50_over_best: over_lowest(|system| system.p50_ms),
            cpu_over_best: over_lowest(|system| system.cpu_us_per_delivery),
        }
    };
    all.iter().filter(|medians| medians.system.ours).map(compared).collect()
}

fn ratio(rate: f64, other: f64) -> f64 {
    if other > 0.0 { rate / other } else { 0.0 }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::measure::Times;

    fn run(name: &str, sender: Sender, rate: f64, sustained: bool) -> Run {
        let role = match name {
            "ours" | "multicast" => Role::Ours,
            "old" => Role::Baseline,
            "tls" => Role::PeerTls,
            _ => Role::Peer,
        };
        let ours = role == Role::Ours;
        Run {
            system: System { name: name.into(), protection: String::new(), ours, role },
            delivered_share: 1.0,
            ramp_seconds: None,
            members: 8,
            sender,
            messages_per_second: rate,
            sustained,
            failed: false,
            cpu_us_per_delivery: rate / 100.0,
            busiest_cpu_us_per_message: 0.0,
            busiest_bytes_per_message: None,
            times: Times { p50_ms: rate / 1000.0, ..Times::default() },
        }
    }

    #[test]
    fn the_benchmark_compares_sustained_throughput_with_the_fastest_competitor() {
        let runs = [
            run("ours", Sender::Steady, 300.0, true),
            run("ours", Sender::Eager, 500.0, false),
            run("ours", Sender::Steady, 200.0, true),
            run("ours", Sender::Steady, 400.0, true),
            run("slow", Sender::Steady, 100.0, true),
            run("fast", Sender::Steady, 150.0, true),
            run("fast", Sender::Eager, 900.0, false),
        ];
        let compared = compare(What::Rate, &runs);
        let [steady, eager] = &compared[..] else { panic!("{compared:?}") };
        assert_eq!((steady.medians.messages_per_second, steady.rate_over_best), (300.0, Some(2.0)));
        assert!((steady.medians.least_over_median - 2.0 / 3.0).abs() < 1e-9);
        assert_eq!((eager.medians.messages_per_second, eager.rate_over_best), (0.0, Some(0.0)));
        assert_eq!(steady.p50_over_best, None, "rates differ");
    }

    #[test]
    fn a_median_does_not_hide_a_run_that_missed_a_message() {
        let good = || run("ours", Sender::Eager, 300.0, true);
        let runs = [good(), Run { failed: true, ..good() }, good()];
        assert_eq!(compare(What::Eager, &runs)[0].medians.messages_per_second, 0.0);
    }

    #[test]
    fn the_benchmark_falls_back_to_delivered_throughput_if_a_system_sustains_no_rate() {
        let runs =
            [run("ours", Sender::Steady, 300.0, true), run("late", Sender::Eager, 100.0, false)];
        assert_eq!(compare(What::Rate, &runs)[0].rate_over_best, Some(3.0));
    }

    #[test]
    fn the_benchmark_compares_cpu_and_latency_with_the_best_competitor() {
        let runs = [
            run("ours", Sender::Steady, 300.0, true),
            run("slow", Sender::Steady, 600.0, true),
            run("fast", Sender::Steady, 200.0, true),
        ];
        let compared = compare(What::Cost, &runs);
        assert_eq!(compared[0].cpu_over_best, Some(1.5));
        assert_eq!(compared[0].p50_over_best.map(|ratio| (ratio * 10.0).round()), Some(15.0));
        assert_eq!(compared[0].rate_over_best, None, "all have the same");
        assert_eq!(compare(What::Cost, &runs[..1])[0].cpu_over_best, None, "no others");
    }

    #[test]
    fn unthrottled_throughput_is_compared_with_the_best_rival_best_tls_rival_and_baseline() {
        let runs = [
            run("ours", Sender::Eager, 300.0, true),
            run("multicast", Sender::Eager, 1200.0, true),
            run("old", Sender::Eager, 100.0, true),
            run("slow", Sender::Eager, 150.0, true),
            run("late", Sender::Eager, 600.0, false),
            run("tls", Sender::Eager, 200.0, true),
        ];
        let ratios = |ours: &Comparison| {
            [ours.rate_over_best, ours.rate_over_best_tls, ours.rate_over_baseline]
        };
        let ratios: Vec<_> = compare(What::Eager, &runs).iter().map(ratios).collect();
        assert_eq!(ratios, [[0.5, 1.5, 3.0].map(Some), [2.0, 6.0, 12.0].map(Some)]);
    }
}
