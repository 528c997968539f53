"""Tests of the console with a simulated agent.

`python -m unittest discover -s tests` runs all of them, after `npm ci`. `browser.py` says what they need.
"""

import json
import subprocess
import urllib.request
from collections.abc import Callable
from contextlib import ExitStack
from datetime import datetime
from pathlib import Path

from browser import HANG_LIMIT, PAGES, PHONE, BrowserTest, Daemon, Page, expect, wait

ROOT = Path(__file__).parent.parent


def alarm(kind: str, says: str, *, severe: bool = False) -> dict[str, object]:
    """An element of /v1/alarms."""
    return {"kind": kind, "says": says, "advice": "check it", "severe": severe, "since": "2026-01-01T00:00:00Z"}


class ConsoleTest(BrowserTest):
    """Tests that share a simulated agent, which restarts for each class."""

    # Options of dev/server.ts.
    options: tuple[str, ...] = ("--machines", "1000", "--calm")
    agent: Daemon

    @classmethod
    def setUpClass(cls) -> None:
        command = ["node", "tools/run.js", "dev/server.ts", "--port", "0", "--build-once", *cls.options]
        cls.agent = Daemon(command, cwd=ROOT, stdout=subprocess.PIPE, text=True)
        cls.addClassCleanup(cls.stop_agent)
        cls.site = cls.agent.stdout.readline().strip()
        assert cls.site, "the simulated agent did not start"

    @classmethod
    def stop_agent(cls) -> None:
        """Stops the simulated agent."""
        cls.agent.terminate()
        cls.agent.wait()
        cls.agent.stdout.close()

    def request(self, method: str, path: str, body: object = None) -> bytes:
        """Sends a request to the agent, with a body in JSON. Returns the response's body."""
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(self.site + path, data, method=method)
        with urllib.request.urlopen(request, timeout=HANG_LIMIT) as response:
            return response.read()

    def inject(self, what: str) -> None:
        """Injects an event, such as `fail/fra-002`: see dev/server.ts."""
        self.request("POST", f"dev/{what}")

    def inject_fault(self, what: str, undo: str) -> Callable[[], None]:
        """Injects an event that later tests must not see. Returns a function that undoes it before the test ends."""
        undoing = ExitStack()
        self.addCleanup(undoing.close)
        undoing.callback(self.inject, undo)
        self.inject(what)
        return undoing.close

    def open_with(self, address: str, responses: dict[str, object], **options: object) -> Page:
        """Opens a page that gets the given JSON from some endpoints, such as `alarms` for /v1/alarms."""
        page = self.open("v1/agent", **options)
        for name, body in responses.items():
            page.route(f"**/v1/{name}", lambda route, _, body=body: route.fulfill(json=body))
        page.goto(self.site + address)
        return page

    def failed_at(self, name: str) -> datetime:
        """The local time of a machine's failure."""
        events = json.loads(self.request("GET", "v1/history"))["events"]
        at = next(it["at"] for it in events if (it["kind"], it["name"]) == ("failed", name))
        return datetime.fromisoformat(at).astimezone()


__all__ = ["PAGES", "PHONE", "ROOT", "ConsoleTest", "Page", "alarm", "expect", "wait"]
