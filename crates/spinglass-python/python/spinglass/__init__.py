"""Messaging, a key-value store and service discovery without a server, for asyncio.

Begin with `async with spinglass.open() as node`. `spinglass.sync` is the same API without `await`.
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
from ._modes import Async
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

open = _node.NodeFactory(Async()).open

Node = _node.Node[Async]
Topic = _topic.Topic[Async]
Subscription = _subscription.Subscription[Async]
JournalSubscription = _subscription.JournalSubscription[Async]
Items = _items.Items[Async]
Store = _store.Store[Async]
Lock = _store.Lock[Async]
Services = _services.Services[Async]
Offer = _services.Offer[Async]
Worker = _worker.Worker[Async]
Job = _worker.Job[Async]
ItemWatch = _stream.Watch[Async, ItemEvent]
StoreWatch = _stream.Watch[Async, StoreEvent]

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
