//! Older protocols for comparison with Spinglass, tuned as their authors advise.

pub mod fec;
pub mod hierarchy;
pub mod push_gossip;
pub mod repair_tree;
pub mod srm;
pub mod virtual_synchrony;
