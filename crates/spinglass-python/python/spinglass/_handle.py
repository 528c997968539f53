"""Lets one class serve both `spinglass` and `spinglass.sync`.

An operation is written once, as a coroutine that waits only through its node's mode. With asyncio
the caller gets that coroutine. In blocking mode it never suspends, and is run on the spot. The type
parameter `M` gives type checkers the matching result types.
"""

from __future__ import annotations

import functools
from collections.abc import Callable, Coroutine, Generator
from typing import (
    Any,
    Concatenate,
    Generic,
    ParamSpec,
    Protocol,
    Self,
    TypeVar,
    cast,
    overload,
)

from ._errors import Closed, Error
from ._modes import Async, Blocking, Mode

M = TypeVar("M", bound=Mode)
P = ParamSpec("P")
T = TypeVar("T")
T_co = TypeVar("T_co", covariant=True)
R = TypeVar("R", bound="Resource[Any]")


class Context(Generic[M]):
    """The state that all handles of a node share."""

    def __init__(self, mode: M) -> None:
        self.mode = mode
        self.is_blocking = isinstance(mode, Blocking)
        self.is_closed = False
        # Garbage collection must not release a lock.
        self.locks: set[object] = set()

    def run(self, coroutine: Coroutine[Any, Any, T]) -> T:
        """Run an operation in blocking mode."""
        try:
            coroutine.send(None)
        except StopIteration as stop:
            result: T = stop.value
            return result
        raise AssertionError("a blocking operation was suspended")


class Handle(Generic[M]):
    """An object that belongs to a node."""

    def __init__(self, context: Context[M]) -> None:
        self._context = context
        self._wait = context.mode.wait

    def _require_mode(self, keyword: str, *, blocking: bool) -> None:
        if blocking and not self._context.is_blocking:
            raise TypeError(f"use `async {keyword}`, or import spinglass.sync")
        if not blocking and self._context.is_blocking:
            raise TypeError(f"spinglass.sync needs `{keyword}` without `async`")

    def __class_getitem__(cls, _: object) -> type[Self]:
        # Keeps `Node[Async]` a class, for isinstance() and help().
        return cls


class _Operation(Protocol[P, T_co]):
    @overload
    def __get__(self, handle: Handle[Blocking], owner: object, /) -> Callable[P, T_co]: ...
    @overload
    def __get__(
        self, handle: Handle[Async], owner: object, /
    ) -> Callable[P, Coroutine[Any, Any, T_co]]: ...


class _Opener(Protocol[P, R]):
    @overload
    def __get__(self, handle: Handle[Blocking], owner: object, /) -> Callable[P, R]: ...
    @overload
    def __get__(self, handle: Handle[Async], owner: object, /) -> Callable[P, Opening[R]]: ...


def operation(method: Callable[Concatenate[Any, P], Coroutine[Any, Any, T]]) -> _Operation[P, T]:
    """Make a coroutine method follow its handle's mode."""

    @functools.wraps(method)
    def call(self: Handle[Any], /, *args: P.args, **kwargs: P.kwargs) -> object:
        coroutine = method(self, *args, **kwargs)
        return self._context.run(coroutine) if self._context.is_blocking else coroutine

    return cast("_Operation[P, T]", call)


def opener(method: Callable[Concatenate[Any, P], Coroutine[Any, Any, R]]) -> _Opener[P, R]:
    """Like `operation`, for a method whose result can also go straight into `async with`."""

    @functools.wraps(method)
    def call(self: Handle[Any], /, *args: P.args, **kwargs: P.kwargs) -> object:
        coroutine = method(self, *args, **kwargs)
        return self._context.run(coroutine) if self._context.is_blocking else Opening(coroutine)

    return cast("_Opener[P, R]", call)


class Opening(Coroutine[Any, Any, R]):
    """A coroutine that opens a resource. Use it with `async with` or `await`."""

    def __init__(self, coroutine: Coroutine[Any, Any, R]) -> None:
        self._coroutine = coroutine

    def __await__(self) -> Generator[Any, None, R]:
        return self._coroutine.__await__()

    def send(self, value: Any, /) -> Any:
        return self._coroutine.send(value)

    def throw(self, *exception: Any) -> Any:
        return self._coroutine.throw(*exception)

    def close(self) -> None:
        self._coroutine.close()

    async def __aenter__(self) -> R:
        self._resource = await self._coroutine
        return self._resource

    async def __aexit__(self, kind: object, error: object, traceback: object) -> None:
        await self._resource.__aexit__(kind, error, traceback)

    def __enter__(self) -> None:
        self.close()
        raise TypeError("use `async with`, or import spinglass.sync")

    def __exit__(self, *exception: object) -> None:
        """Never reached, but Python calls `__enter__` only if this exists."""


class Resource(Handle[M]):
    """A handle that is closed at the end of a `with` block."""

    _is_closed = False

    async def _release(self) -> None:
        raise NotImplementedError

    async def _close(self, pending_error: object = None) -> None:
        if self._is_closed:
            return
        self._is_closed = True
        try:
            await self._release()
        except Closed:
            pass
        except Error as error:
            # It must not replace the block's own exception, which may be a cancellation.
            if not isinstance(pending_error, BaseException):
                raise
            pending_error.add_note(f"While closing: {error!r}")

    @operation
    async def close(self) -> None:
        """Close this object, as the end of its `with` block does. A second call does nothing."""
        await self._close()

    def __enter__(self) -> Self:
        self._require_mode("with", blocking=True)
        return self

    def __exit__(self, kind: object, error: object, traceback: object) -> None:
        self._context.run(self._close(error))

    async def __aenter__(self) -> Self:
        self._require_mode("with", blocking=False)
        return self

    async def __aexit__(self, kind: object, error: object, traceback: object) -> None:
        await self._close(error)
