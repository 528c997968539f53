//! A node's part in the failure detection of its region.

use core::time::Duration;

use super::Node;
use crate::config::Config;
use crate::crypto::Hash;
use crate::event::Reject;
use crate::id::MemberId;
use crate::members::detector::{Detector, DetectorCx};
use crate::multicast::history::ZONE_PROBE;
use crate::rng::Prng;
use crate::table::{Inventory, RowKey};
use crate::time::Instant;
use crate::timer::Timer;
use crate::wire::frame::types::Frame;
use crate::wire::origin::Peer;
use crate::wire::outbox::Content;

/// Builds the failure detector's context by borrowing the node's fields individually.
macro_rules! detector_cx {
    ($node:ident, $now:expr, $asker:expr) => {
        DetectorCx {
            now: $now,
            table: &mut $node.table,
            crypto: &mut *$node.crypto,
            outbox: $node.outbox.post($asker),
            stats: &mut $node.stats,
            paths: &$node.path_table,
            interval: $node.config.get().detector.probe_timeout,
        }
    };
}

impl Node {
    pub(super) fn on_probe_due(&mut self, now: Instant) {
        if self.has_left {
            return;
        }
        let next = self.detector.on_tick(&mut detector_cx!(self, now, None));
        // A removed agent is in no tree, and gets packets only as repairs.
        if self.multicast.outruns_repairs() {
            self.detector.rejoin_if_healthy(&mut self.table);
        }
        self.timers.set(Timer::Probe, next);
    }

    /// Answers a liveness probe, or passes a probe answer, suspicion or accusation to the failure
    /// detector.
    pub(super) fn on_detector_frame(
        &mut self,
        frame: Frame<'_>,
        from: &Peer,
        now: Instant,
    ) -> Result<(), Reject> {
        match frame {
            // A member that has left answers no probes.
            Frame::Probe(number) if !self.has_left => {
                self.outbox.post(Some(from)).later(from.address, Content::Answer(number));
            }
            Frame::Answer(ZONE_PROBE) => {
                self.members.note_answer(from.address, now);
                self.on_zone_answer(from.id, now);
            }
            Frame::Answer(number) => {
                self.path_table.on_answer(from.address, number, now, &mut self.outbox.post(None));
                let agent = RowKey::of_hash(Hash(from.id.0));
                let was_asked = self.detector.on_answer(number, agent, &mut self.table);
                if was_asked {
                    self.members.note_answer(from.address, now);
                }
            }
            Frame::Doubt(subject) if self.has_detector() => {
                self.detector.on_suspicion(subject, from.address, &self.table);
            }
            Frame::Accusations(verdict) if self.has_detector() => {
                self.detector.on_accusations(verdict, &mut detector_cx!(self, now, None))?;
            }
            _ => (),
        }
        Ok(())
    }

    /// Informs the sender of a table frame about removals that it seems to have missed: its own, or
    /// those of agents whose rows it holds.
    pub(super) fn remind(&mut self, from: &Peer, inventory: Option<&Inventory>, now: Instant) {
        let (agent, to) = (RowKey::of_hash(Hash(from.id.0)), from.address);
        let cx = &mut detector_cx!(self, now, Some(from));
        self.detector.on_sign_of(agent, to, cx);
        if let Some(inventory) = inventory {
            self.detector.on_inventory(to, inventory, cx);
        }
    }

    fn has_detector(&self) -> bool {
        !self.config.get().detector.probe_timeout.is_zero()
    }
}

/// Creates the detector. Returns the time of its first tick, at a random phase, if detection is on.
pub(super) fn new_detector(
    config: &Config,
    id: MemberId,
    now: Instant,
    rng: &Prng,
) -> (Detector, Option<Instant>) {
    let mut rng = rng.fork("detector");
    let interval = u64::try_from(config.detector.probe_timeout.as_nanos()).unwrap_or(u64::MAX);
    let first = now + Duration::from_nanos(rng.below(interval.max(1)));
    let own = RowKey::of_hash(Hash(id.0));
    let is_on = !config.detector.probe_timeout.is_zero();
    let detector = Detector::new(config.detector.clone(), own, first, rng);
    (detector, is_on.then_some(first))
}
