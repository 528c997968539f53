//! The mechanism of gravitational gossip (section 6 of the paper; Jenkins, Hopkinson, Birman,
//! 2001): a class of members should receive a share of all messages, and others gossip to it in
//! proportion to -ln(1 - share).

use std::time::Duration;

use serde::{Deserialize, Serialize};
use spinglass_core::{Config, Event, Instant, Rating, Start};
use spinglass_sim::{Network, Observer, Setup, World};

use super::{Experiment, Job, Measured, Point, Results, SettingError, jobs, some, within};
use crate::gaps::Gaps;
use crate::models::ratings::{self, Class};
use crate::report::{Bar, Plot, Report, Series};

const DRAWN: &str = "gravitational gossip";
/// The label of the runs of Adaptive Gravitational Gossip, in which a feedback controller corrects
/// the gossip rates.
const ADAPTIVE: &str = "adaptive gravitational gossip";
/// The label of the runs with the real Spinglass protocol, in which a packet's sequence number
/// determines which members receive it.
const OURS: &str = "Spinglass";
/// Time between two messages in Spinglass, long enough for each to get its own packet.
const GAP: Duration = Duration::from_millis(5);
/// The metric name for the fraction of messages received in the first phase. `LATER` names it in
/// the second phase, with higher loss.
const RECEIVED: &str = "received";
const LATER: &str = "later";
/// How long to keep simulating after the last message: longer than any repair takes.
const SETTLE: Duration = Duration::from_secs(5);
/// The index of the member class whose delivery fraction calibrates the gossip rate. The first
/// class is unsuitable, as it receives nearly every message.
const FITTED: usize = 1;

/// Settings of the gravitational gossip experiment, in which each class of members should receive a
/// given fraction of all messages.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Ratings {
    /// The fraction of all messages that each class of members should receive: below 1, in
    /// descending order.
    pub ratings: Vec<f64>,
    /// The number of members in each rating class.
    pub members_each: usize,
    /// The number of rounds for which each message is gossiped.
    pub rounds: u32,
    /// The number of messages simulated in each step of calibrating the gossip rate.
    pub fit_messages: u32,
    /// The number of messages simulated to measure the gossip model once it is calibrated.
    pub messages: u32,
    /// The number of messages that the Spinglass run publishes in each of its two phases.
    pub ours_messages: u32,
    /// Share of datagrams lost, in Spinglass.
    pub loss: f64,
    /// The loss rate in the second phase of each run, for both the gossip model and Spinglass.
    pub later_loss: f64,
    /// The number of messages between two corrections of the gossip rates by the adaptive
    /// controller.
    pub window_messages: u32,
    /// The number of times that the adaptive controller corrects the gossip rates.
    pub windows: u32,
    /// The adaptive controller's gain: the fraction of the measured error that each correction
    /// removes.
    pub gain: f64,
    /// The random seeds with which each protocol is run.
    pub seeds: Vec<u64>,
}

/// Messages received by each Spinglass member.
struct Got {
    messages: Vec<u32>,
    gaps: Vec<Gaps>,
    gap_packets: u64,
}

impl Observer for Got {
    fn event(&mut self, _at: Instant, member: usize, _incarnation: u64, event: &Event) {
        match event {
            Event::Message(message) => {
                self.messages[member] += 1;
                self.gaps[member].add(message.first.0);
            }
            Event::Gap(gap) => self.gap_packets += gap.packets,
            _ => (),
        }
    }
}

impl Ratings {
    /// Simulates Spinglass with the configured rating classes, and measures the fraction of
    /// messages that each receives. Member 0 only sends.
    fn ours(&self, job: &Job) -> Measured {
        let members = job.members + 1;
        let network = Network { loss_ppm: (self.loss * 1e6) as u32, ..Network::default() };
        let mut world = World::new(Setup::new(members, Config::lan(), job.seed), network);
        let topic = world.topic("ratings");
        let class_of = |member: usize| (member - 1) / self.members_each;
        for member in 1..members {
            // The settings were checked.
            let rating = Rating::new(self.ratings[class_of(member)]).unwrap_or_default();
            world.rate(member, topic, rating);
            world.subscribe(member, topic, Start::Live);
        }
        let gaps = vec![Gaps::default(); members];
        let mut got = Got { messages: vec![0; members], gaps, gap_packets: 0 };
        let mut measured = Measured::new();
        for (name, loss) in [(RECEIVED, self.loss), (LATER, self.later_loss)] {
            world.network.loss_ppm = (loss * 1e6) as u32;
            got.messages.fill(0);
            for _ in 0..self.ours_messages {
                // The queue never fills, because the pace is far above the rate.
                let _ = world.publish(0, topic, vec![7_u8; 100], &mut got);
                world.run(GAP, &mut got);
            }
            world.run(SETTLE, &mut got);
            for class in 0..self.ratings.len() {
                let all = (1..members).filter(|member| class_of(*member) == class);
                let messages: u32 = all.map(|member| got.messages[member]).sum();
                let sent = f64::from(self.ours_messages) * self.members_each as f64;
                measured.insert(format!("{name}{class}"), f64::from(messages) / sent);
            }
        }
        for class in 0..self.ratings.len() {
            let all = (1..members).filter(|member| class_of(*member) == class);
            let variation: f64 = all.map(|member| got.gaps[member].variation()).sum();
            measured.insert(format!("variation{class}"), variation / self.members_each as f64);
        }
        measured.insert("gaps".into(), got.gap_packets as f64);
        measured
    }

    /// Simulates the gravitational gossip model: calibrates and measures it without loss, then
    /// measures it with loss, using the adaptive controller if the job asks for it.
    fn drawn(&self, job: &Job) -> Measured {
        let class = |rating: &f64| Class { members: self.members_each, rating: *rating };
        let classes = self.ratings.iter().map(class).collect();
        let group = ratings::Ratings::new(classes, self.rounds);
        let group = group.fitted(FITTED, self.fit_messages, job.seed);
        let mut measured = Measured::from([("gossip".to_owned(), group.gossip)]);
        for (class, seen) in group.drawn(self.messages, job.seed + 1_000).iter().enumerate() {
            measured.insert(format!("{RECEIVED}{class}"), seen.received);
            measured.insert(format!("heard{class}"), seen.heard);
            measured.insert(format!("sent{class}"), seen.sent);
            measured.insert(format!("variation{class}"), seen.variation);
        }
        let mut group = ratings::Ratings { loss: self.later_loss, ..group };
        let windows = if job.protocol == ADAPTIVE { self.windows } else { 0 };
        for window in 0..windows {
            let seed = job.seed + 2_000 + u64::from(window);
            let seen = group.drawn(self.window_messages, seed);
            group = group.corrected(&seen, self.window_messages, self.gain);
        }
        measured.insert("later_gossip".into(), group.gossip);
        for (class, seen) in group.drawn(self.messages, job.seed + 3_000).iter().enumerate() {
            measured.insert(format!("{LATER}{class}"), seen.received);
        }
        measured
    }

    fn along_rating(&self, results: &Results, protocol: &str, measure: &str) -> Vec<Point> {
        let members = self.members_each * self.ratings.len();
        let at = |(class, rating): (usize, &f64)| {
            let points = results.along_x(protocol, members, &format!("{measure}{class}"));
            points.first().map(|point| Point { x: *rating, ..*point })
        };
        let mut points: Vec<Point> = self.ratings.iter().enumerate().filter_map(at).collect();
        points.sort_by(|a, b| a.x.total_cmp(&b.x));
        points
    }
}

impl Experiment for Ratings {
    fn check(&self) -> Result<(), SettingError> {
        some("ratings", &self.ratings)?;
        some("seeds", &self.seeds)?;
        within("ratings", [self.ratings.len() as f64], 2.0, 20.0)?;
        within("ratings", self.ratings.iter().copied(), 0.01, 0.999_9)?;
        within("members_each", [self.members_each as f64], 2.0, 10_000.0)?;
        within("rounds", [self.rounds.into()], 1.0, 100.0)?;
        within("fit_messages", [self.fit_messages.into()], 10.0, 1e6)?;
        within("messages", [self.messages.into()], 10.0, 1e7)?;
        within("ours_messages", [self.ours_messages.into()], 10.0, 1e6)?;
        within("loss", [self.loss, self.later_loss], 0.0, 0.5)?;
        within("window_messages", [self.window_messages.into()], 10.0, 1e6)?;
        within("windows", [self.windows.into()], 1.0, 1_000.0)?;
        within("gain", [self.gain], 0.01, 1.0)
    }

    fn jobs(&self) -> Vec<Job> {
        jobs(
            &[DRAWN, ADAPTIVE, OURS],
            &[self.members_each * self.ratings.len()],
            &[0.0],
            &self.seeds,
        )
    }

    fn run(&self, job: &Job) -> Measured {
        if job.protocol == OURS { self.ours(job) } else { self.drawn(job) }
    }

    fn report(&self, results: &Results) -> Report {
        let of = |protocol: &str, measure: &str| self.along_rating(results, protocol, measure);
        let off = |protocol: &str, measure: &str| {
            let received = of(protocol, measure);
            received.iter().map(|point| (point.mean - point.x).abs()).fold(0.0, f64::max)
        };
        let members = self.members_each * self.ratings.len();
        let gaps = results.along_x(OURS, members, "gaps");
        let bars = vec![
            Bar::at_most("received_off_rating_most", off(DRAWN, RECEIVED), 0.02),
            Bar::at_most("held_off_rating_most", off(ADAPTIVE, LATER), 0.02),
            Bar::at_most("ours_off_rating_most", off(OURS, RECEIVED), 0.01),
            Bar::at_most("ours_later_off_rating_most", off(OURS, LATER), 0.01),
            Bar::at_most("ours_gaps", gaps.iter().map(|point| point.range.1).sum(), 0.0),
        ];
        let as_rated = |it: &Point| Point { mean: it.x, range: (it.x, it.x), ..*it };
        let plot = |title: &str, measure: &str, protocols: &[&str]| {
            let mut plot = Plot::new(title, "rating", "share of messages");
            let wanted = of(DRAWN, measure).iter().map(as_rated).collect();
            plot.series.push(Series::new("as rated", wanted));
            let each = protocols.iter().map(|it| Series::new(it, of(it, measure)));
            plot.series.extend(each);
            plot
        };
        let shares = plot("What classes receive", RECEIVED, &[DRAWN, OURS]);
        let later = plot("When more is lost", LATER, &[DRAWN, ADAPTIVE, OURS]);
        let about_gaps = "standard deviation over mean of the gaps between messages received";
        let mut evenness = Plot::new("How evenly", "rating", about_gaps);
        for protocol in [DRAWN, OURS] {
            evenness.series.push(Series::new(protocol, of(protocol, "variation")));
        }
        let mut load = Plot::new("What it costs them", "rating", "gossip per message");
        for (measure, name) in [("heard", "received"), ("sent", "sent")] {
            load.series.push(Series::new(name, of(DRAWN, measure)));
        }
        let Self { members_each, rounds, ours_messages, loss, later_loss, windows, .. } = self;
        let mean = |protocol: &str, measure: &str| {
            results.along_members(protocol, measure).first().map_or(0.0, |point| point.mean)
        };
        let (fitted, later_gossip) = (mean(DRAWN, "gossip"), mean(ADAPTIVE, "later_gossip"));
        Report {
            title: "Gravitational gossip: classes receive what they are rated".into(),
            about: format!(
                "Classes of {members_each} members, each of which should receive a share of all \
                 messages within {rounds} rounds. A member that has a message gossips about it in \
                 proportion to its rating, to members chosen in proportion to -ln(1 - rating). One \
                 number is fitted: the gossip of a member with rating 1. In Spinglass the same \
                 classes take their shares of {ours_messages} messages, with {:.0} % of datagrams \
                 lost; a packet's number decides which members take it. Then {:.0} % of all is \
                 lost. The controller compares what each class received of {} messages with its \
                 rating, and corrects {windows} times.",
                loss * 100.0,
                later_loss * 100.0,
                self.window_messages,
            ),
            plots: vec![shares, later, evenness, load],
            notes: vec![
                format!(
                    "Fitted: {fitted:.2} gossips a round and member of rating 1 (0.94 expected for \
                     the five classes of 20)."
                ),
                format!(
                    "When more is lost, shares are off by up to {:.3} without the controller; with \
                     it members of rating 1 gossip {later_gossip:.2} times a round. Spinglass has \
                     nothing to correct: it repairs losses.",
                    off(DRAWN, LATER)
                ),
            ],
            bars,
        }
    }
}
