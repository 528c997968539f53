//! Released paths of items that are now in `spinglass-agent`.
//!
//! Enums and unit structs are re-exported under their old names, because a type alias would break
//! imports of their variants and constructors.

/// Declares deprecated aliases for structs of a module of `spinglass-agent`.
macro_rules! renamed {
    ($module:ident: $($old:ident = $new:ident),+) => {$(
        #[deprecated(note = "use the type in `spinglass_agent`")]
        pub type $old = spinglass_agent::$module::$new;
    )+};
}

#[doc(hidden)]
pub mod events {
    pub use spinglass_agent::events::{keep_logging, subscribe};
}

#[doc(hidden)]
pub mod json {
    pub use spinglass_agent::json::{InvalidValue as NoValue, of_json, row_to_json, to_json};
}

#[doc(hidden)]
pub mod ordered {
    pub use spinglass_agent::ordered::{
        GroupRole as PartTold, OrderedEventInfo as OrderedTold, describe as told, groups,
    };
    renamed!(ordered: GroupTold = GroupInfo);
}

#[doc(hidden)]
pub mod plain {
    pub use spinglass_agent::escape::{header, plain, plain_lines};
}

#[doc(hidden)]
pub mod recorder {
    pub use spinglass_agent::history::{EventKind, Recorder};
    renamed!(history: ChartsTold = ChartsInfo, EventTold = EventInfo,
        HistoryTold = HistoryInfo, LostTold = FailedMachineInfo);
}

#[doc(hidden)]
pub mod services {
    pub use spinglass_agent::child::ProcessGroup;
    pub use spinglass_agent::services::{
        Check, Declaration, Kind, Load, Moves, Origin, Pack, PolicyProgram, Question, Read,
        RegistryError as NotKept, Span, Spread, Weights, all_instances, describe as told,
        instances, keep_reading, read, services, text_of,
    };
    renamed!(services: AssignmentTold = AssignmentInfo, InstanceTold = InstanceInfo,
        OwnTold = LocalServiceInfo, ServiceTold = ServiceInfo, PartTold = PartitionInfo,
        Keeper = Registry);
}

#[doc(hidden)]
pub mod told {
    pub use spinglass_agent::status::{alarms, members, topics};
    pub use spinglass_agent::table::{
        RequestError as Refused, explain, hosts, install, remove, summaries, zones,
    };
    pub use spinglass_agent::types::{Explained, RowLookupError as NotOne, iso_8601};
    renamed!(types: AlarmTold = AlarmInfo, HostsTold = HostsInfo, MemberTold = MemberInfo,
        RowTold = RowInfo, SummaryTold = SummaryInfo, TopicTold = TopicInfo, ZoneTold = ZoneInfo);
}

#[doc(hidden)]
pub mod stored {
    use spinglass::{Store, StoreError};
    use spinglass_agent::kv::TIMEOUT;
    pub use spinglass_agent::kv::Watch;
    pub use spinglass_agent::types::{ChangeInfo as ChangeTold, ValueInfo as ValueTold};
    use spinglass_agent::types::{EntryInfo, LockInfo, describe_locks};
    use tokio::time::timeout;
    renamed!(types: EntryTold = EntryInfo, LockTold = LockInfo);

    /// The reason why a key-value store operation failed: it was refused, or it timed out.
    #[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
    pub enum NotStored {
        /// The store refused the operation.
        #[error(transparent)]
        Refused(#[from] StoreError),
        /// The operation timed out because too few of the key-value store's replicas responded.
        #[error(
            "the store does not answer: most of the agents that keep it must run, and reach each \
             other; `spinglass doctor` shows them"
        )]
        Silent,
    }

    /// Awaits a key-value store operation, and fails if it does not complete within the standard
    /// timeout.
    ///
    /// # Errors
    /// It refuses, or does not answer in time.
    pub async fn soon<T>(
        answer: impl Future<Output = Result<T, StoreError>>,
    ) -> Result<T, NotStored> {
        timeout(TIMEOUT, answer).await.map_or(Err(NotStored::Silent), |answer| Ok(answer?))
    }

    /// Lists all entries of the key-value store whose keys begin with `prefix`.
    ///
    /// # Errors
    /// As [`soon`].
    pub async fn entries(store: &Store, prefix: &str) -> Result<Vec<EntryInfo>, NotStored> {
        let entries = soon(store.list(prefix)).await?.into_iter();
        Ok(entries.map(|(key, entry)| EntryInfo::new(key, &entry)).collect())
    }

    /// Lists the distributed locks that are currently held.
    ///
    /// # Errors
    /// As [`soon`].
    pub async fn locks(store: &Store) -> Result<Vec<LockInfo>, NotStored> {
        Ok(describe_locks(soon(store.locks()).await?))
    }
}
