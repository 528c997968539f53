//! Fetches the snapshot that a member needs, from the one that has offered it.

use std::time::Duration;

use bytes::{Buf as _, Bytes};
use spinglass_order::message::{StateName, To};
use spinglass_order::{Index, Input, MemberIncarnation};

use super::{Engine, Fetch, Step};
use crate::ordered::control::ControlMessage;
use crate::ordered::position::Position;
use crate::ordered::snapshot_transfer::{PATIENCE, STATE_BYTES_MAX, root_of};
use spinglass_node::connection::CallError;

#[derive(Debug)]
pub(super) struct Wanted {
    at: Index,
    state: StateName,
    /// The earliest time to report a failed snapshot fetch, since each retry makes the provider
    /// take another snapshot.
    not_before: Duration,
    has_failed: bool,
}

impl Engine {
    pub(super) fn want_snapshot(
        &mut self,
        now: Duration,
        at: Index,
        state: StateName,
        to: MemberIncarnation,
    ) {
        self.provider = to;
        self.wanted = Some(Wanted { at, state, not_before: now + PATIENCE, has_failed: false });
        self.fetches.push_back(Fetch {
            to,
            request: ControlMessage::Wants(state.root),
            answer_bytes_max: state.bytes.min(STATE_BYTES_MAX as u64) as usize,
            patience: PATIENCE,
        });
    }

    pub(super) fn on_fetched_snapshot(
        &mut self,
        now: Duration,
        from: MemberIncarnation,
        root: [u8; 16],
        result: Result<Bytes, CallError>,
    ) {
        let is_it = |it: &mut Wanted| (self.provider, it.state.root) == (from, root);
        let Some(wanted) = self.wanted.take_if(is_it) else { return };
        match result {
            Ok(state) if root_of(&state) == root => self.load(now, wanted.at, state),
            Err(CallError::Unavailable) => {
                let request = self.chunks.fetch(now, wanted.at, wanted.state);
                // The credit comes first, or the provider would begin without a limit.
                self.send_credit(now);
                self.controls.push_back((To::One(from), request));
            }
            _ => self.wanted = Some(Wanted { has_failed: true, ..wanted }),
        }
    }

    pub(super) fn snapshot_deadline(&self) -> Option<Duration> {
        let failed = self.wanted.as_ref().filter(|it| it.has_failed).map(|it| it.not_before);
        failed.into_iter().chain(self.chunks.deadline()).min()
    }

    pub(super) fn give_up_snapshot(&mut self, now: Duration) {
        let has_failed = self.wanted.take_if(|it| it.has_failed && it.not_before <= now).is_some();
        let has_stalled = self.chunks.give_up(now) && self.wanted.is_none();
        if has_failed || has_stalled {
            self.handle_inputs(now, [Input::StateFailed]);
        }
    }

    pub(super) fn send_credit(&mut self, now: Duration) {
        let credit = self.chunks.poll_credit(now).map(ControlMessage::Credit);
        self.controls.extend(credit.map(|credit| (To::One(self.provider), credit)));
    }

    /// Installs a received snapshot, if it is still needed.
    pub(super) fn load(&mut self, now: Duration, at: Index, mut state: Bytes) {
        let Ok(position) = state.try_get_u64_le().map(Position) else {
            self.input(now, Input::StateFailed);
            return;
        };
        if self.member.handle(now, Input::StateLoaded { at }).is_ok() {
            self.position = position;
            self.steps.push_back(Step::Load(position, state));
        }
        self.process_outputs(now);
    }
}
