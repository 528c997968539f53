"""Programs on an agent's machine: the seed's port, votes in the store, and web servers."""

import json
import re
import signal
import sys
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager

import pytest

from network import Machine
from support import HANG_LIMIT, PACKAGE, PROGRAM, Process, wait

Machines = tuple[Machine, Machine]

OPEN = (
    "import spinglass.sync as s; "
    f"node = s.open(seeds=['10.0.0.1'], group_key='group.key', timeout={HANG_LIMIT}, {{}}); "
)
CERTIFIED = "--identity agent.key --certificate agent.crt --trust ca/ca.crt"
APPS = re.findall(
    r"```python\n(# app.py[^\0]*?)```", (PACKAGE / "../../docs/start/python.md").read_text()
)


def command(machine: Machine, words: str) -> str:
    with machine.run(PROGRAM, *words.split()) as process:
        return process.communicate(timeout=HANG_LIMIT)[0]


def udp_sockets(machine: Machine) -> int:
    with machine.run("ss", "--udp", "--all", "--no-header") as ss:
        return len(ss.finish().splitlines())


def store_status(machine: Machine) -> dict:
    return json.loads(command(machine, "kv status --json"))


@contextmanager
def agent(machine: Machine, options: str = "--group-key group.key") -> Iterator[Process]:
    words = f"agent --json --bind {machine.address} --log-level error {options}"
    with machine.run(PROGRAM, *words.split()) as process:
        assert json.loads(process.line())["address"] == f"{machine.address}:7710"
        yield process


@pytest.mark.parametrize("forks", [False, True])
def test_a_program_gives_the_seeds_port_up_to_the_agent(machines: Machines, forks: bool) -> None:
    first, second = machines
    code = OPEN.format("") + "node.store.set('early', 'kept'); news = node.topic('a').subscribe(); "
    if forks:
        code += "import os; os.fork() or (input(), os._exit(0)); "
    code += "print(node.address); print(next(news).text(), node.address)"
    with first.python("-c", code) as program:
        assert program.line() == "10.0.0.1:7710"
        with agent(first):
            assert command(first, "kv get early") == "kept\n"
            send = "import time\nwhile True: node.topic('a').publish('hello'); time.sleep(0.1)"
            with second.python("-c", OPEN.format("") + send):
                text, address = program.line().split()
            assert text == "hello"
            assert address.startswith("10.0.0.1:")
            assert address != "10.0.0.1:7710"


@pytest.mark.parametrize(
    ("options", "keepers"),
    [
        ("", 1),
        ("state='{}', signing_key='{}.key'", 3),
        ("state='{}', signing_key='{}.key', store_role='client'", 1),
    ],
)
def test_only_programs_with_state_vote(machines: Machines, options: str, keepers: int) -> None:
    first, second = machines
    with agent(first), ExitStack() as programs:
        for name in "ab":
            command(second, f"keygen --identity {name}.key")
            code = OPEN.format(options.replace("{}", name)) + "print(node.store.set('a', 'b')); "
            programs.enter_context(second.python("-c", code + "input()")).line()
        wait(lambda: store_status(first)["keepers"], keepers)
        # A program would get its vote within a second.
        for _ in range(10):
            time.sleep(0.2)
            status = store_status(first)
            assert (status["keepers"], status["tolerated_failures"]) == (keepers, 0)


def certify(machine: Machine, *names: str) -> None:
    command(machine, "ca init example.org --dir ca")
    for name in "agent", *names:
        command(machine, f"ca issue /{name.replace('/', '-')} --ca ca --out {name}")


def test_one_process_gets_an_identity_and_the_others_an_error(machines: Machines) -> None:
    first, second = machines
    certify(first, "web")
    code = (
        "import spinglass.sync as s\n"
        "try: node = s.open(seeds=['10.0.0.1'], signing_key='web.key', certificate='web.crt',"
        f" trust='ca/ca.crt', timeout={HANG_LIMIT})\n"
        "except s.IdentityInUse as error: print('refused:', error)\n"
        "else: node.store.set('a', 'b'); print('works'); input()"
    )
    with agent(first, CERTIFIED):
        for _ in range(2):
            with ExitStack() as stack:
                workers = [stack.enter_context(second.python("-c", code)) for _ in range(3)]
                *refusals, success = sorted(worker.line() for worker in workers)
            assert success == "works"
            assert all(line.startswith("refused:") and "web.key" in line for line in refusals)


@pytest.mark.parametrize("is_certified", [False, True])
def test_the_manuals_gunicorn_setup_works_and_reloads(
    machines: Machines, is_certified: bool
) -> None:
    first, second = machines
    (second.folder / "app.py").write_text(APPS[is_certified])
    if is_certified:
        (second.folder / "identities").mkdir()
        certify(first, *(f"identities/web{number}" for number in range(1, 7)))

    def visit() -> str:
        with second.run("curl", "-s", "--max-time", HANG_LIMIT, "http://127.0.0.1:8000") as curl:
            return curl.communicate(timeout=HANG_LIMIT)[0]

    def wait_for_new_workers(known: set[str]) -> None:
        count = len(known) + 3

        def have_all_answered() -> bool:
            known.update(re.findall(r"blue from (\d+)", visit()))
            return len(known) >= count

        wait(have_all_answered)

    with agent(first, CERTIFIED) if is_certified else agent(first):
        command(first, "kv set colour blue")
        server = [sys.executable, "-m", "gunicorn", "--workers", "3", "app:app"]
        limits = [f"--{it}={HANG_LIMIT:.0f}" for it in ("timeout", "graceful-timeout")]
        with second.run("env", f"HOME={second.folder}", *server, *limits) as gunicorn:
            workers: set[str] = set()
            wait_for_new_workers(workers)
            gunicorn.send_signal(signal.SIGHUP)
            wait_for_new_workers(workers)
            assert store_status(first)["members"] == 1
            gunicorn.terminate()
            _, log = gunicorn.communicate(timeout=HANG_LIMIT)
            assert (gunicorn.returncode, log.count("Booting worker")) == (0, 6), log


def test_a_client_waits_for_the_seeds_agent_and_does_not_take_its_place(machines: Machines) -> None:
    first, _ = machines
    certify(first, "a", "b", "c")
    code = (
        "import spinglass.sync as s; print('opening'); node = s.open(seeds=['10.0.0.1'],"
        " signing_key='{0}.key', certificate='{0}.crt', trust='ca/ca.crt', store_role='client',"
        " timeout={1}); node.store.set('{0}', 'x', timeout={1}); print('joined')"
    )
    with ExitStack() as stack:
        programs = (first.python("-c", code.format(name, HANG_LIMIT)) for name in "abc")
        workers = list(map(stack.enter_context, programs))
        assert [worker.line() for worker in workers] == ["opening"] * 3
        wait(lambda: udp_sockets(first) >= 3)
        # The workers would meet each other meanwhile.
        time.sleep(4)
        with agent(first, CERTIFIED):
            assert [worker.finish() for worker in workers] == ["joined\n"] * 3


def test_a_program_at_a_stopped_agents_address_joins_its_fleet(machines: Machines) -> None:
    first, second = machines
    with agent(second, "--group-key group.key --seeds 10.0.0.1 --socket other.sock"):
        with agent(first) as seed:
            wait(lambda: command(first, "members").count("alive"), 2)
            command(first, "kv set colour blue")
            assert command(second, "kv get colour --socket other.sock") == "blue\n"
            command(first, "leave")
            seed.wait()
        code = OPEN.format("") + "print(node.address, node.store.get('colour').text())"
        for _ in range(4):
            # Until then the other agent remembers the address, and sends to it anyway.
            time.sleep(3)
            with first.python("-c", code) as program:
                assert program.finish() == "10.0.0.1:7710 blue\n"
