"""Singer's tap, which sends its key in the query, reads all orders."""

import json

from tests.system.clients.shop import CLIENTS, AppShop

TAP = CLIENTS / "singer" / "bin" / "tap-woocommerce-v3"

ORDERS = 103
"""More than one page."""


def test_sync(shop: AppShop) -> None:
    shop.buy_and_refund()
    while len(shop.orders) < ORDERS:
        shop.buy()
    config = {
        # The trailing slash makes the tap ask for //wp-json.
        "url": shop.url.removeprefix("https://") + "/",
        "consumer_key": shop.key,
        "consumer_secret": shop.secret,
        "start_date": "2020-01-01T00:00:00Z",
    }
    (shop.folder / "config.json").write_text(json.dumps(config))
    catalog = json.loads(shop.run(TAP, "--config", "config.json", "--discover"))
    for stream in catalog["streams"]:
        stream["schema"]["selected"] = stream["stream"] == "orders"
    (shop.folder / "catalog.json").write_text(json.dumps(catalog))

    output = shop.run(TAP, "--config", "config.json", "--catalog", "catalog.json")

    messages = [json.loads(line) for line in output.splitlines()]
    records = [each["record"] for each in messages if each["type"] == "RECORD"]
    assert [r["order_id"] for r in records] == [o["number"] for o in shop.orders]
    first = records[0]
    assert (first["total"], first["line_items"][0]["sku"]) == (28.56, "TEA")
    assert [refund["total"] for refund in first["refunds"]] == ["-11.90"]
