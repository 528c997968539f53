"""Iteration over subscriptions, watches and jobs."""

from __future__ import annotations

from collections.abc import Callable
from typing import Generic, Self, TypeVar

from . import _native
from ._errors import Closed
from ._handle import Context, M, Resource, operation

T = TypeVar("T")
Raw = TypeVar("Raw")


class Stream(Resource[M], Generic[M, T]):
    """An iterator that ends when it or its node is closed. A cancelled read loses nothing."""

    async def _read(self, timeout: float | None) -> T:
        raise NotImplementedError

    def _has_ended(self) -> bool:
        return self._is_closed or self._context.is_closed

    @operation
    async def next(self, *, timeout: float | None = None) -> T:
        """Wait for the next element. Raises `Timeout`, or `Closed` at the end."""
        return await self._read(timeout)

    def __iter__(self) -> Self:
        return self

    def __next__(self) -> T:
        self._require_mode("for", blocking=True)
        try:
            return self._context.run(self._read(None))
        except Closed:
            if self._has_ended():
                raise StopIteration from None
            raise

    def __aiter__(self) -> Self:
        self._require_mode("for", blocking=False)
        return self

    async def __anext__(self) -> T:
        try:
            return await self._read(None)
        except Closed:
            if self._has_ended():
                raise StopAsyncIteration from None
            raise


class Watch(Stream[M, T]):
    """The changes of keys or of items."""

    def __init__(
        self, context: Context[M], native: _native.Stream[Raw], convert: Callable[[Raw], T]
    ) -> None:
        super().__init__(context)
        self._native = native
        self._convert = convert

    async def _read(self, timeout: float | None) -> T:
        return self._convert(await self._wait(self._native.next(), timeout))

    async def _release(self) -> None:
        self._native.close()
