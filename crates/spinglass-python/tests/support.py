"""Nodes, child processes and waits for the tests."""

import os
import select
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "tests/testbed"))
from fixtures import Agent, Namespace, connect, run
from waiting import HANG_LIMIT, Daemon, wait

__all__ = ["HANG_LIMIT", "Agent", "Namespace", "connect", "run", "wait"]

PACKAGE = Path(__file__).resolve().parent.parent
SCRIPTS = PACKAGE / "tests/scripts"
TARGET = PACKAGE / "../.." / os.environ.get("CARGO_TARGET_DIR", "target")
PROGRAM = TARGET.resolve() / "debug/spinglass"


def isolated(*seeds: str) -> dict[str, Any]:
    """Return options for a node that meets only these seeds, and not the machine's agent."""
    return {"seeds": seeds, "region": "/", "timeout": HANG_LIMIT}


class Process(Daemon):
    def line(self) -> str:
        """Read a line of output. It reads no further, so that `finish` gets the rest."""
        assert select.select([self.stdout], [], [], HANG_LIMIT)[0], f"{self.args} prints nothing"
        line = self.stdout.buffer.raw.readline().decode()
        assert line, self.stderr.read()
        return line.strip()

    def finish(self) -> str:
        """Wait for a clean exit, and return the output."""
        output, errors = self.communicate(timeout=HANG_LIMIT)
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
