"""Drives the sale's shop with a real Chromium, which has the screen of a phone."""

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any, Final

from playwright.sync_api import Browser, Page

from tests.system.conditions import CONDITION_SECONDS_MAX

PHONE: Final[dict[str, Any]] = {
    "viewport": {"width": 412, "height": 823},
    "device_scale_factor": 1.75,
    "is_mobile": True,
    "has_touch": True,
}
"""The screen that Lighthouse emulates."""

MOBILE_NETWORK: Final = {
    "offline": False,
    "latency": 150,
    "downloadThroughput": -1,
    "uploadThroughput": -1,
}
SUM_OF_SHIFTS: Final = """() => {
  const observer = new PerformanceObserver(() => {});
  observer.observe({ type: "layout-shift", buffered: true });
  return observer.takeRecords().reduce((sum, { value }) => sum + value, 0);
}"""


@contextmanager
def new_phone(chromium: Browser, port: int) -> Iterator[Page]:
    """Yield a blank page without cookies or cached files."""
    with chromium.new_context(base_url=f"http://127.0.0.1:{port}", **PHONE) as context:
        context.set_default_timeout(1e3 * CONDITION_SECONDS_MAX)
        yield context.new_page()


def add_to_cart(page: Page) -> None:
    """Add the item whose page is open, and wait for the shop's response."""
    with page.expect_response("**/cart/items"):
        page.locator("article button.primary").click()


def measure_layout_shift(page: Page, item: str) -> float:
    """Load the checkout over a mobile network, and return the sum of all shifts."""
    page.goto(f"/items/{item}")
    add_to_cart(page)
    checkout = page.context.new_page()
    devtools = page.context.new_cdp_session(checkout)
    devtools.send("Network.enable")
    devtools.send("Network.emulateNetworkConditions", MOBILE_NETWORK)
    checkout.goto("/#/checkout")
    checkout.locator("#address-postcode").wait_for()
    checkout.locator("#confirm").click(trial=True)  # Waits until it stands still.
    return float(checkout.evaluate(SUM_OF_SHIFTS))
