//! Reloads changed certificates and rules, and warns before the certificate expires.

use std::error::Error;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use spinglass_crypto::Marks;
use spinglass_crypto::certificates::date;

use crate::alarms::Alarm;
use crate::env;
use crate::runtime::inbox::Command;
use crate::security::{CredentialFiles, reload_failed};
use crate::shared::Shared;

/// The expiry alarm is raised when less than 1/`RENEWAL_PARTS` of the certificate's validity period
/// remains.
const RENEWAL_PARTS: u64 = 4;

/// Polls the certificate and policy files, reloads them when they change, and warns before the
/// certificate expires. Runs until the node stops.
pub(crate) async fn watch(
    credentials: CredentialFiles,
    mut marks: Marks,
    mut validity: Range<u64>,
    shared: Arc<Shared>,
) {
    shared.certificate_expiry.store(validity.end, Ordering::Relaxed);
    let mut is_warned = false;
    loop {
        env::sleep(Marks::LOOK_EVERY).await;
        let new = credentials.marks();
        if new != marks {
            marks = new;
            match credentials.renewal() {
                Ok((renewal, new)) => {
                    (validity, is_warned) = (new, false);
                    shared.alarms.clear("certificate");
                    if shared.inbox.command(Command::Renew(Box::new(renewal))).is_err() {
                        return;
                    }
                }
                Err(error) => shared.alarms.raise(reload_failed(&with_causes(&error))),
            }
        }
        let Range { start: from, end: until } = validity;
        let left = until.saturating_sub(env::unix_time().as_secs());
        if !is_warned && left < until.saturating_sub(from) / RENEWAL_PARTS {
            is_warned = true;
            shared.alarms.raise(Alarm::new(
                "certificate",
                format!(
                    "this member's certificate expires at {}: other members ignore it from then on",
                    date(until)
                ),
                "write a new one into its file, which is read while the member runs",
            ));
        }
    }
}

/// Formats an error with its chain of causes, which some errors omit from their own message.
fn with_causes(error: &dyn Error) -> String {
    let mut text = error.to_string();
    let mut next = error.source();
    while let Some(cause) = next {
        let said = cause.to_string();
        if !text.contains(&said) {
            text = format!("{text}: {said}");
        }
        next = cause.source();
    }
    text
}
