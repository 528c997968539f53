//! Transactions on the table `kv`.

use super::{Scene, set};
use crate::agents::PATIENT_SQL;
use crate::machines::require::{Need, require};

#[test]
fn a_transaction_does_not_overwrite_a_change_since_it_read_the_key() {
    if !require(&[Need::Program("psql")]) {
        return;
    }
    let scene = Scene::new("sql");
    let agent = scene.agent(0, &[]);
    let upsert = "INSERT INTO kv VALUES ('a', 'ours') ON CONFLICT (key) DO UPDATE SET value = \
                  excluded.value";
    for read in ["SELECT value FROM kv WHERE key = 'a' FOR UPDATE", "SELECT value FROM kv"] {
        for write in ["UPDATE kv SET value = 'ours' WHERE key = 'a'", upsert] {
            for (changed, expected) in [("a", "theirs"), ("b", "ours")] {
                set(&agent, "a", "old");
                let mut psql = scene.program(&agent, "psql");
                psql.envs([PATIENT_SQL]);
                psql.args(["-h", "127.0.0.1", "-p", agent.port("sql"), "-v", "VERBOSITY=verbose"]);
                let other = format!("\\! \"$SG\" kv set {changed} theirs");
                psql.args(["BEGIN", read, &other, write, "COMMIT"].map(|it| ["-c", it]).concat());
                let errors = String::from_utf8(psql.output().unwrap().stderr).unwrap();
                assert_eq!(agent.text(&["kv", "get", "a"]), expected, "{read}; {write}: {errors}");
                assert_eq!(errors.contains("40001"), changed == "a", "{errors}");
            }
        }
    }
}
