"""A web server that works on one request at a time, and tells how busy it is.

Usage: worker.py NAME MILLISECONDS. A request takes so long on average; it waits, and needs no
processor. /load is the share of the time since the last such question in which the server worked.
"""

import asyncio
import random
import sys
import time


class Worker:
    def __init__(self, name: str, seconds: float) -> None:
        self.name, self.seconds, self.dice = name, seconds, random.Random(name)
        self.free = self.asked = time.monotonic()
        self.taken = self.told = 0.0

    async def answer(self, head: bytes) -> str:
        now = time.monotonic()
        if head.startswith(b"GET /load"):
            done = self.taken - max(0.0, self.free - now)
            load = (done - self.told) / (now - self.asked)
            self.asked, self.told = now, done
            return f"{max(load, 0.0):.3f}"
        work = self.dice.expovariate(1 / self.seconds)
        self.free = max(self.free, now) + work
        self.taken += work
        await asyncio.sleep(self.free - now)
        return self.name

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            while True:
                body = await self.answer(await reader.readuntil(b"\r\n\r\n"))
                head = f"HTTP/1.1 200 OK\r\nContent-Length: {len(body)}\r\n\r\n"
                writer.write((head + body).encode())
        except (OSError, EOFError):
            writer.close()


async def main() -> None:
    worker = Worker(sys.argv[1], float(sys.argv[2]) / 1000)
    await (await asyncio.start_server(worker.serve, "0.0.0.0", 8080)).serve_forever()


asyncio.run(main())
