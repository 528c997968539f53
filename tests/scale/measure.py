"""Runs real agents with many topics, or with many short-lived senders. Needs root and iproute2.

    sudo python3 tests/scale/measure.py target/release/spinglass regions|topics|senders

regions   A message on each of 100,000 topics passes through representatives to a pattern in another
          region, while a client uses the store. Fails if one is lost, or a call of the store fails.
topics    A message on each of a million topics between two agents: the rate, memory and idle
          processor time. Then the rate of nats-server, if it is installed.
senders   Ten `send` commands a second without an agent, for ten minutes. Fails if one is lost.

All traffic is on a loopback interface with MTU 1,500. The last line is a report in JSON.
"""

import argparse
import json
import os
import secrets
import shutil
import socket
import statistics
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "testbed"))
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "benchmarks"))
from fixtures import Agent, Namespace, isolate, run
from usage import idle_percent, megabytes

PROGRAM = "./spinglass"
SEED = ["--group-key", "group.key", "--seeds", "127.0.0.1:7710"]
TOKEN = secrets.token_hex(16)
BATCH = 200
# Each message is its number in seven digits.
LINE_BYTES = 8

Report = dict[str, float]


def wait_for(what: str, condition: Callable[[], object], seconds: float = 60) -> None:
    """Polls until the condition holds."""
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            raise SystemExit(f"timed out waiting for {what}")
        time.sleep(0.02)


def start_agents(home: Namespace, regions: list[str]) -> list[Agent]:
    """Starts an agent in each of these regions, and waits until all know each other."""
    agents = []
    for index, region in enumerate(regions):
        options = [*SEED, "--name", f"a{index}", "--machine", f"m{index}", "--region", region]
        options += ["--bind", f"127.0.0.1:{7710 + 10 * index}", "--datagram", "1200"]
        options += ["--http", f"127.0.0.1:{8000 + index}", "--http-token", "token"]
        options += ["--no-sql", "--no-dns"]
        agents.append(Agent(home, PROGRAM, f"a{index}.sock", options, Path(f"a{index}.log")))
    for agent in agents:
        command = agent.command("table get nmembers --zone /")
        count = f"{len(regions)}\n".encode()
        wait_for("the fleet", lambda: output_of(command) == count)  # noqa: B023
    return agents


def output_of(command: list[str]) -> bytes:
    """The standard output of a command that may fail."""
    return subprocess.run(command, capture_output=True, check=False).stdout


def subscribe(home: Namespace, agent: Agent, topic: str) -> Path:
    """Starts a subscriber, and returns the file with its messages."""
    received = Path("received")
    with received.open("w") as output:
        home.spawn(agent.command(f"recv {topic}"), Path("recv.log"), stdout=output)
    time.sleep(8)
    return received


def check_received(received: Path, count: int) -> None:
    """Fails unless each number has arrived exactly once."""
    deadline = time.monotonic() + 60
    while received.stat().st_size < count * LINE_BYTES and time.monotonic() < deadline:
        time.sleep(0.01)
    numbers = sorted(map(int, received.read_text().split()))
    if numbers != list(range(count)):
        log = Path("recv.log").read_text()[:2000]
        raise SystemExit(f"{len(numbers)} messages for {len(set(numbers))} of {count}\n{log}")


def batches(count: int) -> Iterator[range]:
    """The numbers below `count`, a few at a time."""
    return (range(first, min(first + BATCH, count)) for first in range(0, count, BATCH))


def publish(index: int, count: int) -> list[float]:
    """Publishes on each topic at an agent, as fast as it accepts. Returns each batch's seconds."""
    headers = f"Host: 127.0.0.1\r\nAuthorization: Bearer {TOKEN}\r\nContent-Length: 7\r\n"
    post = "POST /v1/topics/dev%2F{0} HTTP/1.1\r\n" + headers + "\r\n{0:07}"
    seconds = []
    with socket.create_connection(("127.0.0.1", 8000 + index)) as connection:
        for batch in batches(count):
            began, answers = time.monotonic(), b""
            connection.sendall("".join(map(post.format, batch)).encode())
            while answers.count(b"\r\n\r\n") < len(batch):
                answers += connection.recv(1 << 16) or sys.exit("the agent closed the connection")
            if answers.count(b"HTTP/1.1 202 ") != len(batch):
                raise SystemExit(f"a message was refused: {answers[-300:]!r}")
            seconds.append(time.monotonic() - began)
    return seconds


def regions(home: Namespace, count: int = 100_000) -> Report:
    """Two regions of four agents, in which neither end is a representative."""
    agents = start_agents(home, ["/a"] * 4 + ["/b"] * 4)
    time.sleep(3)
    contacts = "".join(agents[0].run(f"table get contacts --zone {it}") for it in ("/a", "/b"))
    sender, subscriber = (it for it in range(8) if f":{7710 + 10 * it}" not in contacts)
    received = subscribe(home, agents[subscriber], "dev/#")
    calls: list[float] = []
    for agent in agents:
        wait_for("the store", lambda: output_of(agent.command("kv put k 0")))  # noqa: B023
    with ThreadPoolExecutor() as pool:
        began = time.monotonic()
        load = pool.submit(lambda: (publish(sender, count), check_received(received, count)))
        while not load.done():
            called = time.monotonic()
            agents[sender].run(f"kv put k {len(calls)}")
            if agents[subscriber].run("kv get k").strip() != str(len(calls)):
                raise SystemExit("the store has returned an old value")
            calls.append(time.monotonic() - called)
        load.result()
    seconds = time.monotonic() - began
    return {"topics": count, "seconds": seconds, "calls": len(calls), "slowest_call": max(calls)}


def nats_rate(home: Namespace, count: int) -> float:
    """New subjects per second, from one client of nats-server to another."""
    home.spawn(["nats-server", "-a", "127.0.0.1"], Path("nats.log"))
    wait_for("nats-server", lambda: "ready" in Path("nats.log").read_text())
    sender, receiver = (socket.create_connection(("127.0.0.1", 4222)) for _ in range(2))

    def call(client: socket.socket, commands: str, until: bytes = b"PONG\r\n") -> None:
        client.sendall(commands.encode())
        tail = b""
        while until not in tail:
            tail = tail[-20:] + (client.recv(1 << 16) or sys.exit("nats-server has closed"))

    for client, more in (sender, ""), (receiver, "SUB dev.> 1\r\n"):
        call(client, f'CONNECT {{"verbose":false}}\r\n{more}PING\r\n')
    last = f"\n{count - 1:07}\r".encode()
    reader = threading.Thread(target=call, args=(receiver, "", last))
    began = time.monotonic()
    reader.start()
    for batch in batches(count):
        call(sender, "".join(map("PUB dev.{0} 7\r\n{0:07}\r\n".format, batch)) + "PING\r\n")
    reader.join()
    return count / (time.monotonic() - began)


def topics(home: Namespace, count: int = 1_000_000) -> Report:
    """Two agents, one of which subscribes to all topics of the other."""
    agents = start_agents(home, ["/", "/"])
    received = subscribe(home, agents[1], "dev/#")
    pids = [agent.process.pid for agent in agents]
    before, began = idle_percent(pids), time.monotonic()
    seconds = publish(0, count)
    wait_for("the messages", lambda: received.stat().st_size >= count * LINE_BYTES)
    report = {"per_second": count / (time.monotonic() - began)}
    check_received(received, count)
    # The 10,000 topics after the thousandth, and the last 10,000.
    report["last_to_first"] = sum(seconds[-50:]) / sum(seconds[5:55])
    time.sleep(60)
    after = idle_percent(pids)
    for name, pid, old, new in zip(("publisher", "subscriber"), pids, before, after, strict=True):
        report |= {f"{name}_mb": megabytes(pid), f"{name}_peak_mb": megabytes(pid, "VmHWM")}
        report |= {f"{name}_idle_before": old, f"{name}_idle_after": new}
    if shutil.which("nats-server"):
        report["nats_per_second"] = nats_rate(home, count)
    return report


def senders(home: Namespace, count: int = 6_000) -> Report:
    """Commands that join by a seed, each as a new member."""
    (agent,) = start_agents(home, ["/"])
    received = subscribe(home, agent, "logs")

    def send(number: int) -> float:
        began = time.monotonic()
        run(f"{PROGRAM} send logs {number:07} --datagram 1200", *SEED)
        return time.monotonic() - began

    memory, commands, began = [], [], time.monotonic()
    with ThreadPoolExecutor(100) as pool:
        for number in range(count):
            time.sleep(max(0, began + number / 10 - time.monotonic()))
            commands.append(pool.submit(send, number))
            memory.append(megabytes(agent.process.pid))
    seconds = [command.result() for command in commands]
    check_received(received, count)
    report = {"median_seconds": statistics.median(seconds), "slowest_seconds": max(seconds)}
    return report | {f"mb_at_{part}%": memory[(count - 1) * part // 100] for part in (0, 25, 50, 75, 100)}


def main() -> None:
    """Runs one measurement."""
    runs: dict[str, Callable[..., Report]] = {it.__name__: it for it in (regions, topics, senders)}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("program", help="the program `spinglass`")
    parser.add_argument("run", choices=runs)
    parser.add_argument("--count", type=int, help="the number of topics or commands")
    options = parser.parse_args()
    home = isolate("/run/scale", options.program)
    home.ip("link set lo mtu 1500")
    Path("token").touch(0o600)
    Path("token").write_text(TOKEN)
    os.environ.pop("SPINGLASS_SOCKET", None)
    report = runs[options.run](home, *filter(None, [options.count]))
    print(json.dumps({name: round(value, 3) for name, value in report.items()}))


if __name__ == "__main__":
    main()
