"""The actions and triggers of Activepieces' WooCommerce piece."""

import json
from typing import Any

import pytest

from tests.system.clients.shop import AppShop, Receiver


def run(shop: AppShop, name: str, hook: str, **context: Any) -> Any:
    return shop.drive("activepieces.cjs", name=name, hook=hook, context=context)


def act(shop: AppShop, action: str, **values: Any) -> Any:
    return run(shop, action, "run", propsValue=values)


def test_order_actions(shop: AppShop) -> None:
    number = shop.buy_and_refund()["number"]

    found = act(
        shop, "Find Orders", status="processing", after="2020-01-01T00:00:00.000Z"
    )
    assert found[0]["id"] == number
    assert act(shop, "list_orders", search="Müller")[0]["id"] == number
    assert act(shop, "list_order_refunds", order_id=number)[0]["amount"] == "11.90"
    act(shop, "Add Order Note", id=number, note="Wrap it.")
    assert act(shop, "list_order_notes", order_id=number)[0]["note"] == "Wrap it."
    act(shop, "Update Order", id=number, status="completed")
    order = act(shop, "Get Order", id=number)
    assert order["status"] == "completed"
    gateways = act(shop, "list_payment_gateways")
    assert order["payment_method"] in [each["id"] for each in gateways]


def test_product_actions(shop: AppShop) -> None:
    new = {"name": "Mug", "sku": "MUG", "regular_price": "9", "description": "Blue."}
    mug = act(shop, "create_product", **new)["id"]
    act(shop, "Update Product", id=mug, sale_price=7.5)
    act(shop, "batch_update_products", updates=[{"id": mug, "stock_quantity": 4}])
    item = shop.call("get_item", {"item": "MUG"})
    assert (item["price"], item["compare_at_price"], item["stock"]) == (750, 900, 4)
    act(shop, "update_product", product_id=mug, end_sale=True)
    assert act(shop, "Find Product", id=mug)["price"] == "9.00"

    [cap] = act(shop, "list_products", type="variable")
    [small] = act(shop, "list_product_variations", product_id=cap["id"], sku="CAP-S")
    ids = {"product_id": cap["id"], "variation_id": small["id"]}
    act(shop, "update_product_variation", **ids, stock_quantity=2)
    assert shop.call("get_item", {"item": "CAP-S"})["stock"] == 2
    assert [each["name"] for each in act(shop, "list_product_categories")] == ["Drinks"]


@pytest.mark.parametrize(
    ("event", "status"), [("created", "processing"), ("updated", "completed")]
)
def test_triggers(shop: AppShop, receiver: Receiver, event: str, status: str) -> None:
    trigger = f"$woocommerce_trigger_order_{event}"
    run(shop, trigger, "onEnable", webhookUrl=receiver.url)
    order = shop.buy()
    shop.call("mark_order", {"order": order["id"], "delivery": "shipped"})

    _, body = receiver.wait_for(order["number"], status=status)

    [output] = run(shop, trigger, "run", payload={"body": json.loads(body)})
    assert output["status"] == status
    run(shop, trigger, "onDisable")
    assert shop.call("list_webhooks")["webhooks"] == []
