"""How tests in Python wait: for an effect, under one limit that only a hang reaches."""

import asyncio
import os
import signal
import subprocess
import time
from collections.abc import Callable, Coroutine
from typing import Any, TypeVar

T = TypeVar("T")

# The seconds that any wait, command or socket may take. A lower limit shows a failure sooner.
HANG_LIMIT = float(os.environ.get("TESTS_HANG_LIMIT", "300"))
ANY_TRUE_VALUE = object()

_watched: set["Daemon"] = set()


class Daemon(subprocess.Popen[Any]):
    """A process that must run until the test ends it or waits for it. Else every `wait` fails."""

    def __init__(self, *arguments: Any, **options: Any) -> None:
        super().__init__(*arguments, **options)
        _watched.add(self)

    def send_signal(self, sig: int) -> None:
        if sig in (signal.SIGINT, signal.SIGTERM, signal.SIGKILL):
            _watched.discard(self)
        super().send_signal(sig)

    def wait(self, timeout: float | None = HANG_LIMIT) -> int:
        _watched.discard(self)
        return super().wait(timeout)


def wait(observe: Callable[[], T], expected: object = ANY_TRUE_VALUE, *, pause: float = 0.1) -> T:
    """Calls `observe` until it returns the expected value, and returns that."""
    end = time.monotonic() + HANG_LIMIT
    while True:
        found = observe()
        if found if expected is ANY_TRUE_VALUE else found == expected:
            return found
        wanted = "a true value" if expected is ANY_TRUE_VALUE else f"{expected!r:.700}"
        seen = f"last saw {found!r:.700}, expected {wanted}"
        for it in _watched.copy():
            # Another thread may have ended it since the copy.
            if it.poll() is not None and it in _watched:
                raise AssertionError(f"{it.args!r} exited with status {it.returncode}; {seen}")
        if time.monotonic() > end:
            raise AssertionError(f"waited for {HANG_LIMIT:.0f} s; {seen}")
        time.sleep(pause)


async def wait_async(
    observe: Callable[[], Coroutine[Any, Any, T]], expected: object = ANY_TRUE_VALUE
) -> T:
    """`wait` for a coroutine function, which runs in the caller's event loop."""
    loop = asyncio.get_running_loop()

    def result() -> T:
        return asyncio.run_coroutine_threadsafe(observe(), loop).result(HANG_LIMIT)

    return await asyncio.to_thread(wait, result, expected)
