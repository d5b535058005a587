"""A guest's orders move to a new account in the same way on every replica."""

from cartnet.shop.accounts.commands import CreateAccount, CreateGuest
from cartnet.shop.carts.commands import AddToCart
from cartnet.shop.checkout.commands import (
    Allocated,
    AllocatedLine,
    BeginCheckout,
    FinishCheckout,
)
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.commands import CancelOrder
from tests.shop.log_fixture import START, shard

CONTACT = '{"email":"guest@example.org"}'
EMAIL = "Guest@example.org"
TAKEN = Allocated((AllocatedLine("A", "Apple", 1, 100),), 100, START)


def begin(group, session):
    group.do(AddToCart(session, None, "A", 1))
    return group.do(BeginCheckout(session, None, None, contact=CONTACT)).order


def place(group, session):
    order = begin(group, session)
    group.do(FinishCheckout(order, TAKEN, payment_seconds=60))
    return order


def find(group, order):
    return group.read(lambda tables: orders.find(tables, None, order))


def test_decided_orders_move_and_a_pending_one_stays():
    group = shard()
    group.do(CreateGuest("~guest", "session"))
    unpaid, cancelled, by_staff = (place(group, "session") for _ in range(3))
    group.do(CancelOrder("session", None, cancelled))
    group.do(CancelOrder(None, None, by_staff, by="clerk"))
    pending = begin(group, "session")

    group.do(CreateAccount("ann", "hash", None, EMAIL, guest_session="session"))

    users = [find(group, each).user for each in (unpaid, cancelled, pending)]
    assert users == ["ann", "ann", "~guest"]
    assert find(group, cancelled).changes[0].by == "ann"
    assert find(group, by_staff).changes[0].by == "clerk"
    assert group.do(FinishCheckout(pending, TAKEN)).status == "placed"
    assert group.replay().tables() == group.replica.tables()


def test_only_a_guests_session_gives_orders_away():
    group = shard()
    order = place(group, group.log_in("bob", "session"))

    group.do(CreateAccount("ann", "hash", None, EMAIL, guest_session="session"))
    group.do(CreateAccount("eve", "hash", None, EMAIL, guest_session="unknown"))

    assert find(group, order).user == "bob"
