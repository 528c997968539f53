//! The services of an agent and of others: declarations, checks, and the form for programs.

mod check;
mod declared;
mod driver;
mod folder;
mod hook;
mod http_check;
mod keeper;
mod lease;
mod load;
mod pack;
mod partitioned;
mod probe;
mod program;
mod publisher;
mod registry;
mod saved;
mod tls;
mod told;
mod watchdog;

pub use crate::child::ProcessGroup;
pub use check::{Check, Kind};
pub use declared::{Declaration, Span, read};
pub use folder::{Read, keep_reading, text_of};
pub use http_check::HttpOptions;
pub use keeper::{Keeper, NotKept, Origin};
pub use load::Load;
pub use pack::Pack;
pub use partitioned::{AssignmentTold, Moves, PartTold, Spread};
pub use program::{PolicyProgram, Question, Weights};
pub use told::{
    InstanceTold, OwnTold, ServiceTold, all_instances, instances, services, services_in, told,
};
