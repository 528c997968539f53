//! The origin of a datagram: handlers of its frames take it as an argument.

use core::net::SocketAddr;

use crate::id::MemberId;
use crate::security::crypto::Epoch;
use crate::wire::frame::ReplyPort;

/// The origin of the frames that are being handled.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Origin {
    /// The member that sealed the datagram.
    pub(crate) member: MemberId,
    /// The address that this member signed; `None` while its record is not known.
    pub(crate) address: Option<SocketAddr>,
    /// The address that the datagram came from. It is not signed, so answers do not go there.
    pub(crate) source: SocketAddr,
    /// The epoch under whose key the datagram is sealed.
    pub(crate) epoch: Epoch,
    /// The port for answers to the frames that follow, once a frame has named it.
    pub(crate) port: Option<ReplyPort>,
}

impl Origin {
    /// The member to answer, if its address is known.
    pub(crate) fn peer(&self) -> Option<Peer> {
        let Self { member: id, port, .. } = *self;
        self.address.map(|address| Peer { id, address, port })
    }
}

/// A member that has sent a frame, and where it wants the answer.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Peer {
    /// The member.
    pub(crate) id: MemberId,
    /// The address that the member signed.
    pub(crate) address: SocketAddr,
    /// The port for answers, if not that of the address.
    pub(crate) port: Option<ReplyPort>,
}
