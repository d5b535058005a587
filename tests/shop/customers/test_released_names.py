"""A shard that returns after it was lost gives up the usernames that have moved."""

from cartnet.shop.accounts import rules as accounts
from cartnet.shop.accounts.commands import CreateAccount
from cartnet.shop.accounts.results import AccountCreated
from cartnet.shop.customers import guest_orders, released_names
from cartnet.shop.customers.commands import RaiseEpoch, ReleaseName
from cartnet.shop.orders.tables import OrderRow
from tests.shop.log_fixture import shard
from tests.shop.sales import Sales


def find_ada(group):
    return group.read(lambda tables: accounts.find(tables, "ada"))


def owners(group):
    orders = group.read(lambda tables: tables.select(OrderRow, "1 ORDER BY log_index"))
    return [order.username for order in orders]


def test_sign_ups_of_an_earlier_epoch_are_refused():
    group = shard()
    group.do(RaiseEpoch(2))
    group.do(RaiseEpoch(1))

    late = group.do(CreateAccount("ada", "hash", None, epoch=1))
    current = group.do(CreateAccount("ada", "hash", None, epoch=2))

    assert late == released_names.OUTDATED_ASSIGNMENT
    assert isinstance(current, AccountCreated)


def test_orders_move_to_a_guest_in_batches(monkeypatch):
    monkeypatch.setattr(guest_orders, "ORDERS_MAX", 1)
    sales = Sales(None)
    group, guest = sales.shard, released_names.guest_name("ada", 3)
    sales.buy({"book": 1})
    sales.buy({"mug": 1})
    group.do(RaiseEpoch(3))
    release = ReleaseName("ada", find_ada(group).created_at)

    assert not group.do(release).done
    assert owners(group) == [guest, "ada"]
    assert find_ada(group) is not None

    assert group.do(release).done
    assert owners(group) == [guest, guest]
    assert find_ada(group) is None
    assert group.replica.rows("released_names") == [(guest, "ada", 3)]


def test_later_account_with_the_same_name_stays():
    group = shard()
    group.log_in("ada")
    account = find_ada(group)

    assert group.do(ReleaseName("ada", account.created_at - 1)).done

    assert find_ada(group) == account
    assert group.replica.rows("released_names") == []
