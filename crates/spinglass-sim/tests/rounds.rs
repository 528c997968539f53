//! Rounds until an update of the table reaches every agent, and the effect of loss.

use spinglass_sim::scenario::rounds::{Parameters, Report, run};
use spinglass_testbed::sweep;

/// Measures the mean propagation of 15 attribute updates among 400 agents in 20 regions, at this
/// rate of datagram loss.
fn measured(loss: f64, seed: u64) -> Report {
    let parameters = Parameters {
        agents: 400,
        branching: 20,
        representatives: 3,
        loss,
        crash: 0.0,
        updates: 15,
        seed,
    };
    run(&parameters, &mut |_| ())
}

#[test]
fn packet_loss_adds_at_most_50_percent_to_the_gossip_rounds_that_an_update_needs() {
    for seed in sweep(1..2, 1..4) {
        let clean = measured(0.0, seed);
        for loss in [0.05, 0.15] {
            let lossy = measured(loss, seed);
            assert_eq!(lossy.never, 0, "seed {seed}, loss {loss}: all receive the update");
            let times = lossy.last_rounds / clean.last_rounds;
            assert!(times <= 1.5, "seed {seed}, loss {loss}: {times:.2} times the clean rounds");
        }
    }
}
