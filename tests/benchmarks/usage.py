"""The memory and processor time of running processes."""

import time
from pathlib import Path

IDLE_SECONDS = 20


def megabytes(pid: int, field: str = "VmRSS") -> float:
    """A process's resident memory."""
    status = Path(f"/proc/{pid}/status").read_text()
    return round(int(status.split(f"{field}:")[1].split()[0]) * 1024 / 1e6, 1)


def idle_percent(pids: list[int]) -> list[float]:
    """The share of a core that each process uses in the next `IDLE_SECONDS`."""

    def seconds(pid: int) -> float:
        threads = Path(f"/proc/{pid}/task").glob("*/schedstat")
        return sum(int(thread.read_text().split()[0]) for thread in threads) / 1e9

    before = {pid: seconds(pid) for pid in pids}
    time.sleep(IDLE_SECONDS)
    return [round(100 * (seconds(pid) - before[pid]) / IDLE_SECONDS, 3) for pid in pids]
