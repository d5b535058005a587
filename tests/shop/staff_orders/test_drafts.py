"""The drafts of copies, additions and the orders of returning customers."""

from hypothesis import given
from hypothesis import strategies as st

from cartnet.shop.orders.results import Order, ShownLine
from cartnet.shop.staff_orders.draft_discounts import find_discount
from tests.shop.staff_orders.draft_cases import Drafts

ITEMS = st.sampled_from("abcd")
VALUES = st.dictionaries(ITEMS, st.integers(0, 10_000), min_size=1)


@given(VALUES, st.data(), VALUES, st.sampled_from([None, "10", "33.3", "100"]))
def test_a_carried_discount_is_valid_and_never_grows_unless_a_percentage(
    old, data, new, percent
):
    shares = {item: data.draw(st.integers(0, value)) for item, value in old.items()}
    lines = [ShownLine(item, item, 1, old[item], shares[item]) for item in old]
    discount = find_discount(Order("a-1", "placed", tuple(lines), 0, 1), percent)

    carried = discount.share_out(new)

    assert dict.fromkeys(old, 0) | discount.share_out(old) == shares
    assert all(share <= new[item] and item in old for item, share in carried.items())
    assert discount.percent or sum(carried.values()) <= sum(shares.values())


class TestDrafts(Drafts):
    """Runs the shared cases on SQLite."""
