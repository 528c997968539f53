//! A minimal client of PostgreSQL's protocol, for measurements: it sends queries and counts rows.

use std::net::SocketAddr;
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpStream;
use tokio::time::timeout;

/// The code for version 3.0 of the PostgreSQL wire protocol, sent in the startup message.
const PROTOCOL: u32 = 3 << 16;
/// How long the client waits for the SQL server's complete response.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(60);
/// Maximum length of a message from the server.
const MESSAGE_BYTES_MAX: usize = 64 << 20;

/// A client connection to the agent's SQL server.
#[derive(Debug)]
pub(super) struct Client(BufReader<TcpStream>);

impl Client {
    pub(super) async fn connect(door: SocketAddr) -> Result<Self> {
        let stream =
            TcpStream::connect(door).await.context("cannot connect to the SQL listener")?;
        stream.set_nodelay(true)?;
        let mut client = Self(BufReader::new(stream));
        let body = b"user\0lab\0database\0spinglass\0\0";
        let length = u32::try_from(body.len() + 8)?;
        let hello = [&length.to_be_bytes()[..], &PROTOCOL.to_be_bytes()[..], body].concat();
        client.0.get_mut().write_all(&hello).await?;
        client.answer().await?;
        Ok(client)
    }

    /// Sends an SQL statement as a simple query, without reading the response.
    pub(super) async fn send(&mut self, sql: &str) -> Result<()> {
        let length = u32::try_from(sql.len() + 5)?;
        let message = [b"Q", &length.to_be_bytes()[..], sql.as_bytes(), b"\0"].concat();
        Ok(self.0.get_mut().write_all(&message).await?)
    }

    /// Sends a query. Returns the number of rows.
    pub(super) async fn ask(&mut self, sql: &str) -> Result<usize> {
        self.send(sql).await?;
        self.answer().await
    }

    /// Reads the server's response within `ANSWER_TIMEOUT`, and returns the number of rows in it.
    async fn answer(&mut self) -> Result<usize> {
        timeout(ANSWER_TIMEOUT, self.rows()).await.context("no answer within a minute")?
    }

    /// Reads until the server is ready for the next statement.
    async fn rows(&mut self) -> Result<usize> {
        let (mut rows, mut error) = (0, None);
        loop {
            let kind = self.0.read_u8().await?;
            let length = usize::try_from(self.0.read_u32().await?)?;
            ensure!((4..MESSAGE_BYTES_MAX).contains(&length), "a message of {length} bytes");
            let mut body = vec![0; length - 4];
            self.0.read_exact(&mut body).await?;
            match kind {
                b'D' => rows += 1,
                b'E' => error = Some(String::from_utf8_lossy(&body).replace('\0', " ")),
                b'Z' => break,
                _ => (),
            }
        }
        match error {
            Some(error) => bail!("{error}"),
            None => Ok(rows),
        }
    }
}
