"""Makes the stored files of a release, by running its program.

    unshare -n python3 tests/released/make.py PROGRAM

It runs as root, in a network of its own. Keys and certificates are for tests only.
"""

import atexit
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request

HERE = pathlib.Path(__file__).resolve().parent
PROGRAM = str(pathlib.Path(sys.argv[1]).resolve())
TOKEN = "for-tests-only-for-tests-only"
POLICY = """\
[[rule]]
who = "spiffe://example.org/usa/bad"
deny = "publish **"

[[rule]]
who = ["spiffe://example.org/**"]
allow = ["join /**", "publish **", "subscribe **", "write * in /**", "install * in /**",
         "rotate", "respond", "govern", "door relay"]
"""


def run(words, folder, given=None):
    """Runs a command of the release."""
    command = [PROGRAM, *words.split()]
    return subprocess.run(command, cwd=folder, check=True, capture_output=True, input=given).stdout


class Agent:
    """An agent of the release."""

    def __init__(self, folder, name, region, port, papers, more=()):
        self.folder, self.socket = folder, str(folder / f"{name}.sock")
        seeds = ",".join(f"127.0.0.1:{port}" for port in (7710, 7720, 7730))
        command = [PROGRAM, "agent", "--json", "--name", name, "--region", region, "--no-facts",
                   "--bind", f"127.0.0.1:{port}", "--seeds", seeds, "--socket", self.socket,
                   "--http", "127.0.0.1:0", "--no-sql", "--http-token", "token",
                   "--state", f"{name}.state", "--identity", f"{name}.key", *papers, *more]
        self.process = subprocess.Popen(command, cwd=folder, stdout=subprocess.PIPE)
        atexit.register(self.process.kill)
        started = json.loads(self.process.stdout.readline())
        self.id, self.http = started["id"], started["http"]

    def ask(self, method, path, body=None, headers=None):
        request = urllib.request.Request(f"http://{self.http}{path}", method=method, data=body)
        for name, value in {"Authorization": f"Bearer {TOKEN}", **(headers or {})}.items():
            request.add_header(name, value)
        return urllib.request.urlopen(request, timeout=30)

    def publish(self, topic, body, query="", headers=None):
        self.ask("POST", f"/v1/topics/{topic}{query}", body, headers).read()

    def hear(self, topic, messages):
        """Subscribes, and reads so many messages in the background."""
        stream = self.ask("GET", f"/v1/topics/{topic}")

        def read():
            heard = 0
            while heard < messages:
                heard += stream.readline().startswith(b"data:")

        thread = threading.Thread(target=read, daemon=True)
        thread.start()
        return lambda: not thread.is_alive()

    def command(self, *words):
        command = [PROGRAM, *words, "--socket", self.socket]
        done = subprocess.run(command, cwd=self.folder, check=True, capture_output=True, text=True)
        return done.stdout.strip()

    def members(self):
        return json.load(self.ask("GET", "/v1/zones"))[0]["summary"].get("nmembers")

    def stop(self):
        self.command("leave")
        self.process.wait(timeout=30)


def wait_for(what, holds):
    for _ in range(300):
        try:
            if holds():
                return
        except subprocess.CalledProcessError:
            pass  # A command fails until its answer is there.
        time.sleep(0.1)
    sys.exit(f"not within 30 s: {what}")


def fleet(folder, papers, recording):
    """Three agents do everything that members do with each other."""
    first = Agent(folder, "n1", "/usa", 7710, papers("n1"))
    more = ["--record", str(recording)] if recording else []
    second = Agent(folder, "n2", "/usa", 7720, papers("n2"), more)
    third = Agent(folder, "n3", "/eu", 7730, papers("n3"))
    agents = [first, second, third]
    wait_for("all agents know each other", lambda: all(it.members() == 3 for it in agents))

    readers = [second.hear("news", 5), second.hear("grid%2F%23", 1)]
    first.command("table", "set", "load", "0.5")
    third.command("table", "set", "load", "2")
    third.command("summary", "install", "load", "SELECT MIN(load) AS load FROM zone")
    time.sleep(3)
    headers = {"Spinglass-Headers": '{"price": 12.5, "symbol": "IBM"}'}
    first.publish("news", b"one", "", headers)
    first.publish("news", b"two", "?keep=2")
    third.publish("news", b"three")
    third.publish("news", b"x" * 5000)
    first.publish("news", b"to all", "?for_all=true")
    first.publish("grid%2Fny", b"50.0")
    wait_for("all messages arrive", lambda: all(reader() for reader in readers))
    wait_for("kept messages arrive", third.hear("news?buffered=true", 2))

    (folder / "object").write_bytes(bytes(range(256)) * 12)
    first.command("table", "set", "doc", "--file", "object")
    wait_for("the object's name arrives", lambda: second.command("table", "get", "doc", "--of", "n1"))
    second.command("table", "get", "doc", "--of", "n1", "--to", "copy")
    second.command("query", "SELECT id, load FROM hosts ORDER BY load")
    return agents


def stored(folder):
    """Keys, certificates, rules, and what an agent stores of itself."""
    (folder / "policy.toml").write_text(POLICY)
    (folder / "token").write_text(TOKEN + "\n")
    run("keygen --group group.key", folder)
    run("keygen --relay relay.key --of group.key", folder)
    users = run("keygen --sql-password alice", folder, b"for tests only\n")
    (folder / "users.toml").write_bytes(users)
    run("ca init example.org --dir ca --days 36500", folder)
    run("ca certify-zone /usa --ca ca --dir usa --days 36400", folder)
    for name in ("n1", "n2"):
        run(f"keygen --identity {name}.key --public {name}.pub", folder)
        run(f"ca issue /usa/{name} --ca usa --public-key {name}.pub --out {name} --days 36300", folder)
    run("ca issue /eu/n3 --ca ca --out n3 --days 36300", folder)
    # Not a member yet: a test has it hear what the others say.
    run("ca issue /usa/n4 --ca usa --out n4 --days 36300", folder)
    run("ca issue /usa/n5 --ca usa --out n5 --days 36300", folder)
    run("ca revoke n5.crt --ca usa", folder)


def main():
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    keep = HERE / "stored"
    shutil.rmtree(keep, ignore_errors=True)
    keep.mkdir()
    (keep / "FOR-TESTS-ONLY").write_text("All keys and certificates here are public.\n")
    folder = pathlib.Path(tempfile.mkdtemp())
    os.environ.pop("SPINGLASS_SOCKET", None)
    stored(folder)

    group = lambda _: ["--group-key", "group.key"]
    agents = fleet(folder, group, folder / "recording")
    time.sleep(6)  # The agents store the addresses of those that they know.
    for name in ("n2.state", "n2.state.peers"):
        shutil.copy(folder / name, keep / name.removeprefix("n2."))
    (keep / "n2.id").write_text(agents[1].id + "\n")
    for agent in agents:
        agent.stop()

    # The third one gets the group's key from the others.
    papers = lambda name: ["--certificate", f"{name}.crt", "--trust", "ca/ca.crt",
                           "--policy", "policy.toml", *(group(name) if name != "n3" else [])]
    for state in folder.glob("*.state*"):
        state.unlink()
    agents = fleet(folder, papers, None)
    agents[0].command("keys", "rotate")
    epoch = lambda agent: agent.command("keys", "show")
    wait_for("all agents have the next key", lambda: {*map(epoch, agents)} == {"epoch 1"})
    agents[0].command("respond", "revoke", "usa/revoked.crl")
    time.sleep(3)
    for agent in agents:
        agent.stop()

    for name in ("group.key", "relay.key", "users.toml", "policy.toml", "token", "recording",
                 *(f"n{at}.{ending}" for at in range(1, 6) for ending in ("key", "crt")),
                 "n1.pub"):
        shutil.copy(folder / name, keep / name)
    for name in ("ca/ca.crt", "ca/ca.key", "usa/ca.crt", "usa/ca.key", "usa/revoked.crl"):
        (keep / name).parent.mkdir(exist_ok=True)
        shutil.copy(folder / name, keep / name)
    shutil.rmtree(folder)


main()
