//! Subscriptions by pattern. Topics are matched as packets come: until a topic's text is known any
//! pattern may match it, so its packets are held, and not delivered.

use alloc::collections::{BTreeMap, VecDeque};
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::net::SocketAddr;

use crate::config::Start;
use crate::event::Gap;
use crate::id::{MemberId, TopicId};
use crate::interest::pattern::{LEVEL_PATTERNS_MAX, PATTERNS_MAX, Pattern, PatternError};
use crate::interest::share::Rating;
use crate::members::Members;
use crate::multicast::{Cx, Multicast};

/// The start position and sampling fraction of a wildcard subscription.
pub(in crate::multicast) type Taken = (Start, Rating);

/// The patterns that this member subscribes to.
#[derive(Debug, Default)]
pub(in crate::multicast) struct Patterns {
    /// The start position and sampling fraction of each subscribed pattern.
    taken: BTreeMap<Pattern, Taken>,
    /// The resulting subscription for each topic that was checked against the patterns; `None` if
    /// none matches.
    matched: BTreeMap<TopicId, Option<Taken>>,
    /// Changes in the set of matching topics that the application has not received yet.
    unreported: VecDeque<MatchChange>,
}

/// A change in the set of topics that match this member's wildcard subscriptions.
#[derive(Debug)]
pub(crate) enum MatchChange {
    Matched(TopicId, Arc<str>),
    /// The topic has no stream left. It is checked against the wildcard subscriptions again before
    /// its next message.
    Idle(TopicId),
    /// Packets were lost before their topic could be matched. This affects wildcard subscribers
    /// with this start position or an earlier one.
    Missed(Gap, Start),
}

impl Patterns {
    /// Whether `topic` has not been checked against the subscribed patterns yet.
    pub(in crate::multicast) fn leave_open(&self, topic: TopicId) -> bool {
        !self.matched.contains_key(&topic.plain())
    }

    fn has_capacity_for(&self, pattern: &Pattern) -> bool {
        let is_level = pattern.is_whole_level();
        let most = if is_level { LEVEL_PATTERNS_MAX } else { PATTERNS_MAX };
        self.taken.contains_key(pattern)
            || self.taken.keys().filter(|it| it.is_whole_level() == is_level).count() < most
    }

    /// Sets the subscription of a pattern; [`Rating::NONE`] removes it.
    fn take(&mut self, pattern: &Pattern, taken: Taken) {
        if taken.1 > Rating::NONE {
            self.taken.insert(pattern.clone(), taken);
        } else {
            self.taken.remove(pattern);
        }
        self.matched.clear();
    }

    /// Merges the subscriptions of all patterns that `matches` accepts: the earliest start and the
    /// largest sampling fraction.
    fn most(&self, matches: impl Fn(&Pattern) -> bool) -> Option<Taken> {
        let matching = self.taken.iter().filter(|(pattern, _)| matches(pattern));
        matching.map(|(_, taken)| *taken).reduce(|one, other| {
            let buffered = [one.0, other.0].contains(&Start::Buffered);
            (if buffered { Start::Buffered } else { Start::Live }, one.1.max(other.1))
        })
    }
}

impl Multicast {
    /// Subscribes to a share of all topics that a pattern matches; [`Rating::NONE`] removes the
    /// pattern.
    ///
    /// # Errors
    /// There are too many patterns; nothing changed.
    pub(crate) fn subscribe_pattern(
        &mut self,
        pattern: &Pattern,
        taken: Taken,
        cx: &mut Cx<'_>,
    ) -> Result<(), PatternError> {
        if self.patterns.as_ref().is_some_and(|patterns| !patterns.has_capacity_for(pattern)) {
            return Err(PatternError::TooMany);
        }
        self.meet_anew(None, cx);
        self.track_pattern(pattern, taken.1, cx.now);
        let mut patterns = self.patterns.take().unwrap_or_default();
        patterns.take(pattern, taken);
        self.patterns = Some(patterns).filter(|patterns| !patterns.taken.is_empty());
        self.rate_streams(None, cx);
        Ok(())
    }

    /// The subscribed topic patterns, each with the fraction of messages that it receives.
    pub(in crate::multicast) fn patterns(&self) -> impl Iterator<Item = (&Pattern, Rating)> {
        let all = self.patterns.iter().flat_map(|patterns| &patterns.taken);
        all.map(|(pattern, (_, fraction))| (pattern, *fraction))
    }

    /// Iterates over the topics that match a wildcard subscription.
    pub(in crate::multicast) fn topics_matched(&self) -> impl Iterator<Item = TopicId> {
        let all = self.patterns.iter().flat_map(|patterns| &patterns.matched);
        all.filter(|(_, taken)| taken.is_some()).map(|(topic, _)| *topic)
    }

    /// Returns the combined wildcard subscription for `topic`, if the topic was found to match a
    /// pattern.
    pub(in crate::multicast) fn matched(&self, topic: TopicId) -> Option<Taken> {
        self.patterns.as_ref()?.matched.get(&topic.plain()).copied().flatten()
    }

    /// Whether this member has wildcard subscriptions against which `topic` has not been checked
    /// yet.
    pub(crate) fn is_unresolved(&self, topic: TopicId) -> bool {
        self.patterns.as_ref().is_some_and(|patterns| patterns.leave_open(topic))
    }

    /// For a topic not yet checked against the patterns, the earliest start and largest sampling
    /// fraction of those that may match it.
    pub(in crate::multicast) fn perhaps(&self, topic: TopicId, cx: &Cx<'_>) -> Option<Taken> {
        let patterns = self.patterns.as_ref().filter(|patterns| patterns.leave_open(topic))?;
        let text = cx.members.text(topic);
        patterns.most(|pattern| text.is_none_or(|text| pattern.matches(text)))
    }

    /// Checks a topic against the patterns now that its name is known, and starts delivery if one
    /// matches and it is `allowed`.
    pub(crate) fn resolve(
        &mut self,
        topic: TopicId,
        text: &Arc<str>,
        allowed: bool,
        cx: &mut Cx<'_>,
    ) {
        let is_used = self.streams.of_topic(topic).next().is_some();
        let Some(patterns) = self.patterns.as_mut().filter(|_| is_used) else { return };
        let taken = patterns.most(|pattern| pattern.matches(text)).filter(|_| allowed);
        patterns.matched.insert(topic, taken);
        patterns.unreported.extend(taken.map(|_| MatchChange::Matched(topic, Arc::clone(text))));
        self.rate_streams(Some(topic), cx);
        if let Some((start, _)) = taken {
            self.begin_topic(topic, start, cx);
        }
    }

    /// Removes and returns the next unreported change in the topics that the patterns match.
    pub(crate) fn take_match_change(&mut self) -> Option<MatchChange> {
        self.patterns.as_mut()?.unreported.pop_front()
    }

    /// Reports a gap to wildcard subscribers, for packets lost before their topic could be checked
    /// against the patterns.
    pub(in crate::multicast) fn report_missed(&mut self, gap: Gap, start: Start, cx: &mut Cx<'_>) {
        if let Some(patterns) = self.patterns.as_mut().filter(|_| gap.packets > 0) {
            cx.stats.gaps += u64::from(!gap.is_recoverable);
            patterns.unreported.push_back(MatchChange::Missed(gap, start));
        }
    }

    /// Forgets whether a topic matches the wildcard subscriptions, once it has no stream left.
    pub(in crate::multicast) fn forget_match(&mut self, topic: TopicId) {
        if let Some(patterns) = &mut self.patterns
            && patterns.matched.remove(&topic).is_some()
        {
            patterns.unreported.push_back(MatchChange::Idle(topic));
        }
    }

    /// The topics of active streams that still need to be checked against the patterns, or whose
    /// unknown names affect routing.
    pub(crate) fn topics_unnamed(&self, members: &Members) -> Vec<TopicId> {
        if !members.know_patterns() && self.patterns.is_none() {
            return Vec::new();
        }
        let others = self.streams.active().filter(|stream| stream.id.sender != self.own);
        let active =
            others.filter(|it| it.newest.kept(self.round) > 0 || it.newest.is_young(self.round));
        let topics = active.map(|it| it.id.topic.plain());
        let is_unnamed = |it: &TopicId| self.is_unresolved(*it) || members.text(*it).is_none();
        let mut topics: Vec<_> = topics.filter(is_unnamed).collect();
        topics.dedup();
        topics
    }

    /// Picks the member to ask for a topic's name. Attempts alternate between its senders, which
    /// know it but may be gone, and the member that a packet came `from`, or any subscriber.
    pub(crate) fn text_source(
        &self,
        topic: TopicId,
        from: Option<MemberId>,
        attempt: u32,
        cx: &mut Cx<'_>,
    ) -> Option<SocketAddr> {
        let member = if attempt.is_multiple_of(2) {
            from
        } else {
            let mut streams = self.streams_of_others(Some(topic));
            if !streams.iter().all(|it| cx.members.has_left(it.sender)) {
                streams.retain(|it| !cx.members.has_left(it.sender));
            }
            let turn = (attempt as usize / 2).checked_rem(streams.len());
            turn.and_then(|turn| streams.get(turn)).map(|it| it.sender)
        };
        let address = member.and_then(|member| cx.members.address_of(member));
        address.or_else(|| cx.members.choose_partner(Some((topic, Rating::NONE))))
    }

    /// The distinct topics of all tracked streams from other members.
    pub(crate) fn topics_met(&self) -> Vec<TopicId> {
        let others = self.streams.all().filter(|stream| stream.id.sender != self.own);
        let mut topics: Vec<TopicId> = others.map(|stream| stream.id.topic.plain()).collect();
        topics.sort_unstable();
        topics.dedup();
        topics
    }
}
