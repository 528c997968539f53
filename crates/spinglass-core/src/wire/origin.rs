//! The origin of a datagram: handlers of its frames take it as an argument.

use core::net::SocketAddr;

use crate::crypto::Epoch;
use crate::id::MemberId;
use crate::wire::frame::ReplyPort;

/// The sender, source address and key generation of the datagram whose frames are being processed.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Origin {
    /// The member that encrypted and sent the datagram.
    pub(crate) member: MemberId,
    /// The address in the sender's signed record; `None` while that record is unknown.
    pub(crate) address: Option<SocketAddr>,
    /// The address that the datagram came from. It is not signed, so answers do not go there.
    pub(crate) source: SocketAddr,
    /// The size of the datagram.
    pub(crate) bytes: usize,
    /// The generation (epoch) of the group key with which the datagram is encrypted.
    pub(crate) epoch: Epoch,
    /// The port for answers to the frames that follow, once a frame has named it.
    pub(crate) port: Option<ReplyPort>,
}

impl Origin {
    /// Returns the datagram's sender as a destination for replies, if its address is known.
    pub(crate) fn peer(&self) -> Option<Peer> {
        let Self { member: id, port, .. } = *self;
        self.address.map(|address| Peer { id, address, port })
    }
}

/// A member that has sent a frame, and where it wants the answer.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Peer {
    /// The id of the member that sent the frame.
    pub(crate) id: MemberId,
    /// The address in the member's signed record, to which answers go.
    pub(crate) address: SocketAddr,
    /// The port at which the peer wants replies, if it differs from its advertised port.
    pub(crate) port: Option<ReplyPort>,
}
