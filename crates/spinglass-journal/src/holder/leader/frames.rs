//! Reads a leader's log, and repairs damaged frames from the other holders.

use std::sync::Arc;

use bytes::Bytes;
use spinglass_node::storage::records;

use super::{Leader, Resignation};
use crate::holder::alarms::Trouble;
use crate::link::{DISK_PATIENCE, on_disk};
use crate::log::frame::{self, Frame, Kind, OVERHEAD_BYTES};
use crate::log::{Lsn, Segment};
use crate::state::{self, State};
use crate::wire::CopyCall;

/// A leader reads the last segment in parts of this size.
const LOAD_BYTES: usize = 4 << 20;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Fetched {
    Repaired,
    /// Only a holder that does not answer may have the frames.
    Unanswered,
    Nowhere,
}

impl Leader {
    /// Whole frames of one segment from `lsn` on, up to `until` and about `limit` bytes. `None` if
    /// they were evicted, or cannot be read just now.
    pub(super) async fn read_frames(&self, lsn: Lsn, until: Lsn, limit: usize) -> Option<Bytes> {
        let (segment, end) = {
            let tail = self.tail();
            let (segment, end) = tail.segment_at(lsn)?;
            match tail.recent(lsn, end.min(until), limit) {
                Some(mut frames) if frames.len() == 1 => return frames.pop(),
                Some(frames) => return Some(frames.concat().into()),
                None => (segment, end.min(until).min(tail.recent_start())),
            }
        };
        let frames = self.read_disk(segment, lsn..end, limit).await?;
        if !frames.is_empty() {
            return Some(frames.into());
        }
        let _repairing = self.repairing.lock().await;
        // The segment may have been evicted, or another task may have repaired it.
        self.tail().segment_at(lsn)?;
        if self.read_disk(segment, lsn..end, limit).await?.is_empty() {
            self.repair(segment, lsn..end).await?;
        }
        self.read_disk(segment, lsn..end, limit).await.filter(|it| !it.is_empty()).map(Bytes::from)
    }

    async fn read_disk(
        &self,
        segment: Segment,
        range: std::ops::Range<Lsn>,
        limit: usize,
    ) -> Option<Vec<u8>> {
        let replica = Arc::clone(&self.replica);
        let read = on_disk(move || replica.files().read(&segment, range, limit)).await;
        let report = |error: &std::io::Error| {
            let says = format!("{:?}: {error}", self.replica.level());
            self.replica.set_trouble(Trouble::Disk, Some(says));
        };
        read.inspect_err(report).ok()
    }

    /// Replaces the first frames of a range with another holder's.
    async fn fetch(&self, segment: Segment, range: std::ops::Range<Lsn>) -> Option<Fetched> {
        let (link, lsn, journal) = (self.link(), range.start, self.replica.level());
        let request = self.replica.request(CopyCall::Fetch { segment, lsn });
        let mut holders = self.tail().descriptor().holders.clone();
        holders.retain(|holder| *holder != link.own());
        let mut fetched = Fetched::Nowhere;
        for holder in holders {
            let answer = link.exchange::<()>(holder, &request, Bytes::new(), DISK_PATIENCE).await;
            let Ok(((), frames)) = answer else {
                fetched = Fetched::Unanswered;
                continue;
            };
            let frames = frames.slice(..frames.len().min((range.end - lsn) as usize));
            let frames = frames.slice(..records::prefix(&frames, lsn).end);
            if !frames.is_empty() {
                tracing::warn!(journal, lsn, "repairing a part of a journal from another holder");
                self.replica.change(move |log| log.repair(&segment, lsn, &frames)).await.ok()?;
                return Some(Fetched::Repaired);
            }
        }
        Some(fetched)
    }

    /// Repairs the parts that were unreadable at the start. If no other holder has one that looks
    /// like an interrupted write, the log ends there, and is then shorter than its voters believed.
    pub(super) async fn settle_holes(&self) -> Result<(), Resignation> {
        const UNREADABLE: Resignation = "its copy cannot be read";
        while let Some(hole) = self.replica.view().holes.first().copied() {
            let (segment, _) = self.tail().segment_at(hole.start).ok_or(UNREADABLE)?;
            if !hole.may_be_torn {
                self.repair(segment, hole.start..hole.end).await.ok_or(UNREADABLE)?;
            } else if self.fetch(segment, hole.start..hole.end).await.ok_or(UNREADABLE)?
                != Fetched::Repaired
            {
                self.replica
                    .change(move |log| log.cut(hole.start))
                    .await
                    .map_err(|_| UNREADABLE)?;
                return Err("its last write was interrupted");
            }
        }
        Ok(())
    }

    /// Fetches the first frames of a range. If all have answered and none has them, it gives them
    /// up.
    async fn repair(&self, segment: Segment, range: std::ops::Range<Lsn>) -> Option<()> {
        let (lsn, journal) = (range.start, self.replica.level());
        match self.fetch(segment, range.clone()).await? {
            Fetched::Repaired => return Some(()),
            Fetched::Unanswered => return None,
            Fetched::Nowhere => (),
        }
        let give_up = self.replica.change(move |log| {
            let rest = log.files().read_raw(&segment, lsn, (range.end - lsn) as usize)?;
            let next = records::intact(&rest, lsn).first().map(|body| body.start);
            let bytes = next.map_or(rest.len(), |body| body - (records::FRAME_BYTES - 1));
            // Another holder may have the frames after the first.
            let first =
                records::prefix(&rest[..records::FRAME_BYTES.min(rest.len())], lsn).cut_frame_bytes;
            let bytes = first.map_or(bytes, |first| first.min(bytes));
            let content = vec![0; bytes.saturating_sub(OVERHEAD_BYTES)];
            let padding = Frame { kind: Kind::Lost, commit: 0, content: &content };
            log.repair(&segment, lsn, &padding.encode(lsn)).map(|()| bytes)
        });
        let bytes = give_up.await.ok()?;
        self.replica.host().troubles.report_loss(journal, bytes as u64);
        Some(())
    }

    /// Replays the log from its last checkpoint on.
    pub(super) async fn load_state(&self) -> Option<State> {
        let (segments, end) = {
            let tail = self.tail();
            (tail.segments().to_vec(), tail.end())
        };
        let (mut state, mut first) = (State::default(), segments.len().saturating_sub(1));
        // A checkpoint that was given up follows from the segment before it.
        while first > 0 && self.checkpoint_of(&segments[first]).await?.is_none() {
            first -= 1;
        }
        let mut lsn = segments.get(first).map_or(end, |segment| segment.start);
        while lsn < end {
            let part = self.read_frames(lsn, end, LOAD_BYTES).await?;
            for (lsn, frame) in frame::frames(&part, lsn).ok()? {
                state.replay(&frame, lsn).ok()?;
            }
            lsn += part.len() as u64;
        }
        state.skip_to(segments.last().map_or(0, |last| last.first_offset));
        for segment in segments[..first].iter().rev() {
            let Some(checkpoint) = self.checkpoint_of(segment).await? else { continue };
            let ids = state::ids_before(&checkpoint).ok()?;
            let is_recent = state::may_have_ids(segment.unix_ms, self.now_ms());
            if !state.ids_mut().extend_back(&ids, self.now_ms()) || !is_recent {
                break;
            }
        }
        Some(state)
    }

    /// The content of a segment's checkpoint, unless that was given up.
    async fn checkpoint_of(&self, segment: &Segment) -> Option<Option<Vec<u8>>> {
        let part = self.read_frames(segment.start, Lsn::MAX, 1 << 10).await?;
        let (_, frame) = *frame::frames(&part, segment.start).ok()?.first()?;
        Some((frame.kind == Kind::Checkpoint).then(|| frame.content.to_vec()))
    }
}
