//! The traffic of the remote agent while the fleet is idle, as a metered link counts it.

use std::time::Duration;

use spinglass::env::simulated::time;
use spinglass::env::{sleep, timeout};
use spinglass::{Event, StoreRole, VotingRole};

use super::{Link, REMOTE, SEED, builder, simulation, simulation_with, spawn, start};

const ROUND_TRIP: Duration = Duration::from_millis(60);
const WARM_UP: Duration = Duration::from_secs(80);
const SAMPLE_TIME: Duration = Duration::from_secs(120);
const MONTH: Duration = Duration::from_secs(30 * 24 * 3_600);

const AUTO: Option<VotingRole> = Some(VotingRole::Auto);
const SERVER: Option<VotingRole> = Some(VotingRole::Server);
const CLIENT: Option<VotingRole> = Some(VotingRole::Client);
const PROGRAM: Option<VotingRole> = None;

/// Returns the remote agent's role in the store, and its idle traffic in bytes a second.
/// `roles[0]` configures that agent. With `uses_store`, each agent writes one key after it starts.
fn measure(roles: &'static [Option<VotingRole>], uses_store: bool) -> (StoreRole, f64) {
    let (simulation, link) = simulation(1, roles.len(), ROUND_TRIP);
    let (role, bytes) = simulation.block_on(async move {
        let run = |(machine, role): (usize, &'static Option<VotingRole>)| {
            start(machine, *role, async move |store| {
                if uses_store && role.is_some() {
                    sleep(Duration::from_secs(if machine == SEED { 10 } else { 20 })).await;
                    store.set(&format!("key{machine}"), "value", None).await.unwrap();
                }
                sleep(WARM_UP + SAMPLE_TIME - time()).await;
                store.report().role
            })
        };
        let mut results: Vec<_> = roles.iter().enumerate().map(run).collect();
        sleep(WARM_UP).await;
        link.bytes.set(0);
        (results.swap_remove(REMOTE).await.unwrap(), link.bytes.get())
    });
    let rate = bytes as f64 / SAMPLE_TIME.as_secs_f64();
    let gigabytes = rate * MONTH.as_secs_f64() / 1e9;
    println!("{rate:.0} bytes a second, {gigabytes:.1} GB a month as {role:?} among {roles:?}");
    (role, rate)
}

/// A store's leader with fewer than five voting replicas keeps looking for more, unless the voters
/// are configured as servers.
#[test]
fn a_voter_vacancy_that_no_member_can_fill_adds_almost_no_idle_traffic() {
    let (_, without_vacancy) = measure(&[CLIENT, SERVER, SERVER, SERVER, PROGRAM], true);
    let (_, with_vacancy) = measure(&[CLIENT, AUTO, AUTO, AUTO, PROGRAM], true);
    assert!(with_vacancy < 1.15 * without_vacancy);
}

/// Also prints the monthly idle traffic for each store role, which the manual quotes.
#[test]
fn the_idle_traffic_of_each_store_role_stays_within_its_monthly_budget() {
    let budgets: [(&[_], _, _, _); 5] = [
        (&[AUTO; 4], false, StoreRole::None, 300.0),
        (&[CLIENT, AUTO, AUTO, AUTO], true, StoreRole::Client, 550.0),
        (&[AUTO, SERVER, SERVER, SERVER], true, StoreRole::Replica, 1_200.0),
        (&[AUTO; 3], true, StoreRole::Keeper, 1_500.0),
        (&[AUTO; 5], true, StoreRole::Keeper, 1_800.0),
    ];
    let is_within = |(roles, uses_store, expected, budget)| {
        let (role, rate) = measure(roles, uses_store);
        role == expected && rate < budget
    };
    assert_eq!(budgets.map(is_within), [true; 5]);
}

#[test]
fn a_light_topic_costs_a_site_of_six_agents_little_more_than_its_data() {
    const SITE: usize = 7;
    // New members test their routers for some minutes, which adds about a third.
    const SETTLED: Duration = Duration::from_secs(900);
    let link = Link { round_trip: ROUND_TRIP, further_machines: SITE..12, ..Link::default() };
    let bytes = simulation_with(1, 12, &link).block_on(async move {
        let run = |machine| {
            spawn(machine, async move {
                let region = if (SEED..SITE).contains(&machine) { "/central" } else { "/remote" };
                let node = builder(machine).region(region).start().await.unwrap();
                let topic = node.topic("readings");
                let mut readings = topic.subscribe();
                sleep(Duration::from_secs(10)).await;
                for _ in 0..(SETTLED + SAMPLE_TIME).as_secs() {
                    if machine == SEED {
                        topic.publish(vec![0; 200]).await.unwrap();
                        sleep(Duration::from_secs(1)).await;
                    } else {
                        while !matches!(readings.next().await.unwrap(), Event::Message(_)) {}
                    }
                }
            })
        };
        let members: Vec<_> = (0..12).map(run).collect();
        sleep(SETTLED).await;
        link.bytes.set(0);
        sleep(SAMPLE_TIME).await;
        let bytes = link.bytes.get();
        for member in members {
            timeout(SETTLED, member).await.expect("a message is missing").unwrap();
        }
        bytes
    });
    let rate = bytes as u64 / SAMPLE_TIME.as_secs();
    println!("{rate} bytes a second");
    assert!(rate < 1_800);
}
