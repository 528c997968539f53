//! The part that members of other systems share: `run` obeys the conductor's orders, as
//! docs/lab/add-a-system.md describes them.
//!
//! Orders, load and counts are the same source files as in Spinglass's own members. So all systems
//! get the same load, and are measured in the same way.

#[path = "../../../crates/spinglass-cli-common/src/harness/member/adapter.rs"]
mod adapter;
#[path = "../../../crates/spinglass-cli-common/src/clock.rs"]
pub mod clock;
#[path = "../../../crates/spinglass-cli-common/src/harness/member/load.rs"]
pub mod load;
#[path = "../../../crates/spinglass-cli-common/src/harness/member/orders.rs"]
mod orders;
#[path = "../../../crates/spinglass-cli-common/src/harness/member/payload.rs"]
pub mod payload;
#[path = "../../../crates/spinglass-cli-common/src/harness/member/protocol.rs"]
pub mod protocol;
#[path = "../../../crates/spinglass-cli-common/src/harness/statistics.rs"]
pub mod statistics;
#[path = "../../../crates/spinglass-cli-common/src/harness/member/tally.rs"]
#[expect(dead_code, reason = "other systems report no gaps and no progress")]
mod tally;

use std::future::Future;
use std::net::{SocketAddr, TcpListener};
use std::ops::Range;
use std::path::PathBuf;

use anyhow::{Context as _, Result};

pub use adapter::Client;
use orders::{Orders, report_failure, send_report};
use protocol::{About, Report, Setup};

/// A member of another system.
pub trait Member: Client + Sized {
    /// Starts the member. Returns the address at which others will reach it.
    ///
    /// # Errors
    /// It does not start.
    fn start(setup: &Setup) -> impl Future<Output = Result<(Self, SocketAddr, About)>>;
}

/// Runs a member until its standard input ends.
///
/// # Errors
/// Something failed, and the conductor has been told.
pub async fn run<M: Member>() -> Result<()> {
    report_failure(async {
        let (setup, mut orders) = Orders::start().await?;
        let (member, address, about) = M::start(&setup).await?;
        send_report(&Report::About(about))?;
        adapter::serve(member, setup.index, address, &mut orders).await
    })
    .await
}

/// The files of a member that uses TLS, in PEM.
#[derive(Debug)]
#[non_exhaustive]
pub struct Tls {
    /// The authority's certificate.
    pub root: PathBuf,
    /// A certificate for the addresses of all members.
    pub certificate: PathBuf,
    /// Its key.
    pub key: PathBuf,
}

impl Tls {
    /// The files, if the member is to use TLS.
    pub fn of(setup: &Setup) -> Option<Self> {
        let folder = setup.credentials.as_ref()?;
        let [root, certificate, key] =
            ["root.crt", "member.crt", "member.key"].map(|name| folder.join(name));
        Some(Self { root, certificate, key })
    }
}

/// How a member that supports TLS protects its messages.
pub fn protection(setup: &Setup) -> String {
    if setup.credentials.is_some() { "in TLS" } else { "in clear" }.into()
}

/// Ports below those that Linux gives to outgoing connections: members open thousands of them.
const PORTS: Range<u16> = 10_000..32_768;
/// The distance between two ports that one member tries: more than one machine has members.
const PORTS_APART: usize = 2048;

/// The address that the conductor chose, or a free one on loopback.
///
/// # Errors
/// No port is free.
pub fn address(setup: &Setup) -> Result<SocketAddr> {
    if let Some(address) = setup.bind {
        return Ok(address);
    }
    // The member binds the port only later. Each index has its own ports, so no other member of
    // this group takes it meanwhile.
    let mut own = PORTS.skip(setup.index).step_by(PORTS_APART);
    let listener = own.find_map(|port| TcpListener::bind(("127.0.0.1", port)).ok());
    Ok(listener.context("no port is free: end the members of earlier runs")?.local_addr()?)
}
