"""Runs the measurements of docs/lab/benchmarks.md, and writes their results to one file.

That page says what to install and build. Needs root, and a machine with nothing else running.
"""

import argparse
import json
import os
import platform
import re
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "testbed"))
from fixtures import Namespace, run

ROOT = Path(__file__).resolve().parents[2]
RESULTS = ROOT / "docs/lab/benchmarks.json"
PEERS = ["spinglass-opponent-zenoh", "spinglass-opponent-nats"]
PROGRAMS = ["spinglass", "spinglass-lab", "link-emulator", *PEERS]
TIMEOUT_SECONDS = 600
# Options of `spinglass lab opponents`.
MESSAGE_LOADS = {
    "100 B, 16 members": "eager --runs 3 --members 16 --size 100",
    "1 KB, 2 members": "eager --runs 3 --members 2",
    "1 KB, 8 members": "eager --runs 3 --members 8 --tls",
    "1 KB, 16 members": "eager --runs 3 --members 16 --tls",
    "1 KB, 32 members": "eager --runs 3 --members 32 --tls",
    "7 KB, 32 members": "eager --runs 3 --members 32 --size 7168 --tls",
    "1 KB, 8 members that all send": "eager --runs 3 --members 8 --all-send",
}
GROUP_SIZES = [4, 8, 16, 32, 64]


def report_of(*command: str | Path) -> Any:
    """Runs a measurement, and returns the JSON on its last line, rounded to four digits."""
    output = subprocess.check_output(command, text=True, timeout=TIMEOUT_SECONDS)
    return json.loads(output.splitlines()[-1], parse_float=lambda it: float(f"{float(it):.4g}"))


def script(path: str, *arguments: str | Path) -> Any:
    return report_of(sys.executable, "-B", ROOT / path, *arguments)


def beside_peers(programs: Path, options: str) -> Any:
    """The medians of Spinglass, and then those of Zenoh and NATS."""
    words = f"lab opponents {options} --network bridge --json".split()
    peers = (f"--against={programs / peer}" for peer in PEERS)
    report = report_of(programs / "spinglass", *words, *peers)
    return report["ours"] + report["others"]


def messages(programs: Path) -> Any:
    return {name: beside_peers(programs, options) for name, options in MESSAGE_LOADS.items()}


def limited_links(programs: Path) -> Any:
    """Each member can send 25 Mbit/s. The runs are long, so that their start counts little."""
    options = "eager --runs 3 --link 25 --seconds 10 --members"
    return [it for size in GROUP_SIZES for it in beside_peers(programs, f"{options} {size}")]


def latency(programs: Path) -> Any:
    return beside_peers(programs, "cost --members 32 --rate 200 --seconds 4 --tls")


def wide_area(programs: Path) -> Any:
    return script("tests/benchmarks/wide_area.py", programs)


def scale(programs: Path) -> Any:
    program = programs / "spinglass"
    words = "lab fleet --agents 300 --real --idle-seconds 10 --json"
    with Namespace() as machine:
        fleet = report_of(*machine.prefix.split(), program, *words.split())
    return {"fleet": fleet, "topics": script("tests/scale/measure.py", program, "regions")}


def store(programs: Path) -> Any:
    return script("opponents/etcd/throughput.py", programs / "spinglass")


def mqtt(programs: Path) -> Any:
    path = "crates/spinglass-cli/tests/mqtt/benchmark.py"
    return script(path, programs / "spinglass", "throughput", "idle")


def idle(programs: Path) -> Any:
    return script("tests/benchmarks/idle.py", programs / "spinglass")


SECTIONS = {
    it.__name__: it
    for it in (messages, limited_links, latency, wide_area, scale, store, mqtt, idle)
}


def describe_machine() -> dict[str, object]:
    model = re.search(r"model name\s*: (.*)", Path("/proc/cpuinfo").read_text())
    packages = run("dpkg-query --show etcd-server mosquitto nats-server")
    return {
        "processor": model[1] if model else platform.machine(),
        "cores": len(os.sched_getaffinity(0)),
        "memory_gib": round(os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / 2**30),
        "linux": platform.release().partition("-")[0],
        "tcp": Path("/proc/sys/net/ipv4/tcp_congestion_control").read_text().strip(),
        "packages": dict(line.split() for line in packages.splitlines()),
    }


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", type=Path, help=f"a folder with {', '.join(PROGRAMS)}")
    parser.add_argument("--only", nargs="+", choices=SECTIONS, help="keep the other results")
    parser.add_argument("--commit", help="the commit of the programs (default: the checkout's)")
    parser.add_argument("--results", type=Path, default=RESULTS, help="default: %(default)s")
    options = parser.parse_args()
    if missing := [name for name in PROGRAMS if not (options.programs / name).is_file()]:
        parser.error(f"{options.programs} lacks {', '.join(missing)}: see docs/lab/benchmarks.md")
    if os.geteuid() != 0:
        parser.error("network namespaces need root")
    return options


def main() -> None:
    options = parse_options()
    programs = options.programs.resolve()
    os.environ["LINK_EMULATOR"] = str(programs / "link-emulator")
    commit = options.commit or run("git -C", ROOT, "describe", "--always", "--dirty").strip()
    results = {"commit": commit, "machine": describe_machine()}
    if options.only and options.results.exists():
        earlier = json.loads(options.results.read_text())
        if any(earlier.get(key) != value for key, value in results.items()):
            sys.exit(f"{options.results} is of another commit or machine: use --results NEW_FILE")
        results = earlier
    failed = []
    for name in options.only or SECTIONS:
        began = time.monotonic()
        try:
            results[name] = SECTIONS[name](programs)
        except (subprocess.CalledProcessError, subprocess.TimeoutExpired) as error:
            print(error.output or "", error, file=sys.stderr)
            results.pop(name, None)
            failed.append(name)
        options.results.write_text(json.dumps(results, indent=1) + "\n")
        print(f"{name}: {time.monotonic() - began:.0f} s", flush=True)
    if failed:
        sys.exit(f"failed: {', '.join(failed)}")


if __name__ == "__main__":
    main()
