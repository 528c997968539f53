"""Load generators. Each returns successes per second, and fails if any request does."""

import json
import re
import socket
import time
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor

from .rig import DNS_PORT, ETCD_PORT, HTTP_PORT, SQL_PORT, TOKEN, Rig

SECONDS = 2
CLIENTS = 16


def timed(count: int, work: Callable[[], object]) -> float:
    began = time.monotonic()
    work()
    return count / (time.monotonic() - began)


def in_loops(steps: Iterable[Callable[[], object]]) -> float:
    """Repeats each step in a thread of its own."""
    began, all_steps = time.monotonic(), list(steps)

    def repeat(step: Callable[[], object]) -> int:
        count = 0
        while time.monotonic() - began < SECONDS:
            step()
            count += 1
        return count

    with ThreadPoolExecutor(len(all_steps)) as threads:
        return sum(threads.map(repeat, all_steps)) / (time.monotonic() - began)


def read_until(connection: socket.socket, mark: bytes) -> None:
    seen = b""
    while mark not in seen:
        part = connection.recv(1 << 16)
        assert part, seen
        seen += part


def read_bytes(connection: socket.socket, count: int) -> None:
    while count > 0:
        part = connection.recv(min(count, 1 << 20))
        assert part, f"{count} bytes are missing"
        count -= len(part)


def http_head(method: str, path: str, more: str = "") -> bytes:
    lines = f"{method} {path} HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {TOKEN}\r\n"
    return f"{lines}{more}\r\n".encode()


def http(rig: Rig, machine: int, request: str, body: str = "", clients: int = CLIENTS) -> float:
    """`request` is a method and a path."""
    method, path = request.split()
    script = rig.folder / "request.lua"
    script.write_text(f"wrk.method = {json.dumps(method)} wrk.body = {json.dumps(body)}")
    words = ["wrk", "-t1", f"-c{clients}", f"-d{SECONDS}s", "-s", str(script)]
    words += ["-H", f"Authorization: Bearer {TOKEN}", "-H", "Content-Type: application/json"]
    output = rig.run(machine, *words, f"http://127.0.0.1:{HTTP_PORT}{path}")
    assert "Non-2xx" not in output and "Socket errors" not in output, output
    return number_after("Requests/sec:", output)


def etcd_grpc(rig: Rig, method: str, fields: list[bytes], clients: int = CLIENTS) -> float:
    """Calls etcd's leader with a message of these fields, from number 1 on."""
    message = b""
    for number, field in enumerate(fields, 1):
        # A varint of two bytes, which is enough here.
        message += bytes([number << 3 | 2, len(field) & 127 | 128, len(field) >> 7]) + field
    body = rig.folder / "request.grpc"
    body.write_bytes(b"\0" + len(message).to_bytes(4) + message)
    # As etcd's own client does, all callers share one connection.
    words = ["h2load", "-c1", f"-m{clients}", f"-D{SECONDS}", "-d", str(body)]
    words += ["-H", "content-type: application/grpc", "-H", "te: trailers"]
    url = f"http://127.0.0.1:{ETCD_PORT}/etcdserverpb.KV/{method}"
    output = rig.run(rig.etcd_leader(), *words, url)
    # An error of gRPC has the status 200 too, but no message.
    answers, data = number_after("status codes:", output), re.search(r"\((\d+)\) data", output)
    assert data and int(data[1]) >= 5 * answers > 0, output
    return answers / SECONDS


def sql(rig: Rig, machine: int, statement: str, clients: int = CLIENTS) -> float:
    script = rig.folder / "statement.sql"
    script.write_text(f"{statement};\n")
    words = f"pgbench -n -h 127.0.0.1 -p {SQL_PORT} -U ada -c {clients} -T {SECONDS} -f {script}"
    return number_after("tps =", rig.run(machine, *words.split()))


def dns(rig: Rig, machine: int, names: Iterable[str]) -> float:
    questions = rig.folder / "questions"
    questions.write_text("".join(f"{it} A\n" for it in names))
    words = f"dnsperf -s 127.0.0.1 -p {DNS_PORT} -l {SECONDS} -q {CLIENTS} -d {questions}"
    output = rig.run(machine, *words.split())
    assert re.search(r"NOERROR \d+ \(100", output), output
    return number_after("Queries per second:", output)


def number_after(label: str, output: str) -> float:
    return float(output.split(label)[1].split()[0])
