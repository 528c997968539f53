"""The plain data that operations return. Fields are in the order of the native module's tuples."""

from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Any, Literal, TypeAlias, TypeVar

from ._errors import Error
from ._payload import Decodable

T = TypeVar("T")

Health: TypeAlias = Literal["passing", "warning", "draining", "failing"]


class Results(list[T]):
    """A list of results. `complete` is false if a part of the fleet may be missing from it."""

    def __init__(self, results: Iterable[T], complete: bool) -> None:
        super().__init__(results)
        self.complete = complete


@dataclass(slots=True)
class Message(Decodable):
    """A published message. `sender` is a node's id.

    `missed` counts the messages lost, from any sender, since the subscription's previous message.
    A `Loss` of unknown size counts as its packets. `time` is when it was published, in seconds
    since 1970 by its sender's clock. `offset` is its place in a journal, if it is read from one.
    """

    payload: bytes
    headers: dict[str, Any]
    topic: str
    sender: str
    missed: int
    time: float | None = field(default=None, compare=False)
    offset: int | None = None


@dataclass
class Gap:
    """Packets that the network has lost for good."""

    topic: str
    sender: str
    packets: int


@dataclass
class Loss(Gap):
    """A gap, with its number of messages and its sender's name where those are known.

    In a journal, `offset` is the last that it stands for, and `sender` may be empty.
    """

    messages: int | None
    sender_name: str | None
    offset: int | None = None


@dataclass
class Receipt:
    """A message's place in its journal. If `repeat` is set, the journal already had its id."""

    offset: int
    repeat: bool


@dataclass
class JournalReader:
    """A named reader of a journal. `lag` counts the offsets that it has not acknowledged."""

    name: str
    topics: str
    next_offset: int
    lag: int


@dataclass
class Journal:
    """The condition of a journal. If no leader has answered, its numbers are 0."""

    level: str
    available: bool
    holders: list[str]
    first_offset: int
    next_offset: int
    bytes: int
    age: float
    readers: list[JournalReader]


@dataclass
class Lagged:
    """Messages, and gaps' packets, that were dropped as unread or older than `max_age`."""

    topic: str
    sender: str
    messages: int
    packets: int


@dataclass
class Member:
    """A node of the fleet."""

    id: str
    address: str
    region: str


class MemberUp(Member):
    """A member has appeared or restarted."""


@dataclass
class MemberDown:
    """A member is gone."""

    id: str
    reason: Literal["left", "silent", "restarted"]


@dataclass
class Quarantined:
    """A member has signed contradictory data, and is ignored from now on."""

    id: str
    offence: Literal["two_packets", "two_rows"]


@dataclass
class FalseSummary:
    """A member has issued a summary that does not match its zone's rows."""

    zone: str
    issuer: str


Event: TypeAlias = Message | Gap | Lagged | MemberUp | MemberDown | Quarantined | FalseSummary


@dataclass
class Alarm:
    """A problem of this node, with its remedy."""

    kind: str
    description: str
    advice: str


@dataclass
class JobCounts:
    """How a node's messages on a topic have ended since its start, once for each queue group."""

    done: int
    failed: int
    lost: int


@dataclass
class Responder:
    """The node of a worker."""

    id: str
    name: str


@dataclass
class Reply(Decodable):
    """A worker's answer."""

    payload: bytes
    headers: dict[str, Any]
    worker: Responder


class Replies(Results[Reply]):
    """The answers of all workers. `missing` has those that gave none, each with the reason."""

    def __init__(
        self, replies: Iterable[Reply], missing: list[tuple[Responder, Error]], complete: bool
    ) -> None:
        super().__init__(replies, complete)
        self.missing = missing


@dataclass
class Item(Decodable):
    """A record that expires. `publisher` is a node's id; times are seconds since 1970."""

    payload: bytes
    fields: dict[str, Any]
    topic: str
    key: str
    publisher: str
    updated: float
    expires: float


@dataclass
class ItemEvent:
    """A change among the watched items.

    The kinds `synced` and `incomplete` have no item. One of them follows the initial matches, and
    they alternate as the node catches up with the fleet or falls behind.
    """

    kind: Literal["entered", "changed", "left", "synced", "incomplete"]
    item: Item | None


@dataclass
class Entry(Decodable):
    """A key's value, and the revision at which it was set."""

    payload: bytes
    revision: int


@dataclass
class StoreEvent:
    """The changes of one revision, with None for a deleted key.

    If `is_snapshot`, `entries` has all watched keys, and replaces whatever was known.
    """

    revision: int
    is_snapshot: bool
    entries: dict[str, Entry | None]


@dataclass
class Instance:
    """A service at one address. `node` is the name of the node that offers it."""

    name: str
    host: str
    port: int
    tags: list[str]
    weight: int
    health: Health
    reason: str
    node: str
    zone: str
