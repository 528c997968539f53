"""Networks of namespaces, and agents in them, for tests and measurements. Needs root and `ip`.

`crates/spinglass-testbed` has the same fixtures for Rust. A link with a `Shape` runs that crate's
emulator: build it with `cargo build -p spinglass-testbed`, or name it in `LINK_EMULATOR`.

A shell script that has a network of its own gets a second machine by

    python3 fixtures.py NAMESPACE INTERFACE OWN_ADDRESS OTHER_ADDRESS
"""

import ctypes
import json
import os
import secrets
import subprocess
import sys
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import astuple, dataclass
from pathlib import Path
from typing import Any, Self

from waiting import HANG_LIMIT, Daemon

TARGET = Path(__file__).resolve().parents[2] / os.environ.get("CARGO_TARGET_DIR", "target")
EMULATOR = os.environ.get("LINK_EMULATOR", TARGET / "debug/link-emulator")
LIBC = ctypes.CDLL(None)

Words = Sequence[str | Path]


def run(words: str, *more: str | Path, stdin: str = "") -> str:
    """Runs a command that must succeed, and returns its output. Only `words` is split."""
    command = [*words.split(), *more]
    done = subprocess.run(
        command, input=stdin, capture_output=True, text=True, timeout=HANG_LIMIT, check=False
    )
    assert done.returncode == 0, f"{command}: {done.stderr}"
    return done.stdout


@dataclass(frozen=True)
class Shape:
    """The behaviour of each direction of a link."""

    # Seconds for one way.
    delay: float = 0
    # Bits per second. Zero is unlimited.
    rate: int = 0
    # A frame that would wait for the rate for more seconds than this is dropped.
    queue: float = 0
    # The share of frames that are lost at random.
    loss: float = 0


class Namespace:
    """A network namespace. Closing it kills the processes that it has spawned, and deletes it."""

    def __init__(self, name: str | None = None, *, is_own: bool = False) -> None:
        """Creates a namespace, or gives a name to that of this process. Loopback is set up."""
        self.name = name or f"sg-{secrets.token_hex(6)}"
        # The words that run a command in the namespace.
        self.prefix = f"ip netns exec {self.name}"
        self.processes: list[subprocess.Popen[Any]] = []
        run(f"ip netns attach {self.name} {os.getpid()}" if is_own else f"ip netns add {self.name}")
        self.ip("link set lo up")

    def ip(self, *commands: str) -> None:
        run(f"ip -n {self.name} -batch -", stdin="".join(f"{it}\n" for it in commands))

    def add_switch(self, name: str) -> None:
        self.ip(f"link add name {name} up type bridge")

    def interface(self, name: str, *addresses: str) -> "Interface":
        """Describes an interface for `connect`. IPv4 addresses are in a /24, others in a /64."""
        suffixes = (f"{it}/64 nodad" if ":" in it else f"{it}/24" for it in addresses)
        return Interface(self, name, [f"address add {it} dev {name}" for it in suffixes])

    def port(self, name: str, switch: str) -> "Interface":
        """Describes a port of a switch for `connect`."""
        return Interface(self, name, [f"link set dev {name} master {switch}"])

    @contextmanager
    def inside(self) -> Iterator[None]:
        """Moves the calling thread here. Sockets that it opens stay here."""
        with open("/proc/thread-self/ns/net") as old, open(f"/run/netns/{self.name}") as new:
            assert LIBC.setns(new.fileno(), 0) == 0
            try:
                yield
            finally:
                assert LIBC.setns(old.fileno(), 0) == 0

    def spawn(
        self, command: Words, log: Path | None = None, *, is_daemon: bool = False, **options: Any
    ) -> subprocess.Popen:
        """Starts a program. Its output is appended to `log`, unless Popen's `options` differ."""
        start = Daemon if is_daemon else subprocess.Popen
        with ExitStack() as stack:
            output = stack.enter_context(log.open("a")) if log else None
            defaults = {"stdin": subprocess.DEVNULL, "stdout": output, "stderr": output}
            process = start([*self.prefix.split(), *command], **defaults | options)
        self.processes.append(process)
        return process

    def close(self) -> None:
        for process in self.processes:
            process.kill()
            process.wait()
        run(f"ip netns delete {self.name}")

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


@dataclass
class Interface:
    """One end of a link, and the commands for `ip` that configure it."""

    namespace: Namespace
    name: str
    setup: list[str]


def connect(near: Interface, far: Interface, shape: Shape | None = None) -> None:
    """Creates two interfaces, joined by a link with an MTU of 1,500."""
    if shape:
        ends = [near.namespace.name, near.name, far.namespace.name, far.name]
        command = [EMULATOR, *ends, *map(str, astuple(shape))]
        emulator = near.namespace.spawn(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        with emulator.stdout as output:
            assert output.readline(), "no emulator: run `cargo build -p spinglass-testbed`"
    else:
        peer = f"peer name {far.name} netns {far.namespace.name}"
        near.namespace.ip(f"link add name {near.name} type veth {peer}")
    for end in near, far:
        end.namespace.ip(*end.setup, f"link set dev {end.name} up")


class Agent:
    """An agent's process, which ends with its namespace."""

    def __init__(
        self,
        namespace: Namespace,
        program: str | Path,
        socket: str | Path,
        options: Words,
        log: Path | None = None,
    ) -> None:
        """Starts an agent. Without a log, this waits for the JSON that it prints at its start."""
        self.program, self.socket = program, socket
        command = [*self.command("agent"), *options]
        if log:
            self.process = namespace.spawn(command, log, is_daemon=True)
        else:
            command.append("--json")
            self.process = namespace.spawn(command, is_daemon=True, stdout=subprocess.PIPE)
            line = self.process.stdout.readline()
            assert line, f"the agent did not start: {command}"
            self.started = json.loads(line)

    def command(self, words: str) -> list[str]:
        """A command that talks to this agent."""
        return [str(self.program), *words.split(), "--socket", str(self.socket)]

    def run(self, words: str) -> str:
        """Runs such a command, which must succeed. Returns its output."""
        return run("", *self.command(words))


def isolate(folder: str, program: str) -> Namespace:
    """Runs this script again with a network, a /run and processes of its own, which end with it.

    Then the directory and home is `folder`, below /run, with `./spinglass` and a `group.key`.
    Returns the script's own namespace.
    """
    if os.environ.get("TESTBED_PID") != str(os.getpid()):
        unshare = "unshare --net --mount --pid --kill-child --mount-proc env TESTBED_PID=1"
        os.execvp("unshare", [*unshare.split(), sys.executable, "-B", "-u", *sys.argv])
    target = Path(program).resolve()
    run("mount -t tmpfs -o mode=755 tmpfs /run")
    # The first namespace mounts /run/netns, which must not happen in two threads at once.
    home = Namespace("home", is_own=True)
    os.mkdir(folder, 0o700)
    os.chdir(folder)
    os.environ.update(HOME=folder, XDG_RUNTIME_DIR=folder)
    Path("spinglass").symlink_to(target)
    run("./spinglass keygen --group group.key")
    return home


if __name__ == "__main__":
    name, interface, own, other = sys.argv[1:]
    here, there = Namespace(is_own=True), Namespace(name)
    connect(here.interface(interface, own), there.interface(interface, other))
