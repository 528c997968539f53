"""Measures a durable queue group beside a work queue of NATS JetStream, each on three servers.

    python3 tests/benchmarks/jobs.py target/release/spinglass FOLDER

The servers and the publisher are those of `journal.py`. Eight workers are spread over the servers.
Each holds up to 256 jobs, and acknowledges each as it arrives, without decoding it.
"""

import json
import re
import selectors
import shutil
import socket
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path
from typing import Protocol

from journal import ADDRESSES, KB, JetStream, NatsClient, Publisher, Spinglass, network, publish

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "testbed"))
from fixtures import Agent, run
from waiting import HANG_LIMIT

JOBS = 200_000
WORKERS = 8
CAPACITY = 256
ACK_SUBJECT = re.compile(rb"\$JS\.ACK\.\S+")


class Worker(Protocol):
    socket: socket.socket

    def work(self) -> int:
        """Acknowledges the jobs that have arrived, and returns their number."""


class DurableWorker:
    def __init__(self, agent: Agent, level: str) -> None:
        self.socket = socket.socket(socket.AF_UNIX)
        self.socket.settimeout(HANG_LIMIT)
        self.socket.connect(str(agent.socket))
        offer = {"request": "serve", "topic": level, "queue": "workers", "is_durable": True}
        self.socket.sendall(json.dumps(offer | {"concurrency": CAPACITY}).encode() + b"\n")
        assert b"begun" in self.socket.recv(KB)
        self.done = 0

    def work(self) -> int:
        data = self.socket.recv(1 << 20)
        assert data, "the agent has closed the connection"
        count = data.count(b"\n")
        report = b'{"ended":{"ticket":%d,"outcome":{"reply":""}}}\n'
        self.socket.sendall(b"".join(report % it for it in range(self.done, self.done + count)))
        self.done += count
        return count


class PullWorker:
    def __init__(self, client: NatsClient, name: str) -> None:
        self.client, self.socket, self.name, self.rest = client, client.socket, name, b""
        self.socket.sendall(self.pull(CAPACITY))

    def pull(self, count: int) -> bytes:
        return self.client.encode(f"$JS.API.CONSUMER.MSG.NEXT.{self.name}.w", b"%d" % count)

    def work(self) -> int:
        data = self.socket.recv(1 << 20)
        assert data, "the server has closed the connection"
        lines, _, self.rest = (self.rest + data).rpartition(b"\n")
        subjects = ACK_SUBJECT.findall(lines)
        answer = b"".join(b"PUB %s 0\r\n\r\n" % subject for subject in subjects)
        if subjects:
            answer += self.pull(len(subjects))
        if b"PING\r" in lines:
            answer += b"PONG\r\n"
        self.socket.sendall(answer)
        return len(subjects)


def rate(publisher: Publisher, workers: list[Worker]) -> float:
    """Returns the jobs per second, from the first publication to the last acknowledgement."""
    with ThreadPoolExecutor(1) as pool, selectors.DefaultSelector() as selector:
        for worker in workers:
            selector.register(worker.socket, selectors.EVENT_READ, worker)
        began, done = time.monotonic(), 0
        publishing = pool.submit(publish, publisher, 1000, lambda count, _: count >= JOBS)
        while done < JOBS:
            ready = selector.select(HANG_LIMIT)
            assert ready, f"only {done} jobs have arrived"
            for key, _ in ready:
                done += key.data.work()
        seconds = time.monotonic() - began
        publishing.result()
    return done / seconds


def ours(system: Spinglass) -> float:
    publisher = system.publisher("jobs", KB)
    workers: list[Worker] = []
    for number in range(WORKERS):
        workers.append(DurableWorker(system.agents[number % len(system.agents)], "jobs"))
    return rate(publisher, workers)


def theirs(system: JetStream) -> float:
    publisher = system.publisher("jobs", KB)
    config = {"durable_name": "w", "ack_policy": "explicit", "max_ack_pending": WORKERS * CAPACITY}
    consumer = system.api(
        "CONSUMER.DURABLE.CREATE.jobs.w", {"stream_name": "jobs", "config": config}
    )
    assert "error" not in consumer, consumer
    workers: list[Worker] = []
    for number in range(WORKERS):
        address = ADDRESSES[number % len(ADDRESSES)]
        workers.append(PullWorker(NatsClient(system.machine, address), "jobs"))
    return rate(publisher, workers)


def main() -> None:
    program, folder = Path(sys.argv[1]).resolve(), Path(sys.argv[2]).resolve() / "jobs-benchmark"
    folder.mkdir()
    rates = {}
    try:
        with ExitStack() as stack:
            rates["spinglass"] = ours(Spinglass(program, folder, network(stack)))
        with ExitStack() as stack:
            rates["jetstream"] = theirs(JetStream(folder, network(stack), "workqueue"))
    finally:
        shutil.rmtree(folder)
    print(json.dumps(rates | {"version": run("nats-server --version").strip()}, indent=2))


if __name__ == "__main__":
    main()
