"""Reads a topic's messages and events."""

from __future__ import annotations

from . import _native, _records
from ._handle import Context, M
from ._modes import next_turn
from ._records import Event, Message
from ._stream import Stream


class Subscription(Stream[M, Message]):
    """The messages of a topic or a pattern, in each sender's order."""

    def __init__(self, context: Context[M], native: _native.Subscription) -> None:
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

    async def _release(self) -> None:
        self._native.close()


class _Events(Stream[M, Event]):
    def __init__(self, subscription: Subscription[M]) -> None:
        super().__init__(subscription._context)
        self._subscription = subscription

    def _has_ended(self) -> bool:
        return self._subscription._has_ended()

    async def _read(self, timeout: float | None) -> Event:
        kind, fields = await self._wait(self._subscription._native.event(), timeout)
        event: Event = getattr(_records, kind)(*fields)
        return event

    async def _release(self) -> None:
        await self._subscription._close()
