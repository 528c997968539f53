"""Checked by mypy, and never run: each module has its own result types."""

from typing import assert_type

import spinglass
import spinglass.sync


def blocking() -> None:
    with spinglass.sync.open() as node:
        assert_type(node, spinglass.sync.Node)
        assert_type(node.store.get("a"), spinglass.Entry | None)
        assert_type(node.store.watch().next(), spinglass.StoreEvent)
        for job in node.topic("a").serve():
            assert_type(job, spinglass.sync.Job)
        node.topic("a").publish(1)  # type: ignore[arg-type]


async def asynchronous() -> None:
    async with spinglass.open() as node:
        assert_type(node, spinglass.Node)
        assert_type(await node.topic("a").request(), spinglass.Reply)
        async for message in await node.topic("a").subscribe():
            assert_type(message, spinglass.Message)
        node.topic("a").publish()  # type: ignore[unused-coroutine]
    await spinglass.open(seed="a")  # type: ignore[call-arg]
