"""A store that only programs keep outlasts them."""

import socket
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

import spinglass.sync as spinglass
from support import PROGRAM, Process, process, script, wait


@pytest.fixture(autouse=True)
def home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))
    monkeypatch.setenv("SPINGLASS_SOCKET", str(tmp_path / "agent.sock"))
    return tmp_path / "spinglass"


class Program:
    def __init__(self, child: Process) -> None:
        self.child = child
        self.address = child.line()

    def ask(self, expression: str) -> str:
        print(expression, file=self.child.stdin, flush=True)
        return self.child.line()

    def get(self, key: str) -> str:
        return self.ask(f"(entry := store.get({key!r})) and entry.payload.decode()")

    def set(self, key: str, value: str) -> int:
        return int(self.ask(f"store.set({key!r}, {value!r})"))

    def close(self) -> None:
        self.child.stdin.close()
        assert self.child.wait() == 0


@contextmanager
def program(*seeds: str) -> Iterator[Program]:
    """Run a program, and kill it at the end of the block."""
    with script("store_shell.py", *seeds) as child:
        yield Program(child)


def logs(home: Path) -> list[Path]:
    return list(home.glob("programs/*/*.log"))


def test_keys_and_tokens_outlast_crashes_and_one_log_remains(home: Path) -> None:
    numbers = []
    for run in range(3):
        with program() as one:
            assert one.get("run") == (str(run - 1) if run else "None")
            numbers.append(int(one.ask(f"store.lock('lock{run}').fence")))
            numbers.append(one.set("run", str(run)))
    assert numbers == sorted(set(numbers))
    assert numbers[-1] < 100
    assert [log.stat().st_mode & 0o777 for log in logs(home)] == [0o600]


def test_the_latest_of_several_logs_counts(home: Path) -> None:
    with program() as first, program(first.address) as second:
        first.set("key", "old")
        assert second.get("key") == "old"
        first.close()
        second.set("key", "new")
    with program() as third:
        assert third.get("key") == "new"
    assert len(logs(home)) == 1


def test_the_program_with_the_latest_log_founds_the_store() -> None:
    with program() as first:
        first.set("key", "kept")
    with program() as holder, program(holder.address) as other:
        # The first program to open its store claims the log.
        holder.ask("store.watch.__name__")
        assert other.get("key") == "kept"


def test_an_agent_takes_the_store_over_and_hands_it_back(home: Path) -> None:
    with program() as first:
        first.set("key", "of a program")
    options = ["--bind", "127.0.0.1:0", "--no-http", "--no-sql", "--no-dns"]
    with process(PROGRAM, "agent", *options) as agent:
        address = agent.line().split(" at ")[1].split()[0]
        with program(address) as second:
            assert second.get("key") == "of a program"
            second.set("key", "of an agent")
            wait(lambda: not logs(home))
            with process(PROGRAM, "leave") as leave:
                assert leave.wait() == 0
            second.set("other", "after it has left")
    with program() as third:
        assert (third.get("key"), third.get("other")) == ("of an agent", "after it has left")


def test_a_program_founds_no_store_while_its_agent_is_away() -> None:
    with socket.socket(type=socket.SOCK_DGRAM) as free:
        free.bind(("127.0.0.1", 0))
        address = f"127.0.0.1:{free.getsockname()[1]}"
    options = ["--bind", address, "--region", "/usa/ithaca", "--no-http", "--no-sql", "--no-dns"]
    with process(PROGRAM, "agent", *options) as agent:
        agent.line()
        with process(PROGRAM, "kv", "set", "key", "of an agent") as command:
            assert command.wait() == 0
    with spinglass.open(seeds=[], bind="127.0.0.1:0") as node:
        with pytest.raises(spinglass.Error, match="agent has the store"):
            node.store.get("key", timeout=3)
        with process(PROGRAM, "agent", *options, "--seeds", node.address):
            assert node.store.get("key", timeout=120).text() == "of an agent"


def test_the_agent_shows_the_loss_of_a_program() -> None:
    def alarms() -> str:
        return subprocess.run([PROGRAM, "status"], capture_output=True, text=True).stdout

    options = ["--bind", "127.0.0.1:0", "--no-http", "--no-sql", "--no-dns"]
    with process(PROGRAM, "agent", *options, "--history-max", "1M") as agent:
        agent.line()
        with spinglass.open(seeds=[]) as node, node.topic("flood").subscribe() as flood:
            lines = ("x" * 100_000 + "\n") * 1_500
            send = [PROGRAM, "send", "--lossy", "flood"]
            subprocess.run(send, input=lines, text=True, check=True)
            next(message for message in flood if message.missed)
            wait(lambda: "a program on this machine reports" in alarms())


def test_keys_that_the_fleets_store_lacks_are_saved_aside(home: Path) -> None:
    with program() as fleet:
        fleet.set("key", "of the fleet")
        with program() as alone:
            alone.set("key", "apart")
        with program(fleet.address) as joining:
            assert joining.get("key") == "of the fleet"
    [saved] = home.glob("programs/*/store.displaced-*.json")
    assert "apart" in saved.read_text()


def test_a_write_fails_while_the_log_cannot_be_written(home: Path) -> None:
    home.mkdir()
    (home / "programs").touch()
    with program() as one:
        assert "can't be saved" in one.ask("store.set('key', 'refused')")
        (home / "programs").unlink()
        wait(lambda: one.ask("store.set('key', 'saved')").isdigit())
    with program() as two:
        assert two.get("key") == "saved"


def test_a_variable_keeps_it_in_memory(home: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("SPINGLASS_IN_MEMORY", "1")
    with program() as one:
        one.set("key", "value")
    assert not logs(home)
