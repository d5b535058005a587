"""Personal texts follow their units, and stay out of everything that is not erased."""

import pytest

from tests.shop.refusals import reason_of
from tests.shop.swaps.shop import TEXT_FIELD, units

pytestmark = pytest.mark.standard


@pytest.fixture(autouse=True)
def _printable(shop):
    for size in ("M", "L"):
        shop.put(size, text_field=TEXT_FIELD)


def buy(shop, *names, **others):
    for name in names:
        shop.ask("add_to_cart", shop.ada, item="M", quantity=1, text=name)
    return shop.paid(others or {"book": 1})


def given(*names):
    return [{"text": name, "quantity": 1} for name in names]


def texts(order):
    return {
        line["item"]: {each["text"]: each["quantity"] for each in line["texts"]}
        for line in order["lines"]
        if "texts" in line
    }


def test_a_whole_line_keeps_its_texts(shop):
    order = shop.swap(buy(shop, "Anne", "Bert"), units(quantity=2))

    assert texts(order) == {"L": {"Anne": 1, "Bert": 1}}


def test_a_common_text_is_divided(shop):
    order = shop.swap(buy(shop, "Anne", "Anne", "Anne"))

    assert texts(order) == {"M": {"Anne": 2}, "L": {"Anne": 1}}


def test_staff_say_which_of_different_texts_moves(shop):
    order = buy(shop, "Anne", "Bert")

    assert reason_of(shop.swap, order) == "texts_unclear"
    assert reason_of(shop.swap, order, units(texts=given("Carl"))) == "texts_unclear"
    swapped = shop.swap(order, units(texts=given("Anne")))
    assert texts(swapped) == {"M": {"Bert": 1}, "L": {"Anne": 1}}


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        ("Bert", None, {"M": {"Anne": 1}, "L": {"Bert": 1}}),
        ("Bert", [], {"M": {"Anne": 1}}),
        ("Bert", given("Anne"), {"M": {"Anne": 1}, "L": {"Anne": 1}}),
        ("", given("Anne"), {"M": {"Anne": 1, "Bert": 1}, "L": {"Anne": 1}}),
    ],
)
def test_old_texts_name_the_units_that_leave(shop, old, new, expected):
    order = buy(shop, "Anne", "Bert", M=1)

    swapped = shop.swap(order, units(old_texts=given(old), texts=new))

    assert texts(swapped) == expected


@pytest.mark.parametrize("old", [["Carl"], [""], ["Anne", "Anne"]])
def test_old_texts_must_be_on_the_line(shop, old):
    swap = units(quantity=len(old), old_texts=given(*old))

    assert reason_of(shop.swap, buy(shop, "Anne", "Bert"), swap) == "texts_unclear"


def test_texts_of_merged_lines_are_added_up(shop):
    order = shop.swap(buy(shop, "Anne", "Anne"))

    assert texts(shop.swap(order)) == {"L": {"Anne": 2}}


def test_an_empty_list_carries_no_text_over(shop):
    assert texts(shop.swap(buy(shop, "Anne"), units(texts=[]))) == {}


@pytest.mark.parametrize("field", [{}, {"text_field": TEXT_FIELD | {"max_length": 3}}])
def test_a_text_that_the_new_item_does_not_take_is_dropped(shop, field):
    shop.put("XL", **field)

    assert texts(shop.swap(buy(shop, "Anne"), units(to="XL"))) == {}


@pytest.mark.parametrize("field", [{}, {"text_field": TEXT_FIELD | {"max_length": 3}}])
def test_a_text_that_staff_give_is_kept_whatever_the_new_item_takes(shop, field):
    shop.put("XL", **field)

    order = shop.swap(buy(shop, "Anne"), units(to="XL", texts=given("Bert")))

    assert texts(order) == {"XL": {"Bert": 1}}


def test_earlier_events_keep_the_texts_of_other_lines(shop):
    order = buy(shop, "Anne", S=1)
    shop.swap(order, units("S", to="XL"))
    shop.run(2)

    first = shop.staff("list_order_events")["events"][0]["order"]

    assert first["lines"] == order["lines"]


def test_no_text_outlives_an_erasure(shop):
    order = buy(shop, "Anne", "Anne")
    shop.swap(order, units(old_texts=given("Anne"), texts=given("Bert")))
    refused = units(to="book", old_texts=given("Anne"), texts=given("Carl"))
    assert reason_of(shop.swap, order, refused)
    shop.staff("cancel_order", order=order["id"])
    shop.staff("confirm_refund", order=order["id"])

    shop.delete_ada()

    stored = shop.dump("s1") + shop.dump("it") + str(shop.groups["it"].entries)
    assert "Shirt L" in stored
    assert not [name for name in ("Anne", "Bert", "Carl") if name in stored]
