"""Makes the stored files of release 49de5fac, by running its program.

    unshare -n python3 tests/released/49de5fac/make.py PROGRAM

It runs as root, in a network of its own, and needs mosquitto's clients, faketime and strace. It
repeats the steps of the release before, and adds the formats that are new. The keys and passwords
are for tests only.
"""

import atexit
import importlib.util
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
import time
from typing import Any
from unittest import mock

HERE = pathlib.Path(__file__).resolve().parent
STORED = HERE / "stored"

# A session expires after seven days at most. One that was saved in the future does not age.
FUTURE = {
    "LD_PRELOAD": str(next(pathlib.Path("/usr/lib").glob("*/faketime/libfaketime.so.1"))),
    "FAKETIME": "+36500d",
    "FAKETIME_DONT_FAKE_MONOTONIC": "1",
}
USERS = """\
publish = ["%u/#"]
subscribe = ["ada/#"]
max_connections = 10
max_sessions = 10
max_subscriptions = 100
max_shared_subscriptions = 10
max_queued_bytes = 1000000
max_retained_bytes = 1000000

[users.guest]
anonymous = true
subscribe = ["public/#"]

[users.sensor]
certificate = true
"""
# For each client id, the options with which the client connects, and its subscriptions.
SESSIONS = {
    "five": ("-V 5 -x 604800", "-q 2 -t ada/all/# -D subscribe subscription-identifier 7"),
    "three": ("-V 311", "-q 1 -t ada/all/plain -t ada/+/will"),
    "shared": ("-V 5 -x 604800", "-q 1 -t $share/workers/ada/jobs"),
    "stalled": ("-V 5 -x 604800", "-q 2 -t ada/open"),
}
QUEUED = [
    "-t ada/all/plain -m first -q 1",
    "-t ada/all/plain -m second -q 2",
    "-t ada/all/bytes -f bytes -q 1",
    "-t ada/all/Zürich -m {} -q 1 -D publish content-type text/json -D publish user-property a b",
    "-t ada/open -m unacknowledged -q 1",
    "-t ada/open -m unreceived -q 2",
]
# A message on each of these topics after the restart shows that the subscriptions are back.
PROBES = ["ada/all/plain", "ada/jobs", "ada/open"]
# The topic, QoS, subscription identifier, content type, user properties, and the payload in hex.
FORMAT = "%t|%q|%S|%C|%P|%x"


def previous_script() -> Any:
    """The script of the release before, directed to this release's folder."""
    spec = importlib.util.spec_from_file_location("previous", HERE.parent / "be049dba/make.py")
    assert spec and spec.loader
    script: Any = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(script)
    script.STORED = STORED
    return script


def spawn(command: list[str], **options: Any) -> subprocess.Popen[str]:
    process = subprocess.Popen(command, text=True, **options)
    atexit.register(process.kill)
    return process


def kill(process: subprocess.Popen[Any]) -> None:
    process.kill()
    process.wait()


def sessions(script: Any, folder: pathlib.Path, password: str) -> None:
    """A broker that is killed with queued messages, open deliveries and a pending will."""
    login = ["-h", "127.0.0.1", "-u", "ada", "-P", password]
    command = [script.PROGRAM, "keygen", "--mqtt-password", "ada"]
    users = folder / "sessions-users.toml"
    users.write_text(subprocess.check_output(command, input=password, text=True) + USERS)
    shutil.copy(users, STORED)
    settings = {"SPINGLASS_MQTT": "127.0.0.1:1883", "SPINGLASS_MQTT_USERS": str(users)}

    def subscriber(name: str, options: str) -> list[str]:
        return ["mosquitto_sub", *login, "-i", name, *options.split()]

    def publish(words: str) -> None:
        subprocess.run(["mosquitto_pub", *login, "-V", "5", *words.split()], cwd=folder, check=True)

    with mock.patch.dict(os.environ, settings | FUTURE):
        agent = script.Agent(folder, "n5", 7710)
    for name, (options, topics) in SESSIONS.items():
        subprocess.run(subscriber(name, f"-c {options} {topics} -E"), check=True)
    subprocess.run(subscriber("ended", "-c -q 1 -t ada/# -E"), check=True)
    stalled = spawn(subscriber("stalled", f"-c {' '.join(SESSIONS['stalled'])}"))
    will = "--will-topic ada/all/will --will-payload gone --will-qos 1"
    mortal = spawn(subscriber("mortal", f"-t ada/none {will}"))
    # The broker saves changes within a second, so they follow the snapshot in separate writes.
    time.sleep(3)
    stalled.send_signal(signal.SIGSTOP)
    subprocess.run(subscriber("ended", "-t ada/none -E"), check=True)
    (folder / "bytes").write_bytes(bytes(range(256)))
    for words in QUEUED:
        publish(words)
    time.sleep(3)
    for process in (agent.process, stalled, mortal):
        kill(process)
    script.keep("sessions", [agent], {})

    # The tests expect what the release itself makes of these files.
    with mock.patch.dict(os.environ, settings):
        agent = script.Agent(folder, "n5", 7710)
    for topic in PROBES:
        publish(f"-t {topic} -m probe -q 1")
    # The will is due after 12 s.
    time.sleep(20)
    received = {}
    for name, (options, _) in SESSIONS.items():
        command = subscriber(name, f"-c {options} -t ada/none -F {FORMAT} -W 2")
        lines = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False).stdout
        received[name] = {"options": options, "received": sorted(lines.splitlines())}
    agent.stop()
    expected = STORED / "sessions/expected.json"
    facts = {"format": FORMAT, "probes": PROBES, "sessions": received}
    facts |= json.loads(expected.read_text())
    expected.write_text(json.dumps(facts, indent=1, ensure_ascii=False) + "\n")


def long_leases(script: Any, folder: pathlib.Path) -> None:
    """A lock whose lease a slow disk has lengthened: first in the log, then in a snapshot."""
    agent = script.Agent(folder, "n6", 7710)
    script.write(agent, "first")
    slow = f"strace -qqf -o /dev/null -e inject=fdatasync:delay_exit=3500ms -p {agent.process.pid}"
    strace = spawn(slow.split())
    time.sleep(1)
    lock = agent.request("POST", "/v1/locks/held")
    fence = json.loads(lock.readline())["fence"]
    time.sleep(20)
    strace.terminate()
    strace.wait()
    facts = {"keys": agent.entries(), "fence": fence}
    script.keep("lease-in-log", [agent], facts)
    # From here on, renewals ask for the shortest lease.
    time.sleep(3)
    log = agent.folder / "state.store"
    inode = log.stat().st_ino

    def is_compacted() -> bool:
        agent.request("PUT", "/v1/kv/filler", b"x" * 1_000_000).read()
        return bool(log.stat().st_ino != inode)

    script.wait_for("the log is compacted", is_compacted)
    agent.run("kv delete filler")
    kill(agent.process)
    extension = re.search(rb'"extensions":\[\[\d+,\{"secs":(\d+)', log.read_bytes())
    assert extension and int(extension[1]) >= 20, f"the snapshot has no long lease: {extension}"
    script.keep("lease-in-snapshot", [agent], facts)
    saved = STORED / "lease-in-snapshot/n6/state.store"
    subprocess.run(["gzip", "--no-name", "--best", saved], check=True)


def authority(script: Any) -> None:
    """An authority that has renewed the certificate of one of two members."""
    folder = STORED / "authority"
    folder.mkdir()
    for words in [
        "ca init example.org --dir . --days 36500",
        "ca issue /usa/n1 --ca . --out first --days 36400",
        "ca issue /usa/n2 --ca . --out other --days 36400",
        "ca issue /usa/n1 --ca . --out renewed --identity first.key --days 36400",
    ]:
        subprocess.run([script.PROGRAM, *words.split()], cwd=folder, check=True)
    (folder / "other.key").unlink()


def recording(script: Any, folder: pathlib.Path) -> None:
    """The recording of an agent that receives a message from another."""
    with mock.patch.dict(os.environ, SPINGLASS_RECORD=str(STORED / "recording")):
        receiver = script.Agent(folder, "n7", 7710)
    sender = script.Agent(folder, "n8", 7711)
    script.wait_for("both meet", lambda: len(json.loads(sender.run("members --json"))) == 2)
    events = receiver.request("GET", "/v1/topics/news?buffered=true")
    sender.request("POST", "/v1/topics/news?keep=1", b"one").read()
    next(line for line in events if line.startswith(b"data:"))
    events.close()
    receiver.stop()
    sender.stop()


def main() -> None:
    previous = previous_script()
    with mock.patch.dict(os.environ):
        previous.main()
    script = previous.earlier_script()
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        (folder / "token").write_text(script.TOKEN)
        shutil.copy(STORED / "group.key", folder)
        sessions(script, folder, previous.PASSWORD)
        long_leases(script, folder)
        recording(script, folder)
    authority(script)


if __name__ == "__main__":
    main()
