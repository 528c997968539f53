//! A NATS client, controlled by `spinglass lab opponents` or `lab real` as described in
//! docs/lab/add-a-system.md. The first member also runs the server, `nats-server`.
//!
//! Everything is at the defaults of server and client, but for the server's address, TLS, and that
//! a client does not receive its own messages.

use std::net::SocketAddr;
use std::os::unix::process::CommandExt as _;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use async_nats::{ConnectOptions, Message, RequestErrorKind, Subscriber};
use futures_util::{FutureExt as _, StreamExt as _};
use rustix::process::{Signal, set_parent_process_death_signal};
use spinglass_opponent_member::load::Publisher;
use spinglass_opponent_member::protocol::{About, Setup};
use spinglass_opponent_member::{Client, Member, Tls, address, protection, run};
use tokio::net::TcpStream;

const TOPIC: &str = "measured";
const SERVER: &str = "nats-server";
/// Debian's package installs the server where only root's PATH leads.
const MORE_PATH: &str = "/usr/sbin";
/// The first argument of the process that becomes the server.
const AS_SERVER: &str = "server";
/// Time that the server may take to start, and time between two tries to reach it.
const START_TRIES: u32 = 100;
const START_PAUSE: Duration = Duration::from_millis(50);
/// Maximum number of messages that are counted at once.
const BATCH_MAX: usize = 256;

struct Connected {
    server: SocketAddr,
    tls: Option<Tls>,
    subscriber: Option<Subscriber>,
    batch: Vec<Message>,
    /// The server ends with the process that started it.
    _child: Option<Child>,
}

#[derive(Clone)]
struct Topic(async_nats::Client);

impl Publisher for Topic {
    async fn offer(&self, message: Vec<u8>) -> Result<()> {
        Ok(self.0.publish(TOPIC, message.into()).await?)
    }
}

impl Member for Connected {
    async fn start(setup: &Setup) -> Result<(Self, SocketAddr, About)> {
        let mut about = About { name: "NATS".into(), ..About::default() };
        let tls = Tls::of(setup);
        let (server, child) = match setup.seeds.first() {
            Some(server) => (*server, None),
            None => {
                let server = address(setup)?;
                let child = serve(server, tls.as_ref()).await?;
                about = About {
                    name: format!("NATS {}", version()?),
                    protection: protection(setup),
                    processes: vec![child.id().try_into()?],
                };
                (server, Some(child))
            }
        };
        let member = Self { server, tls, subscriber: None, batch: Vec::new(), _child: child };
        // Members reach each other through the server alone.
        Ok((member, server, about))
    }
}

impl Client for Connected {
    type Publisher = Topic;

    async fn join(&mut self, _: usize, _: &[SocketAddr]) -> Result<Topic> {
        let mut options = ConnectOptions::new().no_echo();
        if let Some(tls) = &self.tls {
            options = options.require_tls(true).add_root_certificates(tls.root.clone());
        }
        let client = options.connect(self.server.to_string()).await?;
        self.subscriber = Some(client.subscribe(TOPIC).await?);
        // The server obeys a client in order, so its refusal also says that the subscription holds.
        let answer = client.request("unanswered", "".into()).await;
        let is_refused = answer.is_err_and(|error| error.kind() == RequestErrorKind::NoResponders);
        ensure!(is_refused, "the server does not answer");
        Ok(Topic(client))
    }

    async fn hear(&mut self, mut take: impl FnMut(&[u8])) -> Result<()> {
        let Some(subscriber) = &mut self.subscriber else { return std::future::pending().await };
        self.batch.push(subscriber.next().await.context("the subscription has ended")?);
        let waiting = std::iter::from_fn(|| subscriber.next().now_or_never().flatten());
        self.batch.extend(waiting.take(BATCH_MAX - 1));
        self.batch.drain(..).for_each(|message| take(&message.payload));
        Ok(())
    }
}

/// Starts the server at this address, and waits until it accepts connections.
async fn serve(at: SocketAddr, tls: Option<&Tls>) -> Result<Child> {
    let tls = tls.into_iter().flat_map(|tls| {
        let (certificate, key) = (tls.certificate.display(), tls.key.display());
        ["--tls".into(), format!("--tlscert={certificate}"), format!("--tlskey={key}")]
    });
    let mut child = Command::new(std::env::current_exe()?)
        .args([AS_SERVER, "--addr", &at.ip().to_string(), "--port", &at.port().to_string()])
        .args(tls)
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()?;
    for _ in 0..START_TRIES {
        if TcpStream::connect(at).await.is_ok() {
            return Ok(child);
        }
        if child.try_wait()?.is_some() {
            bail!("{SERVER} has ended at once");
        }
        tokio::time::sleep(START_PAUSE).await;
    }
    bail!("{SERVER} does not accept connections at {at}")
}

fn server() -> Command {
    let path = std::env::var("PATH").unwrap_or_default();
    let mut command = Command::new(SERVER);
    command.env("PATH", format!("{path}:{MORE_PATH}"));
    command
}

/// The server's version, such as `2.9.10`.
fn version() -> Result<String> {
    let output = server()
        .arg("--version")
        .output()
        .context("cannot run nats-server: install Debian's package of that name")?;
    ensure!(output.status.success(), "{SERVER} does not tell its version");
    let told = String::from_utf8_lossy(&output.stdout);
    let version = told.rsplit([' ', 'v']).next().unwrap_or_default();
    Ok(version.trim().to_owned())
}

/// Becomes the server, which ends with the process that started this one.
fn become_server(arguments: &[String]) -> Result<()> {
    set_parent_process_death_signal(Some(Signal::KILL))?;
    Err(server().args(arguments).exec()).context("cannot run nats-server")
}

fn main() -> Result<()> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    if let [first, arguments @ ..] = &arguments[..]
        && first == AS_SERVER
    {
        return become_server(arguments);
    }
    // One thread, since the kernel ends the server with the thread that started it.
    tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(run::<Connected>())
}
