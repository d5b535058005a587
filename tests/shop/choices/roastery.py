"""A shop that grinds its coffee to order, and its tests for both engines."""

from itertools import count

import pytest

from tests.shop.books.bookshop import ADDRESS
from tests.shop.consent.consent_shop import ConsentShop
from tests.shop.preorders.workshop import refusal, texts
from tests.shop.swaps.shop import units

GRINDS = ["Whole", "Filter", "Fine"]
GRIND = {"label": "Grind", "max_length": 1, "required": True, "choices": GRINDS}
EMAIL = "ada@example.com"


def chosen(order):
    """Return the label and the texts of each line, by item."""
    return {
        line["item"]: (line.get("choice_label"), line.get("texts"))
        for line in order["lines"]
    }


class Roastery(ConsentShop):
    """Sells two coffees with lists of grinds, and an engraved tin, at one price."""

    def __init__(self):
        super().__init__()
        self._keys = count()
        fields = {
            "kenya": GRIND,
            "peru": {"label": "Ground for", "choices": ["Filter", "Espresso"]},
            "tin": {"label": "Engraving"},
        }
        for item, field in fields.items():
            details = {"name": item.title(), "price": 1990, "stock": 50}
            self.write("put_item", item=item, text_field=field, **details)
        self.run(1)

    def write(self, call, **args):
        return self.staff(call, key=f"k{next(self._keys)}", **args)

    def set_field(self, item="kenya", **field):
        self.write("change_item", item=item, text_field=field)
        self.run(1)
        return self.staff("get_item", item=item).get("text_field")

    def add(self, text, item="kenya", session=None):
        line = {"item": item, "quantity": 1, "text": text}
        return self.ask("add_to_cart", session or self.ada, **line)

    def check_out(self, session=None, **args):
        args |= {"address": ADDRESS, "contact": {"email": EMAIL}}
        return self.ask("checkout", session or self.ada, **args)

    def choose(self, *values, item="kenya"):
        """Order one unit with each value, and return the unpaid order."""
        for value in values:
            self.add(value, item)
        return self.check_out()

    def swap(self, order, item, to, **more):
        swaps = [units(item, 1, to, **more)]
        return self.write("swap_items", order=order["id"], swaps=swaps)


@pytest.mark.usefixtures("true_wall_clock")
class Choices:
    """A subclass provides the fixture ``shop``, which is a :class:`Roastery`."""

    def test_choices_share_their_stock_and_keep_their_label(self, shop):
        order = shop.choose("Fine", "Whole", "Fine")
        shop.set_field(label="Mill", choices=[])

        kept = shop.staff("get_order", order=order["id"])

        assert chosen(kept) == {"kenya": ("Grind", texts(Whole=1, Fine=2))}
        assert shop.stock("kenya") == 47

    def test_a_write_that_omits_the_list_keeps_it(self, shop):
        assert shop.set_field(label="Mill")["choices"] == GRINDS
        assert "choices" not in shop.set_field(label="Mill", choices=[])
        shop.set_field(**GRIND)
        assert shop.set_field(label="") is None
        assert "choices" not in shop.set_field(label="Mill")

    def test_a_cart_refuses_other_values(self, shop):
        for text in ("fine", "Fine ", "Fine;Whole", "x" * 500):
            assert refusal(shop.add, text) == ("bad_request", "text_not_listed")
        assert refusal(shop.add, "") == ("bad_request", "text_required")
        shop.add("", "peru")

    def test_a_value_that_is_removed_meanwhile_is_refused(self, shop):
        shop.add("Whole")
        shop.add("Fine")
        shop.set_field(**GRIND | {"choices": ["Whole"]})

        assert refusal(shop.check_out) == ("bad_request", "text_not_listed")
        assert shop.stock("kenya") == 50
        shop.ask("set_cart_texts", shop.ada, item="kenya", texts=texts(Whole=2))
        assert chosen(shop.check_out()) == {"kenya": ("Grind", texts(Whole=2))}

    def test_a_full_list_hides_no_further_text(self, shop):
        values = [f"Grind {number}" for number in range(30)]
        shop.set_field(**GRIND | {"choices": values})
        given = texts(**dict.fromkeys([*values, "Typed", "More"], 1))
        line = {"item": "kenya", "quantity": 32, "texts": given}
        shop.ask("merge_cart", shop.ada, items=[line])

        assert refusal(shop.check_out) == ("bad_request", "text_not_listed")

    def test_staff_may_enter_anything_but_only_a_listed_value_gets_the_label(
        self, shop
    ):
        lines = [
            {"item": "kenya", "quantity": 1, "texts": texts(Turkish=1)},
            {"item": "peru", "quantity": 1, "texts": texts(Filter=1)},
        ]

        order = shop.write("create_order", lines=lines, address=ADDRESS)

        assert chosen(order) == {
            "kenya": (None, texts(Turkish=1)),
            "peru": ("Ground for", texts(Filter=1)),
        }

    def test_a_copy_does_not_turn_a_typed_text_into_a_choice(self, shop):
        shop.add("Fine")
        order = shop.choose("Typed", item="tin")
        shop.set_field("tin", label="Colour", choices=["Red"])

        draft = shop.staff("get_order_copy", order=order["id"])["arguments"]

        assert chosen(shop.write("create_order", **draft)) == {
            "kenya": ("Grind", texts(Fine=1)),
            "tin": (None, texts(Typed=1)),
        }

    @pytest.mark.parametrize(
        ("item", "value", "to", "expected"),
        [
            ("kenya", "Filter", "peru", ("Ground for", texts(Filter=1))),
            ("kenya", "Fine", "peru", ("Ground for", None)),
            ("kenya", "Fine", "tin", (None, None)),
            ("tin", "Fine", "kenya", ("Grind", texts(Fine=1))),
            ("tin", "Typed", "kenya", ("Grind", None)),
        ],
    )
    def test_a_choice_carries_over_only_if_the_new_item_lists_it(
        self, shop, item, value, to, expected
    ):
        assert chosen(shop.swap(shop.choose(value, item=item), item, to)) == {
            to: expected
        }

        shipped = shop.ship(shop.pay(shop.choose(value, item=item)))
        returned, lines = [{"item": item, "quantity": 1}], [{"item": to, "quantity": 1}]
        args = {"order": shipped["id"], "returned": returned, "lines": lines}
        draft = shop.staff("quote_exchange", **args)["arguments"]
        assert chosen(shop.write("create_order", **draft)) == {to: expected}

    def test_a_swap_labels_no_unlisted_text(self, shop):
        shop.add("Typed", "tin")
        shop.add("Filter", "peru")
        order = shop.choose("Fine")

        merged = shop.swap(order, "peru", "kenya")
        assert chosen(merged)["kenya"] == ("Grind", texts(Fine=1, Filter=1))
        merged = shop.swap(order, "tin", "kenya", texts=texts(Typed=1))
        assert chosen(merged) == {"kenya": (None, texts(Fine=1, Filter=1, Typed=1))}

    def test_a_corrected_choice_keeps_its_label(self, shop):
        lines = [{"item": "kenya", "texts": texts(Turkish=1)}]

        order = shop.write(
            "correct_order", order=shop.choose("Fine")["id"], lines=lines
        )

        assert chosen(order) == {"kenya": ("Grind", texts(Turkish=1))}

    def test_invoices_omit_a_choice_and_refunds_ignore_it(self, shop):
        order = shop.ship(shop.pay(shop.choose("Fine", "Whole")))

        shop.refund(order, lines=[{"item": "kenya", "quantity": 1}], restock=True)

        documents = shop.documents(order)
        assert len(documents) == 2
        assert not any(word in str(documents) for word in ("Grind", "Fine", "Whole"))
        assert shop.stock("kenya") == 49

    def test_erasure_removes_a_choice(self, shop):
        guest = shop.ask("create_guest")["session"]
        shop.add("Fine", session=guest)
        order = shop.ship(shop.pay(shop.check_out(guest)))

        shop.write("erase_guest", email=EMAIL)

        erased = shop.staff("get_order", order=order["id"])
        assert chosen(erased) == {"kenya": ("Grind", None)}
