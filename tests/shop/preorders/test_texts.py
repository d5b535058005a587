"""A personal text reaches its order unchanged, and is stored nowhere else."""

import json
from collections import Counter
from random import Random

import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.carts.calls import ADD_TO_CART
from cartnet.shop.carts.texts import decode_texts
from tests import cases
from tests.shop.preorders.workshop import FIELD, refusal, texts


def test_any_script_is_kept(shop):
    typed = [" e\u0301\n\u00e9 ", "👩\u200d👧", "𠮷" * 10, "שלום\u200f", '<b>"\\:']
    for text in typed:
        shop.add(text)
    [line] = shop.ask("checkout", shop.ann)["lines"]
    assert [each["text"] for each in line["texts"]] == typed


def test_refusals(shop):
    assert refusal(shop.add, "") == ("bad_request", "text_required")
    assert refusal(shop.add, "x" * 11) == ("bad_request", "text_too_long")
    assert refusal(shop.add, "x", item="A") == ("bad_request", "text_not_offered")
    assert refusal(shop.add, "x", item="none")[0] == "not_found"
    for text in " \n", "\u3000", "a\t", "x" * 501:
        assert refusal(shop.add, text) == ("bad_request", "text")
    surrogate = rb'{"item":"ring","quantity":1,"text":"\ud800"}'
    assert refusal(ADD_TO_CART.decode, surrogate, trusted=False)[0] == "bad_request"
    lines = [{"item": "ring", "quantity": 1, "texts": texts(a=2)}]
    assert refusal(shop.ask, "merge_cart", shop.ann, items=lines)[0] == "bad_request"
    assert refusal(shop.staff, "create_order", lines=lines)[0] == "bad_request"
    twice = [lines[0] | {"quantity": 2}] * 2
    assert refusal(shop.ask, "merge_cart", shop.ann, items=twice)[0] == "bad_request"


@pytest.mark.parametrize("text", ["\u2060", "\u3164 \ufe0f", "\u2800\n\U000e0020"])
def test_invisible_text_counts_as_missing(shop, text):
    assert refusal(shop.add, text) == ("bad_request", "text_required")
    line = {"item": "ring", "texts": texts(**{text: 1})}
    shop.ask("merge_cart", shop.ann, items=[line | {"quantity": 1}])
    assert refusal(shop.ask, "checkout", shop.ann)[1] == "text_required"
    shop.ask("set_cart_texts", shop.ann, **line)
    assert refusal(shop.ask, "checkout", shop.ann)[1] == "text_required"
    shop.change("ring", text_field=FIELD | {"required": False})
    assert "texts" not in shop.add(text)["items"][0]
    # Earlier releases stored such texts.
    assert decode_texts(json.dumps(line["texts"]))[0].text == text


def test_refusals_of_set_cart_texts(shop):
    def refused(**args):
        return refusal(shop.ask, "set_cart_texts", shop.ann, item="ring", **args)

    assert refused(texts=[])[0] == "not_found"
    shop.add("a")
    assert refused(texts=texts(a=2)) == ("conflict", "texts")
    assert refused(texts=[], cart_version=0) == ("conflict", "cart_changed")


def test_retry_keeps_its_result(shop):
    cart = shop.add("Zelda", key="k")
    shop.change("ring", text_field=FIELD | {"max_length": 1})
    assert shop.add("Zelda", key="k") == cart
    assert refusal(shop.add, "Z", key="k")[0] == "conflict"


def test_checkout_checks_again(shop):
    shop.add("Zelda")
    shop.ask("set_quantity", shop.ann, item="ring", quantity=2)
    for change, reason in [
        ({}, "text_required"),
        ({"max_length": 4}, "text_too_long"),
        ({"label": ""}, "text_not_offered"),
    ]:
        shop.change("ring", text_field=FIELD | change)
        assert refusal(shop.ask, "checkout", shop.ann) == ("bad_request", reason)
    shop.ask("set_cart_texts", shop.ann, item="ring", texts=texts(Zelda=1))
    shop.ask("set_cart_texts", shop.ann, item="ring", texts=[])
    shop.ask("checkout", shop.ann)


def test_limit_covers_the_whole_cart(shop):
    long = texts(**{letter * 500: 1 for letter in "一二三四五六"})
    lines = [{"item": item, "quantity": 6, "texts": long} for item in ("ring", "A")]
    assert refusal(shop.ask, "merge_cart", shop.ann, items=lines)[0] == "too_large"
    assert refusal(shop.staff, "create_order", lines=lines)[0] == "too_large"
    assert shop.ask("merge_cart", shop.ann, items=lines[:1])["version"] == 1


def test_text_cannot_change_under_a_pending_checkout(shop):
    shop.add("Old")
    inventory = shop.groups["it"]
    inventory.holds = True
    shop.begin("checkout", shop.ann)
    changing = shop.begin("set_cart_texts", shop.ann, item="ring", texts=texts(New=1))
    inventory.holds = False
    inventory.commit()
    assert refusal(shop.wait, changing)[0] == "not_found"
    [order] = shop.ask("list_orders", shop.ann)["orders"]
    assert order["lines"][0]["texts"] == texts(Old=1)


def test_change_order_keeps_the_texts_of_both(shop):
    shop.take_transfers()
    shop.add("Ann", 2)
    order = shop.ask("checkout", shop.ann)["id"]
    shop.add("Ann")
    shop.add("Bob")
    shop.ask("cancel_order", shop.ann, order=order, to_cart=True)
    [line] = shop.ask("get_cart", shop.ann)["items"]
    assert (line["quantity"], line["texts"]) == (3, texts(Bob=1, Ann=2))


@pytest.mark.parametrize(
    ("ordered", "returned", "carried"),
    [
        (texts(a=2), 1, texts(a=1)),
        (texts(a=1, b=1), 2, texts(a=1, b=1)),
        (texts(a=1, b=1), 1, None),
        (texts(much_too_long=2), 1, None),
    ],
)
def test_exchange_carries_only_certain_texts(shop, ordered, returned, carried):
    line = {"item": "ring", "quantity": 2, "texts": ordered}
    order = shop.staff("create_order", lines=[line])["id"]
    shop.staff("ship_order", order=order)
    units = [{"item": "ring", "quantity": returned}]
    draft = shop.staff("quote_exchange", order=order, returned=units, lines=units)
    exchange = shop.staff("create_order", **draft["arguments"])
    assert exchange["lines"][0].get("texts") == carried


def test_text_is_personal_data(shop):
    shop.take_transfers()
    guest, line = shop.ask("create_guest")["session"], {"item": "ring", "quantity": 1}
    shop.ask("add_to_cart", guest, text="Zelda", **line)
    shop.ask("set_cart_texts", guest, item="ring", texts=texts(Zelda=1))
    shop.ask("merge_cart", guest, items=[line | {"texts": texts(Zelda=1)}])
    with pytest.raises(ApiError) as changed:
        shop.ask("checkout", guest, version=1)
    assert "Zelda" in str(changed.value.details["cart"])
    contact = {"email": "z@example.org"}
    order = shop.ask("checkout", guest, contact=contact)["id"]
    bank = shop.staff("create_token", name="bank", rights=["payments"])["token"]
    paid = shop.ask("confirm_payment", bank, order=order, amount=2000, reference="r")
    draft = shop.staff("get_order_copy", order=order)["arguments"]
    copy = shop.staff("create_order", **draft)

    assert copy["lines"][0]["texts"] == texts(Zelda=2)
    assert "Zelda" not in str([paid, shop.acts, shop.groups["it"].entries])
    assert "Zelda" in str(shop.staff("export_guest", **contact))
    assert shop.tables_with("Zelda") == {"order_lines"}
    shop.staff("ship_order", order=order)
    shop.staff("cancel_order", order=copy["id"])
    shop.staff("erase_guest", **contact)
    assert shop.tables_with("Zelda") == set()


@pytest.mark.parametrize("seed", range(cases(10)))
def test_line_follows_a_list_of_units(shop, seed):
    """The model has one entry for each unit, which is empty if it has no text."""
    shop.change("ring", text_field=FIELD | {"required": False})
    random, units = Random(seed), []
    for _ in range(100):
        new = random.choices(["", "a", "b", "c"], k=random.randint(1, 3))
        given = [{"text": text, "quantity": 1} for text in new if text]
        step = random.randrange(4)
        if step == 0:
            cart = shop.add(new[0], len(new))
            units += new[:1] * len(new)
        elif step == 1:
            line = {"item": "ring", "quantity": len(new), "texts": given}
            cart = shop.ask("merge_cart", shop.ann, items=[line])
            units += new
        elif step == 2 and len(units) >= len(new):
            cart = shop.ask("set_cart_texts", shop.ann, item="ring", texts=given)
            units = new + [""] * (len(units) - len(new))
        else:
            quantity = random.randint(0, len(units) + 1)
            cart = shop.ask("set_quantity", shop.ann, item="ring", quantity=quantity)
            units = [*units, ""][:quantity]
        named = Counter(filter(None, reversed(units)))
        named = Counter(dict(reversed(named.items())))
        units = [*named.elements(), *[""] * units.count("")]
        lines = [(ln["quantity"], ln.get("texts", [])) for ln in cart["items"]]
        assert lines == ([(len(units), texts(**named))] if units else [])
