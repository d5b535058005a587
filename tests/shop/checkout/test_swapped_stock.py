"""The inventory takes and returns the units of swaps and exchanges exactly once."""

from itertools import permutations

import pytest

from cartnet.shop.catalogue import rules as catalogue
from cartnet.shop.catalogue.commands import ChangeItem, PutItem, RemoveItem, SetStock
from cartnet.shop.catalogue.details import TextField
from cartnet.shop.checkout.commands import (
    Allocated,
    AllocateStock,
    OutOfStock,
    RequestedLine,
    Restock,
    Shortage,
)
from cartnet.shop.discounts import once
from cartnet.shop.discounts import rules as discounts
from cartnet.shop.discounts.commands import PutDiscount
from cartnet.shop.machines.results import NoResult
from cartnet.shop.pricing.results import Choice, ReturnedUnits
from cartnet.shop.sales.commands import PutSale
from cartnet.shop.swaps.commands import (
    RequestedSwap,
    Swapped,
    SwappedItem,
    SwapRefused,
    SwapStock,
)
from tests.shop.accounting import assert_conserved
from tests.shop.log_fixture import inventory

STOCK = 10
ORDER = 1
RECORD_MISSING = SwapRefused("stock_record_missing")


def to_lines(units):
    return tuple(RequestedLine(*line) for line in units.items())


class Shelves:
    """An inventory of the sizes M, L and XL, whose stock must always add up."""

    def __init__(self):
        self.log = inventory()
        for item in ("M", "L", "XL"):
            self.do(PutItem(None, None, item, f"Shirt {item}", 2000, STOCK))
        self.do(PutDiscount(None, None, "ONCE", "10", once_per_customer=True, salt="s"))

    def do(self, command):
        result = self.log.do(command)
        assert_conserved(self.log.replica.cursor)
        return result

    def change(self, item, **fields):
        price = fields.pop("price", None)
        self.do(ChangeItem(None, None, item, None, price, None, **fields))

    def take(self, index, choice=None, use=None, **units):
        lines = to_lines(units)
        return self.do(
            AllocateStock("s", index, lines, None, 0, choice=choice, code_use=use)
        )

    def take_with_code(self, index, **units):
        use = once.describe_use("s", "ada@example.org")
        return self.take(index, Choice(discount_code="ONCE"), use, **units)

    def swap(self, swap, *swaps, any_price=False):
        requested = tuple(RequestedSwap(*each) for each in swaps)
        return self.do(SwapStock("s", ORDER, swap, requested, any_price))

    def exchange(self, index, **returned):
        """Send one XL, and restock the returned units."""
        restock = ReturnedUnits(ORDER, tuple(returned.items()))
        return self.take(index, Choice(restock=restock), XL=1)

    def refund(self, refund, **units):
        return self.do(Restock("s", ORDER, refund, to_lines(units)))

    def cancel(self):
        return self.do(Restock("s", ORDER))

    def sold(self):
        items = self.log.read(catalogue.items).items
        sold = {each.id: STOCK - each.stock for each in items if each.id not in "ABC"}
        return {item: units for item, units in sold.items() if units}

    def uses(self):
        return self.log.read(lambda tables: discounts.find(tables, "ONCE")).used


@pytest.fixture
def shelves():
    """An inventory with one order of 3 x M, which has used the code ONCE."""
    shelves = Shelves()
    shelves.take_with_code(ORDER, M=3)
    return shelves


def test_swap_takes_the_new_units_and_returns_the_old_ones(shelves):
    decision = shelves.swap(2, ("M", 1, "L"), ("M", 1, "XL"), ("M", 1, "L"))

    assert decision.items == (
        SwappedItem("L", "Shirt L"),
        SwappedItem("XL", "Shirt XL"),
    )
    assert (shelves.sold(), shelves.uses()) == ({"L": 2, "XL": 1}, 1)


def test_decision_has_the_preorder_date_and_the_text_limit(shelves):
    field = TextField(label="Name", max_length=12)
    shelves.change("L", preorder_date="2031-05-01", text_field=field, hidden=True)

    decision = shelves.swap(2, ("M", 1, "L"))

    assert decision.items == (SwappedItem("L", "Shirt L", "2031-05-01", 12),)


def test_repeated_and_late_requests_change_nothing(shelves):
    first = shelves.swap(2, ("M", 1, "L"))
    assert shelves.swap(2, ("M", 1, "L")) == first
    assert shelves.sold() == {"M": 2, "L": 1}

    shelves.swap(3, ("L", 1, "XL"))
    shelves.cancel()

    assert shelves.swap(2, ("M", 1, "L")) == first
    assert shelves.sold() == {}


def test_late_checkout_request_gets_its_first_lines(shelves):
    shelves.swap(2, ("M", 3, "L"))

    assert [line.item for line in shelves.take_with_code(ORDER, M=3).lines] == ["M"]
    assert shelves.sold() == {"L": 3}


def test_refusal_stands_after_new_stock_arrives(shelves):
    shelves.do(SetStock("L", 1))
    swaps = ("M", 1, "L"), ("M", 1, "L")
    refusal = OutOfStock((Shortage("L", 2, 1),))
    assert shelves.swap(2, *swaps) == refusal

    shelves.do(SetStock("L", STOCK))
    shelves.do(AllocateStock("s", 100, to_lines({"A": 1}), None, finished=99))

    assert (shelves.swap(2, *swaps), shelves.sold()) == (refusal, {"M": 3})


def test_one_shortage_refuses_all_swaps(shelves):
    shelves.do(RemoveItem(None, None, "XL"))

    decision = shelves.swap(2, ("M", 1, "L"), ("M", 1, "XL"), ("M", 1, "unknown"))

    assert decision == OutOfStock((Shortage("XL", 1, 0), Shortage("unknown", 1, 0)))
    assert shelves.sold() == {"M": 3}


@pytest.mark.parametrize("is_swap_first", [False, True])
def test_last_unit_has_one_taker(shelves, is_swap_first):
    shelves.take(2, L=STOCK - 1)
    takers = [lambda: shelves.take(3, L=1), lambda: shelves.swap(4, ("M", 1, "L"))]

    winner, loser = [take() for take in (takers[::-1] if is_swap_first else takers)]

    assert isinstance(winner, Swapped if is_swap_first else Allocated)
    assert loser == OutOfStock((Shortage("L", 1, 0),))


@pytest.mark.parametrize(
    ("difference", "reason"),
    [
        ({"tax_class": "reduced"}, "tax_differs"),
        ({"tax": "7"}, "tax_differs"),
        ({"requires_shipping": False}, "shipping_differs"),
    ],
)
def test_any_price_allows_no_other_difference(shelves, difference, reason):
    shelves.change("L", **difference)

    decision = shelves.swap(2, ("M", 1, "L"), any_price=True)

    assert (decision, shelves.sold()) == (SwapRefused(reason, "M", "L"), {"M": 3})


def test_prices_are_compared_after_todays_sales(shelves):
    shelves.change("L", category="Summer")
    shelves.do(PutSale(None, None, "summer", "25", categories=("Summer",)))

    refusal = SwapRefused("price_differs", "M", "L", 2000, 1500)
    assert shelves.swap(2, ("M", 1, "L")) == refusal
    assert isinstance(shelves.swap(3, ("M", 1, "L"), any_price=True), Swapped)


def test_removed_item_can_be_swapped_for_another(shelves):
    shelves.do(RemoveItem(None, None, "M"))

    assert isinstance(shelves.swap(2, ("M", 3, "L")), Swapped)
    assert shelves.sold() == {"L": 3}


@pytest.mark.parametrize(
    "before",
    [
        lambda shelves: shelves.cancel(),
        lambda shelves: shelves.refund(5, M=1),
        lambda shelves: shelves.exchange(5, M=1),
        lambda shelves: shelves.swap(5, ("M", 2, "XL")),
        lambda shelves: shelves.swap(2, ("M", 1, "L")),
    ],
    ids=["cancelled", "refunded", "exchanged", "too few units", "id in use"],
)
def test_swap_from_an_outdated_shard_is_refused(shelves, before):
    before(shelves)
    sold = shelves.sold()

    assert (shelves.swap(2, ("M", 2, "L")), shelves.sold()) == (RECORD_MISSING, sold)


def test_swap_without_an_allocation_is_refused():
    assert Shelves().swap(2, ("M", 1, "L")) == RECORD_MISSING


def test_cancelling_restocks_the_new_item_and_returns_the_code_once(shelves):
    shelves.swap(2, ("M", 2, "L"))
    assert shelves.take_with_code(3, XL=1).reason == "code_already_used"

    shelves.cancel()
    assert (shelves.sold(), shelves.uses()) == ({}, 0)

    assert isinstance(shelves.take_with_code(4, XL=1), Allocated)
    shelves.cancel()
    assert (shelves.sold(), shelves.uses()) == ({"XL": 1}, 1)
    assert shelves.take_with_code(5, XL=1).reason == "code_already_used"


def test_refunds_restock_only_the_present_items(shelves):
    shelves.swap(2, ("M", 3, "L"))

    assert shelves.refund(3, M=1).code == "conflict"
    shelves.refund(4, L=2)
    assert (shelves.sold(), shelves.uses()) == ({"L": 1}, 1)
    shelves.refund(5, L=1)
    assert (shelves.sold(), shelves.uses()) == ({}, 0)


@pytest.mark.parametrize(
    "restocks",
    [[("cancel", 3)], [("refund", 1), ("refund", 2)]],
    ids=["cancellation", "refunds"],
)
def test_no_order_of_events_restocks_more_than_was_ordered(restocks):
    events = [("exchange", 1), ("exchange", 1), *restocks]
    for ordering in permutations(enumerate(events, 3)):
        shelves = Shelves()
        shelves.take_with_code(ORDER, M=3)
        shelves.swap(2, ("M", 3, "L"))
        asked = refunded = 0
        for cause, (what, units) in ordering:
            asked += units
            refunded += 0 if what == "exchange" else units
            for _ in range(2):
                if what == "cancel":
                    result = shelves.cancel()
                else:
                    result = getattr(shelves, what)(cause, L=units)
                assert isinstance(result, Allocated | NoResult)
                assert shelves.sold().get("L", 0) == max(0, 3 - asked)
                assert shelves.uses() == (refunded < 3)


def test_each_item_has_its_own_limit():
    shelves = Shelves()
    shelves.take(ORDER, M=1, L=2)

    shelves.exchange(2, M=1, L=1)
    shelves.refund(3, M=1)

    assert shelves.sold() == {"L": 1, "XL": 1}


def test_exchange_returns_no_use_of_the_code(shelves):
    shelves.exchange(2, M=3)

    assert (shelves.sold(), shelves.uses()) == ({"XL": 1}, 1)


def test_returned_unit_does_not_supply_its_own_exchange():
    shelves = Shelves()
    shelves.take(ORDER, XL=STOCK)

    assert isinstance(shelves.exchange(2, XL=1), OutOfStock)
    assert shelves.sold() == {"XL": STOCK}


def test_exchange_whose_original_has_no_allocation_restocks_nothing():
    shelves = Shelves()

    assert isinstance(shelves.exchange(2, M=1), Allocated)
    assert shelves.sold() == {"XL": 1}
