"""Queries: the editor, its suggestions, and results as a table or chart."""

import re

from console import PHONE, ConsoleTest, expect


class Sql(ConsoleTest):
    def test_a_query_is_written_by_keyboard(self) -> None:
        page = self.open("#/sql")
        expect(page.get_by_role("row").nth(1)).to_contain_text("tok-")
        editor = page.get_by_label("Query")
        editor.fill("")
        page.keyboard.type("SELECT id, me")
        expect(page.get_by_role("option").first).to_contain_text("memory")
        page.keyboard.press("ArrowDown")
        page.keyboard.press("Enter")
        page.keyboard.type(" FROM ho")
        page.keyboard.press("Tab")
        page.keyboard.type(" WHERE id = 'fra-002'")
        expect(editor).to_have_value("SELECT id, memory_used FROM hosts WHERE id = 'fra-002'")
        page.keyboard.press("Control+Enter")
        expect(page.get_by_role("row")).to_have_count(2)
        expect(page.get_by_role("main")).to_contain_text(re.compile(r"1 machine, \d+\.\d s, none older than 9\ss"))
        expect(page).to_have_url(re.compile("q=SELECT%20id%2C%20memory_used"))

    def test_other_tables_are_listed_and_queried(self) -> None:
        page = self.open("#/sql")
        page.get_by_role("button", name="Tables").click()
        page.get_by_role("group", name="Tables").get_by_role("button", name="kv").click()
        expect(page.get_by_role("table", name="Result")).to_contain_text("config/banner")
        expect(page.get_by_role("main")).to_contain_text("304 rows")

    def test_history_is_kept_and_has_a_limit(self) -> None:
        page = self.open("#/sql")
        page.evaluate("localStorage.setItem('queries', JSON.stringify([...Array(40).keys()].map(String)))")
        page.get_by_label("Query").fill("SELECT id FROM hosts LIMIT 3")
        page.get_by_role("button", name="Run").click()
        expect(page.get_by_role("row")).to_have_count(4)
        page.goto(self.site)
        page.goto(f"{self.site}#/sql")
        page.get_by_role("button", name="History").click()
        queries = page.get_by_role("group", name="History").get_by_role("button")
        # The last one is "Clear history".
        expect(queries).to_have_count(31)
        queries.first.click()
        expect(page.get_by_role("row")).to_have_count(4)

    def test_an_error_is_shown_and_the_result_stays(self) -> None:
        page = self.open("#/sql")
        expect(page.get_by_role("row").nth(1)).to_be_visible()
        page.get_by_label("Query").fill("SELECT id FROM host")
        page.get_by_role("button", name="Run").click()
        expect(page.get_by_role("alert")).to_contain_text("no such table: host")
        expect(page.get_by_role("row").nth(1)).to_be_visible()

    def test_a_chart_shows_which_region_is_loaded_most(self) -> None:
        page = self.open("#/sql")
        page.get_by_role("button", name="Examples").click()
        page.get_by_role("button", name="Load of each region").click()
        bars = page.get_by_role("region", name="Chart").get_by_role("listitem")
        expect(bars.first).to_contain_text("/asia/tokyo")
        expect(bars).to_have_count(30)
        page.get_by_label("Mean of").select_option("number of machines")
        expect(bars.first).to_have_text("/na/virginia98")
        self.assert_accessible(page)
        # A shared URL shows the same chart.
        other = self.open(page.url.removeprefix(self.site), viewport=PHONE)
        expect(other.get_by_role("region", name="Chart").get_by_role("listitem").first).to_contain_text("/na/virginia")
        self.assert_fits(other)
