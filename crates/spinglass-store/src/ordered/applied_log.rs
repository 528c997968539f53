//! A log of the commands that a state machine has applied, in the frames of the write-ahead log.
//!
//! It has no votes and no uncommitted entries, so any member can continue from it.

use bytes::Bytes;
use spinglass_core::MemberId;
use spinglass_order::{Incarnation, MemberIncarnation};

use super::position::Position;
use super::wal_format::{self, Frames};

/// A command at its place in the group's order.
#[derive(Debug)]
pub(crate) struct Applied {
    pub(crate) at: Position,
    pub(crate) from: MemberId,
    pub(crate) command: Bytes,
}

/// Commands that are to be appended to a log.
#[derive(Debug, Default)]
pub(crate) struct AppliedLog {
    frames: Frames,
    command_bytes: usize,
}

impl AppliedLog {
    /// Encodes a new log that begins with `snapshot`.
    pub(crate) fn begin(snapshot: &[u8]) -> Bytes {
        let mut frames = Frames::new_file();
        frames.state(Position::default(), snapshot);
        frames.into_file()
    }

    pub(crate) fn push(&mut self, at: Position, from: MemberId, command: &[u8]) {
        let member = spinglass_order::MemberId(from.0);
        let sender = MemberIncarnation { member, incarnation: Incarnation(0) };
        self.frames.message(sender, at.0, command);
        self.command_bytes += command.len();
    }

    pub(crate) const fn command_bytes(&self) -> usize {
        self.command_bytes
    }

    pub(crate) fn into_bytes(mut self) -> Bytes {
        self.frames.take()
    }

    /// Returns a log's snapshot and the commands after it; `None` if it is damaged.
    pub(crate) fn read(file: &Bytes) -> Option<(Bytes, Vec<Applied>)> {
        let content = wal_format::read(file).ok()?;
        let (_, snapshot) = content.state?;
        let mut commands = Vec::new();
        for (sender, at, command) in content.messages {
            commands.push(Applied { at: Position(at), from: MemberId(sender.member.0), command });
        }
        Some((snapshot, commands))
    }
}
