//! The first levels of topics that a broker wants, by which others choose what to send it.

use std::sync::Arc;

use spinglass::gateway::{Malformed, Reader};

use super::codec::Codec;
use super::topic;

/// A set with more levels becomes that of all, so that it fits into a heartbeat.
const LEVELS_MAX: usize = 128;

/// A set of first levels. They are hashed, so it may contain a few more than were added.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Levels {
    All,
    /// The hashes, in rising order.
    Some(Arc<[u16]>),
}

impl Default for Levels {
    fn default() -> Self {
        Self::Some(Arc::default())
    }
}

fn first_level(text: &str) -> &str {
    text.split_once('/').map_or(text, |(level, _)| level)
}

fn hash(level: &str) -> u16 {
    crc32fast::hash(level.as_bytes()) as u16
}

impl Levels {
    pub(crate) fn of_filters<'a>(filters: impl IntoIterator<Item = &'a Arc<str>>) -> Self {
        let mut levels = Self::default();
        for filter in filters {
            levels.add_filter(filter);
        }
        levels
    }

    /// Adds the levels that a plain or shared filter can match. Returns whether any is new.
    pub(crate) fn add_filter(&mut self, filter: &str) -> bool {
        match first_level(topic::split_share(filter).1) {
            "+" | "#" => std::mem::replace(self, Self::All) != Self::All,
            level => self.insert(hash(level)),
        }
    }

    pub(crate) fn add(&mut self, other: &Self) {
        match other {
            Self::All => *self = Self::All,
            Self::Some(hashes) => {
                for hash in hashes.iter() {
                    self.insert(*hash);
                }
            }
        }
    }

    fn insert(&mut self, hash: u16) -> bool {
        let Self::Some(hashes) = self else { return false };
        let Err(at) = hashes.binary_search(&hash) else { return false };
        let mut more = hashes.to_vec();
        more.insert(at, hash);
        *self = if more.len() > LEVELS_MAX { Self::All } else { Self::Some(more.into()) };
        true
    }

    pub(crate) fn has_topic(&self, topic: &str) -> bool {
        match self {
            Self::All => true,
            Self::Some(hashes) => hashes.binary_search(&hash(first_level(topic))).is_ok(),
        }
    }

    pub(crate) fn covers(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::All, _) => true,
            (Self::Some(_), Self::All) => false,
            (Self::Some(own), Self::Some(other)) => {
                other.iter().all(|hash| own.binary_search(hash).is_ok())
            }
        }
    }
}

impl Codec for Levels {
    fn encode(&self, out: &mut Vec<u8>) {
        match self {
            Self::All => None::<Arc<[u16]>>.encode(out),
            Self::Some(hashes) => Some(Arc::clone(hashes)).encode(out),
        }
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let Some(hashes) = Option::<Arc<[u16]>>::read(reader)? else { return Ok(Self::All) };
        if hashes.len() > LEVELS_MAX || !hashes.is_sorted_by(|one, next| one < next) {
            return Err(Malformed);
        }
        Ok(Self::Some(hashes))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(filters: &[&str]) -> Levels {
        Levels::of_filters(&filters.iter().map(|it| Arc::from(*it)).collect::<Vec<_>>())
    }

    #[test]
    fn a_filter_adds_its_first_level_or_all() {
        let levels = of(&["sales/+/total", "$share/tills/prices/#", "/lead"]);
        for (topic, is_wanted) in [
            ("sales", true),
            ("prices/1", true),
            ("/x", true),
            ("tills/1", false),
            ("salesx", false),
        ] {
            assert_eq!(levels.has_topic(topic), is_wanted, "{topic}");
        }
        assert_eq!([of(&["+/status"]), of(&["a", "$share/g/#"])], [Levels::All, Levels::All]);
        assert!(levels.covers(&of(&["sales"])) && !of(&["sales"]).covers(&levels));
        assert_eq!(Levels::parse(&levels.to_bytes()), Ok(levels));
    }

    #[test]
    fn too_many_levels_become_all() {
        let filters: Vec<Arc<str>> = (0..200).map(|it| format!("{it}/command").into()).collect();
        assert_ne!(Levels::of_filters(&filters[..LEVELS_MAX]), Levels::All);
        assert_eq!(Levels::of_filters(&filters), Levels::All);
    }
}
