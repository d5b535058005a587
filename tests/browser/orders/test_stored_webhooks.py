"""The owner removes a webhook that was added through the API."""

from playwright.sync_api import expect

from tests.browser.operator_page import dialog, open_page
from tests.browser.settings_page import click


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
