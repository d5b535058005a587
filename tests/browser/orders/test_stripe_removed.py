"""A shop whose ``[stripe]`` section is removed while card payments are turned on."""

from pathlib import Path

from playwright.sync_api import Browser, expect

from tests.browser.browsers import UNREPLICATED, ShopHelper, open_browsers, violations
from tests.browser.operator_page import open_page
from tests.browser.shops import NEW_YORK, set_up
from tests.browser.storefront.steps import open_filled_checkout
from tests.fake_stripe.server import FakeStripe
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually

WARNING = "Card payments are turned on, but cartnet.ini has no [stripe] section."


def test_cards_are_not_offered_and_the_owner_is_warned(
    chromium: Browser, tmp_path: Path
) -> None:
    with (
        FakeStripe() as stripe,
        temporary_cluster(tmp_path / "c", UNREPLICATED, console=True) as cluster,
    ):
        cluster.warnings.append(r"warning  Card payments are turned on, but .*\n")
        port = cluster.console_port
        console = f"[console]\nlisten = tcp:{port}:interface=127.0.0.1\n"
        cluster.configure(
            extra=f"{console}[shop]\nurl = http://localhost\n{stripe.ini}"
        )
        cluster.start_all()
        with cluster.operator() as operator:
            cards = {**NEW_YORK, "ask": [], "payment_methods": [{"id": "stripe"}]}
            set_up(ShopHelper(cluster, operator), cards)
        cluster.stop("all")
        assert WARNING not in cluster.logs()
        cluster.configure(extra=console)
        cluster.start_all()

        eventually(lambda: WARNING in cluster.logs(), "the shop warns at start")
        with cluster.operator() as operator, open_browsers(chromium, cluster) as tabs:
            owner = open_page(tabs, ShopHelper(cluster, operator), "sales")
            expect(owner.locator("#shop-notices")).to_contain_text(WARNING)
            todo = owner.get_by_role("link", name="Your shop is open, but")
            expect(todo).to_contain_text("Nobody can order")

            page = open_filled_checkout(tabs)
            page.get_by_role("button", name="Place order for $82.20").click()
            notice = page.get_by_text("The shop cannot take a payment")
            expect(notice).to_be_focused()
            assert violations(page) == []
            assert operator.call("find_orders")["orders"] == []

            version = operator.call("get_settings")["version"]
            both = {"payment_methods": [{"id": "stripe"}, {"id": "on_delivery"}]}
            operator.call("change_settings", {"expected_version": version, **both})
            page.reload()
            methods = page.get_by_role("radiogroup", name="Payment")
            expect(methods.get_by_role("radio")).to_have_count(1)
            page.get_by_role("button", name="Place order for $82.20").click()
            expect(page.get_by_text("Thank you for your order")).to_be_visible()
