"""Answers price requests until Ctrl-C, with asyncio: `python shop.py GROUP_KEY_FILE SEED`."""

import asyncio
import sys
from contextlib import suppress

import spinglass


async def print_orders(orders: spinglass.Subscription) -> None:
    async for order in orders:
        print("order:", order.json())


async def main(group_key: str, seed: str) -> None:
    async with (
        spinglass.open(group_key=group_key, seeds=[seed]) as node,
        node.topic("orders").subscribe() as orders,
        node.topic("price").serve() as requests,
        asyncio.TaskGroup() as tasks,
    ):
        await node.store.set("currency", "EUR")
        tasks.create_task(print_orders(orders))
        print("open at", node.address)
        async for request in requests:
            if request.payload == b"tea":
                await request.reply(json=4)
            else:
                await request.fail("only tea is sold here")


with suppress(KeyboardInterrupt):
    asyncio.run(main(*sys.argv[1:]))
