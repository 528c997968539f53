"""Times the transfer of an object between two agents in network namespaces, at MTU 1,500.

Needs root, `ip`, and `tc` for --rate. Prints a line of JSON for each run:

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
import tempfile
import time

# From the block for documentation (RFC 5737).
ADDRESSES = ["192.0.2.1", "192.0.2.2"]
TIMEOUT_S = 300


def run(words: str) -> None:
    subprocess.run(words.split(), check=True)


def connect(stack: contextlib.ExitStack, rate: str | None) -> list[str]:
    """Creates the holder's and the fetcher's namespace, and a link between them."""
    names = [f"spinglass-{os.getpid()}-{role}" for role in ("holder", "fetcher")]
    for name in names:
        run(f"ip netns add {name}")
        stack.callback(run, f"ip netns delete {name}")
    run(f"ip -n {names[0]} link add lan0 type veth peer name lan0 netns {names[1]}")
    for name, address in zip(names, ADDRESSES, strict=True):
        run(f"ip -n {name} address add {address}/24 dev lan0")
        run(f"ip -n {name} link set lan0 mtu 1500 up")
        run(f"ip -n {name} link set lo up")
    if rate:
        run(f"tc -n {names[0]} qdisc add dev lan0 root tbf rate {rate} burst 16k latency 500ms")
    return names


class Agent:
    """An agent with default settings, named like its namespace."""

    def __init__(self, program: pathlib.Path, name: str, address: str) -> None:
        self.program, self.name = program, name
        options = f"agent --json --log-level error --name {name} --group-key key"
        command = self.command(f"{options} --bind {address}:7710 --seeds {ADDRESSES[0]}:7710")
        self.process = subprocess.Popen(
            ["ip", "netns", "exec", name, *command], stdout=subprocess.PIPE
        )
        if not (self.process.stdout and self.process.stdout.readline()):
            raise SystemExit(f"{name} did not start")

    def command(self, words: str) -> list[str]:
        return [str(self.program), *words.split(), "--socket", f"./{self.name}.sock"]

    def received_bytes(self) -> int:
        counters = pathlib.Path(f"/proc/{self.process.pid}/net/dev").read_text()
        return int(counters.split("lan0:")[1].split()[0])

    def close(self) -> None:
        self.process.kill()
        self.process.wait()


def measure(holder: Agent, fetcher: Agent, size: int) -> dict[str, float]:
    content = os.urandom(size)
    pathlib.Path("original").write_bytes(content)
    name = subprocess.check_output(holder.command("table set doc --file original")).strip()
    get = fetcher.command(f"table get doc --of {holder.name}")
    for _ in range(300):
        if name in subprocess.run(get, capture_output=True, check=False).stdout:
            break
        time.sleep(0.1)
    else:
        raise SystemExit("the object's name did not reach the fetcher")

    before, start, seconds = fetcher.received_bytes(), time.monotonic(), 0.0
    samples = [(0.0, 0)]
    with subprocess.Popen([*get, "--to", "copy"], stdout=subprocess.DEVNULL) as command:
        while command.poll() is None and seconds < TIMEOUT_S:
            time.sleep(0.005)
            seconds = time.monotonic() - start
            samples.append((seconds, fetcher.received_bytes() - before))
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
        holder, fetcher = (
            stack.enter_context(contextlib.closing(Agent(*machine)))
            for machine in zip(programs, connect(stack, options.rate), ADDRESSES, strict=True)
        )
        for _ in range(options.runs):
            print(json.dumps(measure(holder, fetcher, options.bytes)), flush=True)


if __name__ == "__main__":
    main()
