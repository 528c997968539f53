"""Runs the examples, and the samples of the documentation, in network namespaces."""

import re
import signal

import pytest

from network import Machine
from support import PACKAGE

PAGES = (PACKAGE / "README.md").read_text() + (PACKAGE / "../../docs/start/python.md").read_text()
SAMPLES = re.findall(r"```python\n([^\0]*?)```\n\n```text\n([^\0]*?)```", PAGES)


def test_every_sample_shows_its_output() -> None:
    # `test_beside_agent.py` runs the files for gunicorn.
    assert len(SAMPLES) == PAGES.count("```python") - PAGES.count("```python\n# app.py") > 0


@pytest.mark.parametrize(("code", "output"), SAMPLES, ids=range(len(SAMPLES)))
def test_a_sample(machines: tuple[Machine, Machine], code: str, output: str) -> None:
    with machines[0].python("-c", code) as sample:
        assert sample.finish() == output


def test_two_machines_exchange_a_message_a_request_and_a_key(
    machines: tuple[Machine, Machine],
) -> None:
    first, second = machines
    arguments = "group.key", first.address
    with first.python(PACKAGE / "examples/shop.py", *arguments) as shop:
        assert shop.line() == "open at 10.0.0.1:7710"
        # On the shop's own machine, the seed's port is taken.
        for machine in second, first:
            with machine.python(PACKAGE / "examples/customer.py", *arguments) as customer:
                assert customer.finish() == "tea costs 4 EUR\n"
            assert shop.line() == "order: {'tea': 2}"
        shop.send_signal(signal.SIGINT)
        assert shop.finish() == ""


def test_scripts_of_one_machine_meet_without_arguments(machines: tuple[Machine, Machine]) -> None:
    start = "import spinglass.sync as s; topic = s.open().topic('a'); "
    listen = "messages = topic.subscribe(); print('ready'); print(next(messages).text())"
    with machines[0].python("-c", start + listen) as listener:
        assert listener.line() == "ready"
        with machines[0].python("-c", start + "topic.publish('hello')") as sender:
            sender.finish()
        assert listener.finish() == "hello\n"
