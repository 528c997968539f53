//! Declarations of services: from a file, a command or a request.
//!
//! ```toml
//! [service.web]
//! port = 8080
//! tags = ["v2"]
//! check = { http = "/healthz", every = "2s", timeout = "1s", fall = 2, rise = 2 }
//! ```
//!
//! `[[service.web]]` declares several instances on one machine.

use std::collections::BTreeMap;
use std::fmt;
use std::net::IpAddr;
use std::time::Duration;

use serde::de::value::{MapAccessDeserializer, SeqAccessDeserializer};
use serde::de::{Error as _, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use spinglass::{Layout, Service};

use super::load::Load;
use super::pack::Pack;
use super::partitioned::{Moves, Spread};
use super::{Check, Kind};

/// The default time for which a drained service may still receive clients.
const DRAIN: Duration = Duration::from_secs(5);
/// Minimum similarity of an unknown setting and a known one for the latter to be suggested.
const LIKENESS_MIN: f64 = 0.7;

/// The user's configuration of one service instance: its port, health check, weight, and failover
/// or partitioning settings.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Declaration {
    /// The port on which the service instance listens for clients.
    pub port: u16,
    /// The service's address, if that is not the agent's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub address: Option<IpAddr>,
    /// Labels by which clients can select among the service's instances.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tags: Vec<String>,
    /// The instance's share of the clients, relative to other instances; 100 by default.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub weight: Option<u8>,
    /// How to measure the instance's load. Its weight is then adjusted so that all instances are
    /// equally busy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub load: Option<Load>,
    /// Hooks for a failover group, in which one instance is the primary.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pack: Option<Pack>,
    /// The number of partitions that the instances share.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub partitions: Option<u16>,
    /// The replication factor: how many service instances hold each partition; 1 by default.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub copies: Option<u8>,
    /// How the copies of a partition are spread over the fleet.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub spread: Option<Spread>,
    /// The shell commands that run when a partition moves to or from this instance.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub moves: Option<Moves>,
    /// The health check. By default the service's port must accept connections.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub check: Option<Check>,
    /// How long `service drain` waits for clients to go elsewhere.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub drain: Option<Span>,
}

impl Declaration {
    /// Creates a declaration for a service on `port`, with default settings.
    #[must_use]
    pub const fn new(port: u16) -> Self {
        Self {
            port,
            address: None,
            tags: Vec::new(),
            weight: None,
            load: None,
            pack: None,
            partitions: None,
            copies: None,
            spread: None,
            moves: None,
            check: None,
            drain: None,
        }
    }

    /// Builds the `Service` record that is published to other agents under `name`.
    #[must_use]
    pub fn service(&self, name: &str) -> Service {
        let mut service = Service::new(name, self.port);
        (service.address, service.partitions) = (self.address, self.partitions);
        service.tags.clone_from(&self.tags);
        service.weight = self.weight.unwrap_or(service.weight);
        service
    }

    /// The service's health check; a TCP check if none is declared.
    #[must_use]
    pub fn check(&self) -> Check {
        self.check.clone().unwrap_or_else(|| Check::new(Kind::Tcp))
    }

    /// Returns the drain period: how long clients may keep arriving after the service starts
    /// draining.
    #[must_use]
    pub fn drain(&self) -> Duration {
        self.drain.map_or(DRAIN, |drain| drain.0)
    }

    /// How the service is partitioned, if it is.
    #[must_use]
    pub(crate) fn layout(&self) -> Option<Layout> {
        Some(Layout {
            partitions: self.partitions?,
            copies: self.copies.unwrap_or(1),
            spreads: self.spread.is_some(),
            has_data: self.moves.as_ref().is_some_and(|moves| moves.copy.is_some()),
        })
    }

    /// Whether the declaration contains shell commands for the agent to run: as a health check, a
    /// load probe or hooks.
    #[must_use]
    pub(crate) fn runs_commands(&self) -> bool {
        matches!(self.check().kind, Kind::Run(_))
            || matches!(self.load, Some(Load::Run(_)))
            || self.has_hooks()
    }

    /// Whether the service has failover or partition hooks, which must run before it is
    /// deregistered.
    pub(super) const fn has_hooks(&self) -> bool {
        self.pack.is_some() || self.moves.is_some()
    }

    /// Validates the declaration of the service `name`.
    ///
    /// # Errors
    /// A part of it is malformed; the text says which, and what to write.
    pub fn mistakes(&self, name: &str) -> Result<(), String> {
        self.service(name).check().map_err(|error| error.to_string())?;
        match self.layout() {
            Some(_) if self.pack.is_some() => {
                return Err("a service has `partitions` or `pack`, not both".into());
            }
            Some(_) if self.load.is_some() => {
                return Err("with `load`, partitions would keep moving: give a `weight`".into());
            }
            Some(layout) => layout.check().map_err(|error| error.to_string())?,
            None if self.copies.is_some() || self.spread.is_some() || self.moves.is_some() => {
                return Err("`copies`, `spread` and `moves` need `partitions`, such as 256".into());
            }
            None => (),
        }
        self.check.as_ref().map_or(Ok(()), Check::mistakes)
    }
}

/// A duration as people write it: `500ms`, `2s`, `1m`, `1h`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Span(pub Duration);

impl Span {
    const UNITS: [(&'static str, u64); 4] =
        [("ms", 1), ("s", 1000), ("m", 60_000), ("h", 3_600_000)];

    /// Parses a duration such as `2s`, which must be between 10 ms and one day.
    ///
    /// # Errors
    /// The text is invalid; the error says how to write one.
    pub fn parse(text: &str) -> Result<Self, String> {
        let is_in_range = |it: &Duration| (10..=86_400_000).contains(&it.as_millis());
        crate::duration::parse(text).filter(is_in_range).map(Self).ok_or_else(|| {
            format!("invalid duration {text:?}: use 500ms, 2s or 1h30m, from 10ms to 24h")
        })
    }
}

impl fmt::Display for Span {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ms = self.0.as_millis();
        let fits = |unit: &&(&str, u64)| ms.is_multiple_of(u128::from(unit.1));
        let (name, size) = Self::UNITS.iter().rev().find(fits).unwrap_or(&Self::UNITS[0]);
        write!(formatter, "{}{name}", ms / u128::from(*size))
    }
}

impl Serialize for Span {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Span {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Self::parse(&String::deserialize(deserializer)?).map_err(D::Error::custom)
    }
}

/// The declarations under one service name in a TOML file: a single table, or an array for several
/// instances on this machine.
#[derive(Debug)]
struct Declarations(Vec<Declaration>);

impl<'de> Deserialize<'de> for Declarations {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Either;
        impl<'de> Visitor<'de> for Either {
            type Value = Declarations;

            fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
                formatter.write_str("a table such as [service.web]")
            }

            fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<Declarations, A::Error> {
                let one = Declaration::deserialize(MapAccessDeserializer::new(map))?;
                Ok(Declarations(vec![one]))
            }

            fn visit_seq<A: SeqAccess<'de>>(self, seq: A) -> Result<Declarations, A::Error> {
                Vec::deserialize(SeqAccessDeserializer::new(seq)).map(Declarations)
            }
        }
        deserializer.deserialize_any(Either)
    }
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    #[serde(default)]
    service: BTreeMap<String, Declarations>,
}

/// Parses and validates the text of a TOML service file, and returns each declaration with its
/// service name.
///
/// # Errors
/// The text is malformed, or declares what can't be. The error names the line and the cure.
pub fn read(text: &str) -> Result<Vec<(String, Declaration)>, String> {
    let line = |at: usize| 1 + text.get(..at).unwrap_or_default().matches('\n').count();
    let file: File = toml::from_str(text).map_err(|error| {
        let at = error.span().map_or(0, |span| span.start);
        format!("line {}: {}", line(at), explained(error.message()))
    })?;
    let mut all = Vec::new();
    for (name, Declarations(those)) in file.service {
        for declaration in those {
            // The table's heading stands for all that its parts do wrong together.
            let heading = format!("[service.{name}]");
            let at = text.find(&heading).or_else(|| text.find(&name)).unwrap_or(0);
            let wrong = |error: String| format!("line {}: {name}: {error}", line(at));
            declaration.mistakes(&name).map_err(wrong)?;
            let is_same =
                |(other, it): &(String, Declaration)| *other == name && it.port == declaration.port;
            if all.iter().any(is_same) {
                return Err(wrong(format!("port {} is declared twice", declaration.port)));
            }
            all.push((name.clone(), declaration));
        }
    }
    Ok(all)
}

/// Rewrites a TOML parser error for users, suggesting the closest known setting for an unknown one.
fn explained(message: &str) -> String {
    let mut quoted = message.split('`').skip(1).step_by(2);
    let first = quoted.next();
    if let Some(unknown) = first.filter(|_| message.starts_with("unknown field")) {
        let likeness = |known: &&str| strsim::jaro_winkler(known, unknown);
        let known: Vec<&str> = quoted.collect();
        let best = known.iter().copied().max_by(|a, b| likeness(a).total_cmp(&likeness(b)));
        let hint = match best.filter(|best| likeness(best) >= LIKENESS_MIN) {
            Some(best) => format!("; do you mean {best:?}?"),
            None => format!("; there are {}", known.join(", ")),
        };
        return format!("there is no setting {unknown:?}{hint}");
    }
    if let Some(missing) = first.filter(|_| message.starts_with("missing field")) {
        return format!("it needs {missing:?}");
    }
    message.trim().replace('\n', " ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_toml_service_file_parses_into_one_declaration_per_instance() {
        let text = "[service.web]\nport = 8080\ntags = [\"v2\"]\nweight = 50\nload = \"cpu\"\n\
                    drain = \"10s\"\n\
                    check = { http = \"/healthz\", every = \"500ms\", fall = 3 }\n\
                    [[service.api]]\nport = 1\n[[service.api]]\nport = 2\ncheck = \"tcp\"\n";
        let all = read(text).unwrap();
        let ports: Vec<_> = all.iter().map(|(name, it)| (name.as_str(), it.port)).collect();
        assert_eq!(ports, [("api", 1), ("api", 2), ("web", 8080)]);
        let web = &all[2].1;
        assert_eq!((web.weight, web.drain()), (Some(50), Duration::from_secs(10)));
        assert_eq!(web.check().to_string(), "http:/healthz");
        let again: Declaration =
            serde_json::from_str(&serde_json::to_string(web).unwrap()).unwrap();
        assert_eq!(again, *web);
        assert!(read("").unwrap().is_empty());
    }

    #[test]
    fn errors_in_a_service_file_give_the_line_and_a_suggestion() {
        let error = |text: &str| read(text).unwrap_err();
        let cases = [
            (
                "[service.web]\nport = 1\nprot = 8080\n",
                r#"line 3: there is no setting "prot"; do you mean "port"?"#,
            ),
            ("[service.web]\ntags = []\n", r#"line 1: it needs "port""#),
            (
                "\n[service.web]\nport = 0\n",
                "line 2: web: a service needs its port, from 1 to 65535",
            ),
            ("[service.Web]\nport = 1\n", "line 1: Web: invalid service name \"Web\""),
            ("[service.web]\nport = 70000\n", "line 2: "),
            (
                "[service.web]\nport = 1\ncheck = { http = \"/\", every = \"often\" }\n",
                "line 3: invalid duration \"often\"",
            ),
            (
                "[service.web]\nport = 1\ncheck = { every = \"2s\" }\n",
                "line 3: a check needs one of http",
            ),
            (
                "[service.web]\nport = 1\ncheck = { tcp = true, timeout = \"2s\" }\n",
                "line 1: web: the timeout",
            ),
            ("[[service.a]]\nport = 1\n[[service.a]]\nport = 1\n", "port 1 is declared twice"),
            (
                "[servce.web]\nport = 1\n",
                r#"line 1: there is no setting "servce"; do you mean "service"?"#,
            ),
            ("[service.a]\nport = 1\npartitions = 0\n", "1 to 4096 partitions"),
            ("[service.a]\nport = 1\ncopies = 2\n", "need `partitions`"),
            ("[service.a]\nport = 1\npartitions = 2\nload = \"cpu\"\n", "keep moving"),
            ("[service.a]\nport = 1\nmoves = { cpy = \"\" }\n", "do you mean \"copy\""),
            ("[service.web\n", "line 1: "),
        ];
        for (text, expected) in cases {
            assert!(error(text).contains(expected), "{text}: {}", error(text));
        }
    }

    #[test]
    fn durations_round_trip_and_invalid_ones_are_rejected() {
        for text in ["500ms", "2s", "90s", "1m", "24h", "1500ms"] {
            assert_eq!(Span::parse(text).unwrap().to_string(), text);
        }
        for text in ["", "2", "s", "0s", "1ms", "25h", "-1s", "2 weeks", "99999999999999999999s"] {
            assert!(Span::parse(text).is_err(), "{text}");
        }
    }
}
