"""The tax table in a whole shop: its calls, its job, and places in the books."""

import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.books import reports
from cartnet.shop.tax_table import check
from cartnet.shop.tax_table.job import TaxCleanupJob
from cartnet.shop.tax_table.rules import TAX_BATCH_IDLE_SECONDS
from tests.shop.books.bookshop import Bookshop
from tests.shop.tax_table.ohio import COLUMBUS, SETTINGS
from tests.shop.tax_table.steps import stored_batches

RATES = [
    {"country": "us", "region": "Ohio", "rate": "8,00", "postcodes": [at], "name": name}
    for at, name in (("432*", "Franklin"), ("44114", "Cuyahoga"))
]


@pytest.fixture
def shop():
    shop = Bookshop()
    shop.change_settings(**SETTINGS)
    shop.staff("stage_tax_rates", batch="a", rates=RATES)
    shop.staff("switch_tax_table", batch="a", rows=2)
    yield shop
    shop.stop()


def sell(shop, postcode):
    address = {**COLUMBUS, "postcode": postcode}
    return shop.pay(shop.buy(units={"mug": 1}, address=address))


def test_documents_keep_the_place_of_their_order(shop):
    order = sell(shop, "43215")
    assert shop.staff("remove_tax_table") == {"rows": 0}
    shop.staff("issue_invoice", order=order["id"], replace=True, key="again")
    shop.refund(order, amount=100)
    records = [order, *shop.documents(order), *shop.journal()]
    assert [each["tax_place"] for each in records] == 9 * ["Franklin"]


def test_places_add_up_to_the_report(shop, monkeypatch):
    monkeypatch.setattr(reports, "ROWS_SUMMED_AT_ONCE_MAX", 2)
    orders = [sell(shop, each) for each in ("43215", "44114", "45202", "43219")]
    shop.refund(orders[0], amount=108)
    shop.journal()

    def sums(**args):
        rows = shop.staff("get_tax_report", **args)["rows"]
        return [(r.get("tax_place", ""), r["rate"], r["net"], r["tax"]) for r in rows]

    assert sums() == [("", "8", 7340, 586), ("", "5.75", 2480, 143)]
    assert sums(by_place=True) == [
        ("", "5.75", 2480, 143),
        ("Cuyahoga", "8", 2480, 198),
        ("Franklin", "8", 4860, 388),
    ]


def test_job_deletes_replaced_and_abandoned_batches(shop):
    job, store = TaxCleanupJob(context := shop.job_context(shop.logged)), context.store
    job.on_elected()
    for batch in "bc":
        shop.staff("stage_tax_rates", batch=batch, rates=RATES)
    shop.staff("switch_tax_table", batch="b", rows=2)
    for seconds, left in ((60, {"b", "c"}), (TAX_BATCH_IDLE_SECONDS, {"b"})):
        shop.skip(seconds)
        assert set(shop.wait(store.read(stored_batches))) == left
    job.on_step_down()


def test_stored_postcodes_that_cannot_match_are_reported(shop, monkeypatch):
    monkeypatch.setattr(check, "_STEP_ROWS", 10)
    assert shop.staff("get_tax_table") == {"rows": 2}
    rates = [
        {"country": "CA", "region": "BC", "rate": "5", "postcodes": ["V6B", "V6C*"]},
        {"country": "GB", "rate": "5", "postcodes": ["BT1", "BT11AA", "*"]},
        {"country": "PT", "rate": "22", "postcodes": [f"90{n}" for n in range(10, 35)]},
    ]
    shop.staff("stage_tax_rates", batch="b", rates=rates)
    shop.staff("switch_tax_table", batch="b", rows=30)

    table = shop.staff("get_tax_table")

    assert (table["unusable_count"], len(table["unusable"])) == (27, 20)
    assert table["unusable"][:3] == ["CA-BC V6B", "GB BT1", "PT 9010"]
    monkeypatch.delattr(check, "can_match")  # The result is kept.
    assert shop.staff("get_tax_table") == table
    shop.staff("remove_tax_table")
    assert shop.staff("get_tax_table") == {"rows": 0}


@pytest.mark.parametrize(
    ("saved", "item", "rate"),
    [
        ("reduced", "reduced", "2"),
        ("food", "reduced", "2"),
        ("reduced", "reduced-rate", "2"),
        ("reduced-rate", "reduced-rate", "2"),
        ("reduced-rate", "reduced", "5.75"),
    ],
)
def test_reduced_rate_covers_the_items_of_an_import(shop, saved, item, rate):
    (standard,) = SETTINGS["tax_rates"]
    shop.change_settings(tax_rates=[standard, standard | {"class": saved, "rate": "1"}])
    rates = [RATES[0] | {"rate": "2", "tax_class": "reduced-rate"}]
    shop.staff("stage_tax_rates", batch="b", rates=rates)
    shop.staff("switch_tax_table", batch="b", rows=1)
    shop.staff("change_item", item="mug", tax_class=item)
    assert sell(shop, "43215")["lines"][0]["tax_rate"] == rate


def test_rates_that_would_not_match_as_meant_are_refused(shop):
    for change, problem in (
        ({"region": "XX"}, "must be a state"),
        ({"country": "DE"}, "must be left out"),
        ({"postcodes": ["4*2"]}, "must be a postcode"),
        ({"postcodes": 250 * ["43215"]}, "250 postcodes in all"),
    ):
        with pytest.raises(ApiError, match=problem):
            shop.staff("stage_tax_rates", batch="b", rates=[*RATES, RATES[0] | change])


@pytest.mark.parametrize(("elsewhere", "note"), [("8", "Exempt"), ("0", "Export")])
def test_rates_in_the_table_make_a_country_taxed(shop, elsewhere, note):
    placeholder = [{"country": "US", "rate": "0"}]
    notes = {"untaxed_note": "Export", "exempt_note": "Exempt"}
    shop.change_settings(tax_rates=placeholder, **notes)
    rates = [RATES[0] | {"rate": "0"}, RATES[1] | {"rate": elsewhere}]
    shop.staff("stage_tax_rates", batch="b", rates=rates)
    shop.staff("switch_tax_table", batch="b", rows=2)
    (invoice,) = shop.documents(sell(shop, "43215"))
    assert invoice["untaxed_note"] == note
