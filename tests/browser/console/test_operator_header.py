"""The header of the operator's page."""

from playwright.sync_api import expect

from tests.browser.browsers import expect_to_fit
from tests.browser.operator_page import open_page


def test_long_connection_status_fits_a_small_phone(browsers, shop):
    page = open_page(browsers, shop, width=320)
    badge = page.locator("#connection")
    expect(badge).to_have_attribute("data-state", "live")

    badge.evaluate(
        """badge => {
            const copy = badge.cloneNode();
            copy.dataset.state = "reconnecting";
            copy.textContent = "Reconnecting in 30 s";
            badge.replaceWith(copy);
        }"""
    )

    expect(badge).to_be_visible()
    expect_to_fit(page)
