//! Rights of members, by the rules of the configuration or by those of a directive.

use alloc::collections::BTreeMap;
use alloc::sync::Arc;

use super::{Holder, Trust};
use crate::attributes::{RESERVED, VIA};
use crate::crypto::Crypto;
use crate::crypto::identity::SpiffeId;
use crate::event::Reject;
use crate::id::{MemberId, StreamId, TopicId};
use crate::rules::{Action, Decision, Policy};
use crate::security::directives;
use crate::wire::members::record::MemberRecord;
use crate::wire::table::row::{Kind, UnverifiedRow};

impl Trust {
    /// Sets the access rules imposed by a fleet-wide directive. With `None`, the locally configured
    /// rules apply again.
    pub(crate) fn impose(&mut self, imposed: Option<Policy>, crypto: &mut dyn Crypto) {
        if self.imposed != imposed {
            self.imposed = imposed;
            self.note_rules(crypto);
        }
    }

    /// Bumps the change counter of the access rules, and resets the cached decisions on publishing.
    pub(super) fn note_rules(&mut self, crypto: &mut dyn Crypto) {
        self.rules_changes = self.rules_changes.wrapping_add(1);
        self.topics.heed(rules(&self.policy, &self.imposed), crypto);
    }

    /// Returns this member's certified name and the access rules in force, or `None` if there are
    /// no rules.
    pub(crate) fn rules(&self) -> Option<(&SpiffeId, &Policy)> {
        let policy = rules(&self.policy, &self.imposed)?;
        Some((self.holder(self.own)?.certified.name(), policy))
    }

    /// Returns a counter that changes whenever the access rules in force change.
    pub(crate) const fn rules_changes(&self) -> u32 {
        self.rules_changes
    }

    /// Decides whether the access rules let `holder` perform `action`. Without rules, certified
    /// members may do everything except replace the rules.
    pub(crate) fn decide(&self, holder: &Holder, action: &Action<'_>) -> Decision {
        let name = holder.certified.name();
        let rules = match action {
            // The rules of one directive must not decide which members may give the next.
            Action::Govern => self.policy.as_ref(),
            _ => rules(&self.policy, &self.imposed),
        };
        match rules {
            Some(policy) => policy.decide(name, action),
            None if *action == Action::Govern => Decision { allowed: false, rule: None },
            None => Decision { allowed: true, rule: None },
        }
    }

    /// Whether access rules are configured locally. Only then can a fleet-wide directive replace
    /// them.
    pub(crate) const fn has_rules(&self) -> bool {
        self.policy.is_some()
    }

    /// Whether a member may rotate the group's encryption key.
    pub(crate) fn may_rotate(&self, holder: &Holder) -> bool {
        self.decide(holder, &Action::Rotate).allowed
    }

    /// Returns the members with cached certificates that may rotate the group's encryption key.
    pub(crate) fn rotators(&self) -> impl Iterator<Item = MemberId> {
        let may =
            self.held.iter().filter(|(_, held)| !held.is_banned && self.may_rotate(&held.holder));
        may.map(|(id, _)| *id)
    }

    /// Checks that the access rules let the local member perform `action`.
    ///
    /// # Errors
    /// The rules deny it.
    pub(crate) fn decide_own(&self, action: &Action<'_>) -> Result<(), Denied> {
        let Some(own) = self.holder(self.own) else { return Err(Denied { rule: None }) };
        let Decision { allowed, rule } = self.decide(own, action);
        if allowed { Ok(()) } else { Err(Denied { rule }) }
    }

    /// Checks that a correctly signed member record may be stored: its key and region match a valid
    /// certificate, and the access rules let the member join.
    ///
    /// # Errors
    /// The reason for the refusal.
    pub(crate) fn check_record(
        &mut self,
        record: &MemberRecord,
        wall_s: u64,
    ) -> Result<(), Reject> {
        if record.certificate.is_none() {
            return Err(Reject::Uncertified);
        }
        let holder = self.check(record.id(), wall_s)?;
        let certified = &holder.certified;
        if *certified.public_key() != record.public_key || *certified.name().zone() != record.region
        {
            return Err(Reject::Misnamed);
        }
        let join = Action::Join(record.region.clone());
        if self.decide(&holder, &join).allowed { Ok(()) } else { Err(Reject::Denied) }
    }

    /// Whether packets of a stream may be taken in: their sender is certified, and may publish on
    /// the topic.
    ///
    /// # Errors
    /// The reason for the refusal.
    pub(crate) fn check_origin(
        &mut self,
        stream: &StreamId,
        text: impl Fn() -> Option<Arc<str>>,
        wall_s: u64,
    ) -> Result<(), Reject> {
        let StreamId { sender, topic, .. } = *stream;
        let holder = self.check(sender, wall_s)?;
        let Some(policy) = rules(&self.policy, &self.imposed) else { return Ok(()) };
        if self.topics.may_publish(policy, sender, holder.certified.name(), topic, text) {
            Ok(())
        } else {
            Err(Reject::Denied)
        }
    }

    /// Checks that this member may publish on a topic. If only the hash of the topic name is known,
    /// it is enough that some rule could allow it.
    ///
    /// # Errors
    /// The rules deny it.
    pub(crate) fn check_publish(
        &mut self,
        topic: TopicId,
        text: Option<&Arc<str>>,
    ) -> Result<(), Denied> {
        let rules = rules(&self.policy, &self.imposed);
        let (Some(policy), Some(held)) = (rules, self.held.get(&self.own)) else {
            return Ok(());
        };
        if self
            .topics
            .may_publish(policy, self.own, held.holder.certified.name(), topic, || text.cloned())
        {
            return Ok(());
        }
        text.map_or(Err(Denied { rule: None }), |text| self.decide_own(&Action::Publish(text)))
    }

    /// Checks that this member may subscribe to a topic. If only the hash of the topic name is
    /// known, this succeeds only without access rules.
    ///
    /// # Errors
    /// The rules deny it.
    pub(crate) fn check_subscribe(&self, text: Option<&Arc<str>>) -> Result<(), Denied> {
        match text {
            Some(text) => self.decide_own(&Action::Subscribe(text)),
            None if rules(&self.policy, &self.imposed).is_none() => Ok(()),
            None => Err(Denied { rule: None }),
        }
    }

    /// Clears the cached publish decisions after the name behind a topic's hash has become known.
    pub(crate) fn on_text(&mut self) {
        self.topics.forget_decisions();
    }

    /// Checks that the signer's certificate and the access rules permit a received table row.
    ///
    /// # Errors
    /// The reason for the refusal.
    pub(crate) fn check_row(
        &mut self,
        row: &UnverifiedRow<'_>,
        issuer: MemberId,
        wall_s: u64,
    ) -> Result<(), Reject> {
        let holder = self.check(issuer, counts_at(row, self.holder(issuer), wall_s))?;
        self.check_row_of(&holder, row)
    }

    /// Checks that the signer's certificate and the access rules permit a table row in a query
    /// response. `reported` holds the verified members whose certificate chains came with the
    /// response.
    ///
    /// # Errors
    /// The reason for the refusal.
    pub(crate) fn check_answered_row(
        &mut self,
        row: &UnverifiedRow<'_>,
        issuer: MemberId,
        reported: &BTreeMap<MemberId, Arc<Holder>>,
        wall_s: u64,
    ) -> Result<(), Reject> {
        let at = counts_at(row, self.holder(issuer).or_else(|| reported.get(&issuer)), wall_s);
        let holder = match (self.holder(issuer), reported.get(&issuer)) {
            (None, Some(reported)) if reported.certified.holds(at) => Arc::clone(reported),
            (None, Some(_)) => return Err(Reject::Expired),
            _ => self.check(issuer, at)?,
        };
        self.check_row_of(&holder, row)
    }

    fn check_row_of(&self, holder: &Holder, row: &UnverifiedRow<'_>) -> Result<(), Reject> {
        let name = holder.certified.name();
        let is_of_issuer = match row.kind() {
            Kind::Agent => name.zone() == row.zone() && name.node() == row.name(),
            Kind::Zone => {
                let zone = row.zone().child(row.name()).map_err(|_| Reject::Misplaced)?;
                name.zone().is_within(&zone)
            }
            Kind::Function | Kind::Order => name.zone().is_within(row.zone()),
        };
        if !is_of_issuer {
            return Err(Reject::Misnamed);
        }
        let allowed = match row.kind() {
            Kind::Zone => true,
            Kind::Order => self.decide(holder, &directives::right(row.name())).allowed,
            Kind::Function => {
                let zone = row.zone().clone();
                let install = Action::Install { function: row.name(), zone };
                self.decide(holder, &install).allowed
            }
            Kind::Agent => {
                let set = row.attributes().iter().map(|(name, _)| name.as_str());
                set.filter(|name| !RESERVED.contains(name) && *name != VIA).all(|attribute| {
                    let zone = row.zone().clone();
                    self.decide(holder, &Action::Write { attribute, zone }).allowed
                })
            }
        };
        if allowed { Ok(()) } else { Err(Reject::Denied) }
    }
}

/// Returns the Unix time, in seconds, at which the signer's certificate must be valid for a table
/// row to be accepted.
fn counts_at(row: &UnverifiedRow<'_>, signer: Option<&Arc<Holder>>, wall_s: u64) -> u64 {
    // Only the signer's latest certificate is held, which may have been renewed since.
    let renewed_s = signer.map_or(0, |signer| signer.certified.not_before());
    match row.kind() {
        // These rows are signed once, and must also count for agents that join after the issuer's
        // certificate has expired.
        Kind::Function | Kind::Order => renewed_s.max(row.issued_ms() / 1000),
        Kind::Agent | Kind::Zone => wall_s,
    }
}

/// The rules in force: those of a directive (`imposed`), else those of the configuration.
fn rules<'a>(own: &'a Option<Policy>, imposed: &'a Option<Policy>) -> Option<&'a Policy> {
    imposed.as_ref().or(own.as_ref())
}

/// The error returned when the access policy forbids an action.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Denied {
    /// The zero-based index of the rule that denied the action, or `None` if no rule matched.
    pub rule: Option<usize>,
}

impl core::fmt::Display for Denied {
    fn fmt(&self, formatter: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        match self.rule {
            Some(rule) => write!(formatter, "rule {} of the policy denies it", rule + 1),
            None => formatter.write_str("no rule of the policy allows it"),
        }
    }
}

impl core::error::Error for Denied {}
