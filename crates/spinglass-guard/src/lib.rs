//! The guard: counts failed logins over the whole fleet, and bans their addresses.
//!
//! `source` reads lines, `pattern` finds the address with `prefix` and `expression`, and `replay`
//! and `seen` drop old lines.
//!
//! `detector`, a state machine without I/O, keeps this machine's failures (`ledger`) and `orders`,
//! joins them with other machines' items, and applies the pure function in `verdict`. `run`
//! connects it to the agent (`protocol`), nftables (`firewall`) and the disk (`pardons`). The
//! command `spinglass guard` provides the sockets, and is the only user of the hidden modules.

#[doc(hidden)]
pub mod address;
mod ascii;
#[doc(hidden)]
pub mod config;
mod detector;
mod expression;
mod firewall;
#[doc(hidden)]
pub mod items;
mod ledger;
mod orders;
mod pardons;
#[doc(hidden)]
pub mod pattern;
mod prefix;
#[doc(hidden)]
pub mod protocol;
mod replay;
#[doc(hidden)]
pub mod run;
mod seen;
#[cfg(test)]
mod simulation;
#[doc(hidden)]
pub mod source;
mod tail;
mod verdict;

/// The key by which login failures are counted and bans are tracked: a client address under one
/// guard rule.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Key {
    /// The index of the ban rule in the login guard's settings.
    rule: usize,
    address: address::Address,
}
