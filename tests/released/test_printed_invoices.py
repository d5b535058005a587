"""An upgraded shop keeps the invoices that release 0.6.0 printed in the browser."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import UTC, date, datetime
from pathlib import Path
from typing import Any

import pytest
from playwright.sync_api import sync_playwright

from tests.browser.conftest import CHROMIUM, launch
from tests.released import BEFORE_V8, source
from tests.released.operator_calls import failure
from tests.shop.books.bookshop import ADDRESS
from tests.system.bookkeeping import OPERATOR, Bookkeeper, bookkeeper, running
from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.conditions import eventually

PRINT = r"""async (orders) => {
    const main = document.querySelector("[type=module]").src;
    const release = await import(new URL("../lib/invoice.js", main));
    const shop = await (await fetch("/api/v1/shop")).json();
    const read = (sheet) => {
        const all = (selector) => [...sheet.querySelectorAll(selector)];
        const amounts = (selector) =>
            all(selector).map((cell) => Number(cell.textContent.replace(/\D/g, "")));
        const [number, date] = all("dd").map((each) => each.textContent);
        return {
            number,
            date,
            total: amounts(".invoice-lines tfoot td").at(-1),
            net: amounts(".invoice-taxes td:nth-of-type(1)"),
            tax: amounts(".invoice-taxes td:nth-of-type(2)"),
        };
    };
    return orders.map((order) => release.hasInvoice(order) ? [
        release.invoice(order, shop),
        ...(order.refunds ?? []).map((each) => release.creditNote(order, each, shop)),
    ].map(read) : []);
}"""
"""Renders each order's invoice and credit notes with the release's own script."""


@pytest.fixture(params=["replicas", "postgresql"])
def cluster(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[ProcessCluster]:
    options: dict[str, Any] = {"groups": {"lb": 1, "s1": 1, "s2": 1, "it": 1}}
    if request.param == "postgresql":
        engine = request.getfixturevalue("server").database(tmp_path.name)
        options = {"groups": {"lb": 2}, "engine": engine}
    folder = tmp_path / "shop"
    with temporary_cluster(folder, console=True, extra=OPERATOR, **options) as cluster:
        yield cluster


def start_release(cluster: ProcessCluster, name: str, *options: str) -> None:
    cluster.environment = {"PYTHONPATH": str(source(BEFORE_V8))}
    cluster.start(name, *options)
    cluster.environment = {}


def trade(shop: Bookkeeper) -> list[str]:
    """Bring orders into every state that decides their documents; return their ids."""
    shop.open_shop()
    # In this zone, today's date differs from that in UTC.
    is_morning = datetime.now(UTC).hour < 11
    shop.change_settings(timezone="Etc/GMT+12" if is_morning else "Etc/GMT-14")
    unpaid, abandoned, paid, refunded, cancelled = [shop.buy() for _ in range(5)]
    export = shop.buy(address={**ADDRESS, "country": "CH", "postcode": "8001"})
    for order in (paid, refunded, cancelled, export):
        shop.pay(order)
    for item in ("mug", "book"):
        shop.refund(refunded, item)
    shop.refund(export)
    for order in (abandoned, cancelled, export):
        shop.staff("cancel_order", order=order["id"])
    return [o["id"] for o in (paid, unpaid, abandoned, refunded, cancelled, export)]


def print_in_browser(cluster: ProcessCluster, orders: list[Any]) -> Any:
    with sync_playwright() as playwright:
        browser = launch(playwright)
        page = browser.new_page(locale="en-US")
        page.goto(f"http://127.0.0.1:{cluster.console_port}/")
        printed = page.evaluate(PRINT, orders)
        browser.close()
    return printed


def as_printed(document: dict[str, Any]) -> dict[str, Any]:
    """Return a stored document's figures in the form that ``PRINT`` reads."""
    day = date.fromisoformat(document["date"])
    taxes = [each for each in document["taxes"] if each.get("rate") is not None]
    return {
        "number": document["number"],
        "date": f"{day:%B} {day.day}, {day.year}",
        "total": document["total"],
        "net": [each["net"] for each in taxes],
        "tax": [each["tax"] for each in taxes],
    }


def start_series(shop: Bookkeeper) -> None:
    shop.staff("start_invoice_series", prefix="R-", first=100)


@pytest.mark.skipif(CHROMIUM is None, reason="there is no Chromium here")
def test_printed_documents_are_kept(cluster: ProcessCluster) -> None:
    start_release(cluster, "all")
    with bookkeeper(cluster) as shop:
        ids = trade(shop)
        orders = [shop.staff("get_order", order=each) for each in ids]
        printed = print_in_browser(cluster, orders)
    cluster.stop()
    assert [len(each) for each in printed] == [1, 1, 0, 3, 2, 3]

    with running(cluster) as shop:
        assert "documents" not in shop.staff("get_order", order=ids[0])
        start_series(shop)

        stored = [list(map(as_printed, shop.documents(each))) for each in ids]

        assert stored == printed
        numbers = [each["number"] for of_order in printed for each in of_order]
        assert sorted(shop.numbers()) == sorted(numbers)
        shop.refund(orders[0])
        invoice, credit_note = shop.documents(ids[0])
        assert as_printed(invoice) == printed[0][0]
        assert credit_note["number"] == "R-100"
        assert credit_note["invoice"]["number"] == invoice["number"]
        assert shop.sell()["number"] == "R-101"


def test_series_shuts_out_the_release(cluster: ProcessCluster) -> None:
    """A process of the release would change orders without writing their documents."""
    start_release(cluster, "all")
    with bookkeeper(cluster) as shop:
        shop.open_shop()
    cluster.stop()
    has_replicas = "it" in cluster.groups
    older = ["--role", "console"] if has_replicas else ["--replica", "lb1"]
    newer = [f"--replica={name}" for name in cluster.addresses if name != "lb1"]
    cluster.start("newer", *newer, "--console", "none")
    cluster.wait_for_output("newer", "serving after")
    start_release(cluster, "older", *older, "--admin", "none")
    cluster.wait_for_output("older", "serving after")
    refusal = "the shop uses features of format version 8"

    with bookkeeper(cluster) as shop:
        if has_replicas:
            cluster.wait_until_upgraded()
            args = {"prefix": "R-"}
            error = failure(
                cluster.balancers[0], "start_invoice_series", args, shop.session
            )
            assert "an older release still runs" in error.message
            cluster.stop("older")
            start_series(shop)
            start_release(cluster, "older", *older, "--admin", "none")
        else:
            with bookkeeper(cluster, 1) as at_older:
                order = at_older.buy()
            start_series(shop)
            args = {"order": order["id"], "amount": order["total"], "reference": "x"}
            error = failure(cluster.balancers[1], "confirm_payment", args, shop.session)
            assert error.code == "unavailable"

        eventually(lambda: refusal in cluster.logs(), "the release is refused")
        assert shop.sell()["number"] == "R-100"
    cluster.stop()
