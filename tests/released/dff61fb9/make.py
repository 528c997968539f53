"""Makes the stored files of release dff61fb9 (0.1.4), by running its program.

    unshare -n python3 tests/released/dff61fb9/make.py PROGRAM

It runs as root, in a network of its own, and needs mosquitto's clients and faketime. It repeats
the steps of the release before, and adds the formats that are new. The keys and passwords are for
tests only.
"""

import importlib.util
import json
import os
import pathlib
import shutil
import subprocess
import tempfile
import time
from typing import Any
from unittest import mock

HERE = pathlib.Path(__file__).resolve().parent
STORED = HERE / "stored"
ALLOW_ALL = """\
[[rule]]
who = "spiffe://example.org/**"
allow = ["join /**", "write * in /**", "publish **", "subscribe **", "rotate", "respond", "govern"]
"""
# The release signs these, although later ones refuse the last three in a file.
DENY = """\
[[rule]]
who = "spiffe://example.org/**"
deny = ["subscribe stars/**", "subscribe hash/#", "subscribe a/#/b", "subscribe c#", "door http"]
"""
JOBS = ["first", "Zürich", "last"]


def previous_script() -> Any:
    """The script of the release before, directed to this release's folder."""
    spec = importlib.util.spec_from_file_location("previous", HERE.parent / "49de5fac/make.py")
    assert spec and spec.loader
    script: Any = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(script)
    script.STORED = STORED
    script.long_leases = long_leases
    return script


def kill(*agents: Any) -> None:
    for agent in agents:
        agent.process.kill()
    for agent in agents:
        agent.process.wait()


def wait_until_met(script: Any, agents: list[Any]) -> None:
    def have_met() -> bool:
        return all(len(json.loads(it.run("members --json"))) == len(agents) for it in agents)

    script.wait_for("all meet", have_met)


def long_leases(script: Any, folder: pathlib.Path) -> None:
    """A lock with a long lease: first in the log, then in a snapshot."""
    agent = script.Agent(folder, "n6", 7710)
    script.write(agent, "first")
    lock = agent.request("POST", "/v1/locks/held?lease=30")
    facts = {"keys": agent.entries(), "fence": json.loads(lock.readline())["fence"]}
    script.keep("lease-in-log", [agent], facts)
    script.compact(agent)
    kill(agent)
    script.keep("lease-in-snapshot", [agent], facts)
    saved = STORED / "lease-in-snapshot/n6/state.store"
    subprocess.run(["gzip", "--no-name", "--best", saved], check=True)


def directives(script: Any, folder: pathlib.Path) -> None:
    """A certified agent that has given each kind of directive which lasts."""
    target = STORED / "directives"
    (folder / "policy.toml").write_text(ALLOW_ALL)
    (folder / "strict.toml").write_text(DENY + ALLOW_ALL)
    (folder / "d1").mkdir()
    for words in [
        "ca init example.org --dir ca --days 36500",
        "ca issue /usa/d1 --ca ca --out d1/state --days 36400",
        "ca issue /usa/revoked --ca ca --out revoked --days 36400",
        "ca revoke revoked.crt --ca ca",
    ]:
        subprocess.run([script.PROGRAM, *words.split()], cwd=folder, check=True)
    (folder / "d1/state.crt").rename(folder / "d1.crt")
    settings = {
        "SPINGLASS_IDENTITY": "state.key",
        "SPINGLASS_CERTIFICATE": "../d1.crt",
        "SPINGLASS_TRUST": "../ca/ca.crt",
        "SPINGLASS_POLICY": "../policy.toml",
    }
    with mock.patch.dict(os.environ, settings):
        agent = script.Agent(folder, "d1", 7710)
    for words in [
        "revoke ../ca/revoked.crl",
        "quarantine spiffe://example.org/eu/**",
        "trees on",
        "rules ../strict.toml",
        "rekey",
    ]:
        agent.run(f"respond {words}")
    script.wait_for("the key is new", lambda: json.loads(agent.run("keys show --json"))["epoch"])
    facts = {"directives": json.loads(agent.run("respond list --json"))}
    facts["epoch"] = json.loads(agent.run("keys show --json"))["epoch"]
    agent.stop()
    script.keep("directives", [agent], facts)
    for name in ["d1.crt", "ca/ca.crt", "policy.toml"]:
        shutil.copy(folder / name, target)


def jobs(script: Any, folder: pathlib.Path) -> None:
    """An agent that stops while jobs wait for a queue group whose worker has left."""
    agent = script.Agent(folder, "j1", 7710)
    command = [script.PROGRAM, "recv", "orders", "--queue", "billing", "--socket", "./socket"]
    with subprocess.Popen(command, cwd=agent.folder) as worker:
        script.wait_for("the group exists", lambda: "billing" in agent.run("queues"))
        worker.terminate()
    time.sleep(1)
    for job in JOBS:
        agent.request("POST", "/v1/topics/orders", job.encode()).read()
    agent.stop()
    assert (agent.folder / "state.jobs").exists()
    script.keep("jobs", [agent], {"jobs": JOBS})


def failures(script: Any, folder: pathlib.Path, future: dict[str, str]) -> None:
    """An agent that has seen another fail. Dated in the future, the failure does not age."""
    with mock.patch.dict(os.environ, future):
        agents = [script.Agent(folder, f"f{at + 1}", 7710 + at) for at in range(2)]
    wait_until_met(script, agents)
    agents[1].run("table set rack 7")
    time.sleep(2)
    kill(agents[1])
    file = agents[0].folder / "state.failed"
    script.wait_for("the failure is saved", file.exists)
    facts = {"members": json.loads(agents[0].run("members --all --json"))}
    agents[0].stop()
    script.keep("failures", agents[:1], facts)


def displaced_keeper(script: Any, folder: pathlib.Path) -> None:
    """A keeper whose disk was cloned. It has a copy of the store, and a log that must not vote."""
    agents = [script.Agent(folder, f"k{at + 1}", 7710 + at) for at in range(3)]
    wait_until_met(script, agents)
    script.write(agents[0], "first")
    script.wait_for("three keepers", lambda: agents[0].keepers() == 3)
    script.write(agents[2], "second")
    facts = {"keys": agents[2].entries()}
    original = agents[2]
    shutil.copytree(original.folder, folder / "clone", ignore=shutil.ignore_patterns("socket"))
    clone = script.Agent(folder, "clone", 7713)
    record = original.folder / "state.store.id"
    script.wait_for("the log is stale", lambda: "stale_log_keepers" in record.read_text())
    kill(clone, *agents)
    assert (original.folder / "state.store.copy").exists()
    script.keep("displaced", [original], facts)


def session_replica(script: Any, folder: pathlib.Path, future: dict[str, str]) -> None:
    """A broker with the replica of another's session, and the history that the session needs."""
    agents = []
    for at in range(2):
        settings = {"SPINGLASS_MQTT": f"127.0.0.1:{1883 + at}", "SPINGLASS_MQTT_ANONYMOUS": "true"}
        with mock.patch.dict(os.environ, settings | future):
            agents.append(script.Agent(folder, f"m{at + 1}", 7710 + at))
    wait_until_met(script, agents)
    subscribe = "mosquitto_sub -h 127.0.0.1 -p 1883 -V 5 -c -x 604800 -i roaming -q 1 -t news/# -E"
    subprocess.run(subscribe.split(), check=True)
    time.sleep(3)
    for text in JOBS:
        publish = f"mosquitto_pub -h 127.0.0.1 -p 1884 -i author -q 1 -t news/today -m {text}"
        subprocess.run(publish.split(), check=True)
    # The broker saves changes within a second.
    time.sleep(3)
    kill(*agents)
    script.keep("replica", agents[1:], {"received": JOBS})


def main() -> None:
    previous = previous_script()
    previous.main()
    script = previous.previous_script().earlier_script()
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        (folder / "token").write_text(script.TOKEN)
        shutil.copy(STORED / "group.key", folder)
        directives(script, folder)
        jobs(script, folder)
        failures(script, folder, previous.FUTURE)
        displaced_keeper(script, folder)
        session_replica(script, folder, previous.FUTURE)


if __name__ == "__main__":
    main()
