//! Transfers snapshots between members, in chunks.

use std::collections::VecDeque;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use spinglass_order::message::StateName;
use spinglass_order::{Index, MemberId};

use super::window::{Credit, Window};
use crate::ordered::control::ControlMessage;
use crate::ordered::snapshot_transfer::{PATIENCE, SENT_MAX, STATE_BYTES_MAX, Snapshots, root_of};

/// The maximum size of the snapshot chunk in one control message.
pub(super) const PART_BYTES: usize = 64 << 10;
/// The maximum number of concurrent transfers of single-chunk snapshots. It is high because all
/// members may join at once.
const SMALL_SENT_MAX: usize = 256;

/// The incoming and outgoing snapshot transfers that are sent in chunks over topics instead of a
/// connection.
#[derive(Debug, Default)]
pub(crate) struct ChunkTransfer {
    sent: VecDeque<Sent>,
    fetched: Option<Fetched>,
}

/// The progress of sending one snapshot in chunks to one member.
#[derive(Debug)]
struct Sent {
    to: MemberId,
    root: [u8; 16],
    state: Bytes,
    next: usize,
    /// The snapshot offset up to which the receiver has granted flow-control credit. `credited` is
    /// the time of its last grant.
    until: usize,
    credited: Duration,
}

/// A snapshot being received in chunks, with its timeout and flow-control window.
#[derive(Debug)]
struct Fetched {
    at: Index,
    state: StateName,
    bytes: BytesMut,
    deadline: Duration,
    window: Option<Window>,
}

impl ChunkTransfer {
    /// Starts to fetch a snapshot from the member that offers it.
    pub(crate) fn fetch(&mut self, now: Duration, at: Index, state: StateName) -> ControlMessage {
        let deadline = now + PATIENCE;
        let window = (state.bytes > PART_BYTES as u64).then(Window::default);
        self.fetched = Some(Fetched { at, state, bytes: BytesMut::new(), deadline, window });
        ControlMessage::Wants(state.root)
    }

    pub(crate) fn on_wants(&mut self, made: &Snapshots, to: MemberId, root: [u8; 16]) {
        let is_sent = self.sent.iter().any(|it| (it.to, it.root) == (to, root));
        let most =
            |state: &Bytes| if state.len() <= PART_BYTES { SMALL_SENT_MAX } else { SENT_MAX };
        if let Some(state) = made.get(root).filter(|it| !is_sent && self.sent.len() < most(it)) {
            let (state, until, credited) = (state.clone(), state.len(), Duration::ZERO);
            self.sent.push_back(Sent { to, root, state, next: 0, until, credited });
        }
    }

    pub(crate) fn on_credit(
        &mut self,
        made: &Snapshots,
        now: Duration,
        to: MemberId,
        credit: Credit,
    ) {
        if credit.resume.is_some() {
            self.on_wants(made, to, credit.root);
        }
        if let Some(sent) = self.sent.iter_mut().find(|it| (it.to, it.root) == (to, credit.root)) {
            let offset = |offset: u64| offset.min(sent.state.len() as u64) as usize;
            sent.next = credit.resume.map_or(sent.next, offset);
            (sent.until, sent.credited) = (offset(credit.until), now);
        }
    }

    /// Returns the next flow-control credit to grant to the sender of the incoming snapshot, if one
    /// is due.
    pub(crate) fn poll_credit(&mut self, now: Duration) -> Option<Credit> {
        let Fetched { state, bytes, window, .. } = self.fetched.as_mut()?;
        window.as_mut()?.poll(now, state.root, bytes.len() as u64)
    }

    /// Whether any outgoing snapshot transfer has unsent data and the credit to send it.
    pub(crate) fn is_sending(&self) -> bool {
        self.sent.iter().any(|it| it.next < it.until)
    }

    /// The next chunk to send, up to the given size, round-robin among the receivers.
    pub(crate) fn next_part(&mut self, bytes: usize) -> Option<(MemberId, ControlMessage)> {
        let ready = self.sent.iter().position(|it| it.next < it.until)?;
        let sent = self.sent.remove(ready)?;
        let (to, from, next) = (sent.to, sent.next, (sent.next + bytes).min(sent.until));
        let part = ControlMessage::State(sent.root, from as u64, sent.state.slice(from..next));
        if next < sent.state.len() {
            self.sent.push_back(Sent { next, ..sent });
        }
        Some((to, part))
    }

    /// Appends a chunk to the incoming snapshot if it is next in order. Returns the snapshot once
    /// it is complete and its hash matches.
    pub(crate) fn on_part(
        &mut self,
        now: Duration,
        root: [u8; 16],
        from: u64,
        part: &Bytes,
    ) -> Option<(Index, Bytes)> {
        let fetched = self.fetched.as_mut().filter(|it| it.state.root == root)?;
        let size = usize::try_from(fetched.state.bytes).ok()?;
        let has = fetched.bytes.len();
        if from != has as u64 || has + part.len() > size.min(STATE_BYTES_MAX) {
            return None;
        }
        fetched.deadline = now + PATIENCE;
        if let Some(window) = &mut fetched.window {
            window.on_chunk(now, from);
        }
        fetched.bytes.extend_from_slice(part);
        if fetched.bytes.len() < size {
            return None;
        }
        if root_of(&fetched.bytes) != root {
            // Its sender is at fault: it counts as lost at once.
            fetched.bytes.clear();
            fetched.deadline = Duration::ZERO;
            return None;
        }
        self.fetched.take().map(|fetched| (fetched.at, fetched.bytes.freeze()))
    }

    /// When the incoming transfer stalls or times out.
    pub(crate) fn deadline(&self) -> Option<Duration> {
        let Fetched { deadline, window, .. } = self.fetched.as_ref()?;
        Some(window.as_ref().map_or(*deadline, |window| window.stalls_at.min(*deadline)))
    }

    /// Abandons transfers that have timed out. Returns whether the incoming one has.
    pub(crate) fn give_up(&mut self, now: Duration) -> bool {
        self.sent.retain(|it| it.next < it.until || now < it.credited + PATIENCE);
        self.fetched.take_if(|fetched| fetched.deadline <= now).is_some()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ordered::Position;
    use crate::ordered::snapshot_transfer::EncodedSnapshot;

    const MEMBER: MemberId = MemberId([1; 16]);

    fn parts(states: &mut ChunkTransfer) -> Vec<([u8; 16], u64, Bytes)> {
        let mut parts = Vec::new();
        while let Some((to, ControlMessage::State(root, from, part))) = states.next_part(PART_BYTES)
        {
            assert_eq!(to, MEMBER);
            parts.push((root, from, part));
        }
        parts
    }

    #[test]
    fn a_snapshot_is_reassembled_from_its_chunks() {
        let (mut source, mut receiver) = (ChunkTransfer::default(), ChunkTransfer::default());
        let mut made = Snapshots::default();
        let now = Duration::from_secs(1);
        for size in [0, 1, PART_BYTES - 8, PART_BYTES, 3 * PART_BYTES + 5] {
            let state: Vec<u8> = (0..size).map(|at| at as u8).collect();
            let name = made.keep(EncodedSnapshot::new(Position(3), &state).unwrap());
            let state = [&3_u64.to_le_bytes(), &*state].concat().into();
            let ControlMessage::Wants(root) = receiver.fetch(now, Index(7), name) else { panic!() };
            source.on_wants(&made, MEMBER, root);
            source.on_wants(&made, MEMBER, root);
            let parts = parts(&mut source);
            let (last, first) = parts.split_last().unwrap();
            for (root, from, part) in first {
                assert_eq!(receiver.on_part(now, *root, *from, part), None);
                assert_eq!(receiver.on_part(now, *root, *from, part), None, "a part comes twice");
            }
            let whole = receiver.on_part(now, last.0, last.1, &last.2);
            assert_eq!(whole, Some((Index(7), state)));
        }
    }

    /// Transfers a 5 MB snapshot over a 5 Mbit/s link that queues at most 0.2 s and loses one
    /// chunk.
    #[test]
    fn a_large_snapshot_transfer_completes_over_a_slow_lossy_link() {
        let (mut source, mut receiver) = (ChunkTransfer::default(), ChunkTransfer::default());
        let mut made = Snapshots::default();
        let name = made.keep(EncodedSnapshot::new(Position(0), &vec![7; 5_000_000]).unwrap());
        receiver.fetch(Duration::ZERO, Index(1), name);
        let (mut link, mut busy_until, mut count) = (VecDeque::new(), Duration::ZERO, 0);
        let arrives = (0..15_000).map(Duration::from_millis).any(|now| {
            assert!(!receiver.give_up(now) && !source.give_up(now));
            receiver
                .poll_credit(now)
                .inspect(|credit| source.on_credit(&made, now, MEMBER, *credit));
            if now.is_zero() {
                source.on_wants(&made, MEMBER, name.root);
            }
            for part in parts(&mut source) {
                count += 1;
                if count != 30 && busy_until < now + Duration::from_millis(200) {
                    busy_until =
                        busy_until.max(now) + Duration::from_nanos(1600) * part.2.len() as u32;
                    link.push_back((busy_until, part));
                }
            }
            let mut due = link.drain(..link.partition_point(|(at, _)| *at <= now));
            due.any(|(_, (root, from, part))| receiver.on_part(now, root, from, &part).is_some())
        });
        assert!(arrives);
    }

    #[test]
    fn a_stalled_or_corrupt_snapshot_transfer_is_abandoned() {
        let mut receiver = ChunkTransfer::default();
        let mut made = Snapshots::default();
        let name = made.keep(EncodedSnapshot::new(Position(0), b"state").unwrap());
        receiver.fetch(Duration::ZERO, Index(1), name);
        assert_eq!(receiver.deadline(), Some(PATIENCE));
        assert!(!receiver.give_up(PATIENCE / 2) && receiver.give_up(PATIENCE));
        assert_eq!(receiver.on_part(PATIENCE, name.root, 0, made.get(name.root).unwrap()), None);
        let spoilt = Bytes::from_static(b"\0\0\0\0\0\0\0\0stale");
        receiver.fetch(PATIENCE, Index(1), name);
        assert_eq!(receiver.on_part(PATIENCE, name.root, 0, &spoilt), None);
        assert!(receiver.give_up(PATIENCE));
    }
}
