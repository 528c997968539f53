//! A toy model of the 39-bus system: a swing equation at each bus, linear lossless branches, and
//! governors with droop. Its constants are round figures, and not part of the published case.
//!
//! Power is in units of 100 MW, and speed in radians per second above the nominal one.

use std::f64::consts::{PI, TAU};

use super::RATE;
use super::c37::Reading;
use super::case39::{BRANCHES, BUSES};

const NOMINAL_HZ: f64 = 60.0;
const NOMINAL_SPEED: f64 = NOMINAL_HZ * TAU;
/// The phase-to-ground voltage, at 345 kV between phases.
const VOLTS: f32 = 199_186.0;
/// A generator's inertia constant in seconds. `GOVERNOR_S` is the lag of its governor.
const INERTIA_S: f64 = 5.0;
const GOVERNOR_S: f64 = 2.0;
const DROOP: f64 = 0.05;
/// A small inertia given to every bus of the power grid, so that the simulation need not solve a
/// system of equations.
const BUS_INERTIA: f64 = 0.01;
/// The damping coefficient, in seconds, for oscillations between connected buses.
const BRANCH_DAMPING_S: f64 = 0.005;
const STEPS_PER_FRAME: u32 = 20;

#[derive(Clone, Default)]
struct Bus {
    load: f64,
    scheduled: f64,
    generated: f64,
    angle: f64,
    speed: f64,
    acceleration: f64,
}

#[derive(Clone)]
pub(super) struct Grid {
    buses: [Bus; BUSES.len()],
}

impl Grid {
    /// Creates the 39-bus grid and iterates its phase angles to the steady state.
    pub(super) fn new() -> Self {
        let buses = BUSES.map(|(load_mw, generated_mw, ..)| {
            let generated = generated_mw / 100.0;
            Bus { load: load_mw / 100.0, scheduled: generated, generated, ..Bus::default() }
        });
        let mut grid = Self { buses };
        // Turns each angle a little towards its balance of power.
        for _ in 0..5_000 {
            for (surplus, bus) in grid.surpluses().into_iter().zip(&mut grid.buses) {
                bus.angle += surplus / 1_000.0;
            }
        }
        grid
    }

    fn surpluses(&self) -> [f64; BUSES.len()] {
        let mut surpluses = self.buses.each_ref().map(|bus| bus.generated - bus.load);
        let lead = |bus: &Bus| bus.angle + BRANCH_DAMPING_S * bus.speed;
        for (from, to, reactance) in BRANCHES {
            let flow = (lead(&self.buses[from - 1]) - lead(&self.buses[to - 1])) / reactance;
            surpluses[from - 1] -= flow;
            surpluses[to - 1] += flow;
        }
        surpluses
    }

    /// Advances the grid simulation by one sensor frame interval, 1/`RATE` seconds.
    pub(super) fn step(&mut self) {
        let seconds = 1.0 / f64::from(RATE * STEPS_PER_FRAME);
        for _ in 0..STEPS_PER_FRAME {
            for (surplus, bus) in self.surpluses().into_iter().zip(&mut self.buses) {
                let deviation = bus.speed / NOMINAL_SPEED;
                let inertia = BUS_INERTIA + 2.0 * INERTIA_S * bus.scheduled / NOMINAL_SPEED;
                bus.acceleration = (surplus - bus.load * deviation) / inertia;
                bus.speed += bus.acceleration * seconds;
                bus.angle += bus.speed * seconds;
                let wanted = bus.scheduled * (1.0 - deviation / DROOP);
                bus.generated += (wanted - bus.generated) * seconds / GOVERNOR_S;
            }
        }
    }

    /// Disconnects the generator at a bus.
    pub(super) fn trip(&mut self, bus: u16) {
        let bus = &mut self.buses[usize::from(bus) - 1];
        (bus.scheduled, bus.generated) = (0.0, 0.0);
    }

    pub(super) fn read(&self, bus: u16) -> Reading {
        let bus = &self.buses[usize::from(bus) - 1];
        Reading {
            volts: VOLTS,
            radians: ((bus.angle + PI).rem_euclid(TAU) - PI) as f32,
            hz: (NOMINAL_HZ + bus.speed / TAU) as f32,
            hz_per_second: (bus.acceleration / TAU) as f32,
        }
    }
}

#[test]
fn frequency_settles_at_the_droop_value_after_a_generator_trips() {
    let settles = |grid: &mut Grid, seconds, hz: f64| {
        for _ in 0..seconds * RATE {
            grid.step();
        }
        (1..=39).all(|bus| (f64::from(grid.read(bus).hz) - hz).abs() < 0.005)
    };
    let mut grid = Grid::new();
    assert!(settles(&mut grid, 1, NOMINAL_HZ));
    grid.trip(32);
    let (lost, load) = (650.0, 6254.0);
    assert!(settles(&mut grid, 30, NOMINAL_HZ * (1.0 - lost / ((load - lost) / DROOP + load))));
}
