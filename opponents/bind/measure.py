"""Measures SRV answers with ten servers by DNS: an agent's, and BIND's from a zone file.

Usage: measure.py PROGRAM, the program `spinglass`. Needs Debian's packages bind9 and dnsperf. Prints
a line of JSON: answers per second of processor time, and the 99th percentile at 20,000 a second.
"""

import json
import os
import re
import subprocess
import sys
import tempfile
import time
from pathlib import Path

SERVERS = 10
SECONDS = 5
NAME = "web.service.spinglass SRV\n"
Process = subprocess.Popen[str] | subprocess.Popen[bytes]
TICKS = os.sysconf("SC_CLK_TCK")

NAMED = """
options {{ directory "{folder}"; listen-on port {port} {{ 127.0.0.1; }}; listen-on-v6 {{ none; }};
  recursion no; pid-file "{folder}/pid"; session-keyfile "{folder}/session"; }};
controls {{ }};
zone "spinglass" {{ type master; file "zone"; }};
"""


def processor_seconds(process: Process) -> float:
    fields = Path(f"/proc/{process.pid}/stat").read_text().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / TICKS


def ask(folder: Path, port: int, more: list[str]) -> str:
    command = ["dnsperf", "-e", "-s", "127.0.0.1", "-p", str(port), "-d", str(folder / "names")]
    run = subprocess.run([*command, "-l", str(SECONDS), *more], capture_output=True, text=True, check=True)
    return run.stdout


def measured(process: Process, folder: Path, port: int) -> dict[str, float]:
    before = processor_seconds(process)
    said = ask(folder, port, ["-c", "8", "-q", "200"])
    spent = processor_seconds(process) - before
    (answers,) = re.findall(r"Queries completed:\s+(\d+)", said)
    (size,) = re.findall(r"response (\d+)", said)
    if int(size) < 40 * SERVERS:
        sys.exit(f"answers of {size} bytes can't name all servers")
    steady = ask(folder, port, ["-c", "4", "-Q", "20000", "-v"])
    late = sorted(float(line.split()[-1]) for line in steady.splitlines() if line.startswith("> NOERROR"))
    return {"per_core": round(int(answers) / spent), "p99_ms": round(1000 * late[len(late) * 99 // 100], 3)}


def spinglass(program: str, folder: Path) -> dict[str, float]:
    environment = os.environ | {"SPINGLASS_SOCKET": str(folder / "socket")}
    start = [program, "agent", "--json", "--no-http", "--no-sql", "--dns", "127.0.0.1:0", "--seeds", "127.0.0.1:1"]
    agent = subprocess.Popen(start, env=environment, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
    try:
        assert agent.stdout is not None
        port = int(json.loads(agent.stdout.readline())["dns"].rsplit(":", 1)[1])
        for number in range(SERVERS):
            service = ["--port", str(8000 + number), "--address", f"10.0.0.{number + 1}", "--check", "none"]
            subprocess.run(
                [program, "service", "add", "web", *service], env=environment, check=True, stdout=subprocess.DEVNULL
            )
        time.sleep(0.5)
        return measured(agent, folder, port)
    finally:
        agent.terminate()
        agent.wait()


def bind(folder: Path, port: int) -> dict[str, float]:
    lines = ["$TTL 0", "@ IN SOA ns hostmaster 1 3600 600 86400 0", "@ IN NS ns", "ns IN A 127.0.0.1"]
    for number in range(SERVERS):
        lines.append(f"web.service IN SRV 0 100 {8000 + number} h{number}.addr")
        lines.append(f"h{number}.addr IN A 10.0.0.{number + 1}")
    (folder / "zone").write_text("\n".join(lines) + "\n")
    (folder / "named.conf").write_text(NAMED.format(folder=folder, port=port))
    folder.chmod(0o777)
    start = ["named", "-c", str(folder / "named.conf"), "-f", "-n", "1", "-U", "1"]
    named = subprocess.Popen(start, stderr=subprocess.DEVNULL)
    try:
        time.sleep(2)
        return measured(named, folder, port)
    finally:
        named.terminate()
        named.wait()


def main() -> None:
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        (folder / "names").write_text(NAME)
        print(json.dumps({"spinglass": spinglass(sys.argv[1], folder), "bind": bind(folder, 7853)}))


if __name__ == "__main__":
    main()
