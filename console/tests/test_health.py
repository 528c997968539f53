"""The agent's health: alarms, charts with a shared cursor, connections, and the event log."""

import contextlib
import re
from datetime import timedelta

from playwright.sync_api import Error, Route

from console import PHONE, ConsoleTest, expect


class Health(ConsoleTest):
    def before_the_failure(self, minutes: int = 0) -> str:
        """The local time, as HH:MM, so long before fra-031 failed."""
        return f"{self.failed_at('fra-031') - timedelta(minutes=minutes):%H:%M}"

    def test_alarms_have_remedies(self) -> None:
        page = self.open("#/health", polls=False)
        expect(page.get_by_role("heading", level=1)).to_contain_text("2 machines are down")
        issues = page.get_by_role("region", name="Needs attention")
        expect(issues).to_contain_text("timedatectl set-ntp true")
        self.inject_fault("alarm", undo="alarm")
        expect(issues).not_to_contain_text("timedatectl")

    def test_paths_to_other_regions_show_round_trip_loss_and_rate(self) -> None:
        paths = self.open("#/health").locator("#paths")
        expect(paths).to_contain_text(re.compile(r"/asia.*182\.0 ms.*2.*%.*full at 244"))
        expect(paths).to_contain_text(re.compile(r"/usa.*80\.0 ms.*no data"))

    def test_searching_for_a_time_opens_the_log(self) -> None:
        page = self.open()
        expect(page.get_by_text("Live from fra-001")).to_be_visible()
        failed = self.before_the_failure()
        page.keyboard.press("/")
        page.keyboard.type(failed)
        expect(page.get_by_role("option").first).to_have_text(re.compile(f"What happened at {failed}"))
        page.keyboard.press("Enter")
        log = page.locator("#log")
        expect(log).to_contain_text("fra-017 and fra-031 in /eu/frankfurt failed")
        expect(log).not_to_contain_text("joined")
        # The URL holds an absolute time.
        expect(page).to_have_url(re.compile(r"#/health\?at=\d{4}-\d\d-\d\dT\d\d:\d\dZ$"))
        # All charts show their values at that time.
        expect(page.locator("figcaption time")).to_have_text([failed] * 3)
        log.get_by_role("link", name="Earlier").click()
        expect(log).to_contain_text("5 machines in /eu/frankfurt restarted")
        log.get_by_label("What happened at").fill(self.before_the_failure(17))
        expect(log).to_contain_text("Nothing happened from")
        log.get_by_role("link", name="Show all").click()
        expect(log).to_contain_text("4 machines joined /na")
        expect(log).to_contain_text("The log begins at")

    def test_the_stores_keepers_are_named(self) -> None:
        page = self.open("#/health")
        group = page.locator("#groups").get_by_role("row").nth(1)
        expect(group).to_contain_text("The fleet's store")
        expect(group).to_contain_text(re.compile("fra-00[0-9], fra-"))

    def test_a_click_on_a_chart_selects_its_time(self) -> None:
        page = self.open("#/health", polls=False)
        # The verdict stands above the chart, and would push it away from under the pointer.
        expect(page.get_by_role("region", name="Needs attention")).to_contain_text("timedatectl")
        expect(page.get_by_role("heading", level=1)).to_contain_text("2 machines are down")
        expect(page.get_by_role("main").locator(".loading")).to_have_count(0)
        chart = page.get_by_role("img", name="Traffic over time")
        chart.hover(position={"x": 400, "y": 60})
        times = page.locator("figcaption time")
        expect(times).to_have_count(3)
        shown = times.first.inner_text()
        chart.click(position={"x": 400, "y": 60})
        expect(page.get_by_label("What happened at")).to_have_value(shown)

    def test_connections_show_traffic_and_unresponsive_peers(self) -> None:
        self.addCleanup(self.request, "PATCH", "v1/self", {"unheard": None})
        self.request("PATCH", "v1/self", {"unheard": ["fra-005"]})
        page = self.open("#/members")
        table = page.get_by_role("table", name="Connections")
        expect(table).to_be_in_viewport()
        expect(page.get_by_text("fra-001 sends to fra-005, but receives nothing back")).to_be_visible()
        first = table.get_by_role("row").nth(1)
        expect(first).to_contain_text(re.compile(r"fra-005.*KiB/s.*ago", re.DOTALL))
        expect(first.get_by_role("img", name="No reply")).to_be_visible()
        self.assert_accessible(page)

    def test_a_link_leads_to_the_log_on_a_phone(self) -> None:
        page = self.open(f"#/health?at={self.before_the_failure()}", viewport=PHONE)
        expect(page.get_by_text("fra-017 and fra-031 in /eu/frankfurt failed")).to_be_in_viewport()
        self.assert_fits(page)

    def test_the_log_stays_in_view_while_the_parts_above_it_load(self) -> None:
        page = self.open("#/topics", viewport=PHONE)
        held: list[Route] = []
        page.route(re.compile(r"/v1/(ordered|members)$"), lambda route: held.append(route))
        page.evaluate("hash => { location.hash = hash }", f"#/health?at={self.before_the_failure()}")
        entry = page.get_by_text("fra-017 and fra-031 in /eu/frankfurt failed")
        expect(entry).to_be_in_viewport()
        page.unroute_all()
        for route in held:
            with contextlib.suppress(Error):  # Removing the handler may have let it continue.
                route.continue_()
        expect(page.locator("#groups")).to_contain_text("The fleet's store")
        expect(page.get_by_role("table", name="Connections")).to_be_visible()
        expect(entry).to_be_in_viewport()
