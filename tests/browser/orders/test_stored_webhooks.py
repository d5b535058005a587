"""The owner sees and removes webhooks that were added through the API."""

from playwright.sync_api import expect

from tests.browser.operator_page import dialog, open_page
from tests.browser.settings_page import click
from tests.system.conditions import eventually


def test_remove(browsers, shop):
    args = {"url": "http://ann:hidden@localhost:1/hidden", "paused": True}
    name = f"webhook:#{shop.operator.call('put_webhook', args)['id']}"
    page = open_page(browsers, shop, "programs")
    row = page.get_by_role("row").filter(has_text=name)
    expect(row).to_contain_text("To localhost:1, added by operator")
    expect(row).to_contain_text("Paused")
    expect(row).not_to_contain_text("hidden")
    click(page, f"Remove {name}")
    click(dialog(page, "Remove webhook"), "Remove")
    expect(page.get_by_text(name)).to_have_count(0)
    assert shop.operator.call("list_webhooks")["webhooks"] == []


def test_held(browsers, shop):
    call, user = shop.operator.call, shop.create_account("cyd")
    call("put_staff", {"user": user, "rights": ["orders"]})
    try:
        with shop.customer(user) as staff:
            staff.call("put_webhook", {"url": "http://localhost:1/"})
            call("require_totp", {"required": True})
            staff.call("add_to_cart", {"item": "A", "quantity": 1})
            staff.call("checkout")
        eventually(lambda: "factor" in repr(call("list_receivers")), "it is held")
        page = open_page(browsers, shop, "programs")
        row = page.get_by_role("row").filter(has_text=f"added by {user}")
        expect(row).to_contain_text("Waiting")
        expect(row).to_contain_text("must first set up a second factor")
    finally:
        call("require_totp", {"required": False})
        for webhook in call("list_webhooks")["webhooks"]:
            call("remove_webhook", {"webhook": webhook["id"]})
        call("put_staff", {"user": user, "rights": []})
