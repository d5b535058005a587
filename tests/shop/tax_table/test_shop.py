"""The tax table in a whole shop: its calls, its job, and places in the books."""

from __future__ import annotations

import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.books import reports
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
