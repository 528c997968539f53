//! Sealed datagrams: which member sealed one, whether it is intact, and whether it was seen before.
//!
//! ```text
//!  short  version u8        | epoch u8 | boot name 8              | counter u48 | frames… | tag 16
//!  long   version u8 | 0x80 | epoch u8 | sender 16 | salt 16 | generation u32 | counter u48 | …
//! ```
//!
//! Each *boot* of a member draws a 128-bit salt; its sealing key is HKDF(epoch key, sender, salt,
//! generation), so that no (key, counter) pair can repeat, also after a restart that lost its disk
//! (DESIGN, decision 1). The long header holds all that the key is derived from, so that a member
//! that has not met the sender can open the datagram, which also carries the sender's signed
//! record. The short header names the boot by a hash of the same values, without the epoch. A
//! boot's counter goes on across epochs, too: a datagram seen under one epoch's key counts as seen
//! under all.
//!
//! Invariants: nothing changes before the tag has been checked; a counter is accepted once per
//! boot; datagrams older than the replay window are refused.

mod follower;
mod strangers;
mod window;

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::net::SocketAddr;

pub use super::jumbo::JUMBO_DATAGRAM_BYTES;
use super::members::record::MemberRecord;
use crate::compact::{Index, Pieces};
use crate::crypto::{Crypto, Domain, Epoch, LinkKey, Salt, TAG_BYTES};
use crate::event::Reject;
use crate::id::MemberId;
use crate::wire::{Malformed, Put, Reader};
use follower::Follower;
pub use strangers::Stranger;
use strangers::{Refused, Strangers};
pub use window::Window;

/// The wire version that this build speaks.
pub const VERSION: u8 = 1;
/// Size in bytes of the short datagram header, which identifies the sender by an 8-byte hash.
pub const SHORT_HEADER_BYTES: usize = 16;
/// Size in bytes of the long datagram header, which has the fields that an unfamiliar receiver
/// needs to derive the key.
pub const LONG_HEADER_BYTES: usize = 44;
/// Maximum size of a datagram's unencrypted header, in bytes.
pub const HEADER_BYTES_MAX: usize = LONG_HEADER_BYTES;
/// The per-datagram overhead of the short header and the authentication tag, in bytes.
pub const OVERHEAD_BYTES: usize = SHORT_HEADER_BYTES + TAG_BYTES;

/// The bit in a datagram's version byte that indicates the long header format.
const LONG: u8 = 0x80;
/// The number of datagrams of up to [`SMALL_BYTES_MAX`] that one key may encrypt within AES-GCM's
/// confidentiality limit (RFC 9001, appendix B.1). `LARGE_DATAGRAMS_MAX` applies to those of up to
/// 2^16 bytes.
const SMALL_DATAGRAMS_MAX: u64 = 1 << 28;
const LARGE_DATAGRAMS_MAX: u64 = 1 << 23;
const SMALL_BYTES_MAX: usize = 1 << 11;
/// The granularity of peers' last-seen times, which are measured by the number of datagrams that
/// this member has sent.
const LAST_SEEN_DATAGRAMS: u64 = 1 << 8;
/// Maximum number of peer process starts (boots) whose key and replay window are kept. When full,
/// the least recently seen is evicted.
const BOOTS_MAX: usize = 65_536;

/// Returns the datagram count at which the encryption key is renewed: half the AES-GCM limit for
/// this size, since the count is checked only once per round.
const fn renewal_threshold(datagram_bytes: usize) -> u64 {
    let is_small = datagram_bytes <= SMALL_BYTES_MAX;
    (if is_small { SMALL_DATAGRAMS_MAX } else { LARGE_DATAGRAMS_MAX }) / 2
}

/// An 8-byte hash that identifies one process start (boot) of a member in short datagram headers.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct BootName(pub [u8; 8]);

/// Identifies one process start (boot) of a member. Its datagram encryption key is derived from
/// these fields and the group key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Boot {
    /// The id of the member that encrypts datagrams with the derived key.
    pub sender: MemberId,
    /// A random value chosen at each process start, so that encryption keys never repeat across
    /// restarts.
    pub salt: Salt,
    /// The number of times that this process has renewed its datagram encryption key.
    pub generation: u32,
}

impl Boot {
    /// Computes the 8-byte hash that identifies this process start in short datagram headers.
    pub fn name(&self, crypto: &mut dyn Crypto) -> BootName {
        // On the stack, since a flooded member does this for each datagram.
        let (mut input, generation) = ([0; 36], self.generation.to_le_bytes());
        let parts = [&self.sender.0[..], &self.salt.0, &generation];
        for (to, from) in input.iter_mut().zip(parts.into_iter().flatten()) {
            *to = *from;
        }
        let [a, b, c, d, e, f, g, h, ..] = crypto.hash(Domain::Boot, &input).0;
        BootName([a, b, c, d, e, f, g, h])
    }
}

/// A datagram's unencrypted header, which identifies the key and counter needed to decrypt it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Header {
    /// The generation (epoch) of the group key under which the datagram is encrypted.
    pub epoch: Epoch,
    /// Identifies the sender's process start (boot), whose key encrypted the datagram.
    pub boot: HeaderBoot,
    /// The sender's 48-bit datagram counter, used as the nonce and for replay protection.
    pub counter: u64,
}

/// The short or long form in which a datagram header identifies the sender's process start (boot).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HeaderBoot {
    /// An 8-byte hash, which suffices for receivers that already know the sender.
    Short(BootName),
    /// The sender's id, salt and key generation, from which a receiver that does not know it can
    /// derive its key.
    Long(Boot),
}

impl Header {
    /// Reads a header from the front of a datagram; also returns its length.
    ///
    /// # Errors
    /// The datagram is too short, or of another version.
    pub fn parse(datagram: &[u8]) -> Result<(Self, usize), Reject> {
        let mut reader = Reader::new(datagram);
        let version = reader.u8().map_err(|_| Reject::Length)?;
        if version & !LONG != VERSION {
            return Err(Reject::Version);
        }
        let header = Self::parse_rest(version & LONG != 0, &mut reader);
        let header = header.map_err(|_| Reject::Length)?;
        Ok((header, datagram.len() - reader.rest().len()))
    }

    fn parse_rest(long: bool, reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let epoch = Epoch(reader.u8()?);
        let boot = if long {
            let (sender, salt) = (MemberId(reader.array()?), Salt(reader.array()?));
            HeaderBoot::Long(Boot { sender, salt, generation: reader.u32()? })
        } else {
            HeaderBoot::Short(BootName(reader.array()?))
        };
        let [a, b, c, d, e, f] = reader.array()?;
        Ok(Self { epoch, boot, counter: u64::from_le_bytes([a, b, c, d, e, f, 0, 0]) })
    }

    /// Appends the datagram header's wire encoding to `buffer`.
    pub fn encode(&self, buffer: &mut Vec<u8>) {
        match self.boot {
            HeaderBoot::Short(name) => {
                buffer.put(&[VERSION, self.epoch.0]);
                buffer.put(&name.0);
            }
            HeaderBoot::Long(boot) => {
                buffer.put(&[VERSION | LONG, self.epoch.0]);
                buffer.put(&boot.sender.0);
                buffer.put(&boot.salt.0);
                buffer.put_u32(boot.generation);
            }
        }
        let [a, b, c, d, e, f, _, _] = self.counter.to_le_bytes();
        buffer.put(&[a, b, c, d, e, f]);
    }
}

/// The sender of a successfully decrypted datagram, either known or still to be verified.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Sealer {
    /// The sender is a member whose signed record has already been verified.
    Known(MemberId),
    /// The sender holds the group key, but its claimed identity is unverified. The datagram must
    /// contain its signed member record.
    Claimed(Boot),
}

/// The result of decrypting a datagram in place: its sender, and the byte range of its frames.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Opened {
    /// The known or claimed sender that encrypted the datagram.
    pub sealer: Sealer,
    /// The position of the frames in the datagram.
    pub frames: core::ops::Range<usize>,
    /// The datagram's key epoch, sender hash and counter, which [`Link::admit`] records once the
    /// sender's member record is verified.
    pub(crate) mark: (Epoch, BootName, u64),
}

/// Encrypts and decrypts a member's datagrams. Holds its own key and counter, and each known peer's
/// key and replay window.
#[derive(Debug)]
pub struct Link {
    epoch: Epoch,
    boot: Boot,
    name: BootName,
    key: LinkKey,
    counter: u64,
    /// The decryption key and replay window of each known peer process start (boot), unsorted.
    met: Pieces<Met>,
    /// An index into `met`, keyed by the first four bytes of each `BootName`.
    positions: Index,
    follower: Follower,
    /// The header of the last datagram that could not be decrypted because the key was missing or
    /// wrong.
    refused: Option<Refused>,
    strangers: Strangers,
}

#[derive(Debug)]
struct Met {
    name: BootName,
    /// The peer's verified member record, or `None` if its key was discarded and only the replay
    /// window remains.
    record: Option<Arc<MemberRecord>>,
    /// The key that decrypts this peer's datagrams, valid only while `record` is `Some`.
    key: LinkKey,
    /// The group key generation from which `key` was derived: that of the peer's last datagram.
    epoch: Epoch,
    /// When the peer was last seen, for eviction: this member's own send counter in units of
    /// [`LAST_SEEN_DATAGRAMS`], big-endian.
    last_seen: [u8; 3],
    window: Window,
}

impl Link {
    /// Creates the datagram encryption state for a newly started process. Returns `None` if the
    /// group key of `epoch` is unknown.
    pub fn new(epoch: Epoch, boot: Boot, crypto: &mut dyn Crypto) -> Option<Self> {
        let key = crypto.link_key(epoch, &boot.sender, &boot.salt, boot.generation)?;
        let name = boot.name(crypto);
        Some(Self {
            epoch,
            boot,
            name,
            key,
            counter: 0,
            met: Pieces::new(),
            positions: Index::new(),
            follower: Follower::default(),
            refused: None,
            strangers: Strangers::default(),
        })
    }

    /// Returns the member id, salt and generation from which this process's encryption key is
    /// derived.
    #[must_use]
    pub(crate) const fn boot(&self) -> Boot {
        self.boot
    }

    /// Returns the generation (epoch) of the group key under which outgoing datagrams are
    /// encrypted.
    #[must_use]
    pub(crate) const fn epoch(&self) -> Epoch {
        self.epoch
    }

    /// Whether the encryption key has been used so often that it must be renewed, assuming
    /// datagrams of at most `datagram_bytes`.
    pub(crate) const fn is_spent_at(&self, datagram_bytes: usize) -> bool {
        self.counter >= renewal_threshold(datagram_bytes)
    }

    /// Derives this process's next encryption key, and resets the datagram counter. The member's
    /// signed record must change with it.
    pub(crate) fn renew(&mut self, crypto: &mut dyn Crypto) {
        let boot = Boot { generation: self.boot.generation.saturating_add(1), ..self.boot };
        let Some(key) = crypto.link_key(self.epoch, &boot.sender, &boot.salt, boot.generation)
        else {
            return;
        };
        crypto.forget(self.key);
        self.name = boot.name(crypto);
        (self.boot, self.key, self.counter) = (boot, key, 0);
    }

    /// Switches encryption to the group key of `epoch`, keeping the counter so that receivers need
    /// only one replay window. Returns `false`, changing nothing, if that key is unknown.
    pub(crate) fn switch(&mut self, epoch: Epoch, crypto: &mut dyn Crypto) -> bool {
        let Boot { sender, salt, generation } = self.boot;
        let Some(key) = crypto.link_key(epoch, &sender, &salt, generation) else { return false };
        crypto.forget(self.key);
        (self.epoch, self.key) = (epoch, key);
        true
    }

    /// Follows a manual key rotation: switches to the group key that peers use or, if alone, tries
    /// the next configured key. Returns whether the key changed.
    pub(crate) fn follow(
        &mut self,
        round: u32,
        is_alone: impl FnOnce() -> bool,
        crypto: &mut dyn Crypto,
    ) -> bool {
        let own = self.epoch;
        let mut others = (1..=u8::MAX).map(|step| Epoch(own.0.wrapping_add(step)));
        let next = || others.find(|epoch| crypto.epoch_hash(*epoch).is_some());
        let moved = self.follower.on_round(round, own, is_alone, next);
        moved.is_some_and(|epoch| self.switch(epoch, crypto))
    }

    /// Attributes the last undecryptable datagram to the address `from`, so that persistent key
    /// mismatches can be reported.
    pub(crate) fn note_refused(&mut self, from: SocketAddr, round: u32) {
        if let Some(refused) = self.refused.take() {
            self.strangers.note(refused, from, round);
        }
    }

    /// Returns the senders that persistently encrypt their datagrams with a group key that this
    /// member lacks.
    pub(crate) fn strangers(&self, round: u32) -> impl Iterator<Item = Stranger> + '_ {
        self.strangers.persistent(round)
    }

    /// Discards the peers' keys derived from an expired generation of the group key, but keeps
    /// their replay windows.
    pub(crate) fn forget_epoch(&mut self, epoch: Epoch, crypto: &mut dyn Crypto) {
        let is_its = |met: &&mut Met| met.record.is_some() && met.epoch == epoch;
        for met in self.met.iter_mut().filter(is_its) {
            met.record = None;
            crypto.forget(met.key);
        }
    }

    /// Starts a datagram: appends its header to `buffer`. Frames follow, then [`seal`](Self::seal).
    pub fn begin(&mut self, long: bool, buffer: &mut Vec<u8>) -> Begun {
        self.begin_with(self.key, self.epoch, long, buffer)
    }

    /// Starts a jumbo datagram, counting it as several small ones against the encryption key's
    /// usage limit.
    pub(crate) fn begin_jumbo(&mut self, buffer: &mut Vec<u8>) -> Begun {
        self.counter += (JUMBO_DATAGRAM_BYTES / SMALL_BYTES_MAX) as u64;
        self.begin(false, buffer)
    }

    /// Starts a datagram to be encrypted with the group key of `epoch`, for a receiver that lacks
    /// the newest key. Returns `None` if that epoch's key is no longer held.
    pub(crate) fn begin_under(
        &mut self,
        epoch: Epoch,
        long: bool,
        buffer: &mut Vec<u8>,
        crypto: &mut dyn Crypto,
    ) -> Option<Begun> {
        if epoch == self.epoch {
            return Some(self.begin(long, buffer));
        }
        let Boot { sender, salt, generation } = self.boot;
        let key = crypto.link_key(epoch, &sender, &salt, generation)?;
        Some(self.begin_with(key, epoch, long, buffer))
    }

    fn begin_with(
        &mut self,
        key: LinkKey,
        epoch: Epoch,
        long: bool,
        buffer: &mut Vec<u8>,
    ) -> Begun {
        let start = buffer.len();
        let counter = self.counter;
        self.counter += 1;
        let boot = if long { HeaderBoot::Long(self.boot) } else { HeaderBoot::Short(self.name) };
        Header { epoch, boot, counter }.encode(buffer);
        Begun { start, frames: buffer.len(), counter, key }
    }

    /// Encrypts the frames appended to `buffer` since [`begin`](Self::begin), and appends the
    /// authentication tag.
    pub fn seal(&self, begun: &Begun, buffer: &mut Vec<u8>, crypto: &mut dyn Crypto) {
        let (head, frames) = buffer.split_at_mut(begun.frames);
        let (_, header) = head.split_at(begun.start);
        let tag = crypto.seal(begun.key, begun.counter, header, frames);
        buffer.put(&tag);
        if begun.key != self.key {
            crypto.forget(begun.key);
        }
    }

    /// Authenticates and decrypts a datagram in place. `find` looks up the member record of a
    /// sender whose key is not cached.
    ///
    /// # Errors
    /// The reason for refusing it; nothing changed.
    pub fn open(
        &mut self,
        datagram: &mut [u8],
        find: impl FnOnce(BootName) -> Option<Arc<MemberRecord>>,
        crypto: &mut dyn Crypto,
    ) -> Result<Opened, Reject> {
        let (header, header_bytes) = Header::parse(datagram)?;
        let frames_end = datagram.len().checked_sub(TAG_BYTES).ok_or(Reject::Length)?;
        if frames_end < header_bytes {
            return Err(Reject::Length);
        }
        let (name, boot) = match header.boot {
            HeaderBoot::Short(name) => (name, None),
            HeaderBoot::Long(boot) => (boot.name(crypto), Some(boot)),
        };
        if name == self.name {
            return Err(Reject::Own);
        }
        let position = self.position_of(name);
        let known = position.and_then(|position| self.met.get(position));
        if known.is_some_and(|met| met.window.contains(header.counter)) {
            return Err(Reject::Replayed);
        }
        let is_same = |met: &&Met| met.epoch == header.epoch;
        let met = known.filter(is_same).and_then(|met| Some((met.key, met.record.as_ref()?.id())));
        let (key, sealer, found) = match met {
            Some((key, sender)) => (key, Sealer::Known(sender), None),
            // The epoch is not that of the boot's last datagram, or the boot was not met.
            None => {
                let is_it = |record: &Arc<MemberRecord>| record.boot().name(crypto) == name;
                let held = known.and_then(|met| met.record.clone());
                let found = held.or_else(|| find(name).filter(is_it));
                let known = found.as_ref().map(|record| record.boot());
                let boot = known.or(boot).ok_or(Reject::UnknownBoot)?;
                let Header { epoch, counter, .. } = header;
                let key = crypto.link_key(epoch, &boot.sender, &boot.salt, boot.generation);
                // A damaged datagram from a known member says nothing about keys.
                if key.is_none() || known.is_none() {
                    self.refused =
                        Some(Refused { boot: name, counter, epoch, has_key: key.is_some() });
                }
                let key = key.ok_or(Reject::Epoch)?;
                let known = known.map(|boot| Sealer::Known(boot.sender));
                (key, known.unwrap_or(Sealer::Claimed(boot)), found)
            }
        };
        let (clear, sealed) = datagram.split_at_mut(header_bytes);
        if !crypto.open(key, header.counter, clear, sealed) {
            if met.is_none() {
                crypto.forget(key);
            }
            return Err(Reject::Unsealed);
        }
        self.refused = None;
        self.strangers.understand(name);
        self.follower.observe(header.epoch);
        match (sealer, found, position) {
            (Sealer::Claimed(_), ..) => crypto.forget(key),
            (Sealer::Known(_), Some(record), _) => {
                self.meet(name, header.epoch, record, key, header.counter, crypto);
            }
            (Sealer::Known(_), None, Some(position)) => {
                self.note_received(position, header.counter);
            }
            (Sealer::Known(_), None, None) => (),
        }
        Ok(Opened {
            sealer,
            frames: header_bytes..frames_end,
            mark: (header.epoch, name, header.counter),
        })
    }

    /// Caches the key of a new sender once its member record is verified, and marks the `opened`
    /// datagram as seen for replay protection.
    pub fn admit(&mut self, opened: &Opened, record: &Arc<MemberRecord>, crypto: &mut dyn Crypto) {
        let (epoch, name, counter) = opened.mark;
        let known = self.position_of(name);
        let is_met =
            |position: &usize| self.met.get(*position).is_some_and(|met| met.record.is_some());
        if let Some(position) = known.filter(is_met) {
            // Another datagram of the same batch has brought it.
            return self.note_received(position, counter);
        }
        let boot = record.boot();
        let key = crypto.link_key(epoch, &boot.sender, &boot.salt, boot.generation);
        if let Some(key) = key {
            self.meet(name, epoch, Arc::clone(record), key, counter, crypto);
        }
    }

    /// Discards the cached decryption keys for all of a member's process starts, but keeps their
    /// replay windows.
    pub(crate) fn forget(&mut self, sender: MemberId, crypto: &mut dyn Crypto) {
        let is_its =
            |met: &&mut Met| met.record.as_ref().is_some_and(|record| record.id() == sender);
        for met in self.met.iter_mut().filter(is_its) {
            met.record = None;
            crypto.forget(met.key);
        }
    }

    /// Stores or replaces the member record and decryption key of a peer's process start (boot),
    /// and marks `counter` as seen.
    fn meet(
        &mut self,
        name: BootName,
        epoch: Epoch,
        record: Arc<MemberRecord>,
        key: LinkKey,
        counter: u64,
        crypto: &mut dyn Crypto,
    ) {
        let position = self.position_of(name).unwrap_or_else(|| {
            let window = Window::default();
            self.add(Met { name, record: None, key, epoch, last_seen: [0; 3], window })
        });
        if let Some(met) = self.met.get_mut(position) {
            if met.record.is_some() {
                crypto.forget(met.key);
            }
            (met.record, met.key, met.epoch) = (Some(record), key, epoch);
        }
        self.note_received(position, counter);
    }

    fn note_received(&mut self, position: usize, counter: u64) {
        let last_seen = u32::try_from(self.counter / LAST_SEEN_DATAGRAMS).unwrap_or(u32::MAX);
        let [_, last_seen @ ..] = last_seen.min(0xff_ffff).to_be_bytes();
        if let Some(met) = self.met.get_mut(position) {
            met.last_seen = last_seen;
            met.window.insert(counter);
        }
    }

    fn position_of(&self, name: BootName) -> Option<usize> {
        let is_it = |at: &usize| self.met.get(*at).is_some_and(|met| met.name == name);
        self.positions.positions(front(name)).find(is_it)
    }

    /// Adds an entry for a peer's process start, and returns its index. At [`BOOTS_MAX`] entries,
    /// far more than any fleet has, it replaces the least recently seen, which loses only a replay
    /// window.
    fn add(&mut self, boot: Met) -> usize {
        let last_seen = |(_, met): &(usize, &Met)| (met.last_seen, met.name);
        let oldest = if self.met.len() >= BOOTS_MAX {
            self.met.iter().enumerate().min_by_key(last_seen).map(|(position, _)| position)
        } else {
            None
        };
        let position = oldest.unwrap_or(self.met.len());
        if let Some(old) = self.met.get_mut(position) {
            self.positions.remove(front(old.name), position);
            self.positions.insert(front(boot.name), position);
            *old = boot;
        } else {
            self.positions.insert(front(boot.name), position);
            self.met.push(boot);
        }
        position
    }
}

fn front(name: BootName) -> u32 {
    let [a, b, c, d, ..] = name.0;
    u32::from_le_bytes([a, b, c, d])
}

/// A datagram whose header is written but which is not yet encrypted: its position in the buffer,
/// its counter and its key.
#[derive(Debug, Clone, Copy)]
pub struct Begun {
    start: usize,
    frames: usize,
    counter: u64,
    key: LinkKey,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn datagram_headers_round_trip() {
        let boot = Boot { sender: MemberId([3; 16]), salt: Salt([4; 16]), generation: 5 };
        for boot in [HeaderBoot::Short(BootName([9; 8])), HeaderBoot::Long(boot)] {
            let header = Header { epoch: Epoch(2), boot, counter: (1 << 48) - 1 };
            let mut bytes = Vec::new();
            header.encode(&mut bytes);
            assert_eq!(Header::parse(&bytes), Ok((header, bytes.len())));
            assert_eq!(Header::parse(&bytes[..bytes.len() - 1]), Err(Reject::Length));
        }
        assert_eq!(Header::parse(&[2; 60]), Err(Reject::Version));
    }

    /// Keys must be renewed before q packets of l blocks reach q l = 2^35. Beyond that, an
    /// attacker's advantage, 2 (q l)^2 / 2^128, exceeds RFC 9001's bound of 2^-57.
    #[test]
    fn an_encryption_key_is_renewed_before_the_aead_confidentiality_limit() {
        for bytes in [1200, 2048, 2049, 9000, 65_507] {
            let blocks = renewal_threshold(bytes) * bytes.div_ceil(16) as u64;
            assert!(blocks < 1 << 35, "datagrams of {bytes} bytes");
        }
    }
}
