//! Notices that a client has closed its connection while its statement runs.

use std::io::{self, ErrorKind};
use std::os::fd::AsFd as _;

use tokio::io::Interest;
use tokio::net::TcpStream;

/// A second handle to a client's socket, which reads nothing from it.
pub(super) struct Hangup(TcpStream);

impl Hangup {
    pub(super) fn of(stream: &TcpStream) -> io::Result<Self> {
        TcpStream::from_std(stream.as_fd().try_clone_to_owned()?.into()).map(Self)
    }

    /// Waits until the client has closed the connection, even behind messages that are unread.
    pub(super) async fn wait(&self) {
        while self.0.ready(Interest::READABLE).await.is_ok_and(|it| !it.is_read_closed()) {
            // This clears the readiness, so that the next wait lasts until another event.
            let _ =
                self.0.try_io(Interest::READABLE, || Err::<(), _>(ErrorKind::WouldBlock.into()));
        }
    }
}
