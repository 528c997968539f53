"""MQTT clients."""

from console import PHONE, ConsoleTest, expect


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
        summary = "42 clients at 2 brokers in the fleet, with 13 queued messages and 25 retained messages"
        expect(page.get_by_text(summary)).to_be_visible()

    def test_a_session_without_a_connection_has_no_protocol(self) -> None:
        page = self.open("#/mqtt")
        for client, protocol in (("lamp", "5, tls"), ("thermostat", "")):
            expect(page.get_by_role("row", name=client).get_by_role("cell").nth(3)).to_have_text(protocol)

    def test_a_phone_labels_the_brokers_figures(self) -> None:
        page = self.open("#/mqtt", viewport=PHONE)
        row = page.get_by_role("table", name="MQTT brokers").get_by_role("row").last
        expect(row).to_have_text("Broker web-2 Region /eu/paris 41 clients 10 queued", use_inner_text=True)

    def test_a_search_without_a_match_says_where_it_looked(self) -> None:
        page = self.open("#/mqtt?q=fridge")
        expect(page.get_by_role("main")).to_contain_text("Only this agent's sessions were searched")
