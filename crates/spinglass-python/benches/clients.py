"""One process of compare.py: `clients.py SYSTEM ROLE ADDRESS COUNT`. It prints JSON lines."""

import asyncio
import json
import statistics
import sys
import time
from collections import Counter
from collections.abc import AsyncIterator
from typing import Any

import nats

import spinglass

PAYLOAD = bytes(100)
TIMEOUT = 30
IN_FLIGHT = 64


class Spinglass:
    async def connect(self, address: str) -> None:
        self.node = await spinglass.open(seeds=[address], group_key="group.key", timeout=TIMEOUT)
        self.topic = self.node.topic("bench")

    async def subscribe(self) -> AsyncIterator[object]:
        return await self.topic.subscribe()

    async def publish(self, count: int) -> None:
        for _ in range(count):
            await self.topic.publish(PAYLOAD)
        await self.topic.flush()

    async def serve(self, answer: bytes) -> None:
        worker = await self.topic.serve()
        report("ready")
        async for job in worker:
            await job.reply(answer)

    async def request(self) -> bytes:
        return (await self.topic.request(PAYLOAD, timeout=TIMEOUT)).payload


class Nats:
    async def connect(self, address: str) -> None:
        self.client = await nats.connect(f"nats://{address}:4222")

    async def subscribe(self, queue: str = "") -> AsyncIterator[Any]:
        subscription = await self.client.subscribe("bench", queue=queue)
        await self.client.flush()
        return subscription.messages

    async def publish(self, count: int) -> None:
        for _ in range(count):
            await self.client.publish("bench", PAYLOAD)
        await self.client.flush()

    async def serve(self, answer: bytes) -> None:
        messages = await self.subscribe("workers")
        report("ready")
        async for message in messages:
            await message.respond(answer)

    async def request(self) -> bytes:
        return (await self.client.request("bench", PAYLOAD, timeout=TIMEOUT)).data


Client = Spinglass | Nats


def report(result: object) -> None:
    print(json.dumps(result), flush=True)


async def receive(client: Client, count: int) -> None:
    """Report the rate from the first message to the last. A lost message fails the run."""
    messages = await client.subscribe()
    report("ready")
    await anext(messages)
    start, received = time.perf_counter(), 1
    async with asyncio.timeout(TIMEOUT):
        async for _ in messages:
            received += 1
            if received == count:
                break
    report({"messages/s": (count - 1) / (time.perf_counter() - start)})


async def publish(client: Client, count: int) -> None:
    await client.publish(count)
    await asyncio.sleep(TIMEOUT)


async def serve(client: Client, number: int) -> None:
    await client.serve(b"%100d" % number)


async def latency(client: Client, count: int) -> None:
    """Start 1,000 requests a second, without waiting for earlier ones."""

    async def timed() -> None:
        sent = time.perf_counter()
        await client.request()
        times.append((time.perf_counter() - sent) * 1000)

    await client.request()
    times, start = [], time.perf_counter()
    async with asyncio.TaskGroup() as tasks:
        for number in range(count):
            await asyncio.sleep(start + number / 1000 - time.perf_counter())
            tasks.create_task(timed())
    percentiles = statistics.quantiles(times, n=100)
    report({"request p50, ms": percentiles[49], "request p99, ms": percentiles[98]})


async def balance(client: Client, count: int) -> None:
    """Report the number of requests that each worker has answered."""

    async def ask() -> None:
        for _ in remaining:
            answers.append(await client.request())

    answers, remaining = [], iter(range(count))
    await asyncio.gather(*(ask() for _ in range(IN_FLIGHT)))
    report(list(Counter(answers).values()))


async def main(system: str, role: str, address: str, count: str) -> None:
    client = {"spinglass": Spinglass, "nats": Nats}[system]()
    roles = {role.__name__: role for role in (receive, publish, serve, latency, balance)}
    async with asyncio.timeout(300):
        await client.connect(address)
        await roles[role](client, int(count))


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
