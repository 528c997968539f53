"""Runs scenarios concurrently, in namespaces that have no way out.

A case is a test as `main.rs` lists it. It has one scenario, or one for each of its variants, such
as the versions of MQTT. A scenario's name is that of its case, then a comma and the variant.
"""

import argparse
import inspect
import os
import resource
import sys
import time
import traceback
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[4] / "tests/testbed"))
import fixtures
import waiting

HERE = Path(__file__).resolve().parent
MANUAL = HERE.parents[3] / "docs/reference"
# The other scripts import these from here, since this module sets the path.
run, wait, HANG_LIMIT = fixtures.run, waiting.wait, waiting.HANG_LIMIT


def equal(found, expected):
    assert found == expected, f"found {found!r:.700}, expected {expected!r:.700}"


def case_of(scenario: str) -> str:
    return scenario.split(",")[0]


def isolate(description: str, cases: Iterable[str], **flags: str) -> argparse.Namespace:
    """Runs this script again in new namespaces, with which all its processes and files end.

    Returns the command line.
    """
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument("program", help="the spinglass binary")
    parser.add_argument("only", nargs="*", help="run only scenarios whose name contains this")
    parser.add_argument("--case", help="run only the scenarios of this case")
    parser.add_argument("--list", action="store_true", help="print the cases, and run none")
    for flag, text in flags.items():
        parser.add_argument(f"--{flag}", action="store_true", help=text)
    arguments = parser.parse_intermixed_args()
    arguments.cases = sorted(set(map(case_of, cases)))
    if arguments.list:
        print(*arguments.cases, sep="\n")
        sys.exit()
    clients = Path(os.environ.get("SPINGLASS_CLIENTS", sys.prefix)).resolve()
    os.umask(0o077)
    fixtures.isolate("/run/mqtt", arguments.program)
    os.environ.pop("SPINGLASS_CLIENTS", None)
    os.environ["NODE_PATH"] = str(clients / "node/node_modules")
    os.environ["PATH"] += ":/usr/sbin"
    _, limit = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(limit, 65536), limit))
    return arguments


def scenarios_in(module: str) -> dict[str, Callable[[], None]]:
    """The scenarios of a module: all its own functions that have no parameters."""
    functions = (it for it in vars(sys.modules[module]).values() if inspect.isfunction(it))
    own = (it for it in functions if it.__module__ == module)
    return {it.__name__: it for it in own if not inspect.signature(it).parameters}


def run_all(scenarios, arguments, workers):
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

    equal(sorted(set(map(case_of, scenarios))), arguments.cases)
    names = [name for name in scenarios if any(part in name for part in arguments.only or [""])]
    names = [name for name in names if arguments.case in (None, case_of(name))]
    assert names, "no scenario matches"
    with ThreadPoolExecutor(workers) as pool:
        results = list(pool.map(passes, names))
    panics = [log for log in Path().glob("*.log") if "panicked" in log.read_text(errors="replace")]
    for log in panics:
        print(f"PANIC in {log}\n{log.read_text(errors='replace')[-4000:]}")
    print(f"{sum(results)} of {len(results)} passed")
    if panics or not all(results):
        sys.exit(1)
