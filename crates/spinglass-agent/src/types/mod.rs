//! Response types that HTTP, the agent's socket and `--json` share. Their field names are the
//! names in JSON, so they must not change.

mod paths;
mod store;
mod table;

pub use paths::PathInfo;
pub(crate) use store::describe_locks;
pub use store::{EntryInfo, LockInfo, ValueInfo};
pub(crate) use table::RowLookupError;
pub use table::{
    AlarmInfo, Explained, HostsInfo, MemberInfo, RowInfo, SummaryInfo, TopicInfo, ZoneInfo,
    iso_8601,
};
