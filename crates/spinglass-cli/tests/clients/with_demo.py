"""The demo's console in headless Chromium: sliders turned by keyboard reach the members, healthy members go on, and
all end with the demo.

Argument: the program.
"""

import json
import os
import signal
import subprocess
import sys
import unittest
import urllib.error
import urllib.request
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parents[4] / "console/tests"))

from browser import HANG_LIMIT, PHONE, BrowserTest, Daemon, expect, wait  # noqa: E402

MEMBERS = 6
DEMO = [sys.argv[1], "demo", "--console", "--http", "127.0.0.1:0", "--members", str(MEMBERS), "--json"]


def children(process: int) -> list[int]:
    """The processes that a process has started."""
    text = Path(f"/proc/{process}/task/{process}/children").read_text(encoding="ascii")
    return [int(child) for child in text.split()]


class Demo(BrowserTest):
    def demo_status(self) -> dict:
        """The experiment, as the agent tells it."""
        with urllib.request.urlopen(f"{self.site}v1/experiment", timeout=HANG_LIMIT) as answer:
            return json.load(answer)

    def refused(self, knobs: dict[str, float]) -> str:
        """Sends wrong settings. Returns the reason against them."""
        request = urllib.request.Request(f"{self.site}v1/experiment", json.dumps(knobs).encode(),
                                         {"Content-Type": "application/json"}, method="PATCH")
        with self.assertRaises(urllib.error.HTTPError) as refusal:
            urllib.request.urlopen(request, timeout=HANG_LIMIT)
        with refusal.exception as answer:
            return json.load(answer)["detail"]

    def test_sliders_reach_the_members(self) -> None:
        with Daemon(DEMO, stdout=subprocess.PIPE, text=True) as demo:
            try:
                begun = json.loads(demo.stdout.readline())
                members = children(demo.pid)
                self.assertEqual([len(members), begun["members"]], [MEMBERS, MEMBERS])
                type(self).site, address = begun["console"].split("#")
                self.look(f"#{address}")
            finally:
                demo.send_signal(signal.SIGINT)
            self.assertEqual(demo.wait(), 130)
        # The kernel needs some time to end stopped processes.
        wait(lambda: [member for member in members if os.path.exists(f"/proc/{member}")], [])

    def look(self, address: str) -> None:
        """Turns the sliders on a phone, and looks at the other pages."""
        page = self.open(address, viewport=PHONE)
        expect(page.get_by_role("img", name="Messages per second")).to_be_visible()
        page.get_by_role("button", name="More").click()
        expect(page.get_by_role("link", name="Experiment")).to_have_attribute("aria-current", "page")
        page.keyboard.press("Escape")
        self.assertEqual(self.demo_status()["sleepers"], 2, "a quarter of them")

        def turn(keys: dict[str, list[str]], knobs: dict[str, float]) -> None:
            for slider, pressed in keys.items():
                for key in pressed:
                    page.get_by_role("slider", name=slider).press(key)
            wait(lambda: self.demo_status()["knobs"], knobs)

        sliders = ("Members that sleep", "Of the time, they sleep", "Packets lost")
        turn({slider: ["Home"] for slider in sliders}, {"sleepers": 0, "asleep": 0, "loss": 0})
        for slider in sliders:
            expect(page.get_by_role("slider", name=slider)).to_have_value("0")
        steps = zip(sliders, (10, 10, 1), strict=True)
        turn({slider: ["ArrowRight"] * many for slider, many in steps}, {"sleepers": 0.5, "asleep": 0.5, "loss": 0.05})

        def goes_on() -> bool:
            reported = self.demo_status()
            self.assertEqual(reported["knobs"]["loss"], 0.05, "it has not been turned since")
            now = reported["moments"][-1]
            is_steady = now["healthy"] > 0.9 * now["offered"] and (now["sleeping"] or 0) > 0
            return is_steady and now["repairs"] > 0 and reported["sleepers"] == MEMBERS / 2

        wait(goes_on)
        self.assert_fits(page)
        self.assert_accessible(page)
        self.assertIn("loss lies between", self.refused({"sleepers": 0, "asleep": 0, "loss": 0.9}))
        self.assertIn("thunder", self.refused({"sleepers": 0, "asleep": 0, "loss": 0, "thunder": 1}))
        # The other pages show the demo's members, and the one that only observes.
        self.show(page, "overview")
        expect(page.get_by_role("main")).to_contain_text(f"{MEMBERS + 1} machines")
        expect(page.get_by_role("main")).to_contain_text("tokyo")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
