"""Programs get the protection that the operator's page gives, without asking for it."""

import pytest

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.replication.objects.tables import Tables
from cartnet.replication.storage.apply import migrate
from cartnet.shop.assembly.machines import InventoryMachine
from cartnet.shop.settings import rules as settings
from cartnet.shop.settings.commands import SaveSettings
from tests.databases import machine_cursor
from tests.shop.market import Market

pytestmark = pytest.mark.standard


def test_a_verified_withdrawal_keeps_programs_from_shipping(shop):
    order = shop.do(shop.paid())
    shop.do(shop.withdraw(order))
    shop.do(shop.run_job())

    with pytest.raises(ApiError) as refusal:
        shop.do(shop.ask("ship_order", shop.app, order=order))

    assert refusal.value.details == {"reason": "withdrawn"}


def test_withdrawal_holds_are_on_until_staff_turn_them_off():
    market = Market()

    def is_on():
        return market.ask("get_settings", market.operator)["withdrawal_holds"]

    assert is_on()
    for changes, expected in (
        ({"name": "Stall"}, True),
        ({"withdrawal_holds": False}, False),
        ({"name": "Shop"}, False),
        ({"withdrawal_holds": None}, True),
    ):
        market.change_settings(**changes)
        assert is_on() == expected, changes
    market.stop()


def test_the_migration_turns_withdrawal_holds_on():
    tables = Tables(machine_cursor(InventoryMachine.kinds, versions.V14))
    settings.save(tables, 0, SaveSettings(None, None, 0, "{}", "hash", "operator"))
    assert not settings.saved(tables).withdrawal_holds

    migrate(tables, versions.V15)

    assert settings.saved(tables).withdrawal_holds


def test_a_token_releases_only_its_own_hold_unless_it_names_another(shop):
    order = shop.do(shop.paid())
    fraud = shop.do(shop.staff("create_token", name="fraud", rights=["orders"]))
    for token in shop.app, fraud["token"]:
        shop.do(shop.ask("hold_order", token, order=order))

    def release(**args):
        released = shop.do(shop.ask("release_order", shop.app, order=order, **args))
        return released.get("held_by")

    assert release() == ["fraud"]
    assert release() == ["fraud"]
    assert not release(holder="fraud")


def test_a_shipped_order_is_cancelled_only_if_it_has_come_back(shop):
    order = shop.do(shop.shipped())

    for session in shop.app, shop.market.operator:
        with pytest.raises(ApiError) as refusal:
            shop.do(shop.ask("cancel_order", session, order=order))
        assert refusal.value.details == {"reason": "shipped"}
    assert (shop.do(shop.get(order))["status"], shop.market.stock("mug")) == (
        "placed",
        98,
    )

    cancelled = shop.do(shop.ask("cancel_order", shop.app, order=order, returned=True))

    assert (cancelled["delivery"], shop.market.stock("mug")) == ("returned", 99)
    assert shop.do(shop.staff("cancel_order", order=order)) == cancelled


def test_an_order_that_is_marked_as_returned_needs_no_confirmation(shop):
    order = shop.do(shop.shipped())
    shop.do(shop.staff("mark_order", order=order, delivery="returned"))

    assert shop.do(shop.staff("cancel_order", order=order))["status"] == "cancelled"
