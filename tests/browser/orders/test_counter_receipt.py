"""The customer's receipt and invoice for a sale at the counter."""

import re

from playwright.sync_api import expect

from tests.browser.browsers import UNREPLICATED, ShopHelper, open_browsers
from tests.browser.shops import GERMANY, set_up
from tests.browser.storefront.steps import mail_with
from tests.shop.notifications.smtp_server import SmtpServer
from tests.system.clusters import temporary_cluster

SALE = {
    "lines": [{"item": "MUG", "quantity": 1, "discount": 200}],
    "contact": {"email": "eve@example.org"},
    "paid": {"by": "cash"},
    "handed_over": True,
    "expected_total": 1000,
}


def test_discount_without_a_code_and_no_shipping(chromium, tmp_path, request):
    smtp = SmtpServer()
    request.addfinalizer(smtp.stop)
    extra = (
        "[shop]\nurl = https://shop.test\n"
        f"[mail]\nserver = 127.0.0.1\nport = {smtp.port}\ntls = none\n"
        "from = shop@example.org\n"
    )
    folder = tmp_path / "cluster"
    with temporary_cluster(folder, UNREPLICATED, console=True, extra=extra) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            shop = ShopHelper(cluster, operator)
            set_up(shop, GERMANY)
            shop.put_item("MUG", "Mug", 1200, 5)
            operator.call("create_order", SALE)
        mail = mail_with(smtp, "eve@example.org", "View your order")
        with open_browsers(chromium, cluster) as browsers:
            page = browsers.page()
            page.goto(re.findall(r"/#/orders/\S+", mail)[0])
            labels = ["Subtotal", "Discount", "Total"]
            receipt = page.locator(".receipt tfoot th")
            expect(receipt).to_have_text([*labels, re.compile("Includes 19")])
            page.locator("#documents a").click()
            expect(page.locator(".invoice-lines tfoot th")).to_have_text(labels)
