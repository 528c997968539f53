"""Measures each feature through each interface, at a usual size and at ten times that.

    python3 tests/benchmarks/each_interface.py target/release [ROW...]

It needs root, nats-py, and the programs that docs/lab/benchmarks.md names. The last line is a report
in JSON: for each row and size, the rate per second of Spinglass and of the other system, if any.
"""

import json
import sys
import tempfile
import time
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "testbed"))
from interfaces import messages, state
from interfaces.rig import Rig

Measure = Callable[[Rig, int], float]


@dataclass
class Row:
    size: int
    ours: Measure
    peer: Measure | None = None


def in_python(work: str, size: int, *, has_peer: bool = True) -> Row:
    """Each figure has a new program."""

    def by(system: str) -> Measure:
        return lambda rig, size: float(json.loads(rig.run(0, *rig.python(system, work, size)))[0])

    return Row(size, by("spinglass"), by("nats") if has_peer else None)


def in_rust(work: str, size: int, peer: Measure | None = None) -> Row:
    return Row(size, lambda rig, size: float(rig.run(0, *rig.rust(work, size))), peer)


ROWS = {
    "topics_command": Row(300, messages.send_to_two, messages.nats_to_two),
    "topics_python": in_python("topics", 300),
    "topics_python_first": in_python("first", 300),
    "topics_mqtt": Row(300, messages.mqtt, messages.mosquitto),
    "topics_http": Row(300, messages.publish_by_http),
    "topics_web_socket": Row(300, messages.publish_by_web_socket),
    "topics_sql": Row(300, messages.publish_by_sql),
    "requests_python": in_python("requests", 200),
    "requests_python_large": in_python("requests", 20_000),
    "requests_rust": in_rust("requests", 200),
    "requests_rust_large": in_rust("requests", 20_000),
    "requests_http": Row(200, messages.request_by_http),
    "requests_command": Row(200, messages.request_by_command),
    "jobs_python": in_python("jobs", 2000),
    "jobs_rust": in_rust("jobs", 2000),
    "jobs_command": Row(2000, messages.jobs_by_command),
    "journal_command": Row(1000, messages.journal_by_command, messages.jetstream),
    "journal_python": in_python("journal", 1000),
    "journal_rust": in_rust("journal", 1000),
    "journal_http": Row(1000, messages.journal_by_http),
    "ordered_command": Row(1000, messages.ordered_by_command),
    "writes_http": Row(100, state.write_by_http, state.write_to_etcd),
    "writers_few": Row(1, state.writers, state.etcd_writers),
    "writers_many": Row(4, state.writers, state.etcd_writers),
    "writes_python": in_python("writes", 100),
    "writes_rust": in_rust("writes", 100, state.write_to_etcd),
    "writes_command": Row(100, state.write_by_command, state.write_by_etcdctl),
    "writes_sql": Row(100, state.write_by_sql),
    "reads_http": Row(100, state.read_by_http, state.read_from_etcd),
    "reads_python": in_python("reads", 100),
    "reads_rust": in_rust("reads", 100, state.read_from_etcd),
    "reads_sql": Row(100, state.read_by_sql),
    "locks_http": Row(2, state.lock_by_http, state.lock_in_etcd),
    "locks_command": Row(2, state.lock_by_command, state.lock_by_etcdctl),
    "locks_python": in_python("locks", 2, has_peer=False),
    "locks_rust": in_rust("locks", 2, state.lock_in_etcd),
    "items_command": Row(1000, state.put_items),
    "items_python": in_python("items", 1000, has_peer=False),
    "items_rust": in_rust("items", 1000),
    "items_http": Row(1000, state.list_items_by_http),
    "items_sql": Row(1000, state.list_items_by_sql),
    "services_register": Row(16, state.register),
    "services_dns": Row(16, state.find_by_dns),
    "services_http": Row(16, state.find_by_http),
    "guard": Row(100_000, state.guard),
}
# These come last, since they make the fleet ten times as large.
QUERIES = {
    "table_http": state.query_by_http,
    "table_sql": state.query_by_sql,
    "table_command": state.query_by_command,
}


def main() -> None:
    programs, *chosen = sys.argv[1:]
    report: dict[str, list[dict[str, int]]] = {}

    def record(name: str, **figures: float) -> None:
        rounded = {key: round(value) for key, value in figures.items()}
        report.setdefault(name, []).append(rounded)
        print(name, rounded, file=sys.stderr)

    with ExitStack() as stack:
        folder = stack.enter_context(tempfile.TemporaryDirectory(dir="/var/tmp"))
        rig = Rig(stack, Path(programs).resolve(), Path(folder))
        for system in "spinglass", "nats":
            rig.spawn(stack, 1, rig.python(system, "serve"))
        rig.spawn(stack, 1, rig.rust("serve"))
        time.sleep(messages.SETTLE_SECONDS)
        for name, row in ROWS.items():
            for size in [row.size, 10 * row.size] if name in (chosen or ROWS) else []:
                peer = {"peer": row.peer(rig, size)} if row.peer else {}
                record(name, size=size, ours=row.ours(rig, size), **peer)
        for size in 3, 30:
            for name in (it for it in chosen or QUERIES if it in QUERIES):
                state.grow_fleet(rig, size)
                record(name, size=size, ours=QUERIES[name](rig))
    print(json.dumps(report))


if __name__ == "__main__":
    main()
