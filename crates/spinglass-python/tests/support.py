"""Nodes, child processes and waits for the tests."""

import os
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any, TypeVar

T = TypeVar("T")

PACKAGE = Path(__file__).resolve().parent.parent
SCRIPTS = PACKAGE / "tests/scripts"
TARGET = PACKAGE / "../.." / os.environ.get("CARGO_TARGET_DIR", "target")
PROGRAM = TARGET.resolve() / "debug/spinglass"
# A limit that only a hang reaches.
PATIENCE = 60.0


def isolated(*seeds: str) -> dict[str, Any]:
    """Return options for a node that meets only these seeds, and not the machine's agent."""
    return {"seeds": seeds, "region": "/", "timeout": PATIENCE}


def eventually(probe: Callable[[], T | None]) -> T:
    """Return the first true result."""
    deadline = time.monotonic() + PATIENCE
    while not (result := probe()):
        assert time.monotonic() < deadline, "the condition never held"
        time.sleep(0.02)
    return result


class Process(subprocess.Popen[str]):
    def line(self) -> str:
        """Read a line of output. It reads no further, so that `finish` gets the rest."""
        line = self.stdout.buffer.raw.readline().decode()
        assert line, self.stderr.read()
        return line.strip()

    def finish(self) -> str:
        """Wait for a clean exit, and return the output."""
        output, errors = self.communicate(timeout=PATIENCE)
        assert (self.returncode, errors) == (0, ""), errors
        return output


@contextmanager
def process(*command: object, cwd: Path | None = None) -> Iterator[Process]:
    """Run a program, and kill it at the end of the block."""
    pipes = dict.fromkeys(["stdin", "stdout", "stderr"], subprocess.PIPE)
    with Process(list(map(str, command)), text=True, cwd=cwd, **pipes) as child:
        try:
            yield child
        finally:
            child.kill()


@contextmanager
def script(name: str, *arguments: object) -> Iterator[Process]:
    with process(sys.executable, "-u", SCRIPTS / name, *arguments) as child:
        yield child
