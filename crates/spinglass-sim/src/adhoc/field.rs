//! Positions of nodes over time, in metres and seconds.

use std::fmt::Write as _;

use spinglass_core::Prng;

/// Seconds of movement before time 0: random waypoints take long to reach their steady state.
const WARM_UP: f64 = 2000.0;

/// A position on the simulated field, as x and y in metres.
pub type Place = (f64, f64);

/// Random waypoints in a square: each node goes straight to a random point, and pauses there.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Movement {
    /// The side length of the square in which the nodes move, in metres.
    pub side: f64,
    /// The highest speed of a node, in m/s. The lowest is a tenth of it, since otherwise very slow
    /// nodes would dominate over time.
    pub speed: f64,
    /// The longest pause of a node at a waypoint, in seconds.
    pub pause: f64,
}

/// The paths along which all simulated nodes move, and the range of their radios.
#[derive(Debug, Clone)]
pub struct Field {
    /// Each node's path, as pairs of time in seconds and position, in time order. The node moves at
    /// constant speed between them.
    pub ways: Vec<Vec<(f64, Place)>>,
    /// The radio range: the distance up to which nodes receive each other's frames.
    pub range: f64,
}

fn distance(a: Place, b: Place) -> f64 {
    ((a.0 - b.0).powi(2) + (a.1 - b.1).powi(2)).sqrt()
}

impl Movement {
    /// Generates one node's random path up to `until` seconds, as pairs of time and position.
    pub fn way(&self, until: f64, rng: &mut Prng) -> Vec<(f64, Place)> {
        let mut part = || rng.below(1 << 32) as f64 / (1_u64 << 32) as f64;
        let (mut time, mut position) = (-WARM_UP, (part() * self.side, part() * self.side));
        let mut way = vec![(time, position)];
        while time < until && self.speed > 0.0 {
            let next = (part() * self.side, part() * self.side);
            let arrival = time + distance(position, next) / (self.speed * (0.1 + 0.9 * part()));
            (time, position) = (arrival + part() * self.pause, next);
            way.extend([(arrival, position), (time, position)]);
        }
        way
    }
}

impl Field {
    /// The positions of all nodes.
    #[must_use]
    pub fn places(&self, time: f64) -> Vec<Place> {
        let position = |way: &Vec<(f64, Place)>| {
            let next = way.partition_point(|(at, _)| *at <= time);
            let (left, from) = way[next.saturating_sub(1)];
            let Some((arrival, to)) = way.get(next).filter(|_| next > 0) else { return from };
            let part = (time - left) / (arrival - left);
            (from.0 + (to.0 - from.0) * part, from.1 + (to.1 - from.1) * part)
        };
        self.ways.iter().map(position).collect()
    }

    /// For each node, the others in its range.
    #[must_use]
    pub fn links(&self, time: f64) -> Vec<Vec<usize>> {
        let (places, all) = (self.places(time), 0..self.ways.len());
        let in_range = |a: usize, b: usize| a != b && distance(places[a], places[b]) <= self.range;
        all.clone().map(|a| all.clone().filter(|b| in_range(a, *b)).collect()).collect()
    }

    /// The movements from time 0 on as a trace of ns-2, which ns-3 reads.
    #[must_use]
    pub fn trace(&self) -> String {
        let mut text = String::new();
        for (node, (way, mut from)) in self.ways.iter().zip(self.places(0.0)).enumerate() {
            let _ = writeln!(
                text,
                "$node_({node}) set X_ {:.4}\n$node_({node}) set Y_ {:.4}",
                from.0, from.1
            );
            let mut left = 0.0;
            for &(arrival, (x, y)) in way.iter().filter(|(at, _)| *at > 0.0) {
                let speed = distance(from, (x, y)) / (arrival - left);
                if speed > 0.0 {
                    let _ = writeln!(
                        text,
                        "$ns_ at {left:.4} \"$node_({node}) setdest {x:.4} {y:.4} {speed:.6}\""
                    );
                }
                (left, from) = (arrival, (x, y));
            }
        }
        text
    }
}
