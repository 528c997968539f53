"""Measures idle clusters of three agents, of three NATS servers and of three members of etcd.

All have their default settings, and each process has a network namespace. Needs root.
Prints the means per process in JSON.
"""

import argparse
import json
import sys
import time
from contextlib import ExitStack
from pathlib import Path
from statistics import mean

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "opponents/etcd"))
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "testbed"))
from fixtures import Agent, Namespace, isolate, run
from throughput import address, make_network, start_etcd, wait_for_leader

from usage import IDLE_SECONDS, idle_percent, megabytes

SETTLE_SECONDS = 15


def start_clusters(stack: ExitStack) -> dict[str, list[Namespace]]:
    """Starts each system on a network of its own, and waits until they are idle."""
    clusters = {name: make_network(stack) for name in ("Spinglass", "NATS", "etcd")}
    for index, machine in enumerate(clusters["Spinglass"]):
        options = f"--group-key group.key --name a{index} --data-dir a{index}"
        options += f" --bind {address(index)} --seeds {address(0)}"
        agent = Agent(machine, "./spinglass", f"a{index}.sock", options.split(), Path("agent.log"))
    for index, machine in enumerate(clusters["NATS"]):
        options = f"--cluster nats://{address(index)}:6222 --routes nats://{address(0)}:6222"
        machine.spawn(["nats-server", "--cluster_name", "idle", *options.split()], Path("nats.log"))
    wait_for_leader(start_etcd(clusters["etcd"], Path.cwd()))
    time.sleep(SETTLE_SECONDS)
    if len(json.loads(agent.run("members --json"))) != len(clusters["Spinglass"]):
        raise SystemExit("the agents have not formed a fleet")
    return clusters


def sent_bytes(machine: Namespace) -> int:
    """The bytes that a machine has sent so far, with all headers."""
    return int(run(f"{machine.prefix} cat /sys/class/net/eth0/statistics/tx_bytes"))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", help="the program `spinglass`")
    isolate("/run/idle", parser.parse_args().program)
    with ExitStack() as stack:
        clusters = start_clusters(stack)
        pids = {it: it.processes[0].pid for machines in clusters.values() for it in machines}
        before = {it: sent_bytes(it) for it in pids}
        percent = dict(zip(pids, idle_percent(list(pids.values())), strict=True))
        sent = {it: sent_bytes(it) - before[it] for it in pids}
        report = {
            name: {
                "megabytes": mean(megabytes(pids[it]) for it in machines),
                "core_percent": mean(percent[it] for it in machines),
                "sent_bytes_per_second": mean(sent[it] for it in machines) / IDLE_SECONDS,
            }
            for name, machines in clusters.items()
        }
    print(json.dumps(report))


if __name__ == "__main__":
    main()
