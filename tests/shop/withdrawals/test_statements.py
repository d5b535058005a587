"""Making, listing and resolving statements of withdrawal."""

import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.withdrawals import routes
from tests.shop.market import Market
from tests.shop.refusals import code_of
from tests.shop.withdrawals.conftest import ADA, OWNER


def test_statement_is_stored_matched_and_resolved_without_changing_the_order(shop):
    order = shop.buy()
    before = shop.ask("get_order", shop.operator, order=order["id"])
    receipt = shop.withdraw(contract=f"#{order['number']}", text="Only the mug")
    shop.work()

    (listed,) = shop.listed(resolved=False, order=order["id"])
    assert listed.pop("acknowledged_at") >= receipt["received_at"]
    assert listed == receipt | {
        "name": "Ada",
        "email": ADA,
        "contract": f"#{order['number']}",
        "text": "Only the mug",
        "acknowledgement": "sent",
        "order": order["id"],
        "number": order["number"],
        "verified": True,
    }
    resolved = shop.resolve(receipt, internal_note="Refunded")
    assert (resolved["resolved_by"], resolved["internal_note"]) == (
        "operator",
        "Refunded",
    )
    assert shop.resolve(receipt, internal_note="Again") == resolved
    assert (shop.listed(resolved=False), shop.listed(resolved=True)) == ([], [resolved])
    assert shop.ask("get_order", shop.operator, order=order["id"]) == before
    assert code_of(shop.resolve, {"id": "0" * 16}) == "not_found"


def test_orders_are_matched_on_any_shard_and_strangers_learn_nothing(shop):
    own, other = shop.buy("s1"), shop.buy("s2", "bob@example.com")
    link = {"order": other["id"], "access_key": other["access_key"]}
    cases = [
        ({"contract": f"{other['number']} mugs, no. {own['number']}"}, own, True),
        ({"contract": f"{other['number']} mugs"}, None, False),
        ({"contract": str(other["number"])}, other, False),
        ({"contract": "999999"}, None, False),
        (link, other, True),
        (link | {"access_key": "guess"}, other, False),
        ({"order": "no-such-order"}, None, False),
        ({"order": "no-such-order", "contract": str(own["number"])}, own, True),
    ]
    for args, order, is_verified in cases:
        receipt = shop.withdraw(email="Ada+shop@Example.com", **args)
        assert receipt.keys() == {"id", "received_at"}
        shop.work()
        found = next(each for each in shop.listed() if each["id"] == receipt["id"])
        assert found.get("order") == (order and order["id"]), args
        assert found["verified"] == is_verified, args
    assert not any(other["id"] in message.text for message, _ in shop.sent)


@pytest.mark.parametrize("down", ["s1", "s2"])
def test_statement_is_acknowledged_while_the_orders_shard_is_down(shop, down):
    order = shop.buy(down)
    shop.groups[down].elect(None)

    receipt = shop.withdraw(contract=str(order["number"]))
    shop.work()

    assert (len(shop.mails()), len(shop.mails(OWNER))) == (1, 1)
    page = shop.ask("list_withdrawals", shop.operator)
    assert page["missing_shards"] == [down]
    assert "order" not in page["withdrawals"][0]
    assert "resolved_at" in shop.resolve(receipt)
    assert code_of(shop.resolve, {"id": "0" * 16}) != "not_found"
    shop.groups[down].elect(f"{down}r0")
    shop.work(10)
    shop.work(10)
    assert shop.listed()[0]["order"] == order["id"]


def test_retry_is_one_statement_even_if_two_shards_store_it(shop):
    first = shop.withdraw(key="k")
    shop.work()
    assert shop.withdraw(key="k") == first
    for name, group in shop.groups.items():
        if name in shop.shards:
            group.elect(None)
            assert shop.withdraw(key="k")["id"] == first["id"]
            group.elect(f"{name}r0")
    shop.work()

    assert [each["received_at"] for each in shop.listed()] == [first["received_at"]]
    assert len({each for mail, each in shop.sent if mail.to == ADA}) == 1
    shop.resolve(first)
    assert shop.listed(resolved=False) == []
    assert shop.withdraw(key="k", text="The book too")["id"] != first["id"]


def test_pages_merge_the_shards_without_a_gap(shop):
    receipts = []
    for count in range(11):
        receipts.append(shop.withdraw(email=f"{count}@example.com"))
        shop.clock.advance(count % 3 == 0)
    found, args = [], {"limit": 3}
    while True:
        page = shop.ask("list_withdrawals", shop.operator, **args)
        found += [(each["received_at"], each["id"]) for each in page["withdrawals"]]
        if page["next"] is None:
            break
        args["before"] = page["next"]
    assert found == sorted(
        ((r["received_at"], r["id"]) for r in receipts), reverse=True
    )


def test_flood_is_held_back_and_then_refused_but_blocks_no_customer(shop):
    order = shop.buy()
    link = {"order": order["id"], "access_key": order["access_key"]}
    shop.call_from("203.0.113.7")
    for count in range(routes.WITHDRAWALS_PER_HOUR_MAX):
        shop.withdraw(email=f"{count}@example.com")

    assert code_of(shop.withdraw) == "rate_limited"
    assert code_of(shop.withdraw, **link | {"access_key": "guess"}) == "rate_limited"
    states = [each["acknowledgement"] for each in shop.listed()]
    assert (
        len(states) - states.count("failed") == routes.WITHDRAWALS_MAILED_PER_HOUR_MAX
    )
    shop.withdraw(**link)
    shop.call_from("203.0.113.8")
    shop.withdraw()
    for _ in range(10):
        shop.work()
    assert len(shop.mails()) == 2
    assert len(shop.mails(OWNER)) == routes.WITHDRAWALS_MAILED_PER_HOUR_MAX + 2


def test_only_staff_see_statements_and_they_outlast_the_form(shop):
    receipt = shop.withdraw()
    shop.change_settings(withdrawal=False)
    customer = shop.log_in("s1", "eve")

    assert code_of(shop.withdraw) == "forbidden"
    for session, code in ((customer, "forbidden"), (None, "unauthenticated")):
        assert code_of(shop.ask, "list_withdrawals", session) == code
        args = {"withdrawal": receipt["id"]}
        assert code_of(shop.ask, "resolve_withdrawal", session, **args) == code
    shop.work()
    assert [each["acknowledgement"] for each in shop.listed()] == ["sent"]


@pytest.mark.parametrize("setting", ["withdrawal", "mail_invoices"])
def test_setting_needs_a_mail_server(setting):
    market = Market()
    with pytest.raises(ApiError, match=r"\[mail\].*whoever runs") as raised:
        market.change_settings(**{setting: True})
    assert raised.value.details == {"field": setting}
    market.stop()
