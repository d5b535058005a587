"""Airbyte's WooCommerce source reads all its streams, and resumes at a bookmark."""

import json
import shutil
from collections import defaultdict
from datetime import UTC, datetime, timedelta
from typing import Any

import jsonschema_rs

from tests.system.clients.shop import CLIENTS, AppShop

ORDERS = 103
"""More than one page."""


def airbyte(shop: AppShop, command: str, **files: Any) -> dict[str, list[Any]]:
    """Run the source with JSON files as options, and return its messages by kind."""
    files["config"] = {
        "shop": shop.url.removeprefix("https://"),
        "api_key": shop.key,
        "api_secret": shop.secret,
        "start_date": f"{datetime.now(UTC) - timedelta(days=40):%Y-%m-%d}",
    }
    for name, content in files.items():
        (shop.folder / f"{name}.json").write_text(json.dumps(content))
    options = [word for name in files for word in (f"--{name}", f"{name}.json")]
    output = shop.run(CLIENTS / "bin" / "source-woocommerce", command, *options)
    messages = defaultdict(list)
    for line in filter(None, output.splitlines()):
        for kind, message in json.loads(line).items():
            messages[kind].append(message)
    assert [each for each in messages["trace"] if each["type"] == "ERROR"] == []
    return messages


def read(shop: AppShop, streams: list[Any], state: list[Any]) -> tuple[Any, list[Any]]:
    """Return the records by stream, and the states that the source reported."""
    configured = [
        {
            "stream": stream,
            "sync_mode": stream["supported_sync_modes"][-1],
            "destination_sync_mode": "append",
        }
        for stream in streams
    ]
    messages = airbyte(shop, "read", catalog={"streams": configured}, state=state)
    records = defaultdict(list)
    for record in messages["record"]:
        records[record["stream"]].append(record["data"])
    return records, messages["state"]


def test_sync(shop: AppShop) -> None:
    # The source trusts only certifi's bundle, so it gets a copy with the test's root.
    [certifi] = CLIENTS.glob("lib/*/site-packages/certifi")
    shutil.copytree(certifi, shop.folder / "certifi")
    shutil.copy(shop.folder / "root.pem", shop.folder / "certifi" / "cacert.pem")
    first = shop.buy_and_refund()
    shop.call("note_order", {"order": first["id"], "internal_note": "Wrap it."})
    while len(shop.orders) < ORDERS:
        shop.buy()

    assert airbyte(shop, "check")["connectionStatus"] == [{"status": "SUCCEEDED"}]
    catalog = airbyte(shop, "discover")["catalog"][0]
    streams = {each["name"]: each for each in catalog["streams"]}
    records, states = read(shop, list(streams.values()), [])

    assert [o["id"] for o in records["orders"]] == [o["number"] for o in shop.orders]
    assert {name: len(found) for name, found in records.items()} == {
        "orders": ORDERS,
        "order_notes": 1,
        "refunds": 1,
        "products": 2,
        "product_variations": 2,
        "product_categories": 1,
        "payment_gateways": 2,
        "shipping_methods": 2,
        "tax_classes": 1,
        "tax_rates": 1,
    }
    mismatches = {
        (name, *error.instance_path)
        for name, found in records.items()
        for record in found[:2]
        for error in jsonschema_rs.iter_errors(
            streams[name]["json_schema"], record, validate_formats=False
        )
    }
    # Airbyte declares strings here, but WooCommerce too sends a number and a boolean.
    assert mismatches == {
        ("orders", "tax_lines", 0, "rate_id"),
        ("product_variations", "manage_stock"),
    }

    shop.call("mark_order", {"order": first["id"], "delivery": "shipped"})
    bookmarks = {each["stream"]["stream_descriptor"]["name"]: each for each in states}
    records, _ = read(shop, [streams["orders"]], [bookmarks["orders"]])
    changed = records["orders"][0]
    assert (changed["id"], changed["status"]) == (first["number"], "completed")
