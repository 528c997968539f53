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

/// The fault-injection settings of the console's demo experiment. Each is a fraction from 0 to 1.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Knobs {
    /// The fraction of members whose processes are repeatedly paused and resumed.
    pub sleepers: f64,
    /// The fraction of 100 ms time slots during which an intermittently paused member is paused.
    pub asleep: f64,
    /// The share of packets that each member drops on arrival.
    pub loss: f64,
}

impl Knobs {
    /// The maximum of each fault-injection setting. A member that is always paused is simply dead,
    /// and total packet loss would leave nothing to observe.
    pub const MOST: Self = Self { sleepers: 1.0, asleep: 0.95, loss: 0.5 };

    /// Checks that each fault-injection setting is between 0 and its maximum.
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

/// The demo experiment's measurements for one time interval. Rates are in messages per second.
#[derive(Debug, Clone, Copy, Default, Serialize)]
pub struct Moment {
    /// Seconds since the experiment began.
    pub at: f64,
    /// The demo experiment's target publish rate, in messages per second.
    pub offered: f64,
    /// The delivery rate of the slowest receiver that is never paused, in messages per second.
    /// `None` if there is no such receiver.
    pub healthy_least: Option<f64>,
    /// The mean delivery rate of the receivers that are never paused, in messages per second.
    pub healthy: Option<f64>,
    /// The mean delivery rate of the intermittently paused receivers, in messages per second.
    /// `None` if there are none.
    pub sleeping: Option<f64>,
    /// Retransmitted packets received per second, summed over all receivers.
    pub repairs: f64,
    /// Notices of lost messages (gaps) per second, summed over all receivers.
    pub gaps: f64,
}

/// The demo experiment's settings and recent measurements, as served to the web console.
#[derive(Debug, Clone, Serialize)]
pub struct Status {
    /// The number of members in the demo experiment, including the publisher.
    pub members: usize,
    /// The number of members that the demo experiment currently subjects to intermittent pauses.
    pub sleepers: usize,
    /// The fault-injection settings that the demo experiment currently uses.
    pub knobs: Knobs,
    /// The maximum allowed value of each fault-injection setting.
    pub most: Knobs,
    /// The measurements of the most recent time intervals, oldest first.
    pub moments: Vec<Moment>,
}

/// The channels through which the HTTP server reads a running demo experiment's results and changes
/// its settings.
#[derive(Debug, Clone)]
pub struct Experiment {
    /// The channel on which the demo experiment reports its state and measurements.
    pub told: watch::Receiver<Status>,
    /// The channel on which the HTTP server sends changed settings to the demo experiment.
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
