"""Tests of debts that run on both engines."""

import pytest

from cartnet.base.errors import ApiError
from tests.shop.staff_orders.entries import PHONE_ORDER, enter, reread

DAY = 86_400
EMAIL = PHONE_ORDER["contact"]["email"]
DEBTS = {
    "on invoice": ({"invoice_days": 14}, 14),
    "on delivery": ({"payment_method": "on_delivery"}, 0),
}
"""The arguments of each kind of debt, and the days from shipping to its due date."""


def ship(shop, order):
    return shop.staff("mark_order", order=order["id"], delivery="shipped")


def is_erasable(shop, order, call="erase_guest", **args):
    try:
        shop.staff(call, **(args or {"email": EMAIL}))
    except ApiError as error:
        if error.details != {"orders": [order["id"]]}:
            raise
    return reread(shop, order)["user"] == "~"


class Debts:
    """Subclasses provide the fixture ``shop``."""

    @pytest.mark.parametrize("debt", DEBTS)
    def test_debt_blocks_erasure_until_90_days_after_it_is_due(self, shop, debt):
        terms, days = DEBTS[debt]
        order = enter(shop, PHONE_ORDER | terms)
        shop.skip(100 * DAY)
        ship(shop, order)

        shop.skip((days + 90) * DAY - 60)
        assert not is_erasable(shop, order)
        shop.skip(60)
        assert is_erasable(shop, order)
