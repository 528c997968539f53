//! The error of all operations, and the kind that each error of the library has.

use spinglass::items::ItemError;
use spinglass::rpc::RpcError;
use spinglass::{
    AskError, Closed, JournalError, OrderedError, PartitionError, PathError, PatternError,
    PublishError, ServiceError, SetError, StoreError, TableError,
};

use crate::services::RegistryError;
use crate::table::RequestError;
use crate::types::RowLookupError;

/// The result type of all agent operations, whose error defaults to this crate's `Error`.
pub type Result<T, E = Error> = std::result::Result<T, E>;

/// A failed operation: a kind for programs, and a message for people.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct Error {
    kind: ErrorKind,
    message: String,
}

/// The class of an [`Error`], which a front end maps to its own status codes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum ErrorKind {
    /// The request is malformed, or breaks a fixed limit.
    Invalid,
    /// A value or a message is too large.
    TooLarge,
    /// The caller lacks the permission, or the fleet's rules forbid it.
    Denied,
    /// The request names something that does not exist.
    NotFound,
    /// The current state contradicts the request: for example, a key has another revision.
    Conflict,
    /// The store, the disk or the item index is full, or a quota is reached.
    Exhausted,
    /// This agent runs without the store or the service registry.
    Unsupported,
    /// The request cannot be served now: for example, the store has no quorum.
    Unavailable,
    /// Other agents did not answer in time.
    Timeout,
    /// A write was not confirmed, and may still take effect.
    UnknownOutcome,
    /// The agent is shutting down.
    Closed,
    /// No worker serves the topic of a request.
    NoResponders,
    /// The reply to a request did not arrive in time. A worker may still have run the request.
    NoReply,
    /// All workers are full, or too many requests are open. The request has not run.
    Busy,
    /// A worker has reported a failure.
    WorkerFailed,
    /// A worker has stopped before it replied.
    WorkerLost,
}

impl Error {
    /// Creates an error with a machine-readable `kind` and a human-readable `message`.
    #[must_use]
    pub fn new(kind: ErrorKind, message: impl Into<String>) -> Self {
        Self { kind, message: message.into() }
    }

    /// Creates an [`ErrorKind::Invalid`] error, for a request that is malformed or breaks a fixed
    /// limit.
    #[must_use]
    pub fn invalid(message: impl Into<String>) -> Self {
        Self::new(ErrorKind::Invalid, message)
    }

    /// The category of the error.
    #[must_use]
    pub const fn kind(&self) -> ErrorKind {
        self.kind
    }
}

impl From<Closed> for Error {
    fn from(error: Closed) -> Self {
        Self::new(ErrorKind::Closed, error.to_string())
    }
}

impl From<spinglass_mqtt::StartError> for Error {
    fn from(error: spinglass_mqtt::StartError) -> Self {
        let kind = match error {
            spinglass_mqtt::StartError::Items(error) => return error.into(),
            spinglass_mqtt::StartError::Table(error) => return error.into(),
            spinglass_mqtt::StartError::Denied => ErrorKind::Denied,
            spinglass_mqtt::StartError::Unreadable { .. } => ErrorKind::Invalid,
        };
        Self::new(kind, error.to_string())
    }
}

impl From<PathError> for Error {
    fn from(error: PathError) -> Self {
        Self::new(ErrorKind::Invalid, error.to_string())
    }
}

impl From<PatternError> for Error {
    fn from(error: PatternError) -> Self {
        Self::new(ErrorKind::Invalid, error.to_string())
    }
}

impl From<PublishError> for Error {
    fn from(error: PublishError) -> Self {
        let kind = match error {
            PublishError::TooLarge(_) => ErrorKind::TooLarge,
            PublishError::Denied(_) => ErrorKind::Denied,
            PublishError::Closed => ErrorKind::Closed,
            _ => ErrorKind::Invalid,
        };
        Self::new(kind, error.to_string())
    }
}

impl From<spinglass::SyncError> for Error {
    fn from(error: spinglass::SyncError) -> Self {
        let kind = match error {
            spinglass::SyncError::Closed => ErrorKind::Closed,
            _ => ErrorKind::UnknownOutcome,
        };
        Self::new(kind, error.to_string())
    }
}

impl From<TableError> for Error {
    fn from(error: TableError) -> Self {
        let kind = match error {
            TableError::NoSuchZone(_) => ErrorKind::NotFound,
            TableError::NotFetched { .. } => ErrorKind::Unavailable,
            TableError::Silence(_) => ErrorKind::Timeout,
            TableError::Set(SetError::Denied(_)) => ErrorKind::Denied,
            TableError::Closed
            | TableError::Set(SetError::Closed)
            | TableError::Ask(AskError::Closed) => ErrorKind::Closed,
            _ => ErrorKind::Invalid,
        };
        Self::new(kind, error.to_string())
    }
}

impl From<RequestError> for Error {
    fn from(error: RequestError) -> Self {
        let kind = match error {
            RequestError::Table(error) => return error.into(),
            RequestError::Path(_) | RequestError::Sql(_) => ErrorKind::Invalid,
        };
        Self::new(kind, error.to_string())
    }
}

impl From<RowLookupError> for Error {
    fn from(error: RowLookupError) -> Self {
        let kind = match error {
            RowLookupError::Nothing { .. } => ErrorKind::NotFound,
            RowLookupError::Several { .. } => ErrorKind::Conflict,
        };
        Self::new(kind, error.to_string())
    }
}

impl From<StoreError> for Error {
    fn from(error: StoreError) -> Self {
        let kind = match error {
            StoreError::BadKey
            | StoreError::BadLease
            | StoreError::ClientRole
            | StoreError::EmptyPrefix => ErrorKind::Invalid,
            StoreError::TooLarge => ErrorKind::TooLarge,
            StoreError::Conflict(_) => ErrorKind::Conflict,
            StoreError::Full => ErrorKind::Exhausted,
            StoreError::Group(error) => return error.into(),
            _ => ErrorKind::Unavailable,
        };
        Self::new(kind, error.to_string())
    }
}

impl From<OrderedError> for Error {
    fn from(error: OrderedError) -> Self {
        let kind = match error {
            OrderedError::NotLost => ErrorKind::Conflict,
            OrderedError::TooLarge(_) => ErrorKind::TooLarge,
            OrderedError::Denied { .. } | OrderedError::Forbidden { .. } => ErrorKind::Denied,
            _ => ErrorKind::Unavailable,
        };
        Self::new(kind, error.to_string())
    }
}

impl From<ServiceError> for Error {
    fn from(error: ServiceError) -> Self {
        let kind = match error {
            ServiceError::Offered { .. } => ErrorKind::Conflict,
            ServiceError::Row(SetError::Denied(_)) => ErrorKind::Denied,
            ServiceError::Closed | ServiceError::Row(SetError::Closed) => ErrorKind::Closed,
            _ => ErrorKind::Invalid,
        };
        Self::new(kind, error.to_string())
    }
}

impl From<RegistryError> for Error {
    fn from(error: RegistryError) -> Self {
        let kind = match error {
            RegistryError::Refused(error) => return error.into(),
            RegistryError::Nothing(_) => ErrorKind::NotFound,
            RegistryError::Declared(_) => ErrorKind::Conflict,
            RegistryError::Late | RegistryError::NotVisible => ErrorKind::Unavailable,
            RegistryError::File(_) => ErrorKind::Exhausted,
            RegistryError::Mistake(_) | RegistryError::Reports(_) => ErrorKind::Invalid,
        };
        Self::new(kind, error.to_string())
    }
}

impl From<JournalError> for Error {
    fn from(error: JournalError) -> Self {
        let kind = match error {
            JournalError::Invalid(_) => ErrorKind::Invalid,
            JournalError::Denied(_) => ErrorKind::Denied,
            JournalError::NotFound(_) | JournalError::NoCursor(_) => ErrorKind::NotFound,
            JournalError::TakenOver(_) | JournalError::Conflict(_) => ErrorKind::Conflict,
            JournalError::Full(_) | JournalError::Io(_) => ErrorKind::Exhausted,
            JournalError::Closed => ErrorKind::Closed,
            _ => ErrorKind::Unavailable,
        };
        Self::new(kind, error.to_string())
    }
}

impl From<PartitionError> for Error {
    fn from(error: PartitionError) -> Self {
        let kind = match error {
            PartitionError::Unknown(_) => ErrorKind::NotFound,
            PartitionError::NotDown(_) => ErrorKind::Invalid,
            _ => ErrorKind::Unavailable,
        };
        Self::new(kind, error.to_string())
    }
}

impl From<ItemError> for Error {
    fn from(error: ItemError) -> Self {
        let kind = match error {
            ItemError::TooLarge(_) => ErrorKind::TooLarge,
            ItemError::Quota | ItemError::Full | ItemError::TooManyTopics => ErrorKind::Exhausted,
            ItemError::Denied(_) => ErrorKind::Denied,
            ItemError::Closed => ErrorKind::Closed,
            _ => ErrorKind::Invalid,
        };
        Self::new(kind, error.to_string())
    }
}

impl From<RpcError> for Error {
    fn from(error: RpcError) -> Self {
        let kind = match error {
            RpcError::Journal(error) => return error.into(),
            RpcError::NoResponders => ErrorKind::NoResponders,
            RpcError::Timeout => ErrorKind::NoReply,
            RpcError::Busy | RpcError::Overloaded => ErrorKind::Busy,
            RpcError::Failed { .. } => ErrorKind::WorkerFailed,
            RpcError::WorkerLost => ErrorKind::WorkerLost,
            RpcError::Denied(_) => ErrorKind::Denied,
            RpcError::TooLarge(_) => ErrorKind::TooLarge,
            RpcError::Closed => ErrorKind::Closed,
            _ => ErrorKind::Invalid,
        };
        Self::new(kind, error.to_string())
    }
}
