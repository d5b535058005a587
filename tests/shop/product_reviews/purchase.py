"""An order whose items are refunded, shipped and reviewed, on either engine."""

import pytest

from cartnet.base.errors import ApiError


class Purchase:
    """A paid order of two mugs and a hat in each size."""

    def __init__(self, shop):
        self._shop = shop
        session = shop.ask("create_guest")["session"]
        self._order = order = shop.buy(session, {"mug": 2, "hat-S": 1, "hat-M": 1})
        self._link = {"order": order["id"], "access_key": order["access_key"]}
        shop.pay(order)

    def refund(self, item, quantity):
        self._shop.refund(self._order, lines=[{"item": item, "quantity": quantity}])

    def mark(self, delivery, **args):
        order = self._order["id"]
        self._shop.staff("mark_order", order=order, delivery=delivery, **args)

    def review(self, item):
        args = {"item": item, "rating": 4, **self._link}
        return self._shop.ask("submit_product_review", **args)

    def listed(self):
        found = self._shop.ask("list_own_product_reviews", **self._link)
        return {each["item"] for each in found["products"]}


def check_refund_before_shipping(purchase):
    purchase.refund("mug", 1)
    purchase.refund("mug", 1)
    purchase.mark("shipped")

    assert "mug" not in purchase.listed()
    with pytest.raises(ApiError, match="refunded before shipping") as refusal:
        purchase.review("mug")
    assert refusal.value.details == {"reason": "refunded"}


def check_refund_after_shipping(purchase):
    purchase.refund("mug", 1)
    purchase.mark("shipped", tracking="A1")
    purchase.refund("mug", 1)
    purchase.mark("shipped", tracking="B2", another_parcel=True)

    assert "mug" in purchase.listed()
    assert purchase.review("mug")["status"] == "pending"
