"""The limits of a swapped order's lines, and orders that have no breakdown."""

from cartnet.base.limits import CART_LINES_MAX, QUANTITY_MAX
from cartnet.shop.carts.texts import TOO_MUCH_TEXT, LineText, encode_texts
from cartnet.shop.orders.tables import OrderLineRow, OrderRow
from cartnet.shop.swaps.commands import RequestedSwap, SwappedItem
from cartnet.shop.swaps.lines import swap_lines
from cartnet.shop.swaps.rejections import LINE_TOO_LARGE, TOO_MANY_LINES


def swap(ordered, quantity=1, texts=None):
    lines = [
        OrderLineRow(10 * at, item, units, item, 100)
        for at, (item, units) in enumerate(ordered.items())
    ]
    order = OrderRow(1, "shard-1", "ada", lines=tuple(lines))
    swaps = [RequestedSwap("M", quantity, "L")]
    return swap_lines(order, swaps, [texts], [SwappedItem("L", "Large")])


def test_an_order_without_a_breakdown_gets_none():
    order = swap({"M": 3, "A": 1})

    assert order.breakdown is None
    assert order.lines == (
        OrderLineRow(0, "M", 2, "M", 100),
        OrderLineRow(10, "A", 1, "A", 100),
        OrderLineRow(11, "L", 1, "Large", 100),
    )


def test_a_full_order_takes_a_swap_but_no_split():
    full = {"M": 2} | {f"i{number}": 1 for number in range(CART_LINES_MAX - 1)}

    assert len(swap(full, 2).lines) == CART_LINES_MAX
    assert swap(full, 1) == TOO_MANY_LINES


def test_a_merged_line_stays_within_the_limit_on_units():
    assert swap({"M": 1, "L": QUANTITY_MAX}) == LINE_TOO_LARGE


def test_new_texts_stay_within_the_limit_on_texts():
    texts = [LineText(f"{number:500}", 1) for number in range(40)]

    assert swap({"M": 40}, 40, encode_texts(texts, 40)) == TOO_MUCH_TEXT
