"""Tests of due dates that run on both engines."""

from tests.shop.staff_orders.entries import (
    PHONE_ORDER,
    cancel,
    enter,
    reread,
)

DAY = 86_400
ON_INVOICE = {**PHONE_ORDER, "invoice_days": 14}


def mark(shop, order, delivery="shipped"):
    return shop.staff("mark_order", order=order["id"], delivery=delivery)


def issue(shop, order, **args):
    shop.staff("issue_invoice", order=order["id"], **args)
    return reread(shop, order)


def due_dates(shop, order):
    documents = shop.documents(order)
    return [each.get("pay_by") for each in documents if each["kind"] == "invoice"]


def found(shop, **filters):
    return {each["id"] for each in shop.staff("find_orders", **filters)["orders"]}


def counts(shop):
    counted = shop.staff("get_order_counts")
    return counted["owed_on_invoice"], counted["overdue"]


class DueDates:
    """Subclasses provide the fixture ``shop``."""

    def test_due_date_of_an_early_invoice_never_changes(self, shop):
        shop.staff("put_item", item="cup", name="Cup", price=1990, stock=9)
        order = enter(shop, ON_INVOICE)
        due_at = issue(shop, order)["due_at"]
        shop.skip(3 * DAY)

        swaps = [{"item": "mug", "quantity": 1, "to": "cup"}]
        shop.staff("swap_items", order=order["id"], swaps=swaps, key="swap")
        issue(shop, order, replace=True, key="again")
        for delivery in ("shipped", "open", "shipped"):
            assert mark(shop, order, delivery)["due_at"] == due_at
        shop.pay(order)
        issue(shop, order, replace=True, key="paid")

        assert due_dates(shop, order) == [due_at, due_at, due_at, None]

    def test_order_is_overdue_a_day_after_its_due_date(self, shop):
        waiting = enter(shop, ON_INVOICE)
        shop.pay(mark(shop, enter(shop, ON_INVOICE)))
        cancel(shop, mark(shop, enter(shop, ON_INVOICE)))
        enter(shop, PHONE_ORDER)
        late = mark(shop, enter(shop, ON_INVOICE))

        shop.skip(15 * DAY - 10)
        assert (counts(shop), found(shop, overdue=True)) == ((2, 0), set())
        shop.skip(10)
        assert (counts(shop), found(shop, overdue=True)) == ((2, 1), {late["id"]})
        assert found(shop, overdue=True, text="eve") == {late["id"]}
        assert found(shop, owed_on_invoice=True) == {waiting["id"], late["id"]}
        assert found(shop, owed_on_delivery=True) == set()
        assert shop.staff("get_overview")["owed_after_shipping"] == 0
