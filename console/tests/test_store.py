"""The store's keys and locks, and outages on the overview."""

import re

from console import ConsoleTest, expect


class Store(ConsoleTest):
    options = ("--machines", "60", "--calm", "--experiment")

    def test_keys_come_in_pages_and_internal_ones_on_request(self) -> None:
        page = self.open("#/store")
        first = page.get_by_role("table", name="Keys").get_by_role("row").nth(1)
        expect(first).to_contain_text("config/banner")
        page.get_by_role("link", name="Next page").click()
        expect(first).to_contain_text("jobs/297")
        expect(page.get_by_role("link", name="Next page")).to_have_count(0)
        page.get_by_label("Filter").fill("config/s")
        expect(first).to_contain_text("binary: ff007f")
        page.get_by_label("Filter").fill("")
        page.get_by_label("Show internal").check()
        expect(first).to_contain_text("&partitions/api")

    def test_values_are_text_or_hex_and_bounded(self) -> None:
        page = self.open("#/store?q=config")
        values = {"large": "€" * 5461, "seed": "ff 00 7f", "banner": "<b>Closed on Sunday</b>"}
        for key, shown in values.items():
            page.get_by_role("link", name=f"config/{key}").click()
            expect(page.get_by_role("group", name="Value")).to_have_text(shown)
        self.assert_accessible(page)
        self.assert_fits_everywhere(page)

    def test_a_lock_names_its_machine_in_another_region(self) -> None:
        holder = self.open("#/store").get_by_role("table", name="Locks").get_by_role("link")
        expect(holder).to_have_text(re.compile(r"^[a-z]+-\d+$"))


class Outages(ConsoleTest):
    options = ("--machines", "3", "--calm")

    def test_viewing_does_not_create_a_store(self) -> None:
        self.inject_fault("store/unused", undo="store/available")
        page = self.open("#/store/config%2Fbanner")
        expect(page.get_by_role("main")).to_contain_text("has no store yet")
        self.show(page, "overview")
        self.assertEqual(page.request.get(f"{self.site}v1/store").json()["availability"], "unused")

    def test_a_paused_store_is_reported_until_it_is_back(self) -> None:
        recover = self.inject_fault("store/no_quorum", undo="store/available")
        page = self.open()
        expect(page.get_by_role("heading", level=1)).to_have_text("The store is unavailable")
        expect(page.get_by_role("definition").first).to_have_text("Failing")
        expect(page.get_by_role("link", name="No quorum")).to_be_visible()
        page.get_by_role("region", name="Needs attention").get_by_role("link").click()
        expect(page.locator("main.page-store")).to_contain_text("spinglass kv recover")
        expect(page.get_by_role("table")).to_have_count(0)
        recover()
        expect(page.get_by_role("table", name="Keys")).to_contain_text("config/banner")

    def test_a_service_without_a_working_instance_is_reported(self) -> None:
        self.inject_fault("outage/ledger", undo="outage")
        page = self.open()
        heading = page.get_by_role("heading", level=1)
        expect(heading).to_have_text("Service ledger has no healthy instance")
        page.get_by_role("link", name="Service ledger").click()
        expect(page.get_by_role("table", name="Instances of ledger")).to_contain_text("HTTP 503")
