"""A pre-order that is paid by card."""

import pytest

from tests.shop.preorders.workshop import DATE, refusal


def test_failed_refund_is_owed_and_the_line_is_not(shop):
    shop.staff("change_items", items=[{"ids": ["A"], "preorder_date": DATE}])
    order, _ = shop.paid_order()
    assert shop.get(order)["held_by"] == ["preorder:A"]
    shop.staff(
        "refund_order", order=order, key="r", lines=[{"item": "A", "quantity": 1}]
    )
    shop.job.on_elected()
    shop.run(3)
    shop.account.fail_refund(*shop.account.refunds)
    shop.deliver()
    assert shop.due() == [order]
    assert "held_by" not in shop.get(order)
    assert refusal(shop.staff, "ship_order", order=order)[0] == "conflict"


def test_stripes_page_offers_neither_afterpay_nor_klarna(shop):
    def offered():
        return set(shop.account.session(shop.start()[1])["payment_method_types"])

    shop.change(stripe_methods="dashboard")
    usual = offered()
    shop.staff("change_items", items=[{"ids": ["A"], "preorder_date": DATE}])

    assert usual - offered() == {"afterpay_clearpay", "klarna"}


@pytest.mark.parametrize("methods", ["cards", "dashboard"])
def test_stripes_page_hides_link_because_it_can_offer_klarna(shop, methods):
    def wallet_options():
        return shop.account.session(shop.start()[1]).get("wallet_options")

    shop.change(stripe_methods=methods)
    assert wallet_options() is None
    shop.staff("change_items", items=[{"ids": ["A"], "preorder_date": DATE}])

    assert wallet_options() == {"link": {"display": "never"}}
