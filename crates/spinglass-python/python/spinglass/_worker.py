"""Workers for requests and queue groups."""

from __future__ import annotations

from contextlib import suppress
from typing import Any

from . import _native
from ._errors import Closed
from ._handle import Context, M, Resource, operation
from ._payload import Data, Decodable, Values, content
from ._stream import Stream


class Job(Resource[M], Decodable):
    """A request, or a message for a queue group. It occupies its worker until it ends.

    A `with` block ends a job that is still open: with an empty reply, or with a failure after an
    exception. After Ctrl-C, exit or cancellation, the job is given up as if the worker had died.

    `id` is the same in all of the `sender`'s attempts. If `again`, another attempt may have run.
    """

    def __init__(self, context: Context[M], native: _native.Job, fields: _native._Job) -> None:
        super().__init__(context)
        self._native = native
        self.payload, self.headers, self.topic, self.sender, self.id, self.again = fields

    def __repr__(self) -> str:
        return f"<spinglass.Job {self.id} on {self.topic!r}>"

    @operation
    async def reply(
        self, payload: Data | None = None, *, json: Any = ..., headers: Values | None = None
    ) -> None:
        """End the job with an answer."""
        self._native.reply(content(payload, json, headers))

    @operation
    async def fail(self, reason: str) -> None:
        """End the job with a failure: `RequestFailed` for a requester, or a group's failed list."""
        self._native.fail(reason)

    async def _close(self, pending_error: object = None) -> None:
        with suppress(Closed):
            if pending_error is None:
                self._native.reply((b"", {}))
            elif isinstance(pending_error, Exception):
                self._native.fail(repr(pending_error))
            else:
                self._native.abandon()


class Worker(Stream[M, Job[M]]):
    """A source of jobs. Closing returns unread ones to their senders, if those still run.

    Call `drain` first to finish them here.
    """

    def __init__(self, context: Context[M], native: _native.Worker) -> None:
        super().__init__(context)
        self._native = native
        self._is_draining = False

    def drain(self) -> None:
        """Accept no further jobs. Iteration ends after those that are queued."""
        self._is_draining = True
        self._native.drain()

    def _has_ended(self) -> bool:
        return self._is_draining or super()._has_ended()

    async def _read(self, timeout: float | None) -> Job[M]:
        return Job(self._context, *await self._wait(self._native.next(), timeout))

    async def _release(self) -> None:
        self._native.close()
