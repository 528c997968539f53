//! An experiment that the console shows: its settings, which the user may change, and its results
//! over time. An agent has none; `spinglass demo --console` has one.

use axum::extract::State;
use axum::extract::rejection::JsonRejection;
use axum::http::StatusCode;
use axum::{Json, Router, routing};
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use super::auth::Authenticated;
use super::{Api, Problem};

/// The experiment's settings. All are shares, from 0 to 1.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Knobs {
    /// The share of members that are stopped and continued.
    pub sleepers: f64,
    /// The share of slots of 100 ms in which a sleeping member is stopped.
    pub asleep: f64,
    /// The share of packets that each member drops on arrival.
    pub loss: f64,
}

impl Knobs {
    /// The maximum of each setting: a member that never wakes is dead, and if all packets are lost,
    /// there is nothing to see.
    pub const MOST: Self = Self { sleepers: 1.0, asleep: 0.95, loss: 0.5 };

    /// Checks that no setting exceeds its maximum.
    ///
    /// # Errors
    /// A setting does; the text names it and its maximum.
    pub fn check(self) -> Result<Self, String> {
        let Self { sleepers, asleep, loss } = self;
        let most = Self::MOST;
        for (name, share, most) in [
            ("sleepers", sleepers, most.sleepers),
            ("asleep", asleep, most.asleep),
            ("loss", loss, most.loss),
        ] {
            if !(0.0..=most).contains(&share) {
                return Err(format!("{name} lies between 0 and {most}, and {share} does not"));
            }
        }
        Ok(self)
    }
}

/// The results of one bin of time. Rates are messages per second.
#[derive(Debug, Clone, Copy, Default, Serialize)]
pub struct Moment {
    /// Seconds since the experiment began.
    pub at: f64,
    /// The rate at which the sender should publish.
    pub offered: f64,
    /// The rate of the slowest healthy receiver; `None` if all sleep.
    pub healthy_least: Option<f64>,
    /// The average rate of the healthy receivers.
    pub healthy: Option<f64>,
    /// The average rate of the sleepers; `None` if there are none.
    pub sleeping: Option<f64>,
    /// Repairs per second that all receivers got.
    pub repairs: f64,
    /// Gaps per second that all receivers got.
    pub gaps: f64,
}

/// The experiment, as the console gets it.
#[derive(Debug, Clone, Serialize)]
pub struct Status {
    /// Members, the sender included.
    pub members: usize,
    /// The number of members that are asleep now.
    pub sleepers: usize,
    /// The current settings.
    pub knobs: Knobs,
    /// The maximum of each setting.
    pub most: Knobs,
    /// The latest moments, oldest first.
    pub moments: Vec<Moment>,
}

/// The server's connection to an experiment.
#[derive(Debug, Clone)]
pub struct Experiment {
    /// The experiment's state and results.
    pub told: watch::Receiver<Status>,
    /// Receives new settings.
    pub knobs: watch::Sender<Knobs>,
}

pub(super) fn routes() -> Router<Api> {
    Router::new().route("/v1/experiment", routing::get(status).patch(turn))
}

fn none() -> Problem {
    Problem::new(
        StatusCode::NOT_FOUND,
        "an agent has no experiment: `spinglass demo --console` has",
    )
}

async fn status(State(api): State<Api>) -> Result<Json<Status>, Problem> {
    let experiment = api.options.experiment.as_ref().ok_or_else(none)?;
    let mut status = experiment.told.borrow().clone();
    // The experiment may not have applied the newest settings yet.
    status.knobs = *experiment.knobs.borrow();
    Ok(Json(status))
}

async fn turn(
    State(api): State<Api>,
    _: Authenticated,
    knobs: Result<Json<Knobs>, JsonRejection>,
) -> Result<StatusCode, Problem> {
    let experiment = api.options.experiment.as_ref().ok_or_else(none)?;
    let Json(knobs) = knobs?;
    let knobs = knobs.check().map_err(|error| Problem::new(StatusCode::BAD_REQUEST, error))?;
    experiment.knobs.send_replace(knobs);
    Ok(StatusCode::NO_CONTENT)
}

#[doc(hidden)]
#[deprecated(note = "renamed to `Status`")]
pub type Told = Status;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn experiment_settings_outside_their_range_are_rejected() {
        assert_eq!(Knobs::MOST.check(), Ok(Knobs::MOST));
        let still = Knobs { sleepers: 0.0, asleep: 0.0, loss: 0.0 };
        assert_eq!(still.check(), Ok(still));
        for loss in [-0.1, 0.6, f64::NAN] {
            assert!(Knobs { loss, ..still }.check().is_err_and(|error| error.contains("loss")));
        }
        assert!(Knobs { asleep: 1.0, ..still }.check().is_err());
    }
}
