//! Rights to publish on topics, which a member may only know by the hash of their text.
//!
//! A rule that names a topic in full can be checked by the hash. A pattern with wildcards can
//! only be checked by members that know the text: those that publish or subscribe. All others
//! assume that such a pattern might match the topic, so it can allow but not deny; only `**`
//! matches every topic. So a relay that does not know the text passes on everything that some rule
//! could allow.

use alloc::collections::BTreeMap;
use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::crypto::Crypto;
use crate::crypto::identity::SpiffeId;
use crate::id::{MemberId, TopicId};
use crate::rules::{Action, ActionPattern, Effect, Policy, Rule, TopicPattern};

/// Maximum number of cached publish decisions. A full cache is cleared, and refilled on demand.
const DECISIONS_MAX: usize = 16_384;

/// Whether an access rule's patterns match a topic that is known only by the hash of its name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum About {
    /// The patterns match the topic.
    This,
    /// A wildcard pattern might match, which cannot be decided without the topic name.
    Perhaps,
    /// The patterns do not match the topic.
    Other,
}

/// Decides which members may publish on a topic.
#[derive(Debug, Default)]
pub(super) struct Topics {
    /// For each access rule, the ids of the topics that it names without wildcards.
    exact: Vec<Vec<TopicId>>,
    decisions: BTreeMap<(MemberId, TopicId), bool>,
}

impl Topics {
    pub(super) fn new(policy: Option<&Policy>, crypto: &mut dyn Crypto) -> Self {
        let mut topics = Self::default();
        topics.heed(policy, crypto);
        topics
    }

    /// Recomputes the topic ids that a new access policy names, and clears the cached decisions.
    pub(super) fn heed(&mut self, policy: Option<&Policy>, crypto: &mut dyn Crypto) {
        let rules = policy.map_or(&[][..], Policy::rules);
        let mut exact = |rule: &Rule| -> Vec<TopicId> {
            let topics = patterns(rule).filter(|topic| !topic.has_wildcards());
            topics.map(|topic| TopicId::of_text(topic.as_str(), crypto)).collect()
        };
        self.exact = rules.iter().map(&mut exact).collect();
        self.forget_decisions();
    }

    /// Clears the cached publish decisions, after a change of access rules, certificates or known
    /// topic names.
    pub(super) fn forget_decisions(&mut self) {
        self.decisions.clear();
    }

    /// Whether a member may publish on a topic. If the topic name is unknown (`text` returns
    /// `None`), returns whether some rule could allow it.
    pub(super) fn may_publish(
        &mut self,
        policy: &Policy,
        id: MemberId,
        name: &SpiffeId,
        topic: TopicId,
        text: impl FnOnce() -> Option<Arc<str>>,
    ) -> bool {
        let topic = topic.plain();
        if let Some(known) = self.decisions.get(&(id, topic)) {
            return *known;
        }
        let allowed = match text() {
            Some(text) => policy.decide(name, &Action::Publish(&text)).allowed,
            None => self.might_publish(policy, name, topic),
        };
        if self.decisions.len() >= DECISIONS_MAX {
            self.decisions.clear();
        }
        self.decisions.insert((id, topic), allowed);
        allowed
    }

    /// Whether some access rule could allow a member to publish on a topic that is known only by
    /// the hash of its name.
    fn might_publish(&self, policy: &Policy, name: &SpiffeId, topic: TopicId) -> bool {
        let mut rules = policy.rules().iter().zip(&self.exact);
        let decides = |(rule, exact): (&Rule, &Vec<TopicId>)| {
            if !rule.who.iter().any(|who| who.matches(name)) {
                return None;
            }
            match (about(rule, exact, topic), rule.effect) {
                (About::This | About::Perhaps, Effect::Allow) => Some(true),
                (About::This, Effect::Deny) => Some(false),
                (About::Perhaps, Effect::Deny) | (About::Other, _) => None,
            }
        };
        rules.find_map(decides).unwrap_or(false)
    }
}

fn about(rule: &Rule, exact: &[TopicId], topic: TopicId) -> About {
    if exact.contains(&topic) || patterns(rule).any(|pattern| pattern.as_str() == "**") {
        About::This
    } else if patterns(rule).any(TopicPattern::has_wildcards) {
        About::Perhaps
    } else {
        About::Other
    }
}

fn patterns(rule: &Rule) -> impl Iterator<Item = &TopicPattern> {
    rule.what.iter().filter_map(|what| match what {
        ActionPattern::Publish(topic) => Some(topic),
        ActionPattern::Join(_)
        | ActionPattern::Write { .. }
        | ActionPattern::Subscribe(_)
        | ActionPattern::Install { .. }
        | ActionPattern::Rotate
        | ActionPattern::Respond
        | ActionPattern::Govern
        | ActionPattern::Door(_) => None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rules::NamePattern;
    use alloc::vec;

    #[test]
    fn a_topic_with_an_unknown_name_is_forwarded_if_an_access_rule_might_allow_it() {
        let rule = |effect, who, what| Rule {
            effect,
            who: vec![NamePattern::parse(who).unwrap()],
            what: vec![ActionPattern::parse(what).unwrap()],
        };
        let (bad, all) = ("spiffe://example.org/usa/bad", "spiffe://example.org/**");
        let policy = Policy::new(vec![
            rule(Effect::Deny, bad, "publish grid/ny"),
            rule(Effect::Deny, bad, "publish news"),
            rule(Effect::Allow, all, "publish news"),
            rule(Effect::Allow, "spiffe://example.org/usa/**", "publish grid/*"),
            rule(Effect::Deny, "spiffe://example.org/eu/*", "publish **"),
            rule(Effect::Allow, all, "publish a/*"),
        ]);
        let policy = policy.unwrap();
        let [news, ny, other] = [1, 2, 3].map(|byte| TopicId([byte; 8]));
        let exact = vec![vec![ny], vec![news], vec![news], vec![], vec![], vec![]];
        let mut topics = Topics { exact, ..Topics::default() };
        let may_know = |topics: &mut Topics, name: &str, topic, text: Option<&str>| {
            let name = SpiffeId::parse(&alloc::format!("spiffe://example.org{name}")).unwrap();
            topics.forget_decisions();
            topics.may_publish(&policy, MemberId([1; 16]), &name, topic, || text.map(Into::into))
        };
        let may = |topics: &mut Topics, name, topic| may_know(topics, name, topic, None);
        assert!(may(&mut topics, "/usa/n1", news) && !may(&mut topics, "/usa/bad", news));
        assert!(may(&mut topics, "/usa/n1", ny) && !may(&mut topics, "/usa/bad", ny));
        assert!(may(&mut topics, "/usa/bad", other), "it might be grid/something");
        assert!(!may(&mut topics, "/eu/n1", other), "** is about every topic");
        assert!(may(&mut topics, "/asia/n1", other), "it might be a/something");
        for name in ["/usa/bad", "/eu/n1", "/asia/n1"] {
            let may = may_know(&mut topics, name, other, Some("b/c"));
            assert!(!may, "{name}: the text decides");
        }
    }

    #[test]
    fn a_topic_with_an_unknown_name_is_forwarded_under_the_wildcards_of_subscriptions() {
        let name = SpiffeId::parse("spiffe://example.org/n1").unwrap();
        for what in ["publish #", "publish +/hz", "publish grid/#"] {
            let who = vec![NamePattern::parse("spiffe://example.org/**").unwrap()];
            let what = vec![ActionPattern::parse(what).unwrap()];
            let policy = Policy::new(vec![Rule { effect: Effect::Allow, who, what }]).unwrap();
            let topics = Topics { exact: vec![vec![]], ..Topics::default() };
            assert!(topics.might_publish(&policy, &name, TopicId([1; 8])), "{policy:?}");
        }
    }
}
