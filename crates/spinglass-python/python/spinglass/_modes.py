"""The two ways to wait for a native call: in an event loop, or by blocking the thread."""

from __future__ import annotations

import math
import os
import select
import time
import types
from collections.abc import Generator
from typing import TYPE_CHECKING, Any, TypeVar
from weakref import WeakKeyDictionary

from ._errors import InvalidArgument, Timeout
from ._native import Call, Wakeups

if TYPE_CHECKING:
    import asyncio

T = TypeVar("T")

# Operations that may complete without a pause before the event loop gets a turn.
_OPERATIONS_PER_TURN = 128
# A signal that arrives just before poll(), or at another thread, is handled this late at most.
_POLL_SECONDS = 0.25
_IDLE_WAKEUPS_MAX = 16


class Mode:
    """Drives native calls to completion."""

    async def wait(self, call: Call[T], timeout: float | None = None) -> T:
        """Return the call's result. Any exception, including cancellation, ends the call."""
        try:
            if timeout is not None and not timeout >= 0:
                raise InvalidArgument(f"invalid timeout {timeout}: use 0 or more seconds, or None")
            # The pause comes first: a cancellation after the poll would lose the result.
            if self.must_yield():
                await next_turn()
            done = call.poll()
            if done is None:
                deadline = math.inf if timeout is None else time.monotonic() + timeout
                done = await self._poll_until(call, deadline)
            if done is None:
                raise Timeout(f"timed out after {timeout} s")
        except BaseException:
            call.cancel()
            raise
        return done[0]

    def must_yield(self) -> bool:
        """Count an operation, and return whether other tasks should run before it."""
        return False

    async def _poll_until(self, call: Call[T], deadline: float) -> tuple[T] | None:
        raise NotImplementedError


@types.coroutine
def next_turn() -> Generator[None, None, None]:
    """Let the event loop run once."""
    yield


class Blocking(Mode):
    """Blocks the calling thread. Its coroutines never suspend."""

    async def _poll_until(self, call: Call[T], deadline: float) -> tuple[T] | None:
        # A socket per wait and not per thread, since a signal handler may start a second wait.
        try:
            wakeups = _idle_wakeups.pop()
        except IndexError:
            wakeups = Wakeups()
        poller = select.poll()
        poller.register(wakeups, select.POLLIN)
        while (done := call.poll(wakeups)) is None and (left := deadline - time.monotonic()) > 0:
            poller.poll(min(left, _POLL_SECONDS) * 1000)
            wakeups.take()
        if len(_idle_wakeups) < _IDLE_WAKEUPS_MAX:
            _idle_wakeups.append(wakeups)
        return done


class Async(Mode):
    """Suspends the calling asyncio task."""

    _operations = 0

    def must_yield(self) -> bool:
        self._operations = (self._operations + 1) % _OPERATIONS_PER_TURN
        return not self._operations

    async def _poll_until(self, call: Call[T], deadline: float) -> tuple[T] | None:
        # Imported late: it takes longer than this whole package, and scripts do not need it.
        import asyncio

        loop = asyncio.get_running_loop()
        dispatcher = _dispatchers.get(loop)
        if dispatcher is None:
            _cancel_calls_of_closed_loops()
            dispatcher = _dispatchers[loop] = _Dispatcher()
            loop.add_reader(dispatcher.wakeups.fileno(), dispatcher.dispatch)
        token = id(call)
        while (done := call.poll(dispatcher.wakeups, token)) is None:
            left = deadline - time.monotonic()
            if left <= 0:
                break
            timer = loop.call_later(left, dispatcher.wake, token) if left < math.inf else None
            waiter = dispatcher.waiters[token] = loop.create_future()
            dispatcher.calls[token] = call
            try:
                await waiter
            finally:
                del dispatcher.waiters[token], dispatcher.calls[token]
                if timer is not None:
                    timer.cancel()
        return done


class _Dispatcher:
    """Resumes the tasks of one event loop whose calls were woken."""

    def __init__(self) -> None:
        self.wakeups = Wakeups()
        self.waiters: dict[int, asyncio.Future[None]] = {}
        self.calls: dict[int, Call[Any]] = {}
        self._process = os.getpid()

    def dispatch(self) -> None:
        if self._process == os.getpid():
            for token in self.wakeups.take():
                self.wake(token)

    def wake(self, token: int) -> None:
        waiter = self.waiters.get(token)
        if waiter is not None and not waiter.done():
            waiter.set_result(None)


def _cancel_calls_of_closed_loops() -> None:
    """Free the subscriptions and watches whose readers can never run again."""
    for reference in _dispatchers.keyrefs():
        if (loop := reference()) is not None and loop.is_closed():
            for call in list(_dispatchers[loop].calls.values()):
                call.cancel()


_idle_wakeups: list[Wakeups] = []
_dispatchers: WeakKeyDictionary[asyncio.AbstractEventLoop, _Dispatcher] = WeakKeyDictionary()

# A child that read these sockets would take its parent's wakeups.
os.register_at_fork(after_in_child=_idle_wakeups.clear)
os.register_at_fork(after_in_child=_dispatchers.clear)
