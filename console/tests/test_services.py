"""Services of the region, and the instances of one."""

import re

from console import ConsoleTest, expect


class Services(ConsoleTest):
    def test_a_service_shows_its_instances(self) -> None:
        page = self.open("#/services")
        expect(page.get_by_role("table", name="Services")).to_contain_text("web")
        page.get_by_role("link", name="api").click()
        expect(page).to_have_url(re.compile(r"#/services/api$"))
        instances = page.get_by_role("table", name="Instances of api")
        expect(instances).to_contain_text("10.0.0.5:8080")
        expect(instances).to_contain_text("Not in rotation: HTTP 503")
        self.assert_accessible(page)
        page.keyboard.press("Escape")
        expect(instances).to_have_count(0)

    def test_search_finds_a_service_of_another_region(self) -> None:
        page = self.open("#/services")
        page.get_by_role("combobox", name="Search").fill("ledg")
        page.get_by_role("option", name="ledger").click()
        expect(page.get_by_role("table", name="Services")).to_contain_text("ledger")
        expect(page.get_by_role("table", name="Instances of ledger")).to_contain_text("10.0.0.5")
