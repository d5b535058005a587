"""Helpers for browser contexts, their logged errors, and test data in the shop."""

import itertools
import re
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager, suppress
from http.client import HTTPConnection, HTTPException
from typing import Any, Literal

from axe_playwright_python.base import AXE_SCRIPT
from playwright.sync_api import Browser, BrowserContext, Page, Route, expect

from cartnet.web.pages.lease import STAFF_WRITES
from tests.system.clusters import ProcessCluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient

PASSWORD = "correct horse battery"
WAIT_MS = 30_000
"""The timeout for every wait. It is long because a busy machine is slow."""

UNREPLICATED = {"lb": 1, "s1": 1, "s2": 1, "it": 1}
"""One replica per group, for tests that do not stop any replicas."""

Theme = Literal["light", "dark"]

expect.set_options(timeout=WAIT_MS)


class Browsers:
    """A set of browser contexts, each with its own cookies and one page.

    Any error that a page logs fails the test, unless :meth:`allow_error` permits it.
    """

    def __init__(self, browser: Browser, url: str) -> None:
        self.url = url
        self._browser = browser
        self._contexts: list[BrowserContext] = []
        self._errors: list[str] = []
        self._allowed_errors: list[str] = []

    def page(
        self,
        theme: Theme = "light",
        width: int = 1280,
        height: int = 860,
        scripts: bool = True,
        timezone: str | None = None,
        user_agent: str | None = None,
    ) -> Page:
        """Return a blank page in a new browser context."""
        context = self._browser.new_context(
            base_url=self.url,
            color_scheme=theme,
            java_script_enabled=scripts,
            reduced_motion="reduce",
            timezone_id=timezone,
            user_agent=user_agent,
            viewport={"width": width, "height": height},
        )
        context.set_default_timeout(WAIT_MS)
        self._contexts.append(context)
        page = context.new_page()
        page.on("pageerror", lambda error: self._errors.append(str(error)))
        page.on(
            "console",
            lambda message: (
                self._errors.append(f"{message.text} {message.location}")
                if message.type == "error"
                else None
            ),
        )
        return page

    def allow_error(self, pattern: str) -> None:
        """Permit logged errors that match ``pattern``.

        Chromium logs every HTTP error response, including those that a test expects.
        """
        self._allowed_errors.append(pattern)

    def close(self) -> None:
        for context in self._contexts:
            for page in context.pages:
                # A handler that is still running would raise in the next test.
                page.unroute_all(behavior="ignoreErrors")
            context.close()

    def check(self) -> None:
        """Fail if any page has logged an error that was not permitted."""
        unexpected = [
            each
            for each in self._errors
            if not any(re.search(pattern, each) for pattern in self._allowed_errors)
        ]
        assert not unexpected, unexpected


@contextmanager
def open_browsers(browser: Browser, cluster: ProcessCluster) -> Iterator[Browsers]:
    """Provide browsers for a console, then close them and check for errors."""
    browsers = Browsers(browser, f"http://127.0.0.1:{cluster.console_port}")
    try:
        yield browsers
    finally:
        browsers.close()
    browsers.check()


class ShopHelper:
    """Creates and inspects test data in a shop, as the operator."""

    def __init__(self, cluster: ProcessCluster, operator: RetryingClient) -> None:
        self.cluster = cluster
        self.operator = operator
        self._numbers = itertools.count(1)
        operator.on_success = self._refresh_pages

    def _refresh_pages(self, call: str) -> None:
        """Reload a page after a change, or guests could see old ones for a second."""
        if call in STAFF_WRITES:
            port = self.cluster.console_port
            console = HTTPConnection("127.0.0.1", port, timeout=WAIT_MS / 1000)
            with closing(console), suppress(OSError, HTTPException):  # It may be down.
                console.request(
                    "HEAD", "/withdraw", headers={"Cache-Control": "no-cache"}
                )
                console.getresponse()

    def unique_name(self, prefix: str) -> str:
        """Return a name for an account or item that no other test has used."""
        return f"{prefix}{next(self._numbers)}"

    def put_item(
        self, item: str, name: str, price: int = 250, stock: int = 20, **details: object
    ) -> str:
        arguments = {
            "item": item,
            "name": name,
            "price": price,
            "stock": stock,
            **details,
        }
        self.operator.call("put_item", arguments)
        return item

    def stock(self, item: str) -> int:
        return int(self._item(item)["stock"])

    def price(self, item: str) -> int:
        return int(self._item(item)["price"])

    def _item(self, item: str) -> dict[str, Any]:
        return self.operator.call("get_item", {"item": item})

    def create_account(self, prefix: str = "ann") -> str:
        """Create an account with the password :data:`PASSWORD`, and return its name."""
        name = self.unique_name(prefix)
        self.operator.call("create_account", {"username": name, "password": PASSWORD})
        return name

    def customer(self, user: str) -> RetryingClient:
        """Return a client that is logged in as ``user``, without a browser."""
        customer = RetryingClient(user, self.cluster.balancers, PASSWORD)
        customer.log_in()
        return customer


def log_in(page: Page, user: str, password: str = PASSWORD) -> None:
    """Log the page's browser context in through the API."""
    credentials = {"username": user, "password": password}
    response = page.context.request.post("/api/v1/session", data=credentials)
    assert response.ok, response.text()


def route_settings(page: Page, respond: Callable[[Route], object]) -> None:
    """Take the settings from ``respond`` and not from the page, from its next load."""
    page.add_init_script(
        """document.addEventListener("readystatechange", () => {
          document.getElementById("shop-settings")?.remove();
        });"""
    )
    page.route("**/api/v1/shop", respond)


def expect_to_fit(page: Page) -> None:
    """Wait until the page fits the window's width, as it may redraw after a resize."""
    fits = "document.documentElement.scrollWidth <= innerWidth"
    eventually(lambda: page.evaluate(fits), f"{page.url} fits {page.viewport_size}")


def violations(page: Page) -> list[Any]:
    """Return axe's accessibility violations for the page, as rule ids and targets."""
    if not page.evaluate("'axe' in window"):
        page.evaluate(AXE_SCRIPT)
    found = page.evaluate(
        "axe.run({ resultTypes: ['violations'] }).then((all) => all.violations)"
    )
    return [(each["id"], [node["target"] for node in each["nodes"]]) for each in found]
