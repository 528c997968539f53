//! The reasons why a broker cannot start.

use std::io;

use spinglass::TableError;
use spinglass::items::ItemError;

/// The reason why a broker cannot start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The access rules do not let this member use the brokers' topics.
    #[error(
        "the fleet's rules deny MQTT: allow this member to publish and subscribe on &mqtt/**, \
         &items and &items/&mqtt/**"
    )]
    Denied,
    /// One of the broker's files cannot be read.
    #[error("cannot read {name}: {reason}")]
    Unreadable {
        /// The file's path.
        name: String,
        /// The cause.
        reason: io::Error,
    },
    /// The node refuses the broker's items.
    #[error(transparent)]
    Items(#[from] ItemError),
    /// The node's table does not answer.
    #[error(transparent)]
    Table(#[from] TableError),
}
