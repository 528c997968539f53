"""Exit, Ctrl-C and fork."""

import itertools
import os
import signal
from concurrent.futures import ThreadPoolExecutor

import pytest

import spinglass.sync as spinglass
from support import HANG_LIMIT, isolated, script, wait

# The exit status, and the last line of the standard error.
ENDINGS = {
    "return": (0, []),
    "exception": (1, ["RuntimeError: on purpose"]),
    "interrupt": (-signal.SIGINT, ["KeyboardInterrupt"]),
}


def test_processes_end_cleanly_in_full_traffic(pytestconfig: pytest.Config) -> None:
    def run(case: tuple[str, str, str]) -> None:
        ending = case[0]
        with script("traffic.py", *case) as child:
            assert child.line() == "busy"
            if ending == "interrupt":
                child.send_signal(signal.SIGINT)
            _, errors = child.communicate(timeout=HANG_LIMIT)
        assert (child.returncode, errors.splitlines()[-1:]) == ENDINGS[ending], (case, errors)
        for symptom in "panicked", "Fatal", "loop is closed", "Exception ignored", "in thread":
            assert symptom not in errors, (case, errors)

    cases = itertools.cycle(itertools.product(ENDINGS, ["sync", "asyncio"], ["close", "abandon"]))
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(run, itertools.islice(cases, pytestconfig.getoption("exits"))))


@pytest.mark.parametrize(
    ("number", "output"), [(signal.SIGINT, "interrupted\n"), (signal.SIGTERM, "closed\n")]
)
def test_a_signal_ends_an_idle_wait(number: int, output: str) -> None:
    with script("idle.py") as child:
        assert child.line() == "waiting"
        child.send_signal(number)
        assert child.finish() == output


def test_messages_are_sent_before_the_interpreter_exits(node: spinglass.Node) -> None:
    with node.topic("last").subscribe() as messages, script("unclosed.py", node.address) as child:
        child.finish()
        assert [messages.next(timeout=HANG_LIMIT).json() for _ in range(1000)] == list(range(1000))


def test_a_forked_child_needs_its_own_node() -> None:
    with script("fork.py") as child:
        assert child.finish() == "from the child\n"


def test_closing_frees_the_thread_and_the_port() -> None:
    threads = set(os.listdir("/proc/self/task"))
    with spinglass.open(**isolated()) as node:
        address, topic = node.address, node.topic("a")
    spinglass.open(bind=address, **isolated()).close()
    wait(lambda: set(os.listdir("/proc/self/task")) <= threads)
    with pytest.raises(spinglass.Closed):
        topic.publish()
