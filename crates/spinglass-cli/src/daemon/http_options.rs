//! HTTP for other machines: the console behind a proxy, the API with a token, and the metrics.

use std::net::SocketAddr;

use anyhow::{Context as _, Result};
use clap::Args;
use spinglass_doors::http::Origin;
use tokio::net::TcpListener;

use crate::help::heading;
use crate::join::forms;
use crate::ports;

/// The default port for metrics.
const METRICS_PORT: u16 = 9780;

fn address(text: &str) -> Result<SocketAddr> {
    forms::socket_address(text, METRICS_PORT)
}

/// The agent's command-line options for remote HTTP access: the web console's reverse proxy
/// origins, and non-loopback listen addresses.
#[derive(Debug, Args)]
pub(super) struct HttpOptions {
    /// An origin at which a reverse proxy serves the console, such as https://fleet.example.org;
    /// may be repeated
    #[arg(
        long,
        value_name = "https://HOST[:PORT]",
        value_delimiter = ',',
        conflicts_with = "no_http"
    )]
    #[arg(help_heading = heading::HTTP)]
    http_origin: Vec<Origin>,
    /// Also serve the API on this address, for containers and other machines of a trusted network;
    /// every request there needs the token of --http-token, and nothing is encrypted
    #[arg(long, value_name = "ADDRESS[:PORT]", requires = "http_token", conflicts_with = "no_http",
          value_parser = |text: &str| forms::socket_address(text, ports::HTTP.port()))]
    #[arg(help_heading = heading::HTTP)]
    http_remote: Option<SocketAddr>,
    /// Serve only /metrics, /healthz and /readyz on this address, for a Prometheus on another
    /// machine; the port defaults to 9780
    #[arg(long, value_name = "ADDRESS[:PORT]", value_parser = address)]
    #[arg(help_heading = heading::OBSERVABILITY)]
    metrics: Option<SocketAddr>,
}

impl HttpOptions {
    /// Returns the web origins at which a reverse proxy serves the console (`--http-origin`).
    pub(super) fn origins(&self) -> Vec<Origin> {
        self.http_origin.clone()
    }

    /// Binds the listener for token-authenticated API requests from other machines, if
    /// `--http-remote` is set.
    ///
    /// # Errors
    /// The address can't be bound.
    pub(super) async fn open_remote(&self) -> Result<Option<TcpListener>> {
        let Some(address) = self.http_remote else { return Ok(None) };
        let listener = TcpListener::bind(address).await.map(Some);
        listener.with_context(|| {
            format!("cannot bind --http-remote to {address}: it must not overlap with --http")
        })
    }

    /// Listens for requests for metrics, if an address is set.
    ///
    /// # Errors
    /// The address can't be bound.
    pub(super) async fn open_metrics(&self) -> Result<Option<TcpListener>> {
        let Some(address) = self.metrics else { return Ok(None) };
        let listener = TcpListener::bind(address).await;
        listener.map(Some).with_context(|| format!("cannot bind --metrics to {address}"))
    }
}
