"""Reads a topic's messages and events."""

from __future__ import annotations

from typing import TypeAlias

from . import _native, _records
from ._handle import Context, M, operation
from ._modes import next_turn
from ._records import Event, Loss, Message
from ._stream import Stream

_Native: TypeAlias = _native.Subscription | _native.JournalSubscription
# A journal without a quorum must not keep a program from ending.
_COMMIT_SECONDS = 10.0


class Subscription(Stream[M, Message]):
    """The messages of a topic or a pattern, in each sender's order."""

    def __init__(self, context: Context[M], native: _Native) -> None:
        super().__init__(context)
        self._native = native

    def events(self) -> Stream[M, Event]:
        """Read this subscription with its gaps and membership events between the messages."""
        return _Events(self)

    async def _read(self, timeout: float | None) -> Message:
        if timeout is None:
            if self._context.mode.must_yield():
                await next_turn()
            if fields := self._native.try_message():
                return Message(*fields)
        return Message(*await self._wait(self._native.message(), timeout))

    async def _read_event(self, timeout: float | None) -> Event:
        kind, fields = await self._wait(self._native.event(), timeout)
        event: Event = getattr(_records, kind)(*fields)
        return event

    async def _release(self) -> None:
        self._native.close()


class JournalSubscription(Subscription[M]):
    """The messages of a journal, in its order.

    With `auto_ack`, each read acknowledges the element before it, and so does closing without an
    exception.
    """

    def __init__(
        self, context: Context[M], native: _native.JournalSubscription, *, auto_ack: bool
    ) -> None:
        super().__init__(context, native)
        self._journal = native
        self._auto_ack = auto_ack
        self._last: int | None = None

    def ack(self, element: Message | Loss | int) -> None:
        """Acknowledge an element or an offset, and all before it. That is committed soon after."""
        offset = element if isinstance(element, int) else element.offset
        if offset is not None:
            self._journal.ack(max(offset, 0))

    @operation
    async def commit(self, *, timeout: float | None = None) -> None:
        """Wait until the acknowledgements are committed. Raises `Conflict` after a takeover."""
        await self._wait(self._journal.commit(), timeout)

    def _ack_last(self) -> None:
        if self._auto_ack and self._last is not None:
            self._journal.ack(self._last)

    async def _read(self, timeout: float | None) -> Message:
        self._ack_last()
        message = await super()._read(timeout)
        self._last = message.offset
        return message

    async def _read_event(self, timeout: float | None) -> Event:
        self._ack_last()
        event = await super()._read_event(timeout)
        self._last = getattr(event, "offset", None)
        return event

    async def _close(self, pending_error: object = None) -> None:
        if pending_error is not None:
            self._last = None
        await super()._close(pending_error)

    async def _release(self) -> None:
        self._journal.close()
        self._ack_last()
        await self._wait(self._journal.commit(), _COMMIT_SECONDS)


class _Events(Stream[M, Event]):
    def __init__(self, subscription: Subscription[M]) -> None:
        super().__init__(subscription._context)
        self._subscription = subscription

    def _has_ended(self) -> bool:
        return self._subscription._has_ended()

    async def _read(self, timeout: float | None) -> Event:
        return await self._subscription._read_event(timeout)

    async def _close(self, pending_error: object = None) -> None:
        await self._subscription._close(pending_error)
