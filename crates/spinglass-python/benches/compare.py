"""Measures the installed package beside nats-py, between two network namespaces.

Needs root, nats-server and nats-py. The server, without TLS, shares the receivers' namespace.
Prints the median and the range of each figure.
"""

import argparse
import json
import statistics
import sys
import tempfile
from collections import defaultdict
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "tests"))

from network import Machine, two_machines  # noqa: E402
from support import Process  # noqa: E402

MESSAGES = 500_000
REQUESTS = 5_000
JOBS = 100_000
WORKERS = 10


def measure(system: str, near: Machine, far: Machine) -> dict[str, float]:
    @contextmanager
    def client(machine: Machine, role: str, count: int) -> Iterator[Process]:
        with machine.python(HERE / "clients.py", system, role, far.address, count) as child:
            if machine is far:
                assert json.loads(child.line()) == "ready"
            yield child

    timer = f"from time import perf_counter as t; s = t(); import {system}; print(t() - s)"
    with near.python("-c", timer) as importer:
        figures = {"import, ms": float(importer.finish()) * 1000}
    with client(far, "receive", MESSAGES) as receiver, client(near, "publish", MESSAGES):
        figures |= json.loads(receiver.line())
    with client(far, "serve", 0), client(near, "latency", REQUESTS) as asker:
        figures |= json.loads(asker.line())
    with ExitStack() as workers:
        for number in range(WORKERS):
            workers.enter_context(client(far, "serve", number))
        with client(near, "balance", JOBS) as asker:
            figures["busiest worker / mean"] = max(json.loads(asker.line())) * WORKERS / JOBS
    return figures


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--runs", type=int, default=3)
    runs = parser.parse_args().runs
    results = defaultdict(list)
    with (
        tempfile.TemporaryDirectory() as folder,
        two_machines(Path(folder)) as (near, far),
        far.run("nats-server", "--addr", far.address, "--log", "nats.log"),
    ):
        for system in ["spinglass", "nats"] * runs:
            for figure, value in measure(system, near, far).items():
                results[figure, system].append(value)
    for (figure, system), values in sorted(results.items()):
        median, low, high = statistics.median(values), min(values), max(values)
        print(f"{figure:22} {system:10} {median:12.3f}  ({low:.3f} to {high:.3f})")


if __name__ == "__main__":
    main()
