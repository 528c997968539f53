//! The events that wait for the application, since one log entry can produce several.
//!
//! Invariant: between two snapshots, the application gets each view at most once, and in order.

use alloc::collections::VecDeque;

use crate::event::{LogEvent, View};
use crate::roster::Roster;

#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub(crate) struct Deliveries {
    due: VecDeque<LogEvent>,
    /// The number of the last view that was queued.
    view: u64,
}

impl Deliveries {
    pub(crate) fn is_empty(&self) -> bool {
        self.due.is_empty()
    }

    pub(crate) fn push(&mut self, event: LogEvent) {
        self.due.push_back(event);
    }

    /// Queues the view of `roster`, unless the application has already got it.
    pub(crate) fn push_view(&mut self, roster: &Roster) {
        if roster.view > self.view {
            self.view = roster.view;
            self.push(LogEvent::View(View::of(roster)));
        }
    }

    pub(crate) fn pop(&mut self) -> Option<LogEvent> {
        self.due.pop_front()
    }

    pub(crate) fn discard(&mut self) {
        self.due.clear();
    }

    /// Makes the next view count as new, whatever its number.
    pub(crate) const fn forget_view(&mut self) {
        self.view = 0;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_view_is_queued_once_until_it_is_forgotten() {
        let mut deliveries = Deliveries::default();
        let roster = Roster { view: 2, ..Roster::default() };
        deliveries.push_view(&roster);
        deliveries.push_view(&roster);
        assert!(deliveries.pop().is_some() && deliveries.is_empty());
        deliveries.forget_view();
        deliveries.push_view(&roster);
        assert!(!deliveries.is_empty());
    }
}
