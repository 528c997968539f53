//! Options for the services of a machine, and for finding services by DNS.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::{Arc, Weak};

use anyhow::{Result, ensure};
use clap::Args;
use spinglass::Node;
use spinglass_crypto::read_text;
use spinglass_doors::dns::{self, Counts};
use spinglass_doors::services::{Keeper, PolicyProgram, keep_reading};
use tokio::task::JoinSet;

use crate::join::forms;
use crate::ports::{self, Both};

/// The longest domain: names of services need room before it.
const DOMAIN_BYTES_MAX: usize = 120;

/// Options for services.
#[derive(Debug, Args)]
pub(super) struct Offers {
    /// A folder of .toml files that declare services of this machine; it is read again when it
    /// changes
    #[arg(long, value_name = "FOLDER")]
    services_from: Option<PathBuf>,
    /// A shell command that weighs a service's instances for this machine's clients: see `spinglass
    /// service policy --help`; may be given again
    #[arg(long, value_name = "SERVICE=COMMAND")]
    service_policy: Vec<PolicyProgram>,
    /// Serve the names of services by DNS at this loopback address [default: 127.0.0.1:7753, or any
    /// port if that is taken]
    #[arg(long, value_name = "ADDRESS[:PORT]", conflicts_with = "no_dns",
          value_parser = |text: &str| forms::place(text, ports::DNS.port()))]
    dns: Option<SocketAddr>,
    /// Serve nothing by DNS
    #[arg(long)]
    no_dns: bool,
    /// The domain of these names, such as `consul` for clients that come from there
    #[arg(long, value_name = "DOMAIN", default_value = "spinglass", conflicts_with = "no_dns",
          value_parser = domain)]
    dns_domain: String,
}

fn domain(text: &str) -> Result<String> {
    let name = text.trim_end_matches('.').to_ascii_lowercase();
    let is_letter = |it: u8| it.is_ascii_alphanumeric() || it == b'-';
    let is_label = |label: &str| (1..64).contains(&label.len()) && label.bytes().all(is_letter);
    let is_domain = name.len() <= DOMAIN_BYTES_MAX && name.split('.').all(is_label);
    ensure!(is_domain, "{text:?} is no domain: write spinglass, or services.example.org");
    Ok(name)
}

impl Offers {
    /// Opens the sockets for DNS.
    ///
    /// # Errors
    /// The address that was asked for can't be had.
    pub(super) async fn open(&self) -> Result<Option<Both>> {
        ports::DNS.open_both(self.dns, self.no_dns).await
    }

    /// Starts the tasks that answer by DNS, and read the declarations.
    pub(super) fn serve(
        &self,
        door: Option<Both>,
        node: &Arc<Node>,
        (keeper, counts): (&Keeper, &Counts),
        beside: &mut JoinSet<()>,
    ) {
        if let Some(Both { udp, tcp }) = door {
            let settings = dns::Settings {
                domain: self.dns_domain.clone(),
                counts: counts.clone(),
                partitions: keeper.partitions().clone(),
            };
            let node: Weak<Node> = Arc::downgrade(node);
            beside.spawn(dns::serve(udp, tcp, node, settings));
        }
        for program in &self.service_policy {
            beside.spawn(program.clone().keep_weighing(Arc::downgrade(node)));
        }
        if let Some(folder) = self.services_from.clone() {
            beside.spawn(keep_reading(keeper.clone(), folder, read_text));
        }
    }
}
