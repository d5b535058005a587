"""The owner reviews a shop that was restored from a backup."""

import re
import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest
from playwright.sync_api import Browser, expect

from cartnet.tools.backup.dropped import find_losses
from cartnet.tools.backup.dropped_report import describe_losses
from tests.browser.browsers import UNREPLICATED, ShopHelper, open_browsers, violations
from tests.browser.operator_page import dialog, open_page
from tests.browser.shop_notices import open_shop_notices
from tests.system.clusters import temporary_cluster
from tests.system.line_clients import ErrorResponse
from tests.system.surroundings import ShopFolders

Restored = tuple[ShopHelper, list[dict], Path]


def pay(shop: ShopHelper, order: dict) -> None:
    args = {"order": order["id"], "amount": order["total"], "reference": "bank 7"}
    shop.operator.call("confirm_payment", args)


@pytest.fixture(scope="module")
def restored(shop_folders: ShopFolders) -> Iterator[Restored]:
    """Restore a shop, which loses a payment, a shipment, a refund and an order."""
    folder = shop_folders.mktemp("restored") / "c"
    extra = "[shop]\ncurrency = EUR\npayment = outside\n"
    with temporary_cluster(folder, UNREPLICATED, console=True, extra=extra) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            shop = ShopHelper(cluster, operator)
            with shop.customer(shop.create_account()) as ann:

                def buy() -> dict:
                    ann.call("add_to_cart", {"item": "A", "quantity": 1})
                    return ann.call("checkout")

                orders = [buy(), buy()]
                pay(shop, orders[1])
                refund = {"order": orders[1]["id"], "amount": 30}
                (due,) = operator.call("refund_order", refund, key="r")["refunds"]
                operator.call("create_token", {"name": "erp", "rights": ["orders"]})
                backup = cluster.tool("backup", "--with-credentials", "kept")
                assert not backup.returncode
                operator.call("remove_token", {"name": "erp"})
                orders.append(buy())
            pay(shop, orders[0])
            parcel = {"delivery": "shipped", "tracking": "T1"}
            operator.call("mark_order", {"order": orders[1]["id"], **parcel})
            operator.call(
                "confirm_refund", {"order": orders[1]["id"], "refund": due["id"]}
            )
        assert not cluster.tool("backup", "latest").returncode
        cluster.stop("all")
        (folder / "db").rename(folder / "old")
        assert "do not expire for 7 days" in cluster.tool("restore", "kept").stdout
        shutil.copy(folder / "old/operator-password", folder / "db")
        cluster.start_all()
        with cluster.operator() as operator:
            yield ShopHelper(cluster, operator), orders, folder


def test_the_dropped_changes_are_listed(restored: Restored) -> None:
    _, orders, folder = restored
    first, second, third = (f"order {o['number']} ({o['id']})" for o in orders)

    summary, *lines = describe_losses(find_losses(folder / "kept", folder / "latest"))

    assert "drops 1 order, 1 payment and 1 shipment" in summary
    assert [line.partition(" UTC  ")[2] for line in lines[:4]] == [
        f"{third}, EUR 1.00",
        f"payment of {first}, EUR 1.00, reference bank 7",
        f"shipment of {second}, tracking number T1",
        f"paid refund of {second}, EUR 0.30 done",
    ]
    assert lines[4:] == [
        "The same changes by order number:",
        f"  {orders[0]['number']}: payment",
        f"  {orders[1]['number']}: shipment, paid refund",
        f"  {orders[2]['number']}: order",
    ]
    nothing, _ = describe_losses(find_losses(folder / "latest", folder / "latest"))
    assert "drops no orders" in nothing


def test_the_notice_leads_to_the_review(chromium: Browser, restored: Restored) -> None:
    shop, (unpaid, unshipped, lost), _ = restored
    with pytest.raises(ErrorResponse, match="not_found"):
        pay(shop, lost)

    with open_browsers(chromium, shop.cluster) as tabs:
        page = open_page(tabs, shop, "sales")
        open_shop_notices(page).get_by_role("link", name="Open the review").click()
        for verb, order in (("paid", unpaid), ("shipped", unshipped)):
            table = page.get_by_role("table", name=f"Orders that may have been {verb}")
            expect(table.get_by_role("link")).to_contain_text([str(order["number"])])
        refund = page.get_by_role("table", name="Refunds that may have been paid")
        expect(refund.get_by_role("link")).to_contain_text([str(unshipped["number"])])
        expect(refund).to_contain_text("€0.30")
        expect(page.get_by_role("table", name="Unmatched")).to_contain_text("bank 7")
        jump = re.compile(rf"jump from {unshipped['number']} to \d{{4,}}")
        expect(page.get_by_text(jump)).to_contain_text("does not mean")
        expect(page.get_by_text(jump)).to_contain_text("“awaits payment”")
        expect(page.get_by_text("Any changes between")).to_contain_text("may be lost")
        expect(page.get_by_text("If customers unsubscribed after")).to_be_visible()
        access = page.get_by_role("table", name="Access")
        expect(access.get_by_role("row", name="erp")).to_contain_text("API token")
        assert violations(page) == []

        page.get_by_role("button", name="Finish the review").click()
        dialog(page, "Finish the review?").get_by_role("button", name="Finish").click()
        expect(page).to_have_url(re.compile("#orders"))
        assert shop.operator.call("get_restore_review")["review"] is None
        expect(page.locator("#shop-notices")).to_be_hidden()

        page.goto("/operator#settings?show=invoices")
        page.get_by_role("button", name="Start a new series").click()
        expect(page.get_by_role("dialog")).to_contain_text("This shop was restored")
        page.get_by_role("button", name="Yes, continue").click()
        expect(page.get_by_role("textbox", name="Prefix")).to_be_focused()
