//! When a member sends digests: a [`Trickle`] timer paces them, and news or trouble resets it.
//!
//! For a while after trouble a member is *alert*. Otherwise it is *quiet*: it does not announce
//! heartbeats, and sends little to other regions.

use spinglass_summary::Value;

use crate::id::Sequence;
use crate::message::draft::Draft;
use crate::multicast::streams::stream::Stream;
use crate::multicast::{Assembler, Cx, Multicast, PLAN_ROUNDS};
use crate::trickle::Trickle;
use crate::wire::outbox::Content;

/// The longest interval between digests, in rounds.
const INTERVAL_MAX: u8 = 100;
/// Rounds for which a lost packet keeps a member alert. A link that loses a few per cent of the
/// store's heartbeats renews this before it ends.
const LOSS_ROUNDS: u16 = 300;
const HEARTBEAT_HEADER: &str = "&h";

/// Marks a message for all subscribers as a heartbeat: its sender repeats it, so the next one
/// reveals its loss.
#[must_use]
pub fn as_heartbeat(draft: Draft) -> Draft {
    draft.header(HEARTBEAT_HEADER, Value::Bool(true)).expect("the name is valid")
}

/// Whether a stream's newest packet has only heartbeats.
pub(in crate::multicast) fn ends_in_heartbeat(stream: &Stream) -> bool {
    let newest = stream.window.high().checked_sub(1).filter(|_| stream.id.topic.is_for_all());
    newest.and_then(|it| stream.window.held(it)).filter(|it| it.first() == 0).is_some_and(
        |packet| {
            let (mut assembler, mut has_news) = (Assembler::at_start(), false);
            let parsed = assembler.push(Sequence(0), 0, &packet.content(), |message| {
                has_news |= message.draft.headers.get(HEARTBEAT_HEADER).is_none();
            });
            parsed.is_ok() && !has_news && assembler.open_since().is_none()
        },
    )
}

#[derive(Debug)]
pub(in crate::multicast) struct Gossip {
    timer: Trickle<INTERVAL_MAX>,
    alert_rounds: u16,
    /// The low bits of the membership's revision in the last round.
    revision: u16,
    /// Whether a stream was too busy in this round to be announced, so that only digests show it.
    has_busy_stream: bool,
}

impl Gossip {
    pub(in crate::multicast) const NEW: Self =
        Self { timer: Trickle::RESET, alert_rounds: 1, revision: 0, has_busy_stream: false };

    pub(in crate::multicast) const fn is_quiet(&self) -> bool {
        self.alert_rounds == 0
    }

    /// Whether some members get fewer digests than the plan of repairs assumes.
    pub(in crate::multicast) const fn has_slowed(&self) -> bool {
        self.is_quiet() || self.timer.interval() > 1
    }

    pub(in crate::multicast) const fn on_news(&mut self, is_busy: bool) {
        self.timer = Trickle::RESET;
        self.has_busy_stream |= is_busy;
    }

    pub(in crate::multicast) const fn on_loss(&mut self) {
        (self.timer, self.alert_rounds) = (Trickle::RESET, LOSS_ROUNDS);
    }
}

impl Multicast {
    /// Keeps this member alert for the time of a repair, because packets may go astray.
    pub(crate) fn alert(&mut self) {
        self.repair.gossip.timer = Trickle::RESET;
        self.repair.gossip.alert_rounds =
            self.repair.gossip.alert_rounds.max(self.config.give_up_rounds_min);
    }

    /// Sends this round's digests, and the announcements of retained streams.
    pub(in crate::multicast) fn send_digests(&mut self, is_flooded: bool, cx: &mut Cx<'_>) {
        // Members build different trees until all know of a change.
        let revision = cx.members.revision() as u16;
        let has_changed =
            core::mem::replace(&mut self.repair.gossip.revision, revision) != revision;
        if has_changed || is_flooded || self.streams.active().any(|it| it.window.has_holes()) {
            self.alert();
        }
        let (is_quiet, gossip) = (self.repair.gossip.is_quiet(), &mut self.repair.gossip);
        gossip.alert_rounds = gossip.alert_rounds.saturating_sub(1);
        let is_due = gossip.timer.on_round(&mut self.rng);
        let may_go_far = core::mem::take(&mut gossip.has_busy_stream) || !is_quiet;
        // Members without news, or behind a full link, only keep in sight of their peers.
        let period = if is_quiet { INTERVAL_MAX.into() } else { PLAN_ROUNDS };
        let is_keepalive = self.round.is_multiple_of(period);
        if is_keepalive {
            self.announce_retained(cx);
        } else if !is_due || !self.has_any_part() || self.is_link_full {
            return;
        }
        for _ in 0..self.config.digest_fanout {
            let topic = self.choose_topic(cx);
            // An empty digest is not worth a link between regions, unless it draws announcements to
            // a flooded member.
            let goes_far = may_go_far && topic.is_some() || is_keepalive || is_flooded;
            let partner = cx.members.choose_partner(topic);
            if let Some(to) = partner.filter(|to| goes_far || cx.members.is_in_region_at(*to)) {
                cx.outbox.later(to, Content::Digest);
            }
        }
    }
}
