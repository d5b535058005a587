"""Junk statements do not silence a real one, and staff can discard them."""

import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.withdrawals.routes import WITHDRAWALS_MAILED_PER_HOUR_MAX
from tests.shop.refusals import code_of
from tests.shop.withdrawals.conftest import ADA, OWNER


def link_of(order):
    return {"order": order["id"], "access_key": order["access_key"]}


def recipients(shop, receipt):
    for _ in range(8):
        shop.work(5)
    return sorted(mail.to for mail, _ in shop.sent if receipt["id"] in mail.text)


def discard(shop, *receipts):
    ids = [each["id"] for each in receipts]
    return shop.ask("discard_withdrawals", shop.operator, withdrawals=ids)["discarded"]


@pytest.mark.parametrize("junk", [0, 5, 15])
def test_first_statement_with_the_key_is_mailed_once(shop, junk):
    link = link_of(shop.buy())
    for _ in range(junk):
        shop.withdraw(**link | {"access_key": "guess"})

    real = shop.withdraw(**link)

    assert recipients(shop, real) == [ADA, OWNER]
    assert [each["id"] for each in shop.listed() if "protected" in each] == [real["id"]]
    assert (ADA in recipients(shop, shop.withdraw(**link))) == (junk == 0)
    shop.work(3 * 24 * 3600)
    assert recipients(shop, real) == [ADA, OWNER]


def test_key_decides_between_two_orders_of_one_customer(shop):
    _, order = shop.buy(), shop.buy()

    shop.withdraw(contract="1 mug of order 2", access_key=order["access_key"])
    shop.work()

    [statement] = shop.listed()
    assert (statement["order"], statement.get("protected")) == (order["id"], True)


def test_key_counts_once_the_shard_of_its_order_is_back(shop):
    link = link_of(shop.buy("s1"))
    shop.groups["s1"].elect(None)
    for _ in range(15):
        shop.withdraw()
    real = shop.withdraw(**link)
    assert recipients(shop, real) == []

    shop.groups["s1"].elect("s1r0")
    shop.work(60)

    assert recipients(shop, real) == [ADA, OWNER]


def test_key_does_not_unlock_mail_to_many_strangers(shop):
    link = link_of(shop.buy())
    shop.call_from("203.0.113.7")
    for count in range(2 * WITHDRAWALS_MAILED_PER_HOUR_MAX):
        shop.withdraw(email=f"{count}@example.com", **link)
        shop.work()
    assert len(shop.mails(OWNER)) == WITHDRAWALS_MAILED_PER_HOUR_MAX


def test_discarding_keeps_resolved_statements_and_those_with_a_key(shop):
    proven, resolved = shop.withdraw(**link_of(shop.buy())), shop.withdraw()
    shop.resolve(resolved)
    shop.work()
    shop.job.on_step_down()
    kept = [proven, resolved, shop.withdraw(**link_of(shop.buy()))]
    junk = [shop.withdraw(email=f"{count}@example.com") for count in range(96)]

    assert discard(shop, *kept, *junk, junk[0]) == sorted(each["id"] for each in junk)

    assert discard(shop, *junk) == []
    assert {each["id"] for each in shop.listed()} == {each["id"] for each in kept}
    shop.job.on_elected()
    assert recipients(shop, junk[0]) == []
    assert "discard_withdrawals" in repr(shop.acts[-1])
    assert code_of(discard, shop, *junk, *junk) == "bad_request"


def test_discarding_keeps_the_first_statement_from_an_orders_own_address(shop):
    """Its date decides whether the customer has withdrawn in time."""
    contract = str(shop.buy()["number"])
    first = shop.withdraw(contract=contract)
    shop.work(2)
    repeated = [shop.withdraw(contract=contract) for _ in range(6)]
    shop.work()

    discard(shop, first, *repeated)

    kept = [each["id"] for each in shop.listed()]
    assert first["id"] in kept
    assert len(kept) <= len(shop.shards)


def test_discarding_fails_only_if_it_needs_the_shard_that_is_down(shop):
    junk = [shop.withdraw(email=f"{count}@example.com") for count in range(8)]
    shop.groups["s1"].elect(None)
    assert discard(shop, *shop.listed())
    with pytest.raises(ApiError):
        discard(shop, *junk)
