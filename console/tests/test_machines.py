"""The machines: filter, columns, order and pages, and one of them in its panel."""

import re
from datetime import datetime, timedelta

from console import PHONE, ConsoleTest, expect, wait


class Machines(ConsoleTest):
    def test_words_comparisons_and_conditions_filter(self) -> None:
        page = self.open("#/machines")
        expect(page.get_by_role("row")).not_to_have_count(1)
        field = page.get_by_role("searchbox", name="Filter")
        note = page.get_by_role("main").get_by_role("status")
        field.fill("role=db frankfurt")
        expect(note.filter(has_text="match.")).to_have_text(re.compile(r"^\d\d machines match\.$"))
        expect(page).to_have_url(re.compile(r"q=role%3Ddb%20frankfurt"))
        field.fill("load > 4 AND zone = '/asia/tokyo'")
        expect(page.get_by_role("row").nth(1)).to_contain_text("/asia/tokyo")
        expect(page.get_by_text("Conditions in SQL find running machines only.")).to_be_visible()
        field.fill("load >")
        expect(page.locator("#filter-error")).to_contain_text("missing")
        expect(field).to_have_attribute("aria-invalid", "true")
        expect(page.get_by_role("row").nth(1)).to_contain_text("/asia/tokyo")
        field.fill("nothing-has-this-name")
        page.get_by_role("button", name="Show all machines").click()
        expect(page.get_by_role("row").nth(1)).to_contain_text("fra-017")

    def test_filter_by_state(self) -> None:
        page = self.open("#/machines")
        page.get_by_role("button", name="Suspect 1").click()
        expect(page.get_by_role("row")).to_have_count(2)
        expect(page.get_by_role("row").nth(1)).to_contain_text("ohi-004")
        expect(page.get_by_role("row").nth(1)).to_contain_text("GiB")

    def test_attributes_become_columns(self) -> None:
        page = self.open("#/machines")
        page.get_by_role("button", name="Columns").click()
        page.get_by_label("role", exact=True).check()
        page.get_by_label("Region", exact=True).uncheck()
        page.keyboard.press("Escape")
        expect(page.get_by_role("columnheader")).to_have_text(
            ["Machine", "Load", "Memory in use", "Last seen", "role"])
        page.get_by_role("button", name="role", exact=True).click()
        expect(page).to_have_url(re.compile("columns=load%2Cmemory%2Cheard%2Crole&sort=role"))
        expect(page.get_by_role("row").nth(1)).to_contain_text("cache")

    def test_the_detail_panel_describes_a_machine(self) -> None:
        page = self.open("#/machines")
        page.get_by_role("link", name="fra-017").click()
        panel = page.get_by_role("region", name="fra-017")
        failed = self.failed_at("fra-017")
        down = re.compile(rf"Down since {failed:%H:%M}, for (\d+).min")
        expect(panel).to_contain_text(down)
        # It had been down for 12 minutes when the agent started.
        minutes = int(down.search(panel.text_content())[1])
        self.assertIn(minutes, range(12, round((datetime.now().astimezone() - failed) / timedelta(minutes=1)) + 1))
        expect(panel).to_contain_text("fra-031 failed at the same time.")
        expect(panel.get_by_role("img", name=re.compile("^Load over time"))).to_be_visible()
        expect(panel.get_by_role("listitem")).to_contain_text("Went down")
        expect(panel.get_by_text("systemctl status spinglass")).to_be_visible()
        # Machines of other regions are in the table as before.
        page.get_by_role("link", name="ohi-004").click()
        panel = page.get_by_role("region", name="ohi-004")
        expect(panel).to_contain_text("ohi-001, ohi-002 and ohi-003 do not receive from it")
        expect(panel.get_by_role("definition").filter(has_text="Debian 12")).to_be_visible()
        expect(panel.get_by_text("spinglass table get rack --zone /na/ohio --of ohi-004")).to_be_visible()
        expect(page.get_by_role("link", name="fra-017")).to_be_visible()
        self.assert_accessible(page)
        page.get_by_role("button", name="Close").focus()
        page.keyboard.press("Enter")
        expect(panel).to_be_hidden()
        expect(page.get_by_role("link", name="ohi-004")).to_be_focused()

    def test_a_link_opens_a_machine_that_the_table_does_not_show(self) -> None:
        page = self.open("#/machines/tok-001?state=down&in=/asia/tokyo")
        panel = page.get_by_role("region", name="tok-001")
        expect(panel).to_contain_text("All 54 others in /asia/tokyo receive from it.")
        page.goto(f"{self.site}#/machines/nobody")
        expect(page.get_by_text("No agent knows nobody.")).to_be_visible()

    def test_a_phone_shows_either_the_list_or_a_machine(self) -> None:
        page = self.open("#/machines", viewport=PHONE)
        page.get_by_role("link", name="fra-017").click()
        expect(page.get_by_role("heading", name="fra-017")).to_be_visible()
        expect(page.get_by_role("table")).to_be_hidden()
        self.assert_fits(page)
        page.get_by_role("button", name="‹ Machines").click()
        expect(page.get_by_role("link", name="fra-017")).to_be_focused()


class LargeFleet(ConsoleTest):
    options = ("--machines", "5000", "--calm")

    def test_scrolling_loads_further_pages(self) -> None:
        page = self.open("#/machines", polls=False)
        requests: list[str] = []
        page.on("request", lambda it: "ORDER%20BY%20zone" in it.url and requests.append(it.url))
        expect(page.get_by_text(re.compile(r"^Showing [\d,]+ of 5,000 machines\.$"))).to_be_visible()
        # It is in a later page.
        expect(page.get_by_role("row").filter(has_text="ohi-004")).to_contain_text("GiB")
        page.locator(".table .body a").first.focus()
        end = page.locator("[aria-rowindex='5001'] a")
        wait(lambda: page.keyboard.press("End") or end.count())
        expect(end).to_be_focused()
        expect(page.get_by_text("Showing")).to_be_hidden()
        self.assertLess(len(requests), 12)
        self.assertFalse([it for it in requests if "OFFSET" in it])

    def test_agents_sort_long_lists(self) -> None:
        self.inject("still")
        page = self.open("#/machines?sort=-load")
        expect(page.get_by_role("row").nth(1)).to_contain_text("/asia/tokyo")
        row, note = page.locator(".table .body a").last, page.get_by_text("Showing")
        # The agents send 200 rows at a time.
        wait(lambda: row.press("End") or int(note.inner_text().split()[1].replace(",", "")) >= 600)
        # Values of the agent's own region are newer than the order.
        others = page.locator(".table .body [role=row]").filter(has_not_text="/eu/frankfurt")
        cells = others.locator("> :nth-child(3)").all_inner_texts()
        # A doubtful machine of a later page is listed last, without values.
        while cells and cells[-1] == "–":
            cells.pop()
        shares = [int(it.split()[0]) for it in cells]
        self.assertGreater(len(shares), 20)
        self.assertEqual(shares, sorted(shares, reverse=True))


class Disconnected(ConsoleTest):
    options = ("--machines", "3", "--calm")

    def test_data_stays_visible_after_a_disconnect(self) -> None:
        page = self.open("#/machines/web-1")
        expect(page.get_by_role("region", name="web-1")).to_contain_text("Set at this agent")
        expect(page.get_by_role("link", name="web-2")).to_be_visible()
        self.inject_fault("silent", undo="answer")
        expect(page.get_by_role("alert")).to_contain_text("has not responded")
        expect(page.get_by_role("link", name="web-2")).to_be_visible()
