//! Serves requests to issue and list directives.

use std::time::{Duration, SystemTime};

use anyhow::{Result, anyhow};
use spinglass::{Body, Directive, NewDirective, Node, StandingDirective};
use spinglass_core::rules::Policy;
use spinglass_crypto::certificates::{Revocations, date};

use crate::socket::protocol::{Answer, DirectiveInfo, DirectiveRequest};
use crate::values::pattern;

/// Decodes a client's request, and issues it as a directive (a signed command to the whole fleet).
pub(super) async fn issue(node: &Node, given: DirectiveRequest) -> Result<()> {
    let directive = match given {
        DirectiveRequest::Rekey => NewDirective::Rotate,
        DirectiveRequest::Revoke(list) => NewDirective::Revoke(list.bytes()?.into()),
        DirectiveRequest::Quarantine { who, lasts_ms: ttl_ms } => NewDirective::Quarantine {
            who: pattern(&who)?,
            lasts: ttl_ms.map(Duration::from_millis),
        },
        DirectiveRequest::Release(who) => NewDirective::Release(pattern(&who)?),
        DirectiveRequest::Trees(alone) => NewDirective::Trees(alone),
        DirectiveRequest::Rules(None) => NewDirective::Rules(None),
        DirectiveRequest::Rules(Some(encoded)) => {
            let policy = Policy::parse(&encoded.bytes()?);
            NewDirective::Rules(Some(
                policy.map_err(|_| anyhow!("this agent is older, and can't read these rules"))?,
            ))
        }
        DirectiveRequest::Clear => NewDirective::Clear,
    };
    Ok(node.directives().give(directive).await?)
}

/// Reports whether a restart of the whole fleet could forget the directives.
pub(super) async fn unsaved(node: &Node) -> Answer {
    Answer::UnsavedDirectives(spinglass::internal::unsaved_directives(&node.directives()).await)
}

/// Lists the active directives (signed commands to the whole fleet), formatted for display.
pub(super) async fn list(node: &Node) -> Result<Vec<DirectiveInfo>> {
    let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH)?;
    let describe = |active: StandingDirective| DirectiveInfo {
        says: says(&active.order),
        given_by: active.given_by.to_string(),
        given_by_name: spinglass::internal::member_names(node).get(active.given_by),
        given: date(active.given_ms / 1000),
        seconds_left: active.lapses_ms.map(|at| (at / 1000).saturating_sub(now.as_secs())),
        name: active.name,
    };
    Ok(node.directives().list().await?.into_iter().map(describe).collect())
}

fn says(directive: &Directive) -> String {
    match directive {
        Directive::Rekey { epoch, .. } => format!("seal under the key of epoch {epoch}"),
        Directive::Revoke(Body::Here(list)) => match Revocations::parse(list.to_vec()) {
            Ok(list) => {
                format!("apply {} revocations by {}", list.revoked().count(), list.issuer())
            }
            Err(error) => format!("apply a list of revocations, which is malformed: {error}"),
        },
        Directive::Revoke(Body::Object(object)) => {
            format!("apply the list of revocations {object}")
        }
        Directive::Quarantine(who) => format!("ignore {who}"),
        Directive::Trees => "send packets along trees alone".into(),
        Directive::Rules(Body::Here(rules)) => match Policy::parse(rules) {
            Ok(policy) => {
                format!("use {} rules that came with the directive", policy.rules().len())
            }
            Err(_) => "use rules that this agent, which is older, can't read".into(),
        },
        Directive::Rules(Body::Object(object)) => format!("use the rules {object}"),
        Directive::Clear => "forget what was signed before this directive".into(),
    }
}
