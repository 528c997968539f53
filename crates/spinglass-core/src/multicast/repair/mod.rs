//! Finding missing packets by gossip, requesting them, and answering requests.

pub(crate) mod answer;
pub(super) mod catch_up;
pub(super) mod claims;
pub(crate) mod gossip;
pub(super) mod ledger;
pub(super) mod loss;
pub(super) mod patience;
pub(super) mod peers;
pub(super) mod request_backoff;
pub(super) mod solicit;
pub(super) mod tails;
