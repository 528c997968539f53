"""Shows that the memory of three agents levels off under a steady mixed load.

    python3 tests/benchmarks/soak.py target/release MINUTES

It needs what `each_interface.py` needs. The last line is a report in JSON, with the largest agent's
resident memory at the end of each twelfth of the run.
"""

import itertools
import json
import sys
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "testbed"))
from interfaces import load
from interfaces.rig import HTTP_PORT, MQTT_PORT, TOKEN, Rig
from interfaces.state import caller
from usage import megabytes

STEPS_PER_SECOND = 30
SAMPLES = 12
KEYS = 10_000
# With this size, MQTT's caches are full after about 65,000 steps, as the store's log is. Whatever
# grows in the rest of an hour is a leak.
STATUS = b"x" * 1000


def packet(kind: int, *fields: bytes) -> bytes:
    body = b"".join(fields)
    high, low = divmod(len(body), 128)
    return bytes([kind, low | 128, high] if high else [kind, low]) + body


def text(words: str) -> bytes:
    return len(words).to_bytes(2) + words.encode()


def visit(rig: Rig, step: int) -> None:
    """A new device connects, subscribes, publishes a retained message and goes."""
    with rig.connect(step % 3, MQTT_PORT) as device:
        device.sendall(packet(0x10, text("MQTT"), b"\4\2\0\0", text(f"device{step}")))
        load.read_bytes(device, 4)
        device.sendall(packet(0x82, b"\0\1", text(f"commands/{step}"), b"\0"))
        device.sendall(packet(0x33, text(f"status/{step % KEYS}"), b"\0\2", STATUS))
        load.read_bytes(device, 9)
        device.sendall(packet(0xE0))


def main() -> None:
    programs, seconds = Path(sys.argv[1]).resolve(), 60 * float(sys.argv[2])
    samples: list[float] = []
    with ExitStack() as stack:
        folder = stack.enter_context(tempfile.TemporaryDirectory(dir="/var/tmp"))
        rig = Rig(stack, programs, Path(folder))
        rig.spawn(stack, 1, rig.agents[1].command("recv orders/#"))
        call = caller(stack.enter_context(rig.connect(0, HTTP_PORT)), TOKEN)
        began = time.monotonic()
        for step in itertools.count():
            visit(rig, step)
            call("PUT", f"/v1/kv/key{step % KEYS}", {"step": step})
            call("PUT", f"/v1/items?topic=ships&key={step}&ttl=60", {"step": step})
            call("POST", f"/v1/topics/orders%2F{step % KEYS}", {"step": step})
            elapsed = time.monotonic() - began
            if elapsed >= seconds * (len(samples) + 1) / SAMPLES:
                samples.append(max(megabytes(agent.process.pid) for agent in rig.agents))
                print(f"{elapsed:.0f} s, {step} steps: {samples[-1]} MB", file=sys.stderr)
            if len(samples) == SAMPLES:
                break
            time.sleep(max(0, step / STEPS_PER_SECOND - elapsed))
    print(json.dumps({"megabytes": samples, "steps": step}))


if __name__ == "__main__":
    main()
