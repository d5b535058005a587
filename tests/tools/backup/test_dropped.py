"""A restore to an earlier time lists each change of money or goods that it drops."""

import re
import zipfile

import pytest

from cartnet.base.errors import ApiError
from cartnet.config.notifications import CUSTOMERS
from cartnet.ops.backups.archive import BackupWriter, archive_in, open_backup
from cartnet.replication.objects import group
from cartnet.replication.storage import digest, schema
from cartnet.shop.orders.tables import OrderRow
from cartnet.tools.backup.dropped import find_losses
from cartnet.tools.backup.dropped_report import describe_losses
from tests.fake_stripe.server import FakeStripe
from tests.shop.books.bookshop import Bookshop
from tests.shop.payments.card_shop import CardShop
from tests.shop.payments.steps import bank
from tests.shop.staff_orders.entries import CASH_SALE, MUG, cancel, draft, enter

pytestmark = pytest.mark.standard


@pytest.fixture
def shop():
    shop = Bookshop(receivers=(CUSTOMERS,))
    yield shop
    shop.stop()


def back_up(shop, path, *, credentials=True):
    with path.open("wb") as file, archive_in(file) as archive:
        writer = BackupWriter(archive, credentials=credentials)
        for name, kind in (("s1", "shard"), ("s2", "shard"), ("it", "inventory")):
            (log,) = shop.groups[name].members.values()
            log._tables.flush()
            total = 0
            for table in schema.machine_tables(log.cursor):
                rows = log.cursor.execute(f"SELECT * FROM {table}").fetchall()
                total += sum(map(digest.hasher(table), rows))
                writer.write([(table, [*map(list, rows)])], kind)
            version = group.version(log._tables)
            writer.end(log.group, log._index, version, digest.to_hex(total))
        writer.finish("shop", 0)
    return path


def dropped_since(shop, kept):
    """Return the lines about single changes, without their times and order ids."""
    shop.run(3)
    latest = back_up(shop, kept.with_name("latest"))
    report = "\n".join(describe_losses(find_losses(kept, latest)))
    report = re.sub(r" \(\w+-\d+\)", "", report)
    return re.findall(r"(?m)^  (?:\S+ \S+ UTC|time not recorded) +(.*)", report)


def paid_order(shop):
    order = shop.buy(units={"mug": 2})
    shop.pay(order)
    return order


def test_refunds_and_returns(shop, tmp_path):
    order = paid_order(shop)
    shop.staff("mark_order", order=order["id"], delivery="shipped")
    (earlier,) = shop.refund(order, lines=[MUG])["refunds"]
    kept = back_up(shop, tmp_path / "kept")

    shop.staff("note_order", order=order["id"], internal_note="She called.")
    shop.staff("confirm_refund", order=order["id"], refund=earlier["id"])
    for key in "ab":  # These two differ in nothing but their position.
        shop.staff("refund_order", order=order["id"], amount=100, key=key)
    shop.staff("cancel_order", order=order["id"], reason="Too\nsmall", returned=True)

    assert dropped_since(shop, kept) == [
        "paid refund of order 1, EUR 19.90 done",
        "due refund of order 1, EUR 1.00 due",
        "due refund of order 1, EUR 1.00 due",
        r'cancellation of order 1, note "Too\nsmall", EUR 22.80 due, for 1 x mug'
        " (restocked)",
    ]


def test_a_moved_payment_and_changes_without_a_name(shop, tmp_path):
    first, second = paid_order(shop), paid_order(shop)
    kept = back_up(shop, tmp_path / "kept")

    cancel(shop, first)
    shop.staff("move_payment", order=first["id"], to=2)
    shop.staff("mark_order", order=second["id"], delivery="packed")

    assert dropped_since(shop, kept) == [
        "cancellation of order 1, restocked",
        "moved payment of order 1, EUR 44.70, to order 2",
        "other change of order 2, packed",
    ]


def test_an_exchange_at_the_counter(shop, tmp_path):
    sale = enter(shop, CASH_SALE)
    kept = back_up(shop, tmp_path / "kept")

    quote = shop.staff("quote_exchange", order=sale["id"], returned=[MUG], lines=[MUG])
    enter(shop, quote["arguments"], handed_over=True)

    assert dropped_since(shop, kept) == [
        "order 2, EUR 0.00",
        "exchange of 1 x mug from order 1, by order 2, restocked",
        "shipment of order 2, handed over",
    ]


def test_a_successor_names_its_original_by_number(shop, tmp_path):
    sale = enter(shop, CASH_SALE)
    cancel(shop, sale)
    kept = back_up(shop, tmp_path / "kept")

    enter(shop, draft(shop, sale)["arguments"] | CASH_SALE, replaces=True)

    assert (
        f"payment of order 2, EUR 19.90, cash; enter it by copying order {sale['id']}"
        " (number 1)"
    ) in dropped_since(shop, kept)


def test_changes_outside_an_orders_history(shop, tmp_path):
    order = paid_order(shop)
    with pytest.raises(ApiError, match="another"):
        shop.staff("confirm_payment", order=order["id"], amount=4470, reference="two")
    kept = back_up(shop, tmp_path / "kept")

    shop.staff("resolve_unmatched_payment", order=order["id"], reference="two")
    shop.staff("change_item", item="mug", stock=shop.stock("mug") + 12)
    shop.staff("change_item", item="book", price=1)
    shop.change_settings(withdrawal=True)
    shop.ask("withdraw", name="Ada", email="ada@example.org", contract="my mugs")

    assert dropped_since(shop, kept) == [
        'withdrawal from "my mugs"',
        "item change of book: price",
        "setting withdrawal",
        "stock change of item mug, +12",
        "resolved payment that matched no order, reference two, EUR 44.70, for order 1",
    ]


def test_items_and_accounts_count_only_if_they_are_later(shop, tmp_path):
    shop.ask("create_account", username="gone", password="a long password")
    earlier = back_up(shop, tmp_path / "earlier")
    shop.staff("delete_account", user="gone")
    shop.ask("create_account", username="eve", password="a long password")
    shop.ask("create_guest")
    shop.staff("put_item", item="vase", name="Vase", price=1, stock=0)
    shop.staff("change_item", item="mug", description="Blue")
    shop.staff("change_item", item="book", stock=shop.stock("book") + 12)
    shop.change_settings(withdrawal=True)

    assert dropped_since(shop, earlier) == [
        "item change of mug: description",
        "new account eve",
        "new item vase",
        "setting withdrawal",
        "stock change of item book, +12",
    ]
    assert find_losses(tmp_path / "latest", earlier) == set()


def test_a_renamed_category_is_listed_although_it_resets_revisions(shop, tmp_path):
    shop.staff("change_item", item="mug", category="Cups")
    kept = back_up(shop, tmp_path / "kept")

    shop.staff("rename_category", category="Cups", to="Mugs")

    assert dropped_since(shop, kept) == ["item change of mug: category"]


def test_a_backup_without_credentials_opens_no_order(shop, tmp_path):
    order = paid_order(shop)
    shop.change_settings(withdrawal=True)
    link = {"order": order["id"], "access_key": order["access_key"]}
    shop.ask("withdraw", name="Ada", email="ada@example.org", contract="mugs", **link)

    file = back_up(shop, tmp_path / "shared", credentials=False)

    with zipfile.ZipFile(file) as archive:
        texts = [archive.read(name).decode() for name in archive.namelist()]
    assert not any(order["access_key"] in text for text in texts)
    with open_backup(file) as backup:
        (stored,) = backup.read(OrderRow)
    assert len(stored.access_key) == len(order["access_key"])
    assert shop.ask("view_order", **link)["id"] == order["id"]
    assert find_losses(file, back_up(shop, tmp_path / "whole")) == set()


def test_an_item_that_has_begun_to_track_its_stock(shop, tmp_path):
    shop.staff("change_item", item="mug", track_stock=False)
    kept = back_up(shop, tmp_path / "kept")

    shop.staff("change_item", item="mug", track_stock=True, stock=50)

    assert dropped_since(shop, kept) == [
        "item change of mug: track_stock",
        "stock change of item mug, now tracked",
    ]


def test_what_a_restored_copy_lacks_is_not_called_a_change(shop, tmp_path):
    copy = back_up(shop, tmp_path / "copy")
    shop.staff("change_item", item="mug", stock=shop.stock("mug") + 50)
    kept = back_up(shop, tmp_path / "kept")

    (loss,) = find_losses(kept, copy, is_copy=True)

    assert loss[:2] == ("stock difference", "of item mug, -50 in a restored copy")


def test_stripes_refunds_and_disputes(tmp_path):
    with FakeStripe() as stripe:
        shop = CardShop(stripe)
        shop.job.on_elected()
        (_, refunded), (_, disputed) = shop.paid_order(), shop.paid_order()
        kept = back_up(shop, tmp_path / "kept")

        bank(shop, "refund", refunded, None)
        bank(shop, "dispute", disputed)
        bank(shop, "lose_dispute", disputed)

        (dispute,) = shop.account.disputes_of(disputed)
        assert dropped_since(shop, kept) == [
            "cancellation of order 1, 1 x A restocked, EUR 10.00 done",
            f'dispute of order 2, note "{dispute["id"]}"',
            f'lost dispute of order 2, note "{dispute["id"]}"',
        ]
        shop.stop()
