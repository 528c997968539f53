"""Publish/subscribe and request/reply on a topic."""

from __future__ import annotations

import re
import warnings
from typing import Any, Literal

from . import _native
from ._errors import InvalidArgument
from ._handle import Context, Handle, M, opener, operation
from ._payload import Data, Values, content
from ._records import JobCounts, Receipt, Replies, Reply, Responder
from ._subscription import JournalSubscription, Subscription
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
        ack: Literal["disk", "quorum"] | None = None,
        id: str | None = None,
        timeout: float | None = None,
    ) -> Receipt | None:
        """Queue a message of up to 16 MiB for all subscribers.

        Waits while the send queue is full. After a timeout or a cancellation, nothing is sent,
        unless the call was already waiting for its `ack`.

        Args:
            for_all: Also reach all subscribers that take only a share.
            ack: Wait until the message is synced: to this node's disk, or at a quorum of the
                level's journal, which is created if there is none. The latter returns a `Receipt`.
            id: With `ack="quorum"`, let the journal leave out a repeat of this id.
        """
        message = content(payload, json, headers)
        if ack == "quorum" and not for_all:
            return Receipt(*await self._wait(self._native.publish_to_quorum(message, id), timeout))
        if ack not in (None, "disk") or id is not None:
            raise InvalidArgument(
                'ack is "disk" or "quorum". The latter allows an id, and excludes for_all'
            )
        publish = self._native.publish if ack is None else self._native.publish_to_disk
        await self._wait(publish(message, for_all), timeout)
        return None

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
        durable: str | None = None,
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
            durable: Read the level's journal under this name, as `read_journal` does.
        """
        if durable is not None:
            if where is not None or share != 1.0 or replay or not own or max_age is not None:
                raise InvalidArgument("durable goes with no other option than since")
            return await self._read_journal(durable, None, since, auto_ack=True)
        native = self._native.subscribe(where, share, replay, own, since, max_age)
        return Subscription(self._context, native)

    @opener
    async def read_journal(
        self,
        *,
        durable: str | None = None,
        offset: int | None = None,
        since: float | None = None,
        auto_ack: bool = True,
    ) -> JournalSubscription[M]:
        """Read the level's journal, from its oldest message on. This waits for a quorum.

        Args:
            durable: A name under which any node continues after the last acknowledgement. It
                creates the journal if there is none. `offset` and `since` apply only to a new name.
            offset: Begin at this offset.
            since: Begin with the messages of this many last seconds.
            auto_ack: Let each read acknowledge the element before it. Otherwise call `ack`.
        """
        return await self._read_journal(durable, offset, since, auto_ack=auto_ack)

    async def _read_journal(
        self, durable: str | None, offset: int | None, since: float | None, *, auto_ack: bool
    ) -> JournalSubscription[M]:
        if offset is not None and (offset < 0 or since is not None):
            raise InvalidArgument("give either an offset of 0 or more, or since")
        native = await self._wait(self._native.read_journal(durable, offset, since))
        return JournalSubscription(self._context, native, auto_ack=auto_ack)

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
        call = self._native.worker(None, max(capacity, 0), None, 0, None, False)
        return Worker(self._context, await self._wait(call))

    @opener
    async def subscribe_queue(
        self,
        group: str,
        *,
        capacity: int = 256,
        repeats: int | None = None,
        retries: int = 0,
        deadline: float | None = None,
        durable: bool = False,
    ) -> Worker[M]:
        """Join a queue group, of which one worker gets each published message.

        If a worker is lost with a job that it has begun, another gets it, up to `repeats` times:
        by default 0, and 5 in a `durable` group, whose jobs lie in the topic's journal. A job that
        fails, or takes more than `deadline` seconds, is tried again up to `retries` times, with
        growing delays. After that it goes to the group's failed list.
        """
        if min(repeats or 0, retries) < 0:
            raise InvalidArgument("cannot repeat or retry a job fewer than 0 times")
        call = self._native.worker(group, max(capacity, 0), repeats, retries, deadline, durable)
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
