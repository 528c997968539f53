//! The services of an agent and of others: declarations, checks, and the form for programs.

mod check;
mod declared;
mod folder;
mod hook;
mod keeper;
mod lease;
mod load;
mod pack;
mod partitioned;
mod program;
mod saved;
mod tended;
mod told;
mod watchdog;

pub use check::{Check, Kind, ProcessGroup};
pub use declared::{Declaration, Span, read};
pub use folder::{Read, keep_reading, text_of};
pub use keeper::{Keeper, NotKept, Origin};
pub use load::Load;
pub use pack::Pack;
pub use partitioned::{AssignmentTold, Moves, PartTold, Spread};
pub use program::{PolicyProgram, Question, Weights};
pub use told::{InstanceTold, OwnTold, ServiceTold, all_instances, instances, services, told};
