"""A shard and an inventory whose logs a test writes, with the sagas between them."""

import msgspec

from cartnet.config.shop import Terms
from cartnet.replication.objects.commands import CommandRejected
from cartnet.shop.carts.commands import SetQuantity
from cartnet.shop.catalogue.commands import PutItem
from cartnet.shop.catalogue.rules import find
from cartnet.shop.checkout import messages
from cartnet.shop.checkout.commands import BeginCheckout, FinishRestock
from cartnet.shop.checkout.results import RestockBegun
from cartnet.shop.discounts import rules as discounts
from cartnet.shop.orders import rules as orders
from cartnet.shop.pricing.results import Choice
from cartnet.shop.settings.commands import SaveSettings
from cartnet.shop.settings.entries import PaymentMethod, ShippingMethod, TaxRate
from cartnet.shop.settings.model import Settings
from tests.shop.log_fixture import inventory, shard

STOCK = 100

GERMANY = Settings(
    name="Buchladen",
    currency="EUR",
    tax_rates=(
        TaxRate(country="DE", tax_class="standard", rate="19"),
        TaxRate(country="DE", tax_class="reduced", rate="7"),
    ),
    shipping_methods=(ShippingMethod("parcel", "Parcel", 590, ("DE", "NZ")),),
    payment_methods=(
        PaymentMethod("bank_transfer", days=14),
        PaymentMethod("stripe", minimum=50),
        PaymentMethod("on_delivery"),
    ),
)


class Sales:
    """A shop that sells a book for 20.00 at 7 % tax, and a mug for 9.99."""

    def __init__(self, settings=GERMANY):
        self.shard, self.inventory = shard(), inventory()
        self.session = self.shard.log_in("ada")
        self.inventory.do(PutItem(None, None, "book", "Book", 2000, STOCK, tax="7"))
        self.inventory.do(PutItem(None, None, "mug", "Mug", 999, STOCK))
        self.version = 0
        if settings is not None:
            self.save(settings)

    def save(self, settings):
        encoded = msgspec.json.encode(settings).decode()
        saved = self.inventory.do(
            SaveSettings(None, None, self.version, encoded, "", "boss")
        )
        self.version = saved.version

    def begin(self, units, key=None, expected_total=None, **choice):
        """Fill the cart, and begin its checkout."""
        for item in ("book", "mug"):
            self.shard.do(SetQuantity(self.session, None, item, units.get(item, 0)))
        chosen = Choice(**{"country": "DE", **choice})
        return self.shard.do(
            BeginCheckout(self.session, key, expected_total, decimals=2, choice=chosen)
        )

    def decide(self, begun):
        return self.inventory.do(messages.allocate_command("feed", begun, 0, Terms()))

    def buy(self, units, **options):
        """Check out, and return the order or the rejection."""
        begun = self.begin(units, **options)
        return self.shard.do(
            messages.finish_command(begun, self.decide(begun), Terms())
        )

    def change(self, command):
        """Apply a command to an order, and finish any restock that it starts."""
        result = self.shard.do(command)
        return self.restock(result) if isinstance(result, RestockBegun) else result

    def restock(self, begun):
        result = self.inventory.do(messages.restock_command(begun))
        assert not isinstance(result, CommandRejected), result
        return self.shard.do(FinishRestock(begun.order, begun.refund))

    def order(self, order_id):
        return self.shard.read(lambda tables: orders.find(tables, None, order_id))

    def stock(self, item):
        return self.inventory.read(lambda tables: find(tables, item)).stock

    def used(self, code):
        return self.inventory.read(lambda tables: discounts.find(tables, code)).used

    def wait(self, seconds):
        self.shard.time += seconds
        self.inventory.time += seconds
