//! The vessels' tracks, and the area that they cover.

use std::collections::BTreeMap;
use std::f64::consts::TAU;

use serde::Serialize;

/// The positions of each vessel, by its MMSI. No track is empty, and each repeats when it ends.
pub(super) type Tracks = BTreeMap<u32, Vec<Position>>;

#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Position {
    pub(super) lat: f64,
    pub(super) lon: f64,
    /// Speed in knots, if known.
    pub(super) speed: Option<f64>,
    /// Course in degrees clockwise from north, if known.
    pub(super) course: Option<f64>,
}

/// Generates circular tracks for 165 vessels that move faster than real time.
pub(super) fn generate() -> Tracks {
    let track = |vessel: u32| {
        // Multiples of an irrational number spread evenly between 0 and 1.
        let spread = |prime: f64| (f64::from(vessel) * prime.sqrt()).fract();
        let (radius, speed) = (0.03 + 0.07 * spread(2.0), (3.0 + 20.0 * spread(3.0)).round());
        let steps = (radius / speed * 30_000.0) as u32;
        let position = |step| {
            let angle = TAU * (f64::from(step) / f64::from(steps) + spread(5.0));
            Position {
                lat: 53.0 + 0.4 * spread(7.0) + radius * angle.cos(),
                lon: 4.6 + 0.8 * spread(11.0) + radius * angle.sin() / 0.6,
                speed: Some(speed),
                course: Some((angle.to_degrees() + 90.0).round() % 360.0),
            }
        };
        (0..steps).map(position).collect()
    };
    (1..=165).map(|vessel| (vessel, track(vessel))).collect()
}

/// A rectangle around all tracks, in degrees.
#[derive(Serialize)]
pub(super) struct Area {
    south: f64,
    north: f64,
    west: f64,
    east: f64,
}

impl Area {
    pub(super) fn around(tracks: &Tracks) -> Self {
        const MARGIN: f64 = 0.01;
        let empty = Self { south: 90.0, north: -90.0, west: 180.0, east: -180.0 };
        tracks.values().flatten().fold(empty, |area, position| Self {
            south: area.south.min(position.lat - MARGIN),
            north: area.north.max(position.lat + MARGIN),
            west: area.west.min(position.lon - MARGIN),
            east: area.east.max(position.lon + MARGIN),
        })
    }

    /// Divides the area into `count` equal strips from west to east, and returns the index of the
    /// one containing `position`.
    pub(super) fn strip(&self, position: &Position, count: usize) -> usize {
        ((position.lon - self.west) / (self.east - self.west) * count as f64) as usize
    }
}
