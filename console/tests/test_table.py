"""Tables, by the example of the machines: length, order and keys."""

import re

from console import ConsoleTest, expect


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


class Empty(ConsoleTest):
    options = ("--machines", "3", "--calm")

    def test_an_empty_table_shows_the_reason(self) -> None:
        page = self.open("#/machines?q=nothing-has-this-name")
        expect(page.get_by_role("cell")).to_contain_text("No machine matches")
        self.assert_accessible(page)
