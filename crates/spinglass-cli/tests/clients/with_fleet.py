"""The console of a fleet of real agents in headless Chromium: one machine dies, then the agent that serves the page.

Arguments: the program, the number of agents, and for how many seconds to measure what an open page costs the agent, 0
for not at all; then those of unittest. Prints what it measured, a line each.
"""

import json
import os
import re
import signal
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parents[4] / "console/tests"))

from browser import PAGES, BrowserTest, Daemon, expect  # noqa: E402

PROGRAM, AGENTS, SECONDS = sys.argv[1], int(sys.argv[2]), float(sys.argv[3])
REGIONS = ("/eu/paris", "/eu/lyon", "/na/ohio")
IN_A_REGION = 14


def start(number: int, seed: str, folder: str) -> tuple[Daemon, dict[str, str]]:
    """Starts an agent. Returns it, and where it listens."""
    command = [PROGRAM, "agent", "--json", "--bind", "127.0.0.1:0", "--name", f"m{number}", "--no-sql",
               "--region", REGIONS[number // IN_A_REGION % len(REGIONS)], "--socket", f"{folder}/{number}",
               "--http", "127.0.0.1:0", "--log-level", "error", *([f"--seeds={seed}"] if seed else [])]
    agent = Daemon(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True)
    return agent, json.loads(agent.stdout.readline())


def processor_seconds(process: int) -> float:
    """The processor time that a process has used."""
    fields = Path(f"/proc/{process}/stat").read_text(encoding="ascii").rpartition(") ")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


class Fleet(BrowserTest):
    agents: list[Daemon]
    folder: str

    @classmethod
    def setUpClass(cls) -> None:
        folder = tempfile.TemporaryDirectory()
        cls.addClassCleanup(folder.cleanup)
        cls.agents, cls.folder = [], folder.name
        seed = ""
        for number in range(AGENTS):
            agent, told = start(number, seed, folder.name)
            cls.addClassCleanup(cls.end, agent)
            cls.agents.append(agent)
            if not seed:
                seed, cls.site = told["address"], f"http://{told['http']}/"

    @staticmethod
    def end(agent: Daemon) -> None:
        """Ends an agent."""
        agent.kill()
        agent.wait()
        agent.stdout.close()

    def service(self, agent: int, *words: str) -> None:
        """Runs `spinglass service` at an agent."""
        command = [PROGRAM, "service", *words, "--socket", f"{self.folder}/{agent}"]
        subprocess.run(command, check=True, stdout=subprocess.DEVNULL)

    def share_of_a_core(self) -> float:
        """Measures in per cent how busy the first agent is."""
        before, begun = processor_seconds(self.agents[0].pid), time.monotonic()
        time.sleep(SECONDS)
        return 100 * (processor_seconds(self.agents[0].pid) - before) / (time.monotonic() - begun)

    def test_deaths_are_shown(self) -> None:
        page = self.open()
        heading = page.get_by_role("heading", level=1)
        expect(heading).to_have_text(re.compile(rf"{AGENTS} machines are up"))
        self.measure_first_content()
        for name in PAGES:
            with self.subTest(name):
                self.show(page, name)
                self.assert_accessible(page)
                self.assert_reachable(page)
                self.assert_fits_everywhere(page)
        if SECONDS:
            page.goto("about:blank")
            idle = self.share_of_a_core()
            page.goto(self.site)
            expect(heading).to_be_visible()
            self.measured("page_processor_percent", max(0.0, self.share_of_a_core() - idle))
        else:
            page.goto(self.site)
        expect(heading).to_be_visible()

        status = page.get_by_role("definition").first
        expect(status).to_have_text("Ok")
        self.service(0, "add", "web", "--port", "1", "--check", "none")
        self.service(1, "add", "web", "--port", "2")
        expect(heading).to_have_text("Service web has 1 of 2 instances healthy")
        expect(status).to_have_text("Degraded")
        self.service(1, "remove", "web")
        expect(status).to_have_text("Ok")

        self.measure_failure(page, self.agents[1].kill)
        expect(heading).to_have_text(re.compile(r"^m1 is down since \d\d:\d\d$"))
        concern = page.get_by_role("region", name="Needs attention").get_by_role("listitem")
        expect(concern).to_contain_text("m1 in /eu/paris is down")

        # The page's own agent is next.
        self.agents[0].send_signal(signal.SIGKILL)
        expect(page.get_by_role("alert")).to_contain_text("m0 has not responded")
        expect(concern).to_contain_text("m1 in /eu/paris is down")


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[4:]])
