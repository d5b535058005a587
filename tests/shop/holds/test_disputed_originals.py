"""An exchange warns while the payment for its original is disputed."""

import pytest


async def ship_card_order(shop):
    order = await shop.paid(provider="stripe", livemode=True)
    await shop.staff("mark_order", order=order, delivery="shipped")
    return order


async def dispute(shop, order, status):
    report = {"dispute": "du_1", "amount": 100, "status": status}
    await shop.tell_own_shard(order, "update_dispute", **report)


@pytest.mark.parametrize(
    ("status", "warns"), [("open", True), ("lost", True), ("won", False)]
)
def test_exchange_of_an_exchange_names_the_disputed_order(shop, status, warns):
    async def check():
        first = await shop.exchange(original := await ship_card_order(shop))
        await shop.staff("mark_order", order=first, delivery="shipped")
        second = await shop.exchange(first)

        await dispute(shop, original, status)

        named = {"order": original, "number": (await shop.get(original))["number"]}
        hold = {"kind": "original_disputed", "level": "warning", **named}
        assert (await shop.get(second))["shipping_holds"] == ([hold] if warns else [])

    shop.do(check())


def test_addition_has_its_own_payment_and_so_does_not_warn(shop):
    async def check():
        original = await shop.paid(provider="stripe", livemode=True)
        addition = await shop.add_to(original)

        await dispute(shop, original, "open")

        holds = (await shop.get(addition))["shipping_holds"]
        assert [each["kind"] for each in holds] == ["ships_with"]

    shop.do(check())
