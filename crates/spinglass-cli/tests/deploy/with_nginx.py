"""The console in headless Chromium, through nginx, under a path: pages, live events, a message by WebSocket, and an
attribute that takes the agent's token while nginx has its own password.

Arguments: the site, and the agent's token. With SCREENSHOT the page is kept in that file.
"""

import os
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[4] / "console/tests"))
from browser import expect, launch, new_page

SITE, TOKEN = sys.argv[1:]
RESOLVER = "--host-resolver-rules=MAP fleet.example.org 127.0.0.1, MAP * ~NOTFOUND"

page = new_page(launch(RESOLVER), ignore_https_errors=True, http_credentials={"username": "me", "password": "secret"})
broken: list[str] = []
page.on("pageerror", lambda error: sys.exit(f"the page's script failed: {error}"))
page.on("response", lambda answer: answer.status >= 400 and broken.append(answer.url))
page.goto(f"{SITE}/spin/")
main = page.get_by_role("main")
agent = page.get_by_role("banner").get_by_role("button", name="n1")
expect(agent).to_be_visible()
expect(main.get_by_role("link", name="n1").first).to_be_visible()
pages = page.get_by_role("navigation", name="Pages")
for name in ("Machines", "Topics", "SQL", "Summaries", "Health"):
    pages.get_by_role("link", name=name, exact=True).click()
    expect(page.locator(f"main.page-{name.lower()}").get_by_role("heading").first).to_be_visible()
    expect(page.get_by_role("alert")).to_have_count(0)
pages.get_by_role("link", name="Machines", exact=True).click()
page.get_by_role("link", name="n1").first.click()
page.evaluate("token => sessionStorage.setItem('token', token)", TOKEN)
page.get_by_label("Attribute", exact=True).fill("colour")
page.get_by_label("Value", exact=True).fill("green")
page.get_by_role("button", name="Set at this agent").click()
expect(page.get_by_text("colour is set")).to_be_visible()
expect(page.get_by_role("region", name="n1").get_by_text("green")).to_be_visible()
assert not broken, broken
if "SCREENSHOT" in os.environ:
    page.screenshot(path=os.environ["SCREENSHOT"])
opened = page.evaluate("""() => new Promise((resolve) => {
    const socket = new WebSocket(new URL("v1/topics/news/ws", location.href));
    socket.onopen = () => resolve("open");
    socket.onclose = (event) => resolve(`closed: ${event.code}`);
})""")
assert opened == "open", opened
# Here the proxy does not add the trailing slash, so the page does.
page.goto(f"{SITE}/bare")
expect(agent).to_be_visible()
assert page.url.startswith(f"{SITE}/bare/"), page.url
