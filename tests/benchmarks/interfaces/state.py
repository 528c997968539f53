"""The store, locks, items, services, the table and the guard."""

import json
import socket
import time
from collections.abc import Callable
from contextlib import ExitStack
from functools import partial
from http.client import HTTPConnection
from typing import Any

from fixtures import Agent, run
from waiting import wait

from journal import ADDRESSES

from . import load
from .rig import ETCD_PORT, HTTP_PORT, TOKEN, Rig

VALUE_BYTES = 100


def write_by_http(rig: Rig, size: int, clients: int = load.CLIENTS) -> float:
    return load.http(rig, rig.leader(), "PUT /v1/kv/key", "x" * size, clients)


def write_to_etcd(rig: Rig, size: int, clients: int = load.CLIENTS) -> float:
    return load.etcd_grpc(rig, "Put", [b"key", b"x" * size], clients)


def writers(rig: Rig, clients: int) -> float:
    return write_by_http(rig, VALUE_BYTES, clients)


def etcd_writers(rig: Rig, clients: int) -> float:
    return write_to_etcd(rig, VALUE_BYTES, clients)


def read_by_http(rig: Rig, size: int) -> float:
    rig.agents[0].run(f"kv set key {'x' * size}")
    return load.http(rig, rig.leader(), "GET /v1/kv/key")


def read_from_etcd(rig: Rig, size: int) -> float:
    rig.run(0, "etcdctl", "put", "key", "x" * size)
    return load.etcd_grpc(rig, "Range", [b"key"])


def write_by_sql(rig: Rig, size: int) -> float:
    upsert = "ON CONFLICT (key) DO UPDATE SET value = excluded.value"
    return load.sql(rig, rig.leader(), f"INSERT INTO kv VALUES ('key', '{'x' * size}') {upsert}")


def read_by_sql(rig: Rig, size: int) -> float:
    rig.agents[0].run(f"kv set key {'x' * size}")
    return load.sql(rig, rig.leader(), "SELECT value FROM kv WHERE key = 'key'")


def write_by_command(rig: Rig, size: int) -> float:
    return load.in_loops([partial(rig.run, 0, *rig.agents[0].command(f"kv set key {'x' * size}"))])


def write_by_etcdctl(rig: Rig, size: int) -> float:
    return load.in_loops([partial(rig.run, 0, "etcdctl", "put", "key", "x" * size)])


def lock_by_http(rig: Rig, clients: int) -> float:
    def take(machine: int) -> None:
        with rig.connect(machine, HTTP_PORT) as connection:
            connection.sendall(load.http_head("POST", "/v1/locks/lock?wait=true"))
            load.read_until(connection, b"fence")

    return load.in_loops(partial(take, it % 3) for it in range(clients))


def caller(connection: socket.socket, token: str = "") -> Callable[[str, str, object], Any]:
    """Returns a function that sends JSON by HTTP."""
    client = HTTPConnection("localhost")
    client.sock = connection
    headers = {"Content-Type": "application/json"}
    if token:
        headers["Authorization"] = f"Bearer {token}"

    def call(method: str, path: str, body: object) -> Any:
        client.request(method, path, json.dumps(body), headers)
        response = client.getresponse()
        answer = response.read()
        assert response.status < 300, answer
        return json.loads(answer or "null")

    return call


def lock_in_etcd(rig: Rig, clients: int) -> float:
    def taker(connection: socket.socket) -> Callable[[], object]:
        post = partial(caller(connection), "POST")
        lock = {"name": "bG9jaw==", "lease": post("/v3/lease/grant", {"TTL": 60})["ID"]}
        return lambda: post("/v3/lock/unlock", {"key": post("/v3/lock/lock", lock)["key"]})

    with ExitStack() as stack:
        connections = (stack.enter_context(rig.connect(it % 3, ETCD_PORT)) for it in range(clients))
        return load.in_loops(map(taker, connections))


def lock_by_command(rig: Rig, clients: int) -> float:
    command = [*rig.agents[0].command("lock lock"), "--", "true"]
    return load.in_loops([partial(rig.run, 0, *command)] * clients)


def lock_by_etcdctl(rig: Rig, clients: int) -> float:
    return load.in_loops([partial(rig.run, 0, "etcdctl", "lock", "lock", "true")] * clients)


def put_items(rig: Rig, count: int) -> float:
    lines = "".join(f'{{"id":{it},"speed":{it % 100}}}\n' for it in range(count))
    command = rig.agents[0].command(f"item put ships{count} --key id --ttl 2m")
    return load.timed(count, lambda: run("", *command, stdin=lines))


def list_items_by_http(rig: Rig, count: int) -> float:
    put_items(rig, count)
    wait(lambda: rig.agents[1].run(f"item list ships{count}").count("\n") >= count)
    return count * load.http(rig, 1, f"GET /v1/items?topic=ships{count}", clients=1)


def list_items_by_sql(rig: Rig, count: int) -> float:
    put_items(rig, count)
    return count * load.sql(rig, 0, f"SELECT * FROM items WHERE topic = 'ships{count}'", clients=1)


def register(rig: Rig, count: int) -> float:
    """Registers services in turn. The larger number includes the smaller one."""
    with rig.connect(0, HTTP_PORT) as connection:
        call, port = caller(connection, TOKEN), 8080
        # A new weight makes each call a change.
        service = {"port": port, "check": "none", "weight": time.monotonic_ns() % 255 + 1}
        paths = [f"/v1/self/services/web{it}" for it in range(count)]
        return load.timed(count, lambda: [call("PUT", path, service) for path in paths])


def find_by_dns(rig: Rig, count: int) -> float:
    register(rig, count)
    return load.dns(rig, 0, (f"web{it}.service.spinglass" for it in range(count)))


def find_by_http(rig: Rig, count: int) -> float:
    register(rig, count)
    return load.http(rig, 0, "GET /v1/services/web0")


def grow_fleet(rig: Rig, count: int) -> None:
    for number in range(len(rig.agents), count):
        options = f"--bind {ADDRESSES[number % 3]}:0 --seeds {ADDRESSES[0]} --region /site"
        options += f" --name {number} --in-memory --store-role client --no-http --no-sql --no-dns"
        words = [*options.split(), "--group-key", str(rig.key), "--log-level", "error"]
        path = rig.folder / f"{number}.sock"
        rig.agents.append(Agent(rig.machines[number % 3], rig.program, path, words))
    wait(lambda: len(json.loads(rig.agents[0].run("members --json"))) >= count - 1)


def query_by_http(rig: Rig) -> float:
    return load.http(rig, 0, "GET /v1/query?sql=SELECT+*+FROM+hosts")


def query_by_sql(rig: Rig) -> float:
    return load.sql(rig, 0, "SELECT * FROM hosts")


def query_by_command(rig: Rig) -> float:
    return load.in_loops([partial(run, "", *rig.agents[0].command("query"), "SELECT * FROM hosts")])


def guard(rig: Rig, count: int) -> float:
    """Every other line reports a failure."""
    settings = rig.folder / "guard.toml"
    settings.write_text('[guard.ssh]\nfile = "auth.log"\npattern = "sshd"\n')
    lines = []
    for it in range(count // 2):
        head, address = f"Jan  5 03:00:00 h sshd[{it}]:", f"198.18.{it >> 8 & 255}.{it & 255}"
        lines.append(f"{head} Failed password for root from {address} port 4000 ssh2\n")
        lines.append(f"{head} pam_unix(sshd:session): session opened for user ada\n")
    test = partial(run, "", rig.program, "guard", "test", "ssh", "--config", settings)
    log = "".join(lines)
    return load.timed(count, lambda: test(stdin=log))
