//! `spinglass keys`: rotates the link key, and shows its epoch.

use anyhow::Result;
use clap::Subcommand;
use serde::Serialize;

use super::respond::issue;
use crate::output::{Format, Verdict};
use crate::socket::client::Client;
use crate::socket::endpoint::unexpected;
use crate::socket::protocol::{Answer, DirectiveRequest, Request};

/// The subcommands of `spinglass keys`, which manage the key that encrypts traffic between members.
#[derive(Debug, Subcommand)]
#[command(after_help = "\
Examples:
  spinglass keys rotate          every member moves to a new key within seconds; traffic goes on
  spinglass keys show            the epoch of the key that this machine's agent uses

The agent needs a certificate, and the group's rules, if it has any, must let it `rotate`. Each
member with a valid certificate gets the new key, encrypted for it alone. To rotate regularly, run
`spinglass agent --rotate-every 1d` at a member that may `rotate`.")]
pub(crate) enum KeysCommand {
    /// Distribute a new link key to all members
    Rotate {
        #[command(flatten)]
        client: Client,
    },
    /// Show the epoch (generation) of the key with which the agent encrypts
    Show {
        #[command(flatten)]
        client: Client,
    },
}

/// The output of `keys show`: the generation number of the group key with which the agent encrypts.
#[derive(Debug, Serialize)]
struct Epoch {
    epoch: u32,
}

/// Runs `spinglass keys`: rotates the fleet's encryption key, or prints the generation number of
/// the one in use.
///
/// # Errors
/// No agent runs, or it refuses.
pub(crate) async fn keys(command: &KeysCommand, format: Format) -> Result<Verdict> {
    match command {
        KeysCommand::Rotate { client } => issue(client, DirectiveRequest::Rekey, format).await,
        KeysCommand::Show { client } => {
            let Answer::Epoch(epoch) = client.call(&Request::Epoch).await? else {
                return Err(unexpected());
            };
            format.print(&Epoch { epoch }, |Epoch { epoch }| format!("epoch {epoch}\n"))?;
            Ok(Verdict::Good)
        }
    }
}
