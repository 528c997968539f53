"""A Python program that uses Spinglass's package or nats-py.

program.py KEY SYSTEM serve
program.py KEY SYSTEM WORK SIZE...    prints a rate for each size
"""

import asyncio
import json
import sys
import time
from collections.abc import Awaitable, Callable
from typing import Any

import nats
import spinglass

SECONDS = 2
TASKS = 16
# A run of messages has at most this many, and at most this many bytes.
MESSAGES, BYTES = 100_000, 40_000_000
FIRST_MESSAGES = 10_000

Step = Callable[[], Awaitable[object]]


async def repeat(step: Step, tasks: int = TASKS) -> float:
    began = time.monotonic()

    async def loop() -> int:
        count = 0
        while time.monotonic() - began < SECONDS:
            await step()
            count += 1
        return count

    return sum(await asyncio.gather(*(loop() for _ in range(tasks)))) / (time.monotonic() - began)


class Client:
    """The work that both systems can do. The server counts the messages that it gets."""

    count = 0

    async def ask(self, topic: str, body: bytes) -> bytes:
        raise NotImplementedError

    def publisher(self, topic: str) -> Callable[[bytes], Awaitable[object]]:
        raise NotImplementedError

    async def deliver(self, topic: str, size: int, count: int) -> float:
        publish, body = self.publisher(topic), b"x" * size
        target, began = int(await self.ask("count", b"")) + count, time.monotonic()
        for _ in range(count):
            await publish(body)
        async with asyncio.timeout(60):
            while int(await self.ask("count", b"")) < target:
                await asyncio.sleep(0.005)
        return count / (time.monotonic() - began)

    async def first(self, size: int) -> float:
        return await self.deliver("feed", size, FIRST_MESSAGES)

    async def topics(self, size: int) -> float:
        return await self.deliver("feed", size, min(MESSAGES, BYTES // size))

    async def jobs(self, size: int) -> float:
        return await self.deliver("work", size, min(MESSAGES, BYTES // size))

    async def requests(self, size: int) -> float:
        body = b"x" * size
        return await repeat(lambda: self.ask("echo", body))


class Spinglass(Client):
    def __init__(self, node: Any) -> None:
        self.node = node
        self.asked = {name: node.topic(name) for name in ["echo", "count"]}

    async def ask(self, topic: str, body: bytes) -> bytes:
        return bytes((await self.asked[topic].request(body, timeout=20)).payload)

    def publisher(self, topic: str) -> Callable[[bytes], Awaitable[object]]:
        publish: Callable[[bytes], Awaitable[object]] = self.node.topic(topic).publish
        return publish

    async def serve(self) -> None:
        async def each(source: Any, handle: Callable[[Any], Awaitable[object]]) -> None:
            async with source as opened:
                async for item in opened:
                    await handle(item)

        async def take(_: Any) -> None:
            self.count += 1

        async def work(job: Any) -> None:
            async with job:
                self.count += 1

        await asyncio.gather(
            each(self.node.topic("feed").subscribe(), take),
            each(self.node.topic("work").subscribe_queue("workers"), work),
            each(self.asked["echo"].serve(), lambda job: job.reply(job.payload)),
            each(self.asked["count"].serve(), lambda job: job.reply(str(self.count))),
        )

    async def journal(self, size: int) -> float:
        topic, body = self.node.topic("ledger"), b"x" * size
        await topic.publish(body, ack="quorum")
        return await repeat(lambda: topic.publish(body, ack="quorum"))

    async def writes(self, size: int) -> float:
        body = b"x" * size
        await self.node.store.set("key", body)
        return await repeat(lambda: self.node.store.set("key", body))

    async def reads(self, size: int) -> float:
        await self.node.store.set("key", b"x" * size)
        return await repeat(lambda: self.node.store.get("key"))

    async def locks(self, tasks: int) -> float:
        async def take() -> None:
            async with self.node.store.lock("lock"):
                pass

        return await repeat(take, tasks)

    async def items(self, count: int) -> float:
        began = time.monotonic()
        for number in range(count):
            await self.node.items.put(f"put{count}", str(number), fields={"speed": 1}, ttl=30)
        return count / (time.monotonic() - began)


class Nats(Client):
    def __init__(self, connection: Any) -> None:
        self.connection, self.streams = connection, connection.jetstream()

    async def ask(self, topic: str, body: bytes) -> bytes:
        return bytes((await self.connection.request(topic, body, timeout=20)).data)

    def publisher(self, topic: str) -> Callable[[bytes], Awaitable[object]]:
        return lambda body: self.connection.publish(topic, body)

    async def serve(self) -> None:
        async def take(_: Any) -> None:
            self.count += 1

        async def echo(message: Any) -> None:
            await message.respond(message.data)

        async def report(message: Any) -> None:
            await message.respond(b"%d" % self.count)

        await self.connection.subscribe("feed", cb=take)
        await self.connection.subscribe("work", "workers", cb=take)
        await self.connection.subscribe("echo", cb=echo)
        await self.connection.subscribe("count", cb=report)
        await asyncio.Event().wait()

    async def journal(self, size: int) -> float:
        body = b"x" * size
        await self.streams.add_stream(name="ledger", subjects=["ledger"], num_replicas=3)
        return await repeat(lambda: self.streams.publish("ledger", body))

    async def writes(self, size: int) -> float:
        bucket, body = await self.streams.create_key_value(bucket="keys", replicas=3), b"x" * size
        return await repeat(lambda: bucket.put("key", body))

    async def reads(self, size: int) -> float:
        bucket = await self.streams.create_key_value(bucket="keys", replicas=3)
        await bucket.put("key", b"x" * size)
        return await repeat(lambda: bucket.get("key"))


async def perform(client: Spinglass | Nats, work: str, sizes: list[str]) -> None:
    if work == "serve":
        return await client.serve()
    # The server's interest takes a moment to arrive.
    await asyncio.sleep(1)
    print(json.dumps([await getattr(client, work)(int(size)) for size in sizes]))


async def main() -> None:
    key, system, work, *sizes = sys.argv[1:]
    if system == "nats":
        connection = await nats.connect("nats://10.9.0.3")
        await perform(Nats(connection), work, sizes)
        await connection.close()
        return
    opening = spinglass.open(seeds=["10.9.0.1"], group_key=key, region="/site", store_role="client")
    async with opening as node:
        await perform(Spinglass(node), work, sizes)


if __name__ == "__main__":
    asyncio.run(main())
