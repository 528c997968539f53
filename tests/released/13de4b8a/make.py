"""Makes the stored files of release 13de4b8a, by running its program.

    unshare -n python3 tests/released/13de4b8a/make.py PROGRAM

It runs as root, in a network of its own. The keys are for tests only.
"""

import atexit
import json
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable
from typing import Any

STORED = pathlib.Path(__file__).resolve().parent / "stored"
PROGRAM = str(pathlib.Path(sys.argv[1]).resolve())
TOKEN = "for-tests-only-for-tests-only"
# A partitioned service has its assignment in the store.
SERVICES = [
    "web --port 8080 --tag v2 --weight 50 --check none --drain 10s",
    "jobs --port 8081 --check ttl:1h",
    "orders --port 9000 --check none --partitions 4",
]


class Agent:
    """An agent of the release, with its state in a folder of its name."""

    def __init__(self, folder: pathlib.Path, name: str, port: int) -> None:
        self.folder = folder / name
        self.folder.mkdir(exist_ok=True)
        options = (
            f"agent --json --name {name} --bind 127.0.0.1:{port} --seeds 127.0.0.1:7710 "
            "--group-key ../group.key --state state --keep-identity --socket ./socket "
            "--http 127.0.0.1:0 --http-token ../token --no-sql --no-dns --no-facts"
        )
        self.process = subprocess.Popen(
            [PROGRAM, *options.split()], cwd=self.folder, stdout=subprocess.PIPE
        )
        atexit.register(self.process.kill)
        assert self.process.stdout
        self.started = json.loads(self.process.stdout.readline())

    def run(self, words: str) -> str:
        command = [PROGRAM, *words.split()]
        environment = {"SPINGLASS_SOCKET": "./socket", "PATH": "/usr/bin:/bin"}
        return subprocess.check_output(command, cwd=self.folder, env=environment, text=True)

    def request(self, method: str, path: str, body: bytes | None = None) -> Any:
        url = f"http://{self.started['http']}{path}"
        headers = {"Authorization": f"Bearer {TOKEN}"}
        request = urllib.request.Request(url, body, headers, method=method)
        return urllib.request.urlopen(request, timeout=30)

    def entries(self) -> list[dict[str, Any]]:
        return json.load(self.request("GET", "/v1/kv"))

    def keepers(self) -> int:
        return len(json.load(self.request("GET", "/v1/ordered"))[0]["keepers"])

    def stop(self) -> None:
        self.process.terminate()
        self.process.wait(timeout=30)


def wait_for(what: str, holds: Callable[[], bool]) -> None:
    for _ in range(300):
        if holds():
            return
        time.sleep(0.1)
    sys.exit(f"not within 30 s: {what}")


def write(agent: Agent, prefix: str) -> None:
    """Uses each kind of change."""
    revision = agent.run(f"kv set {prefix}/colour blue").split()[-1]
    agent.run(f"kv cas {prefix}/colour {revision} red")
    agent.run(f"kv set {prefix}/Zürich grüezi")
    agent.run(f"kv set {prefix}/deleted soon")
    agent.run(f"kv delete {prefix}/deleted")
    agent.run(f"kv set --ttl 24h {prefix}/ttl alive")
    agent.request("PUT", f"/v1/kv/{prefix}/bytes", bytes(range(256))).read()
    agent.request("PUT", f"/v1/kv/{prefix}/empty", b"").read()
    agent.run(f"lock {prefix} --once work -- true")


def compact(agent: Agent) -> None:
    """Writes until the agent replaces its log by a snapshot."""
    log = agent.folder / "state.store"
    inode = log.stat().st_ino
    for _ in range(10_000):
        agent.request("PUT", "/v1/kv/filler", b"x" * 8192).read()
        if log.stat().st_ino != inode:
            agent.run("kv delete filler")
            return
    sys.exit("the log is never compacted")


def keep(name: str, agents: list[Agent], facts: dict[str, Any]) -> None:
    """Copies the agents' files. A log ends in reserved zeros, of which only the number is kept."""
    facts["agents"] = {}
    for agent in agents:
        target = STORED / name / agent.folder.name
        target.mkdir(parents=True)
        sizes = {}
        # The addresses of peers would lead a test's agents to ports that are not theirs.
        for file in sorted(set(agent.folder.glob("state*")) - {agent.folder / "state.peers"}):
            content = file.read_bytes()
            (target / file.name).write_bytes(content.rstrip(b"\0"))
            sizes[file.name] = len(content)
        facts["agents"][agent.folder.name] = {"id": agent.started["id"], "files": sizes}
    text = json.dumps(facts, indent=1, ensure_ascii=False)
    (STORED / name / "expected.json").write_text(text + "\n")


def lone(folder: pathlib.Path) -> None:
    """One agent with services, and with a snapshot and later entries in its log. It is stopped."""
    agent = Agent(folder, "n0", 7710)
    write(agent, "first")
    for service in SERVICES:
        agent.run(f"service add {service}")
    wait_for("partitions are assigned", lambda: any("orders" in it["key"] for it in agent.entries()))
    compact(agent)
    write(agent, "second")
    services = json.load(agent.request("GET", "/v1/self/services"))
    facts = {"keys": agent.entries(), "services": services}
    agent.stop()
    keep("lone", [agent], facts)


def fleet(folder: pathlib.Path) -> None:
    """Three keepers that lose power while a lock is held and a key is about to expire."""
    agents = [Agent(folder, f"n{at + 1}", 7710 + at) for at in range(3)]
    wait_for("all meet", lambda: all(len(json.loads(it.run("members --json"))) == 3 for it in agents))
    write(agents[0], "first")
    for agent in agents:
        agent.entries()
    wait_for("three keepers", lambda: agents[0].keepers() == 3)
    write(agents[1], "second")
    lock = agents[2].request("POST", "/v1/locks/held")
    fence = json.loads(lock.readline())["fence"]
    facts = {"keys": agents[0].entries(), "fence": fence}
    agents[0].run("kv set --ttl 5s expires soon")
    for agent in agents:
        agent.process.kill()
    for agent in agents:
        agent.process.wait()
    keep("fleet", agents, facts)


def main() -> None:
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    shutil.rmtree(STORED, ignore_errors=True)
    STORED.mkdir()
    (STORED / "FOR-TESTS-ONLY").write_text("All keys here are public.\n")
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        (folder / "token").write_text(TOKEN)
        subprocess.run([PROGRAM, "keygen", "--group", "group.key"], cwd=folder, check=True)
        lone(folder)
        fleet(folder)
        shutil.copy(folder / "group.key", STORED)


if __name__ == "__main__":
    main()
