"""Runs scenarios concurrently, in namespaces that have no way out."""

import argparse
import os
import resource
import subprocess
import sys
import time
import traceback
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

HERE = Path(__file__).resolve().parent
MANUAL = HERE.parents[3] / "docs/reference"
# The limit of every wait, in seconds. Only a failing test reaches it.
DEADLINE = float(os.environ.get("MQTT_TEST_DEADLINE", "90"))


def run(words, *more, stdin=""):
    command = [*words.split(), *more]
    done = subprocess.run(
        command, input=stdin, capture_output=True, text=True, timeout=120, check=False
    )
    assert done.returncode == 0, f"{command}: {done.stderr}"
    return done.stdout


def equal(found, expected):
    assert found == expected, f"found {found!r:.700}, expected {expected!r:.700}"


def wait(observe, expected=True, pause=0.2):
    """Waits until a function returns the expected value."""
    end = time.monotonic() + DEADLINE
    while (found := observe()) != expected and time.monotonic() < end:
        time.sleep(pause)
    equal(found, expected)


def isolate(description, **flags):
    """Runs this script again in new namespaces, with which all its processes and files end.

    Returns the command line.
    """
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument("program", help="the spinglass binary")
    parser.add_argument("only", nargs="*", help="run only scenarios whose name contains this")
    for flag, text in flags.items():
        parser.add_argument(f"--{flag}", action="store_true", help=text)
    arguments = parser.parse_intermixed_args()
    if os.environ.get("MQTT_TESTBED") != str(os.getpid()):
        unshare = "unshare --net --mount --pid --kill-child --mount-proc env MQTT_TESTBED=1"
        os.execvp("unshare", [*unshare.split(), sys.executable, "-B", "-u", *sys.argv])
    program = Path(arguments.program).resolve()
    clients = Path(os.environ.pop("SPINGLASS_CLIENTS", sys.prefix)).resolve()
    run("mount -t tmpfs -o mode=755 tmpfs /run")
    # The first namespace mounts /run/netns, which must not happen in two threads at once.
    run("ip netns attach home 1")
    os.umask(0o077)
    os.mkdir("/run/mqtt")
    os.chdir("/run/mqtt")
    os.environ.update(HOME="/run/mqtt", XDG_RUNTIME_DIR="/run/mqtt")
    os.environ["NODE_PATH"] = str(clients / "node/node_modules")
    os.environ["PATH"] += ":/usr/sbin"
    Path("spinglass").symlink_to(program)
    run("./spinglass keygen --group group.key")
    _, limit = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(limit, 65536), limit))
    return arguments


def by_name(*functions):
    return {function.__name__: function for function in functions}


def run_all(scenarios, only, workers):
    """Runs functions by name, and exits with the result."""

    def passes(name):
        start = time.monotonic()
        try:
            scenarios[name]()
        except Exception:  # noqa: BLE001 - the other scenarios must still run
            print(f"FAILED {name}\n{traceback.format_exc()}", end="")
            return False
        print(f"ok {name} ({time.monotonic() - start:.1f} s)\n", end="")
        return True

    names = [name for name in scenarios if not only or any(part in name for part in only)]
    assert names, f"no scenario matches {only}"
    with ThreadPoolExecutor(workers) as pool:
        results = list(pool.map(passes, names))
    panics = [log for log in Path().glob("*.log") if "panicked" in log.read_text(errors="replace")]
    for log in panics:
        print(f"PANIC in {log}\n{log.read_text(errors='replace')[-4000:]}")
    print(f"{sum(results)} of {len(results)} passed")
    if panics or not all(results):
        sys.exit(1)
