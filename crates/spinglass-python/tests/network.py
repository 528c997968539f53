"""Two network namespaces joined by a link with an MTU of 1,500, and connected to nothing else."""

import os
import secrets
import shutil
import subprocess
import sys
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass
from pathlib import Path

import pytest

from support import Namespace, Process, connect, process


@dataclass
class Machine:
    namespace: Namespace
    address: str
    folder: Path

    def run(self, *command: object) -> AbstractContextManager[Process]:
        # The socket of an agent on the real machine would be visible from any namespace.
        no_agent = ["env", f"SPINGLASS_SOCKET={self.folder}/agent.sock"]
        return process(*self.namespace.prefix.split(), *no_agent, *command, cwd=self.folder)

    def python(self, *arguments: object) -> AbstractContextManager[Process]:
        return self.run(sys.executable, "-u", *arguments)


def require_namespaces() -> None:
    if not shutil.which("ip") or subprocess.run(["unshare", "--net", "true"]).returncode:
        give_up = pytest.fail if os.environ.get("TESTS_REQUIRE_ALL") == "1" else pytest.skip
        give_up("needs root and iproute2")


@contextmanager
def two_machines(folder: Path) -> Iterator[tuple[Machine, Machine]]:
    """Create 10.0.0.1 and 10.0.0.2. Their programs run in `folder`, which gets a `group.key`."""
    key = folder / "group.key"
    key.touch(mode=0o600)
    key.write_text(f"spinglass-group-key v1 epoch=0 {secrets.token_hex(32)}\n")
    with Namespace() as near, Namespace() as far:
        first, second = Machine(near, "10.0.0.1", folder), Machine(far, "10.0.0.2", folder)
        connect(near.interface("eth0", first.address), far.interface("eth0", second.address))
        yield first, second
