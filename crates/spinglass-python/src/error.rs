//! Maps the library's errors to the exceptions of `_errors.py`.

use std::any::Any;
use std::fmt::Display;

use pyo3::{PyErr, PyTypeInfo};
use spinglass::items::ItemError;
use spinglass::rpc::RpcError;
use spinglass::{
    AskError, JournalError, OrderedError, PublishError, ServiceError, SetError, StartError,
    StoreError, TableError,
};

pub(crate) use self::classes::*;

mod classes {
    macro_rules! import {
        ($($name:ident),*) => { $(pyo3::import_exception!(spinglass._errors, $name);)* };
    }
    import!(Busy, Closed, Conflict, Denied, Error, InternalError, InvalidArgument);
    import!(LimitExceeded, LockLost, NoResponders, NotJoined, RequestFailed, Timeout);
    import!(IdentityInUse, TooLarge, WorkerLost);
}

pub(crate) type Result<T> = std::result::Result<T, Failure>;

/// An exception to be raised. Creating it does not touch Python.
pub(crate) struct Failure(PyErr);

impl Failure {
    pub(crate) fn new<Class: PyTypeInfo>(text: impl Display) -> Self {
        Self(PyErr::new::<Class, _>(text.to_string()))
    }

    pub(crate) fn invalid(text: impl Display) -> Self {
        Self::new::<InvalidArgument>(text)
    }

    pub(crate) fn closed(subject: &str) -> Self {
        Self::new::<Closed>(format_args!("{subject} is closed"))
    }

    pub(crate) fn panic(payload: &(dyn Any + Send)) -> Self {
        let owned = payload.downcast_ref::<String>().map(String::as_str);
        let text = owned.or_else(|| payload.downcast_ref().copied()).unwrap_or("a panic");
        Self::new::<InternalError>(format_args!("a bug in Spinglass: {text}"))
    }
}

impl From<Failure> for PyErr {
    fn from(failure: Failure) -> Self {
        failure.0
    }
}

/// Maps each variant of a Rust error to a Python exception class, keeping the error's message.
macro_rules! classify {
    ($($error:ty { $($variant:pat => $class:ty,)* })*) => {$(
        impl From<$error> for Failure {
            fn from(error: $error) -> Self {
                match &error {
                    $($variant => Self::new::<$class>(&error),)*
                }
            }
        }
    )*};
}

classify! {
    spinglass::Closed {
        spinglass::Closed => Closed,
    }
    StartError {
        StartError::Config(_)
        | StartError::Seed(_)
        | StartError::Region(_)
        | StartError::RelayUrl(_)
        | StartError::NoGroupKey(_)
        | StartError::NoGroupKeyForRelay
        | StartError::SeedsBeyondLoopback { .. } => InvalidArgument,
        StartError::IdentityInUse(_) => IdentityInUse,
        _ => Error,
    }
    PublishError {
        PublishError::TooLarge(_) => TooLarge,
        PublishError::Denied(_) => Denied,
        PublishError::Closed => Closed,
        _ => Error,
    }
    RpcError {
        RpcError::NoResponders => NoResponders,
        RpcError::Timeout => Timeout,
        RpcError::Busy => Busy,
        RpcError::WorkerLost => WorkerLost,
        RpcError::Failed { .. } => RequestFailed,
        RpcError::Denied(_) => Denied,
        RpcError::TooLarge(_) => TooLarge,
        RpcError::Overloaded => LimitExceeded,
        RpcError::Invalid(_) => InvalidArgument,
        RpcError::Closed => Closed,
        _ => Error,
    }
    TableError {
        TableError::Set(SetError::TooLarge { .. })
        | TableError::Ask(AskError::TooLong { .. }) => TooLarge,
        TableError::Set(SetError::Denied(_)) => Denied,
        TableError::Closed | TableError::Set(SetError::Closed) => Closed,
        TableError::BadName(_)
        | TableError::Set(_)
        | TableError::NoSuchZone(_)
        | TableError::Ask(AskError::Sql(_)) => InvalidArgument,
        TableError::Silence(_) => Timeout,
        _ => Error,
    }
    ItemError {
        ItemError::Invalid(_) => InvalidArgument,
        ItemError::TooLarge(_) => TooLarge,
        ItemError::Quota | ItemError::Full | ItemError::TooManyTopics => LimitExceeded,
        ItemError::Denied(_) => Denied,
        ItemError::Closed => Closed,
        _ => Error,
    }
    StoreError {
        StoreError::BadKey | StoreError::BadLease => InvalidArgument,
        StoreError::TooLarge => TooLarge,
        StoreError::Conflict(_) => Conflict,
        StoreError::LockLost => LockLost,
        StoreError::Full => LimitExceeded,
        StoreError::Group(OrderedError::Denied { .. } | OrderedError::Forbidden { .. }) => Denied,
        StoreError::Group(OrderedError::Closed) => Closed,
        _ => Error,
    }
    JournalError {
        JournalError::Invalid(_)
        | JournalError::NotFound(_)
        | JournalError::NoCursor(_) => InvalidArgument,
        JournalError::Denied(_) => Denied,
        JournalError::TakenOver(_) | JournalError::Conflict(_) => Conflict,
        JournalError::Full(_) => LimitExceeded,
        JournalError::Closed => Closed,
        _ => Error,
    }
    spinglass::SyncError {
        spinglass::SyncError::Closed => Closed,
        _ => Error,
    }
    ServiceError {
        ServiceError::Bad(_) => InvalidArgument,
        ServiceError::Offered { .. } | ServiceError::Taken => Conflict,
        ServiceError::Row(SetError::Denied(_)) => Denied,
        ServiceError::TooMany | ServiceError::Row(SetError::TooLarge { .. }) => LimitExceeded,
        ServiceError::Closed => Closed,
        _ => Error,
    }
}
