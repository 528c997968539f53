//! `spinglass relay`: carries sealed datagrams for members behind firewalls.

use std::net::{IpAddr, SocketAddr};
use std::ops::RangeInclusive;
use std::path::PathBuf;

use anyhow::{Context as _, Result, anyhow, bail};
use clap::Args;
use rustix::process::{Resource, getrlimit, setrlimit};
use serde::Serialize;
use spinglass::PolicyFile;
use spinglass_core::identity::TrustDomain;
use spinglass_crypto::certificates::{Certificate, Verifier, load_chain, load_revocations};
use spinglass_crypto::{Marks, RelayKeys};
use spinglass_relay::{
    Door, Doorkeeper, Guard, Limits, Relay as Server, ServerTls, Settings, Watch,
};

use crate::join::forms;
use crate::logs::Logging;
use crate::output::{Format, Verdict};

/// Command-line options of `spinglass relay`.
#[derive(Debug, Args)]
#[command(after_help = "\
A member whose firewall lets out nothing but TCP connections to port 443 is reached through a relay:
it connects to the relay over TLS, and gets a UDP port of the relay's as its own address. All other
members send there, and need to know nothing of relays.

  spinglass keygen --relay relay.key --of group.key       where the group's key is
  spinglass relay --tls-cert tls.crt --tls-key tls.key --relay-key relay.key --public 203.0.113.7
  spinglass agent --relay wss://relay.example.org --group-key group.key --seeds agents.example.org

The relay can neither read nor alter the datagrams: it has no key to them. It lets in members that
prove that they belong to the group: by the relay key, or, with --trust, by a certificate to which
the rules allow `door relay`. Allow incoming TCP to --listen and UDP to --ports, and outgoing UDP.

The relay reads files again that change while it runs: renewed TLS certificates, roots, rules, lists
of revocations, relay keys. Members that are no longer allowed are disconnected; others stay.

It runs until Ctrl-C, and then prints what it counted. `docs/guides/relay.md` says more.")]
pub(crate) struct Relay {
    /// The address to listen on for TLS; the port defaults to 443
    #[arg(long, default_value = "0.0.0.0:443", value_name = "ADDRESS[:PORT]",
          value_parser = |text: &str| forms::socket_address(text, 443))]
    listen: SocketAddr,
    /// The address by which others reach members, if not the one it listens on
    #[arg(long, value_name = "ADDRESS")]
    public: Option<IpAddr>,
    /// The UDP ports that members get [default: any]
    #[arg(long, value_name = "FROM-TO", value_parser = parse_ports)]
    ports: Option<RangeInclusive<u16>>,
    /// The relay's TLS certificate, followed by its intermediate certificates, in PEM
    #[arg(long, value_name = "FILE")]
    tls_cert: PathBuf,
    /// The certificate's key, in PEM
    #[arg(long, value_name = "FILE")]
    tls_key: PathBuf,
    /// Admit members with the group key from which this relay key is derived [default on loopback:
    /// this user's private key]
    #[arg(long, value_name = "FILE", conflicts_with = "trust")]
    relay_key: Option<PathBuf>,
    /// Admit members with a certificate of this root; may be repeated
    #[arg(long, value_name = "FILE")]
    trust: Vec<PathBuf>,
    /// The members' trust domain [default: the one in the root's certificate]
    #[arg(long, value_name = "DOMAIN", requires = "trust")]
    domain: Option<String>,
    /// A list of revoked certificates; may be repeated
    #[arg(long, value_name = "FILE", requires = "trust")]
    revoked: Vec<PathBuf>,
    /// Admit members that these rules allow `door relay` [default: all with certificates]
    #[arg(long, value_name = "FILE", requires = "trust")]
    policy: Option<PathBuf>,
    /// Serve at most this many members at once
    #[arg(long, value_name = "COUNT", default_value_t = Limits::default().members_max)]
    members: usize,
    /// Carry at most this many bytes of datagrams per second for one member, in each direction
    #[arg(long, value_name = "BYTES", default_value_t = Limits::default().bytes_per_second,
          value_parser = forms::size)]
    rate: u64,
    #[command(flatten)]
    logging: Logging,
}

/// The file descriptors that the relay needs per member: its TLS connection and its UDP socket.
const FILES_PER_MEMBER: u64 = 2;
/// The file descriptors that the relay reserves besides those of members: for connections not yet
/// admitted, and standard streams.
const FILES_BESIDE: u64 = 256;

fn parse_ports(text: &str) -> Result<RangeInclusive<u16>> {
    let bounds = text.split_once('-').and_then(|(from, to)| {
        let (from, to): (u16, u16) = (from.parse().ok()?, to.parse().ok()?);
        (0 < from && from <= to).then_some(from..=to)
    });
    bounds.ok_or_else(|| anyhow!("invalid port range {text:?}: write it as 40000-41000"))
}

/// The listening and public addresses that `spinglass relay` prints once it has started.
#[derive(Debug, Serialize)]
struct Listening {
    listening: SocketAddr,
    public: IpAddr,
}

/// The connection and traffic counters that `spinglass relay` prints when it exits.
#[derive(Debug, Serialize)]
struct Counted {
    connections: u64,
    turned_away: u64,
    failed: u64,
    refused: u64,
    admitted: u64,
    ended: u64,
    datagrams_out: u64,
    bytes_out: u64,
    datagrams_in: u64,
    bytes_in: u64,
    barred: u64,
    foreign: u64,
}

/// A guard that prints the relay's counters when dropped, however the command ends.
struct FinalReport {
    watch: Watch,
    format: Format,
}

impl Drop for FinalReport {
    fn drop(&mut self) {
        let counters = self.watch.counters();
        let counted = Counted {
            connections: counters.connections,
            turned_away: counters.turned_away,
            failed: counters.failed,
            refused: counters.refused,
            admitted: counters.admitted,
            ended: counters.ended,
            datagrams_out: counters.datagrams_out,
            bytes_out: counters.bytes_out,
            datagrams_in: counters.datagrams_in,
            bytes_in: counters.bytes_in,
            barred: counters.barred,
            foreign: counters.foreign,
        };
        // Nothing can be done if this fails.
        let _ = self.format.print(&counted, |it| {
            format!(
                "connections: {}; accepted: {}; refused: {}; failed: {}; over the limit: {}\n\
                 to members: {} datagrams, {} bytes; from members: {} datagrams, {} bytes\n\
                 dropped: {} to forbidden addresses, {} that are not Spinglass datagrams\n",
                it.connections,
                it.admitted,
                it.refused,
                it.failed,
                it.turned_away,
                it.datagrams_in,
                it.bytes_in,
                it.datagrams_out,
                it.bytes_out,
                it.barred,
                it.foreign
            )
        });
    }
}

/// Runs a relay until it is interrupted.
///
/// # Errors
/// A file can't be used, or the address can't be bound.
pub(crate) async fn run(options: &Relay, format: Format) -> Result<Verdict> {
    options.logging.start();
    let marks = options.marks();
    let door = options.door()?;
    let limits = Limits { members_max: options.members.max(1), bytes_per_second: options.rate };
    let wanted = limits.members_max as u64 * FILES_PER_MEMBER + FILES_BESIDE;
    if let Some(most) = allow_files(wanted) {
        tracing::warn!("this process may have {most} files open, and {wanted} are wanted");
    }
    let settings = Settings {
        listen: options.listen,
        public: options.public,
        ports: options.ports.clone(),
        door,
        limits,
    };
    let (relay, keeper) = Server::bind(settings).await?;
    let public = options.public.unwrap_or_else(|| options.listen.ip());
    let listening = Listening { listening: relay.local_addr(), public };
    format.print(&listening, |it| {
        format!("relay on {}; its members are reached at {}\n", it.listening, it.public)
    })?;
    let _farewell = FinalReport { watch: relay.watch(), format };
    tokio::select! {
        ended = relay.run() => ended?,
        () = keep(options, &keeper, marks) => (),
    }
    Ok(Verdict::Good)
}

/// Polls the relay's certificate, key and policy files, and reloads its TLS and admission settings
/// when one changes. Never returns.
async fn keep(options: &Relay, keeper: &Doorkeeper, mut marks: Marks) {
    loop {
        tokio::time::sleep(Marks::LOOK_EVERY).await;
        let new = options.marks();
        if new == marks {
            continue;
        }
        marks = new;
        match options.door() {
            Ok(door) => {
                keeper.change(door);
                tracing::info!("the relay's files were read again");
            }
            Err(error) => {
                let error = format!("{error:#}");
                tracing::warn!(
                    error,
                    "a changed file can't be used: the old settings stay until it is corrected"
                );
            }
        }
    }
}

impl Relay {
    /// Loads the listener's certificates and keys from the files.
    fn door(&self) -> Result<Door> {
        let tls = ServerTls::load(&self.tls_cert, &self.tls_key)?;
        Ok(Door { tls, guard: self.guard()? })
    }

    fn marks(&self) -> Marks {
        let files = [&self.tls_cert, &self.tls_key].into_iter().chain(&self.relay_key);
        let files = files.chain(&self.trust).chain(&self.revoked).chain(&self.policy);
        Marks::of(files.map(PathBuf::as_path))
    }

    fn guard(&self) -> Result<Guard> {
        if let Some(path) = &self.relay_key {
            return Ok(Guard::Keys(RelayKeys::load(path)?));
        }
        if self.trust.is_empty() {
            if !self.listen.ip().is_loopback() {
                bail!(
                    "choose who may connect: with --relay-key (`spinglass keygen --relay FILE --of \
                     GROUP-KEY` makes one), or with --trust"
                );
            }
            eprintln!(
                "spinglass: no --relay-key and no --trust: loopback only, for this user's members \
                 without a group key"
            );
            return Ok(Guard::Keys(spinglass::internal::load_user_key()?.relay_keys()));
        }
        let anchors = self.trust.iter().map(|path| load_chain(path));
        let anchors = anchors.collect::<Result<Vec<_>, _>>()?.concat();
        let mut verifier = Verifier::new(self.trust_domain(&anchors)?, anchors)?;
        for path in &self.revoked {
            verifier.add_revocations(load_revocations(path)?)?;
        }
        let policy = self.policy.as_deref().map(PolicyFile::load).transpose()?;
        Ok(Guard::Certified { verifier, policy: policy.map(|file| file.policy().clone()) })
    }

    fn trust_domain(&self, anchors: &[Certificate]) -> Result<TrustDomain> {
        if let Some(domain) = &self.domain {
            return TrustDomain::parse(domain).map_err(|_| anyhow!("invalid domain {domain:?}"));
        }
        let scopes = anchors.iter().filter_map(|anchor| anchor.scope().ok().flatten());
        let domain = scopes.map(|scope| scope.domain).next();
        domain.context("the root's certificate names no trust domain: give it with --domain")
    }
}

/// Raises this process's limit of open files. Returns the limit if it stays below `wanted`.
fn allow_files(wanted: u64) -> Option<u64> {
    let mut limit = getrlimit(Resource::Nofile);
    if limit.current.is_none_or(|current| current >= wanted) {
        return None;
    }
    limit.current = Some(limit.maximum.map_or(wanted, |most| most.min(wanted)));
    let current = limit.current;
    let is_set = setrlimit(Resource::Nofile, limit).is_ok();
    current.filter(|current| !is_set || *current < wanted)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn port_ranges_are_parsed() {
        assert_eq!(parse_ports("40000-41000").unwrap(), 40_000..=41_000);
        assert_eq!(parse_ports("7-7").unwrap(), 7..=7);
        for wrong in ["", "7", "0-7", "8-7", "1-70000", "a-b"] {
            assert!(parse_ports(wrong).is_err(), "{wrong}");
        }
    }
}
