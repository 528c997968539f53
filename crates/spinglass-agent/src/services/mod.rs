//! The services of an agent and of others: declarations, checks, and response types.

pub(crate) mod check;
mod definition;
mod driver;
mod folder;
mod hook;
pub(crate) mod http_check;
mod info;
mod lease;
mod load;
mod operations;
mod pack;
mod partitioned;
mod policy;
mod probe;
mod program;
mod publisher;
mod reconciler;
mod registry;
mod saved;
mod tls;
mod watchdog;

pub use definition::{Declaration, Span, read};
pub use folder::{Read, keep_reading, text_of};
pub use http_check::HttpOptions;
pub use info::{InstanceInfo, LocalServiceInfo, ServiceInfo, describe, instances, services};
pub use load::Load;
pub use partitioned::{AssignmentInfo, Spread};
pub use policy::{PolicyInfo, Trial};
pub use program::{PolicyProgram, Question, Weights};
pub use registry::{Origin, Registry, RegistryError};

pub use self::check::{Check, Kind};
pub use self::http_check::HttpCheck;
