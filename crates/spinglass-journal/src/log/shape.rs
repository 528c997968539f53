//! The epochs of a log, by which two logs are compared without reading them.

use serde::{Deserialize, Serialize};

use super::{Lsn, Segment};

/// Two logs that have the same epoch at a place are equal up to there, since an epoch has one
/// writer, which continues only a log that equals its own.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Shape {
    /// Each epoch with its end, the oldest first.
    epochs: Vec<(u64, Lsn)>,
}

impl Shape {
    pub(crate) fn of(segments: &[Segment], end: Lsn) -> Self {
        let mut epochs = Vec::new();
        for (index, segment) in segments.iter().enumerate() {
            match segments.get(index + 1) {
                Some(next) if next.epoch == segment.epoch => (),
                Some(next) => epochs.push((segment.epoch, next.start)),
                None => epochs.push((segment.epoch, end)),
            }
        }
        Self { epochs }
    }

    /// Orders logs as Raft's elections do: by their last epoch, then by their length.
    pub(crate) fn rank(&self) -> (u64, Lsn) {
        self.epochs.last().copied().unwrap_or_default()
    }

    /// The end of the part that both logs have, if they share an epoch.
    pub(crate) fn common_end(&self, other: &Self) -> Option<Lsn> {
        self.epochs.iter().rev().find_map(|(epoch, end)| {
            let index = other.epochs.binary_search_by_key(epoch, |(epoch, _)| *epoch).ok()?;
            Some(other.epochs[index].1.min(*end))
        })
    }
}

/// The segment that has the byte at `lsn`, and its end.
pub(crate) fn segment_at(segments: &[Segment], end: Lsn, lsn: Lsn) -> Option<(Segment, Lsn)> {
    let next = segments.partition_point(|segment| segment.start <= lsn);
    let segment = *segments.get(next.checked_sub(1)?).filter(|_| lsn < end)?;
    Some((segment, segments.get(next).map_or(end, |next| next.start)))
}
