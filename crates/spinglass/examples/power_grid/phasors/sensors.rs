//! The adapter at each bus: it reads C37.118 by TCP, and publishes the frames unchanged.

use std::net::SocketAddr;
use std::sync::Arc;

use anyhow::Result;
use bytes::BytesMut;
use spinglass::{Keep, Node};
use tokio::io::AsyncWriteExt as _;
use tokio::net::TcpStream;

use super::c37::{CONFIG_2, DATA, Frame, SEND_CONFIG_2, START};

/// The topic that retains each sensor's configuration frame.
pub(super) const CONFIGS: &str = "grid/configs";
/// The topic for frames taken at whole seconds. Phase angles are comparable only at equal instants,
/// which sampled subscriptions to two sensors do not provide.
pub(super) const ANGLES: &str = "grid/angles";
/// The topic on which sensors publish fault records and alarms.
pub(super) const FAULTS: &str = "grid/faults";

pub(super) fn frames_topic(bus: u16) -> String {
    format!("grid/frames/{bus}")
}

pub(super) async fn connect(server: SocketAddr, bus: u16) -> Result<TcpStream> {
    let mut stream = TcpStream::connect(server).await?;
    for command in [SEND_CONFIG_2, START] {
        stream.write_all(&Frame::command(bus, command).bytes()).await?;
    }
    Ok(stream)
}

pub(super) async fn publish(node: Arc<Node>, sensor: SocketAddr, bus: u16) -> Result<()> {
    let [configs, angles, frames] = [CONFIGS, ANGLES, &frames_topic(bus)].map(|it| node.topic(it));
    configs.keep(Keep::Last(1));
    let (mut stream, mut buffer) = (connect(sensor, bus).await?, BytesMut::new());
    while let Some(frame) = Frame::read(&mut stream, &mut buffer).await? {
        if frame.kind() == CONFIG_2 {
            configs.publish(frame.bytes()).await?;
        } else if frame.kind() == DATA {
            frames.publish(frame.bytes()).await?;
            // Shares select packets, so each frame needs a packet of its own.
            frames.flush().await?;
            if frame.is_at_full_second() {
                angles.publish(frame.bytes()).await?;
            }
        }
    }
    Ok(())
}
