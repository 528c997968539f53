//! Settings of a simulated group.

use std::num::NonZeroU32;

use spinglass_core::Config;
use spinglass_core::table::ZonePath;

use crate::papers::Papers;

/// Default number of members per region: zones of 32 to 64 cost least.
pub(crate) const REGION_MEMBERS: usize = 64;

/// Settings of a simulated group.
#[derive(Debug, Clone)]
pub struct Setup {
    /// The number of members in the simulated group.
    pub members: usize,
    /// The members' configuration.
    pub config: Config,
    /// Seed of all random choices.
    pub seed: u64,
    /// Whether members hold each other's rows from the start; otherwise they join through member 0.
    pub acquainted: bool,
    /// Whether members use real signatures and encryption, instead of fast simulated ones.
    pub real_crypto: bool,
    /// The fraction of its outgoing datagrams, in parts per million, that every third member
    /// corrupts after verifying their content.
    pub tamper_ppm: u32,
    /// Members per region; 0 puts all into the root zone.
    pub region_members: usize,
    /// Child zones per zone above the regions; 0 puts all regions directly below the root.
    pub zone_children: usize,
    /// The size of the subgroups (islands) that start unaware of each other, and each join through
    /// their own first member. With 0, all members join through member 0.
    pub island_members: usize,
    /// Traces one in this many messages, notifying the `Observer` whenever a member sees one.
    /// `None` disables tracing.
    pub followed_one_in: Option<NonZeroU32>,
    /// Caps on incoming traffic, in bytes per second, assigned to the members round-robin. 0 means
    /// no cap.
    pub caps: Vec<u64>,
    /// The members' certificates; `None` turns certified mode off. Needs simulated cryptography.
    pub papers: Option<Papers>,
}

impl Setup {
    /// Creates settings for members that already know each other, with simulated cryptography, in
    /// regions of at most 64. They send at a fixed rate unless `config.fixed_pace` is set to
    /// `false` afterwards: most scenarios model no CPU time and don't test flow control.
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
    /// Returns the member through which member `index` joins: the first of its subgroup (island),
    /// or the second, if any, when `index` is itself the first.
    #[must_use]
    pub(crate) fn seed_of(&self, index: usize) -> Option<usize> {
        let first = index.checked_div(self.island_members).unwrap_or(0) * self.island_members;
        let seed = first + usize::from(index == first);
        let is_islander = self.island_members == 0 || seed < first + self.island_members;
        is_islander.then_some(seed)
    }

    /// Returns the cap on the incoming traffic of member `index`, in bytes per second. 0 means no
    /// cap.
    #[must_use]
    pub(crate) fn cap(&self, index: usize) -> u64 {
        let turn = index.checked_rem(self.caps.len());
        turn.and_then(|turn| self.caps.get(turn).copied()).unwrap_or(0)
    }

    /// Returns the path of the leaf zone (region) to which member `index` is assigned.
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
