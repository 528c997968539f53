"""Five questions of operators. Each takes at most two clicks or one search; each test is the way to the answer."""

import re
from datetime import datetime

from console import ConsoleTest, Page, expect

CLICKS_MAX = 2
COUNT = "addEventListener('click', (event) => { window.clicks = (window.clicks ?? 0) + event.isTrusted; }, true);"


class Questions(ConsoleTest):
    def begin(self) -> Page:
        """Opens the first page, on which clicks are counted."""
        page = self.open()
        page.evaluate(COUNT)
        expect(page.get_by_role("main")).to_contain_text("machines")
        return page

    def end(self, page: Page, name: str) -> None:
        """Reports how many clicks the answer took."""
        clicks = page.evaluate("window.clicks ?? 0")
        self.measured(f"clicks.{name}", clicks)
        self.assertLessEqual(clicks, CLICKS_MAX)

    def test_which_machines_are_down(self) -> None:
        page = self.begin()
        expect(page.get_by_role("region", name="Needs attention")).to_contain_text("fra-017 and fra-031")
        self.end(page, "down")

    def test_which_region_is_loaded_most(self) -> None:
        page = self.begin()
        page.get_by_role("group", name="Colour").get_by_role("button", name="Load").click()
        # The darkest tile, with the highest number.
        tiles = page.get_by_role("link", name=re.compile(r", \S+: \d+ machines"))
        expect(tiles.filter(has_text="%").first).to_be_visible()
        loads = [re.fullmatch(r"(\w+)\W+(\d+)\W%.*", text, re.DOTALL) for text in tiles.all_inner_texts()]
        _, highest = max((int(found[2]), found[1]) for found in loads if found)
        self.assertEqual(highest, "tokyo")
        self.end(page, "load")

    def test_which_version_runs_where(self) -> None:
        page = self.begin()
        page.keyboard.press("/")
        page.keyboard.type("version=0.1.0")
        page.keyboard.press("Enter")
        expect(page).to_have_url(re.compile("#/machines.*version"))
        found = page.get_by_role("row").nth(1)
        expect(found).to_contain_text(re.compile("[a-z]{3}-[0-9]{3}"))
        found.get_by_role("link").click()
        expect(page.get_by_role("definition").filter(has_text="0.1.0")).to_be_visible()
        self.end(page, "version")

    def test_what_happened_at_a_time(self) -> None:
        page = self.begin()
        events = page.request.get(f"{self.site}v1/history").json()["events"]
        # Failures in quick succession share an entry, which has the time of the last one.
        failed = next(event for event in reversed(events) if event["kind"] == "failed")
        at = datetime.fromisoformat(failed["at"]).astimezone()
        page.get_by_role("link", name="Earlier events").click()
        log = page.get_by_role("main").get_by_role("listitem").filter(has_text=f"{at:%H:%M}")
        expect(log.filter(has_text=failed["name"]).first).to_contain_text("failed")
        self.end(page, "time")

    def test_who_publishes_on_a_topic(self) -> None:
        page = self.begin()
        page.get_by_role("navigation").get_by_role("link", name="Topics").click()
        page.get_by_role("link", name="alarms").click()
        publishers = page.get_by_role("main").get_by_role("link", name=re.compile(r"^[a-z]{3}-\d{3}$"))
        expect(publishers.first).to_be_visible()
        self.end(page, "publishers")
