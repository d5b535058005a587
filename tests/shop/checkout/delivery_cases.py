"""Tests, for both engines, that a quote and a trial link promise only what holds."""

import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.checkout.closing import TRIAL_SECONDS
from tests.shop.books.bookshop import ADDRESS

PARCEL = {"id": "parcel", "name": "Parcel", "price": 490, "countries": ["*"]}
PARCEL |= {"min_days": 2, "max_days": 4}
CHANGED = "conflict", {"reason": "delivery_changed"}


def offer(shop, *others, **changes):
    shop.change_settings(shipping_methods=[{**PARCEL, **changes}, *others])


def quote(shop, **args):
    shop.ask("set_quantity", shop.ada, item="mug", quantity=1)
    return shop.ask("quote", shop.ada, address=ADDRESS, **args)


def check_out(shop, digest, **args):
    if digest is not None:
        args["expected_delivery"] = digest
    return shop.ask("checkout", shop.ada, address=ADDRESS, **args)


def refusal(shop, digest, **args):
    with pytest.raises(ApiError) as raised:
        check_out(shop, digest, **args)
    return raised.value.code, raised.value.details


class Promises:
    """A subclass provides the fixture ``shop``, which is a ``Bookshop``."""

    def test_each_changed_detail_refuses_the_checkout(self, shop):
        offer(shop)
        for change in (
            lambda: offer(shop, max_days=9),
            lambda: offer(shop, max_days=9, instructions="To the kerb"),
            lambda: shop.staff("change_item", item="mug", lead_days=5),
            lambda: shop.staff("change_item", item="mug", preorder_date="2099-03-05"),
            lambda: shop.staff("change_item", item="mug", preorder_date="2099-04-05"),
        ):
            seen = quote(shop)["delivery_digest"]
            change()
            assert refusal(shop, seen) == CHANGED
        assert shop.stock("mug") == 10_000

        order = check_out(shop, quote(shop)["delivery_digest"])
        assert order["shipping_method"]["max_days"] == 14

    def test_other_changes_do_not(self, shop):
        offer(shop)
        seen = quote(shop)["delivery_digest"]
        offer(shop, {**PARCEL, "id": "express", "price": 990}, free_from=9000)
        shop.staff("change_item", item="book", preorder_date="2099-03-05")
        assert check_out(shop, seen)["total"] == 2480

    def test_only_the_chosen_payment_method_must_keep_its_terms(self, shop):
        def offer_payment(days=14, account="IBAN", note="Cash or card"):
            transfer = {"id": "bank_transfer", "days": days, "instructions": account}
            cash = {"id": "on_delivery", "instructions": note}
            shop.change_settings(payment_methods=[transfer, cash])

        for change, refused, accepted in (
            ({"days": 3}, "bank_transfer", "on_delivery"),
            ({"note": "Cash", "account": "Other"}, "on_delivery", "bank_transfer"),
        ):
            offer_payment()
            seen = quote(shop)["delivery_digest"]
            offer_payment(**change)
            assert refusal(shop, seen, payment_method=refused) == CHANGED
            assert check_out(shop, seen, payment_method=accepted)["lines"]

    def test_a_retry_gets_the_first_outcome(self, shop):
        offer(shop)
        seen = quote(shop)["delivery_digest"]
        assert refusal(shop, "other", key="refused") == CHANGED
        assert refusal(shop, None, key="refused") == CHANGED

        order = check_out(shop, seen, key="placed")
        offer(shop, max_days=9)
        for digest in (seen, None, "other"):
            assert check_out(shop, digest, key="placed")["id"] == order["id"]

    def test_a_quote_says_that_a_code_ends_free_shipping(self, shop):
        shop.staff("put_discount", code="TEN", percent="10")
        for free_from, totals in (
            (1990, (2281, 1990)),
            (1791, (1791, None)),
            (1991, (2281, None)),
        ):
            offer(shop, free_from=free_from)
            quoted = quote(shop, discount_code="TEN")
            assert (quoted["total"], quoted.get("total_without_code")) == totals

    def test_a_trial_link_is_valid_until_it_is_replaced_or_used(self, shop):
        def seconds_left(trial):
            return shop.ask("check_trial_link", trial=trial)["seconds_left"]

        assert seconds_left("") == 0
        first, second = (shop.staff("create_trial_link")["trial"] for _ in range(2))
        assert (seconds_left(first), seconds_left("made up\n")) == (0, 0)
        assert TRIAL_SECONDS - 60 < seconds_left(second) <= TRIAL_SECONDS
        shop.buy(trial=second)
        assert seconds_left(second) == 0
