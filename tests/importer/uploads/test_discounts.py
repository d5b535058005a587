"""Reading files of discount codes, none of which may become more generous."""

from datetime import datetime

import pytest
from hypothesis import given
from hypothesis import strategies as st

from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.uploads import discount_plan
from cartnet.shop.discounts.results import Discount
from cartnet.shop.discounts.rules import DISCOUNTS_MAX, EXISTS, TOO_MANY
from cartnet.shop.settings.model import Settings

SHOP = Settings(currency="EUR", timezone="Europe/Berlin")


def utc(text):
    return int(datetime.fromisoformat(f"{text}+00:00").timestamp())


def plan(text, stored=(), trusts=True):
    now = utc("2030-01-01 00:00")
    return discount_plan.plan_upload(
        text.encode(), SHOP, set(stored), now, trusts, 20_000
    )


def table(**cells):
    return f"{';'.join(cells).replace('_', ' ').title()}\n{';'.join(cells.values())}\n"


def plain(**cells):
    return table(**{"code": "a", "discount": "10%", **cells})


def shopify(**cells):
    usual = {
        "name": "a",
        "value": "-10.0",
        "value_type": "percentage",
        "type": "Amount Off",
        "discount_class": "order",
        "minimum_purchase_requirements": "",
        "combines_with_order_discounts": "1",
        "customer_selection": "all",
        "context": "all",
        "times_used_in_total": "3",
        "applies_once_per_customer": "",
        "usage_limit_per_code": "",
        "status": "Active",
        "start": "",
        "end": "",
    }
    return table(**usual | cells)


def woo(status="publish", **meta):
    usual = {
        "_edit_last": "1",
        "discount_type": "percent",
        "coupon_amount": "10",
        "individual_use": "yes",
        "usage_limit": "0",
        "usage_limit_per_user": "0",
        "limit_usage_to_x_items": "0",
        "usage_count": "3",
        "free_shipping": "no",
        "product_categories": "a:0:{}",
    }
    fields = "".join(
        f"<wp:postmeta><wp:meta_key>{key}</wp:meta_key>"
        f"<wp:meta_value><![CDATA[{value}]]></wp:meta_value></wp:postmeta>"
        for key, value in (usual | meta).items()
    )
    return (
        '<rss xmlns:wp="http://wordpress.org/export/1.2/"><channel>'
        "<wp:wxr_version>1.2</wp:wxr_version><item><title>a</title>"
        f"<wp:status>{status}</wp:status><wp:post_type>shop_coupon</wp:post_type>"
        f"{fields}</item></channel></rss>"
    )


AMOUNT = {"percent": None, "amount": 1000}
CREATED = [
    (shopify(value_type="fixed_amount"), AMOUNT),
    (shopify(usage_limit_per_code="5.0"), {"uses": 2}),
    (shopify(applies_once_per_customer="1"), {"once_per_customer": True}),
    (shopify(end="2030-06-01 12:00:00 +0800"), {"ends_at": utc("2030-06-01 04:00")}),
    (woo(discount_type="fixed_cart"), AMOUNT),
    (woo(usage_limit="4"), {"uses": 1}),
    (woo(usage_limit_per_user="1"), {"once_per_customer": True}),
    (woo(exclude_sale_items="yes"), {"exclude_reduced": True}),
    (woo(date_expires="2000000000"), {"ends_at": 2_000_000_000}),
    (woo(date_expires="", expiry_date="2020-01-01"), {}),
    (woo(expiry_date="2030-06-02"), {"ends_at": utc("2030-06-01 10:00")}),
    (plain(discount="10,00 €"), AMOUNT),
    (plain(minimum="1.200,00"), {"minimum": 120_000}),
    (plain(discount="10", type="fixed"), AMOUNT),
    (table(code="a", percent="10"), {}),
    (table(code="a", free_shipping="yes"), {"percent": None, "free_shipping": True}),
    ("Our codes\n\n" + plain(name="Summer", note="Flyer", other=""), {}),
    (plain(start="2030/06/02"), {"starts_at": utc("2030-06-01 22:00")}),
    (plain(end="2030-06-02"), {"ends_at": utc("2030-06-01 22:00")}),
    (plain(last_day="2.6.30"), {"ends_at": utc("2030-06-02 22:00")}),
    (plain(last_day="June 2, 2030"), {"ends_at": utc("2030-06-02 22:00")}),
    (plain(end="6/13/2030 12:00"), {"ends_at": utc("2030-06-13 10:00")}),
    (table(code="a", rabatt="10 %"), {}),
    (table(promo_code="a", discount="10%"), {}),
    (plain(used="no"), {"uses": 1}),
    (plain(used="") + "b;5%;3.1.2030", {"uses": 1}),
    (plain(used="0") + "b;5%;1", {"uses": 1}),
    (plain(used="0"), {}),
    (plain(used="0") + "b;5%;-", {}),
    (plain(usage_limit="9", used="2") + "b;5%;;yes", {"uses": 7}),
    (plain() + "Total;150 EUR", {}),
    ("Code;Discount\nb;tbd\na;10%", {}),
    ("Code;Percent\nb;200\nAmount;Code\n10;a", AMOUNT),
    ("code,discount_type,coupon_amount,usage_limit\na,percent,10,0", {}),
    ("Code;Percent;Note\nb;200;\nCode;Amount;1st use\na;10;", AMOUNT),
    ("Code;Percent;Note\nb;200;\nCode;2027;Amount\na;;10", AMOUNT),
    ("Code;Amount\n;EUR\na;10", AMOUNT),
    ("Code;Amount;Note\nFREESHIP;free shipping;for all\na;10;", AMOUNT),
    ("Code;Amount\nWELCOME;TBD\na;10", AMOUNT),
    ("Code;Amount\nWELCOME;Ask Anna\na;10", AMOUNT),
    ("Code;Amount\nShip;Free shipping\na;10", AMOUNT),
    ("Code;Discount;Min. order\na;10%;50", {"minimum": 5000}),
    ("Code;Amount;Minimum\nWelcome;tbd;none\na;10;", AMOUNT),
    ("Code;Amount;Minimum\n\nWelcome;tbd;50\na;10;", AMOUNT),
    ("code,discount_type,coupon_amount,free_shipping\na,percent,10,0", {}),
    ("code,discount_type,coupon_amount,free_shipping\na,percent,10,No", {}),
    (
        "code,discount_type,coupon_amount,free_shipping\na,percent,0,yes",
        {"percent": None, "free_shipping": True},
    ),
    (plain(times_used=""), {}),
    (plain(times_used="0") + "b;5%;1", {}),
    (plain(usage_limit="", used="3") + "b;5%;;n/a", {}),
    (plain(usage_limit="", used="") + "b;5%;;n/a", {}),
    (plain(usage_limit="", redeemed="0") + "b;5%;;50", {"uses": 1}),
    (plain() + "Total;10%\nTOTAL;10 EUR", {}),
    (plain(discount="10% off", usage_limit="Unlimited", end="no expiry"), {}),
    (plain(discount="€10 OFF", usage_limit="no limit", last_day="Never"), AMOUNT),
    ("Code;Amount;Note\nVOUCHER;tbd;x\na;10;", AMOUNT),
    (plain(last_day="02.06.2030"), {"ends_at": utc("2030-06-02 22:00")}),
    (plain(discount="10 EUR", usage_limit="unlimited", used="0.00"), AMOUNT),
    (plain(discount="10%", usage_limit="unlimited", used="3.00"), {"uses": None}),
    (plain(discount="10 EUR", usage_limit="no limit", times_used="3.00"), AMOUNT),
]
SKIPPED = [
    (plain(discount="10 EUR", usage_limit="unlimited", used="€2.50"), "has been used"),
    (plain(discount="10 EUR", usage_limit="unlimited", used="50.00"), "has been used"),
    (shopify(discount_class="product"), "certain products"),
    (shopify(customer_selection="prerequisite"), "certain customers"),
    (shopify(context="segment"), "certain customers"),
    (shopify(type="Buy X Get Y"), "type"),
    (shopify(type="Free Shipping", discount_class="shipping"), "countries"),
    (shopify(minimum_purchase_requirements="3"), "number of items"),
    (shopify(usage_limit_per_code="3"), "used up"),
    (shopify(status="Expired"), "inactive"),
    (shopify(status="Scheduled"), "no start"),
    (shopify(name="Summer sale"), "spaces"),
    (shopify().removesuffix(";\n"), "missing"),
    (woo("draft"), "inactive"),
    (woo(discount_type="fixed_product"), "per item"),
    (woo(discount_type="fixed_cart", exclude_sale_items="yes"), "sale item"),
    (woo(free_shipping="yes"), "countries"),
    (woo(usage_limit_per_user="2"), "per customer"),
    (woo(customer_email='a:1:{i:0;s:5:"a@b.c";}'), "certain customers"),
    (woo(product_ids="12"), "certain products"),
    (woo(maximum_amount="50"), "maximum_amount"),
    (woo(_first_order_only="yes"), "_first_order_only"),
    (woo(date_expires="1500000000"), "expired"),
    (plain(discount="10"), "unit"),
    (plain(amount="5"), "one discount"),
    (plain(discount="101%"), "up to 100"),
    (plain(discount="0%"), "has no discount"),
    (plain(free_shipping="yes"), "both a discount and free shipping"),
    (plain(start="2031-01-02", end="2031-01-01"), "ends before"),
    (table(code="a", percent="10 off"), "up to 100"),
    (plain(start="never"), "unclear"),
    (plain(discount="10 USD"), "currency"),
    (plain(discount="1.000 EUR"), "currency"),
    (table(code="a", percent="0.1"), "unit"),
    (table(code="a", percent="10", type="fixed"), "unit"),
    (plain(minimum="3 PCS"), "minimum"),
    (plain(end="03/04/2031"), "unclear"),
    (plain(usage_limit="0"), "leave its cell empty"),
    (plain(usage_limit="9", used="1.000"), "whole numbers"),
    (plain(once_per_customer="maybe"), "yes or no"),
    (plain(used="yes"), "has been used"),
    (plain(usage_limit="", used="yes"), "has been used"),
    (plain(usage_limit_per_user="0"), "per customer"),
    (plain(minimum="#N/A"), "#N/A"),
    (plain(start="0000-00-00"), "unclear"),
    (plain(shop="Bonn", weekday="Monday"), '"Shop", "Weekday"'),
    ("Code;Percent\nGift card;Worth\na;75", "unit"),
    ("Code;Percent\n;Amount\na;75", "unit"),
    ("Code;Discount;Minimum\nGift card;Worth;Times\na;5%;1", "other titles"),
    ("Code;Discount;Minimum\nPIN;Worth;Times\na;5%;1", "Times"),
    ("Code;Percent\nCard;2027 value\na;75", "unit"),
    ("Code;Percent\n;EUR\na;75", "unit"),
    ("Code;Amount\nWelcome;%\na;75", "unit"),
    (plain(discount="50 EUR", usage_limit="", used="50.00"), "used up"),
    ("Code;Percent\n\nTicket;Size\na;75", "unit"),
    ("Code;Percent\nFor staff\nTicket;Size\na;75", "unit"),
    ("Code;Percent\nTicket;Size\na;75", "unit"),
    ("Code;Percent\nTICKET;SIZE\na;75", "unit"),
    ("code;percent\nticket;size\na;75", "unit"),
    ("Code;Percent;;Code;Amount\na;5;;b;75", "below each other"),
    ("Code;Amount\n;USD\na;75", "currency"),
    (plain(usage_limit="", redeemed="50.00"), "has been used"),
    (plain(usage_limit="", spent="30"), "has been used"),
    (plain(usage_limit="99", spent="30"), "Times used"),
    (plain(last_day="31.12.99"), "unclear"),
    (plain(last_day="26-12-31"), "unclear"),
    (plain(usage_limit_per_user="0"), "leave its cell empty"),
    (plain(code="#REF!"), "#REF!"),
    (plain(code="", name="Anna"), "no spaces"),
    (table(name="a", value="-10.0", value_type="percentage"), "missing"),
    (plain(enabled="no"), "inactive"),
    (plain(discount="10%;staff only"), "no title"),
    (plain() + "A;5%", "more than once"),
]


@pytest.mark.parametrize(("file", "terms"), CREATED, ids=range(len(CREATED)))
def test_terms_are_kept(file, terms):
    report = plan(file)
    assert report.discounts == [Discount("A", **{"percent": "10", **terms})], report
    assert ("afresh" in str(report.notices)) == ("once_per_customer" in terms)


@pytest.mark.parametrize(("file", "words"), SKIPPED, ids=range(len(SKIPPED)))
def test_doubtful_code_is_skipped(file, words):
    report = plan(file)
    assert not report.discounts
    assert words in "".join(report.skipped)


def test_minimum_of_an_export_needs_confirmation():
    for file in shopify(minimum_purchase_requirements="2.0"), woo(minimum_amount="2"):
        report = plan(file, trusts=False)
        assert (report.discounts, report.has_unclear_minimums) == ([], True)
        assert plan(file).discounts[0].minimum == 200


def test_minimum_of_a_list_with_woocommerce_titles_needs_no_confirmation():
    file = "code,discount_type,coupon_amount,minimum_amount\na,percent,10,2"
    assert plan(file, trusts=False).discounts[0].minimum == 200


@pytest.mark.parametrize(
    "row", ["VOUCHER,,yes", "VOUCHER,5,,amount", "TOTAL,10%", "SUM,5%", "#SALE!,5%"]
)
def test_code_may_look_like_a_title_a_total_or_an_error(row):
    report = plan(f"Code,Discount,Free shipping,Type\n{row}\nb,5%")
    assert [each.code for each in report.discounts] == [row.split(",")[0], "B"]


def test_amount_above_every_price_gets_a_warning():
    notice, _ = plan("Code,Amount\na,200\nb,1500").notices
    assert "every price in the shop: B. If the file counts cents" in notice


def test_codes_without_a_limit_are_named():
    (notice,) = plan("Code,Amount,Usage limit\na,5,1\nb,5,").notices
    assert notice.endswith("any number of times: B.")


@pytest.mark.parametrize("text", ["Redeemed", "Minimum,50", ",Staff only"])
def test_text_between_codes_is_quoted(text):
    report = plan(f"Code,Amount\na,5\n{text}\nb,5 EUR")
    assert [each.code for each in report.discounts] == ["A", "B"]
    assert text.strip(",").replace(",", ", ") in report.notices[0]


def test_codes_below_possible_titles_are_named():
    file = "Code,Percent\na,5\nTicket,size\nb,75\nCode,Amount\nc,5"
    notice = plan(file).notices[1]
    assert notice.startswith("Row 3 has words instead of a discount")
    assert notice.endswith("below it: B.")
    assert "has words" not in str(plan(file.replace("size", "tbd")).notices)


def test_list_without_titles_is_told_to_add_them():
    assert "put those two titles above" in str(plan("SAVE10,10%\nSAVE20,20%"))


def test_all_unknown_columns_are_named():
    report = plan("Code,Discount,Shop,Weekday\na,5%,Bonn,\nb,5%,,Monday")
    assert '"Shop", "Weekday"' in report.notices[0]
    assert "Kod, Zniżka" in str(plan("Kod,Zniżka\na,5%"))


def test_limits(monkeypatch):
    file = plain() + "7;5%\nb;5%"
    report = plan(file, map(str, range(DISCOUNTS_MAX - 1)))
    assert report.skipped == {EXISTS.message: ["7"], TOO_MANY.message: ["b"]}
    monkeypatch.setattr(discount_plan, "DISCOUNT_ROWS_MAX", 2)
    assert "more than 2 codes" in str(plan(file))


@given(
    st.sampled_from([plain, shopify, woo]),
    st.sampled_from(
        ["code", "discount", "value", "minimum", "last_day", "usage_limit"]
    ),
    st.text() | st.text("0129.,-+:%@E €²") | st.dates().map(str),
)
def test_any_cell_gives_a_report_or_a_refusal(layout, column, text):
    report = plan(layout(**{column: text}))
    assert isinstance(report, UnreadableFile) or report.discounts or report.skipped
