//! Announces, in rotation, the quiet streams that digests leave out.
//!
//! A digest has room for up to 18 streams: the latest active ones. A busy stream shows a loss
//! by its next packet, but a quiet one that is never listed stays unknown. So each round, further
//! datagrams list the quiet streams that do not fit. Once a second, one more lists streams with
//! retained messages, however old: a member may have missed their last packets during an outage
//! that was too short to change the membership.
//!
//! These datagrams count as announcements of tails, and stay within their bound for a round.

use alloc::vec::Vec;
use core::cmp::Reverse;

use super::digest::ENTRY_BYTES_MAX;
use super::stream::Stream;
use super::{Cx, Multicast, PLAN_ROUNDS};
use crate::id::StreamId;
use crate::interest::rating::Rating;
use crate::wire::outbox::Content;

/// Streams that fit a digest in the smallest datagram, and in the largest.
const DIGEST_STREAMS_MIN: usize = 6;
const DIGEST_STREAMS_MAX: usize = 18;
/// Datagrams in one round for the streams that do not fit a digest.
const PAGES_MAX: usize = 4;
/// Rounds without a packet after which a stream is quiet.
const QUIET_ROUNDS: u32 = 2;
/// Rotations through all streams that follow a change of their subscribers.
const ROTATIONS: usize = 16;

impl Multicast {
    /// Streams that fit a digest while no packets are missing.
    fn digest_streams(&self) -> usize {
        (self.packet_bytes / ENTRY_BYTES_MAX).clamp(DIGEST_STREAMS_MIN, DIGEST_STREAMS_MAX)
    }

    /// Streams in one further datagram, which may also carry this member's record.
    fn page_streams(&self) -> usize {
        self.digest_streams() - 2
    }

    /// Sends this round's announcements.
    pub(super) fn sweep(&mut self, cx: &mut Cx<'_>) {
        let round = self.round;
        if self.config.tail_wait.is_zero() {
            return;
        }
        let recent = round.saturating_sub(self.give_up_rounds);
        let is_active = |it: &&Stream| it.active_round >= recent && self.has_part(it);
        if self.streams.values().filter(is_active).nth(self.digest_streams()).is_some() {
            let mut active: Vec<&Stream> = self.streams.values().filter(is_active).collect();
            active.sort_by_key(|stream| Reverse(stream.arrived));
            let omitted = active.into_iter().skip(self.digest_streams() * 2 / 3);
            let quiet = omitted.filter(|it| it.newest.quiet_rounds(round) >= QUIET_ROUNDS);
            self.announce_pages(quiet.map(|it| it.id).collect(), round, PAGES_MAX, cx);
        }
        if round.is_multiple_of(PLAN_ROUNDS) {
            // Members forget the streams of a sender that is gone, and would deliver them again.
            let is_due = |it: &&Stream| {
                it.newest.is_retained()
                    && it.active_round < recent
                    && self.has_part(it)
                    && cx.members.is_in_region(it.id.sender)
            };
            let retained = self.streams.values().filter(is_due).map(|it| it.id).collect();
            self.announce_pages(retained, round / PLAN_ROUNDS, 1, cx);
        }
    }

    /// Shows one stream's position to its sender, which answers with newer packets. A member that
    /// its region has removed is sent nothing unasked, and may know no other subscriber to ask.
    pub(crate) fn poll_sender(&mut self, cx: &mut Cx<'_>) {
        let polled = self.streams.values().filter(|it| {
            it.id.sender != self.own && self.has_part(it) && !cx.members.has_left(it.id.sender)
        });
        let turn = (self.round as usize).checked_rem(polled.clone().count());
        if let Some(id) = turn.and_then(|turn| polled.map(|it| it.id).nth(turn))
            && let Some(sender) = cx.members.address_of(id.sender)
            && !self.config.tail_wait.is_zero()
        {
            self.announce(sender, id, cx);
        }
    }

    /// Further rounds for which streams are listed, so that the rotation reaches each one often.
    pub(super) fn sweep_rounds(&self) -> u32 {
        let omitted = self.streams.len().saturating_sub(self.digest_streams());
        u32::try_from(omitted * ROTATIONS / (PAGES_MAX * self.page_streams())).unwrap_or(u32::MAX)
    }

    /// Announces the part of `streams` whose turn it is, each page to a subscriber of one of them.
    fn announce_pages(
        &mut self,
        mut streams: Vec<StreamId>,
        turn: u32,
        pages: usize,
        cx: &mut Cx<'_>,
    ) {
        streams.sort_unstable();
        // Turns overlap, so that a stream that does not fit its page comes earlier in another.
        let step = pages * self.page_streams() - 3;
        let Some(first) = (turn as usize).wrapping_mul(step).checked_rem(streams.len()) else {
            return;
        };
        streams.rotate_left(first);
        for page in streams.chunks(self.page_streams()).take(pages.min(self.tails_left as usize)) {
            let drawn = page.get(self.rng.index(page.len()));
            if let Some(to) = cx.members.choose_partner(drawn.map(|id| (id.topic, Rating::NONE))) {
                self.tails_left -= 1;
                cx.outbox.later(to, Content::Tails(page.into()));
            }
        }
    }
}
