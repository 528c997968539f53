"""Makes the stored files of release be049dba, by running its program.

    unshare -n python3 tests/released/be049dba/make.py PROGRAM

It runs as root, in a network of its own, and needs mosquitto's clients. The store and the services
are made by the steps of the release before. The keys and passwords are for tests only.
"""

import importlib.util
import json
import os
import pathlib
import shutil
import subprocess
import tempfile
from typing import Any

HERE = pathlib.Path(__file__).resolve().parent
STORED = HERE / "stored"
PASSWORD = "for tests only"
LOGIN = ["-h", "127.0.0.1", "-u", "ada", "-P", PASSWORD, "-V", "5"]
# The topic, QoS, content type, user properties, and the payload in hex.
FORMAT = "%t|%q|%C|%P|%x"
RETAINED = [
    "-t ada/plain -m first",
    "-t ada/plain -m second -q 1",
    "-t ada/Zürich -m grüezi",
    "-t ada/bytes -f bytes -q 1",
    "-t ada/typed -m {} -D publish content-type application/json -D publish user-property a b",
    "-t ada/expires -m later -D publish message-expiry-interval 4000000000",
    "-t ada/deleted -m soon -q 1",
    "-t ada/deleted -n -q 1",
]


def earlier_script() -> Any:
    """The script of the release before, directed to this release's folder."""
    spec = importlib.util.spec_from_file_location("earlier", HERE.parent / "13de4b8a/make.py")
    assert spec and spec.loader
    script: Any = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(script)
    script.STORED = STORED
    return script


def export_and_id(script: Any, folder: pathlib.Path) -> None:
    """Exports the lone agent's store, and notes its id."""
    facts = json.loads((STORED / "lone/expected.json").read_text())
    shutil.copytree(STORED / "lone/n0", folder / "n0")
    for name, size in facts["agents"]["n0"]["files"].items():
        os.truncate(folder / "n0" / name, size)
    agent = script.Agent(folder, "n0", 7710)
    (STORED / "export.json").write_text(agent.run("kv export"))
    facts["store"] = json.loads(agent.run("kv status --json"))["id"]
    (STORED / "lone/expected.json").write_text(json.dumps(facts, indent=1, ensure_ascii=False) + "\n")
    agent.stop()


def broker(script: Any, folder: pathlib.Path) -> None:
    """One agent with a user and retained messages. It is killed."""
    command = [script.PROGRAM, "keygen", "--mqtt-password", "ada"]
    user = subprocess.check_output(command, input=PASSWORD, text=True)
    users = STORED / "mqtt-users.toml"
    users.write_text(user + 'publish = ["%u/#"]\nsubscribe = ["ada/#", "clients/%c"]\n')
    shutil.copy(users, folder)
    (folder / users.name).chmod(0o600)
    os.environ.update(SPINGLASS_MQTT="127.0.0.1:1883", SPINGLASS_MQTT_USERS=f"../{users.name}")
    agent = script.Agent(folder, "n4", 7710)
    (folder / "bytes").write_bytes(bytes(range(256)))
    for words in RETAINED:
        subprocess.run(["mosquitto_pub", *LOGIN, "-r", *words.split()], cwd=folder, check=True)
    command = ["mosquitto_sub", *LOGIN, "-t", "ada/#", "-q", "1", "-F", FORMAT, "-W", "2"]
    lines = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False).stdout
    agent.process.kill()
    agent.process.wait()
    script.keep("broker", [agent], {"format": FORMAT, "retained": sorted(lines.splitlines())})


def main() -> None:
    script = earlier_script()
    os.umask(0o077)
    script.main()
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        (folder / "token").write_text(script.TOKEN)
        shutil.copy(STORED / "group.key", folder)
        export_and_id(script, folder)
        broker(script, folder)
    # The snapshot has 16 MiB of the history of watches.
    subprocess.run(["gzip", "--no-name", "--best", STORED / "lone/n0/state.store"], check=True)


if __name__ == "__main__":
    main()
