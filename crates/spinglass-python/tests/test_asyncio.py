"""Cancellation, fairness and event loops."""

import asyncio

import pytest

import spinglass
from support import HANG_LIMIT, isolated


def test_cancelled_reads_lose_nothing() -> None:
    async def main() -> None:
        async with spinglass.open(**isolated()) as node, node.topic("t").subscribe() as messages:
            received, cancelled = [], 0
            for number in range(500):
                read = asyncio.ensure_future(anext(messages))
                await asyncio.sleep(0)
                await node.topic("t").publish(json=number)
                await asyncio.sleep(number % 3 / 1000)
                cancelled += read.cancel()
                await asyncio.wait([read])
                message = (
                    await messages.next(timeout=HANG_LIMIT) if read.cancelled() else await read
                )
                received.append(message.json())
            assert received == list(range(500))
            assert cancelled

    asyncio.run(main())


def test_a_backlog_does_not_starve_other_tasks() -> None:
    async def main() -> None:
        async with spinglass.open(**isolated()) as node, node.topic("t").subscribe() as messages:
            for step in node.topic("t").publish, messages.__anext__:
                other = asyncio.create_task(asyncio.sleep(0))
                for _ in range(1000):
                    await step()
                assert other.done()
                await node.topic("t").flush()

    asyncio.run(main())


def test_closing_the_node_ends_iteration_and_fails_calls() -> None:
    async def main() -> None:
        async with await asyncio.create_task(spinglass.open(**isolated())) as node:
            read = asyncio.ensure_future(anext(await node.topic("t").subscribe(), "end"))
            wait = asyncio.create_task(node.wait_for_members(2))
            await asyncio.sleep(0)
        assert await read == "end"
        with pytest.raises(spinglass.Closed):
            await wait

    asyncio.run(main())


def test_a_node_outlives_its_event_loop() -> None:
    node = asyncio.run(spinglass.open(**isolated()))
    assert isinstance(node, spinglass.Node)
    messages = asyncio.run(node.topic("t").subscribe())
    with pytest.raises(spinglass.Timeout):
        asyncio.run(messages.next(timeout=0.01))
    asyncio.run(node.topic("t").publish("later"))
    assert asyncio.run(messages.next(timeout=HANG_LIMIT)).text() == "later"
    with pytest.raises(TypeError, match="async for"):
        list(messages)
    asyncio.run(node.close())


def test_a_missing_async_is_explained() -> None:
    with pytest.raises(TypeError, match="async with"), spinglass.open(**isolated()):
        pass
