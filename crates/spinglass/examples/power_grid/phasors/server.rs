//! Serves C37.118 by TCP, for both the simulated sensors and the roles' outputs.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;

use anyhow::{Context as _, Result, bail};
use bytes::BytesMut;
use tokio::io::AsyncWriteExt as _;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Semaphore, broadcast};

use super::c37::{Frame, SEND_CONFIG_2, START, STOP};
use super::spawn;

const CLIENTS_MAX: usize = 128;
/// The maximum number of frames that a client may lag behind before it is disconnected.
const BACKLOG_MAX: usize = 2048;

/// One sensor's configuration frame, and a channel that broadcasts its data frames to TCP clients.
#[derive(Clone)]
pub(super) struct Feed {
    config: Frame,
    frames: broadcast::Sender<Frame>,
}

impl Feed {
    pub(super) fn new(config: Frame) -> Self {
        Self { config, frames: broadcast::Sender::new(BACKLOG_MAX) }
    }

    /// Broadcasts a sensor's data frame to the connected TCP clients, if any.
    pub(super) fn send(&self, frame: Frame) {
        let _ = self.frames.send(frame);
    }
}

/// The sensor data feeds by C37.118 stream id, which is the sensor's bus number in the grid.
pub(super) type Feeds = BTreeMap<u16, Feed>;

/// Starts a C37.118 TCP server on a free loopback port and returns its address. The id in a
/// client's commands selects the sensor feed.
pub(super) async fn serve(feeds: Feeds) -> Result<SocketAddr> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
    let (address, slots) = (listener.local_addr()?, Arc::new(Semaphore::new(CLIENTS_MAX)));
    spawn("C37.118 server", async move {
        loop {
            let slot = Arc::clone(&slots).acquire_owned().await?;
            let session = session(listener.accept().await?.0, feeds.clone());
            spawn("C37.118 client", async move {
                let _slot = slot;
                session.await
            });
        }
    });
    Ok(address)
}

async fn session(mut stream: TcpStream, feeds: Feeds) -> Result<()> {
    stream.set_nodelay(true)?;
    let mut buffer = BytesMut::new();
    let mut started: Option<broadcast::Receiver<Frame>> = None;
    loop {
        let request = tokio::select! {
            request = Frame::read(&mut stream, &mut buffer) => request?,
            Some(frame) = async { Some(started.as_mut()?.recv().await) } => {
                stream.write_all(&frame?.bytes()).await?;
                continue;
            }
        };
        let Some(request) = request else { return Ok(()) };
        let feed = feeds.get(&request.id()).context("the id code must be the number of a bus")?;
        match request.as_command() {
            Some(SEND_CONFIG_2) => stream.write_all(&feed.config.bytes()).await?,
            Some(START) => started = Some(feed.frames.subscribe()),
            Some(STOP) => started = None,
            _ => bail!("only the commands start, stop and send CFG-2 are supported"),
        }
    }
}
