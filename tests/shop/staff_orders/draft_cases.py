"""Tests of ``draft_order`` that run on both engines."""

import pytest

from cartnet.base.errors import ApiError
from tests.shop.books.bookshop import ADDRESS
from tests.shop.staff_orders.entries import (
    CASH_SALE,
    MUG,
    PHONE_ORDER,
    cancel,
    enter,
    link,
    token,
)

EMAIL = "ada@example.com"
OFFICE = ADDRESS | {"company": "Engines Ltd", "line1": "Ring 7"}
BOOK = {"item": "book", "quantity": 1}


def mugs(quantity, **more):
    return {"item": "mug", "quantity": quantity, **more}


GRACE = {"username": "grace", "password": "a ship in port is safe"}


def draft(shop, **args):
    return shop.staff("draft_order", **args)


def discount_of(shop, original, *lines):
    """Enter the draft of a copy with other lines, and return its discount."""
    arguments = draft(shop, copy=original["id"], lines=lines)["arguments"]
    return enter(shop, arguments).get("discount", 0)


def add(shop, first):
    return enter(shop, draft(shop, add_to=first["id"], lines=[BOOK])["arguments"])


def register(shop, email):
    """Create the account ``grace``, and return its session."""
    shop.ask("create_account", **GRACE, email=email)
    return shop.ask("login", **GRACE)["session"]


def shipping_price(shop, original, **chosen):
    arguments = draft(shop, copy=original["id"], **chosen)["arguments"]
    return arguments.get("shipping_price")


class Drafts:
    """Subclasses provide the fixture ``shop``, which is a ``Bookshop``."""

    def test_a_voucher_is_not_multiplied(self, shop):
        shop.staff("put_discount", code="TEN", amount=1000)
        original = shop.buy(units={"mug": 1}, discount_code="TEN")

        assert draft(shop, copy=original["id"])["discount_from"] == "TEN"
        assert discount_of(shop, original, mugs(6)) == 1000
        assert discount_of(shop, original, mugs(1, price=300), BOOK) == 300
        assert discount_of(shop, original, BOOK) == 0

    def test_a_voucher_moves_to_the_remaining_items(self, shop):
        shop.staff("put_discount", code="TEN", amount=1000)
        original = shop.buy(discount_code="TEN")

        assert discount_of(shop, original, mugs(1)) == 1000
        assert discount_of(shop, original, BOOK) == 849

    def test_a_percentage_follows_the_units_of_its_own_items(self, shop):
        shop.staff("put_discount", code="MUGS", percent="10", items=["mug"])
        original = shop.buy(discount_code="MUGS")

        assert discount_of(shop, original, mugs(6), BOOK) == 1194

    @pytest.mark.parametrize("change", ["remove_discount", "put_discount"])
    def test_a_code_that_no_longer_explains_the_discount_is_fixed(self, shop, change):
        shop.staff("put_discount", code="MUGS", percent="10")
        original = shop.buy(units={"mug": 1}, discount_code="MUGS")
        terms = {"percent": "50"} if change == "put_discount" else {}
        shop.staff(change, code="MUGS", **terms)

        assert discount_of(shop, original, mugs(6)) == 199

    def test_a_percentage_survives_any_number_of_copies(self, shop):
        shop.staff("put_discount", code="ALL", percent="10")
        order = shop.buy(units={"mug": 1}, discount_code="ALL")
        for _ in range(3):
            order = enter(shop, draft(shop, copy=order["id"])["arguments"])

        assert discount_of(shop, order, mugs(6)) == 1194
        assert discount_of(shop, order, mugs(6), BOOK) == 1194

    def test_a_percentage_survives_a_copy_that_has_it_on_some_lines(self, shop):
        shop.staff("put_discount", code="ALL", percent="10")
        order = shop.buy(units={"mug": 6}, discount_code="ALL")
        order = enter(
            shop, shop.staff("get_order_copy", order=order["id"])["arguments"]
        )
        larger = draft(shop, copy=order["id"], lines=[mugs(6), BOOK])["arguments"]

        assert discount_of(shop, enter(shop, larger), mugs(1), BOOK) == 199

    def test_a_lines_own_discount_stays_on_its_line(self, shop):
        lines = [mugs(1, discount=1990), BOOK | {"quantity": 2, "discount": 100}]
        original = enter(shop, PHONE_ORDER, lines=lines)

        assert discount_of(shop, original, BOOK | {"quantity": 2}) == 100

    def test_only_the_originals_items_keep_their_prices(self, shop):
        original = shop.buy(units={"mug": 1})
        shop.staff("change_items", items=[{"ids": ["mug", "book"], "price": 5000}])
        chosen = {"copy": original["id"], "lines": [mugs(2), BOOK]}

        assert draft(shop, **chosen)["arguments"]["lines"] == [
            mugs(2, price=1990),
            BOOK,
        ]
        at_todays = draft(shop, **chosen, todays_prices=True)["arguments"]
        assert at_todays["lines"] == [mugs(2), BOOK]

    def test_the_shipping_price_stays_only_for_the_same_parcel(self, shop):
        original = enter(shop, PHONE_ORDER, shipping_price=100)

        assert shipping_price(shop, original) == 100
        same = {"lines": [MUG], "shipping_method": "parcel", "address": OFFICE}
        assert shipping_price(shop, original, **same, handed_over=False) == 100
        for change in (
            {"lines": [mugs(2)]},
            {"shipping_method": "pickup"},
            {"address": {"country": "FR"}},
            {"handed_over": True},
        ):
            assert shipping_price(shop, original, **change) is None, change

    def test_an_addition_ships_free_with_the_first_order(self, shop):
        first = shop.buy()
        addition = add(shop, first)
        assert addition["shipping"] == 0

        second = draft(shop, add_to=addition["id"], lines=[MUG])

        assert second["ships_with"] == first["number"]
        assert second["arguments"]["ships_with"] == first["id"]

    def test_a_changed_addition_still_ships_free(self, shop):
        first = shop.buy()
        addition = cancel(shop, add(shop, first))
        cancel(shop, first)
        successor = enter(shop, draft(shop, copy=first["id"])["arguments"])

        drafted = draft(shop, copy=addition["id"], lines=[mugs(3)])
        replacement = shop.staff(
            "get_order", order=enter(shop, drafted["arguments"])["id"]
        )

        assert (
            drafted["ships_with"] == replacement["addition_to"] == successor["number"]
        )
        assert replacement["shipping"] == 0

    def test_any_other_copy_of_an_addition_pays_for_its_parcel(self, shop):
        first = shop.pay(shop.buy())
        addition = add(shop, first)
        assert shipping_price(shop, addition) is None
        copy = shop.staff("get_order_copy", order=addition["id"])["arguments"]
        assert enter(shop, copy)["shipping"] == 490

        cancel(shop, addition)
        assert shipping_price(shop, addition, plain=True) is None
        shop.staff("mark_order", order=first["id"], delivery="shipped")
        assert shipping_price(shop, addition) is None

    def test_a_paid_addition_is_replaced_at_its_own_total(self, shop):
        first = shop.pay(shop.buy())
        addition = cancel(shop, shop.pay(add(shop, first)))
        shop.staff("mark_order", order=first["id"], delivery="shipped")

        replacement = enter(shop, draft(shop, copy=addition["id"])["arguments"])

        assert replacement["payment"]["amount"] == addition["total"]

    def test_addresses_come_together_from_the_latest_trusted_order(self, shop):
        shop.pay(shop.buy())
        shop.run(2)
        billed = {"billing_address": OFFICE, "vat_id": "DE123456789"}
        shop.pay(shop.buy(**billed))
        shop.run(2)
        shop.buy(shop.bob, address=ADDRESS | {"name": "Eve", "line1": "Trap 1"})

        drafted = draft(shop, email=EMAIL)

        latest = {"address": ADDRESS, **billed}
        assert drafted["addresses"] == [latest, {"address": ADDRESS}]
        contact = {"name": ADDRESS["name"], "email": EMAIL}
        assert drafted["arguments"] == {"contact": contact, **latest, "lines": []}

    @pytest.mark.parametrize(
        "way", [{"handed_over": True}, {"shipping_method": "pickup"}]
    )
    def test_an_address_without_a_parcel_stays_on_the_invoice(self, shop, way):
        arguments = draft(shop, address=OFFICE, **way)["arguments"]
        assert arguments["billing_address"] == OFFICE

        incomplete = draft(shop, address={"country": "DE"}, **way)
        assert "billing_address" not in incomplete["arguments"]
        shipped = draft(shop, address=OFFICE, shipping_method="parcel")
        assert "billing_address" not in shipped["arguments"]
        billed = shop.buy(billing_address=OFFICE)
        copy = draft(shop, copy=billed["id"], address=ADDRESS, **way)
        assert copy["arguments"]["billing_address"] == OFFICE

    def test_a_billing_address_alone_serves_the_next_parcel(self, shop):
        enter(shop, CASH_SALE, contact={"email": EMAIL}, billing_address=OFFICE)

        assert draft(shop, email=EMAIL)["addresses"] == [{"address": OFFICE}]

    def test_a_counter_sale_does_not_redirect_her_parcels(self, shop):
        shop.pay(shop.buy(billing_address=OFFICE))
        shop.run(2)
        enter(shop, CASH_SALE, contact={"email": EMAIL}, billing_address=OFFICE)

        arguments = draft(shop, email=EMAIL)["arguments"]

        assert (arguments["address"], arguments["billing_address"]) == (ADDRESS, OFFICE)

    def test_a_handover_needs_the_right_to_take_payments(self, shop):
        clerk = token(shop, "phone", "orders")

        with pytest.raises(ApiError, match="payments"):
            shop.ask("draft_order", clerk, lines=[MUG], handed_over=True)

    def test_an_account_is_chosen_only_if_it_is_surely_hers(self, shop):
        def find_account():
            drafted = draft(shop, email=EMAIL.upper())
            return drafted.get("account"), drafted["arguments"].get("user")

        assert find_account() == (None, None)
        grace = register(shop, "other@example.com")
        shop.buy(grace)
        assert find_account() == ("grace", None)
        shop.staff("change_account", user="grace", email=EMAIL)
        assert find_account() == ("grace", "grace")
        guests = [shop.ask("create_guest")["session"] for _ in range(4)]
        for order in map(shop.buy, guests):  # Some of them are on the other shard.
            shop.ask("keep_order", grace, **link(shop, order))
        assert find_account() == ("grace", None)
        for guest in guests:
            shop.ask("login", guest, **GRACE)
        assert find_account() == ("grace", "grace")

    def test_an_account_gets_only_its_own_details(self, shop):
        shop.pay(shop.buy())
        register(shop, EMAIL)

        assert draft(shop, user="grace")["arguments"] == {
            "contact": {"email": EMAIL},
            "user": "grace",
            "lines": [],
        }

    def test_rights_and_audit(self, shop):
        shop.staff("put_discount", code="TEN", amount=1000)
        original = shop.buy(discount_code="TEN")
        clerk = token(shop, "clerk", "orders")

        arguments = shop.ask("draft_order", clerk, copy=original["id"])["arguments"]
        assert enter(shop, arguments, clerk)["discount_code"] == "TEN"
        added = shop.ask("draft_order", clerk, add_to=original["id"], lines=[MUG])
        assert enter(shop, added["arguments"], clerk)["shipping"] == 490
        for customer in ({"email": EMAIL}, {"user": "ada"}):
            with pytest.raises(ApiError, match="needs the right `customers`"):
                shop.ask("draft_order", clerk, **customer)
        draft(shop, email=EMAIL)

        audited = [act.outcome for act in shop.acts if act.what == "draft_order"]
        assert audited == ["forbidden", "forbidden", "ok"]

    @pytest.mark.parametrize(
        ("args", "message"),
        [
            ({"copy": "a-1", "email": EMAIL}, "only one of"),
            ({"plain": True}, "apply only to copy"),
            ({"lines": [MUG, MUG]}, "must not repeat"),
            ({"lines": [{"item": "sofa", "quantity": 1}]}, 'no item "sofa"'),
        ],
    )
    def test_refusals(self, shop, args, message):
        with pytest.raises(ApiError, match=message):
            draft(shop, **args)
