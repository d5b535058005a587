"""A confirmation that cannot pay for its order fails as released, but is recorded."""

import pytest

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.config.shop import ShopConfig, Terms
from cartnet.shop.payments.tables import UnmatchedPaymentRow
from tests.shop.market import Market


@pytest.fixture
def shop():
    shop = Market(ShopConfig(currency="CHF", terms=Terms(payment_seconds=600)))
    yield shop
    shop.stop()


@pytest.fixture
def order(shop):
    return shop.order(shop.log_in("s1", "ada"))


def confirm(shop, order, amount, reference, session=None):
    """Confirm a payment, and return the error's code or the order's status."""
    args = {"order": order, "amount": amount, "reference": reference}
    try:
        return shop.ask("confirm_payment", session or shop.operator, **args)["status"]
    except ApiError as error:
        return error.code


def unmatched(shop):
    payments = shop.ask("list_unmatched_payments", shop.operator)["payments"]
    return sorted((p["reference"], p["amount"], p["reason"]) for p in payments)


def test_each_refused_payment_is_listed_once(shop, order):
    total = order["total"]
    assert confirm(shop, order["id"], total - 1, "a") == "conflict"
    assert confirm(shop, order["id"], total, "paid") == "placed"
    for _ in range(2):
        assert confirm(shop, order["id"], total, "b") == "conflict"
        assert confirm(shop, "nonsense", 5, "c") == "not_found"

    assert unmatched(shop) == [
        ("a", total - 1, "wrong_amount"),
        ("b", total, "already_paid"),
        ("c", 5, "unknown_order"),
    ]


def test_a_transfer_that_two_people_confirm_is_not_due(shop, order):
    total = order["total"]
    payment = {"order": order["id"], "reference": "b", "another_payment": False}
    assert confirm(shop, order["id"], total, "a") == "placed"

    with pytest.raises(ApiError, match="paid under another reference"):
        shop.ask("confirm_payment", shop.operator, amount=total, **payment)
    with pytest.raises(ApiError, match="total is"):
        shop.ask("confirm_payment", shop.operator, amount=total - 1, **payment)

    assert unmatched(shop) == []


def test_a_payment_keeps_the_currency_of_its_order(shop, order):
    confirm(shop, order["id"], 1, "a")

    shop.ask("change_settings", shop.operator, expected_version=0, currency="USD")

    (payment,) = shop.ask("list_unmatched_payments", shop.operator)["payments"]
    assert payment["currency"] == "CHF"


def test_the_reference_that_paid_is_never_due(shop, order):
    assert confirm(shop, order["id"], 1, "a") == "conflict"
    assert confirm(shop, order["id"], order["total"], "a") == "placed"
    assert unmatched(shop) == []

    other = shop.order(shop.log_in("s2", "bob"))
    assert confirm(shop, other["id"], other["total"], "b") == "placed"
    assert confirm(shop, other["id"], 1, "b") == "conflict"
    assert unmatched(shop) == []


def test_a_resolved_payment_stays_resolved(shop):
    confirm(shop, "nonsense", 5, "a")

    shop.ask(
        "resolve_unmatched_payment", shop.operator, order="nonsense", reference="a"
    )
    confirm(shop, "nonsense", 5, "a")

    assert unmatched(shop) == []
    with pytest.raises(ApiError, match="no such unmatched payment"):
        shop.ask("resolve_unmatched_payment", shop.operator, order="x", reference="a")


@pytest.mark.parametrize(
    ("version", "is_kept"), [(versions.V15, True), (versions.V16, False)]
)
def test_resolving_a_payment_erases_its_typed_reference(version, is_kept):
    shop = Market(version=version)
    payment = {"order": "nonsense", "reference": "Ada Lovelace"}
    for _ in range(2):
        confirm(shop, "nonsense", 5, "Ada Lovelace")
        shop.ask("resolve_unmatched_payment", shop.operator, **payment)

    [row] = shop.groups["it"].query(lambda t: t.select(UnmatchedPaymentRow, "TRUE"))
    assert (row.status, "Ada" in row.reference) == ("resolved", is_kept)
    shop.stop()


def test_customers_can_neither_add_nor_see_payments(shop):
    ada = shop.log_in("s1", "ada")

    assert confirm(shop, "nonsense", 5, "a", ada) == "forbidden"
    with pytest.raises(ApiError, match="only staff"):
        shop.ask("list_unmatched_payments", ada)
    assert unmatched(shop) == []


def test_a_shop_without_stripe_takes_no_cards(shop, order):
    link = {"order": order["id"], "access_key": order["access_key"]}

    assert shop.ask("check_payment", **link)["status"] == "unpaid"
    with pytest.raises(ApiError, match="not waiting for a card payment"):
        shop.ask("start_payment", **link)
