//! Time until a flat region of new agents is whole.

use std::time::Duration;

use spinglass_core::table::Table;
use spinglass_core::{Config, TableConfig};
use spinglass_sim::{Blind, Network, Setup, World};

const AGENTS: usize = 256;
const ROUND: Duration = Duration::from_secs(1);
/// The time limit for all agents to join. They start at once and join through one seed member,
/// whose traffic budget is the bottleneck: it takes 10 s with random seed 1.
const SECONDS_MAX: u64 = 20;

#[test]
fn members_that_join_through_one_seed_soon_form_a_complete_region() {
    let mut config = Config::lan();
    // No member publishes, so multicast rounds are rare.
    config.multicast.round = Duration::from_secs(3600);
    let mut setup = Setup::new(AGENTS, config, 1);
    setup.config.table = TableConfig { round: ROUND, ..TableConfig::default() };
    (setup.acquainted, setup.region_members) = (false, 0);
    let mut world = World::new(setup, Network::default());
    let is_whole = |table: &Table| table.rows(table.region()).is_some_and(|it| it.len() == AGENTS);
    let whole = (1..=SECONDS_MAX).find(|_| {
        world.run(ROUND, &mut Blind);
        (0..AGENTS).all(|agent| world.node(agent).is_some_and(|node| is_whole(node.table())))
    });
    assert!(whole.is_some(), "not whole within {SECONDS_MAX} s");
}
