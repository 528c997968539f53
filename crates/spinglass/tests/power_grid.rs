//! The paper's power grid: in virtual time, producers, which take all readings, miss none in a
//! storm; a test of its model; and a few seconds of each phase on real sockets.

#[path = "../examples/power_grid/live.rs"]
mod live;
#[path = "../examples/power_grid/model.rs"]
mod model;
#[path = "../examples/power_grid/simulated.rs"]
mod simulated;

use std::error::Error;

type Outcome<T = ()> = Result<T, Box<dyn Error + Send + Sync>>;

#[test]
fn in_the_power_grid_example_a_traffic_surge_drops_readings_at_relays_not_producers() {
    let seen = simulated::run(128, [2, 3, 1]).unwrap();
    let storm = seen.split("storm").nth(1).unwrap();
    let line = |role: &str| storm.lines().find(|line| line.trim().starts_with(role)).unwrap();
    assert!(line("Producer").contains("400.0 readings,    0.0 in gaps"), "{seen}");
    assert!(!line("Relay").contains(" 0.0 in gaps"), "{seen}");
    assert!(simulated::run(7, [1, 1, 1]).is_err(), "too few");
}

#[tokio::test(flavor = "multi_thread")]
async fn in_the_power_grid_example_on_real_sockets_producers_miss_no_reading() {
    let seen = live::run([1, 2, 1]).await.unwrap();
    assert!(seen.contains("producers lacked nothing"), "{seen}");
}
