"""Reading discount codes that were exported from a database's table."""

from datetime import datetime
from typing import Any

import pytest

from cartnet.importer.uploads.discount_plan import DiscountReport, plan_upload
from cartnet.shop.discounts.results import Discount
from cartnet.shop.settings.model import Settings

AMOUNT: dict[str, Any] = {"percent": None, "amount": 1000}


def utc(text: str) -> int:
    return int(datetime.fromisoformat(f"{text}+00:00").timestamp())


def plan(text: str, zone: str = "Europe/Berlin", trusts: bool = True) -> DiscountReport:
    shop = Settings(currency="EUR", timezone=zone)
    report = plan_upload(
        text.encode(), shop, set(), utc("2026-01-01 00:00"), trusts, None
    )
    assert isinstance(report, DiscountReport), report
    return report


def table(**cells: str) -> str:
    return f"{','.join(cells)}\n{','.join(cells.values())}\n"


def export(**cells: str) -> str:
    usual = {"id": "7", "code": "a", "discount_type": "PERCENT", "discount_value": "10"}
    return table(**usual | cells)


CREATED: list[tuple[str, dict[str, Any]]] = [
    (export(uuid="9f-1c", createdAt="2025-03-01", updated_at="2025-03-02"), {}),
    (export(is_active="t", published="1", is_deleted="f", deleted_at="NULL"), {}),
    (export(user_id="\\N", max_discount="null", product_ids="[]"), {}),
    (export(first_order_only="f", stackable="t", coupon_status="enabled"), {}),
    (export(maxUses="5", usedCount="3"), {"uses": 2}),
    (export(max_uses="NULL", used_count="3"), {}),
    (export(max_uses_per_user="1"), {"once_per_customer": True}),
    (export(single_use="t", used_count="0"), {"uses": 1}),
    (export(is_used="f"), {"uses": 1}),
    (export(used_at="NULL", used_count="0"), {"uses": 1}),
    (export(used_count="0", used_at="NULL"), {"uses": 1}),
    (export(min_order_amount="25.00"), {"minimum": 2500}),
    (export(discount_type="flat", currency="eur"), AMOUNT),
    (
        export(expires_at="2030-06-01 12:00:00.5+05"),
        {"ends_at": utc("2030-06-01 07:00")},
    ),
    (
        export(expires_at="2030-06-01 12:00:00 UTC"),
        {"ends_at": utc("2030-06-01 12:00")},
    ),
    (export(startsAt="1801011200000"), {"starts_at": 1_801_011_200}),
    (export(valid_until="2030-06-02"), {"ends_at": utc("2030-06-01 22:00")}),
    (export(last_day="2030-06-02"), {"ends_at": utc("2030-06-02 22:00")}),
    (table(code="a", percent="10", usage_limit="5", Created=""), {"uses": 5}),
    (table(promo_id="3", code="a", discount_pct="10", discount_amount="0.00"), {}),
    (table(code="a", discount_percent="NULL", discount_amount="10"), AMOUNT),
    (table(id="3", code="a", value_type="percentage", value="10"), {}),
    ("id,code,percent,created_at\n1,SHIP,NULL,2025-03-01\n2,a,10,2025-03-01", {}),
]
SKIPPED = [
    *((export(is_active=text), "inactive") for text in ("f", "0", "", "NULL", "2")),
    (export(is_active="t", published="f"), "inactive"),
    (export(status="NULL"), "inactive"),
    (export(status="1"), "inactive"),
    (export(deletedAt="2025-03-01 09:00:00"), "inactive"),
    (export(is_expired="true"), "inactive"),
    (export(user_id="12"), "user_id"),
    (export(promotion_id="12"), "promotion_id"),
    (export(max_discount_amount="20"), "max_discount_amount"),
    (export(is_public="f"), "is_public"),
    (export(memberOnly="t"), "memberOnly"),
    (export(uses="3"), "uses"),
    (export(max_uses="5"), "Times used"),
    (export(single_use="t"), "Times used"),
    (export(max_uses="5", used_count="5"), "used up"),
    (export(max_uses="0", used_count="0"), "leave its cell empty"),
    (export(single_use="t", max_uses="9", used_count="0"), "single use"),
    (export(is_used="t"), "has been used"),
    (export(per_user_limit="2"), "per customer"),
    (export(currency="USD"), "currency"),
    (export(discount_type="NULL"), "type"),
    (export(discount_type="fixed", min_order_cents="NULL"), "cents"),
    (export(expires_at="2030123112"), "unclear"),
    (export(discount_type="fixed", discount_value="1000"), "cents"),
    (table(code="a", amount_off="50", currency="eur", times_redeemed="0"), "cents"),
    (table(code="a", percent="10", id="ann@example.com"), "restrict"),
    (export(code="NULL"), "Rename it"),
    (table(code="a", type="percent", percent="0", amount="10"), "one discount"),
    (table(code="a", discount_percent="5", discount_amount="10"), "one discount"),
    ("code,discount,id\n\nCard,Worth,Customer\na,5%,12", "other titles"),
]


@pytest.mark.parametrize(("file", "terms"), CREATED, ids=range(len(CREATED)))
def test_terms_are_kept(file: str, terms: dict[str, Any]) -> None:
    report = plan(file)
    assert report.discounts == [Discount("A", **{"percent": "10", **terms})], report


@pytest.mark.parametrize(("file", "words"), SKIPPED, ids=range(len(SKIPPED)))
def test_doubtful_code_is_skipped(file: str, words: str) -> None:
    report = plan(file)
    assert not report.discounts
    assert words in "".join(report.skipped)


@pytest.mark.parametrize(
    ("zone", "start", "end"),
    [("Europe/Berlin", "12:00", "10:00"), ("America/New_York", "16:00", "12:00")],
)
def test_time_without_a_zone_is_read_strictly(zone: str, start: str, end: str) -> None:
    file = export(starts_at="2030-06-01 12:00:00", expires_at="2030-07-01 12:00:00")
    (discount,) = plan(file, zone).discounts
    assert discount.starts_at == utc(f"2030-06-01 {start}")
    assert discount.ends_at == utc(f"2030-07-01 {end}")


def test_minimum_needs_confirmation() -> None:
    report = plan(export(minOrderValue="25"), trusts=False)
    assert (report.discounts, report.has_unclear_minimums) == ([], True)
