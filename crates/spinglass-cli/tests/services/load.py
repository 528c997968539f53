"""Sends requests at a steady rate through a proxy, and counts failures and who answered.

Usage: load.py PORT REQUESTS_PER_SECOND SECONDS. Prints an empty line at the start, then the totals. A
request that fails is not sent again.
"""

import asyncio
import json
import sys
import time
from collections import Counter

CONNECTIONS = 50


class Client:
    def __init__(self, port: int) -> None:
        self.port = port
        self.answers: Counter[str] = Counter()
        self.failures: Counter[str] = Counter()
        self.last: dict[str, float] = {}
        self.times: list[float] = []

    async def ask(self, connection: list) -> str:
        """Sends one request. Returns the body, the name of the server that answered."""
        if not connection:
            connection[:] = await asyncio.open_connection("127.0.0.1", self.port)
        reader, writer = connection
        writer.write(b"GET / HTTP/1.1\r\nHost: web\r\n\r\n")
        head = await reader.readuntil(b"\r\n\r\n")
        status = head.split(b" ", 2)[1].decode()
        lengths = [line for line in head.lower().split(b"\r\n") if line.startswith(b"content-length")]
        body = await reader.readexactly(int(lengths[0].split(b":")[1]) if lengths else 0)
        if status != "200":
            raise ValueError(f"HTTP {status}")
        return body.decode().strip()

    async def work(self, first: float, step: float, until: float) -> None:
        connection: list = []
        due = first
        while due < until:
            await asyncio.sleep(max(0.0, due - time.monotonic()))
            due += step
            try:
                name = await asyncio.wait_for(self.ask(connection), 10)
                self.answers[name] += 1
                self.times.append(time.monotonic() - due + step)
                self.last[name] = time.time()
            except (TimeoutError, OSError, ValueError, EOFError) as error:
                self.failures[str(error) or type(error).__name__] += 1
                connection.clear()


async def main() -> None:
    port, rate, seconds = int(sys.argv[1]), float(sys.argv[2]), float(sys.argv[3])
    client, begun = Client(port), time.monotonic()
    step = CONNECTIONS / rate
    works = [
        client.work(begun + number / rate, step, begun + seconds) for number in range(CONNECTIONS)
    ]
    print(flush=True)
    await asyncio.gather(*works)
    report = {
        "answered": sum(client.answers.values()),
        "failed": sum(client.failures.values()),
        "failures": client.failures,
        "servers": client.answers,
        "last": client.last,
        "p99_s": sorted(client.times or [0.0])[len(client.times) * 99 // 100],
    }
    print(json.dumps(report))


asyncio.run(main())
