"""A file that is out of date undoes neither sales nor the owner's prices."""

from typing import override

import msgspec
import pytest

from cartnet.base.errors import ApiError
from cartnet.importer.writer import CsvExport
from cartnet.replication.objects import group
from cartnet.replication.rpc.requests import Request
from cartnet.shop.catalogue.results import DescribedItems
from tests.importer.importing_shop import ImportingShop, texts

pytestmark = pytest.mark.standard


def shopify(price="20.00", stock=3, former="", name="Lamp"):
    return (
        "Handle,Title,Variant SKU,Variant Price,Variant Compare At Price,"
        "Variant Inventory Tracker,Variant Inventory Qty\n"
        f"lamp,{name},lamp,{price},{former},shopify,{stock}\n"
    )


class LampShop(ImportingShop):
    """A shop with one lamp.

    :ivar failures: the error with which each of some calls fails.
    """

    def __init__(self, text):
        self.failures = {}
        super().__init__()
        self.import_text(text)
        account = {"username": "ann", "password": "correct horse"}
        self.ask("create_account", **account)
        self._customer = self.ask("login", **account)["session"]

    @override
    async def call_all(self, calls):
        if calls and calls[0].name in self.failures:
            return [self.failures[calls[0].name]]
        return await super().call_all(calls)

    def sell(self, quantity):
        for _ in range(quantity):
            self.order(self._customer, "lamp")

    def edit(self, **fields):
        self.ask("change_item", self.operator, item="lamp", **fields)

    def export_as(self, shop_id):
        export = CsvExport(2, for_editing=True, shop_id=shop_id)
        return export.format(DescribedItems(tuple(self.items.values()), None))

    @property
    def lamp(self):
        lamp = self.items["lamp"]
        return lamp.price, lamp.compare_at_price, lamp.stock


LIST = "SKU,Name,Price,Stock\nlamp,Lamp,20.00,3\n"
FEED = (
    "id,title,price,availability,link,image_link,quantity_to_sell_on_facebook\n"
    "lamp,Lamp,20.00,in stock,,,3\n"
)


def test_repeated_export_changes_neither_price_nor_stock():
    shop = LampShop(shopify())
    shop.sell(3)
    shop.edit(price=1500, compare_at_price=2000)

    report = shop.import_text(shopify(name="Desk lamp"))

    assert shop.lamp == (1500, 2000, 0)
    assert shop.items["lamp"].name == "Desk lamp"
    assert "kept for 1 item: lamp (price, stock, compare_at_price)" in texts(report)
    shop.import_text(shopify(), all_cells=True)
    assert shop.lamp == (2000, None, 3)


def test_changed_cells_apply_once():
    shop = LampShop(shopify())
    shop.sell(1)
    shop.edit(price=1500)

    shop.import_text(shopify(stock=9))
    assert shop.lamp == (1500, None, 9)
    shop.sell(1)
    shop.import_text(shopify("22.00", 9, "30.00"))
    assert shop.lamp == (2200, 3000, 8)
    shop.import_text(shopify("22.00", 9))
    assert shop.lamp == (2200, None, 8)


@pytest.mark.parametrize(
    ("sold", "given", "stock"), [(2, 3, 1), (1, 1, 1), (0, 9, 9), (1, 2, 2)]
)
def test_unknown_stock_is_not_raised_after_a_sale(sold, given, stock):
    shop = LampShop(LIST)
    if sold:
        shop.sell(sold)

    report = shop.import_text(shopify(stock=given))

    assert shop.items["lamp"].stock == stock
    assert ("does not raise the stock" in texts(report)) == (stock != given)
    shop.import_text(shopify(stock=given))
    assert shop.items["lamp"].stock == stock


def test_unknown_stock_does_not_become_unlimited():
    shop = LampShop(LIST)
    shop.sell(1)
    shop.import_text(shopify().replace("shopify,3", ",0"))
    assert shop.items["lamp"].stock == 2


def test_removed_item_comes_back_with_all_its_cells():
    shop = LampShop(shopify())
    shop.ask("remove_item", shop.operator, item="lamp")
    shop.import_text(shopify())
    assert shop.lamp == (2000, None, 3)


@pytest.mark.parametrize("text", [LIST, FEED])
def test_lists_and_feeds_set_what_they_say(text):
    shop = LampShop(text)
    shop.edit(price=1500)
    shop.import_text(text)
    assert shop.items["lamp"].price == 2000


def test_failure_to_record_is_reported_with_the_import():
    shop = LampShop(LIST)
    shop.failures = {"record_last_imports": ApiError("unavailable", "no leader")}

    report = shop.import_text(shopify(stock=5))

    assert report.imported
    assert "could not record" in report.notices[0].text


@pytest.mark.parametrize(("exporter", "stock"), [("own", 0), (None, 0), ("other", 3)])
def test_only_another_shop_applies_unedited_cells(exporter, stock):
    shop = LampShop(LIST)
    own_id = shop.ask("get_shop_id", shop.operator)["id"]
    export = shop.export_as(own_id if exporter == "own" else exporter)
    shop.sell(3)

    report = shop.import_text(export)

    assert shop.items["lamp"].stock == stock
    assert ("Another shop" in texts(report)) == (exporter == "other")


def test_shop_recognises_its_exports_after_any_number_of_restores():
    shop = LampShop(LIST)
    (member,) = shop.groups["it"].members.values()
    exports = []
    for suffix in ("first", "second", "third"):
        exports.append(shop.export_as(shop.ask("get_shop_id")["id"]))
        group.record_restore(member._tables, 1)
        group.rename(member._tables, suffix)
    shop.sell(3)

    for export in exports:
        shop.import_text(export)
        assert shop.items["lamp"].stock == 0


def without_digest(shop):
    return shop.export()


def with_damaged_digest(shop):
    return shop.export_as(None).removesuffix(b'"\r\n') + b'b"\r\n'


@pytest.mark.parametrize("export", [without_digest, with_damaged_digest])
def test_own_export_without_a_digest_puts_no_sold_unit_back(export):
    shop = LampShop(LIST)
    data = export(shop)
    shop.sell(2)

    report = shop.import_text(data.replace(b"20.00", b"22.00"))

    assert shop.lamp == (2200, None, 1)
    assert "does not raise the stock of 1 item: lamp (1, not 3)" in texts(report)
    assert "It raises" not in texts(report)
    shop.import_text(data, all_cells=True)
    assert shop.lamp == (2000, None, 3)


@pytest.mark.parametrize(("sold", "given"), [(1, 1), (0, 9)])
def test_own_export_without_a_digest_sets_other_stock(sold, given):
    data = LampShop(LIST.replace(",3", f",{given}")).export()
    shop = LampShop(LIST)
    shop.sell(sold)

    shop.import_text(data)

    assert shop.lamp == LampShop(data).lamp == (2000, None, given)


def test_edited_stock_beside_a_digest_is_raised():
    shop = LampShop(LIST)
    data = shop.export_as(None)
    shop.sell(2)
    shop.import_text(data.replace(b'"3"', b'"9"'))
    assert shop.lamp == (2000, None, 9)


@pytest.mark.parametrize("removed", ["lamp", "vase"])
@pytest.mark.parametrize("replace", [False, True])
def test_edited_export_does_not_bring_back_a_removed_item(removed, replace):
    """The vase sorts after the shop's last id, so no page of items covers it."""
    shop = LampShop(LIST + "vase,Vase,20.00,1\n")
    data = shop.export_as(shop.ask("get_shop_id")["id"]).replace(b"20.00", b"22.00")
    shop.ask("remove_item", shop.operator, item=removed)

    report = shop.import_text(data, replace=replace)

    assert [each.price for each in shop.items.values()] == [2200]
    assert (report.added, report.changed, report.rows_left_out_count) == (0, 1, 1)
    assert "These products were removed after the export" in texts(report)
    shop.import_text(data, all_cells=True)
    assert shop.items[removed].price == 2200


@pytest.mark.parametrize("exporter", ["other", None])
def test_export_adds_the_items_that_its_own_shop_has_not_removed(exporter):
    data = LampShop(LIST + "vase,Vase,20.00,1\n").export_as(exporter)
    shop = LampShop(LIST)
    shop.ask("remove_item", shop.operator, item="lamp")

    shop.import_text(data)

    assert set(shop.items) == ({"lamp", "vase"} if exporter else {"vase"})


@pytest.mark.parametrize("stale", [False, True])
def test_only_staff_learn_which_items_were_removed(stale):
    shop = LampShop(LIST)
    shop.ask("remove_item", shop.operator, item="lamp")

    def look_up(**args):
        encoded = msgspec.json.encode({"ids": ["lamp", "own", "unknown"], **args})
        request = Request(
            1, "get_items", msgspec.Raw(encoded), shop.operator, stale=stale
        )
        response = shop.wait(shop.router.call(request, shop.caller))
        return msgspec.json.decode(msgspec.json.encode(response))

    assert look_up(all=True)["removed"] == ["lamp"]
    assert "removed" not in look_up()


@pytest.mark.parametrize("digest", ["absent", "empty", "damaged"])
def test_export_without_a_valid_digest_does_not_bring_back_a_removed_item(digest):
    shop = LampShop(LIST + "vase,Vase,20.00,1\n")
    if digest == "absent":
        data = CsvExport(2).format(DescribedItems(tuple(shop.items.values()), None))
    else:
        cell = b'"abc"' if digest == "damaged" else b""
        data = shop.export_as(None).rstrip().rpartition(b",")[0] + b"," + cell
    shop.ask("remove_item", shop.operator, item="vase")

    report = shop.import_text(data)

    assert list(shop.items) == ["lamp"]
    assert "These products were removed after the export" in texts(report)
    shop.import_text(data, all_cells=True)
    assert shop.items["vase"].stock == 1


@pytest.mark.parametrize("text", [LIST, FEED, shopify()])
def test_other_files_name_the_removed_items_that_they_bring_back(text):
    shop = LampShop(LIST.replace("lamp", "other"))
    assert "brings them back" not in texts(shop.import_text(text))
    shop.ask("remove_item", shop.operator, item="lamp")

    report = shop.import_text(text)

    (notice,) = [each for each in report.notices if "brings them back" in each.text]
    assert notice.warning
    assert "lamp" in notice.text.lower()
    assert shop.items["lamp"].stock == 3
