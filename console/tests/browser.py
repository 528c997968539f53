"""Helpers for tests of the console in headless Chromium.

They need the packages playwright and axe-playwright-python. `launch` says which browser they use.
"""

import atexit
import os
import re
import shutil
import statistics
import sys
import unittest
from collections.abc import Callable
from functools import cache
from pathlib import Path

from axe_playwright_python.base import AXE_SCRIPT
from playwright.sync_api import Browser, Page, expect, sync_playwright

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests/testbed"))
from waiting import HANG_LIMIT, Daemon, wait

PHONE = {"width": 390, "height": 844}
WIDTHS = (375, 390, 768, 1280, 2560)
PAGES = ("overview", "machines", "topics", "services", "store", "sql", "summaries", "health")
# Requests that failed, that the agent refused, or for which other agents were too slow.
EXPECTED_ERROR = re.compile("ERR_|status of (4|504)")

HANG_LIMIT_MS = 1000 * HANG_LIMIT
expect.set_options(timeout=HANG_LIMIT_MS)

# Stops the date, and the timers by which the page polls machines, alarms and charts. Events still update them.
NO_POLLING = """{
    const { Date: RealDate, SharedWorker: RealWorker, setTimeout: realSetTimeout } = window;
    const now = RealDate.now();
    window.Date = class extends RealDate {
        constructor(...parts) { super(...(parts.length ? parts : [now])); }
        static now() { return now; }
    };
    window.setTimeout = (action, delay) => delay >= 10_000 ? 0 : realSetTimeout(action, delay);
    window.SharedWorker = class extends RealWorker {
        constructor(...parts) {
            super(...parts);
            this.port.addEventListener("message", ({ data }) => { window.hearsEvents ||= !!data.name; });
        }
    };
}"""

# Returns what axe finds, once the colours have their final values.
VIOLATIONS = """async (options) => {
    await Promise.allSettled(document.getAnimations().map((it) => it.finished));
    const { violations } = await axe.run({ resultTypes: ["violations"], ...options });
    return violations.flatMap((it) =>
        it.nodes.slice(0, 3).map((node) => `${it.id} at ${node.target}: ${node.failureSummary}`));
}"""
# The dark theme changes only colours.
AXE_OPTIONS = {"light": {}, "dark": {"runOnly": ["color-contrast", "link-in-text-block"]}}

# Records the time of first content: the heading renders with the data.
FIRST_CONTENT = """new MutationObserver((_, observer) => {
    if (document.querySelector("main h1")) {
        window.firstContent = performance.now();
        observer.disconnect();
    }
}).observe(document, { childList: true, subtree: true });"""

# Collects the content's interactive elements, except those reached by arrow keys, such as table rows.
COLLECT = """() => {
    const all = document.querySelectorAll("main :is(a[href], button, input, select, textarea, [tabindex='0'])");
    window.unreached = new Set([...all].filter((it) =>
        !it.disabled && it.tabIndex >= 0 && it.checkVisibility({ visibilityProperty: true })));
    document.activeElement.blur();
}"""
# Marks the focused element as reached. Returns whether the focus has left the content.
REACH = """() => {
    const { activeElement: focused } = document;
    window.unreached.delete(focused);
    const main = document.querySelector("main");
    return focused === document.body ||
        !!(main.compareDocumentPosition(focused) & Node.DOCUMENT_POSITION_FOLLOWING) && !main.contains(focused);
}"""
UNREACHED = """() => [...window.unreached].filter((it) => it.isConnected && it.checkVisibility())
    .map((it) => it.outerHTML.slice(0, 200))"""
STEPS_MAX = 300

CUT_CELLS = """() => [...document.querySelectorAll("[role=table]")].filter((it) => it.checkVisibility())
    .flatMap((it) => [...it.querySelectorAll(".body [role=cell]")])
    .filter((it) => it.textContent && (!it.clientWidth || it.scrollWidth > it.clientWidth + 1))
    .map((it) => it.textContent)"""

# Computes the milliseconds from the agent's failure event until the heading shows it.
WATCH = """() => {
    const events = new EventSource("v1/events");
    const reported = new Promise((resolve) => {
        events.addEventListener("history", ({ data }) => {
            if (JSON.parse(data).kind === "failed") resolve(performance.now());
        });
    });
    const { textContent: before } = document.querySelector("main h1");
    const shown = new Promise((resolve) => {
        const check = () => {
            const now = document.querySelector("main h1")?.textContent ?? "";
            if (now !== before && now.includes("down")) resolve(performance.now());
        };
        new MutationObserver(check).observe(document.body, { childList: true, subtree: true, characterData: true });
    });
    events.onopen = () => { window.isWatching = true; };
    Promise.all([reported, shown]).then((times) => { window.failureTimes = times; });
}"""


@cache
def launch(*flags: str) -> Browser:
    """The browser of this process: CHROMIUM, or else `chromium-headless-shell` or `chromium` on the PATH."""
    program = os.environ.get("CHROMIUM") or shutil.which("chromium-headless-shell") or shutil.which("chromium")
    assert program, "no browser: install chromium-headless-shell, or name one in CHROMIUM"
    playwright = sync_playwright().start()
    atexit.register(playwright.stop)
    return playwright.chromium.launch(executable_path=program, args=flags, timeout=HANG_LIMIT_MS)


def new_page(browser: Browser, **options: object) -> Page:
    """A page with its own cache and storage."""
    page = browser.new_context(**options).new_page()
    page.context.set_default_timeout(HANG_LIMIT_MS)
    return page


class BrowserTest(unittest.TestCase):
    """Tests that share a browser."""

    # The console's URL, with a trailing slash.
    site: str

    def open(self, address: str = "", site: str | None = None, *, polls: bool = True, beside: Page | None = None,
             **options: object) -> Page:
        """Opens a page such as `#/machines`. The test fails if its script does.

        Unless it `polls`, the page changes only on input and on the agent's events, however long the test takes.
        A page `beside` another is a tab of the same browser.
        """
        page = beside.context.new_page() if beside else new_page(launch(), **options)
        self.addCleanup(page.close if beside else page.context.close)
        errors: list[str] = []
        page.on("pageerror", lambda error: errors.append(str(error)))
        page.on("console", lambda message: message.type == "error" and not EXPECTED_ERROR.search(message.text)
                and errors.append(message.text))
        self.addCleanup(lambda: self.assertEqual(errors, []))
        page.add_init_script(FIRST_CONTENT)
        if not polls:
            page.add_init_script(NO_POLLING)
        page.goto((site or self.site) + address)
        if not polls:
            wait(lambda: page.evaluate("window.hearsEvents"))
        return page

    def show(self, page: Page, name: str) -> None:
        """Goes to a page by its name, and waits for its content."""
        page.goto(f"{page.url.split('#')[0]}#/{name}")
        expect(page.get_by_role("main").get_by_role("heading").first).to_be_visible()
        expect(page.get_by_role("main").locator(".loading")).to_have_count(0)

    def assert_accessible(self, page: Page) -> None:
        """Fails if axe finds anything, in the light or the dark theme."""
        if not page.evaluate("'axe' in window"):
            page.evaluate(AXE_SCRIPT)
        for theme, options in AXE_OPTIONS.items():
            page.emulate_media(color_scheme=theme)
            failures = page.evaluate(VIOLATIONS, options)
            self.assertFalse(failures, "\n".join([theme, *failures]))

    def assert_fits(self, page: Page) -> None:
        """Fails if the page scrolls sideways."""
        # The map follows a new size in the next frames.
        wait(lambda: page.evaluate("Math.max(0, document.documentElement.scrollWidth - innerWidth)"), 0)

    def assert_fits_everywhere(self, page: Page) -> None:
        """Fails if the page scrolls sideways on a phone, a tablet, a laptop or a wide screen."""
        for width in WIDTHS:
            page.set_viewport_size({"width": width, "height": 900})
            self.assert_fits(page)
        page.set_viewport_size({"width": 1280, "height": 900})

    def assert_whole(self, page: Page) -> None:
        """Fails if a table hides a cell, or cuts its content."""
        self.assertEqual(page.evaluate(CUT_CELLS), [])

    def assert_reachable(self, page: Page) -> None:
        """Fails if the Tab key does not reach every interactive element and then leave the content."""
        page.evaluate(COLLECT)
        for _ in range(STEPS_MAX):
            page.keyboard.press("Tab")
            if page.evaluate(REACH):
                break
        else:
            self.fail(f"after {STEPS_MAX} steps the focus is still in the content")
        self.assertEqual(page.evaluate(UNREACHED), [])

    def measured(self, name: str, value: float) -> None:
        """Prints a figure for `cargo xtask bars console`."""
        print(f"MEASURED {name} {value:.2f}", flush=True)

    def measure_first_content(self) -> None:
        """Prints the milliseconds to first content: the median of five runs.

        The cache is cold. Browser startup is excluded.
        """
        found = []
        for _ in range(5):
            page = self.open("v1/agent")
            page.goto(self.site)
            expect(page.get_by_role("heading", level=1)).to_be_visible()
            found.append(page.evaluate("window.firstContent"))
            page.close()
        self.measured("first_content_ms", statistics.median(found))

    def measure_failure(self, page: Page, fail: Callable[[], object]) -> None:
        """Fails a machine, and prints the milliseconds from the agent's event to the overview's update."""
        page.evaluate(WATCH)
        wait(lambda: page.evaluate("window.isWatching"))
        fail()
        reported, shown = wait(lambda: page.evaluate("window.failureTimes"))
        self.measured("failure_shown_ms", max(0, shown - reported))


__all__ = ["HANG_LIMIT", "PAGES", "PHONE", "BrowserTest", "Daemon", "Page", "expect", "launch", "new_page", "wait"]
