//! A service at a port of a machine, and the text by which an agent's row advertises it.
//!
//! ```text
//! web:8080, db:5432 failing w=50 #primary @10.0.0.7 ?connection refused
//! ```
//!
//! Entries are separated by `, `, their fields by a blank. A bare word is the state, `w=` the
//! weight, `u=` the use in percent, `p=` the number of partitions, `#` a tag, `@` the address;
//! after `?` comes the reason of the state, to the entry's end. Readers skip fields that they do
//! not know, and use no instance whose state they do not know.

use std::fmt;
use std::net::IpAddr;

/// The maximum length of a service name, which must fit in a DNS label.
const NAME_BYTES_MAX: usize = 63;
/// Maximum number of tags of a service.
const TAGS_MAX: usize = 8;
/// The maximum length, in bytes, of the text that explains an instance's health state.
const REASON_BYTES_MAX: usize = 60;
/// The default load-balancing weight of a service instance.
const WEIGHT: u8 = 100;

/// The health state of a service instance.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Health {
    /// The service instance is healthy.
    #[default]
    Passing,
    /// The service instance still accepts clients, but its health check reports a warning.
    Warning,
    /// The service instance is draining before shutdown, and gets no new clients.
    Draining,
    /// The service instance is unhealthy, and gets no clients.
    Failing,
}

impl Health {
    const WORDS: [(Self, &'static str); 4] = [
        (Self::Passing, "passing"),
        (Self::Warning, "warning"),
        (Self::Draining, "draining"),
        (Self::Failing, "failing"),
    ];

    /// Whether an instance in this state accepts new clients.
    #[must_use]
    pub const fn is_usable(self) -> bool {
        matches!(self, Self::Passing | Self::Warning)
    }

    /// The state's name, such as `passing`.
    #[must_use]
    pub fn word(self) -> &'static str {
        Self::WORDS.iter().find(|(health, _)| *health == self).map_or("failing", |(_, word)| word)
    }
}

impl fmt::Display for Health {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.word())
    }
}

/// A service at a port of a machine.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Service {
    /// The service's name: up to 63 of `a-z`, `0-9` and `-`.
    pub name: String,
    /// The port on which the service accepts clients.
    pub port: u16,
    /// The service's address, if that is not the agent's.
    pub address: Option<IpAddr>,
    /// Labels, such as `primary`, by which clients can filter instances.
    pub tags: Vec<String>,
    /// The instance's share of the clients, relative to that of other instances; 100 by default.
    pub weight: u8,
    /// The instance's load, in percent of its capacity, if it reports one.
    pub load: Option<u8>,
    /// The number of [partitions](crate::Partitions) into which the service is sharded, if any.
    pub partitions: Option<u16>,
    /// The health state, which decides whether the instance gets new clients.
    pub health: Health,
    /// An explanation of the health state when it is not passing, such as "connection refused".
    pub reason: String,
}

/// The reason why a service can't be offered.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum BadService {
    /// The service name is not a valid DNS label.
    #[error("invalid service name {0:?}: use up to 63 of a-z, 0-9 and '-', as in DNS names")]
    Name(String),
    /// A service tag is not a valid DNS label.
    #[error("invalid tag {0:?}: use up to 63 letters, digits, '-' and '_'")]
    Tag(String),
    /// The service has too many tags.
    #[error("a service has at most {TAGS_MAX} tags")]
    Tags,
    /// Port 0 is invalid.
    #[error("a service needs its port, from 1 to 65535")]
    Port,
    /// The service's address does not identify a single machine.
    #[error("invalid address {0}: clients cannot reach it")]
    Address(IpAddr),
    /// The service's load-balancing weight is 0, which is invalid because it would get no clients.
    #[error("a weight is from 1 to 255; to keep clients away, drain the service")]
    Weight,
}

impl Service {
    /// The `reason` text of an instance that counts as failing because its first health check has
    /// not finished.
    pub const NOT_CHECKED: &str = "not checked yet";

    /// Creates a healthy service with this name and port.
    #[must_use]
    pub fn new(name: &str, port: u16) -> Self {
        Self {
            name: name.into(),
            port,
            address: None,
            tags: Vec::new(),
            weight: WEIGHT,
            load: None,
            partitions: None,
            health: Health::default(),
            reason: String::new(),
        }
    }

    /// Adds a tag by which clients can select this instance.
    #[must_use]
    pub fn tag(mut self, tag: &str) -> Self {
        self.tags.push(tag.into());
        self
    }

    /// Whether the service has a tag. Capitals do not matter, as in DNS names.
    #[must_use]
    pub fn has_tag(&self, tag: &str) -> bool {
        self.tags.iter().any(|own| own.eq_ignore_ascii_case(tag))
    }

    /// Validates the service's name, tags, address, port and weight.
    ///
    /// # Errors
    /// A part of it is malformed.
    pub fn check(&self) -> Result<(), BadService> {
        let is_edge = |letter: u8| letter.is_ascii_lowercase() || letter.is_ascii_digit();
        let name = self.name.as_bytes();
        let has_edges = name.first().is_some_and(|it| is_edge(*it))
            && name.last().is_some_and(|it| is_edge(*it));
        let is_label = name.iter().all(|letter| is_edge(*letter) || *letter == b'-');
        if !has_edges || !is_label || name.len() > NAME_BYTES_MAX {
            return Err(BadService::Name(self.name.clone()));
        }
        if let Some(bad) = self.tags.iter().find(|tag| !is_tag(tag)) {
            return Err(BadService::Tag(bad.clone()));
        }
        if self.tags.len() > TAGS_MAX {
            return Err(BadService::Tags);
        }
        if let Some(address) = self.address.filter(|it| it.is_unspecified() || it.is_multicast()) {
            return Err(BadService::Address(address));
        }
        match (self.port, self.weight) {
            (0, _) => Err(BadService::Port),
            (_, 0) => Err(BadService::Weight),
            _ => Ok(()),
        }
    }

    /// Parses one entry of an agent's advertised service list, such as `web:8080`. Returns `None`
    /// if it is invalid.
    #[must_use]
    pub fn parse(entry: &str) -> Option<Self> {
        let (fields, reason) = match entry.split_once(" ?") {
            Some((fields, reason)) => (fields, reason),
            None => (entry, ""),
        };
        let mut fields = fields.split(' ');
        let (name, port) = fields.next()?.split_once(':')?;
        let mut service = Self::new(name, port.parse().ok()?);
        service.reason = reason.chars().take(REASON_BYTES_MAX).collect();
        for field in fields {
            if let Some(tag) = field.strip_prefix('#') {
                service.tags.push(tag.into());
            } else if let Some(address) = field.strip_prefix('@') {
                service.address = Some(address.parse().ok()?);
            } else if let Some(weight) = field.strip_prefix("w=") {
                service.weight = weight.parse().ok()?;
            } else if let Some(load) = field.strip_prefix("u=") {
                service.load = load.parse().ok();
            } else if let Some(count) = field.strip_prefix("p=") {
                service.partitions = count.parse().ok();
            } else if field.bytes().all(|letter| letter.is_ascii_lowercase()) {
                let known = Health::WORDS.iter().find(|(_, word)| *word == field);
                service.health = known.map_or(Health::Failing, |(health, _)| *health);
            }
        }
        service.check().is_ok().then_some(service)
    }
}

fn is_tag(tag: &str) -> bool {
    let is_letter = |it: u8| it.is_ascii_alphanumeric() || matches!(it, b'-' | b'_');
    (1..=NAME_BYTES_MAX).contains(&tag.len()) && tag.bytes().all(is_letter)
}

/// Formats the service as an entry of the list that an agent advertises, such as `web:8080 w=50`.
impl fmt::Display for Service {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { name, port, address, tags, weight, load, partitions, health, reason } = self;
        write!(formatter, "{name}:{port}")?;
        if *health != Health::Passing {
            write!(formatter, " {health}")?;
        }
        if *weight != WEIGHT {
            write!(formatter, " w={weight}")?;
        }
        if let Some(load) = load {
            write!(formatter, " u={load}")?;
        }
        if let Some(count) = partitions {
            write!(formatter, " p={count}")?;
        }
        for tag in tags {
            write!(formatter, " #{tag}")?;
        }
        if let Some(address) = address {
            write!(formatter, " @{address}")?;
        }
        if !reason.is_empty() && *health != Health::Passing {
            let reason = reason.replace([',', '\n', '\r', '\t'], ";");
            let ends = reason.char_indices().map(|(at, letter)| at + letter.len_utf8());
            let end = ends.take_while(|end| *end <= REASON_BYTES_MAX).last().unwrap_or(0);
            write!(formatter, " ?{}", reason.get(..end).unwrap_or_default().trim())?;
        }
        Ok(())
    }
}

/// Encodes services as the comma-separated list that an agent advertises in its table row.
pub(super) fn written<'a>(services: impl IntoIterator<Item = &'a Service>) -> String {
    services.into_iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
}

/// Parses an agent's advertised service list, skipping invalid entries.
pub(super) fn read(text: &str) -> impl Iterator<Item = Service> {
    text.split(", ").filter_map(Service::parse)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn service_definitions_are_encoded_compactly_in_the_gossiped_row() {
        let web = Service::new("web", 8080);
        let mut db = Service::new("db", 5432).tag("primary");
        (db.health, db.weight, db.load) = (Health::Failing, 50, Some(7));
        (db.address, db.reason) = (Some([10, 0, 0, 7].into()), "refused, twice".into());
        let text = written([&web, &db]);
        assert_eq!(text, "web:8080, db:5432 failing w=50 u=7 #primary @10.0.0.7 ?refused; twice");
        db.reason = "refused; twice".into();
        assert_eq!(read(&text).collect::<Vec<_>>(), [web, db]);
    }

    #[test]
    fn service_parsing_skips_unknown_fields_and_invalid_entries() {
        let services: Vec<_> =
            read("a:1 x=7 #t, b:2 asleep, c, d:0, E:5, f:6 w=0, , g:7").collect();
        let names: Vec<_> = services.iter().map(|it| (it.name.as_str(), it.health)).collect();
        let expected = [("a", Health::Passing), ("b", Health::Failing), ("g", Health::Passing)];
        assert_eq!(names, expected);
        assert!(services[0].has_tag("T"));
    }

    #[test]
    fn invalid_service_definitions_are_rejected() {
        let error = |change: fn(&mut Service)| {
            let mut service = Service::new("web", 80);
            change(&mut service);
            service.check().unwrap_err().to_string()
        };
        for name in ["", "-a", "a-", "Web", "a.b", "a b", "ä", "a,b"] {
            assert!(Service::new(name, 80).check().is_err(), "{name}");
        }
        assert!(Service::new(&"a".repeat(64), 80).check().is_err());
        assert!(error(|it| it.port = 0).contains("port"));
        assert!(error(|it| it.weight = 0).contains("drain"));
        assert!(error(|it| it.tags = vec!["a b".into()]).contains("tag"));
        assert!(error(|it| it.tags = vec!["a".into(); 9]).contains("at most 8"));
        assert!(error(|it| it.address = Some([0, 0, 0, 0].into())).contains("0.0.0.0"));
    }

    proptest! {
        #[test]
        fn parsing_arbitrary_text_yields_only_valid_services(text in "[ -~ä]{0,80}") {
            for service in read(&text) {
                prop_assert!(service.check().is_ok());
                let again: Vec<_> = read(&service.to_string()).collect();
                prop_assert_eq!(again.len(), 1);
                prop_assert_eq!(&again[0].name, &service.name);
            }
        }
    }
}
