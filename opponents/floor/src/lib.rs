//! Members without a protocol: the least that a sealed and signed message can cost.
//!
//! The sender puts each message into one datagram to an IP multicast group on loopback, with
//! Spinglass's own seal and hashes. There is no repair, no membership and no timer. Each program
//! in `bin/` has another [`Proof`] of the sender. docs/lab/opponents.md has the figures.

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::{Arc, Mutex, PoisonError};

use anyhow::{Context as _, Result, bail, ensure};
use socket2::{Domain, Socket, Type};
use spinglass_core::MemberId;
use spinglass_core::crypto::{Crypto as _, Epoch, LinkKey, Salt, TAG_BYTES};
use spinglass_crypto::{GroupKeys, RealCrypto, SigningKey};
use spinglass_opponent_member::load::Publisher;
use spinglass_opponent_member::protocol::{About, Setup};
use spinglass_opponent_member::{Member, address, run};
use tokio::net::UdpSocket;

/// A datagram begins with the counter of its seal.
const COUNTER_BYTES: usize = 8;
const DATAGRAM_BYTES_MAX: usize = 1 << 16;
const STRANGE: &str = "another program sends to this multicast group: stop it, and measure again";

/// Shows receivers that a message is the sender's. All members derive the sender's keys from the
/// group's key: that saves their exchange, and changes no cost of a message.
pub trait Proof: Send + 'static {
    /// How messages are protected, for the report.
    const PROTECTION: &str;

    /// The state before the first message.
    fn new(seed: [u8; 32]) -> Self;

    /// Appends the proof to a message.
    fn append(&mut self, message: &mut Vec<u8>, crypto: &mut RealCrypto);

    /// Returns the message without its proof, if that holds.
    fn check<'a>(&mut self, bytes: &'a [u8], crypto: &mut RealCrypto) -> Option<&'a [u8]>;
}

/// Runs a member until its standard input ends.
///
/// # Errors
/// Something failed, and the conductor has been told.
pub fn main<P: Proof>() -> Result<()> {
    tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(run::<Bare<P>>())
}

struct Bare<P> {
    link: Link<P>,
    /// Only the first member publishes, and does not hear itself.
    hears: bool,
    buffer: Vec<u8>,
}

struct Link<P>(Arc<(UdpSocket, SocketAddr, Mutex<Keys<P>>)>);

struct Keys<P> {
    crypto: RealCrypto,
    key: LinkKey,
    counter: u64,
    proof: P,
}

impl<P: Proof> Member for Bare<P> {
    type Publisher = Link<P>;

    async fn start(setup: &Setup) -> Result<(Self, SocketAddr, About)> {
        let Some(group @ SocketAddr::V4(v4)) = setup.multicast else {
            bail!("these members need IP multicast on loopback: leave out --mode");
        };
        let (socket, hears) = (Socket::new(Domain::IPV4, Type::DGRAM, None)?, setup.index > 0);
        socket.set_nonblocking(true)?;
        if hears {
            socket.set_reuse_address(true)?;
            socket.bind(&group.into())?;
            socket.join_multicast_v4(v4.ip(), &Ipv4Addr::LOCALHOST)?;
        } else {
            socket.bind(&SocketAddr::from((Ipv4Addr::LOCALHOST, 0)).into())?;
            socket.set_multicast_if_v4(&Ipv4Addr::LOCALHOST)?;
        }
        let keys = Mutex::new(Keys::new(setup.group_key)?);
        let link = Link(Arc::new((UdpSocket::from_std(socket.into())?, group, keys)));
        let (name, protection) = ("No protocol".into(), P::PROTECTION.into());
        let about = About { name, protection, ..About::default() };
        Ok((Self { link, hears, buffer: vec![0; DATAGRAM_BYTES_MAX] }, address(setup)?, about))
    }

    async fn join(&mut self, _: usize, _: &[SocketAddr]) -> Result<Link<P>> {
        Ok(self.link.clone())
    }

    async fn hear(&mut self, mut take: impl FnMut(&[u8])) -> Result<()> {
        if !self.hears {
            return std::future::pending().await;
        }
        let (socket, _, keys) = &*self.link.0;
        let bytes = socket.recv(&mut self.buffer).await?;
        let mut keys = keys.lock().unwrap_or_else(PoisonError::into_inner);
        take(keys.open(&mut self.buffer[..bytes])?);
        Ok(())
    }
}

impl<P> Clone for Link<P> {
    fn clone(&self) -> Self {
        Self(Arc::clone(&self.0))
    }
}

impl<P: Proof> Publisher for Link<P> {
    async fn offer(&self, message: Vec<u8>) -> Result<()> {
        let (socket, group, keys) = &*self.0;
        let datagram = keys.lock().unwrap_or_else(PoisonError::into_inner).seal(message);
        socket.send_to(&datagram, group).await?;
        Ok(())
    }
}

impl<P: Proof> Keys<P> {
    fn new(seed: [u8; 32]) -> Result<Self> {
        let mut crypto = RealCrypto::new(SigningKey::from_seed(seed), GroupKeys::from_key(seed));
        let key = crypto.link_key(Epoch(0), &MemberId([0; 16]), &Salt::default(), 0);
        Ok(Self { crypto, key: key.context("no link key")?, counter: 0, proof: P::new(seed) })
    }

    fn seal(&mut self, mut message: Vec<u8>) -> Vec<u8> {
        self.counter += 1;
        self.proof.append(&mut message, &mut self.crypto);
        let header = self.counter.to_le_bytes();
        let tag = self.crypto.seal(self.key, self.counter, &header, &mut message);
        [&header[..], &message, &tag].concat()
    }

    fn open<'a>(&mut self, datagram: &'a mut [u8]) -> Result<&'a [u8]> {
        let parts = datagram.split_first_chunk_mut::<COUNTER_BYTES>();
        let (header, sealed) = parts.context(STRANGE)?;
        let is_open = self.crypto.open(self.key, u64::from_le_bytes(*header), header, sealed);
        ensure!(is_open, STRANGE);
        let message = self.proof.check(&sealed[..sealed.len() - TAG_BYTES], &mut self.crypto);
        message.context("a proof fails, since a datagram was lost: use a lower rate")
    }
}
