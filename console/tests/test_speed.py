"""How fast the page is. `cargo xtask bars console` compares the printed figures with its targets."""

import re

from console import ConsoleTest, expect

# Scrolls the first table, and returns the milliseconds of a frame and how far it came.
SCROLL = """() => new Promise((resolve) => {
    const table = document.querySelector("[role=table]");
    const times = [];
    const step = (now) => {
        times.push(now);
        table.scrollTop += 300;
        if (times.length < 120) requestAnimationFrame(step);
        else resolve([(times.at(-1) - times[0]) / (times.length - 1), table.scrollTop]);
    };
    requestAnimationFrame(step);
})"""


class Speed(ConsoleTest):
    # The agent's own files, which need not be built first.
    options = ("--machines", "1000", "--calm", "--built")

    def test_time_to_first_content(self) -> None:
        self.measure_first_content()

    def test_time_to_show_a_failure(self) -> None:
        page = self.open()
        expect(page.get_by_role("heading", level=1)).to_contain_text("2 machines are down")
        self.measure_failure(page, lambda: self.inject_fault("fail/fra-040", undo="back/fra-040"))


class LongTable(ConsoleTest):
    options = ("--machines", "5000", "--calm")

    def test_long_results_scroll_and_are_sorted(self) -> None:
        self.inject("still")
        page = self.open("#/sql?q=SELECT id, load, zone FROM hosts LIMIT 5000")
        table = page.get_by_role("table")
        expect(table).to_have_attribute("aria-rowcount", re.compile(r"^4\d{3}$"))
        self.assertLess(page.get_by_role("row").count(), 100)
        frame, end = page.evaluate(SCROLL)
        self.measured("frame_ms", frame)
        self.assertGreater(end, 30_000)
        # The highest load comes first, also of rows that were not visible.
        page.get_by_role("columnheader", name="load").get_by_role("button").click()
        expect(page.get_by_role("columnheader", name="load")).to_have_attribute("aria-sort", "descending")
        table.evaluate("table => { table.scrollTop = 0; }")
        response = page.request.get(f"{self.site}v1/query?sql=SELECT load FROM hosts ORDER BY load DESC LIMIT 1")
        highest = response.json()["rows"][0]["load"]
        first = page.locator("[aria-rowindex='2']").get_by_role("cell").nth(1)
        self.assertAlmostEqual(float(first.inner_text()), highest, delta=1)
