//! Finding missing packets by gossip, requesting them, and answering requests.

pub(crate) mod answer;
pub(super) mod catch_up;
pub(super) mod claims;
pub(crate) mod gossip;
pub(super) mod ledger;
pub(super) mod loss;
pub(super) mod patience;
pub(super) mod peers;
pub(super) mod plan;
pub(super) mod request_backoff;
pub(super) mod solicit;
pub(super) mod tails;

use self::catch_up::CatchUp;
use self::claims::Claims;
use self::gossip::Gossip;
use self::ledger::Ledger;
use self::loss::LossMeter;
use self::peers::Peers;
use self::plan::RepairPlan;
use self::tails::Tails;
use crate::config::MulticastConfig;
use crate::multicast::flow::backpressure::RequestLimit;

/// The parts of repair that all streams share. Each owns its state.
#[derive(Debug)]
pub(super) struct Repair {
    pub(super) plan: RepairPlan,
    pub(super) loss: LossMeter,
    pub(super) peers: Peers,
    pub(super) gossip: Gossip,
    pub(super) tails: Tails,
    pub(super) claims: Claims,
    pub(super) ledger: Ledger,
    pub(super) request_limit: RequestLimit,
    pub(super) catch_up: CatchUp,
}

impl Repair {
    pub(super) fn new(config: &MulticastConfig) -> Self {
        let mut ledger = Ledger::default();
        ledger.begin_round(config.repair_bytes_per_round, config.solicit_bytes_per_round);
        Self {
            plan: RepairPlan::new(config),
            loss: LossMeter::default(),
            peers: Peers::default(),
            gossip: Gossip::NEW,
            tails: Tails::new(),
            claims: Claims::default(),
            ledger,
            request_limit: RequestLimit::default(),
            catch_up: CatchUp::default(),
        }
    }
}
