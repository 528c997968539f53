//! The fleet's rules and certificates, applied to items.

use std::sync::Arc;

use spinglass_core::rules::Action;
use spinglass_core::{Driver, Now, Pattern, Reject};

use super::follow::{CONTROL_TOPIC, carrier};
use super::message::Credentials;
use super::replica::Author;
use super::{ItemError, Publisher};
use spinglass_node::shared::Shared;

pub(super) fn check_write(shared: &Shared, topic: &str) -> Result<(), ItemError> {
    check_publish(shared, topic)?;
    check_carrier(shared, CONTROL_TOPIC)?;
    check_carrier(shared, &carrier(topic))
}

/// Checks that the access rules let this member read items on a topic or pattern. Reads by pattern
/// skip denied topics instead of failing.
pub(super) fn check_read(shared: &Shared, topics: &str) -> Result<(), ItemError> {
    if !Pattern::has_wildcards(topics) {
        check_subscribe(shared, topics)?;
        check_carrier(shared, &carrier(topics))?;
    }
    check_carrier(shared, CONTROL_TOPIC)
}

fn check_carrier(shared: &Shared, topic: &str) -> Result<(), ItemError> {
    check_publish(shared, topic)?;
    check_subscribe(shared, topic)
}

fn check_publish(shared: &Shared, topic: &str) -> Result<(), ItemError> {
    let denied = |_| ItemError::Denied(format!("publish {topic}"));
    shared.rules.check(&Action::Publish(topic)).map_err(denied)
}

pub(super) fn check_subscribe(shared: &Shared, topic: &str) -> Result<(), ItemError> {
    let denied = |_| ItemError::Denied(format!("subscribe {topic}"));
    shared.rules.check(&Action::Subscribe(topic)).map_err(denied)
}

/// Verifies a publisher's certificate and returns its identity; `None` if the certificate is
/// invalid or the member is excluded from the fleet.
pub(super) fn identify(driver: &mut Driver, now: Now, claimed: &Credentials) -> Option<Author> {
    let id = claimed.id();
    let held = driver.node().certificate_of(id, now);
    if matches!(held, Err(Reject::Uncertified | Reject::Expired)) {
        driver.offer_certificate(now, &claimed.chain);
    }
    let certificate = driver.node().certificate_of(id, now).ok()?;
    let name = certificate.map_or(&*claimed.name, |(name, _)| name.node()).to_owned();
    let certified = certificate.map(|(name, _)| name.to_string());
    let chain = certificate.map(|(_, chain)| chain.bytes()).unwrap_or_default();
    let publisher = Arc::new(Publisher { id, name: name.clone(), certified });
    Some(Author { publisher, credentials: Credentials { key: claimed.key, name, chain } })
}

/// Checks a publisher's certificate, and that the rules let it publish on the topic.
pub(super) fn authorize(
    driver: &mut Driver,
    now: Now,
    topic: &str,
    claimed: &Credentials,
) -> Option<Author> {
    let author = identify(driver, now, claimed)?;
    driver.node().allows(author.publisher.id, &Action::Publish(topic))?.then_some(author)
}
