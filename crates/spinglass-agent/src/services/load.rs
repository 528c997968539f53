//! Weights that follow the load: all instances of a service become equally busy, though their
//! machines differ.
//!
//! Each agent publishes how busy its instance is, and moves its own weight by how that compares
//! with the others. Proxies spread requests by these weights, and by the requests that they
//! themselves have under way: published loads are a second old, too old to send everybody to the
//! idlest one.

use std::net::SocketAddr;
use std::str::FromStr;
use std::time::Duration;
use std::{fmt, fs};

use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use spinglass::env::timeout;
use spinglass::{Offer, Service, Services};

use super::http_check::HttpCheck;
use super::probe::run;

/// The timeout for one measurement of a service instance's load.
const SAMPLE_TIMEOUT: Duration = Duration::from_millis(900);
/// The time constant, in seconds, of the moving average of a service instance's load.
const SMOOTHED: f64 = 3.0;
/// The gain (an exponent) of the controller that adapts an instance's weight to its load. Loads and
/// weights propagate with a delay: at 10 s, 0.1 still settles within 20 s, whereas 0.2 oscillates
/// forever.
const POWER: f64 = 0.1;
/// The smallest factor by which load balancing scales an instance's declared weight. `GREATEST` is
/// the largest.
const LEAST: f64 = 0.05;
const GREATEST: f64 = 4.0;
/// The mean load below which weights are not adjusted, because differences between instances are
/// noise.
const BUSY: f64 = 0.05;
/// The minimum relative change of a weight or load that is published. A load must also change by
/// `CHANGE_PERCENT_MIN` points.
const CHANGE_FRACTION_MIN: f64 = 0.1;
const CHANGE_PERCENT_MIN: f64 = 3.0;

/// A way to find out how busy a service is.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Load {
    /// The CPU utilization of the instance's whole machine.
    Cpu,
    /// An HTTP path whose body is a number, from 0 for idle to 1 for fully busy.
    Http(String),
    /// A shell command that prints the load.
    Run(String),
}

impl fmt::Display for Load {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Cpu => formatter.write_str("cpu"),
            Self::Http(path) => write!(formatter, "http:{path}"),
            Self::Run(command) => write!(formatter, "run:{command}"),
        }
    }
}

impl FromStr for Load {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text.split_once(':').unwrap_or((text, "")) {
            ("cpu", "") => Ok(Self::Cpu),
            ("http", path) if path.starts_with('/') => Ok(Self::Http(path.into())),
            ("run", command) if !command.is_empty() => Ok(Self::Run(command.into())),
            _ => Err(format!("invalid load {text:?}: write cpu, http:/PATH or run:COMMAND")),
        }
    }
}

impl Serialize for Load {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Load {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(D::Error::custom)
    }
}

/// Samples a service instance's load and adjusts its published weight, so that all instances become
/// equally busy.
#[derive(Debug)]
pub(super) struct Balance {
    source: Load,
    /// The weight from the service's declaration, before it is scaled by load.
    base: f64,
    rule: Rule,
    /// The cumulative busy and total CPU times from `/proc/stat` at the last sample.
    times: Option<(u64, u64)>,
    published: (f64, f64),
}

impl Balance {
    /// The interval between measurements of a service instance's load.
    pub(super) const EVERY: Duration = Duration::from_secs(1);

    pub(super) fn new(source: Load, service: &Service) -> Self {
        let base = f64::from(service.weight);
        Self {
            source,
            base,
            rule: Rule::default(),
            times: None,
            published: (base, -CHANGE_PERCENT_MIN),
        }
    }

    /// Measures the service instance's load, and publishes its adjusted load-balancing weight.
    pub(super) async fn step(
        &mut self,
        services: &Services,
        offer: &Offer,
        addresses: &[SocketAddr],
    ) {
        let Some(load) = timeout(SAMPLE_TIMEOUT, self.sample(addresses)).await.flatten() else {
            return;
        };
        let own = offer.service();
        let Ok(near) = services.near().await else { return };
        let others = near.get(&own.name);
        let loads = others.iter().filter(|it| it.service.health.is_usable());
        let loads: Vec<f64> =
            loads.filter_map(|it| Some(f64::from(it.service.load?) / 100.0)).collect();
        let mean = loads.iter().sum::<f64>() / loads.len().max(1) as f64;
        let factor = self.rule.step(load, mean);
        let weight = (self.base * factor).round().clamp(1.0, 255.0);
        let percent = (self.rule.load * 100.0).round().clamp(0.0, 255.0);
        let is_new = |old: f64, new: f64, least: f64| {
            (new - old).abs() >= (old * CHANGE_FRACTION_MIN).max(least)
        };
        if is_new(self.published.0, weight, 1.0)
            || is_new(self.published.1, percent, CHANGE_PERCENT_MIN)
        {
            self.published = (weight, percent);
            if let Err(error) = offer.weigh(weight as u8, Some(percent as u8)).await {
                tracing::debug!(%error, "failed to publish a weight");
            }
        }
    }

    /// How busy the service is; 1 is fully busy.
    async fn sample(&mut self, addresses: &[SocketAddr]) -> Option<f64> {
        let text = match &self.source {
            Load::Cpu => return self.processors(),
            Load::Http(path) => HttpCheck::new(path).send(addresses).await.ok()?.text().await?,
            Load::Run(command) => run("sh", &["-c", command]).await.ok()?.text(),
        };
        text.trim().parse().ok().filter(|load: &f64| load.is_finite() && *load >= 0.0)
    }

    /// Returns the fraction of CPU time that was busy since the last sample, or `None` on the first
    /// call.
    fn processors(&mut self) -> Option<f64> {
        let text = fs::read_to_string("/proc/stat").ok()?;
        let times = text.lines().next()?.strip_prefix("cpu ")?.split_whitespace();
        let times: Vec<u64> = times.take(8).filter_map(|time| time.parse().ok()).collect();
        let all: u64 = times.iter().sum();
        // The fourth and the fifth are idle, and idle with disks at work.
        let busy = all - times.iter().skip(3).take(2).sum::<u64>();
        let (busy_before, all_before) = self.times.replace((busy, all))?;
        let passed = all.checked_sub(all_before).filter(|passed| *passed > 0)?;
        Some(busy.saturating_sub(busy_before) as f64 / passed as f64)
    }
}

/// The feedback controller that scales an instance's weight by comparing its load with the mean of
/// all instances.
#[derive(Debug, Clone)]
struct Rule {
    factor: f64,
    /// The exponential moving average of the instance's load, where 1 is fully busy.
    load: f64,
}

impl Default for Rule {
    fn default() -> Self {
        Self { factor: 1.0, load: 0.0 }
    }
}

impl Rule {
    /// Updates and returns the factor that scales the declared weight, given this instance's `load`
    /// and the `mean` of all instances.
    fn step(&mut self, load: f64, mean: f64) -> f64 {
        self.load += (load - self.load) / SMOOTHED;
        if mean >= BUSY {
            let factor = self.factor * (mean / self.load.max(BUSY / 2.0)).powf(POWER);
            self.factor = factor.clamp(LEAST, GREATEST);
        }
        self.factor
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Simulates five minutes of weighted balancing over twenty servers, half of them half as fast.
    /// Returns the worst ratio of a load to the mean in the last minute.
    fn spread(delay_s: usize, demand: f64) -> f64 {
        let speeds: Vec<f64> = (0..20).map(|it| if it % 2 == 0 { 1.0 } else { 0.5 }).collect();
        let mut rules = vec![Rule::default(); speeds.len()];
        let mut published = vec![vec![0.0; speeds.len()]; delay_s + 1];
        let mut weights = vec![vec![1.0; speeds.len()]; delay_s + 1];
        let (mut worst, capacity) = (0.0_f64, speeds.iter().sum::<f64>());
        for second in 0..300 {
            let shares = &weights[second % (delay_s + 1)];
            let all: f64 = shares.iter().sum();
            let load =
                |(share, speed): (&f64, &f64)| (demand * capacity * share / all / speed).min(1.0);
            let loads: Vec<f64> = shares.iter().zip(&speeds).map(load).collect();
            let old = &published[second % (delay_s + 1)];
            let mean = old.iter().sum::<f64>() / old.len() as f64;
            let new: Vec<f64> =
                rules.iter_mut().zip(&loads).map(|(rule, load)| rule.step(*load, mean)).collect();
            published[second % (delay_s + 1)] = rules.iter().map(|rule| rule.load).collect();
            weights[second % (delay_s + 1)] = new;
            if second >= 240 {
                let mean = loads.iter().sum::<f64>() / loads.len() as f64;
                worst = loads.iter().fold(worst, |worst, load| worst.max(load / mean));
            }
        }
        worst
    }

    #[test]
    fn load_based_weights_make_servers_of_different_speeds_equally_busy() {
        for (delay, demand) in [(1, 0.7), (1, 0.3), (3, 0.7), (10, 0.7)] {
            let worst = spread(delay, demand);
            assert!(worst <= 1.1, "published {delay} s late at a load of {demand}: {worst}");
        }
    }

    #[test]
    fn cpu_load_is_unknown_at_the_first_sample_and_then_between_0_and_1() {
        let mut balance = Balance::new(Load::Cpu, &Service::new("web", 80));
        assert_eq!(balance.processors(), None);
        std::thread::sleep(Duration::from_millis(100));
        assert!(balance.processors().is_none_or(|load| (0.0..=1.0).contains(&load)));
    }

    #[test]
    fn the_short_text_form_of_a_services_load_metric_source_round_trips() {
        for text in ["cpu", "http:/load", "run:cat load"] {
            assert_eq!(text.parse::<Load>().unwrap().to_string(), text);
        }
        assert!(["", "cpu:1", "http:load", "run:"].iter().all(|it| it.parse::<Load>().is_err()));
    }
}
