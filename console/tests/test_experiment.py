"""The experiment of a demo."""

import json
import re

from console import PHONE, ConsoleTest, expect


class Experiment(ConsoleTest):
    options = ("--machines", "5", "--calm", "--experiment")

    def test_sliders_change_the_experiment(self) -> None:
        page = self.open("#/experiment")
        chart = page.get_by_role("img", name="Messages per second")
        expect(chart).to_have_attribute("aria-label", re.compile(r"sent 200, healthy members, on average \d+"))
        expect(page.get_by_text("of which 10 sleep")).to_be_visible()
        slider = page.get_by_role("slider", name="Members that sleep")
        slider.focus()
        page.keyboard.press("End")
        expect(page.get_by_text("of which 40 sleep")).to_be_visible()
        expect(slider).to_have_value("1")
        knobs = json.loads(self.request("GET", "v1/experiment"))["knobs"]
        self.assertEqual(knobs, {"sleepers": 1, "asleep": 0.5, "loss": 0.05})
        self.assert_accessible(page)
        page.set_viewport_size(PHONE)
        self.assert_fits(page)


class NoExperiment(ConsoleTest):
    options = ("--machines", "3", "--calm")

    def test_an_agent_without_an_experiment_shows_a_hint(self) -> None:
        page = self.open("#/experiment")
        expect(page.get_by_text("This agent has no experiment")).to_be_visible()
        expect(page.get_by_text("spinglass demo --console")).to_be_visible()
        expect(page.get_by_role("link", name="Experiment")).to_have_count(0)
