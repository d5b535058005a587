"""Revenue counts test payments and says so. The other figures leave them out."""

from __future__ import annotations

from tests.fake_stripe.server import TEST_KEY


def test_revenue_names_its_test_payments(shop):
    def today():
        return shop.staff("get_overview", days=1)["sales"][0]["days"][0]

    shop.paid_order()
    assert "test_amount" not in today()
    shop.use_key(TEST_KEY)
    shop.refund(shop.paid_order()[0], 300)

    assert (today()["amount"], today()["test_amount"]) == (1700, 700)
    takings = shop.staff("get_takings")
    assert [each["received"] for each in takings["methods"]] == [1000]
    assert [each["units"] for each in takings["best_sellers"]] == [1]
