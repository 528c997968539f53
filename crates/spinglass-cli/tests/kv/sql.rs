//! Transactions on the table `kv`.

use super::{Scene, set, stdout};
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

#[test]
fn an_upsert_changes_the_ttl_only_if_it_sets_it() {
    if !require(&[Need::Program("psql")]) {
        return;
    }
    let scene = Scene::new("sql-ttl");
    let agent = scene.agent(0, &[]);
    for (row, more, ttl) in [
        ("'a', '1', 3600", "", "3600"),
        ("'a', '2'", "", "3600"),
        ("'a', '3'", ", ttl = excluded.ttl", ""),
        ("'a', '4', 3600", "", ""),
    ] {
        let upsert = format!(
            "INSERT INTO kv VALUES ({row}) ON CONFLICT DO UPDATE SET value = excluded.value{more}"
        );
        let mut psql = scene.program(&agent, "psql");
        psql.envs([PATIENT_SQL]);
        psql.args(["-qAt", "-h", "127.0.0.1", "-p", agent.port("sql"), "-v", "ON_ERROR_STOP=1"]);
        psql.args(["-c", &upsert, "-c", "SELECT ttl FROM kv"]);
        assert_eq!(stdout(psql.output().unwrap()).trim(), ttl, "{upsert}");
    }
}
