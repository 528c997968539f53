"""Request/reply and queue groups."""

import time
from collections.abc import Iterator
from concurrent.futures import Executor, ThreadPoolExecutor
from contextlib import suppress

import pytest

import spinglass.sync as spinglass
from spinglass.sync import Node, Responder
from support import HANG_LIMIT, isolated, wait


@pytest.fixture
def pool() -> Iterator[Executor]:
    with ThreadPoolExecutor() as pool:
        yield pool


def test_one_and_all_workers_answer(node: Node, pool: Executor) -> None:
    with (
        node.topic("price/+").serve() as remote,
        spinglass.open(name="asker", **isolated(node.address)) as asker,
    ):
        topic = asker.topic("price/tea")
        asked = pool.submit(topic.request, json=2, headers={"a": 1}, timeout=HANG_LIMIT)
        job = remote.next(timeout=HANG_LIMIT)
        assert (job.topic, job.json(), job.headers) == ("price/tea", 2, {"a": 1})
        assert (job.sender, job.again) == (asker.id, False)
        job.reply("5", headers={"b": 2})
        assert asked.result() == spinglass.Reply(b"5", {"b": 2}, Responder(node.id, "first"))
        with pytest.raises(spinglass.Closed, match="already"):
            job.reply()

        with topic.serve() as local:
            asked = pool.submit(topic.request_all, timeout=HANG_LIMIT)
            remote.next(timeout=HANG_LIMIT).reply("6")
            local.next(timeout=HANG_LIMIT).fail("sold out")
            replies = asked.result()
        ((worker, error),) = replies.missing
        assert ([reply.text() for reply in replies], replies.complete) == (["6"], False)
        assert (worker.name, type(error)) == ("asker", spinglass.RequestFailed)


def test_no_worker_and_a_silent_one(node: Node) -> None:
    topic = node.topic("silent")
    with pytest.raises(spinglass.NoResponders):
        topic.request(timeout=HANG_LIMIT)
    with topic.serve(), pytest.raises(TimeoutError):
        topic.request(timeout=0.1)
    with pytest.raises(spinglass.InvalidArgument, match="capacity"):
        topic.serve(capacity=-1)


@pytest.mark.parametrize(
    ("raised", "reported"),
    [(KeyError, spinglass.RequestFailed), (SystemExit, spinglass.WorkerLost)],
)
def test_an_exception_ends_the_job(
    node: Node, pool: Executor, raised: type[BaseException], reported: type[Exception]
) -> None:
    topic = node.topic(raised.__name__)
    with topic.serve() as worker:
        asked = pool.submit(topic.request, timeout=HANG_LIMIT)
        with pytest.raises(raised), worker.next(timeout=HANG_LIMIT):
            raise raised
        assert isinstance(asked.exception(), reported)


def test_a_retry_is_marked(node: Node, pool: Executor) -> None:
    topic = node.topic("retry")
    with topic.serve() as worker:
        asked = pool.submit(topic.request, retry=True, timeout=HANG_LIMIT)
        with suppress(SystemExit), worker.next(timeout=HANG_LIMIT) as first:
            raise SystemExit
        with worker.next(timeout=HANG_LIMIT) as second:
            assert (second.id, second.again) == (first.id, True)
        assert asked.result().payload == b""


def test_a_queue_group_shares_messages_and_drains(node: Node, pool: Executor) -> None:
    def work(worker: spinglass.Worker) -> int:
        count = 0
        for job in worker:
            with job:
                time.sleep(0.001)
                done.append(job.json())
                count += 1
        return count

    topic, done = node.topic("orders"), []
    with (
        topic.subscribe_queue("billing", capacity=1) as first,
        topic.subscribe_queue("billing", capacity=1) as second,
    ):
        counts = [pool.submit(work, worker) for worker in (first, second)]
        for number in range(100):
            topic.publish(json=number)
        wait(lambda: len(done) >= 100)
        first.drain()
        second.drain()
        assert all(count.result(HANG_LIMIT) for count in counts)
    assert sorted(done) == list(range(100))


def test_a_publisher_waits_for_jobs_and_an_abandoned_one_is_repeated(node: Node) -> None:
    topic = node.topic("repeated")
    with topic.subscribe_queue("g", repeats=1) as worker:
        topic.publish("x")
        with suppress(SystemExit), worker.next(timeout=HANG_LIMIT):
            raise SystemExit
        with worker.next(timeout=HANG_LIMIT) as job, pytest.raises(spinglass.Timeout):
            topic.wait_for_jobs(timeout=0.1)
        assert job.again
        assert topic.wait_for_jobs(timeout=HANG_LIMIT) == spinglass.JobCounts(1, 0, 0)


def test_a_failed_job_is_retried_and_an_attempt_ends_at_its_deadline(node: Node) -> None:
    topic = node.topic("retried")
    with topic.subscribe_queue("g", retries=1, deadline=1) as worker:
        topic.publish("x")
        first = next(worker)
        # Its deadline ends this attempt.
        second = next(worker)
        assert (first.again, second.again, first.id) == (False, True, second.id)
        second.fail("no")
        assert topic.wait_for_jobs().failed == 1
        first.fail("late")
