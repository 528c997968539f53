//! `spinglass query`: finds hosts in any zone, by SQL.

use std::time::Duration;

use anyhow::{Result, ensure};
use clap::Args;
use spinglass_agent::table::QueryInfo;
use spinglass_agent::types::HostsInfo;

use crate::output::{Format, Verdict};
use crate::socket::client::Client;
use crate::socket::protocol::{Answer, Request};
use crate::values::shown;

/// The largest allowed value of `query --within`, the time to wait for zones to answer.
const WITHIN_SECONDS_MAX: f64 = 60.0;

/// Command-line options of `spinglass query`, which runs an SQL query over the fleet's hosts.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  spinglass query \"SELECT id, zone, load FROM hosts ORDER BY load DESC NULLS LAST LIMIT 10\"
  spinglass query \"SELECT id, zone FROM hosts WHERE licence = 'x'\"
  spinglass query \"SELECT * FROM hosts WHERE load > 2\" --zone /usa
  spinglass query \"SELECT id FROM hosts WHERE zone = '/eu/paris'\" --json

The table is `hosts`: a row per agent, with its attributes and `zone`, its region. The question goes
down the tree, to one agent of each zone that may have such hosts. Summaries rule out the others, if
there are functions such as

  spinglass summary install load 'SELECT MIN(load) AS load FROM zone'
  spinglass summary install licences 'SELECT UNION(licence) AS licence FROM zone'

after which `load < 0.1` and `licence = 'x'` go only where they may be true. Without them all zones
are asked. If something is missing, because a zone does not answer or an answer does not fit, the
rows that came are printed, a warning goes to standard error, and the exit code is 1. A site that
was lost before the query began causes only the warning.")]
pub(crate) struct QueryCommand {
    /// SELECT * | expression AS name, ..  FROM hosts [WHERE ..] [ORDER BY ..] [LIMIT ..]
    sql: String,
    /// Only hosts in this zone, at any depth
    #[arg(long, default_value = "/")]
    zone: String,
    /// Seconds to wait for zones that do not answer, at most 60
    #[arg(long, value_name = "SECONDS", default_value_t = 8.0)]
    within: f64,
    #[command(flatten)]
    client: Client,
}

/// Runs `spinglass query`: sends an SQL query over the fleet's hosts to the local agent, and prints
/// the matching rows.
///
/// # Errors
/// No agent runs, or it refuses the query.
pub(crate) async fn query(command: &QueryCommand, format: Format) -> Result<Verdict> {
    let QueryCommand { sql, zone, within, client } = command;
    let is_wait = (0.0..=WITHIN_SECONDS_MAX).contains(within);
    ensure!(is_wait, "--within takes 0 to {WITHIN_SECONDS_MAX} seconds");
    let within = Duration::from_secs_f64(*within);
    let hosts = client.hosts(zone, sql, within).await?;
    let warning = match client.call(&Request::LostWarning { zone: zone.clone() }).await {
        Ok(Answer::Warning(warning)) => warning,
        _ => None,
    };
    let answer = QueryInfo::new(hosts, warning);
    format.print(&answer, |answer| listed(&answer.hosts))?;
    for warning in
        warnings(&answer.hosts).iter().chain(&answer.warning).chain(&answer.hosts.notices)
    {
        eprintln!("spinglass: {warning}");
    }
    Ok(Verdict::from(answer.hosts.whole))
}

/// Returns a warning for each reason why the query result is incomplete: unresponsive zones, or a
/// truncated answer.
fn warnings(hosts: &HostsInfo) -> Vec<String> {
    let HostsInfo { asked, silent, cut, .. } = hosts;
    let mut warnings = Vec::new();
    if *silent > 0 {
        warnings.push(format!(
            "rows are missing: {silent} of the {asked} zones asked did not answer in time"
        ));
    }
    if *cut {
        warnings.push(
            "rows are missing: they did not fit an answer; narrow WHERE, or add LIMIT".to_owned(),
        );
    }
    warnings
}

fn listed(hosts: &HostsInfo) -> String {
    let cell = |row: &serde_json::Map<String, _>, name: &String| {
        row.get(name).map_or_else(|| "-".into(), shown)
    };
    let line = |row| hosts.columns.iter().map(|name| cell(row, name)).collect::<Vec<String>>();
    let rows: Vec<Vec<String>> = hosts.rows.iter().map(line).collect();
    let columns: Vec<&str> = hosts.columns.iter().map(String::as_str).collect();
    let mut text =
        if rows.is_empty() { String::new() } else { crate::output::table(&columns, &rows) };
    let HostsInfo { answered, asked, ruled_out, age, .. } = hosts;
    let count = match rows.len() {
        1 => "1 row".to_owned(),
        count => format!("{count} rows"),
    };
    text += &format!(
        "{count}, at most {age:.1} s old; {answered} of {asked} zones asked answered, {ruled_out} \
         ruled out by their summaries\n"
    );
    text
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn sample() -> HostsInfo {
        let row = json!({ "id": "a", "load": 0.5 }).as_object().expect("a JSON object").clone();
        let columns = ["id", "load", "os"].map(String::from).to_vec();
        let (whole, cut) = (false, true);
        let rows = vec![row];
        HostsInfo {
            columns,
            rows,
            whole,
            age: 1.25,
            asked: 3,
            answered: 2,
            silent: 1,
            ruled_out: 4,
            notices: Vec::new(),
            cut,
        }
    }

    #[test]
    fn query_results_print_as_an_aligned_table_followed_by_a_summary_line() {
        let want = "  id  load  os\n  a    0.5   -\n1 row, at most 1.2 s old; 2 of 3 zones asked \
                    answered, 4 ruled out by their summaries\n";
        assert_eq!(listed(&sample()), want);
    }

    #[test]
    fn incomplete_query_results_produce_warnings() {
        let warnings = warnings(&sample());
        assert!(warnings[0].contains("1 of the 3 zones asked"), "{warnings:?}");
        assert!(warnings[1].contains("did not fit"), "{warnings:?}");
    }
}
