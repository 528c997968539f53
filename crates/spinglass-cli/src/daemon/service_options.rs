//! Options for the services of a machine, and for finding services by DNS.

use std::net::{IpAddr, SocketAddr};
use std::num::NonZeroU32;
use std::path::PathBuf;
use std::sync::Arc;

use anyhow::{Result, anyhow, ensure};
use clap::Args;
use spinglass::Node;
use spinglass_agent::Agent;
use spinglass_agent::services::{PolicyProgram, Registry, keep_reading};
use spinglass_crypto::read_text;
use spinglass_doors::dns::{self, Clients, Counts, IpNet};
use tokio::task::JoinSet;

use crate::help::heading;
use crate::join::forms;
use crate::ports::{self, Both};

/// The maximum length of `--dns-domain` in bytes, which leaves space for service names within the
/// DNS name limit.
const DOMAIN_BYTES_MAX: usize = 120;

/// The agent's command-line options for service discovery: definition files, weighting policies and
/// DNS.
#[derive(Debug, Args)]
pub(super) struct ServiceOptions {
    /// A directory of .toml files that define this machine's services; it is reloaded when it
    /// changes
    #[arg(long, value_name = "FOLDER", help_heading = heading::SERVICES)]
    services_from: Option<PathBuf>,
    /// A shell command that computes the weights of a service's instances for this machine's
    /// clients, see `spinglass service policy --help`; may be repeated
    #[arg(long, value_name = "SERVICE=COMMAND")]
    #[arg(help_heading = heading::SERVICES)]
    service_policy: Vec<PolicyProgram>,
    /// Answer DNS queries for services on this address; one that is not loopback requires
    /// --dns-allow [default: 127.0.0.1:7753, or a free port if that is in use]
    #[arg(long, value_name = "ADDRESS[:PORT]", conflicts_with = "no_dns",
          value_parser = |text: &str| forms::socket_address(text, ports::DNS.port()))]
    #[arg(help_heading = heading::DNS)]
    dns: Option<SocketAddr>,
    /// Networks that may send DNS queries, in addition to this machine, such as 172.17.0.0/16
    #[arg(long, value_name = "NETWORK,...", value_delimiter = ',', requires = "dns",
          conflicts_with = "no_dns", value_parser = network)]
    #[arg(help_heading = heading::DNS)]
    dns_allow: Vec<IpNet>,
    /// The limit on UDP answers per second for each client in --dns-allow; the total limit is 50
    /// times as high
    #[arg(long, value_name = "N", default_value = "200")]
    #[arg(help_heading = heading::DNS)]
    dns_rate: NonZeroU32,
    /// Disable DNS
    #[arg(long, help_heading = heading::DNS)]
    no_dns: bool,
    /// The domain of service names, such as `consul` for clients that were set up for Consul
    #[arg(long, value_name = "DOMAIN", default_value = "spinglass", conflicts_with = "no_dns",
          value_parser = domain)]
    #[arg(help_heading = heading::DNS)]
    dns_domain: String,
}

fn network(text: &str) -> Result<IpNet> {
    let network = text.trim().parse().or_else(|_| text.trim().parse::<IpAddr>().map(IpNet::from));
    network.map_err(|_| anyhow!("write a network such as 10.0.0.0/8, or an address"))
}

fn domain(text: &str) -> Result<String> {
    let name = text.trim_end_matches('.').to_ascii_lowercase();
    let is_letter = |it: u8| it.is_ascii_alphanumeric() || it == b'-';
    let is_label = |label: &str| (1..64).contains(&label.len()) && label.bytes().all(is_letter);
    let is_domain = name.len() <= DOMAIN_BYTES_MAX && name.split('.').all(is_label);
    ensure!(is_domain, "invalid domain {text:?}: write spinglass, or services.example.org");
    Ok(name)
}

impl ServiceOptions {
    /// Opens the sockets for DNS.
    ///
    /// # Errors
    /// The address that was asked for can't be had.
    pub(super) async fn open(&self) -> Result<Option<Both>> {
        ports::DNS.open_both(self.dns, self.no_dns, !self.dns_allow.is_empty()).await
    }

    pub(super) fn check(&self) -> Result<()> {
        ports::DNS.check(self.dns, !self.dns_allow.is_empty())
    }

    /// Spawns the tasks for the DNS server, for load-balancing policy programs, and for reading
    /// service definition files.
    pub(super) fn serve(
        &self,
        listener: Option<Both>,
        node: &Arc<Node>,
        agent: &Agent,
        registry: &Registry,
        counts: &Counts,
        tasks: &mut JoinSet<()>,
    ) {
        if let Some(Both { udp, tcp }) = listener {
            let settings = dns::Settings {
                domain: self.dns_domain.clone(),
                counts: counts.clone(),
                partitions: registry.partitions().clone(),
            };
            let clients = Clients::new(self.dns_allow.clone(), self.dns_rate);
            let clients = (!self.dns_allow.is_empty()).then_some(clients);
            tasks.spawn(dns::serve_agent(udp, tcp, agent.clone(), settings, clients));
        }
        for program in &self.service_policy {
            tasks.spawn(program.clone().keep_weighing(Arc::downgrade(node)));
        }
        if let Some(folder) = self.services_from.clone() {
            tasks.spawn(keep_reading(registry.clone(), folder, read_text));
        }
    }
}
