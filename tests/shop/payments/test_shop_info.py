"""Tests of what ``get_shop`` says about card payments."""

from tests.shop.market import Market


def test_shop_says_whether_stripe_is_configured(shop):
    """The Settings form needs to know this before card payments are turned on."""
    shop.change(payment_methods=[], payment="none")
    assert shop.ask("get_shop")["stripe"] is True

    without_keys = Market()
    try:
        assert without_keys.ask("get_shop")["stripe"] is False
    finally:
        without_keys.stop()
