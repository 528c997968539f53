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
    Come, FETCHES_MAX, Intent, ObjectCx, ObjectError, ObjectName, ObjectState,
};
use crate::time::{Instant, Now};
use crate::timer::Timer;
use crate::wire::frame;
use crate::wire::frame::types::Frame;

/// Fetches at once, of any kind, beyond which the node starts none itself: the rest is reserved for
/// the application.
const TEXT_FETCHES_MAX: usize = FETCHES_MAX / 2;

/// The bundle that objects work with, borrowed from a node field by field.
macro_rules! object_cx {
    ($node:ident, $now:expr) => {
        ObjectCx {
            now: $now,
            is_overloaded: $node.multicast.pace.overload.reasons($now) != 0
                || $node.path_table.windows().is_some_and(|it| it.flows().next().is_some()),
            table: &$node.table,
            rng: &mut $node.object_rng,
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
    pub fn put_object(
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
    pub fn fetch_object(&mut self, now: Now, object: ObjectName) -> Result<(), ObjectError> {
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

    fn set_object_timer(&mut self, now: Instant) {
        if let Some(due) = self.objects.next_due(now) {
            self.timers.set_earlier(Timer::Object, due);
        }
    }

    /// Stores a function's text that is too long for a row.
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

    /// Protects objects in use from being dropped, and fetches missing texts of functions and
    /// bodies of directives.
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

    /// Handles another agent's frame about objects.
    pub(super) fn on_object_frame(
        &mut self,
        frame: &Frame<'_>,
        from: SocketAddr,
        now: Instant,
    ) -> Result<(), Reject> {
        if self.has_left {
            self.stats.frames_skipped += 1;
            return Ok(());
        }
        let cx = &mut object_cx!(self, now);
        match frame {
            Frame::Seek(name) => self.objects.on_seek(from, *name, cx),
            Frame::Have(name) => self.objects.on_have(from, *name, cx),
            Frame::Ask(ask) => self.objects.on_ask(from, ask, cx),
            Frame::Piece(piece) => {
                if self.objects.on_piece(from, piece, cx)? == Come::Whole
                    && let ObjectState::Held(bytes) = self.objects.state(&piece.name)
                {
                    self.table.on_object(piece.name, &bytes);
                }
            }
            _ => (),
        }
        self.set_object_timer(now);
        Ok(())
    }

    /// Writes waiting bulk pieces for one fetcher, as a run of datagrams of equal size.
    pub(super) fn write_bulk(
        &mut self,
        segments_max: usize,
        buffer: &mut Vec<u8>,
    ) -> Option<Transmit> {
        let mut run = None;
        for _ in 0..segments_max.max(1) {
            let fits = |to, bytes| {
                *run.get_or_insert((to, bytes)) == (to, bytes)
                    && buffer.len() + bytes <= RUN_BYTES_MAX
            };
            let Some(piece) = self.objects.pop_bulk(fits) else { break };
            let begun = self.link.begin(false, buffer);
            self.write_object(&Intent::Piece { name: piece.name, index: piece.index }, buffer);
            self.link.seal(&begun, buffer, &mut *self.crypto);
        }
        let (to, segment_bytes) = run?;
        Some(Transmit { to: Destinations::Members(alloc::vec![to]), segment_bytes })
    }

    pub(super) fn write_object(&mut self, intent: &Intent, buffer: &mut Vec<u8>) {
        match intent {
            Intent::Seek(name) => Frame::Seek(*name).encode(buffer),
            Intent::Have(name) => Frame::Have(*name).encode(buffer),
            Intent::Ask(ask) => Frame::Ask(ask.clone()).encode(buffer),
            Intent::Piece { name, index } => {
                self.stats.object_pieces_sent += 1;
                frame::put_piece(buffer, |buffer| self.objects.put_piece(name, *index, buffer));
            }
        }
    }
}
