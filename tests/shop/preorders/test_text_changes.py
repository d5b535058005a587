"""Staff correct a personal text, and choose the text of an exchange or a copy."""

import pytest

from tests.shop.preorders.workshop import refusal, texts

RING = {"item": "ring", "quantity": 1}


def order_rings(shop, **units):
    line = {"item": "ring", "quantity": sum(units.values()), "texts": texts(**units)}
    return shop.staff("create_order", lines=[line])["id"]


def correct(shop, order, new, item="ring", **args):
    lines = [{"item": item, "texts": new}]
    return shop.staff("correct_order", order=order, lines=lines, **args)


def test_correction_leaves_no_trace_of_either_text(shop):
    order = order_rings(shop, Zelda=2)
    shop.staff("mark_order", order=order, delivery="packed")

    corrected = correct(shop, order, texts(Hilda=1))

    assert corrected["lines"][0]["texts"] == texts(Hilda=1)
    assert "contact" not in corrected
    change = corrected["changes"][-1]
    assert (change["what"], change["by"]) == ("text_corrected", "operator")
    assert shop.tables_with("Zelda") == set()
    assert shop.tables_with("Hilda") == {"order_lines"}
    assert "Hilda" not in str(shop.acts)
    assert correct(shop, order, texts(Hilda=1)) == corrected
    assert "texts" not in correct(shop, order, [])["lines"][0]


def test_refused_text_changes_nothing_else(shop):
    order = order_rings(shop, a=1)

    def refused(new, item="ring"):
        return refusal(correct, shop, order, new, item, contact={"name": "Kim"})

    assert refused(texts(a=1, b=1)) == ("conflict", "too_many_texts")
    assert refused(texts(b=1), "vase") == ("not_found", "lines")
    twice = [{"item": "ring", "texts": []}] * 2
    assert refusal(shop.staff, "correct_order", order=order, lines=twice)[0] == (
        "bad_request"
    )
    shop.staff("ship_order", order=order)
    assert refused(texts(b=1)) == ("conflict", "shipped")
    shop.staff("cancel_order", order=order, returned=True)
    assert refused(texts(b=1))[0] == "conflict"
    assert "contact" not in shop.staff("get_order", order=order)


def test_correction_keeps_the_limit_of_an_order(shop):
    order = order_rings(shop, a=12)
    long = texts(**{letter * 500: 1 for letter in "一二三四五六七八九十百千"})

    assert refusal(correct, shop, order, long)[0] == "too_large"


@pytest.mark.parametrize("price", [1000, 1500])
def test_exchange_takes_new_texts(shop, price):
    shop.put("band", text_field={"label": "Name", "required": True})
    shop.change("band", price=price)
    order = order_rings(shop, Typo=1)
    shop.staff("ship_order", order=order)

    def quote(new):
        lines = [{"item": "band", "quantity": 1, "texts": new}]
        return shop.staff("quote_exchange", order=order, returned=[RING], lines=lines)

    blank, typed = quote([]), quote(texts(Right=1))

    assert blank["missing_texts"] == ["band"]
    assert "texts" not in blank["arguments"]["lines"][0]
    assert "missing_texts" not in typed
    assert refusal(quote, texts(a=2))[0] == "bad_request"
    exchange = shop.staff("create_order", **typed["arguments"])
    assert exchange["lines"][0]["texts"] == texts(Right=1)


def test_exchange_reports_a_text_that_it_cannot_carry(shop):
    order = order_rings(shop, a=1, b=1)
    shop.staff("ship_order", order=order)

    quote = shop.staff("quote_exchange", order=order, returned=[RING], lines=[RING])

    assert quote["missing_texts"] == ["ring"]


@pytest.mark.parametrize(
    ("ordered", "left"), [({"a": 2}, {"a": 1}), ({"a": 1, "b": 1}, {"a": 1, "b": 1})]
)
def test_copy_does_not_guess_which_text_was_refunded(shop, ordered, left):
    order = order_rings(shop, **ordered)
    shop.staff("refund_order", order=order, lines=[RING])

    [line] = shop.staff("get_order_copy", order=order)["unrefunded_lines"]

    assert (line["quantity"], line["texts"]) == (1, texts(**left))
