//! One stay of this member in a group, which a restart from disk continues.

use crate::ids::Incarnation;

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(crate) struct Tenure {
    stream: Incarnation,
    attempt: u32,
    phase: Phase,
    is_leaving: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
enum Phase {
    Running,
    /// The member was restored from disk, and its host has not resumed it yet.
    Restored,
    /// The delivered log does not name the new stream yet, which begins with the packet `next`.
    Returning {
        next: u64,
    },
}

impl Tenure {
    pub(crate) const fn new(stream: Incarnation, attempt: u32) -> Self {
        Self { stream, attempt, phase: Phase::Running, is_leaving: false }
    }

    pub(crate) const fn restored(stream: Incarnation, attempt: u32) -> Self {
        Self { phase: Phase::Restored, ..Self::new(stream, attempt) }
    }

    /// The stay that follows this one.
    pub(crate) const fn next(&self) -> Self {
        Self::new(self.stream, self.attempt.saturating_add(1))
    }

    /// The incarnation that identifies this member's packet stream. After a restore from disk, it
    /// is later than the one under which the group knows the member.
    pub(crate) const fn stream(&self) -> Incarnation {
        self.stream
    }

    /// The number of times that this incarnation of the member has been in the group before.
    pub(crate) const fn attempt(&self) -> u32 {
        self.attempt
    }

    pub(crate) const fn awaits_resume(&self) -> bool {
        matches!(self.phase, Phase::Restored)
    }

    /// Returns `false` unless the member awaits this.
    pub(crate) const fn resume(&mut self, next: u64) -> bool {
        if !self.awaits_resume() {
            return false;
        }
        self.phase = Phase::Returning { next };
        true
    }

    /// The first packet of the new stream, until the delivered log names that stream.
    pub(crate) const fn first_unordered(&self) -> Option<u64> {
        match self.phase {
            Phase::Returning { next } => Some(next),
            Phase::Running | Phase::Restored => None,
        }
    }

    /// Notes the stream that the delivered log names for this member.
    pub(crate) fn on_ordered(&mut self, stream: Incarnation) {
        if stream == self.stream && self.first_unordered().is_some() {
            self.phase = Phase::Running;
        }
    }

    pub(crate) const fn is_returning(&self) -> bool {
        !matches!(self.phase, Phase::Running)
    }

    pub(crate) const fn is_leaving(&self) -> bool {
        self.is_leaving
    }

    pub(crate) const fn leave(&mut self) {
        self.is_leaving = true;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_restored_member_is_back_once_the_log_names_its_new_stream() {
        let mut tenure = Tenure::restored(Incarnation(2), 0);
        assert!(tenure.resume(7) && !tenure.resume(8));
        tenure.on_ordered(Incarnation(1));
        assert_eq!(tenure.first_unordered(), Some(7));
        tenure.on_ordered(Incarnation(2));
        assert!(!tenure.is_returning());
    }
}
