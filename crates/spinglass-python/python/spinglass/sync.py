"""The API of `spinglass` with blocking calls, for scripts and threads.

Begin with `with spinglass.sync.open() as node`.
"""

from . import _items, _native, _node, _services, _store, _stream, _subscription, _topic, _worker
from ._errors import (
    Busy,
    Closed,
    Conflict,
    Denied,
    Error,
    IdentityInUse,
    InternalError,
    InvalidArgument,
    LimitExceeded,
    LockLost,
    NoResponders,
    NotJoined,
    RequestFailed,
    Timeout,
    TooLarge,
    WorkerLost,
)
from ._modes import Blocking
from ._records import (
    Alarm,
    Entry,
    Event,
    FalseSummary,
    Gap,
    Health,
    Instance,
    Item,
    ItemEvent,
    JobCounts,
    Journal,
    JournalReader,
    Lagged,
    Loss,
    Member,
    MemberDown,
    MemberUp,
    Message,
    Quarantined,
    Receipt,
    Replies,
    Reply,
    Responder,
    Results,
    StoreEvent,
)

__version__ = _native.VERSION

open = _node.NodeFactory(Blocking()).open

Node = _node.Node[Blocking]
Topic = _topic.Topic[Blocking]
Subscription = _subscription.Subscription[Blocking]
JournalSubscription = _subscription.JournalSubscription[Blocking]
Items = _items.Items[Blocking]
Store = _store.Store[Blocking]
Lock = _store.Lock[Blocking]
Services = _services.Services[Blocking]
Offer = _services.Offer[Blocking]
Worker = _worker.Worker[Blocking]
Job = _worker.Job[Blocking]
ItemWatch = _stream.Watch[Blocking, ItemEvent]
StoreWatch = _stream.Watch[Blocking, StoreEvent]

__all__ = [
    "Alarm",
    "Busy",
    "Closed",
    "Conflict",
    "Denied",
    "Entry",
    "Error",
    "Event",
    "FalseSummary",
    "Gap",
    "Health",
    "IdentityInUse",
    "Instance",
    "InternalError",
    "InvalidArgument",
    "Item",
    "ItemEvent",
    "ItemWatch",
    "Items",
    "Job",
    "JobCounts",
    "Journal",
    "JournalReader",
    "JournalSubscription",
    "Lagged",
    "LimitExceeded",
    "Lock",
    "LockLost",
    "Loss",
    "Member",
    "MemberDown",
    "MemberUp",
    "Message",
    "NoResponders",
    "Node",
    "NotJoined",
    "Offer",
    "Quarantined",
    "Receipt",
    "Replies",
    "Reply",
    "RequestFailed",
    "Responder",
    "Results",
    "Services",
    "Store",
    "StoreEvent",
    "StoreWatch",
    "Subscription",
    "Timeout",
    "TooLarge",
    "Topic",
    "Worker",
    "WorkerLost",
    "open",
]
