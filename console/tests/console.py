"""Tests of the console with a simulated agent.

`python -m unittest discover -s tests` runs all of them, after `npm ci`. `browser.py` says what they need.
"""

import subprocess
import urllib.request
from pathlib import Path

from browser import PAGES, PHONE, BrowserTest, Page, expect

ROOT = Path(__file__).parent.parent


class ConsoleTest(BrowserTest):
    """Tests that share a simulated agent, which restarts for each class."""

    # Options of dev/server.ts.
    options: tuple[str, ...] = ("--machines", "1000", "--calm")
    agent: subprocess.Popen[str]

    @classmethod
    def setUpClass(cls) -> None:
        command = ["node", "tools/run.js", "dev/server.ts", "--port", "0", *cls.options]
        cls.agent = subprocess.Popen(command, cwd=ROOT, stdout=subprocess.PIPE, text=True)
        cls.addClassCleanup(cls.stop_agent)
        cls.site = cls.agent.stdout.readline().strip()
        super().setUpClass()

    @classmethod
    def stop_agent(cls) -> None:
        """Stops the simulated agent."""
        cls.agent.terminate()
        cls.agent.wait()
        cls.agent.stdout.close()

    def inject(self, what: str) -> None:
        """Injects an event, such as `fail/fra-002`: see dev/server.ts."""
        urllib.request.urlopen(urllib.request.Request(f"{self.site}dev/{what}", method="POST")).close()


__all__ = ["PAGES", "PHONE", "ROOT", "ConsoleTest", "Page", "expect"]
