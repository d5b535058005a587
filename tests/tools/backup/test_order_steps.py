"""The steps that orders have yet to take survive a restore, and do not obstruct it."""

from contextlib import closing

import pytest

from cartnet.shop.accounts.commands import DeleteAccount
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.steps import tables as steps
from cartnet.shop.orders.steps.commands import FollowOrder
from tests.tools.backup.history import History
from tests.tools.backup.reconciliation import restored
from tests.tools.backup.stopped_shop import StoppedShop
from tests.verification.offline.trade import Trade

pytestmark = pytest.mark.standard


def test_step_resumes_after_a_restore():
    history = History()
    addition = history.leave_step(history.pay(history.buy({"A": 1})), "packed")

    with history.copy() as shop:
        restored(shop)

        shard = shop.groups["s1"]
        [step] = steps.find_all(shard.objects)
        shard.apply(FollowOrder(addition, step.step))
        assert orders.by_id(shard.objects, addition).tracking == "NEW"


def test_lost_cancellation_is_repeated_despite_a_step():
    history = History()
    addition = history.leave_step(history.pay(history.buy({"A": 1})), "packed")
    moment, shard = history.now, history.groups["s1"]
    shard(FollowOrder(addition, history.logs["s1"].index))
    history.restock(history.cancel(addition))

    with history.copy(s1=moment) as shop:
        assert "is cancelled again" in restored(shop)

        assert orders.by_id(shop.groups["s1"].objects, addition).status == "cancelled"


def test_erasure_is_repeated_despite_a_step(tmp_path):
    with closing(StoppedShop(tmp_path)) as shop:
        shop.files.register("eve", "s1")
        trade = Trade({name: g.propose for name, g in shop.files.groups.items()})
        trade.open_shop()
        begun = trade.begin("s1", "eve", {"B": 1})
        order = trade.pay(trade.finish(begun, trade.allocate(begun)))
        addition = trade.leave_step(order, "shipped")
        file = shop.back_up("earlier.backup")
        trade.groups["s1"](FollowOrder(addition, shop.files.groups["s1"].index))
        assert trade.groups["s1"](DeleteAccount("eve")).done
        shop.back_up("later.backup")

        report = shop.restore(file, tmp_path / "restored")

    assert report.count("erased the customer's data") == 2
