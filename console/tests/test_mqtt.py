"""MQTT clients."""

from console import ConsoleTest, expect


class Mqtt(ConsoleTest):
    options = ("--machines", "3", "--calm")

    def test_clients_are_listed_with_their_state_and_found_by_id(self) -> None:
        page = self.open("#/mqtt")
        first = page.get_by_role("table", name="MQTT clients").get_by_role("row").nth(1)
        expect(first).to_contain_text("<b>lamp</b>")
        expect(first).to_contain_text("Online")
        page.get_by_label("Filter").fill("thermo")
        expect(first).to_contain_text("Offline")
        self.assert_fits_everywhere(page)

    def test_the_brokers_of_the_fleet_are_listed_with_their_clients(self) -> None:
        page = self.open("#/mqtt")
        expect(page.get_by_role("table", name="MQTT brokers").get_by_role("link")).to_have_count(2)
        expect(page.get_by_text("42 clients at 2 brokers in the fleet")).to_be_visible()
