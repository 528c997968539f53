"""Cuts a subscriber's link while a publisher sends, between two agents and through NATS.

The switch between the two machines drops all frames, so neither sees its link go down. The NATS
server runs at the publisher. All cases run at once, on separate networks. Needs root. Prints JSON.
"""

import argparse
import json
import subprocess
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from threading import Thread
from typing import NamedTuple

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "testbed"))
from fixtures import Agent, Namespace, connect, isolate

from wide_area import ADDRESSES, HOSTS, MESSAGE_BYTES, begin_step, start_members

OUTAGE_SECONDS = [10, 60]
RATE = 100
# The publisher goes on long enough for TCP's retransmission timer to expire after the outage.
CUT_AT_SECONDS, PUBLISH_SECONDS, DRAIN_SECONDS = 5, 150, 10
COUNT = RATE * PUBLISH_SECONDS
START_SECONDS, POLL_SECONDS = 30, 0.1


class Progress(NamedTuple):
    """The subscriber's distinct messages, one above its highest number, and its notices of loss."""

    messages: int
    next: int
    gaps: int


# Starts to publish on the first machine. Returns a function that reads the second one's progress.
Start = Callable[[list[Namespace]], Callable[[], Progress]]


@dataclass
class Subscriber:
    """Counts the output of `spinglass recv`: numbered messages, and notices of gaps."""

    process: subprocess.Popen[str]
    progress: Progress | None = None

    def read(self) -> None:
        assert self.process.stdout
        numbers: set[int] = set()
        end = gaps = 0
        for line in self.process.stdout:
            if "gap: " in line:
                gaps += 1
            elif line.strip().isdigit():
                numbers.add(int(line))
                end = max(end, int(line) + 1)
            elif line != "probe\n":
                continue
            self.progress = Progress(len(numbers), end, gaps)


def start_agents(machines: list[Namespace]) -> Callable[[], Progress]:
    """Pipes numbered lines from `spinglass send` to `spinglass recv`, with default settings."""
    agents = []
    for machine, address in zip(machines, ADDRESSES, strict=True):
        name = machine.name
        options = f"--group-key group.key --name {name} --bind {address} --seeds {ADDRESSES[0]}"
        options += " --log-level error"
        agents.append(Agent(machine, "./spinglass", f"{name}.sock", options.split()))
    pipe = subprocess.PIPE
    lines = machines[0].spawn(agents[0].command("send t"), stdin=pipe, text=True).stdin
    recv = agents[1].command("recv t")
    subscriber = Subscriber(
        machines[1].spawn(recv, stdout=pipe, stderr=subprocess.STDOUT, text=True)
    )
    Thread(target=subscriber.read, daemon=True).start()
    deadline = time.monotonic() + START_SECONDS
    while subscriber.progress is None:
        if time.monotonic() > deadline:
            raise SystemExit("no message passes between the agents")
        print("probe", file=lines, flush=True)
        time.sleep(POLL_SECONDS)

    def publish() -> None:
        began = time.monotonic()
        for number in range(COUNT):
            time.sleep(max(0, began + number / RATE - time.monotonic()))
            print(f"{number:0{MESSAGE_BYTES}}", file=lines, flush=True)

    Thread(target=publish, daemon=True).start()
    return lambda: subscriber.progress or Progress(0, 0, 0)


def start_nats(program: Path, machines: list[Namespace]) -> Callable[[], Progress]:
    sender, receiver = start_members(machines, [program])
    begin_step(1, sender, receiver)
    sender.send({"Emit": {"count": COUNT, "bytes": MESSAGE_BYTES, "rate": RATE, "tick_us": 0}})

    def progress() -> Progress:
        tally = receiver.tally()
        return Progress(*(tally.get(field, 0) for field in Progress._fields))

    return progress


def measure(start: Start, outage: int) -> dict[str, float | None]:
    """The subscriber has caught up when it is less than a second behind the publisher."""
    with Namespace() as switch, Namespace() as near, Namespace() as far:
        switch.add_switch("br0")
        connect(switch.port("near", "br0"), near.interface("eth0", HOSTS[0]))
        connect(switch.port("far", "br0"), far.interface("eth0", HOSTS[1]))
        progress = start([near, far])
        began = time.monotonic()
        time.sleep(CUT_AT_SECONDS)
        if not progress().messages:
            raise SystemExit("no message has arrived before the outage")
        switch.ip("link set dev far nomaster")
        time.sleep(outage)
        switch.ip("link set dev far master br0")
        restored, catch_up = time.monotonic(), None
        deadline = began + PUBLISH_SECONDS + DRAIN_SECONDS
        while (found := progress()).messages < COUNT and time.monotonic() < deadline:
            published = min(COUNT, RATE * (time.monotonic() - began))
            if catch_up is None and found.next > published - RATE:
                catch_up = time.monotonic() - restored
            time.sleep(POLL_SECONDS)
        return {
            "delivered_share": found.messages / COUNT,
            "lost": COUNT - found.messages,
            "gaps": found.gaps,
            "catch_up_seconds": catch_up,
        }


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", help="the program `spinglass`")
    parser.add_argument("nats", type=Path, help="the program of opponents/nats")
    options = parser.parse_args()
    systems: dict[str, Start] = {
        "Spinglass": start_agents,
        "NATS": partial(start_nats, options.nats.resolve()),
    }
    isolate("/run/outage", options.program)
    with ThreadPoolExecutor(len(systems) * len(OUTAGE_SECONDS)) as pool:
        cases = {
            outage: {name: pool.submit(measure, start, outage) for name, start in systems.items()}
            for outage in OUTAGE_SECONDS
        }
    report = [
        {"outage_seconds": outage} | {name: it.result() for name, it in results.items()}
        for outage, results in cases.items()
    ]
    print(json.dumps(report))


if __name__ == "__main__":
    main()
