"""A recent debt keeps an order open, so its debtor can still be reminded."""

import pytest

from cartnet.base import versions
from cartnet.shop.customers import guest_data
from cartnet.shop.orders import rules as orders
from tests.shop.books.bookshop import GERMANY, Bookshop
from tests.shop.customers.debt_cases import DEBTS, EMAIL, Debts, is_erasable, ship
from tests.shop.staff_orders.entries import PHONE_ORDER, cancel, enter, reread

pytestmark = pytest.mark.standard


@pytest.fixture
def shop(request):
    shop = Bookshop(version=getattr(request, "param", versions.NEWEST))
    methods = [*GERMANY["payment_methods"], {"id": "on_delivery"}]
    shop.change_settings(payment_methods=methods)
    yield shop
    shop.stop()


@pytest.mark.parametrize("debt", DEBTS)
@pytest.mark.parametrize("end", [Bookshop.pay, cancel])
def test_payment_or_cancellation_ends_a_debt(shop, debt, end):
    shop.ask("create_account", username="eve", password="correct horse")
    order = ship(shop, enter(shop, PHONE_ORDER | DEBTS[debt][0], user="eve"))
    assert not is_erasable(shop, order, "delete_account", user="eve")

    end(shop, order)

    assert is_erasable(shop, order, "delete_account", user="eve")


def test_test_order_is_no_debt(shop):
    trial = shop.staff("create_trial_link")["trial"]
    guest = shop.ask("create_guest")["session"]
    order = ship(shop, shop.buy(guest, trial=trial, payment_method="on_delivery"))

    assert is_erasable(shop, order, email="ada@example.com")


@pytest.mark.parametrize("shop", [versions.V14], indirect=True)
def test_debtor_whom_the_previous_format_erased_stays_erased(shop):
    order = ship(shop, enter(shop, PHONE_ORDER, payment_method="on_delivery"))
    assert is_erasable(shop, order)

    for group in shop.groups.values():
        group.upgrade(versions.NEWEST)

    # If the order were open, the migration would leave its notes.
    def is_open(tables):
        row = orders.by_id(tables, order["id"])
        return row and guest_data.is_open(tables, row.placed_at, row)

    assert {shop.groups[name].query(is_open) for name in shop.shards} == {None, False}


def test_debt_follows_its_account_to_a_new_address(shop):
    login = {"username": "eve", "password": "correct horse"}
    shop.ask("create_account", email=EMAIL, **login)
    order = ship(shop, enter(shop, PHONE_ORDER, invoice_days=14, user="eve"))

    shop.staff("change_account", user="eve", email="eve@new.example")

    assert reread(shop, order)["contact"]["email"] == "eve@new.example"


class TestDebts(Debts):
    """Runs the shared cases on SQLite."""
