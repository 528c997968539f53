"""Tables, by the example of the machines: length, order and keys."""

import re

from console import ConsoleTest, expect

# Scrolls a table down in steps, and returns the indexes of the rows that came into view.
SCROLL_THROUGH = """async (table) => {
    const seen = new Set();
    for (let step = 0, last = -1; step < 500 && table.scrollTop !== last; step++) {
        last = table.scrollTop;
        await new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve)));
        const { top, bottom } = table.getBoundingClientRect();
        for (const row of table.querySelectorAll(".body > *")) {
            const box = row.getBoundingClientRect();
            if (box.bottom > top && box.top < bottom) seen.add(Number(row.ariaRowIndex));
        }
        table.scrollTop += table.clientHeight - 40;
    }
    return [...seen];
}"""


class Table(ConsoleTest):
    def test_only_visible_rows_are_rendered(self) -> None:
        page = self.open("#/machines")
        rows = page.get_by_role("row")
        expect(rows.nth(1)).to_contain_text("fra-017")
        self.assertLess(rows.count(), 100)
        expect(page.get_by_role("table")).to_have_attribute("aria-rowcount", "1001")

    def test_keys_move_through_all_rows(self) -> None:
        page = self.open("#/machines")
        page.get_by_role("row").nth(1).get_by_role("link").focus()
        page.keyboard.press("ArrowDown")
        expect(page.get_by_role("link", name="fra-031")).to_be_focused()
        page.keyboard.press("End")
        expect(page.locator("[aria-rowindex='1001'] a")).to_be_focused()
        page.keyboard.press("Home")
        page.keyboard.press("Enter")
        expect(page.get_by_role("heading", name="fra-017")).to_be_visible()
        # With one open, the keys open the next one.
        page.locator("a[aria-current=true]").focus()
        page.keyboard.press("ArrowDown")
        expect(page.get_by_role("heading", name="fra-031")).to_be_visible()
        page.keyboard.press("Escape")
        expect(page.get_by_role("heading", name="fra-031")).to_be_hidden()

    def test_the_order_is_in_the_url(self) -> None:
        page = self.open("#/machines")
        page.get_by_role("button", name="Load").click()
        expect(page).to_have_url(re.compile("sort=-load"))
        expect(page.get_by_role("columnheader", name="Load")).to_have_attribute("aria-sort", "descending")
        expect(page.get_by_role("row").nth(1)).to_contain_text("tok-")

    def test_rows_of_any_height_scroll_to_their_end(self) -> None:
        rows = [{"n": at, "text": "word " * (at % 7 * 60)} for at in range(150)]
        result = {"columns": ["n", "text"], "rows": rows, "whole": True, "age": 1, "notices": ["no host has laod"]}
        page = self.open_with("#/sql", {"query?*": result})
        expect(page.get_by_text("No host has laod.")).to_be_visible()
        self.assert_whole(page)
        self.assertEqual(page.get_by_role("table").evaluate(SCROLL_THROUGH), list(range(2, 152)))


class Empty(ConsoleTest):
    options = ("--machines", "3", "--calm")

    def test_an_empty_table_shows_the_reason(self) -> None:
        page = self.open("#/machines?q=nothing-has-this-name")
        expect(page.get_by_role("cell")).to_contain_text("No machine matches")
        self.assert_accessible(page)
