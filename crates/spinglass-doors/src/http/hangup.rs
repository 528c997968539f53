//! Notices that a client has closed its connection behind its request.

use std::os::fd::AsFd as _;
use std::sync::Arc;

use axum::Extension;
use axum::http::StatusCode;

use super::problem::Problem;

/// A second handle to a client's socket, which reads nothing from it.
#[derive(Debug, Clone)]
pub(super) struct Hangup(Arc<std::net::TcpStream>);

impl Hangup {
    pub(super) fn of(stream: &tokio::net::TcpStream) -> Option<Self> {
        Some(Self(Arc::new(stream.as_fd().try_clone_to_owned().ok()?.into())))
    }
}

/// Fails if the client has given up, as while the agent was paused. hyper would notice that only
/// after the write has left.
pub(super) fn check(hangup: Option<Extension<Hangup>>) -> Result<(), Problem> {
    if hangup.is_some_and(|Extension(Hangup(socket))| matches!(socket.peek(&mut [0]), Ok(0))) {
        let detail = "the write was not made: keep the connection open until the answer arrives";
        return Err(Problem::new(StatusCode::BAD_REQUEST, detail));
    }
    Ok(())
}
