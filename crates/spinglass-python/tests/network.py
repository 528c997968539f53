"""Two network namespaces joined by a link with an MTU of 1,500, and connected to nothing else."""

import secrets
import subprocess
import sys
from collections.abc import Iterator
from contextlib import AbstractContextManager, ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path

from support import Process, process


@dataclass
class Machine:
    namespace: str
    address: str
    folder: Path

    def run(self, *command: object) -> AbstractContextManager[Process]:
        # The socket of an agent on the real machine would be visible from any namespace.
        no_agent = ["env", f"SPINGLASS_SOCKET={self.folder}/agent.sock"]
        return process("ip", "netns", "exec", self.namespace, *no_agent, *command, cwd=self.folder)

    def python(self, *arguments: object) -> AbstractContextManager[Process]:
        return self.run(sys.executable, "-u", *arguments)


def _ip(command: str) -> None:
    subprocess.run(["ip", *command.split()], check=True)


@contextmanager
def two_machines(folder: Path) -> Iterator[tuple[Machine, Machine]]:
    """Create 10.0.0.1 and 10.0.0.2. Their programs run in `folder`, which gets a `group.key`."""
    key = folder / "group.key"
    key.touch(mode=0o600)
    key.write_text(f"spinglass-group-key v1 epoch=0 {secrets.token_hex(32)}\n")
    prefix = f"sg-py-{secrets.token_hex(4)}"
    first, second = (Machine(f"{prefix}-{n}", f"10.0.0.{n}", folder) for n in (1, 2))
    with ExitStack() as cleanup:
        for machine in first, second:
            _ip(f"netns add {machine.namespace}")
            cleanup.callback(_ip, f"netns delete {machine.namespace}")
        _ip(f"-n {first.namespace} link add eth0 type veth peer eth0 netns {second.namespace}")
        for machine in first, second:
            _ip(f"-n {machine.namespace} address add {machine.address}/24 dev eth0")
            _ip(f"-n {machine.namespace} link set eth0 mtu 1500 up")
            _ip(f"-n {machine.namespace} link set lo up")
        yield first, second
