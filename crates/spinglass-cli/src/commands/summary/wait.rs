//! Waits until a newly installed summary function takes effect: its row spreads by gossip, then
//! each zone's representatives compute their zone's row anew, from the regions upwards.

use std::time::Duration;

use anyhow::Result;
use serde_json::{Map, Value as Json};
use spinglass_agent::types::ZoneInfo;
use tokio::time::{Instant, sleep};

use crate::socket::client::Client;
use crate::socket::endpoint::unexpected;
use crate::socket::protocol::{Answer, Request};

/// The interval between checks of whether a newly installed summary function has taken effect.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// How long to wait for all zones to show a new summary function's outputs, which takes a few
/// gossip rounds per level of the zone tree.
const TIMEOUT: Duration = Duration::from_secs(20);
/// How long to wait for lower zones once the top zone shows a summary function's outputs. They may
/// never show them if no agent there has the input attributes.
const OTHERS_TIMEOUT: Duration = Duration::from_secs(6);

/// Waits until the function's outputs have reached `zone`. If they have not, returns a message that
/// says which zone lacks them.
pub(super) async fn wait(client: &Client, zone: &str, sql: &str) -> Result<Option<String>> {
    let request = Request::Explain { zone: zone.into(), sql: sql.into() };
    let Answer::Explained(explained) = client.call(&request).await? else {
        return Err(unexpected());
    };
    let begun = Instant::now();
    let mut visible_since = None;
    loop {
        let Answer::Zones(path) = client.call(&Request::Zones { zone: None }).await? else {
            return Err(unexpected());
        };
        let path: Vec<_> = path.into_iter().filter(|it| is_within(&it.path, zone)).collect();
        let silent = silent(&path, &explained.outputs);
        let Some(silent) = silent else { return Ok(None) };
        let is_visible =
            path.first().is_some_and(|zone| has_outputs(&zone.summary, &explained.outputs));
        visible_since =
            visible_since.filter(|_| is_visible).or_else(|| is_visible.then(Instant::now));
        if visible_since.is_some_and(|since| since.elapsed() >= OTHERS_TIMEOUT) {
            return Ok(None);
        }
        if begun.elapsed() >= TIMEOUT {
            let names = explained.outputs.join(", ");
            return Ok(Some(format!(
                "{silent} lacks {names} so far: gossip may need longer, or nothing there has \
                 what the function reads. Agents have attributes; zones only have what functions \
                 give, so name an output like the attribute that it is computed from"
            )));
        }
        sleep(POLL_INTERVAL).await;
    }
}

fn is_within(path: &str, zone: &str) -> bool {
    let rest = path.strip_prefix(zone.trim_end_matches('/'));
    rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

/// Finds a zone whose table row does not yet show a summary function's `outputs`, or shows stale
/// values. `path` lists the zones that contain the agent, from the top down.
fn silent(path: &[ZoneInfo], outputs: &[String]) -> Option<String> {
    let top = path.first()?;
    if !has_outputs(&top.summary, outputs) {
        return Some(top.path.clone());
    }
    let upper = path.iter().filter(|zone| !zone.region);
    upper.zip(path.iter().skip(1)).find_map(|(zone, below)| {
        let is_silent = |row: &&spinglass_agent::types::RowInfo| {
            let is_old = |name| row.own && row.attributes.get(name) != below.summary.get(name);
            !has_outputs(&row.attributes, outputs)
                || outputs.iter().any(|name| is_old(name.as_str()))
        };
        let row = zone.rows.iter().find(is_silent)?;
        Some(format!("{}/{}", zone.path.trim_end_matches('/'), row.name))
    })
}

fn has_outputs(attributes: &Map<String, Json>, outputs: &[String]) -> bool {
    outputs.iter().all(|name| attributes.contains_key(name))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn waiting_for_a_summary_function_ends_once_every_zone_has_an_up_to_date_result() {
        let row = |name: &str, own: bool, attributes: Json| {
            let age = 0.0;
            json!({"name": name, "own": own, "age": age, "attributes": attributes})
        };
        let path = |usa: Json, eu: Json, sum: Json| -> Vec<ZoneInfo> {
            let zone = |path: &str, region: bool, rows: Vec<Json>, summary: &Json| {
                let zone = json!({"path": path, "region": region, "rows": rows,
                    "summary": summary, "errors": [], "whole": true});
                serde_json::from_value(zone).unwrap()
            };
            let rows = vec![row("eu", false, eu), row("usa", true, usa)];
            vec![zone("/", false, rows, &sum), zone("/usa", true, Vec::new(), &json!({"users": 2}))]
        };
        let outputs = ["users".to_owned()];
        let silent = |usa, eu, sum| silent(&path(usa, eu, sum), &outputs);
        let users = |count: i32| json!({"users": count});
        assert_eq!(silent(json!({}), json!({}), json!({})).as_deref(), Some("/"));
        assert_eq!(silent(users(2), json!({}), users(2)).as_deref(), Some("/eu"));
        assert_eq!(silent(users(1), users(3), users(4)).as_deref(), Some("/usa"), "it is old");
        assert_eq!(silent(users(2), users(3), users(5)), None);
    }

    #[test]
    fn a_zone_is_within_itself_and_its_ancestors() {
        assert!(is_within("/usa", "/") && is_within("/", "/") && is_within("/usa/ny", "/usa"));
        assert!(!is_within("/usable", "/usa") && !is_within("/", "/usa"));
    }
}
