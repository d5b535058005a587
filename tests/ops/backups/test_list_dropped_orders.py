"""Going back lists the changes that a crash has left only in a shard's log."""

from contextlib import closing

import msgspec
import pytest

from cartnet.ops.backups import list_dropped_orders
from cartnet.replication.objects.commands import TimestampedCommand
from cartnet.replication.raft.messages import Entry
from cartnet.replication.storage.storage import Write
from cartnet.shop.checkout.commands import FinishCheckout
from cartnet.shop.orders.commands import ConfirmPayment, MarkOrder
from tests.tools.backup.stopped_shop import StoppedShop
from tests.verification.offline.cluster_files import done

pytestmark = pytest.mark.standard

ORDER = "id-of-s2-7"


@pytest.fixture
def shop(tmp_path):
    with closing(StoppedShop(tmp_path)) as shop:
        shop.back_up("shop.backup")
        yield shop


def log_without_applying(shop, *commands):
    """Append commands to s2's logs in one write, which puts them into one row."""
    group = shop.files.groups["s2"]
    entries = tuple(
        Entry(index, 1, msgspec.Raw(msgspec.json.encode(TimestampedCommand(2_000, it))))
        for index, it in enumerate(commands, group.index + 1)
    )
    for storage in group.storages.values():
        done(storage.write(Write(None, entries, 0)))


def list_dropped(shop, capsys):
    shop.close()
    status = list_dropped_orders.main(str(shop.backups / "shop.backup"), str(shop.data))
    lines = capsys.readouterr().out.splitlines()[1:]
    assert status == bool(lines)
    return lines


def test_payment_in_the_log(shop, capsys):
    log_without_applying(shop, ConfirmPayment(None, None, ORDER, 500, "transfer"))

    assert list_dropped(shop, capsys) == [f"  order - ({ORDER}): confirm payment"]


def test_orders_in_one_row_of_the_log(shop, capsys):
    shop.files.register("eve", "s2")
    checkouts = [shop.files.begin(name, "s2", None) for name in ("bob", "eve")]
    log_without_applying(
        shop, *(FinishCheckout(it.order, shop.files.take("s2", it)) for it in checkouts)
    )

    lines = list_dropped(shop, capsys)

    assert lines == [f"  order - ({each.order}): placed" for each in checkouts]


def test_change_that_only_a_follower_has_not_applied_is_listed_once(shop, capsys):
    command = MarkOrder(None, None, ORDER, "shipped", by="boss")
    shop.files.groups["s2"].propose(command, behind=("s2r0",))

    assert list_dropped(shop, capsys) == [f"  order - ({ORDER}): shipped"]
