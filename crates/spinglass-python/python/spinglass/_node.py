"""A node, from `open` to its end."""

from __future__ import annotations

import atexit
import os
import sys
import threading
from collections.abc import Sequence
from functools import cache, cached_property
from typing import Any, Literal, TypeAlias

from . import _fork, _native
from ._errors import Closed, Error, InvalidArgument
from ._handle import Context, Handle, M, Resource, opener, operation
from ._items import Items
from ._modes import Blocking, Mode
from ._payload import Values
from ._records import Alarm, Journal, JournalReader, Member, Results
from ._services import Services
from ._store import Store
from ._topic import Topic, warn_if_nats_subject

File: TypeAlias = str | os.PathLike[str]

_FLUSH_SECONDS = 5.0


class Node(Resource[M]):
    """A member of the fleet, which runs on its own thread until it is closed.

    Closing sends the queued messages, and raises `Timeout` if that takes over 5 seconds. A node
    that is still open when the interpreter exits is closed then.
    """

    def __init__(self, context: Context[M], native: _native.Node) -> None:
        super().__init__(context)
        self._native = native
        _open_nodes.add(self)
        _close_with_child_process(os.getpid())

    def __repr__(self) -> str:
        return f"<spinglass.Node {self.id}>"

    @property
    def id(self) -> str:
        """The id by which messages name this node."""
        return self._native.id

    @property
    def address(self) -> str:
        """The address that other nodes can use as a seed."""
        return self._native.address()

    @property
    def alarms(self) -> list[Alarm]:
        """The node's current problems."""
        return [Alarm(*alarm) for alarm in self._native.alarms()]

    @cached_property
    def store(self) -> Store[M]:
        """Keys and locks. From the first access on, this node may hold a replica."""
        return Store(self._context, self._native.store())

    @cached_property
    def items(self) -> Items[M]:
        """Keyed records that expire."""
        return Items(self._context, self._native.items())

    @cached_property
    def services(self) -> Services[M]:
        """Service discovery."""
        return Services(self._context, self._native.services())

    def topic(self, name: str) -> Topic[M]:
        """Return a topic. In a pattern, `+` matches one level and `#` all further ones."""
        native = self._native.topic(name)
        warn_if_nats_subject(name)
        return Topic(self._context, native, name)

    @operation
    async def members(self) -> list[Member]:
        """Return the known members, including this node."""
        return [Member(*member) for member in await self._wait(self._native.members())]

    @operation
    async def journals(self, *, timeout: float | None = None) -> list[Journal]:
        """Return the condition of the fleet's journals."""
        return [
            Journal(*fields[:7], [JournalReader(*reader) for reader in fields[7]])
            for fields in await self._wait(self._native.journals(), timeout)
        ]

    @operation
    async def set_journal_limits(
        self,
        level: str,
        *,
        max_bytes: int | None = None,
        max_age: float | None = None,
        timeout: float | None = None,
    ) -> None:
        """Set a journal's size, or its messages' age in seconds. Creates it if there is none."""
        size = None if max_bytes is None else max(max_bytes, 0)
        await self._wait(self._native.set_journal_limits(level, size, max_age), timeout)

    @operation
    async def wait_for_members(self, count: int, *, timeout: float | None = None) -> None:
        """Wait until `count` members are known, including this node."""
        limit = float("inf") if timeout is None else timeout
        await self._wait(self._native.wait_for_members(max(count, 0), limit))

    @operation
    async def attributes(self) -> dict[str, Any]:
        """Return the attributes of this node's row in `hosts`."""
        return await self._wait(self._native.attributes())

    @operation
    async def set_attributes(self, attributes: Values) -> None:
        """Set attributes of this node's row, all or none. The value None removes one."""
        await self._wait(self._native.set_attributes(dict(attributes)))

    @operation
    async def query(
        self, sql: str, *, zone: str = "/", timeout: float = 8.0
    ) -> Results[dict[str, Any]]:
        """Run a query such as `SELECT id, load FROM hosts WHERE load > 4` in a zone.

        After `timeout`, the result has the rows received so far, and is not `complete`.
        """
        columns, rows, complete = await self._wait(self._native.query(sql, zone, timeout))
        return Results(({name: row.get(name) for name in columns} for row in rows), complete)

    async def _release(self) -> None:
        await self._leave(self._context.mode)

    async def _leave(self, mode: Mode) -> None:
        self._context.is_closed = True
        leaving = self._native.leave(_FLUSH_SECONDS)
        try:
            # This lasts for as long as subscribers that are behind keep reading.
            await mode.wait(leaving)
        finally:
            _open_nodes.discard(self)
            self._native.stop()


class NodeFactory(Handle[M]):
    """Provides the function `open` for one mode."""

    def __init__(self, mode: M) -> None:
        super().__init__(Context(mode))

    @opener
    async def open(
        self,
        *,
        seeds: Sequence[str] | None = None,
        bind: str | None = None,
        advertise: str | None = None,
        name: str | None = None,
        region: str | None = None,
        group_key: File | None = None,
        signing_key: File | None = None,
        certificate: File | None = None,
        trust: File | None = None,
        revocations: File | None = None,
        policy: File | None = None,
        state: File | None = None,
        timeout: float = 3.0,
        store_role: Literal["auto", "server", "client"] = "auto",
        machine: str | None = None,
        history_max: int | None = None,
        history_age: float | None = None,
    ) -> Node[M]:
        """Start a node. Without arguments, it joins this machine's other programs and agent.

        Args:
            seeds: Addresses or host names of members to join through. The default port is 7710.
            bind: The IP address, with an optional port, to receive on. By default, a seed's
                address that belongs to this machine and is free, until an agent needs it; or else
                any port.
            advertise: The address at which others reach this node, if it is another one.
            name: The node's `id` in the table `hosts`.
            region: The node's region, such as `/usa/ithaca`.
            group_key: The file with the fleet's key, which is required beyond loopback.
            signing_key: The file with this node's private key. By default, a new key is used.
            certificate: The file with this node's certificate chain.
            trust: The file with the trusted root certificates.
            revocations: The file with a certificate revocation list.
            policy: The file with the access rules.
            state: The file for the node's state. With `signing_key`, the store is kept beside it.
            timeout: The seconds to wait for a seed's answer.
            store_role: Whether the node votes in the store. Where there are servers only they do,
                and a client never does. Without `state`, it votes only while no agent can.
            machine: The name of the node's machine, for containers. By default,
                `$SPINGLASS_MACHINE`, or else one machine per boot and network namespace.
            history_max: The bytes of published messages kept for subscribers that miss them. By
                default, 32 MiB.
            history_age: The seconds for which a message is kept at most. By default, 900.

        Raises:
            IdentityInUse: Another running process has the same `signing_key`.
            NotJoined: No seed answered, and this node is not a seed itself.
        """
        if isinstance(seeds, str):
            raise TypeError(f"seeds must be a list, such as [{seeds!r}]")
        files = (group_key, signing_key, certificate, trust, revocations, policy, state)
        if history_max is not None and history_max < 0:
            raise InvalidArgument(f"invalid history_max {history_max}: use 0 or more bytes")
        others = (timeout, store_role, machine, history_max, history_age)
        call = _native.open(seeds, bind, advertise, name, region, *files, *others)
        return Node(Context(self._context.mode), await self._wait(call))


_open_nodes: set[Node[Any]] = set()


def _forget_inherited_nodes() -> None:
    if _open_nodes:
        _fork.release_borrowed_ports()
    _open_nodes.clear()


os.register_at_fork(after_in_child=_forget_inherited_nodes)


@cache
def _close_with_child_process(_pid: int) -> None:
    """Register the cleanup once in a child of multiprocessing, which may skip `atexit`."""
    util = sys.modules.get("multiprocessing.util")
    if util is not None and sys.modules["multiprocessing"].parent_process() is not None:
        util.Finalize(None, _close_open_nodes, exitpriority=0)


@atexit.register
def _close_open_nodes() -> None:
    # Daemon threads still run, and now get `Closed`. One that prints a traceback during shutdown
    # can abort the interpreter.
    report = threading.excepthook
    threading.excepthook = lambda failure: failure.exc_type is Closed or report(failure)
    for node in list(_open_nodes):
        try:
            node._context.run(node._leave(Blocking()))
        except Closed:
            pass
        except Error as error:
            print(f"spinglass: while closing a node at exit: {error}", file=sys.stderr)
