"""Measures linearizable reads and writes per second, in the store and in etcd, with 1 and 64 clients.

    sudo python3 opponents/etcd/throughput.py target/release/spinglass

Each system has three members on disk, in network namespaces on a bridge with MTU 1,500. The clients use HTTP (etcd's
JSON gateway), first at the leader and then at a follower, on 100 keys with values of 100 bytes. The systems take turns
at each load. It needs Debian's packages etcd-server, wrk, curl and iproute2. The last line is a report in JSON.
"""

import argparse
import base64
import itertools
import json
import re
import secrets
import sys
import tempfile
import time
from collections.abc import Callable
from contextlib import ExitStack, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from measure import MEMBERS, VALUE

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests/testbed"))
from fixtures import Agent, Namespace, connect, run

KEYS = 100
START_SECONDS = 30
TOKEN = secrets.token_hex(16)

# Method, path and body.
Request = tuple[str, str, str]


@dataclass
class System:
    """A running cluster. `leader` returns the index of the member that leads, once all three vote."""

    name: str
    machines: list[Namespace]
    port: int
    request: Callable[[str, str], Request]
    leader: Callable[[], int]
    token: str = ""


def address(member: int) -> str:
    """A member's address on the bridge."""
    return f"10.77.0.{member + 1}"


def make_network(stack: ExitStack) -> list[Namespace]:
    """Creates a namespace for the bridge, and returns one for each member."""
    hub, *machines = (stack.enter_context(Namespace()) for _ in range(MEMBERS + 1))
    hub.add_switch("br0")
    for member, machine in enumerate(machines):
        connect(hub.port(f"port{member}", "br0"), machine.interface("eth0", address(member)))
    return machines


def call(machine: Namespace, port: int, request: Request, token: str = "") -> Any:
    """Sends a member one request, and returns its answer."""
    method, path, body = request
    curl = ["curl", "--fail", "--noproxy", "*", "--max-time", "5", "-X", method, "--data", body]
    curl += ["--oauth2-bearer", token] if token else []
    return json.loads(run(machine.prefix, *curl, f"http://127.0.0.1:{port}{path}"))


def start_etcd(machines: list[Namespace], folder: Path) -> System:
    """Starts three members of etcd."""
    port, client = 2379, "http://127.0.0.1:2379"
    peers = [f"http://{address(member)}:2380" for member in range(MEMBERS)]
    cluster = ",".join(f"m{member}={peer}" for member, peer in enumerate(peers))
    for member, peer in enumerate(peers):
        # Without the environment, its members use no proxy.
        command = ["env", "-i", "etcd", "--name", f"m{member}", "--data-dir", str(folder / f"etcd{member}")]
        command += ["--listen-client-urls", client, "--advertise-client-urls", client]
        command += ["--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer]
        machines[member].spawn([*command, "--initial-cluster", cluster, "--log-level", "error"], folder / "etcd.log")

    def request(operation: str, key: str) -> Request:
        body = {"key": base64.b64encode(key.encode()).decode()}
        if operation == "reads":
            return "POST", "/v3/kv/range", json.dumps(body)
        return "POST", "/v3/kv/put", json.dumps(body | {"value": base64.b64encode(VALUE).decode()})

    def leader() -> int:
        statuses = [call(machine, port, ("POST", "/v3/maintenance/status", "{}")) for machine in machines]
        return [status["header"]["member_id"] for status in statuses].index(statuses[0]["leader"])

    return System("etcd", machines, port, request, leader)


def start_agents(machines: list[Namespace], folder: Path, name: str, program: str, port: int) -> System:
    """Starts three agents, which use `port` for both HTTP and UDP."""
    key, token = folder / f"{name}.key", folder / "token"
    run("", program, "keygen", "--group", str(key))
    token.touch(0o600)
    token.write_text(TOKEN)
    ids = []
    for member in range(MEMBERS):
        own = folder / f"{name}{member}"
        own.mkdir()
        options = ["--no-sql", "--no-dns", "--region", "/", "--name", f"a{member}", "--log-level", "error"]
        options += ["--bind", f"{address(member)}:{port}", "--seeds", f"{address(0)}:{port}", "--group-key", key]
        options += ["--http", f"127.0.0.1:{port}", "--http-token", token, "--state", own, "--keep-identity"]
        ids.append(Agent(machines[member], program, own / "socket", options).started["id"])

    def request(operation: str, key: str) -> Request:
        return ("GET", f"/v1/kv/{key}", "") if operation == "reads" else ("PUT", f"/v1/kv/{key}", VALUE.decode())

    def leader() -> int:
        for machine in machines:
            call(machine, port, request("writes", "start"), TOKEN)
        [group] = call(machines[0], port, ("GET", "/v1/ordered", ""), TOKEN)
        if len(group["keepers"]) < MEMBERS:
            raise ValueError("not all agents vote yet")
        return ids.index(group["sequencer"])

    return System(name, machines, port, request, leader, TOKEN)


def wait_for_leader(system: System) -> int:
    """Waits until a cluster is complete, and returns its leader."""
    deadline = time.monotonic() + START_SECONDS
    while time.monotonic() < deadline:
        with suppress(AssertionError, KeyError, ValueError):
            return system.leader()
        time.sleep(0.2)
    return system.leader()


def rate(system: System, member: int, operation: str, clients: int, seconds: int) -> int:
    """The requests per second that a member answers. A failed request ends the measurement."""
    headers = f'{{Authorization = "Bearer {system.token}"}}' if system.token else "{}"
    requests = [map(json.dumps, system.request(operation, f"key{key}")) for key in range(KEYS)]
    table = ", ".join(f"wrk.format({method}, {path}, {headers}, {body})" for method, path, body in requests)
    with tempfile.NamedTemporaryFile("w", suffix=".lua") as script:
        script.write(f"function init() all, n = {{{table}}}, 0 end\n")
        script.write("function request() n = n % #all + 1 return all[n] end\n")
        script.flush()
        wrk = ["wrk", "-t1", f"-c{clients}", f"-d{seconds}s", "-s", script.name, f"http://127.0.0.1:{system.port}"]
        output = run(system.machines[member].prefix, *wrk)
    found = re.search(r"Requests/sec: +(\d+)", output)
    if found is None or "Non-2xx" in output or "Socket errors" in output:
        raise SystemExit(f"{operation} failed at {system.name}:\n{output}")
    return int(found[1])


def main() -> None:
    """Measures all systems, and prints the report."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", help="the program `spinglass`")
    parser.add_argument("--seconds", type=int, default=2, help="the duration of each load (default: 2)")
    parser.add_argument("--data", default="/var/tmp", help="a folder on the disk to use (default: /var/tmp)")
    options = parser.parse_args()
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(dir=options.data)))
        machines = make_network(stack)
        systems = [start_agents(machines, folder, "ours", options.program, 7710), start_etcd(machines, folder)]
        # Agents that have not met yet could each found a store.
        time.sleep(2)
        for system in systems:
            rate(system, wait_for_leader(system), "writes", 64, 1)
        report = []
        for clients, operation, role in itertools.product((1, 64), ("reads", "writes"), ("leader", "follower")):
            rates = {}
            for system in systems:
                member = (wait_for_leader(system) + (role == "follower")) % MEMBERS
                rates[system.name] = rate(system, member, operation, clients, options.seconds)
            report.append({"operation": operation, "clients": clients, "at": role, **rates})
    print(json.dumps(report))


if __name__ == "__main__":
    main()
