"""The exceptions. The native module raises them by name."""


class Error(Exception):
    """The base of this package's exceptions."""


class InvalidArgument(Error, ValueError):
    """An argument has an invalid value."""


class TooLarge(InvalidArgument):
    """A payload, a value or a set of headers or attributes is too large."""


class Timeout(Error, TimeoutError):
    """The time ran out. A request or a write may still take effect."""


class Closed(Error):
    """The object or its node is closed, or the node was opened before a fork."""


class NotJoined(Error):
    """No seed answered. The message lists the likely causes."""


class IdentityInUse(Error):
    """Another running process has the same signing key."""


class Denied(Error):
    """The fleet's access rules forbid the operation."""


class LimitExceeded(Error):
    """The store, the item index or the node's row is full, or too many requests are open."""


class Conflict(Error):
    """A key does not have the expected revision, or a service is offered already."""


class Busy(Error):
    """The lock has another holder, or the queues of all workers are full."""


class LockLost(Error):
    """The lock's lease has ended, so it may have another holder."""


class NoResponders(Error):
    """No worker serves the topic."""


class RequestFailed(Error):
    """The worker answered with a failure."""


class WorkerLost(Error):
    """The worker stopped before it replied. The request may have run."""


class InternalError(Error):
    """The Rust code panicked, which is a bug in Spinglass."""
