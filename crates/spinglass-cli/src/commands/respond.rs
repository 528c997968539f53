//! `spinglass keys` and `spinglass respond`: directives that every member carries out.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::Result;
use clap::{Subcommand, ValueEnum};
use spinglass::PolicyFile;
use spinglass_agent::escape::plain;
use spinglass_crypto::certificates::load_revocations;

use crate::duration;
use crate::output::{Format, Verdict};
use crate::socket::client::Client;
use crate::socket::endpoint::unexpected;
use crate::socket::protocol::{Answer, DirectiveInfo, DirectiveRequest, Hex, Request};
use crate::values::pattern;

/// The subcommands of `spinglass respond`: fleet-wide incident response actions, such as revoking
/// or quarantining members.
#[derive(Debug, Subcommand)]
#[command(after_help = "\
Examples:
  spinglass respond revoke usa/revoked.crl     applies a list that `spinglass ca revoke` wrote
  spinglass respond rekey                      then the revoked members can read nothing more
  spinglass respond quarantine 'spiffe://example.org/usa/ithaca/**' --for 1h
  spinglass respond release 'spiffe://example.org/usa/ithaca/**'
  spinglass respond trees on                   do without IP multicast
  spinglass respond rules strict.toml          every member uses these rules at once
  spinglass respond rules --lift               every member uses its own rules again
  spinglass respond clear                      forget all that was signed into the table until now
  spinglass respond list

A directive is signed, and spreads as a message and in the table: every member applies it within
seconds, and later ones when they join. The rules must let its author `respond`, or `rotate` for
rekey, or `govern` for rules.")]
pub(crate) enum RespondCommand {
    /// Rotate the link key, like `spinglass keys rotate`
    Rekey {
        #[command(flatten)]
        client: Client,
    },
    /// Distribute a certificate revocation list to all members
    Revoke {
        /// The list, as `spinglass ca revoke` writes it: an X.509 CRL in PEM
        list: PathBuf,
        #[command(flatten)]
        client: Client,
    },
    /// Make all members ignore the named members
    Quarantine {
        /// The members' names: one name, or a pattern such as spiffe://example.org/usa/**
        who: String,
        /// The duration of the quarantine, such as 90s, 12h or 30d [default: until released]
        #[arg(long = "for", value_name = "TIME", value_parser = duration::parse)]
        lasts: Option<Duration>,
        #[command(flatten)]
        client: Client,
    },
    /// Lift a quarantine
    Release {
        /// The name or pattern that was quarantined
        who: String,
        #[command(flatten)]
        client: Client,
    },
    /// Make all members use unicast trees instead of IP multicast, or undo that
    Trees {
        /// Whether to use only unicast trees
        state: Switch,
        #[command(flatten)]
        client: Client,
    },
    /// Replace the access rules of all members
    #[command(after_help = "\
The rules that each member started with (--policy) decide who may give new ones, never rules from a
directive: so no directive can lock out its author. `spinglass policy check` explains a file.")]
    Rules {
        /// The file of access rules
        #[arg(required_unless_present = "lift", conflicts_with = "lift")]
        file: Option<PathBuf>,
        /// Return to each member's own rules
        #[arg(long)]
        lift: bool,
        #[command(flatten)]
        client: Client,
    },
    /// Make all members discard everything that was signed into the table until now
    #[command(after_help = "\
This removes all summary functions at once: install those that you still need again. Running agents
sign their rows and their zones' rows anew, with the attributes that they set themselves, so none is
lost. No member accepts anything older from then on. Directives stay in force.")]
    Clear {
        #[command(flatten)]
        client: Client,
    },
    /// List the directives in force
    List {
        #[command(flatten)]
        client: Client,
    },
}

/// The argument of `respond trees`: whether to force all members to use unicast trees instead of IP
/// multicast.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Switch {
    /// Use only unicast trees
    On,
    /// Follow each member's own settings
    Off,
}

/// Runs `spinglass respond`: sends the whole fleet a signed directive, such as a revocation or
/// quarantine, or lists those in force.
///
/// # Errors
/// No agent runs, or it refuses.
pub(crate) async fn respond(command: &RespondCommand, format: Format) -> Result<Verdict> {
    match command {
        RespondCommand::Rekey { client } => issue(client, DirectiveRequest::Rekey, format).await,
        RespondCommand::Revoke { list, client } => {
            let list = load_revocations(list)?;
            issue(client, DirectiveRequest::Revoke(Hex::of(list.der())), format).await
        }
        RespondCommand::Quarantine { who, lasts: ttl, client } => {
            pattern(who)?;
            let ttl_ms = ttl.map(|ttl| u64::try_from(ttl.as_millis()).unwrap_or(u64::MAX));
            issue(
                client,
                DirectiveRequest::Quarantine { who: who.clone(), lasts_ms: ttl_ms },
                format,
            )
            .await
        }
        RespondCommand::Release { who, client } => {
            pattern(who)?;
            issue(client, DirectiveRequest::Release(who.clone()), format).await
        }
        RespondCommand::Trees { state, client } => {
            issue(client, DirectiveRequest::Trees(*state == Switch::On), format).await
        }
        RespondCommand::Rules { file, client, .. } => {
            let policy = file.as_deref().map(PolicyFile::load).transpose()?;
            let encoded = policy.map(|file| {
                let mut bytes = Vec::new();
                file.policy().encode(&mut bytes);
                Hex::of(&bytes)
            });
            issue(client, DirectiveRequest::Rules(encoded), format).await
        }
        RespondCommand::Clear { client } => issue(client, DirectiveRequest::Clear, format).await,
        RespondCommand::List { client } => {
            let Answer::Directives(directives) = client.call(&Request::Directives).await? else {
                return Err(unexpected());
            };
            format.print(&directives, |directives| listed(directives))?;
            Ok(Verdict::Good)
        }
    }
}

pub(super) async fn issue(
    client: &Client,
    directive: DirectiveRequest,
    format: Format,
) -> Result<Verdict> {
    let done = client.call(&Request::Directive(directive)).await?;
    format.print(&done, |_| String::from("given; every member applies it within seconds\n"))?;
    // The directive is given, so a failure of this request must not fail the command.
    match client.call(&Request::UnsavedDirectives).await {
        Ok(Answer::UnsavedDirectives(None)) => (),
        Ok(Answer::UnsavedDirectives(Some(warning))) => eprintln!("spinglass: {}", plain(&warning)),
        _ => eprintln!(
            "spinglass: the agent does not confirm that it has saved the directive, so a restart \
             of the whole fleet may forget it"
        ),
    }
    Ok(Verdict::Good)
}

fn listed(directives: &[DirectiveInfo]) -> String {
    if directives.is_empty() {
        return "no directive is in force\n".into();
    }
    let mut text = String::new();
    for directive in directives {
        let left = directive.seconds_left.map(Duration::from_secs);
        let left =
            left.map_or_else(String::new, |left| format!(", {} left", duration::shown(left)));
        // Other members may have written these texts.
        let given_by = directive.given_by_name.as_ref().unwrap_or(&directive.given_by);
        let (says, given_by) = (plain(&directive.says), plain(given_by));
        text += &format!("{says}\n    by {given_by} at {}{left}\n", directive.given);
    }
    text
}
