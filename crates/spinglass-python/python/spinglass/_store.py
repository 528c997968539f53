"""The consistent key-value store, and its locks."""

from __future__ import annotations

from contextlib import suppress
from typing import Any, TypeVar

from . import _native
from ._errors import Closed, InvalidArgument, LockLost, Timeout
from ._handle import Context, Handle, M, Resource, opener, operation
from ._payload import Data, encode
from ._records import Entry, StoreEvent
from ._stream import Watch

T = TypeVar("T")

_TIMEOUT = 30.0
_LEASE_SECONDS = 10.0
_UNKNOWN_OUTCOME = "the write may have committed, or may still take effect"


class Store(Handle[M]):
    """The fleet's store. A write that times out or is cancelled may have committed."""

    def __init__(self, context: Context[M], native: _native.Store) -> None:
        super().__init__(context)
        self._native = native

    async def _call(self, call: _native.Call[T], timeout: float | None) -> T:
        try:
            return await self._wait(call, timeout)
        except Timeout as error:
            raise Timeout(f"{error} (store: {self._native.availability()})") from None

    async def _write(self, call: _native.Call[T], timeout: float | None) -> T:
        try:
            return await self._call(call, timeout)
        except Timeout as error:
            raise Timeout(f"{error}; {_UNKNOWN_OUTCOME}") from None

    @operation
    async def get(self, key: str, *, timeout: float | None = _TIMEOUT) -> Entry | None:
        """Return a key's entry, or None."""
        return _entry(await self._call(self._native.get(key), timeout))

    @operation
    async def list(self, prefix: str = "", *, timeout: float | None = _TIMEOUT) -> dict[str, Entry]:
        """Return all keys that begin with a prefix, in order."""
        entries = await self._call(self._native.entries(prefix), timeout)
        return {key: Entry(*entry) for key, entry in entries}

    @operation
    async def set(
        self,
        key: str,
        payload: Data | None = None,
        *,
        json: Any = ...,
        if_revision: int | None = None,
        ttl: float | None = None,
        timeout: float | None = _TIMEOUT,
    ) -> int:
        """Set a key to a value of up to 1 MiB, and return its new revision.

        Raises `Conflict` unless the key has `if_revision`, where 0 means that it does not exist.
        With `ttl`, the key expires after that many seconds, rounded up. Without it, the key keeps
        its TTL if `if_revision` is given, and otherwise does not expire.
        """
        call = self._native.set(key, encode(payload, json), _revision(if_revision), ttl)
        return await self._write(call, timeout)

    @operation
    async def delete(
        self, key: str, *, if_revision: int | None = None, timeout: float | None = _TIMEOUT
    ) -> bool:
        """Delete a key, and return whether it existed. `if_revision` is as in `set`."""
        return await self._write(self._native.delete(key, _revision(if_revision)), timeout)

    @opener
    async def watch(self, prefix: str = "", *, after: int | None = None) -> Watch[M, StoreEvent]:
        """Report the changes under a prefix: `after` a revision, or beginning with a snapshot."""
        return Watch(self._context, self._native.watch(prefix, _revision(after)), _event)

    @opener
    async def lock(
        self,
        name: str,
        *,
        wait: bool = True,
        lease: float | None = None,
        timeout: float | None = None,
    ) -> Lock[M]:
        """Acquire a lock. If it has another holder, wait, or raise `Busy` if `wait` is false.

        A `lease` of 10 to 60 seconds outlasts a longer outage than the default of 10.
        """
        if timeout is None and not wait:
            timeout = _TIMEOUT
        native = await self._call(self._native.lock(name, wait, lease), timeout)
        return Lock(self._context, native, name, lease or _LEASE_SECONDS)


class Lock(Resource[M]):
    """A lease that the node renews. Closing releases it, or raises `LockLost` if it was lost."""

    def __init__(
        self, context: Context[M], native: _native.Lock, name: str, lease: float = _LEASE_SECONDS
    ) -> None:
        super().__init__(context)
        self._native = native
        self._lease = lease
        self.name = name
        context.locks.add(self)

    @property
    def fence(self) -> int:
        """The fencing token, which is greater than that of every earlier holder."""
        return self._native.fence

    @property
    def held(self) -> bool:
        """Whether the lock is still held."""
        return self._native.is_held()

    def check(self) -> None:
        """Raise `LockLost` unless the lock is still held."""
        if not self.held:
            raise LockLost(f"the lock {self.name!r} is no longer held")

    @operation
    async def wait_lost(self, *, timeout: float | None = None) -> None:
        """Wait until the lock is no longer held. The work must then stop within 2 seconds."""
        with suppress(Closed):
            await self._wait(self._native.lost(), timeout)

    async def _release(self) -> None:
        self._context.locks.discard(self)
        # After that time, a lock that could not be released has expired anyway.
        await self._wait(self._native.release(), self._lease)


def _revision(revision: int | None) -> int | None:
    if revision is not None and not 0 <= revision < 2**64:
        raise InvalidArgument(f"invalid revision {revision}: use 0, or one from the store")
    return revision


def _entry(raw: _native._Entry | None) -> Entry | None:
    return None if raw is None else Entry(*raw)


def _event(raw: _native._StoreEvent) -> StoreEvent:
    revision, is_snapshot, entries = raw
    return StoreEvent(revision, is_snapshot, {key: _entry(entry) for key, entry in entries})
