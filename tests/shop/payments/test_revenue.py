"""The overview's figures leave out test payments."""

from tests.fake_stripe.server import TEST_KEY


def test_revenue_leaves_out_test_payments(shop):
    def today():
        return shop.staff("get_overview", days=1)["sales"][0]["days"][0]

    shop.paid_order()
    shop.use_key(TEST_KEY)
    shop.refund(shop.paid_order()[0], 300)

    assert (today()["amount"], today()["orders"]) == (1000, 1)
    takings = shop.staff("get_takings")
    assert [each["received"] for each in takings["methods"]] == [1000]
    assert [each["units"] for each in takings["best_sellers"]] == [1]
