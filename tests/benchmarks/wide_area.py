"""Sends messages over emulated wide-area links, between two agents and through NATS. Needs root.

The members are those of `spinglass lab opponents`: see docs/lab/add-a-system.md. Prints JSON.
"""

import argparse
import json
import secrets
import statistics
import subprocess
import sys
import tempfile
import time
from dataclasses import asdict
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "testbed"))
from fixtures import Namespace, Shape, Words, connect, isolate

# Each queue holds a round trip's worth of data.
LINKS = [
    Shape(rate=100_000_000, delay=0.01, queue=0.02),
    Shape(rate=20_000_000, delay=0.04, queue=0.08),
    Shape(rate=20_000_000, delay=0.04, queue=0.08, loss=0.02),
    Shape(rate=20_000_000, delay=0.3, queue=0.6),
]
HOSTS = ["192.0.2.1", "192.0.2.2"]
ADDRESSES = [f"{host}:7710" for host in HOSTS]
MESSAGE_BYTES = 1024
STEADY_RATE, STEADY_COUNT = 100, 400
EAGER_SECONDS, DRAIN_SECONDS = 8, 10


class Member:
    """A process that publishes or counts messages on command."""

    def __init__(self, machine: Namespace, command: Words, setup: dict[str, object]) -> None:
        pipe = subprocess.PIPE
        process = machine.spawn(command, stdin=pipe, stdout=pipe, text=True)
        assert process.stdin and process.stdout
        self.commands, self.reports = process.stdin, process.stdout
        self.send(setup)
        self.expect("Bound")

    def send(self, command: object) -> None:
        print(json.dumps(command), file=self.commands, flush=True)

    def expect(self, kind: str) -> Any:
        """Returns the next report of this kind."""
        for report in map(json.loads, self.reports):
            if kind in report:
                return report
            if "Trouble" in report:
                raise SystemExit(report["Trouble"])
        raise SystemExit(f"a member has ended before its report {kind}")

    def tally(self) -> Any:
        self.send("Tell")
        return self.expect("Tally")["Tally"]


def start_members(machines: list[Namespace], command: Words) -> list[Member]:
    """Starts a member with default settings on each machine, and waits until they are connected."""
    setup: dict[str, object] = {"group_key": list(secrets.token_bytes(32)), "regions": []}
    setup |= dict.fromkeys(["raw", "fixed_port", "keyless", "hostile"], False)
    setup |= dict.fromkeys(["drop_probability", "progress_ms", "table_round_ms"], 0)
    setup["state"] = tempfile.mkdtemp(dir=Path.cwd())
    members = []
    for index, machine in enumerate(machines):
        own = {"index": index, "bind": ADDRESSES[index], "seeds": ADDRESSES[:index]}
        members.append(Member(machine, command, setup | own))
    for member in members:
        member.send({"Await": {"members": len(members), "peers": ADDRESSES}})
    for member in members:
        member.expect("Ready")
    return members


def begin_step(number: int, sender: Member, receiver: Member) -> None:
    for member in receiver, sender:
        member.send({"Step": {"number": number, "begin_ns": time.monotonic_ns(), "bin_ns": 10**9}})


def milliseconds(bucket: int) -> float:
    """The middle of a bucket in a tally's histogram of ages."""
    shift = max(0, bucket // 64 - 1)
    return (bucket - 64 * shift + 0.5) * (1 << shift) / 1e6


def latency(sender: Member, receiver: Member) -> dict[str, float]:
    """Publishes at a steady, low rate."""
    begin_step(1, sender, receiver)
    load = {"count": STEADY_COUNT, "bytes": MESSAGE_BYTES, "rate": STEADY_RATE, "tick_us": 0}
    sender.send({"Emit": load})
    sender.expect("Published")
    deadline = time.monotonic() + DRAIN_SECONDS
    while (tally := receiver.tally())["messages"] < STEADY_COUNT and time.monotonic() < deadline:
        time.sleep(0.1)
    ages = [milliseconds(bucket) for bucket, count in tally["ages"] for _ in range(count)]
    return {
        "p50_ms": statistics.median(ages),
        "p99_ms": statistics.quantiles(ages, n=100)[-1],
        "steady_lost": STEADY_COUNT - tally["messages"],
    }


def throughput(sender: Member, receiver: Member) -> dict[str, float]:
    """Publishes at full speed, and counts the payload that arrives meanwhile."""
    begin_step(2, sender, receiver)
    sender.send({"Eager": {"bytes": MESSAGE_BYTES, "seconds": EAGER_SECONDS}})
    time.sleep(EAGER_SECONDS)
    tally = receiver.tally()
    bits = 8 * MESSAGE_BYTES * sum(tally["bins"][:EAGER_SECONDS])
    return {"bits_per_second": bits / EAGER_SECONDS, "eager_lost": tally["missing"]}


def measure(link: Shape, command: Words, sender: int) -> dict[str, float]:
    """Measures one system on a new link. `sender` is the index of the member that publishes."""
    with Namespace() as near, Namespace() as far:
        connect(near.interface("wan0", HOSTS[0]), far.interface("wan0", HOSTS[1]), link)
        members = start_members([near, far], command)
        ends = members[sender], members[1 - sender]
        return latency(*ends) | throughput(*ends)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", type=Path, help="the folder of spinglass and spinglass-lab")
    parser.add_argument("nats", type=Path, help="the program of opponents/nats")
    options = parser.parse_args()
    programs, nats = options.programs.resolve(), options.nats.resolve()
    isolate("/run/wide-area", str(programs / "spinglass"))
    agents = [programs / "spinglass-lab", "member", "--agent", programs / "spinglass"]
    report = [
        {
            "link": asdict(link),
            "Spinglass": measure(link, agents, sender=0),
            # The server is at member 0. Across the link, it would drop the subscriber as too slow.
            "NATS": measure(link, [nats], sender=1),
        }
        for link in LINKS
    ]
    print(json.dumps(report))


if __name__ == "__main__":
    main()
