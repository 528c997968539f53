//! The options of `spinglass agent`, which are also its settings.

use std::net::SocketAddr;
use std::num::{NonZeroU16, NonZeroU32};
use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use clap::builder::{NonEmptyStringValueParser, PossibleValuesParser, TypedValueParser as _};
use spinglass::{StoreOptions, Value, VotingRole};
use spinglass_doors::traces::Collector;

use super::handlers::Handler;
use super::http_options::HttpOptions;
use super::mqtt_options::MqttOptions;
use super::service_options::ServiceOptions;
use super::settings::GivenValues;
use crate::help::heading;
use crate::join::{Join, forms};
use crate::logs::Logging;
use crate::socket::client::Client;
use crate::{duration, ports, values};

/// Command-line options of `spinglass agent`, which runs the daemon.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  spinglass agent --region /usa/ithaca --name web1          the first agent on this machine, and
  spinglass agent --region /usa/boston --name web2 --socket /tmp/web2.sock        a second one
  spinglass table                                           what the first one knows, and
  spinglass table --socket /tmp/web2.sock                   what the second one does
  spinglass agent --join agents.example.org --bind 10.0.0.5 --group-key group.key
  spinglass agent --interface 10.0.0.5 --group-key group.key     no seeds: finds agents on this LAN
  spinglass agent --print-config > agent.toml               all settings, explained, to edit, and
  spinglass agent --config agent.toml                       an agent with these settings
  http://127.0.0.1:7780                                     its console, in a browser
  curl 'http://127.0.0.1:7780/v1/query?sql=SELECT+id,load+FROM+hosts'       also /metrics, /healthz
  psql -h 127.0.0.1 -p 7754 -c 'SELECT zone, count(*) FROM hosts GROUP BY zone'
  spinglass agent --mqtt 127.0.0.1:1883 --mqtt-anonymous    an MQTT broker for this machine

The agent runs until Ctrl-C, SIGTERM or `spinglass leave`, and stops gracefully. Other commands
reach it through its socket: --socket, or else $SPINGLASS_SOCKET, or else one per user.

Each option is also a key of the settings file (rotate_every) and an environment variable
(SPINGLASS_ROTATE_EVERY). The command line overrides the environment, which overrides the file.")]
pub(crate) struct AgentOptions {
    /// Read settings from this TOML file; relative paths and commands in it start at its directory
    #[arg(long, value_name = "FILE", env = "SPINGLASS_CONFIG", hide_env = true)]
    pub(super) config: Option<PathBuf>,
    /// Print a settings file that explains every setting, and exit
    #[arg(long)]
    pub(super) print_config: bool,
    /// Validate the settings and exit; keys, certificates and user files are checked too, if all of
    /// them can be opened
    #[arg(long, conflicts_with = "print_config")]
    pub(super) check_config: bool,
    #[command(flatten)]
    pub(super) join: Join,
    /// An initial attribute of this agent's row in the table, such as load=0.5; may be repeated
    #[arg(long = "set", value_name = "NAME=VALUE", value_parser = values::assignment)]
    #[arg(help_heading = heading::ATTRIBUTES)]
    pub(super) attributes: Vec<(String, Value)>,
    /// Serve the console, /v1, /healthz, /readyz and /metrics on this loopback address [default:
    /// 127.0.0.1:7780, or a free port if that is in use]
    #[arg(long, value_name = "ADDRESS[:PORT]", conflicts_with = "no_http",
          value_parser = |text: &str| forms::socket_address(text, ports::HTTP.port()))]
    #[arg(help_heading = heading::HTTP)]
    pub(super) http: Option<SocketAddr>,
    /// Disable the HTTP API and the console
    #[arg(long, help_heading = heading::HTTP)]
    pub(super) no_http: bool,
    /// A file whose first line is the token that HTTP clients need for writes and other accounts
    /// for reads [default: root, the agent's user and its group may read; without a group key the
    /// first two may also write]
    #[arg(long, value_name = "FILE", conflicts_with = "no_http")]
    #[arg(help_heading = heading::HTTP)]
    pub(super) http_token: Option<PathBuf>,
    #[command(flatten)]
    pub(super) http_options: HttpOptions,
    #[command(flatten)]
    pub(super) service_options: ServiceOptions,
    /// Run a shell command on an event: member-join, member-leave, member-failed, or topic:NAME for
    /// a message; separate several events with commas, and add `once` to run it on only one
    /// machine; may be repeated
    #[arg(long, value_name = "EVENT=COMMAND", help_heading = heading::SERVICES)]
    pub(super) on: Vec<Handler>,
    /// Serve SQL over the PostgreSQL protocol on this address; one that is not loopback requires
    /// --sql-users and --sql-tls-cert [default: 127.0.0.1:7754, or a free port if that is in use]
    #[arg(long, value_name = "ADDRESS[:PORT]", conflicts_with = "no_sql",
          value_parser = |text: &str| forms::socket_address(text, ports::SQL.port()))]
    #[arg(help_heading = heading::SQL)]
    pub(super) sql: Option<SocketAddr>,
    /// Disable SQL
    #[arg(long, help_heading = heading::SQL)]
    pub(super) no_sql: bool,
    /// The file of SQL users and passwords, from `spinglass keygen --sql-password` [default: root,
    /// the agent's user and its group may read; without a group key the first two may also write]
    #[arg(long, value_name = "FILE", conflicts_with = "no_sql")]
    #[arg(help_heading = heading::SQL)]
    pub(super) sql_users: Option<PathBuf>,
    /// The certificate chain for SQL over TLS, in PEM
    #[arg(long, value_name = "FILE", requires = "sql_tls_key")]
    #[arg(help_heading = heading::SQL)]
    pub(super) sql_tls_cert: Option<PathBuf>,
    /// The private key of --sql-tls-cert, in PEM
    #[arg(long, value_name = "FILE", requires = "sql_tls_cert")]
    #[arg(help_heading = heading::SQL)]
    pub(super) sql_tls_key: Option<PathBuf>,
    /// CA certificates for SQL clients, in PEM: a client with a certificate from one of them needs
    /// no password if the certificate names a user in --sql-users
    #[arg(long, value_name = "FILE", requires_all = ["sql_tls_cert", "sql_users"])]
    #[arg(help_heading = heading::SQL)]
    pub(super) sql_tls_clients: Option<PathBuf>,
    #[command(flatten)]
    pub(super) mqtt_options: MqttOptions,
    /// How often to write the machine's load and memory to the agent's row
    #[arg(long, value_name = "TIME", default_value = "10s", conflicts_with = "no_facts",
          value_parser = duration::parse)]
    #[arg(help_heading = heading::ATTRIBUTES)]
    pub(super) facts: Duration,
    /// Do not write facts about the machine to the agent's row
    #[arg(long, help_heading = heading::ATTRIBUTES)]
    pub(super) no_facts: bool,
    /// Bootstrap the store only once this many agents are known, including this one but no clients;
    /// a majority of them rules out two stores [default: at first use, once more than half of the
    /// seeds answer, or half including the lowest]
    #[arg(long, value_name = "N", help_heading = heading::STORAGE)]
    store_expect: Option<NonZeroU16>,
    /// Whether this agent votes in the store: where there are servers only they do, a client never
    /// does, and auto does unless there are servers
    #[arg(long, value_name = "ROLE", default_value = "auto", help_heading = heading::STORAGE,
          value_parser = PossibleValuesParser::new(["server", "client", "auto"])
              .try_map(|name| name.parse::<VotingRole>()))]
    store_role: VotingRole,
    /// The name of this agent's machine, for containers: agents of one machine share one vote in
    /// the store, and count as one failure [default: one machine per boot and network namespace]
    #[arg(long, value_name = "NAME", value_parser = NonEmptyStringValueParser::new())]
    #[arg(help_heading = heading::STORAGE)]
    machine: Option<String>,
    /// Act as a witness for ordered groups of two members in this region, so that they survive the
    /// loss of one; this agent then receives their messages [default: on without a group key]
    #[arg(long, conflicts_with = "no_lend_keeper")]
    #[arg(help_heading = heading::STORAGE)]
    pub(super) lend_keeper: bool,
    /// Do not act as a witness for ordered groups
    #[arg(long, help_heading = heading::STORAGE)]
    pub(super) no_lend_keeper: bool,
    /// A directory of executables and .json files, each of which supplies attributes as a JSON
    /// object
    #[arg(long, value_name = "FOLDER", help_heading = heading::ATTRIBUTES)]
    pub(super) attributes_from: Option<PathBuf>,
    /// How often to run and read the files of --attributes-from
    #[arg(long, value_name = "TIME", default_value = "10s", value_parser = duration::parse)]
    #[arg(help_heading = heading::ATTRIBUTES)]
    pub(super) attributes_every: Duration,
    /// Export message traces to this OpenTelemetry collector by OTLP over HTTP, such as
    /// http://127.0.0.1:4318 [default: no traces]
    #[arg(long, value_name = "URL", help_heading = heading::OBSERVABILITY)]
    pub(super) otlp: Option<Collector>,
    /// Trace one in this many messages; use the same number at all agents
    #[arg(long, value_name = "N", default_value = "1", requires = "otlp")]
    #[arg(help_heading = heading::OBSERVABILITY)]
    pub(super) otlp_one_in: NonZeroU32,
    #[command(flatten)]
    pub(super) logging: Logging,
    #[command(flatten)]
    pub(super) client: Client,
    /// The raw values of all agent options at startup, kept to detect changes on a reload.
    #[arg(skip)]
    pub(super) given: GivenValues,
}

impl AgentOptions {
    pub(super) fn store_options(&self) -> StoreOptions {
        let expect = self.store_expect.map_or(0, |agents| agents.get().into());
        let options = StoreOptions::default().agent().role(self.store_role).expect(expect);
        self.machine.as_deref().map_or(options, |name| options.machine(name))
    }
}
