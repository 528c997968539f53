//! Errors of relays, and of connections to them.

use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;

use crate::message::Refusal;
use crate::url::RelayUrl;

/// An error of a relay, or of a connection to one.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum RelayError {
    /// A file of certificates or keys can't be used.
    #[error("{path}: {what}")]
    File {
        /// The path of the unusable file.
        path: PathBuf,
        /// A description of the problem.
        what: String,
    },
    /// The operating system has no trusted root certificates.
    #[error("this system has no trusted roots: give the root of the relay's certificate in a file")]
    NoRoots,
    /// TLS can't be set up.
    #[error("TLS can't be set up: {0}")]
    Tls(String),
    /// A proxy's address is malformed.
    #[error("invalid proxy {0:?}: use http://HOST:PORT or http://USER:PASSWORD@HOST:PORT")]
    Proxy(String),
    /// The relay can't be reached.
    #[error("cannot reach {url}: {what}")]
    Unreachable {
        /// The relay's URL.
        url: RelayUrl,
        /// A description of the problem.
        what: String,
    },
    /// The server that answered is not a relay that this member trusts.
    #[error("{url} was reached, but {what}")]
    NoRelay {
        /// The relay's URL.
        url: RelayUrl,
        /// A description of the problem.
        what: String,
    },
    /// The relay answered, but refuses this member.
    #[error("{url} was reached, but {refusal}")]
    Refused {
        /// The relay's URL.
        url: RelayUrl,
        /// The reason that the relay gave for refusing the member.
        refusal: Refusal,
    },
    /// The relay can't listen on its address.
    #[error("cannot listen on {address}: {source}")]
    Listen {
        /// The address that could not be bound.
        address: SocketAddr,
        /// The system's error.
        source: io::Error,
    },
    /// The relay has only a wildcard address, and so no public address at which its members can be
    /// reached.
    #[error("{0} stands for all addresses: say with --public at which one members are reached")]
    NoPublicAddress(SocketAddr),
}
