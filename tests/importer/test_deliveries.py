"""Files that add units to the stock."""

from contextlib import closing
from io import BytesIO
from itertools import pairwise

import pytest

from cartnet.base.currencies import Currency
from cartnet.base.errors import ApiError
from cartnet.importer.fields.context import ImportOptions
from cartnet.importer.importer import Importer, read_plan
from cartnet.importer.plan import delivery
from cartnet.shop.catalogue import deliveries
from cartnet.tools.operator_client import call_directly, run_blocking
from cartnet.web.files.plan_runners import PlanHost
from tests.importer.importing_shop import ImportingShop, texts
from tests.importer.uploads.layouts import Cell, Page, as_ods, as_xlsx

pytestmark = pytest.mark.standard

CATALOGUE = "id,name,price,stock\ntea,Tea,4.00,5\nmug,Mug,9.00,2\n"
DELIVERY = "SKU,Add stock\ntea,12\nmug,3\n"


class Shop(ImportingShop):
    """:ivar before: a function to call just before the next ``add_delivery``.
    :ivar loses_response: whether that call takes effect, but then fails.
    """

    before = None
    loses_response = False

    async def call_all(self, calls):
        is_delivery = any(each.name == "add_delivery" for each in calls)
        if is_delivery and (before := self.before):
            self.before = None
            before()
        responses = await super().call_all(calls)
        if is_delivery and self.loses_response:
            self.loses_response = False
            return [ApiError("unavailable", "The group has no leader.")]
        return responses

    def try_import(self, text, *, key=None, dry_run=False, **options):
        """Import a file, and return the report even if it has errors."""
        file = BytesIO(text.encode()) if isinstance(text, str) else text
        chosen = ImportOptions(**options)
        plan = PlanHost(file, chosen, Currency(None, 2), self.today, call_directly)
        with closing(plan):
            run_blocking(read_plan(plan, lambda _: None))
            run_id = f"run{next(self._runs)}"
            importer = Importer(self, plan, run_id, lambda _: None, key)
            running = importer.run("items.csv", replace=False, dry_run=dry_run)
            return run_blocking(running).report

    def find_delivery(self, text, **options):
        """Return the id that the shop offers for importing a file as a correction."""
        return answers(self.try_import(text, **options | {"dry_run": True}))[
            "same_delivery"
        ]

    def try_correction(self, text, **options):
        return self.try_import(
            text, same_delivery=self.find_delivery(text, **options), **options
        )

    def correct(self, text):
        return self.import_text(text, same_delivery=self.find_delivery(text))

    def take(self, item, units):
        self.ask("update_inventory", self.operator, item=item, quantity_change=-units)

    @property
    def stocks(self):
        return {item: each.stock for item, each in self.items.items()}


@pytest.fixture
def shop():
    shop = Shop()
    shop.import_text(CATALOGUE)
    return shop


def answers(report):
    return {k: v for each in report.notices for k, v in each.options.items()}


def offered_columns(report):
    """Return the titles of the columns that a report offers to add to the stock."""
    offers = (each.options.get("columns", "").partition("=") for each in report.notices)
    return [title for field, _, title in offers if field == "add_stock"]


@pytest.mark.parametrize(
    ("text", "columns"),
    [
        (DELIVERY, ""),
        ("Lieferschein 7;;\n\nArtikelnummer;Los;ADD STOCK\ntea;a;12,0\nmug;b;+3", ""),
        ("SKU,add_stock\ntea,12 Stk\nmug,3\nTotal,15\n", ""),
        ("SKU,Menge\ntea,12\nmug,3\n", "add_stock=Menge"),
        ("SKU,Lot,Add stock\ntea,a,6\nmug,a,5\ntea,b,6\nmug,a,-2\n", ""),
        ("SKU,Add stock\ntea,6\ntea,6\nmug,3\n", ""),
        ("SKU,Name,Stock,Add stock\ntea,Tea,50,12\nmug,Mug,50,3\n", ""),
        ("Name,Add stock\nTea,12\nMug,3\n", ""),
    ],
)
def test_units_are_added(shop, text, columns) -> None:
    report = shop.import_text(text, columns)
    assert shop.stocks == {"tea": 17, "mug": 5}
    assert (report.added, report.changed, report.unchanged) == (0, 2, 0)


def test_a_reused_batch_hides_no_new_line(shop) -> None:
    def deliver(**quantities):
        shop.ask("add_delivery", shop.operator, batch="daily", quantities=quantities)

    deliver(tea=12)
    deliver(tea=12)
    with pytest.raises(ApiError, match="already added"):
        deliver(tea=12, mug=3)
    assert shop.stocks == {"tea": 17, "mug": 2}


def test_an_unknown_batch_cannot_be_corrected(shop) -> None:
    correction = {"batch": "expired", "quantities": {"tea": 7}, "correct": True}
    with pytest.raises(ApiError, match="none of these items"):
        shop.ask("add_delivery", shop.operator, **correction)


def test_a_preview_shows_the_sums_and_adds_nothing(shop) -> None:
    report = shop.try_import(DELIVERY, dry_run=True)
    assert [(i.stock_before, i.stock) for i in report.items] == [(5, 17), (2, 5)]
    assert (report.changed, report.unchanged, report.notices) == (2, 0, ())
    shop.import_text(DELIVERY)
    assert shop.stocks == {"tea": 17, "mug": 5}


def test_a_preview_shows_the_name_that_a_file_replaces(shop) -> None:
    text = "SKU,Name,Price\ntea,TEA BLK,4.00\nmug,Mug,8.00\npot,Pot,7.00\n"
    report = shop.try_import(text, dry_run=True)
    assert [each.name_before for each in report.items] == ["Tea", None, None]


def test_units_that_leave_during_the_import_stay_gone(shop) -> None:
    shop.before = lambda: shop.take("tea", 4)
    shop.import_text(DELIVERY)
    assert shop.stocks["tea"] == 13


def test_an_export_with_a_further_column_undoes_no_sale(shop) -> None:
    header, mug, tea = shop.export().decode("utf-8-sig").splitlines()
    shop.take("tea", 4)
    shop.take("mug", 1)
    shop.import_text(f"{header},Add stock\n{mug},\n{tea},12\n")
    assert shop.stocks == {"tea": 13, "mug": 1}


@pytest.mark.parametrize("title", ["Add stock", "Stock"])
def test_a_delivery_note_neither_renames_nor_reprices(shop, title) -> None:
    """A supplier's note has the supplier's names, and the prices that the shop pays."""
    note = "tea,TEA BLK 100G,1.80,+12\nmug,Mug,9.00,+3\npot,Pot,7.00,4\n"
    report = shop.import_text(
        f"SKU,Name,Price,{title}\n{note}", signed_stock="add", create_products=True
    )
    assert {item: (each.name, each.price) for item, each in shop.items.items()} == {
        "tea": ("Tea", 400),
        "mug": ("Mug", 900),
        "pot": ("Pot", 700),
    }
    assert shop.stocks == {"tea": 17, "mug": 5, "pot": 4}
    assert "details are kept for 1 item" in texts(report)


def test_unknown_rows_are_left_out_or_become_hidden_products(shop) -> None:
    note = "SKU,Name,Price,Add stock\ntea,Tea,1.00,12\nFR,Freight,7.50,1\n"

    def find_freight():
        found = shop.ask("get_items", shop.operator, ids=["FR"], all=True)["items"]
        return [(each["hidden"], each["stock"]) for each in found]

    report = shop.import_text(note)
    assert answers(report)["create_products"] == "true"
    assert (shop.stocks["tea"], find_freight()) == (17, [])

    shop.try_correction(note, create_products=True)
    assert (shop.stocks["tea"], find_freight()) == (17, [(True, 1)])


@pytest.mark.parametrize(
    "rows",
    [
        "tea,Tea,2.10,10\ntea,Tea (free goods),0.00,2",
        "tea,Tea,n/a,12",
        "tea,Tea,n/a,10\ntea,Tea,2.10,2",
        "tea,Tea,,12",
    ],
)
def test_an_existing_item_gets_its_units_whatever_else_its_rows_say(shop, rows) -> None:
    shop.import_text(f"SKU,Name,Unit price,Add stock\n{rows}\n")

    tea = shop.ask("get_item", shop.operator, item="tea")
    assert (tea["name"], tea["price"], tea["stock"]) == ("Tea", 400, 17)


@pytest.mark.parametrize("is_new_shop", [False, True])
def test_a_delivery_of_only_unknown_items_changes_nothing(shop, is_new_shop) -> None:
    if is_new_shop:
        shop.ask("reset_inventory", shop.operator)
    before = shop.stocks

    report = shop.try_import("SKU,Name,Price,Add stock\nFR,Freight,7.50,1\n")

    assert answers(report)["create_products"] == "true"
    assert shop.stocks == before


def test_a_delivery_note_without_quantities_changes_nothing(shop) -> None:
    before = shop.items
    report = shop.import_text("SKU,Name,Price,Stock,Add stock\ntea,TEA,1.80,500,\n")
    assert shop.items == before
    assert "details are kept for 1 item" in texts(report)


def test_an_empty_column_of_additions_leaves_an_export_as_it_is(shop) -> None:
    header, _, tea = shop.export().decode("utf-8-sig").splitlines()
    edited = tea.replace('"4.00","5"', "4.50,7")
    shop.import_text(f"{header},Add stock\n{edited},\n")
    assert (shop.items["tea"].price, shop.stocks["tea"]) == (450, 7)


@pytest.mark.parametrize(
    "text",
    [
        "id,name,price,stock,hidden,group,option\ntea,Assam,4.50,+12,,,\n",
        "Handle,Title,Variant SKU,Variant Price,Variant Inventory Qty\n"
        "tea,Assam,tea,4.50,+12\nmug,Mug,mug,9.00,2\n",
    ],
    ids=["cartnet", "Shopify"],
)
def test_the_details_of_an_export_apply_beside_a_signed_stock(shop, text) -> None:
    assert shop.import_text(text, signed_stock="add").source
    tea = shop.items["tea"]
    assert (tea.name, tea.price, tea.stock) == ("Assam", 450, 17)


def test_a_delivery_note_may_name_a_product_once_for_all_its_variants(shop) -> None:
    rows = "s,Shirt,S,5.00,1\nm,,M,6.00,2\n"
    shop.import_text(f"SKU,Name,Size,Price,Stock\n{rows}", "option=Size")
    report = shop.import_text(f"SKU,Name,Size,Price,Add stock\n{rows}", "option=Size")
    assert (shop.stocks["s"], shop.stocks["m"]) == (2, 4)
    assert not any(each.warning for each in report.notices)


def test_a_delivery_that_replaces_the_catalogue_keeps_its_own_items(shop) -> None:
    shop.import_text("SKU,Name,Price,Add stock\ntea,TEA,1.80,12\n", replace=True)
    (tea,) = shop.items.values()
    assert (tea.name, tea.price, tea.stock) == ("Tea", 400, 17)


def test_the_edits_of_an_export_apply_beside_a_delivery(shop) -> None:
    header, _, tea = shop.export().decode("utf-8-sig").splitlines()
    shop.import_text(f"{header},Add stock\n{tea.replace('Tea', 'Assam')},12\n")
    assert (shop.items["tea"].name, shop.stocks["tea"]) == ("Assam", 17)


def test_a_repeated_delivery_needs_a_consent_that_works_once(shop) -> None:
    shop.import_text(DELIVERY)
    refused = shop.try_import("Add stock;SKU\r\n3;mug\r\n12;tea\r\n")
    assert "to 2 of the 2 items" in texts(refused)
    assert (refused.imported, answers(refused)["add_again"]) == (False, "1")

    shop.import_text(DELIVERY, add_again=1)
    assert answers(shop.try_import(DELIVERY, add_again=1))["add_again"] == "2"
    assert shop.stocks == {"tea": 29, "mug": 8}


@pytest.mark.parametrize(("other_rows", "tea"), [("", 17), ("tea,1\n", 18)])
def test_a_new_delivery_may_share_a_line(shop, other_rows, tea) -> None:
    shop.import_text(DELIVERY)
    text = f"SKU,Add stock\nmug,3\n{other_rows}"
    refused = shop.try_import(text)
    assert "a new delivery (add_again=1)" in refused.errors[0].reason
    assert "This delivery" not in texts(refused)

    preview = shop.try_correction(text, dry_run=True)
    assert "Nothing more is added to 1 item" in texts(preview)
    shop.import_text(text, add_again=1)
    assert shop.stocks == {"tea": tea, "mug": 8}


def test_a_delivery_is_forgotten_after_its_time(shop, monkeypatch) -> None:
    shop.import_text(DELIVERY)
    shop.import_text("SKU,Add stock\ntea,1\n", add_again=1)
    assert shop.try_import(DELIVERY).errors
    monkeypatch.setattr(deliveries, "DELIVERY_KEPT_SECONDS", 2)
    shop.run(3)
    shop.import_text(DELIVERY)
    assert shop.stocks == {"tea": 30, "mug": 8}


def test_a_corrected_file_adds_only_the_rest(shop) -> None:
    mistyped = DELIVERY.replace("mug", "mgu")
    assert shop.try_import(mistyped).errors
    assert shop.stocks == {"tea": 5, "mug": 2}
    shop.import_text(mistyped, skip_bad_rows=True)

    assert "to 1 of the 2 items in this file: 12 of tea" in texts(
        shop.try_import(DELIVERY)
    )
    report = shop.correct(DELIVERY)
    assert (shop.stocks, report.changed) == ({"tea": 17, "mug": 5}, 1)


@pytest.mark.parametrize("other_rows", ["", "mug,3\n"])
def test_a_corrected_quantity_adds_only_the_difference(shop, other_rows) -> None:
    shop.import_text(f"SKU,Add stock\ntea,5\n{other_rows}")
    mugs = shop.stocks["mug"]
    for before, units in pairwise([5, 7, 9, 5, 0, 5]):
        text = f"SKU,Add stock\ntea,{units}\n{other_rows}"
        assert "same_delivery" in answers(shop.try_import(text))
        (shown,) = shop.try_correction(text, dry_run=True).items
        report = shop.correct(text)
        assert shop.stocks == {"tea": 5 + units, "mug": mugs}
        assert (shown.stock, report.units_added) == (5 + units, units - before)


def test_a_correction_leaves_other_deliveries_alone(shop) -> None:
    shop.import_text("SKU,Name,Price,Stock\npot,Pot,7.00,0\n")
    shop.import_text(DELIVERY)
    shop.import_text("SKU,Add stock\nmug,20\n", add_again=1)
    shop.correct("SKU,Add stock\ntea,12\nmug,4\npot,1\n")
    assert shop.stocks == {"tea": 17, "mug": 2 + 4 + 20, "pot": 1}


def test_the_zeros_of_a_template_take_no_other_delivery_back(shop) -> None:
    shop.import_text("SKU,Name,Price,Stock\npot,Pot,7.00,0\n")
    template = "SKU,Add stock\ntea,{}\nmug,{}\npot,{}\n"
    shop.import_text(template.format(5, 0, 0))
    shop.import_text(template.format(0, 3, 4), add_again=1)
    report = shop.correct(template.format(7, 0, 0))
    assert "Nothing is taken back from 2 items" in texts(report)
    assert shop.stocks == {"tea": 12, "mug": 5, "pot": 4}


def test_a_row_from_another_file_is_corrected_on_its_own(shop) -> None:
    shop.import_text("SKU,Add stock\ntea,12\n")
    shop.import_text("SKU,Add stock\nmug,3\n")
    (error,) = shop.try_correction(DELIVERY.replace("3", "4")).errors
    assert (error.row, shop.stocks) == (3, {"tea": 17, "mug": 5})
    shop.correct("SKU,Add stock\nmug,4\n")
    assert shop.stocks["mug"] == 6


def test_a_line_that_later_deliveries_displaced_is_not_added_again(shop) -> None:
    shop.import_text(DELIVERY)
    for times in range(1, 6):
        shop.import_text("SKU,Add stock\ntea,1\n", add_again=times)
    assert shop.try_correction(DELIVERY).errors
    assert shop.stocks == {"tea": 22, "mug": 5}


def test_a_correction_notices_a_colleague_who_adds_its_new_row(shop) -> None:
    shop.import_text("SKU,Add stock\ntea,12\n")
    shop.before = lambda: shop.import_text("SKU,Add stock\nmug,3\n")
    shop.correct(DELIVERY)
    assert shop.stocks == {"tea": 17, "mug": 5}


def test_a_correction_ignores_a_delivery_that_came_after_the_question(shop) -> None:
    corrected = "SKU,Add stock\ntea,7\n"
    shop.import_text("SKU,Add stock\ntea,5\n")
    first = shop.find_delivery(corrected)
    shop.run(2)
    shop.import_text("SKU,Add stock\ntea,20\n", add_again=1)
    shop.import_text(corrected, same_delivery=first)
    assert shop.stocks["tea"] == 5 + 7 + 20


def test_the_correction_of_a_forgotten_delivery_spares_a_later_one(
    shop, monkeypatch
) -> None:
    shop.import_text(DELIVERY)
    shop.run(5)
    shop.import_text("SKU,Add stock\ntea,20\n", add_again=1)
    corrected = DELIVERY.replace("12", "14")
    first = shop.find_delivery(corrected)
    monkeypatch.setattr(deliveries, "DELIVERY_KEPT_SECONDS", 4)
    (error,) = shop.try_import(corrected, same_delivery=first).errors
    assert "not among the last day's deliveries" in error.reason
    assert shop.stocks == {"tea": 5 + 12 + 20, "mug": 5}


@pytest.mark.parametrize("is_during_import", [False, True])
def test_a_forgotten_delivery_is_not_added_again_as_a_correction(
    shop, monkeypatch, is_during_import
) -> None:
    def end_the_day():
        monkeypatch.setattr(deliveries, "DELIVERY_KEPT_SECONDS", 2)
        shop.run(3)

    shop.import_text(DELIVERY)
    corrected = DELIVERY.replace("12", "14")
    delivery_id = shop.find_delivery(corrected)
    if is_during_import:
        shop.before = end_the_day
    else:
        end_the_day()
    (error,) = shop.try_import(corrected, same_delivery=delivery_id).errors
    assert "an older one cannot be corrected" in error.reason
    assert shop.stocks == {"tea": 17, "mug": 5}


def test_a_removed_item_has_no_delivery_to_correct(shop) -> None:
    text = "SKU,Name,Price,Add stock\npot,Pot,7.00,4\n"
    shop.import_text(text, create_products=True)
    shop.ask("remove_item", shop.operator, item="pot")
    (error,) = shop.try_correction(text, create_products=True).errors
    assert "was removed" in error.reason
    shop.import_text(text, add_again=1, create_products=True)
    assert shop.stocks["pot"] == 4


def test_a_retry_ends_although_a_colleague_has_corrected_the_delivery(shop) -> None:
    shop.try_import(DELIVERY, key="k")
    shop.correct(DELIVERY.replace("12", "14"))
    shop.before = lambda: pytest.fail("The shop would refuse this call for ever.")
    assert shop.try_import(DELIVERY, key="k").imported
    assert shop.stocks == {"tea": 19, "mug": 5}


def test_a_retry_of_a_correction_adds_nothing(shop) -> None:
    shop.import_text("SKU,Add stock\ntea,5\n")
    shop.loses_response = True
    with pytest.raises(ApiError, match="may not have been added"):
        shop.try_correction(DELIVERY)
    shop.take("tea", 4)
    shop.correct(DELIVERY)
    assert shop.stocks == {"tea": 13, "mug": 5}


def test_the_rest_of_a_delivery_may_have_had_its_own_file(shop) -> None:
    shop.import_text("SKU,Add stock\ntea,12\n")
    shop.import_text("SKU,Add stock\nmug,3\n")
    shop.correct(DELIVERY)
    assert shop.stocks == {"tea": 17, "mug": 5}


def test_a_correction_puts_back_only_what_was_taken(shop) -> None:
    shop.import_text("SKU,Add stock\nmug,-10\n")
    shop.correct("SKU,Add stock\nmug,-1\n")
    assert shop.stocks["mug"] == 1


def test_two_people_may_make_the_same_correction(shop) -> None:
    shop.import_text(DELIVERY)
    text = DELIVERY.replace("12", "14")
    shop.before = lambda: shop.correct(text)
    shop.correct(text)
    assert shop.stocks == {"tea": 19, "mug": 5}


@pytest.mark.parametrize("key", [None, "k"])
def test_a_retry_after_a_lost_response_adds_nothing(shop, key) -> None:
    shop.loses_response = True
    with pytest.raises(ApiError, match="may not have been added"):
        shop.try_import(DELIVERY, key=key)
    assert shop.try_import(DELIVERY, key=key).imported == bool(key)
    assert shop.stocks == {"tea": 17, "mug": 5}


def test_a_colleague_who_is_faster_causes_the_question(shop) -> None:
    shop.before = lambda: shop.import_text(DELIVERY)
    assert "add_again" in answers(shop.try_import(DELIVERY))
    assert shop.stocks == {"tea": 17, "mug": 5}


def test_nothing_is_added_if_an_item_has_just_been_removed(shop) -> None:
    shop.before = lambda: shop.ask("remove_item", shop.operator, item="tea")
    with pytest.raises(ApiError, match="There is no item tea"):
        shop.try_import(DELIVERY)
    assert shop.stocks == {"mug": 2}


def test_new_items_get_their_units_once(shop) -> None:
    text = "SKU,Name,Price,Stock,Add stock\npot,Pot,7.00,,4\ncup,Cup,3.00,1,4\n"
    report = shop.import_text(text, stock=100, create_products=True)
    assert (report.added, report.changed) == (2, 0)
    shop.correct(text)
    assert (shop.stocks["pot"], shop.stocks["cup"]) == (4, 5)


@pytest.mark.parametrize(
    ("change", "warning"),
    [
        ({"track_stock": False}, "not tracked"),
        ({"preorder_date": "2040-01-01"}, "on pre-order"),
    ],
)
def test_some_items_get_nothing(shop, change, warning) -> None:
    shop.ask("change_item", shop.operator, item="tea", **change)
    before = shop.stocks["tea"]
    assert warning in texts(shop.import_text(DELIVERY))
    assert shop.stocks == {"tea": before, "mug": 5}


def test_negative_numbers_stop_at_zero(shop) -> None:
    assert "leaves 0" in texts(shop.import_text("SKU,Add stock\ntea,-2\nmug,−3\n"))
    assert shop.stocks == {"tea": 3, "mug": 0}


@pytest.mark.parametrize(
    "cell", ["2.5", "10+", ">100", "yes", "1.000", "12,000", "4 €", "1e12", "5-10"]
)
def test_an_inexact_number_is_an_error(shop, cell) -> None:
    (error,) = shop.try_import(f"SKU;Add stock\ntea;{cell}\nmug;1\n").errors
    assert (error.row, error.column) == (2, "Add stock")


def test_too_many_items_are_refused(shop, monkeypatch) -> None:
    monkeypatch.setattr(delivery, "DELIVERY_ITEMS_MAX", 1)
    assert "split the file" in shop.try_import(DELIVERY).errors[0].reason
    assert shop.stocks == {"tea": 5, "mug": 2}


@pytest.mark.full
def test_a_delivery_that_would_not_fit_into_a_request_is_refused(shop) -> None:
    rows = "".join(f"{'ж' * 60}{at},Cup,3.00,1\n" for at in range(600))
    report = shop.try_import(f"SKU,Name,Price,Add stock\n{rows}", create_products=True)
    assert "split the file" in report.errors[0].reason
    assert shop.stocks == {"tea": 5, "mug": 2}


def refuse(shop, text, **options):
    """Import a file, check that nothing has changed, and return the report."""
    before = shop.items
    report = shop.try_import(text, **options)
    assert (report.errors_count, shop.items) == (1, before)
    return report


@pytest.mark.parametrize(("choice", "stock"), [("set", (12, 0)), ("add", (17, 1))])
def test_a_signed_stock_needs_an_answer(shop, choice, stock) -> None:
    text = "SKU,Stock\ntea,+12\nmug,-1\n"
    assert f"signed_stock={choice}" in refuse(shop, text).errors[0].reason

    shop.import_text(text, signed_stock=choice)

    assert (shop.stocks["tea"], shop.stocks["mug"]) == stock


@pytest.mark.parametrize("title", ["Menge", "Qty.", "Quantity [pcs]", "จำนวน"])
def test_a_quantity_replaces_the_stock_only_if_that_is_chosen(shop, title) -> None:
    text = f"SKU,Price,{title}\ntea,4.10,12\n"
    report = refuse(shop, text, skip_bad_rows=True)
    assert offered_columns(report) == [title]
    assert f"(columns stock={title})" in report.errors[0].reason

    shop.import_text(text, f"stock={title}")

    assert (shop.stocks["tea"], shop.items["tea"].price) == (12, 410)


@pytest.mark.parametrize("row", ["tea,5", "mug,12"], ids=["equal", "untracked"])
def test_a_quantity_that_would_change_no_stock_may_be_a_delivery(shop, row) -> None:
    shop.ask("change_item", shop.operator, item="mug", track_stock=False)
    assert offered_columns(refuse(shop, f"SKU,Menge\n{row}\n")) == ["Menge"]


def test_ignoring_one_column_does_not_answer_for_the_stock(shop) -> None:
    text = "SKU,Qty,Delivered\ntea,12,10\n"
    assert offered_columns(refuse(shop, text, columns={"add_stock": ""})) == ["Qty"]


@pytest.mark.parametrize(
    "title",
    [
        *("Liefermenge", "gelieferte Menge", "Menge (geliefert)", "Liefermenge (Stk)"),
        *("Delivered", "Qty delivered", "Received", "Stock (received)", "Qté livrée"),
    ],
)
def test_delivered_units_never_become_the_stock(shop, title) -> None:
    text = f"SKU,Name,{title}\ntea,Tea,12\n"
    assert (offered_columns(refuse(shop, text)), shop.stocks["tea"]) == ([title], 5)
    assert offered_columns(shop.import_text(text, f"add_stock={title}")) == []
    assert shop.stocks["tea"] == 17


@pytest.mark.parametrize("titles", ["Stock,Menge", "Menge,Stock"])
def test_a_quantity_beside_the_stock_may_be_a_delivery(shop, titles) -> None:
    text = f"SKU,Price,{titles}\ntea,1.10,12,12\n"
    assert offered_columns(shop.try_import(text, dry_run=True)) == ["Menge"]
    assert offered_columns(shop.import_text(text, "add_stock=Menge")) == []
    assert (shop.items["tea"].price, shop.stocks["tea"]) == (400, 17)


def test_a_delivery_is_offered_although_the_stock_is_kept(shop) -> None:
    report = refuse(shop, "SKU,Price,Menge\ntea,1.10,12\n", columns={"stock": ""})
    assert offered_columns(report) == ["Menge"]


@pytest.mark.parametrize(
    "title",
    [
        *("Delivery qty", "Ship qty", "Qty sent", "Qty dispatched", "Qty ordered"),
        *("Pcs", "Pcs delivered", "Stk geliefert"),
        *("Liefer-Menge", "Gel. Menge", "Bestellmenge", "Menge Stk", "Q.tà", "Кол-во"),
    ],
)
def test_other_titles_of_quantities_are_offered(shop, title) -> None:
    report = refuse(shop, f"SKU,Price,{title}\ntea,1.10,12\n")
    assert (offered_columns(report), shop.stocks["tea"]) == ([title], 5)


@pytest.mark.parametrize("title", ["Quantity", "Delivered", "Qty ordered"])
def test_a_delivery_that_repeats_a_sku_is_offered(shop, title) -> None:
    text = f"SKU,{title}\ntea,5\ntea,3\n"
    assert offered_columns(shop.try_import(text, dry_run=True)) == [title]
    shop.import_text(text, f"add_stock={title}")
    assert shop.stocks["tea"] == 13


@pytest.mark.parametrize("title", ["Quantity", "Delivered"])
def test_a_delivery_is_offered_before_its_repeats_are_skipped(shop, title) -> None:
    text = f"SKU,Name,Price,{title}\ntea,Tea,1,5\npot,Pot,7,1\ntea,Tea,2,3\n"
    report = shop.try_import(text, dry_run=True, prices="whole")
    assert offered_columns(report) == [title]


@pytest.mark.parametrize("rows", ["pot,Pot,7.00,5\npot,Pot,7.00,3", "pot,Pot,4.00,x"])
def test_other_errors_are_no_sign_of_a_delivery(shop, rows) -> None:
    report = shop.try_import(f"SKU,Name,Price,Qty\n{rows}\n", dry_run=True)
    assert (report.errors_count, offered_columns(report)) == (1, [])


@pytest.mark.parametrize(
    ("first", "second"),
    [
        ("Qty sent", "Qty ordered"),
        ("Gel. Menge", "Bestellmenge"),
        ("Menge", "Bestellmenge"),
        ("Pcs delivered", "Units"),
    ],
)
def test_each_column_is_offered_and_the_likelier_first(shop, first, second) -> None:
    report = refuse(shop, f"SKU,Name,{second},{first}\ntea,Tea,12,10\n")
    assert offered_columns(report) == [first, second]


def test_delivered_units_are_offered_before_ordered_ones(shop) -> None:
    report = refuse(shop, "SKU,Menge,Geliefert\ntea,12,10\n")
    assert offered_columns(report) == ["Geliefert", "Menge"]


@pytest.mark.parametrize(
    ("text", "options"),
    [
        ("SKU,Stock\ntea,12\n", {}),
        ("SKU,Name,Price,Stock\npot,Pot,7.00,+12\n", {}),
        ("SKU,Name,Price,Qty,Delivered\npot,Pot,7.00,12,12\n", {}),
        ("SKU,Qty\ntea,12\n", {"columns": "stock=Qty"}),
        ("SKU,Qty\ntea,+12\n", {"signed_stock": "set"}),
        ("SKU,Qty\ntea,+12\n", {"signed_stock": "add"}),
        ("SKU,Qty,Delivered,Add stock\ntea,12,12,12\n", {}),
        ("SKU,Name,Delivered\ntea,Tea,12\n", {"columns": "add_stock="}),
        ("SKU,Name,Date delivered,Price (delivered)\ntea,Tea,today,4.00\n", {}),
        ("SKU,Price,Min. order qty,Pack quantity,Delivery\ntea,4.00,6,12,3\n", {}),
        ("sku,product_online,price,qty\ntea,1,4.00,12\n", {}),
    ],
)
def test_no_delivery_is_offered_without_a_doubt(shop, text, options) -> None:
    shop.ask("change_item", shop.operator, item="mug", track_stock=False)
    assert offered_columns(shop.import_text(text, **options)) == []


def test_an_unsigned_stock_beside_signed_ones_is_set(shop) -> None:
    report = shop.import_text("SKU,Stock\ntea,+12\nmug,7\n", signed_stock="add")
    assert (shop.stocks, report.notices) == ({"tea": 17, "mug": 7}, ())


@pytest.mark.parametrize(("other_rows", "mug"), [("", 2), ("pot,Pot,7.00,4\n", 0)])
def test_zero_is_a_count_only_beside_other_counts(shop, other_rows, mug) -> None:
    text = f"SKU,Name,Price,Stock\ntea,Tea,4.00,+12\nmug,Mug,9.00,0\n{other_rows}"
    shop.import_text(text, signed_stock="add")
    assert (shop.stocks["tea"], shop.stocks["mug"]) == (17, mug)


@pytest.mark.full
@pytest.mark.parametrize("save", [as_xlsx, as_ods])
@pytest.mark.parametrize(("unit", "stock"), [("signed", 17), ("+", 12), ("", 12)])
def test_a_workbook_may_show_the_sign_by_its_format(
    shop, tmp_path, save, unit, stock
) -> None:
    path = tmp_path / "workbook"
    path.write_bytes(save(Page([["SKU", "Stock"], ["tea", Cell(12, unit)]])))
    with path.open("rb") as file:
        preview = shop.try_import(file, dry_run=True)
    assert ("signed_stock" in answers(preview)) == (unit == "signed")

    with path.open("rb") as file:
        shop.try_import(file, signed_stock="add")
    assert shop.stocks["tea"] == stock


def test_amounts_in_options_are_offered_as_the_net_content(shop) -> None:
    text = (
        "SKU,Name,Price,Size,Net content\ns,Coffee,5.00,250 g,\n"
        'm,Coffee,9.00,"0,5 kg",\nl,Coffee,17.00,1kg,990 g\n'
    )
    report = shop.import_text(text, "option=Size")
    assert answers(report)["content_from_options"] == "true"
    assert shop.items["s"].net_content is None

    shop.import_text(text, "option=Size", content_from_options=True)
    contents = [shop.items[each].net_content for each in "sml"]
    assert contents == ["250 g", "0.5 kg", "990 g"]
    assert "content_from_options" not in answers(shop.import_text(text, "option=Size"))
