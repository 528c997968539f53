"""Items: keyed records that expire."""

from __future__ import annotations

from contextlib import suppress
from typing import Any

from . import _native
from ._errors import TooLarge
from ._handle import Context, Handle, M, opener, operation
from ._payload import Data, Values, content, fields_of
from ._records import Item, ItemEvent, Results
from ._stream import Watch


class Items(Handle[M]):
    """The fleet's items. Each publisher has its own keys."""

    def __init__(self, context: Context[M], native: _native.Items) -> None:
        super().__init__(context)
        self._native = native

    @operation
    async def put(
        self,
        topic: str,
        key: str,
        payload: Data | None = None,
        *,
        json: Any = ...,
        fields: Values | None = None,
        ttl: float,
    ) -> None:
        """Create or replace this node's item for `ttl` seconds.

        Conditions test its `fields`. Without them, the numbers, texts and booleans of a `json`
        object are the fields, if the item has room for them.
        """
        data, given = content(payload, json, fields)
        if fields is None and json is not ...:
            with suppress(TooLarge):
                await self._wait(self._native.put(topic, key, (data, fields_of(data)), ttl))
                return
        await self._wait(self._native.put(topic, key, (data, given), ttl))

    @operation
    async def delete(self, topic: str, key: str) -> bool:
        """Withdraw this node's item, and return whether the node held it."""
        return await self._wait(self._native.delete(topic, key))

    @operation
    async def query(
        self, topic: str, *, where: str | None = None, timeout: float = 5.0
    ) -> Results[Item]:
        """Return the items of a topic or a pattern that match an SQL condition.

        After `timeout`, the result has the items fetched so far, and is not `complete`.
        """
        items, complete = await self._wait(self._native.query(topic, where, timeout))
        return Results((Item(*item) for item in items), complete)

    @opener
    async def watch(self, topic: str, *, where: str | None = None) -> Watch[M, ItemEvent]:
        """Report the present matches, and then each change."""
        return Watch(self._context, await self._wait(self._native.watch(topic, where)), _event)


def _event(raw: _native._ItemEvent) -> ItemEvent:
    kind, item = raw
    return ItemEvent(kind, None if item is None else Item(*item))
