//! The guard's own socket, beside the agent's. Commands reach the guard there without the agent.
//!
//! A request is a verb and an address, and the answer is one byte: 1 for yes.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use spinglass_guard::address::Address;
use spinglass_guard::config::Config;
use spinglass_guard::run::PardonRequest;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::mpsc::Sender;
use tokio::sync::oneshot;
use tokio::time::{sleep, timeout};

use crate::socket::client::Client;
use crate::socket::endpoint::Socket;

const SUFFIX: &str = ".guard";
const REQUEST_BYTES_MAX: u64 = 128;
/// Long enough for the guard to save a pardon on a slow disk.
const SERVE_TIMEOUT: Duration = Duration::from_secs(4);
const ASK_TIMEOUT: Duration = Duration::from_secs(5);
const ACCEPT_RETRY_DELAY: Duration = Duration::from_secs(1);

/// The guard's Unix control socket. Dropping this value removes the socket file.
#[derive(Debug)]
pub(super) struct Control {
    socket: Socket,
    listener: UnixListener,
}

impl Control {
    pub(super) async fn open(client: &Client) -> Result<Self> {
        let socket = Socket(client.find_socket().await?.0.with_suffix(SUFFIX));
        Ok(Self { listener: socket.listen().await?, socket })
    }

    /// Answers allow-list queries and unban (pardon) requests on the control socket, one connection
    /// at a time.
    pub(super) async fn serve(self, config: Arc<Config>, pardons: Sender<PardonRequest>) {
        loop {
            let Ok((stream, _)) = self.listener.accept().await else {
                sleep(ACCEPT_RETRY_DELAY).await;
                continue;
            };
            // The command takes a missing answer for a no.
            let _ = timeout(SERVE_TIMEOUT, answer(stream, &config, &pardons)).await;
        }
    }
}

impl Drop for Control {
    fn drop(&mut self) {
        let _ = std::fs::remove_file(self.socket.path());
    }
}

async fn answer(
    mut stream: UnixStream,
    config: &Config,
    pardons: &Sender<PardonRequest>,
) -> Result<()> {
    let mut request = String::new();
    (&mut stream).take(REQUEST_BYTES_MAX).read_to_string(&mut request).await?;
    let (verb, address) = request.split_once(' ').context("no address")?;
    let is_yes = match (verb, address.parse()) {
        ("allows", Ok(address)) => config.rules.iter().any(|rule| rule.allows(address)),
        ("pardon", Ok(address)) => {
            let (done, is_done) = oneshot::channel();
            pardons.send(PardonRequest { address, done }).await?;
            is_done.await.is_ok()
        }
        _ => bail!("invalid request"),
    };
    Ok(stream.write_u8(is_yes.into()).await?)
}

/// Whether a guard process runs on this machine and exempts `address` from bans through an allow
/// list.
pub(super) async fn allows(client: &Client, address: Address) -> bool {
    ask(client, &format!("allows {address}")).await.unwrap_or(false)
}

/// Asks this machine's guard, over its control socket, to unban `address`. Returns whether a guard
/// accepted the request.
pub(super) async fn pardon(client: &Client, address: Address) -> bool {
    ask(client, &format!("pardon {address}")).await.unwrap_or(false)
}

async fn ask(client: &Client, request: &str) -> Result<bool> {
    for agent in client.places() {
        if let Ok(mut stream) = agent.with_suffix(SUFFIX).connect().await {
            stream.write_all(request.as_bytes()).await?;
            stream.shutdown().await?;
            return Ok(timeout(ASK_TIMEOUT, stream.read_u8()).await?? == 1);
        }
    }
    Ok(false)
}
