"""Fixtures and options."""

import signal
from collections.abc import Iterator
from pathlib import Path

import pytest

import spinglass.sync as spinglass
from network import Machine, require_namespaces, two_machines
from support import isolated


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--exits", type=int, default=24, help="processes that exit in full traffic")
    parser.addoption("--selling", type=float, default=20, help="seconds of faults for the shops")


@pytest.fixture(scope="module")
def node() -> Iterator[spinglass.Node]:
    with spinglass.open(name="first", **isolated()) as node:
        yield node


@pytest.fixture(scope="module")
def peer(node: spinglass.Node) -> Iterator[spinglass.Node]:
    with spinglass.open(name="second", **isolated(node.address)) as peer:
        yield peer


@pytest.fixture
def machines(tmp_path: Path) -> Iterator[tuple[Machine, Machine]]:
    require_namespaces()
    with two_machines(tmp_path) as machines:
        yield machines


def pytest_configure() -> None:
    # A shell's background job ignores Ctrl-C, and child processes would inherit that.
    signal.signal(signal.SIGINT, signal.default_int_handler)
