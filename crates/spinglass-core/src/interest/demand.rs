//! The topics that the fleet subscribes to, for a publisher that opens streams only on demand.

use alloc::collections::BTreeSet;

use spinglass_summary::Row;

use super::pattern::{Matching, Tag};
use super::share::Rating;
use super::{Filter, Interest, Said, SaidTopics, Topics, bits, said, tag};
use crate::id::TopicId;

/// The subscriptions of all known members, except [passive](Rating::PASSIVE) ones.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Demand {
    topics: BTreeSet<Tag>,
    patterns: BTreeSet<Tag>,
    filters: BTreeSet<Filter>,
    has_unlisted: bool,
}

/// The kind of subscription that matches a topic: by name, by wildcard, or only possibly.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum DemandKind {
    /// The topic may have subscribers: some table row has too many subscriptions to list them
    /// exactly.
    Possible,
    /// A subscription by a wildcard pattern matches the topic.
    Pattern,
    /// A subscription by the topic's name.
    Name,
}

impl Demand {
    pub(crate) fn of(own: Interest) -> Self {
        let mut demand = Self::default();
        demand.patterns.extend(active(own.patterns));
        match own.topics {
            Topics::Some(topics) => demand.topics.extend(active(topics)),
            Topics::Many(..) | Topics::All => demand.has_unlisted = true,
        }
        demand
    }

    pub(crate) fn add(&mut self, row: &Row) {
        let Said { topics, patterns, .. } = Said::read(said(row).map(AsRef::as_ref));
        self.patterns.extend(active(patterns));
        match topics {
            SaidTopics::Some(topics) => self.topics.extend(active(topics)),
            SaidTopics::Many(filter, _) => self.filters.extend([*filter]),
            SaidTopics::All => self.has_unlisted = true,
        }
    }

    /// Returns the most specific way in which any member subscribes to the topic with this id and
    /// name, or `None`.
    #[must_use]
    pub fn kind(&self, topic: TopicId, name: &str) -> Option<DemandKind> {
        let matches = |matching: Matching| self.patterns.iter().any(|it| matching.has(*it));
        let contains = |filter: &Filter| {
            bits(tag(topic)).all(|(byte, bit)| filter.get(byte).is_some_and(|it| it & bit > 0))
        };
        if self.topics.contains(&tag(topic)) {
            Some(DemandKind::Name)
        } else if !self.patterns.is_empty() && matches(Matching::of(name)) {
            Some(DemandKind::Pattern)
        } else {
            (self.has_unlisted || self.filters.iter().any(contains)).then_some(DemandKind::Possible)
        }
    }
}

fn active(entries: impl IntoIterator<Item = (Tag, Rating)>) -> impl Iterator<Item = Tag> {
    entries.into_iter().filter(|(_, fraction)| *fraction != Rating::PASSIVE).map(|(tag, _)| tag)
}

#[cfg(test)]
mod tests {
    use spinglass_summary::Name;

    use super::*;
    use crate::interest::{TOPICS, share_in};
    use crate::{Load, Pattern};

    fn row(interest: Interest) -> Row {
        Row::from_iter([(Name::new(TOPICS).unwrap(), interest.encode(400).unwrap())])
    }

    #[test]
    fn passive_subscribers_receive_a_whole_topic_but_do_not_count_as_demand_for_it() {
        let (topic, pattern) = (TopicId([2; 8]).plain(), Pattern::new("a/#").unwrap());
        let agent = |fraction| row(Interest::of([].into_iter(), Load::ANY).and(&pattern, fraction));
        let fifth = Rating::new(0.2).unwrap();
        for (other, kind) in [(Rating::PASSIVE, None), (fifth, Some(DemandKind::Pattern))] {
            let zone = row(Interest::of_rows([agent(Rating::PASSIVE), agent(other)].iter()));
            let mut demand = Demand::default();
            demand.add(&zone);
            assert_eq!((demand.kind(topic, "a/b"), demand.kind(topic, "b")), (kind, None));
            let share = share_in(said(&zone).map(AsRef::as_ref), topic, &Matching::of("a/b"));
            assert_eq!(share.rating, Rating::ALL);
        }
    }
}
