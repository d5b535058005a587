"""Tests of the argument ``expected`` that run on both engines."""

import pytest

from cartnet.base.errors import ApiError
from tests.shop.books.bookshop import ADDRESS

PICTURE = "https://example.com/{}.jpg".format

EDITS = {
    "name": ("A", "B", "C"),
    "price": (100, 200, 300),
    "stock": (1, 2, 3),
    "brand": ("A", "B", "C"),
    "compare_at_price": (5000, 6000, 7000),
    "description": ("A", "B", "C"),
    "description_markdown": ("*A*", "*B*", "*C*"),
    "seo_title": ("A", "B", "C"),
    "extra_categories": (["A"], ["B"], ["C"]),
    "options": ({"Size": "S"}, {"Size": "M"}, {"Size": "L"}),
    "pictures": tuple([PICTURE(name), PICTURE("z")] for name in "abc"),
    "tax": ("7", "8.1", "19"),
    "text_field": tuple({"label": label} for label in "ABC"),
    "scheduled_sale": tuple({"price": price} for price in (10, 20, 30)),
}
"""Three values for each kind of field."""


def listed(shop, item="mug"):
    return next(e for e in shop.staff("list_items")["items"] if e["id"] == item)


def change(shop, fields, seen=None, item="mug", **more):
    expected = {} if seen is None else {"expected": [{"ids": [item], "values": seen}]}
    shop.staff("change_items", items=[{"ids": [item], **fields}], **expected, **more)


def refusal(call, *args, **named):
    """Return the fields for which a call is refused."""
    with pytest.raises(ApiError) as refused:
        call(*args, **named)
    details = refused.value.details
    assert refused.value.code == "conflict"
    assert details == {"reason": "changed_meanwhile", "changed": details["changed"]}
    return details["changed"]


class ExpectedValues:
    """Subclasses provide the fixture ``shop``, which is a ``Bookshop``."""

    def test_an_edit_replaces_only_the_value_that_it_saw(self, shop):
        for field, (first, theirs, mine) in EDITS.items():
            change(shop, {field: first}, {field: listed(shop).get(field)})
            seen = {field: listed(shop)[field]}
            change(shop, {field: theirs}, seen)
            before = listed(shop)

            changed = refusal(change, shop, {field: mine, "gtin": "12345670"}, seen)

            assert changed == [{"item": "mug", "field": field}]
            assert listed(shop) == before
            change(shop, {field: theirs}, seen)  # The same change is no conflict.
            change(shop, {field: mine}, {field: before[field]})

    def test_empty_values_and_defaults_equal_null(self, shop):
        empty = {"brand": "", "pictures": [], "position": 0, "hidden": False}
        change(
            shop, {"brand": "A", "track_stock": False}, empty | {"track_stock": True}
        )

        changed = refusal(change, shop, {"brand": "B"}, {"brand": None})
        assert changed == [{"item": "mug", "field": "brand"}]
        change(shop, {"track_stock": True}, {"track_stock": False})

    def test_a_sale_is_no_conflict_for_other_fields(self, shop):
        change(shop, {"compare_at_price": 1000})
        shop.staff("put_sale", sale="May", percent="10")
        shop.buy()

        new = {"regular_price": 2100, "compare_at_price": 2500}
        change(shop, new, {"price": 1990, "compare_at_price": 0})

        assert listed(shop)["price"] == 2100

    def test_a_retry_gets_the_stored_outcome(self, shop):
        change(shop, {"stock": 5}, {"stock": 10_000}, key="count")
        shop.buy(units={"mug": 1})

        change(shop, {"stock": 5}, {"stock": 10_000}, key="count")
        change(shop, {"stock": 5}, key="count")

        assert listed(shop)["stock"] == 4

    def test_two_products_do_not_get_one_position(self, shop):
        change(shop, {"position": 1}, {"position": None})

        changed = refusal(change, shop, {"position": 1}, {"position": None}, "book")

        assert changed == [{"item": "mug", "field": "position"}]

    def test_an_unchanged_item_must_be_as_expected(self, shop):
        expected = [{"ids": ["mug", "gone"], "values": {"position": 1}}]
        items = [{"ids": ["book"], "position": 2}]

        changed = refusal(shop.staff, "change_items", items=items, expected=expected)

        assert [each["item"] for each in changed] == ["mug", "gone"]

    def test_a_refusal_names_ten_fields(self, shop):
        ids = [f"item{number}" for number in range(30)]
        expected = [{"ids": ids, "values": {"name": "A"}}]

        assert len(refusal(shop.staff, "change_items", expected=expected)) == 10

    @pytest.mark.parametrize(
        ("key", "edit"),
        [
            ("contact.phone", lambda text: {"contact": {"phone": text}}),
            ("address", lambda text: {"address": ADDRESS | {"line1": text}}),
            ("billing_address", lambda t: {"billing_address": ADDRESS | {"line1": t}}),
            ("vat_id", lambda text: {"vat_id": f"DE{text}"}),
            (
                "texts.mug",
                lambda text: {
                    "lines": [{"item": "mug", "texts": [{"text": text, "quantity": 1}]}]
                },
            ),
        ],
    )
    def test_a_correction_replaces_only_the_detail_that_it_saw(self, shop, key, edit):
        order = shop.buy()["id"]

        def read():
            shown = shop.staff("get_order", order=order)
            nested = {
                "contact.phone": shown["contact"].get("phone"),
                "texts.mug": shown["lines"][0].get("texts"),
            }
            return {key: (shown | nested).get(key)}

        def correct(text, seen, **more):
            shop.staff(
                "correct_order", order=order, **edit(text), expected=seen, **more
            )

        seen = read()
        correct("111111111", seen, key="theirs")
        theirs = read()

        assert refusal(correct, "222222222", seen) == [{"field": key}]
        assert read() == theirs
        correct("222222222", theirs)
        correct("111111111", seen, key="theirs")  # A retry changes nothing.
        assert read() not in (seen, theirs)

    @pytest.mark.parametrize(
        ("call", "args"),
        [
            ("change_items", {"expected": [{"ids": ["mug"], "values": {"colour": 1}}]}),
            ("correct_order", {"order": "a-1", "expected": {"contact.colour": 1}}),
        ],
    )
    def test_an_unknown_field_is_refused(self, shop, call, args):
        with pytest.raises(ApiError, match="colour") as refused:
            shop.staff(call, **args)
        assert refused.value.code == "bad_request"
