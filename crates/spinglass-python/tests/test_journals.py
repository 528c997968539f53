"""Journals from Python, beside an agent."""

import json
import re
import sqlite3
import sys
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

import spinglass.sync as spinglass
from support import HANG_LIMIT, PACKAGE, PROGRAM, isolated, process, wait

GUIDE = (PACKAGE / "../../docs/guides/journals.md").read_text()
(LEDGER,) = re.findall(r"```python\n(# ledger.py[^\0]*?)```", GUIDE)


@pytest.fixture(scope="module")
def seed(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    folder = tmp_path_factory.mktemp("agent")
    words = "agent --json --bind 127.0.0.1:0 --region / --no-http --no-sql --log-level error"
    files = ["--socket", folder / "agent.sock", "--data-dir", folder / "data"]
    with process(PROGRAM, *words.split(), *files) as agent:
        yield json.loads(agent.line())["address"]


@pytest.fixture(scope="module")
def client(seed: str) -> Iterator[spinglass.Node]:
    with spinglass.open(store_role="client", **isolated(seed)) as node:
        yield node


def fill(node: spinglass.Node, level: str, count: int) -> None:
    for number in range(count):
        node.topic(f"{level}/new").publish(str(number), ack="quorum", timeout=HANG_LIMIT)


def test_a_receipt_has_the_offset_and_shows_a_repeat(client: spinglass.Node) -> None:
    topic = client.topic("ids/new")
    with topic.subscribe() as live:
        receipts = [
            topic.publish(it, headers={"till": 1}, ack="quorum", id=it, timeout=HANG_LIMIT)
            for it in "aba"
        ]
        assert next(live).headers == {"till": 1}
    assert [(it.offset, it.repeat) for it in receipts] == [(1, False), (2, False), (1, True)]
    with client.topic("ids/#").read_journal(offset=2) as reader:
        message = reader.next(timeout=HANG_LIMIT)
    assert (message.offset, message.text(), message.topic) == (2, "b", "ids/new")
    assert (message.headers, message.sender) == ({"till": 1}, client.id)


def test_a_name_continues_after_what_was_processed(client: spinglass.Node) -> None:
    fill(client, "names", 5)
    topic = client.topic("names/#")
    with topic.subscribe(durable="a") as reader:
        assert [next(reader).offset, next(reader).offset] == [1, 2]
    with pytest.raises(KeyError), topic.subscribe(durable="a") as reader:
        assert [next(reader).offset, next(reader).offset] == [3, 4]
        raise KeyError
    with topic.read_journal(durable="a", auto_ack=False) as first:
        assert [next(first).offset, next(first).offset] == [4, 5]
        first.ack(4)
        first.commit(timeout=HANG_LIMIT)
        with topic.read_journal(durable="a", auto_ack=False) as second:
            assert next(second).offset == 5
            with pytest.raises(spinglass.Conflict, match="taken over"):
                first.next(timeout=HANG_LIMIT)
    (journal,) = [it for it in client.journals() if it.level == "names"]
    assert journal.readers == [spinglass.JournalReader("a", "names/#", 5, 1)]


def test_dropped_messages_are_a_loss(client: spinglass.Node) -> None:
    client.set_journal_limits("small", max_bytes=1 << 20, timeout=HANG_LIMIT)
    for _ in range(30):
        client.topic("small").publish(bytes(100_000), ack="quorum", timeout=HANG_LIMIT)
    with client.topic("small").read_journal(offset=1) as reader:
        loss, message = next(reader.events()), next(reader)
    assert isinstance(loss, spinglass.Loss)
    assert loss.messages == loss.offset == message.missed == message.offset - 1


def test_invalid_requests_are_refused(client: spinglass.Node) -> None:
    topic = client.topic("bad/new")
    for call in [
        lambda: topic.publish("x", ack="all"),
        lambda: topic.publish("x", id="1"),
        lambda: topic.publish("x", ack="disk"),
        lambda: topic.read_journal(),
        lambda: topic.subscribe(durable="a", where="till = 1"),
        lambda: client.topic("+/new").subscribe(durable="a"),
        lambda: client.set_journal_limits("bad/new", max_age=60),
    ]:
        with pytest.raises(spinglass.InvalidArgument):
            call()


def test_the_guides_ledger_has_each_sale_once_although_it_is_killed(
    client: spinglass.Node, seed: str, tmp_path: Path
) -> None:
    def sales() -> list[str]:
        with closing(sqlite3.connect(tmp_path / "ledger.db", timeout=HANG_LIMIT)) as db:
            if not db.execute("SELECT 1 FROM sqlite_master").fetchall():
                return []
            return [sale for (sale,) in db.execute("SELECT sale FROM sales")]

    fill(client, "sales", 300)
    code = LEDGER.replace("open()", f"open(**{isolated(seed)!r})")
    for least in 1, 100, 300:
        with process(sys.executable, "-c", code, cwd=tmp_path):
            wait(lambda least=least: len(sales()) >= least, pause=0.01)
    assert sales() == [str(number) for number in range(300)]


def test_a_durable_queue_group_gets_the_jobs_that_came_while_it_had_no_worker(
    client: spinglass.Node,
) -> None:
    topic = client.topic("jobs/new")
    topic.subscribe_queue("g", durable=True).close()
    fill(client, "jobs", 3)
    with topic.subscribe_queue("g", durable=True) as worker:
        for number in range(3):
            with next(worker) as job:
                assert (job.payload, job.again) == (b"%d" % number, False)
