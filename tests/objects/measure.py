"""Times the transfer of an object between two agents in network namespaces, at MTU 1,500.

Needs root, `ip`, and `tc` for --rate. Prints a list in JSON, with these for each run:

  command_s    the whole of `spinglass table get --to`
  transfer_s   until 99.9 % of the bytes had arrived at the fetcher's interface
  wire_bytes   these bytes; an offloaded run of datagrams has one set of headers
"""

import argparse
import contextlib
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "testbed"))
from fixtures import Agent, Namespace, connect, run

# From the block for documentation (RFC 5737).
ADDRESSES = ["192.0.2.1", "192.0.2.2"]
TIMEOUT_S = 300


def start_agent(program: pathlib.Path, machine: Namespace, name: str, address: str) -> Agent:
    """Starts an agent with default settings."""
    options = f"--log-level error --name {name} --group-key key"
    options += f" --bind {address}:7710 --seeds {ADDRESSES[0]}:7710"
    return Agent(machine, program, f"./{name}.sock", options.split())


def received_bytes(agent: Agent) -> int:
    counters = pathlib.Path(f"/proc/{agent.process.pid}/net/dev").read_text()
    return int(counters.split("lan0:")[1].split()[0])


def measure(holder: Agent, fetcher: Agent, size: int) -> dict[str, float]:
    content = os.urandom(size)
    pathlib.Path("original").write_bytes(content)
    name = subprocess.check_output(holder.command("table set doc --file original")).strip()
    get = fetcher.command("table get doc --of holder")
    for _ in range(300):
        if name in subprocess.run(get, capture_output=True, check=False).stdout:
            break
        time.sleep(0.1)
    else:
        raise SystemExit("the object's name did not reach the fetcher")

    before, start, seconds = received_bytes(fetcher), time.monotonic(), 0.0
    samples = [(0.0, 0)]
    with subprocess.Popen([*get, "--to", "copy"], stdout=subprocess.DEVNULL) as command:
        while command.poll() is None and seconds < TIMEOUT_S:
            time.sleep(0.005)
            seconds = time.monotonic() - start
            samples.append((seconds, received_bytes(fetcher) - before))
        command.kill()
    if command.returncode != 0 or pathlib.Path("copy").read_bytes() != content:
        raise SystemExit("the object did not arrive intact")
    total = samples[-1][1]
    transfer = next(at for at, received in samples if received >= 0.999 * total)
    return {"command_s": round(seconds, 2), "transfer_s": round(transfer, 2), "wire_bytes": total}


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("program", type=pathlib.Path, help="the program `spinglass`")
    parser.add_argument("--fetcher", type=pathlib.Path, help="another program for the fetcher")
    parser.add_argument("--bytes", type=int, default=16_000_000, help="the object's size")
    parser.add_argument("--runs", type=int, default=3, help="each has a new object")
    parser.add_argument("--rate", help="a limit for the holder's uplink, such as 100mbit")
    options = parser.parse_args()
    programs = [options.program.resolve(), (options.fetcher or options.program).resolve()]
    with contextlib.ExitStack() as stack:
        os.chdir(stack.enter_context(tempfile.TemporaryDirectory()))
        subprocess.check_output([programs[0], "keygen", "--group", "key"])
        near, far = (stack.enter_context(Namespace()) for _ in ADDRESSES)
        connect(near.interface("lan0", ADDRESSES[0]), far.interface("lan0", ADDRESSES[1]))
        if options.rate:
            limit = f"tbf rate {options.rate} burst 16k latency 500ms"
            run(f"{near.prefix} tc qdisc add dev lan0 root {limit}")
        holder = start_agent(programs[0], near, "holder", ADDRESSES[0])
        fetcher = start_agent(programs[1], far, "fetcher", ADDRESSES[1])
        print(json.dumps([measure(holder, fetcher, options.bytes) for _ in range(options.runs)]))


if __name__ == "__main__":
    main()
