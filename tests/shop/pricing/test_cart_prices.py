from __future__ import annotations

import msgspec
from hypothesis import given
from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base import versions
from cartnet.config.shop import Shop, Terms
from cartnet.shop.api.responses import PricedCart
from cartnet.shop.machines.results import Cart, CartLine, Item
from cartnet.shop.pricing.cart_prices import priced
from tests import examples
from tests.shop.api import groups_fixture
from tests.shop.api.test_shard_handlers import ShardTestCase

SENT = Terms(shipping=850, shipping_free_from=10_000)
LAMP = Item("LAMP", "Lamp", 4000, 9)


def cart_of(quantity: int, terms: Terms = SENT, item: str = "LAMP") -> PricedCart:
    """Return a priced cart with ``quantity`` units of one item."""
    lines = (CartLine(item, quantity),) if quantity else ()
    bare = msgspec.Raw(msgspec.json.encode(Cart(1, lines, None)))
    return priced(bare, {"LAMP": LAMP}, terms, versions.NEWEST)


class ShippingTests(SynchronousTestCase):
    def test_part_of_the_total(self) -> None:
        seen = [(cart.total, cart.shipping) for cart in map(cart_of, (1, 2, 3))]

        self.assertEqual(seen, [(4850, 850), (8850, 850), (12_000, 0)])

    def test_nothing_to_send(self) -> None:
        cart = cart_of(0)

        self.assertEqual((cart.total, cart.shipping), (0, None))

    def test_not_spoken_of(self) -> None:
        cart = msgspec.json.decode(msgspec.json.encode(cart_of(1, Terms())))

        self.assertEqual(cart["total"], 4000)
        self.assertNotIn("shipping", cart)


class OrderedTests(ShardTestCase):
    """Compares a cart's total with the total of the resulting order."""

    @examples(20)
    @given(
        quantity=st.integers(1, 100),
        shipping=st.none() | st.integers(0, 5000),
        free_from=st.none() | st.integers(0, 20_000),
    )
    def test_what_is_seen_is_paid(
        self, quantity: int, shipping: int | None, free_from: int | None
    ) -> None:
        terms = Terms(shipping=shipping, shipping_free_from=free_from)
        self.shop.stop()
        self.shop = groups_fixture.Shop(terms=Shop(terms=terms)).open()
        session = self.login()
        line = {"item": "A", "quantity": quantity}
        bare = self.ok("add_to_cart", line, session=session)
        items = {"A": Item("A", "Item A", 100, 100)}
        raw = msgspec.Raw(msgspec.json.encode(bare))
        cart = priced(raw, items, terms, versions.NEWEST)

        expected = {"expected_total": cart.total}
        order = self.ok("checkout", expected, session=session, key="k")

        self.assertEqual(
            (order["total"], order.get("shipping")), (cart.total, cart.shipping)
        )
