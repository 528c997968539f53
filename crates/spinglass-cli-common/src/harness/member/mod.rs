//! One member as a process of its own, for `demo`, `bench` and `lab --real`. The laboratory has
//! further kinds of members.
//!
//! It reads commands as JSON lines on standard input, reports on standard output ([`protocol`]),
//! and ends with its input.

pub mod adapter;
pub mod emit;
pub mod load;
pub mod node;
mod ordered;
mod orders;
pub mod payload;
pub mod protocol;
mod tally;

use std::net::SocketAddr;

use anyhow::{Result, ensure};
use spinglass::Builder;

use crate::programs;

pub use node::{builder, reach};
pub use orders::{Orders, report_failure, send_report};
pub use payload::HEADER_BYTES;

/// Runs this process as a demo or benchmark member, driven by commands on standard input, until
/// that closes.
///
/// # Errors
/// Something failed, which has been reported to the controller.
#[doc(hidden)]
pub async fn run(advertise: Option<SocketAddr>) -> Result<()> {
    report_failure(async {
        let (setup, mut orders) = Orders::start().await?;
        ensure!(setup.is_plain(), "{} runs such a member", programs::LABORATORY);
        let builder = advertise.into_iter().fold(builder(&setup), Builder::advertise);
        node::run(&setup, builder, &mut orders).await
    })
    .await
}
