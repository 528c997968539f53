//! The options of `spinglass agent`, which are also its settings.

use std::net::SocketAddr;
use std::num::{NonZeroU16, NonZeroU32};
use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use spinglass::Value;
use spinglass_doors::traces::Collector;

use super::handlers::Handler;
use super::http_options::HttpOptions;
use super::service_options::ServiceOptions;
use super::settings::GivenValues;
use crate::join::{Join, forms};
use crate::logs::Logging;
use crate::socket::client::Client;
use crate::{duration, ports, values};

/// Options of `agent`.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  spinglass agent --region /usa/ithaca --name web1          the first agent on this machine, and
  spinglass agent --region /usa/boston --name web2 --socket /tmp/web2.sock        a second one
  spinglass table                                           what the first one knows, and
  spinglass table --socket /tmp/web2.sock                   what the second one does
  spinglass agent --seeds agents.example.org --bind 10.0.0.5:7710 --group-key group.key
  spinglass agent --interface 10.0.0.5 --group-key group.key     no seeds: finds agents on this LAN
  spinglass agent --print-config > agent.toml               all settings, explained, to edit, and
  spinglass agent --config agent.toml                       an agent with these settings
  http://127.0.0.1:7780                                     its console, in a browser
  curl 'http://127.0.0.1:7780/v1/query?sql=SELECT+id,load+FROM+hosts'       also /metrics, /healthz
  psql -h 127.0.0.1 -p 7754 -c 'SELECT zone, count(*) FROM hosts GROUP BY zone'

The agent runs until Ctrl-C or `spinglass leave`, and says good-bye in either case. Other commands
find it by its socket: --socket, or else $SPINGLASS_SOCKET, or else one per user.

Each option is a key of --config's file, too (rotate_every), and a variable
(SPINGLASS_ROTATE_EVERY). The command line overrides the environment, which overrides the file.")]
pub(crate) struct AgentOptions {
    /// A file of settings, in TOML
    #[arg(long, value_name = "FILE", env = "SPINGLASS_CONFIG", hide_env = true)]
    pub(super) config: Option<PathBuf>,
    /// Print a file with all settings, explained, and stop
    #[arg(long)]
    pub(super) print_config: bool,
    /// Check that the settings can be read, and stop; files that they name are not checked
    #[arg(long, conflicts_with = "print_config")]
    pub(super) check_config: bool,
    /// Attributes to begin with, such as load=0.5
    #[arg(long = "set", value_name = "NAME=VALUE", value_parser = values::assignment)]
    pub(super) attributes: Vec<(String, Value)>,
    /// Serve /healthz, /readyz, /metrics and /v1 by HTTP at this loopback address [default:
    /// 127.0.0.1:7780, or any port if that is taken]
    #[arg(long, value_name = "ADDRESS[:PORT]", conflicts_with = "no_http",
          value_parser = |text: &str| forms::socket_address(text, ports::HTTP.port()))]
    pub(super) http: Option<SocketAddr>,
    /// Serve nothing by HTTP
    #[arg(long)]
    pub(super) no_http: bool,
    /// A file whose first line is the token that HTTP clients need to change something [default:
    /// under the development key clients need none; else HTTP changes nothing]
    #[arg(long, value_name = "FILE", conflicts_with = "no_http")]
    pub(super) http_token: Option<PathBuf>,
    #[command(flatten)]
    pub(super) http_options: HttpOptions,
    #[command(flatten)]
    pub(super) service_options: ServiceOptions,
    /// A shell command to run when something happens: member-join, member-leave, member-failed, or
    /// topic:NAME for a message; several are separated by commas, and with `once` among them one
    /// machine of all runs it; may be given again
    #[arg(long, value_name = "EVENT=COMMAND")]
    pub(super) on: Vec<Handler>,
    /// Serve SQL by PostgreSQL's protocol at this address: a loopback address, or any address with
    /// --sql-users and --sql-tls-cert [default: 127.0.0.1:7754, or any port if that is taken]
    #[arg(long, value_name = "ADDRESS[:PORT]", conflicts_with = "no_sql",
          value_parser = |text: &str| forms::socket_address(text, ports::SQL.port()))]
    pub(super) sql: Option<SocketAddr>,
    /// Serve no SQL
    #[arg(long)]
    pub(super) no_sql: bool,
    /// The users of SQL and their passwords, as `spinglass keygen --sql-password` writes them
    /// [default: everybody on this machine may read, and under the development key also change]
    #[arg(long, value_name = "FILE", conflicts_with = "no_sql")]
    pub(super) sql_users: Option<PathBuf>,
    /// The certificate chain for SQL over TLS, in PEM
    #[arg(long, value_name = "FILE", requires = "sql_tls_key")]
    pub(super) sql_tls_cert: Option<PathBuf>,
    /// That certificate's key, in PEM
    #[arg(long, value_name = "FILE", requires = "sql_tls_cert")]
    pub(super) sql_tls_key: Option<PathBuf>,
    /// CA certificates for SQL clients, in PEM: a client with a certificate from one of them needs
    /// no password if the certificate names a user in --sql-users
    #[arg(long, value_name = "FILE", requires_all = ["sql_tls_cert", "sql_users"])]
    pub(super) sql_tls_clients: Option<PathBuf>,
    /// How often to write the machine's load and memory to the agent's row
    #[arg(long, value_name = "TIME", default_value = "10s", conflicts_with = "no_facts",
          value_parser = duration::parse)]
    pub(super) facts: Duration,
    /// Write no facts about the machine to the agent's row
    #[arg(long)]
    pub(super) no_facts: bool,
    /// Create the fleet's store only once this many agents are seen, this one included; more than
    /// half of the fleet rules out two stores [default: at the first use, if the agent has no
    /// seeds or has met another agent]
    #[arg(long, value_name = "N")]
    pub(super) store_expect: Option<NonZeroU16>,
    /// Keep the log for ordered groups of two in this region, so that they survive the loss of a
    /// member; this agent then receives their messages [default: under the development key]
    #[arg(long, conflicts_with = "no_lend_keeper")]
    pub(super) lend_keeper: bool,
    /// Keep no log for groups that this agent is not in
    #[arg(long)]
    pub(super) no_lend_keeper: bool,
    /// A folder of programs, which are run, and of .json files, which are read: each gives
    /// attributes as a JSON object
    #[arg(long, value_name = "FOLDER")]
    pub(super) attributes_from: Option<PathBuf>,
    /// How often to read that folder
    #[arg(long, value_name = "TIME", default_value = "10s", value_parser = duration::parse)]
    pub(super) attributes_every: Duration,
    /// Send traces of messages, from member to member, to this OpenTelemetry collector by OTLP over
    /// HTTP, such as http://127.0.0.1:4318 [default: no traces]
    #[arg(long, value_name = "URL")]
    pub(super) otlp: Option<Collector>,
    /// Trace one in this many messages; use the same number at all agents
    #[arg(long, value_name = "N", default_value = "1", requires = "otlp")]
    pub(super) otlp_one_in: NonZeroU32,
    #[command(flatten)]
    pub(super) logging: Logging,
    #[command(flatten)]
    pub(super) join: Join,
    #[command(flatten)]
    pub(super) client: Client,
    /// The values that all options were given.
    #[arg(skip)]
    pub(super) given: GivenValues,
}
