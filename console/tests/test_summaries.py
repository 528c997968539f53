"""Functions that summarise zones: their values, the live preview, installing and removing."""

import re

from console import PHONE, ConsoleTest, expect


class Summaries(ConsoleTest):
    def test_functions_have_their_values(self) -> None:
        page = self.open("#/summaries/eu")
        functions = page.get_by_role("listitem")
        expect(functions).to_have_count(2)
        expect(functions.first).to_contain_text(re.compile(r"core.*built in.*nmembers.*341", re.DOTALL))
        expect(functions.last).to_contain_text(re.compile(r"fleet.*built in.*memory.*TiB", re.DOTALL))
        functions.last.get_by_role("link").click()
        expect(page.get_by_label("SQL over the zone's rows")).to_have_value(re.compile(r"SUM\(fleet_cpus\)"))
        expect(page.get_by_text(re.compile(r"^\d+ of 250,000$"))).to_be_visible()
        page.get_by_role("navigation", name="Zone").get_by_role("link", name="frankfurt").click()
        expect(page.get_by_role("heading", name="machines of /eu/frankfurt")).to_be_visible()

    def test_a_function_is_previewed_while_typing(self) -> None:
        page = self.open("#/summaries")
        sql = page.get_by_label("SQL over the zone's rows")
        sql.fill("SELECT COUNT(*) AS continents FROM zone")
        result = page.get_by_role("definition").filter(has_text=re.compile("^7$"))
        expect(result).to_be_visible()
        # The error is shown, and the last good result stays.
        sql.fill("SELECT COUNT(*) AS continents FROM machines")
        expect(page.get_by_text("a summary reads FROM zone")).to_be_visible()
        expect(result).to_be_visible()
        page.reload()
        expect(sql).to_have_value("SELECT COUNT(*) AS continents FROM machines")

    def test_install_and_remove(self) -> None:
        page = self.open("#/summaries/eu")
        page.get_by_label("Name").fill("worst")
        page.get_by_label("SQL over the zone's rows").fill("SELECT MAX(nmembers) AS largest FROM zone")
        page.get_by_role("button", name="Install in /eu and below").click()
        expect(page.get_by_text("worst is installed")).to_be_visible()
        expect(page).to_have_url(re.compile(r"#/summaries/eu\?name=worst$"))
        installed = page.get_by_role("listitem").filter(has_text="worst")
        expect(installed).to_contain_text(re.compile(r"from /eu.*largest.*76", re.DOTALL))
        remove = page.get_by_role("button", name="Remove…")
        remove.click()
        dialog = page.get_by_role("dialog", name="Remove worst?")
        expect(dialog).to_contain_text("/eu and the zones below it lose its values")
        self.assert_accessible(page)
        page.keyboard.press("Escape")
        expect(dialog).to_be_hidden()
        expect(installed).to_be_visible()
        remove.click()
        dialog.get_by_role("button", name="Remove it").click()
        expect(page.get_by_text("worst is removed")).to_be_visible()
        expect(installed).to_be_hidden()

    def test_on_a_phone_an_open_function_takes_the_page(self) -> None:
        page = self.open("#/summaries", viewport=PHONE)
        page.get_by_role("link", name="core").click()
        expect(page.get_by_text("It is built in")).to_be_visible()
        expect(page.get_by_role("heading", name="Installed")).to_be_hidden()
        self.assert_fits(page)
        page.get_by_role("link", name="All functions").click()
        expect(page.get_by_role("heading", name="Installed")).to_be_visible()
