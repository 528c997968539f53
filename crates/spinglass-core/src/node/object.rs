//! A node's part in objects: values that are too large for a row.

use alloc::vec::Vec;
use core::net::SocketAddr;

use bytes::Bytes;
use spinglass_summary::Name;

use super::Node;
use super::transmit::RUN_BYTES_MAX;
use crate::event::{Destinations, Reject, Transmit};
use crate::table::SetError;
use crate::table::object::{
    Come, FETCHES_MAX, ObjectCx, ObjectError, ObjectName, ObjectState, Requested, received_bytes,
};
use crate::time::{Instant, Now};
use crate::timer::Timer;
use crate::transport::{Sent, Unicast};
use crate::wire::frame;
use crate::wire::frame::types::Frame;
use crate::wire::origin::Peer;
use crate::wire::outbox::{Content, Route};
use crate::wire::table::object::Intent;

/// The node starts no object fetch of its own while this many are running; the remaining slots are
/// reserved for the application.
const TEXT_FETCHES_MAX: usize = FETCHES_MAX / 2;

/// Builds the context for object transfers by borrowing the node's fields individually.
macro_rules! object_cx {
    ($node:ident, $now:expr) => {
        ObjectCx {
            now: $now,
            is_overloaded: !$node.has_spare_capacity($now),
            table: &$node.table,
            rng: &mut $node.rng,
            crypto: &mut *$node.crypto,
            outbox: $node.outbox.post(None),
            stats: &mut $node.stats,
        }
    };
}

impl Node {
    /// Stores an object under an attribute of this agent's row. The row names it by hash and size,
    /// so that others can fetch it. It is kept for as long as the row names it.
    ///
    /// # Errors
    /// The object is too large, the store is full of objects in use, or the attribute can't be set;
    /// the row has not changed.
    pub(crate) fn put_object(
        &mut self,
        now: Now,
        name: Name,
        bytes: Bytes,
    ) -> Result<ObjectName, SetError> {
        let closed = SetError::Object(ObjectError::Closed);
        if self.has_left {
            return Err(closed);
        }
        let object = self.objects.put(bytes, &mut *self.crypto).map_err(SetError::Object)?;
        let set = self.set_attributes(now, &[(name, object.to_value())]);
        self.objects.keep(self.table.objects_in_use());
        set.map(|()| object)
    }

    /// Starts to fetch an object from agents that have it, unless it is held or being fetched.
    /// [`objects`](Self::objects) returns the progress.
    ///
    /// # Errors
    /// Too many are being fetched, or the store is full of objects in use; nothing changed.
    pub(crate) fn fetch_object(&mut self, now: Now, object: ObjectName) -> Result<(), ObjectError> {
        self.input(now, |node| {
            if node.has_left {
                return Err(ObjectError::Closed);
            }
            node.begin_fetch(object, FETCHES_MAX, now.monotonic)
        })
    }

    fn begin_fetch(
        &mut self,
        object: ObjectName,
        fetches_max: usize,
        now: Instant,
    ) -> Result<(), ObjectError> {
        self.objects.fetch(object, fetches_max, &mut object_cx!(self, now))?;
        self.set_object_timer(now);
        Ok(())
    }

    /// Asks `holder` for an object that is being fetched.
    pub(super) fn seek_object_at(&mut self, object: ObjectName, holder: SocketAddr, now: Instant) {
        self.objects.seek_at(object, holder, &mut object_cx!(self, now));
    }

    fn set_object_timer(&mut self, now: Instant) {
        if let Some(due) = self.objects.next_due(now) {
            self.timers.set_earlier(Timer::Object, due);
        }
    }

    /// Stores a summary function's SQL as an object, since it is too long for a table row.
    pub(super) fn hold_text(&mut self, sql: &str) -> Result<ObjectName, SetError> {
        let bytes = Bytes::copy_from_slice(sql.as_bytes());
        self.objects.put(bytes, &mut *self.crypto).map_err(SetError::Object)
    }

    pub(super) fn on_objects_due(&mut self, now: Instant) {
        if !self.has_left {
            self.objects.advance(&mut object_cx!(self, now));
            self.set_object_timer(now);
        }
    }

    /// Protects objects in use from eviction, and fetches the missing ones that hold summary
    /// functions' SQL or directives' payloads.
    pub(super) fn maintain_objects(&mut self, now: Now) {
        self.objects.begin_round(now.monotonic);
        self.objects.keep(self.table.objects_in_use());
        if self.has_left {
            return;
        }
        let of_directives = self.heed_objects(now);
        let mut awaited: Vec<_> = self.table.texts_awaited().into_iter().collect();
        awaited.extend(of_directives);
        // Texts whose last fetch failed come last.
        awaited.sort_by_key(|text| matches!(self.objects.state(text), ObjectState::Failed(_)));
        for text in awaited {
            if let ObjectState::Held(bytes) = self.objects.state(&text) {
                self.table.on_object(text, &bytes);
            } else if self.begin_fetch(text, TEXT_FETCHES_MAX, now.monotonic).is_err() {
                // No room: the next round tries again.
                break;
            }
        }
    }

    /// Dispatches an object transfer frame: a search, its answer, a request for pieces, or a piece.
    pub(super) fn on_object_frame(
        &mut self,
        frame: &Frame<'_>,
        peer: &Peer,
        at: Now,
    ) -> Result<(), Reject> {
        if self.has_left {
            self.stats.frames_skipped += 1;
            return Ok(());
        }
        if let (Frame::Piece(piece), Some(windows)) = (frame, self.path_table.windows_mut()) {
            windows.on_received(peer.id, received_bytes(piece) as u64);
        }
        let now = at.monotonic;
        let (from, cx) = (peer.address, &mut object_cx!(self, now));
        match frame {
            Frame::Seek(name) => self.objects.on_seek(from, *name, cx),
            Frame::Have(name) => self.objects.on_have(from, *name, cx),
            Frame::Ask(ask) => self.objects.on_ask(from, ask, cx),
            Frame::Piece(piece) => {
                if self.objects.on_piece(from, piece, cx)? == Come::Whole
                    && let ObjectState::Held(bytes) = self.objects.state(&piece.name)
                {
                    self.table.on_object(piece.name, &bytes);
                    self.heed_objects(at);
                }
            }
            _ => (),
        }
        self.set_object_timer(now);
        Ok(())
    }

    /// Whether this member keeps up with its traffic, and no packets wait for any path.
    fn has_spare_capacity(&self, now: Instant) -> bool {
        self.multicast.pace.overload.reasons(now) == 0
            && self.path_table.windows().is_none_or(|it| it.flows().next().is_none())
    }

    /// Writes the object pieces that the next peer requested, or queues them on its congested path.
    /// `None` if no peer is left to serve.
    pub(super) fn serve_fetcher(
        &mut self,
        segments_max: usize,
        now: Instant,
        buffer: &mut Vec<u8>,
    ) -> Option<Option<Transmit>> {
        let windows = self.path_table.windows();
        let to = self.objects.next_fetcher(|to| windows.is_none_or(|it| !it.has_pieces(to)))?;
        windows!(self).grant_window(to, now);
        if windows!(self).is_new(to) {
            // A new path is measured before a burst makes a queue on it.
            let mut bytes = Vec::new();
            self.write_ack_request(to, false, now, &mut bytes);
            self.outbox.add(Route::to(to), Content::Frames { bytes, asks: true });
        } else if windows!(self).admits(to, 0, now) {
            return Some(self.write_pieces(to, segments_max, now, buffer));
        } else {
            windows!(self).enqueue_direct(to, Unicast::Pieces, now);
        }
        Some(None)
    }

    /// Writes a batch of requested object pieces for `to`, within its congestion window and the
    /// budget. They omit this member's record, which came with the answer to its search.
    pub(super) fn write_pieces(
        &mut self,
        to: SocketAddr,
        segments_max: usize,
        now: Instant,
        buffer: &mut Vec<u8>,
    ) -> Option<Transmit> {
        self.objects.begin_round(now);
        let is_bulk_open = self.has_spare_capacity(now) && !windows!(self).meets_queue(to, now);
        let allowance = windows!(self).allowance(to, now).max(1);
        let (mut segment_bytes, mut has_waited) = (None, false);
        for _ in 0..segments_max {
            let before = buffer.len();
            let fits = |bytes| {
                *segment_bytes.get_or_insert(bytes) == bytes
                    && (before as u64) < allowance
                    && before + bytes <= RUN_BYTES_MAX
            };
            let piece = self.objects.pop_piece(to, is_bulk_open, fits, &mut self.stats);
            let Some(piece) = piece else { break };
            has_waited |= piece.since < now;
            let begun = self.link.begin(false, buffer);
            self.write_piece(&piece, buffer);
            self.link.seal(&begun, buffer, &mut *self.crypto);
        }
        let segment_bytes = segment_bytes.filter(|_| !buffer.is_empty())?;
        let sent = Sent { bytes: buffer.len() as u64, stream: None, has_waited };
        // The answers show whether bulk may be sent, so one is always awaited.
        if windows!(self).on_sent(to, sent, now) || !windows!(self).awaits_ack(to) {
            self.outbox.add(Route::to(to), Content::AckRequest);
        }
        Some(Transmit { to: Destinations::Members(alloc::vec![to]), segment_bytes })
    }

    fn write_piece(&mut self, Requested { name, index, .. }: &Requested, buffer: &mut Vec<u8>) {
        self.stats.object_pieces_sent += 1;
        frame::put_piece(buffer, |buffer| self.objects.put_piece(name, *index, buffer));
    }
}

impl Intent {
    pub(super) fn encode(&self, buffer: &mut Vec<u8>) {
        match self {
            Self::Seek(name) => Frame::Seek(*name).encode(buffer),
            Self::Have(name) => Frame::Have(*name).encode(buffer),
            Self::Ask(ask) => Frame::Ask(ask.clone()).encode(buffer),
        }
    }
}
