//! The guard: counts failed logins over the whole fleet, and bans their addresses.
//!
//! `source` reads lines, `pattern` finds the address, and `replay` and `seen` drop old lines.
//! `detector`, a state machine without I/O, keeps this machine's failures (`ledger`) and `orders`,
//! joins them with other machines' items, and applies the pure function in `verdict`. `run`
//! connects it to the agent (`link`), to commands (`control`) and to nftables (`firewall`).

pub(crate) mod address;
pub(crate) mod config;
pub(crate) mod control;
mod detector;
mod firewall;
pub(crate) mod items;
mod ledger;
mod link;
mod orders;
pub(crate) mod pattern;
mod prefix;
mod replay;
pub(crate) mod run;
mod seen;
#[cfg(test)]
mod simulation;
pub(crate) mod source;
mod tail;
mod verdict;

/// The key by which login failures are counted and bans are tracked: a client address under one
/// guard rule.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Key {
    /// The rule's index in the settings.
    rule: usize,
    address: address::Address,
}
