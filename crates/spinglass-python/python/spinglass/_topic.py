"""Publish/subscribe and request/reply on a topic."""

from __future__ import annotations

import re
import warnings
from typing import Any

from . import _native
from ._errors import InvalidArgument
from ._handle import Context, Handle, M, opener, operation
from ._payload import Data, Values, content
from ._records import JobCounts, Replies, Reply, Responder
from ._subscription import Subscription
from ._worker import Worker


class Topic(Handle[M]):
    """A topic, or a pattern of topics. Nothing can be sent to a pattern."""

    def __init__(self, context: Context[M], native: _native.Topic, name: str) -> None:
        super().__init__(context)
        self._native = native
        self.name = name

    def __repr__(self) -> str:
        return f"<spinglass.Topic {self.name!r}>"

    @operation
    async def publish(
        self,
        payload: Data | None = None,
        *,
        json: Any = ...,
        headers: Values | None = None,
        for_all: bool = False,
        timeout: float | None = None,
    ) -> None:
        """Queue a message of up to 16 MiB for all subscribers.

        Waits while the send queue is full. After a timeout or a cancellation, nothing is sent.
        With `for_all`, it also reaches all subscribers that take only a share.
        """
        await self._wait(self._native.publish(content(payload, json, headers), for_all), timeout)

    @operation
    async def flush(self, *, timeout: float | None = None) -> None:
        """Wait until the node's queued messages have been sent, also to queue groups."""
        await self._wait(self._native.flush(), timeout)

    @operation
    async def wait_for_jobs(self, *, timeout: float | None = None) -> JobCounts:
        """Wait until this node's messages on the topic are done, failed or lost in queue groups."""
        return JobCounts(*await self._wait(self._native.wait_for_jobs(), timeout))

    @operation
    async def has_subscribers(self) -> bool:
        """Return whether another node is known to subscribe."""
        return await self._wait(self._native.has_subscribers())

    def set_lossy(self, lossy: bool = True) -> None:
        """Give subscribers gaps where this node would have to wait for them or for its disk."""
        self._native.set_lossy(lossy)

    def keep(self, last: int) -> None:
        """From now on, retain this node's last messages for `subscribe(replay=True)`."""
        if last < 0:
            raise InvalidArgument(f"cannot keep {last} messages: use 0 or more")
        self._native.keep(last)

    @opener
    async def subscribe(
        self,
        *,
        where: str | None = None,
        share: float = 1.0,
        replay: bool = False,
        own: bool = True,
        since: float | None = None,
        max_age: float | None = None,
    ) -> Subscription[M]:
        """Subscribe to the messages published from now on.

        Args:
            where: An SQL condition on the headers, such as `price > 10`.
            share: The fraction of each sender's packets to receive, from 0 to 1.
            replay: Begin with the messages that are retained, or still held for repair.
            own: Include this node's own messages.
            since: Begin with the messages of this many last seconds, as far as the histories of
                running senders hold them.
            max_age: Report a loss in place of messages that an outage has delayed by more seconds.
        """
        native = self._native.subscribe(where, share, replay, own, since, max_age)
        return Subscription(self._context, native)

    @operation
    async def request(
        self,
        payload: Data | None = None,
        *,
        json: Any = ...,
        headers: Values | None = None,
        timeout: float | None = None,
        retry: bool = False,
    ) -> Reply:
        """Ask one of the workers that serve this topic.

        The default `timeout` is 2 s and five round trips of the longest path, up to 10 s.
        With `retry`, another worker gets the request if one stops after accepting it.
        Raises `NoResponders`, `Busy`, `Timeout`, `WorkerLost` or `RequestFailed`.
        """
        call = self._native.request(content(payload, json, headers), timeout, retry)
        return _reply(await self._wait(call))

    @operation
    async def request_all(
        self,
        payload: Data | None = None,
        *,
        json: Any = ...,
        headers: Values | None = None,
        timeout: float | None = None,
    ) -> Replies:
        """Ask every node that serves this topic, and wait until all have answered or timed out."""
        call = self._native.request_all(content(payload, json, headers), timeout)
        replies, failures, asked_all = await self._wait(call)
        missing = [(Responder(*worker), error) for worker, error in failures]
        return Replies(map(_reply, replies), missing, asked_all and not missing)

    @opener
    async def serve(self, *, capacity: int = 256) -> Worker[M]:
        """Answer requests. The worker holds up to `capacity` jobs, running or queued."""
        return await self._worker(None, capacity, 0)

    @opener
    async def subscribe_queue(
        self, group: str, *, capacity: int = 256, repeats: int = 0
    ) -> Worker[M]:
        """Join a queue group, of which one worker gets each published message.

        If a worker is lost with a job that it has begun, another gets it, up to `repeats` times.
        """
        if repeats < 0:
            raise InvalidArgument(f"cannot repeat a job {repeats} times: use 0 or more")
        return await self._worker(group, capacity, repeats)

    async def _worker(self, group: str | None, capacity: int, repeats: int) -> Worker[M]:
        call = self._native.worker(group, max(capacity, 0), repeats)
        return Worker(self._context, await self._wait(call))


def warn_if_nats_subject(name: str) -> None:
    """Warn the caller's caller about `*` and `>`, which are valid in a topic but no wildcards."""
    if "*" not in name and ">" not in name:
        return
    levels = re.split(r"[./]", name)
    translated = [{"*": "+", ">": "#"}.get(level, level) for level in levels]
    if translated != levels:
        warnings.warn(
            f"{name!r} is a literal topic. Levels are separated by /, and the wildcards are + "
            f"(one level) and # (all remaining levels), as in {'/'.join(translated)!r}",
            stacklevel=3,
        )


def _reply(raw: _native._Reply) -> Reply:
    payload, headers, worker = raw
    return Reply(payload, headers, Responder(*worker))
