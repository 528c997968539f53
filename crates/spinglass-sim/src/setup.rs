//! Settings of a simulated group.

use std::num::NonZeroU32;

use spinglass_core::Config;
use spinglass_core::table::ZonePath;

use crate::papers::Papers;

/// Default number of members per region: zones of 32 to 64 cost least (FACTS 4.9).
pub(crate) const REGION_MEMBERS: usize = 64;

/// Settings of a simulated group.
#[derive(Debug, Clone)]
pub struct Setup {
    /// Number of members.
    pub members: usize,
    /// The members' configuration.
    pub config: Config,
    /// Seed of all random choices.
    pub seed: u64,
    /// Whether members hold each other's rows from the start; otherwise they join through member 0.
    pub acquainted: bool,
    /// Whether to use real signatures and seals.
    pub real_crypto: bool,
    /// Share of datagrams that every third member damages after it verified their content.
    pub tamper_ppm: u32,
    /// Members per region; 0 puts all into the root zone.
    pub region_members: usize,
    /// Child zones per zone above the regions; 0 puts all regions directly below the root.
    pub zone_children: usize,
    /// Members per island. They join through the island's first member, and know no other island;
    /// 0: everybody joins through member 0.
    pub island_members: usize,
    /// Traces one in this many messages: observers get their sightings; `None` traces none.
    pub followed_one_in: Option<NonZeroU32>,
    /// Members' caps in bytes per second, assigned in turn; 0 means no cap.
    pub caps: Vec<u64>,
    /// The members' certificates; `None` turns certified mode off. Needs simulated cryptography.
    pub papers: Option<Papers>,
}

impl Setup {
    /// Acquainted members with simulated cryptography, in regions of at most 64. They publish at a
    /// fixed pace, unless the scenario sets `config.fixed_pace` to `false` afterwards: most
    /// scenarios are about other things, and their hosts take no time.
    #[must_use]
    pub fn new(members: usize, config: Config, seed: u64) -> Self {
        Self {
            members,
            config: Config { fixed_pace: true, ..config },
            seed,
            acquainted: true,
            real_crypto: false,
            tamper_ppm: 0,
            region_members: if members > REGION_MEMBERS { REGION_MEMBERS } else { 0 },
            zone_children: 0,
            island_members: 0,
            followed_one_in: None,
            caps: Vec::new(),
            papers: None,
        }
    }
}

impl Setup {
    /// The member's seed: the first of its island, or for this one the second, if there is one.
    #[must_use]
    pub fn seed_of(&self, index: usize) -> Option<usize> {
        let first = index.checked_div(self.island_members).unwrap_or(0) * self.island_members;
        let seed = first + usize::from(index == first);
        let is_islander = self.island_members == 0 || seed < first + self.island_members;
        Some(seed).filter(|_| is_islander)
    }

    /// The member's cap in bytes per second; 0 means no cap.
    #[must_use]
    pub fn cap(&self, index: usize) -> u64 {
        let turn = index.checked_rem(self.caps.len());
        turn.and_then(|turn| self.caps.get(turn).copied()).unwrap_or(0)
    }

    /// The member's region.
    #[must_use]
    pub fn region(&self, index: usize) -> ZonePath {
        let Some(mut region) = index.checked_div(self.region_members) else {
            return ZonePath::root();
        };
        let mut regions = self.members.div_ceil(self.region_members);
        let mut path = String::new();
        if self.zone_children < 2 {
            path = format!("/region{region:05}");
        }
        while self.zone_children >= 2 && regions > 1 {
            path = format!("/z{:03}{path}", region % self.zone_children);
            region /= self.zone_children;
            regions = regions.div_ceil(self.zone_children);
        }
        ZonePath::parse(&path).expect("names of small letters and digits")
    }
}
