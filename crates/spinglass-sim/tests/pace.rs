//! The experiment with the pace, with few members and slow processors.

use spinglass_sim::scenario::pace::{Beside, Conditions, Parameters, Trouble, run};

fn small() -> Parameters {
    Parameters {
        members: 8,
        senders: 1,
        stagger_seconds: 1.0,
        bytes: 1024,
        multicast: false,
        cores: 0,
        speed: 0.004,
        socket_bytes: 212_992,
        network: Conditions::default(),
        trouble: Trouble::default(),
        fall: None,
        offers: vec![0.0],
        seconds: 7,
        beside: Beside::Best,
        seed: 1,
    }
}

#[test]
fn the_best_fixed_rate_is_where_members_begin_to_fall_behind() {
    let report = run(&Parameters { offers: Vec::new(), ..small() }, &mut |_| ());
    let holds = |holds: bool| report.trials.iter().filter(move |trial| trial.holds == holds);
    let best = holds(true).map(|trial| trial.rate).max();
    let worst = holds(false).map(|trial| trial.rate).min();
    assert!(best.is_some() && best < worst, "{:?}", report.trials);
    assert!(report.reference > 100_000.0, "{:?}", report.trials);
    // Processors of half the speed carry about half as much.
    let slower = Parameters { speed: 0.002, offers: Vec::new(), ..small() };
    let slower = run(&slower, &mut |_| ()).reference / report.reference;
    assert!((0.3..0.75).contains(&slower), "{slower}");
}

#[test]
fn senders_that_start_one_after_another_get_even_shares_without_a_violation() {
    let parameters = Parameters { senders: 4, seconds: 18, beside: Beside::Nothing, ..small() };
    let found = run(&Parameters { multicast: true, ..parameters }, &mut |_| ()).runs.remove(0);
    assert!(found.fairness > 0.95 && found.brakes > 0, "{found:?}");
    assert_eq!((found.violations.len(), found.untold), (0, 0), "{found:?}");
}
