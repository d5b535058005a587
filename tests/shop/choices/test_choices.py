"""A customer can order only an item's listed choices, and the order keeps them."""

import msgspec
import pytest

from cartnet.base.errors import ApiError
from cartnet.replication.rpc.requests import Request
from cartnet.shop.catalogue.tables import ItemRow
from cartnet.shop.checkout import text_checks
from cartnet.shop.orders.swap_history.tables import OrderSwapRow
from tests.shop.books.bookshop import ADDRESS
from tests.shop.choices.roastery import EMAIL, GRIND, Choices, Roastery, chosen
from tests.shop.preorders.workshop import refusal, texts

pytestmark = pytest.mark.standard


@pytest.fixture
def shop():
    shop = Roastery()
    yield shop
    shop.stop()


class TestChoices(Choices):
    pass


def begin(shop, call, session, **args):
    """Send a call, and return its Deferred."""
    request = Request(1, call, msgspec.Raw(msgspec.json.encode(args)), session)
    result = shop.router.call(request, shop.caller)
    shop.run(0.2)
    return result


def check_out_behind_an_edit(shop, choices):
    """Check out while an edit of the list is in the log, but not yet applied."""
    inventory, field = shop.groups["it"], GRIND | {"choices": choices}
    inventory.holds = True
    begin(shop, "change_item", shop.operator, item="kenya", text_field=field)
    checkout = begin(
        shop, "checkout", shop.ada, address=ADDRESS, contact={"email": EMAIL}
    )
    assert len(inventory.waiting) == 2
    inventory.holds = False
    inventory.commit()
    return shop.wait(checkout)


def test_a_value_that_is_removed_after_the_lookup_is_refused(shop):
    shop.add("Fine")

    refused = refusal(check_out_behind_an_edit, shop, ["Whole"])

    assert refused == ("bad_request", "text_not_listed")
    assert shop.stock("kenya") == 50


def test_a_value_that_is_added_after_the_lookup_is_accepted(shop):
    line = {"item": "kenya", "quantity": 1, "texts": texts(Turkish=1)}
    shop.ask("merge_cart", shop.ada, items=[line])

    check_out_behind_an_edit(shop, ["Turkish"])

    [order] = shop.ask("list_orders", shop.ada)["orders"]
    assert chosen(order) == {"kenya": ("Grind", texts(Turkish=1))}


def test_a_new_leader_gets_the_label_that_the_order_was_sold_with(shop):
    shop.add("Fine")
    inventory, shard = shop.groups["it"], shop.groups["s1"]
    inventory.holds = True
    checkout = begin(
        shop, "checkout", shop.ada, address=ADDRESS, contact={"email": EMAIL}
    )
    checkout.addErrback(lambda failure: failure.trap(ApiError))
    shard.holds, inventory.holds = True, False
    inventory.commit()
    shop.run(0.2)
    shard.elect(None)
    shard.lose()
    shop.set_field(label="Mill", choices=["Whole"])
    shard.holds = False
    shard.elect("s1r0")
    shop.run(3)

    [order] = shop.ask("list_orders", shop.ada)["orders"]
    assert str(inventory.entries).count("is_listed") == 2
    assert chosen(order) == {"kenya": ("Grind", texts(Fine=1))}


def test_each_order_of_a_batch_is_checked_with_its_own_texts(shop):
    carts = {"cat": "Fine", "dan": None, "eve": "Typed", "fay": "Whole"}
    sessions = [shop.log_in("s1", name) for name in carts]
    for session, text in zip(sessions, carts.values(), strict=True):
        line = (
            {"item": "kenya", "texts": texts(**{text: 1})} if text else {"item": "mug"}
        )
        shop.ask("merge_cart", session, items=[line | {"quantity": 1}])
    shop.choose("Fine")  # The shard now skips its check that the inventory responds.
    shard, args = shop.groups["s1"], {"address": ADDRESS, "contact": {"email": EMAIL}}
    shard.holds = True
    checkouts = [begin(shop, "checkout", each, **args) for each in sessions]
    shard.holds = False
    shard.commit()

    assert refusal(shop.wait, checkouts.pop(2)) == ("bad_request", "text_not_listed")
    for each in checkouts:
        shop.wait(each)
    assert "take_batch" in str(shop.groups["it"].entries)
    assert shop.stock("kenya") == 47


def test_neither_a_typed_text_nor_its_hash_reaches_the_inventorys_log(shop):
    shop.add("Zelda", "tin")
    shop.choose("Fine")
    line = {"item": "kenya", "quantity": 1, "texts": texts(Zelda=1)}
    shop.write("create_order", lines=[line], address=ADDRESS)
    shop.ask("merge_cart", shop.ada, items=[line])
    assert refusal(shop.check_out) == ("bad_request", "text_not_listed")

    log = str(shop.groups["it"].entries)
    assert log.count("is_listed") == 3
    assert "Zelda" not in log
    assert text_checks._hash("Zelda") not in log


def test_a_purchase_without_texts_looks_nothing_up(shop, monkeypatch):
    monkeypatch.delattr(text_checks, "look_up")
    monkeypatch.delattr(text_checks, "hash_line")

    assert "choice_label" not in str([shop.buy(), shop.groups["s1"].entries])


def test_an_empty_list_of_choices_is_not_stored(shop):
    shop.set_field("tin", label="Name", choices=[])
    shop.swap(shop.choose("Zelda", item="tin"), "tin", "mug")

    tin = shop.groups["it"].query(lambda tables: tables.get(ItemRow, "tin"))
    [swap] = shop.groups["s1"].query(lambda tables: tables.select(OrderSwapRow, "TRUE"))
    assert "choice" not in tin.text_field + swap.earlier_lines


@pytest.mark.parametrize(
    "choices",
    [
        ["a", "a"],
        ["a;b"],
        [" a"],
        [""],
        ["\u2060"],
        ["a\nb"],
        ["x" * 101],
        [letter * 100 for letter in "äöüß"],
        [str(number) for number in range(31)],
    ],
)
@pytest.mark.parametrize("label", ["Grind", ""])
def test_a_list_that_nobody_could_order_from_is_refused(shop, choices, label):
    field = {"label": label, "choices": choices}
    assert refusal(shop.set_field, **field)[0] == "bad_request"
    changes = [{"ids": ["kenya"], "text_field": field}]
    assert refusal(shop.write, "change_items", items=changes)[0] == "bad_request"
