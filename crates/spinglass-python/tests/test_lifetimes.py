"""Scripts, child processes, event loops and handles that end before others do."""

import asyncio
import gc
import time

import pytest

import spinglass as asynchronous
import spinglass.sync as spinglass
from network import Machine
from support import HANG_LIMIT, isolated, script

OPEN = "import spinglass.sync as s; node = s.open(); topic = node.topic('a'); "


@pytest.mark.parametrize("is_killed", [False, True])
def test_the_successor_of_the_first_script_finds_the_others(
    machines: tuple[Machine, Machine], is_killed: bool
) -> None:
    listen = f"news = topic.subscribe(); print(); print(news.next(timeout={HANG_LIMIT}).text())"
    with machines[0].python("-c", OPEN + "print(); import sys; sys.stdin.read()") as first:
        first.line()
        with machines[0].python("-c", OPEN + listen) as listener:
            listener.line()
            if is_killed:
                first.kill()
            first.communicate()
            time.sleep(1)
            send = "print(node.address, len(node.members()) > 1); topic.publish('hello')"
            with machines[0].python("-c", OPEN + send) as successor:
                assert successor.finish() == "127.0.0.1:7710 True\n"
            assert listener.finish() == "hello\n"


def test_loopback_may_have_a_small_mtu(machines: tuple[Machine, Machine]) -> None:
    with machines[0].run("ip", "link", "set", "lo", "mtu", 1500) as ip:
        ip.finish()
    code = (
        "news = topic.subscribe(); s.open().topic('a').publish(bytes(9000)); "
        f"print(len(news.next(timeout={HANG_LIMIT}).payload))"
    )
    with machines[0].python("-c", OPEN + code) as both:
        assert both.finish() == "9000\n"


@pytest.mark.parametrize("ending", ["return", "flush"])
def test_a_child_process_delivers_its_backlog(node: spinglass.Node, ending: str) -> None:
    with (
        node.topic(ending).subscribe_queue("group", capacity=1) as worker,
        script("child.py", node.address, ending) as parent,
    ):
        missing = set(range(50))
        while missing:
            with worker.next(timeout=HANG_LIMIT) as job:
                missing.discard(job.json())
                time.sleep(0.005)
        parent.finish()


def test_garbage_collection_releases_no_lock() -> None:
    with spinglass.open(**isolated()) as node:
        node.store.lock("kept", timeout=HANG_LIMIT)
        gc.collect()
        with pytest.raises(spinglass.Timeout):
            node.store.lock("kept", timeout=1)


def test_a_read_in_a_closed_loop_does_not_block_the_next() -> None:
    loop = asyncio.new_event_loop()
    loop.set_exception_handler(lambda *_: None)
    node = loop.run_until_complete(asynchronous.open(**isolated()))
    messages = loop.run_until_complete(node.topic("a").subscribe())
    abandoned = loop.create_task(messages.next())
    loop.run_until_complete(asyncio.sleep(0.1))
    loop.close()

    async def read() -> str:
        async with node:
            await node.topic("a").publish("hello")
            return (await messages.next(timeout=HANG_LIMIT)).text()

    assert asyncio.run(read()) == "hello"
    assert not abandoned.done()
