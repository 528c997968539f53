"""Fixtures and options."""

import os
import shutil
import signal
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

import spinglass.sync as spinglass
from network import Machine, two_machines
from support import isolated


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--exits", type=int, default=24, help="processes that exit in full traffic")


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
    if not shutil.which("ip") or subprocess.run(["unshare", "--net", "true"]).returncode:
        give_up = pytest.fail if os.environ.get("TESTS_REQUIRE_ALL") == "1" else pytest.skip
        give_up("needs root and iproute2")
    with two_machines(tmp_path) as machines:
        yield machines


def pytest_configure() -> None:
    # A shell's background job ignores Ctrl-C, and child processes would inherit that.
    signal.signal(signal.SIGINT, signal.default_int_handler)
