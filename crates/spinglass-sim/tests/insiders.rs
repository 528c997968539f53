//! Certified members turn hostile, in all ways at once.

use spinglass_sim::scenario::insiders::{Parameters, Report, run};
use spinglass_testbed::sweep;

use crate::seeds;

fn runs(members: usize, seed: u64, percents: [usize; 3]) -> [Report; 3] {
    percents.map(|hostile_percent| {
        let messages = 30;
        let parameters = Parameters { members, hostile_percent, messages, bytes: 500, seed };
        run(&parameters, &mut |_| ())
    })
}

/// Checks reliability goal G7 in a small group. With 20 % hostile members, all honest messages
/// reach all honest members, with at most three times the latency. With 30 %, no forgery is
/// accepted. Equivocators are detected. `cargo xtask bars security.insiders` checks the latency
/// target in a larger group.
#[test]
fn hostile_certified_members_can_neither_forge_messages_nor_prevent_delivery() {
    seeds::each(sweep(1..2, 1..3), |seed| {
        let [clean, fifth, third] = runs(96, seed, [0, 20, 30]);
        assert_eq!(clean.heard, clean.expected, "seed {seed}");
        assert_eq!(fifth.heard, fifth.expected, "seed {seed}");
        let (slow, allowed) = (fifth.p99_ms, 3.0 * clean.p99_ms);
        assert!(slow <= allowed, "seed {seed}: p99 {slow} ms, not {allowed}");
        for report in [&clean, &fifth, &third] {
            assert_eq!(report.forged, 0, "seed {seed}: {report:?}");
            assert_eq!(report.equivocators_known, report.equivocators, "seed {seed}");
        }
        assert!(fifth.equivocators > 0 && third.equivocators > 0);
    });
}
