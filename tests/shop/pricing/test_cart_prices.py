import msgspec
from hypothesis import given
from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from cartnet.config.shop import ShopConfig, Terms
from cartnet.shop.carts.results import CartLine, PricedCart
from cartnet.shop.catalogue.results import Item
from cartnet.shop.pricing.cart_prices import ShardCart, price_cart
from cartnet.shop.settings.model import settings_from_file
from tests import examples
from tests.shop.api import groups_fixture
from tests.shop.api.shard_case import ShardTestCase

WITH_SHIPPING = Terms(shipping=850, shipping_free_from=10_000)
LAMP = Item("LAMP", "Lamp", 4000, 9)


def cart_of(
    quantity: int, terms: Terms = WITH_SHIPPING, item: str = "LAMP"
) -> PricedCart:
    """Return a priced cart with ``quantity`` units of one item."""
    lines = (CartLine(item, quantity),) if quantity else ()
    return price_cart(
        ShardCart(1, lines, None),
        {"LAMP": LAMP},
        settings_from_file(ShopConfig(terms=terms)),
    )


class ShippingTests(SynchronousTestCase):
    def test_shipping_is_in_the_total_and_free_above_the_threshold(self) -> None:
        seen = [(cart.total, cart.shipping) for cart in map(cart_of, (1, 2, 3))]

        self.assertEqual(seen, [(4850, 850), (8850, 850), (12_000, 0)])

    def test_empty_cart_costs_nothing(self) -> None:
        cart = cart_of(0)

        self.assertEqual((cart.total, cart.shipping), (0, None))

    def test_shipping_is_omitted_unless_configured(self) -> None:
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
    def test_order_total_equals_the_cart_total(
        self, quantity: int, shipping: int | None, free_from: int | None
    ) -> None:
        terms = Terms(shipping=shipping, shipping_free_from=free_from)
        self.shop.stop()
        self.shop = groups_fixture.ShopFixture(terms=ShopConfig(terms=terms)).open()
        session = self.login()
        line = {"item": "A", "quantity": quantity}
        bare = self.ok("add_to_cart", line, session=session)
        items = {"A": Item("A", "Item A", 100, 100)}
        stored = msgspec.convert(bare, ShardCart)
        cart = price_cart(
            stored,
            items,
            settings_from_file(ShopConfig(terms=terms)),
        )

        expected = {"expected_total": cart.total}
        order = self.ok("checkout", expected, session=session, key="k")

        self.assertEqual(
            (order["total"], order.get("shipping")), (cart.total, cart.shipping)
        )
