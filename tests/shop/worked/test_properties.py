"""Properties of prices and refunds, checked against exact fractions."""

from collections import Counter
from dataclasses import replace
from fractions import Fraction

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from tests import examples
from tests.shop.worked.random_carts import (
    CARTS,
    FREE,
    HALF,
    LARGEST,
    PORTIONS,
    REFUNDS,
    PlacedCart,
    rounded,
)

pytestmark = pytest.mark.standard


def share(amount, part, whole):
    return Fraction(amount * part, whole) if whole else Fraction(0)


def sum_by_rate(charges):
    sums = Counter()
    for charge in charges:
        sums[charge.rate] += charge.amount
    return sums


# --- Prices --------------------------------------------------------------------------


@given(CARTS)
@example(LARGEST)
@example(FREE)
def test_parts_add_up_and_none_is_negative(cart):
    prices = cart.quote()

    charges = [*prices.lines, *prices.shipping_charges]
    added_tax = 0 if cart.includes_tax else prices.tax or 0
    assert prices.shipping.cost == cart.shipping
    assert sum(line.discount for line in prices.lines) == cart.discount
    assert sum(charge.amount for charge in charges) == prices.total
    assert prices.total == (
        cart.subtotal - cart.discount + (cart.shipping or 0) + added_tax
    )
    assert all(min(charge.amount, charge.discount) >= 0 for charge in charges)
    assert all(min(each.net, each.tax) >= 0 for each in prices.taxes)


@given(CARTS)
@example(LARGEST)
def test_odd_cents_of_a_discount_go_to_the_largest_remainders(cart):
    raised, lowered = [], []
    for line, value in zip(cart.quote().lines, cart.values, strict=True):
        exact = share(cart.discount, value, cart.subtotal)
        assert abs(line.discount - exact) < 1
        (raised if line.discount > exact else lowered).append(exact % 1)

    assert min(raised, default=1) >= max(lowered, default=0)


@given(CARTS)
@example(LARGEST)
@example(FREE)
def test_tax_is_rounded_once_for_each_rate(cart):
    prices = cart.quote()

    gross = sum_by_rate([*prices.lines, *prices.shipping_charges])
    listed = [each.rate for each in prices.taxes]
    assert listed == sorted(set(listed), key=Fraction, reverse=True)
    assert gross.keys() - {None} <= set(listed)
    for each in prices.taxes:
        taxed = gross[each.rate] if cart.includes_tax else each.net
        assert each.tax == cart.tax_on(taxed, each.rate)
        assert each.net + each.tax == gross[each.rate]


@given(CARTS)
@example(LARGEST)
def test_each_line_has_its_rate_and_its_share_of_the_tax(cart):
    prices = cart.quote()

    added = {} if cart.includes_tax else {each.rate: each for each in prices.taxes}
    for (item, quantity), line in zip(cart.lines, prices.lines, strict=True):
        assert line.rate == cart.item_rate(item)
        exact = item.price * quantity - line.discount
        if line.rate in added:
            exact += share(added[line.rate].tax, exact, added[line.rate].net)
        assert abs(line.amount - exact) < 1


@given(CARTS)
def test_shipping_is_taxed_like_its_goods_unless_it_has_a_class(cart):
    cart = replace(cart, includes_tax=True, code=None)
    weights = Counter()
    if cart.shipping_tax == "goods":
        for item, quantity in cart.lines:
            if item.requires_shipping:
                weights[cart.item_rate(item)] += item.price * quantity
    elif cart.shipping_tax == "none":
        weights[None] = 1
    else:
        weights[cart.class_rate(cart.shipping_tax)] = 1

    parts = sum_by_rate(cart.quote().shipping_charges)

    assert parts.keys() <= weights.keys()
    assert parts.total() == (cart.shipping or 0)
    if weights.total():
        for rate, weight in weights.items():
            assert abs(parts[rate] - share(parts.total(), weight, weights.total())) < 1


def has_tie(amount, weights):
    """Return whether two shares of an amount have the same remainder."""
    remainders = [share(amount, weight, sum(weights)) % 1 for weight in weights]
    odd = [remainder for remainder in remainders if remainder]
    return len(set(odd)) < len(odd) if any(weights) else amount > 0


@given(CARTS, st.data())
def test_order_of_the_lines_matters_only_for_a_tie_between_rates(cart, data):
    shuffled = replace(cart, lines=data.draw(st.permutations(cart.lines)))
    shipped = Counter()
    for item, quantity in cart.lines:
        if item.requires_shipping:
            shipped[cart.item_rate(item)] += item.price * quantity
    has_one_rate = len({cart.item_rate(item) for item, _ in cart.lines}) == 1
    is_tied = has_tie(cart.discount, cart.values) or has_tie(
        cart.shipping or 0, list(shipped.values())
    )

    one, other = cart.quote(), shuffled.quote()

    if has_one_rate or not is_tied:
        assert (one.total, one.taxes) == (other.total, other.taxes)
    else:
        # Each line can gain or lose a cent of the discount, and one of the shipping.
        most = 2 * len(cart.lines)
        assert abs(one.total - other.total) <= (0 if cart.includes_tax else most)
        assert abs(one.tax - other.tax) <= most


# --- Refunds -------------------------------------------------------------------------


@examples(150)
@given(CARTS, REFUNDS)
@example(LARGEST, [([Fraction(1, 3)] * 5, HALF, Fraction(1, 12))] * 3)
@example(FREE, [([1, HALF], HALF, HALF)])
def test_refunds_add_up_to_the_total_and_to_the_tax_at_each_rate(cart, refunds):
    order = PlacedCart(cart)
    prices, money = order.prices, order.prices.total

    for portions, shipping, extra in refunds:
        left = order.left
        units = {
            item: rounded(count * portion)
            for (item, count), portion in zip(
                left.units.items(), portions, strict=False
            )
        }
        shipping, extra = rounded(left.shipping * shipping), rounded(money * extra)
        credit = order.refund(units, shipping, extra)

        wanted = sum(line.amount for line in credit.lines) + shipping + extra
        assert credit.amount == min(wanted, money)
        money -= credit.amount
        for sold in prices.taxes:
            net, tax = order.refunded_at(sold.rate)
            assert abs(tax - share(sold.tax, net + tax, sold.net + sold.tax)) <= HALF
    order.credits.append(order.left.everything())

    assert order.credits[-1].amount == money
    assert sum(credit.tax or 0 for credit in order.credits) == (prices.tax or 0)
    for sold in prices.taxes:
        assert order.refunded_at(sold.rate) == (sold.net, sold.tax)
    for credit in order.credits:
        assert all(min(each.net, each.tax) >= 0 for each in credit.taxes)
        assert sum(each.net + each.tax for each in credit.taxes) <= credit.amount


@examples(150)
@given(CARTS, REFUNDS, PORTIONS)
def test_refunds_and_return_fees_add_up_to_the_total(cart, refunds, fee_portion):
    order = PlacedCart(cart)
    money, kept = order.prices.total, 0

    for portions, shipping, extra in refunds:
        left = order.left
        pairs = zip(left.units.items(), portions, strict=False)
        units = {item: rounded(count * portion) for (item, count), portion in pairs}
        shipping = rounded(left.shipping * shipping)
        price = left.credit(units, shipping, 0).amount
        assert price <= money - kept
        fee = rounded(max(0, price - 1) * fee_portion)
        extra = rounded((money - price) * extra)
        assert order.refund(units, shipping, extra, fee).amount == price + extra - fee
        money -= price + extra - fee
        kept = min(kept + fee, money)
    order.credits.append(order.left.everything())

    assert (order.left.amount, order.left.everything().amount) == (kept, 0)
    order.refund({}, extra=kept)  # As a refund in Stripe's dashboard does.
    for sold in order.prices.taxes:
        assert order.refunded_at(sold.rate) == (sold.net, sold.tax)
    for credit in order.credits:
        assert all(min(each.net, each.tax) >= 0 for each in credit.taxes)
        assert sum(each.net + each.tax for each in credit.taxes) <= credit.amount


@given(CARTS, st.lists(st.integers(0, 4), min_size=1, max_size=12))
@example(LARGEST, [0, 0, 0])
def test_each_unit_is_refunded_at_the_price_paid_and_at_its_own_rate(cart, positions):
    order = PlacedCart(cart)
    units, paid_back = Counter(), Counter()

    for at in [each % len(cart.lines) for each in positions]:
        line, quantity = order.prices.lines[at], cart.lines[at][1]
        if units[at] == quantity:
            continue
        credit = order.refund({str(at): 1})

        units[at] += 1
        paid_back[at] += credit.amount
        assert paid_back[at] == rounded(share(line.amount, units[at], quantity))
        is_taxed = credit.amount and line.rate is not None
        assert {each.rate: each.net + each.tax for each in credit.taxes} == (
            {line.rate: credit.amount} if is_taxed else {}
        )


@given(CARTS, PORTIONS, st.booleans())
def test_shipping_and_extra_amounts_are_spread_over_their_rates(
    cart, portion, is_extra
):
    order = PlacedCart(cart)
    prices = order.prices
    paid = sum_by_rate([*prices.shipping_charges, *(prices.lines if is_extra else ())])
    amount = rounded(paid.total() * portion)

    order.refund({}, **{"extra" if is_extra else "shipping": amount})

    for sold in prices.taxes:
        exact = share(amount, paid[sold.rate], paid.total())
        assert abs(sum(order.refunded_at(sold.rate)) - exact) < 1
