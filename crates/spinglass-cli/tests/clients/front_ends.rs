//! All front ends carry the same values, and give the same answer to a query.

use spinglass_testbed::{Agent, seeds};

use super::{folder, run_python, start, wait_for_answer};
use crate::machines::require::{Need, require};

const PROGRAM: &str = env!("CARGO_BIN_EXE_spinglass");

/// Describes an agent to the scripts: its socket and its ports.
fn described(name: &str, agent: &Agent, doors: &[&str]) -> String {
    let mut parts = vec![folder().join(format!("{name}.sock")).display().to_string()];
    parts.extend(doors.iter().map(|door| agent.port(door).to_owned()));
    parts.join(",")
}

fn run_seeded(script: &str, agents: &[String]) {
    for seed in seeds(0..1) {
        let seed = seed.to_string();
        let mut arguments = vec![PROGRAM, &seed];
        arguments.extend(agents.iter().map(String::as_str));
        run_python(script, &arguments);
    }
}

#[test]
fn generated_queries_find_the_same_rows_in_all_front_ends_and_in_postgresql() {
    if !require(&[Need::Clients, Need::Program("pg_lsclusters")]) {
        return;
    }
    let (mut agents, mut places) = (Vec::<Agent>::new(), Vec::new());
    for (number, region) in ["/a", "/a", "/a", "/b", "/b", "/c"].into_iter().enumerate() {
        let (name, seed) = (format!("h{number}"), agents.first().map(|it| it.address.as_str()));
        let agent = start(&name, region, seed, &[]);
        places.push(described(&name, &agent, &["http", "sql"]));
        agents.push(agent);
    }
    wait_for_answer(&agents[0], "SELECT count(*) FROM hosts", "6");
    run_seeded("with_queries.py", &places);
}

#[test]
fn awkward_values_come_out_of_each_front_end_as_they_went_into_another() {
    if !require(&[Need::Clients]) {
        return;
    }
    let agent = start("only", "/a", None, &["--mqtt", "127.0.0.1:0", "--mqtt-anonymous"]);
    run_seeded("with_values.py", &[described("only", &agent, &["http", "sql", "mqtt"])]);
}
