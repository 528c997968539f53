//! The traffic of the remote agent while the fleet is idle, as a metered link counts it.

use std::time::Duration;

use spinglass::env::simulated::time;
use spinglass::env::sleep;
use spinglass::{StoreRole, VotingRole};

use super::{REMOTE, SEED, simulation, start};

const ROUND_TRIP: Duration = Duration::from_millis(60);
/// The time before idle traffic is measured. It is long because a member announces packets more
/// often until it has received enough to measure the loss.
const WARM_UP: Duration = Duration::from_secs(300);
const SAMPLE_TIME: Duration = Duration::from_secs(120);
const MONTH: Duration = Duration::from_secs(30 * 24 * 3_600);

const AUTO: Option<VotingRole> = Some(VotingRole::Auto);
const SERVER: Option<VotingRole> = Some(VotingRole::Server);
const CLIENT: Option<VotingRole> = Some(VotingRole::Client);
const PROGRAM: Option<VotingRole> = None;

/// Returns the remote agent's role in the store, and its idle traffic in gigabytes per month.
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
    let gigabytes = bytes as f64 * MONTH.div_duration_f64(SAMPLE_TIME) / 1e9;
    println!("{gigabytes:4.1} GB a month as {role:?}, store used: {uses_store}, among {roles:?}");
    (role, gigabytes)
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
        (&[AUTO; 4], false, StoreRole::None, 5.8),
        (&[CLIENT, AUTO, AUTO, AUTO], true, StoreRole::Client, 7.1),
        (&[AUTO, SERVER, SERVER, SERVER], true, StoreRole::Replica, 15.5),
        (&[AUTO; 3], true, StoreRole::Keeper, 19.0),
        (&[AUTO; 5], true, StoreRole::Keeper, 27.0),
    ];
    let is_within = |(roles, uses_store, expected, budget)| {
        let (role, gigabytes) = measure(roles, uses_store);
        role == expected && gigabytes < budget
    };
    assert_eq!(budgets.map(is_within), [true; 5]);
}
