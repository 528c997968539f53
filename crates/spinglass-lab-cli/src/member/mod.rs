//! Members' processes, as `spinglass` has them, and kinds that only experiments need: certified and
//! hostile ones, ones with many topics, clients of agents, and ones without a protocol.

pub(crate) mod agent;
mod badboy;
mod raw;
mod topics;

use anyhow::Result;
use spinglass::Builder;

pub(crate) use spinglass_cli_common::member::{HEADER_BYTES, load, protocol, reach};
use spinglass_cli_common::member::{Orders, emit, node, payload, report_failure, send_report};

use crate::credentials;
use protocol::Setup;

/// Runs one member process of an experiment, following the controller's commands until standard
/// input closes.
///
/// # Errors
/// Something failed, which has been reported to the controller.
pub(crate) async fn run(options: &agent::Options) -> Result<()> {
    report_failure(async {
        let (setup, mut orders) = Orders::start().await?;
        if let Some(program) = &options.agent {
            return agent::run(program, options, &setup, &mut orders).await;
        }
        if setup.raw {
            return raw::run(&setup, &mut orders).await;
        }
        if setup.hostile {
            return badboy::run(&setup, &mut orders).await;
        }
        if let Some(topics) = setup.topics {
            return topics::run(&setup, topics, &mut orders).await;
        }
        node::run(&setup, builder(&setup), &mut orders).await
    })
    .await
}

/// Returns the builder for a member's node, with its key, certificate and policy if `setup` names a
/// credentials directory.
fn builder(setup: &Setup) -> Builder {
    let builder = node::builder(setup);
    match &setup.credentials {
        Some(folder) => credentials::member(builder, folder, setup.index),
        None => builder,
    }
}
