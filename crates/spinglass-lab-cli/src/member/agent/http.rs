//! A minimal client of the agent's topics by HTTP.

use anyhow::{Context as _, Result, bail, ensure};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpStream;

use super::TOPIC;

/// The agent's address, within the member's network namespace.
pub(super) const ADDRESS: &str = "127.0.0.1:7780";
/// The token that lets clients publish. Only this namespace reaches the address.
pub(super) const TOKEN: &str = "token-of-the-spinglass-laboratory";
/// Maximum size of a response's head.
const HEAD_BYTES_MAX: u64 = 8192;

pub(super) type Connection = BufReader<TcpStream>;

pub(super) async fn connect() -> Result<Connection> {
    let stream = TcpStream::connect(ADDRESS).await.context("cannot reach the agent by HTTP")?;
    stream.set_nodelay(true)?;
    Ok(BufReader::new(stream))
}

/// Subscribes to the benchmark's topic through the agent's HTTP API, and returns the connection
/// that streams its server-sent events.
pub(super) async fn subscribe() -> Result<Connection> {
    let mut connection = connect().await?;
    // In version 1.0, the body is not divided into chunks.
    let request = format!("GET /v1/topics/{TOPIC} HTTP/1.0\r\nHost: {ADDRESS}\r\n\r\n");
    exchange(&mut connection, request.as_bytes(), "200").await?;
    Ok(connection)
}

/// Publishes a message, and waits until the agent has accepted it.
pub(super) async fn publish(connection: &mut Connection, message: &[u8]) -> Result<()> {
    let head = format!(
        "POST /v1/topics/{TOPIC} HTTP/1.1\r\nHost: {ADDRESS}\r\nAuthorization: Bearer {TOKEN}\r\n\
         Content-Length: {}\r\n\r\n",
        message.len()
    );
    exchange(connection, &[head.as_bytes(), message].concat(), "202").await
}

/// Sends a request, and reads the head of its response.
async fn exchange(connection: &mut Connection, request: &[u8], status: &str) -> Result<()> {
    connection.write_all(request).await?;
    let (mut reader, mut head) = (connection.take(HEAD_BYTES_MAX), String::new());
    while !head.ends_with("\r\n\r\n") {
        if reader.read_line(&mut head).await? == 0 {
            bail!("the agent's response breaks off: {head:?}");
        }
    }
    ensure!(head.split(' ').nth(1) == Some(status), "the agent responds with {head:?}");
    Ok(())
}
