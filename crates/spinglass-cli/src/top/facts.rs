//! Attributes as people read them: with units, and without those that say nothing to them.

use chrono::{DateTime, Local};
use serde_json::{Map, Value as Json};
use spinglass::SERVICES_ATTRIBUTE;
use spinglass_agent::escape::plain;

use super::words::{ago, bytes, percent};
use crate::values::shown;

/// The built-in attributes of agents, which are displayed after user-defined ones, in this order.
const KNOWN: [&str; 13] = [
    "alarms",
    "capped",
    "load",
    "cpus",
    "memory",
    "memory_used",
    "agent",
    "booted",
    "os",
    "arch",
    "kernel",
    "hostname",
    "contacts",
];
/// Attributes omitted from attribute lists, because they are internal or shown elsewhere on the
/// screen.
const ELSEWHERE: [&str; 6] = ["id", "zone", "depth", "nmembers", "unheard", "down"];
/// The name prefix of the attributes that the default summary function computes.
const FLEET: &str = "fleet_";
/// The prefix of an attribute value that refers to an object (a shared file).
const OBJECT: &str = "object:";

/// Whether an attribute is shown to users.
pub(super) fn is_for_people(name: &str) -> bool {
    !name.starts_with('&') && !name.starts_with(FLEET) && !ELSEWHERE.contains(&name)
}

/// Returns an attribute's sort key for display: user-defined attributes first, then built-in ones.
pub(super) fn rank(name: &str) -> usize {
    KNOWN.iter().position(|known| *known == name).map_or(0, |at| at + 1)
}

/// The attributes shown to users, in display order, with formatted values.
pub(super) fn facts(attributes: &Map<String, Json>, now: DateTime<Local>) -> Vec<(String, String)> {
    let mut names: Vec<&String> = attributes.keys().filter(|name| is_for_people(name)).collect();
    names.sort_by(|a, b| rank(a).cmp(&rank(b)).then_with(|| a.cmp(b)));
    let fact = |name: &String| (plain(name).into_owned(), says(name, attributes.get(name), now));
    names.into_iter().map(fact).collect()
}

/// An attribute's value with its unit, safe to print.
pub(super) fn says(name: &str, value: Option<&Json>, now: DateTime<Local>) -> String {
    let Some(value) = value.filter(|value| !value.is_null()) else { return String::new() };
    let number = value.as_f64();
    let text = match (name, number) {
        ("memory", Some(size)) => bytes(size),
        ("memory_used", Some(share)) => percent(share),
        ("booted", Some(seconds)) => ago(now.timestamp() as f64 - seconds),
        ("agent", _) => shown(value).trim_start_matches("spinglass ").into(),
        (SERVICES_ATTRIBUTE, _) => shown(value).replace(" ?", ": "),
        ("os", _) => system(&shown(value)),
        (_, Some(number)) if value.is_f64() => ((number * 1000.0).round() / 1000.0).to_string(),
        _ => object(value).unwrap_or_else(|| shown(value)),
    };
    plain(&text).into_owned()
}

/// Shortens an OS name, such as `Linux (Debian GNU/Linux 12)` to `Debian 12`.
fn system(text: &str) -> String {
    let inner = text.strip_prefix("Linux (").and_then(|text| text.strip_suffix(')'));
    inner.unwrap_or(text).replace("GNU/Linux ", "")
}

/// Formats an attribute value that refers to an object (a shared file) as "file of SIZE". Returns
/// `None` for other values.
fn object(value: &Json) -> Option<String> {
    let size = value.as_str()?.strip_prefix(OBJECT)?.split_once(':')?.1.parse().ok()?;
    Some(format!("file of {}", bytes(size)))
}

#[cfg(test)]
mod tests {
    use chrono::TimeZone as _;
    use serde_json::json;

    use super::*;

    #[test]
    fn a_failing_service_is_shown_with_its_reason() {
        let services = json!("db:5432, web:80 failing ?HTTP 503");
        let shown = says("services", Some(&services), Local::now());
        assert_eq!(shown, "db:5432, web:80 failing: HTTP 503");
    }

    #[test]
    fn attributes_are_filtered_and_formatted_for_display() {
        let now = Local.timestamp_opt(10_000_000, 0).unwrap();
        let attributes = json!({
            "&topics": "x",
            "id": "web1",
            "depth": 0,
            "fleet_cpus": 3,
            "os": "Linux (Debian GNU/Linux 12)",
            "rack": [1, "b"],
            "share": 0.123_456,
            "booted": 9_990_000,
            "memory": 1_073_741_824_u64,
            "agent": "spinglass 0.2.0",
            "app": "object:0123456789abcdef0123456789abcdef:2048",
            "note": "a\x1b[31m",
        });
        let facts = facts(attributes.as_object().unwrap(), now);
        let facts: Vec<_> = facts.iter().map(|(name, says)| format!("{name} {says}")).collect();
        let expected = [
            "app file of 2.0 KiB",
            "note a\\u{1b}[31m",
            "rack 1 b",
            "share 0.123",
            "memory 1.0 GiB",
            "agent 0.2.0",
            "booted 2 h ago",
            "os Debian 12",
        ];
        assert_eq!(facts, expected);
    }
}
