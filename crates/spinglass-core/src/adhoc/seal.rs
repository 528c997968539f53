//! Seals and opens datagrams. Any node with the group's key opens any datagram, without having met
//! its sender.
//!
//! ```text
//! version 1 | epoch 1 | boot 12 | counter varint | frames, encrypted | tag 16
//! ```
//!
//! Invariant: each start draws a new boot, from which its key is derived, so no key and counter
//! seal two datagrams.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use super::frame::Tag;
use crate::crypto::{Crypto, Epoch, LinkKey, Salt, TAG_BYTES};
use crate::link::Window;
use crate::wire::{Put as _, Reader};
use crate::{Instant, MemberId, Reject};

const VERSION: u8 = 0xa1;
/// Maximum bytes that encryption adds to a datagram: the header with a 42-bit counter, and the
/// authentication tag.
pub(super) const SEAL_BYTES_MAX: usize = 14 + 6 + TAG_BYTES;
/// Replaces the sender's id in key derivation, so that ad hoc keys never equal the keys of a fleet.
const PURPOSE: MemberId = MemberId(*b"spinglass ad hoc");
/// Maximum number of senders whose keys and replay windows are cached. The one that was silent for
/// longest is evicted first.
const SENDERS_MAX: usize = 512;

/// A random identifier of one run of a node, which the host generates at each start.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Boot(pub [u8; 12]);

impl Boot {
    /// Returns the short identifier by which neighbours address the node: the first four bytes of
    /// its random boot id.
    pub(super) const fn tag(self) -> Tag {
        let [a, b, c, d, ..] = self.0;
        u32::from_le_bytes([a, b, c, d])
    }

    fn key(self, epoch: Epoch, crypto: &mut dyn Crypto) -> Option<LinkKey> {
        let salt = Salt(core::array::from_fn(|at| self.0.get(at).copied().unwrap_or(0)));
        crypto.link_key(epoch, &PURPOSE, &salt, 0)
    }
}

#[derive(Debug)]
struct Sender {
    key: LinkKey,
    seen: Window,
    last_seen: Instant,
}

#[derive(Debug)]
pub(super) struct Seal {
    pub(super) boot: Boot,
    epoch: Epoch,
    key: LinkKey,
    counter: u64,
    senders: BTreeMap<Boot, Sender>,
}

impl Seal {
    pub(super) fn new(boot: Boot, epoch: Epoch, crypto: &mut dyn Crypto) -> Option<Self> {
        let key = boot.key(epoch, crypto)?;
        Some(Self { boot, epoch, key, counter: 0, senders: BTreeMap::new() })
    }

    pub(super) fn close(&mut self, mut frames: Vec<u8>, crypto: &mut dyn Crypto) -> Vec<u8> {
        let mut datagram = Vec::with_capacity(frames.len() + SEAL_BYTES_MAX);
        datagram.put(&[VERSION, self.epoch.0]);
        datagram.put(&self.boot.0);
        datagram.put_varint(self.counter);
        let tag = crypto.seal(self.key, self.counter, &datagram, &mut frames);
        self.counter += 1;
        datagram.put(&frames);
        datagram.put(&tag);
        datagram
    }

    /// Authenticates and decrypts a datagram in place, rejecting replays. Returns the sender and
    /// the frames.
    pub(super) fn open<'a>(
        &mut self,
        now: Instant,
        datagram: &'a mut [u8],
        crypto: &mut dyn Crypto,
    ) -> Result<(Tag, &'a [u8]), Reject> {
        let mut reader = Reader::new(datagram);
        let (Ok([VERSION, epoch]), Ok(boot), Ok(counter)) =
            (reader.array(), reader.array().map(Boot), reader.varint())
        else {
            return Err(Reject::Unsealed);
        };
        let length = reader.rest().len().checked_sub(TAG_BYTES).ok_or(Reject::Unsealed)?;
        let (header, sealed) = datagram.split_at_mut(datagram.len() - length - TAG_BYTES);
        let known = match self.senders.get(&boot) {
            _ if boot == self.boot => return Err(Reject::Own),
            Some(sender) if sender.seen.contains(counter) => return Err(Reject::Replayed),
            known => known.map(|sender| sender.key),
        };
        let key = known.or_else(|| boot.key(Epoch(epoch), crypto)).ok_or(Reject::Unsealed)?;
        if !crypto.open(key, counter, header, sealed) {
            if known.is_none() {
                crypto.forget(key);
            }
            return Err(Reject::Unsealed);
        }
        if known.is_none() && self.senders.len() >= SENDERS_MAX {
            let oldest =
                self.senders.iter().min_by_key(|(_, it)| it.last_seen).map(|(boot, _)| *boot);
            oldest.and_then(|it| self.senders.remove(&it)).inspect(|it| crypto.forget(it.key));
        }
        let new = || Sender { key, seen: Window::default(), last_seen: now };
        let sender = self.senders.entry(boot).or_insert_with(new);
        sender.seen.insert(counter);
        sender.last_seen = now;
        Ok((boot.tag(), sealed.split_at(length).0))
    }
}
