"""The order list on a phone, when everything needs attention at once."""

from playwright.sync_api import expect

from tests.browser.busy_shop import open_busy_shop
from tests.browser.keyboard import press
from tests.browser.operator_page import open_page


def test_a_list_with_every_warning(chromium, tmp_path):
    with open_busy_shop(chromium, tmp_path) as busy:
        page = open_page(busy.browsers, busy.shop, "sales", width=390)
        page.set_viewport_size({"width": 390, "height": 844})
        expect(page.get_by_text("1 unsettled exchange")).to_be_visible()

        def respond(path, **body):
            page.route(f"**/api/v1/{path}*", lambda route: route.fulfill(json=body))

        (mail,) = busy.shop.operator.call("list_undelivered_mail")["mails"]
        respond("mail/undelivered", mails=[{**mail, "held_back": True}])
        respond("receivers", receivers=[{"name": "mail", "backlog_seconds": 3600}])
        respond("payments/unmatched", payments=[{"amount": 100}])
        page.get_by_role("link", name="Orders", exact=True).click()

        expect(page.locator(".compact .todo")).to_have_count(4)
        expect(page.get_by_role("link", name="Refund due 2")).to_be_visible()
        press(page.get_by_role("link", name="New order"), "Tab")
        expect(page.get_by_role("button", name="More", exact=True)).to_be_focused()
        expect(page.locator("tr[data-order]").nth(2)).to_be_in_viewport(ratio=1)
