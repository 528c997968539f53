"""Ends while two nodes exchange requests, and messages as fast as they can.

Arguments: return|exception|interrupt sync|asyncio close|abandon
"""

import asyncio
import random
import sys
import threading
import time
from contextlib import AsyncExitStack, ExitStack

import spinglass
import spinglass.sync

# The longest timeout of a request. The test limits this whole process.
NO_LIMIT = 24 * 3600

ending, mode, cleanup = sys.argv[1:]
busy_after = random.randrange(100, 2000)

# This node and its daemon threads are always left running.
peer = spinglass.sync.open(seeds=[], region="/")
options = {"seeds": [peer.address], "region": "/", "timeout": NO_LIMIT}


def flood() -> None:
    topic = peer.topic("down")
    with peer.topic("up").subscribe() as echoes:
        # Each echo causes two messages, so the traffic grows to the limit, and ends with the node.
        for _ in echoes:
            topic.publish(bytes(100))
            topic.publish(bytes(100))


def answer(worker: spinglass.sync.Worker) -> None:
    for job in worker:
        job.reply(job.payload)


def is_done(received: int) -> bool:
    if received != busy_after:
        return False
    print("busy")
    if ending == "exception":
        raise RuntimeError("on purpose")
    return ending == "return"


def blocking() -> None:
    with ExitStack() as stack:
        node = spinglass.sync.open(**options)
        if cleanup == "close":
            stack.enter_context(node)
        messages, topic = node.topic("down").subscribe(), node.topic("up")
        threading.Thread(target=prime, daemon=True).start()
        for received, message in enumerate(messages):
            topic.publish(message.payload)
            if received % 50 == 0:
                topic.request(message.payload, timeout=NO_LIMIT)
            if is_done(received):
                return


async def asynchronous() -> None:
    async with AsyncExitStack() as stack:
        node = await spinglass.open(**options)
        if cleanup == "close":
            await stack.enter_async_context(node)
        messages, topic = await node.topic("down").subscribe(), node.topic("up")
        threading.Thread(target=prime, daemon=True).start()
        received = 0
        async for message in messages:
            await topic.publish(message.payload)
            if received % 50 == 0:
                await topic.request(message.payload, timeout=NO_LIMIT)
            if is_done(received := received + 1):
                return


def prime() -> None:
    while True:
        peer.topic("down").publish(bytes(100))
        time.sleep(0.01)


threading.Thread(target=flood, daemon=True).start()
threading.Thread(target=answer, args=[peer.topic("up").serve()], daemon=True).start()
if mode == "sync":
    blocking()
else:
    asyncio.run(asynchronous())
