"""The requests of ``examples.md``, in the order in which they run."""

from dataclasses import KW_ONLY, dataclass
from typing import Any, Final


@dataclass(frozen=True)
class Example:
    """One request to the sample shop.

    :ivar text: A sentence that continues after the call's name.
    :ivar target: curl's arguments for the method and the URL.
    :ivar fields: The response's fields to show. Parentheses select the fields of a
        nested object, and ``*`` hides a value that differs from shop to shop.
    :ivar bearer: The shell variable that holds the token or session, if any.
    :ivar key: The idempotency key.
    :ivar body: The JSON body. The page shows its line breaks and indentation.
    :ivar keeps: A shell variable for later examples, and the field that sets it.
    """

    call: str
    title: str
    text: str
    target: str
    _: KW_ONLY
    fields: str
    bearer: str | None = "TOKEN"
    key: str | None = None
    body: str | None = None
    keeps: tuple[str, str] | None = None

    @property
    def command(self) -> str:
        lines = [f"curl {self.target}"]
        if self.bearer:
            lines.append(f'-H "Authorization: Bearer ${self.bearer}"')
        if self.key:
            lines.append(f'-H "Idempotency-Key: {self.key}"')
        if self.body:
            lines.append(f"--json '{self.body}'")
        return " \\\n    ".join(lines)

    def read_variables(self, body: Any) -> dict[str, str]:
        """Return the shell variables that a response to this request sets."""
        return {self.keeps[0]: str(body[self.keeps[1]])} if self.keeps else {}


EXAMPLES: Final = (
    Example(
        "get_shop",
        "Describe the shop",
        "needs no token. `ask` lists the details that a checkout must send.",
        "$API/shop",
        bearer=None,
        fields="name currency decimals prices_include_tax ask guests",
    ),
    Example(
        "find_items",
        "Search the catalogue",
        "searches as the storefront does. Prices are in cents, so `11900` is 119.00.",
        '"$API/search?text=casserole&ungrouped=true"',
        bearer=None,
        fields="items(id name option price stock) next total",
    ),
    Example(
        "get_item",
        "Read one item",
        "returns the price that customers pay now. This item is in a sale.",
        "$API/items/sample-teapot",
        bearer=None,
        fields="id name price compare_at_price stock category description",
    ),
    Example(
        "list_items",
        "Page through all items",
        "returns one page. Send `next` as `after` to get the following one.",
        "$API/items",
        fields="items(id name price stock) next",
    ),
    Example(
        "put_item",
        "Create an item",
        "takes the item's SKU from the path.",
        "-X PUT $API/inventory/APRON",
        body='{"name": "Linen apron", "price": 3400, "stock": 10}',
        fields="revision* items(id name price stock)",
    ),
    Example(
        "change_item",
        "Change a price",
        "leaves the other fields alone. `expected_price` guards against overwriting"
        " somebody else's change.",
        "-X PATCH $API/inventory/APRON",
        body='{"price": 3200, "expected_price": 3400}',
        fields="revision* items(id name price stock)",
    ),
    Example(
        "change_items",
        "Add delivered units to the stock",
        "adds to the stock with `quantity_change`. The key makes a retry safe.",
        "-X PATCH $API/inventory",
        key="delivery-381",
        body="""{"items": [{"ids": ["APRON"], "quantity_change": 12},
            {"ids": ["sample-jug"], "quantity_change": 6}]}""",
        fields="revision*",
    ),
    Example(
        "put_discount",
        "Create a discount code",
        "creates a code for 10 % off, for 100 orders of at least 30.00.",
        "-X PUT $API/discounts/WELCOME",
        body='{"percent": "10", "minimum": 3000, "uses": 100}',
        fields="code percent minimum uses used",
    ),
    Example(
        "create_guest",
        "Start a guest session",
        "gives a shopper without an account a session and a cart.",
        "-X POST $API/session/guest",
        bearer=None,
        fields="session* user*",
        keeps=("SESSION", "session"),
    ),
    Example(
        "add_to_cart",
        "Put an item into the cart",
        "needs the shopper's session, because an API token has no cart.",
        "$API/cart/items",
        bearer="SESSION",
        body='{"item": "sample-mug-sage", "quantity": 1}',
        fields="version items total",
    ),
    Example(
        "set_quantity",
        "Change a quantity",
        "replaces the quantity, and returns the cart.",
        "-X PUT $API/cart/items/sample-mug-sage",
        bearer="SESSION",
        body='{"quantity": 2}',
        fields="version items total",
    ),
    Example(
        "get_cart",
        "Read the cart",
        "returns the cart at today's prices.",
        "$API/cart",
        bearer="SESSION",
        fields="version items total",
    ),
    Example(
        "quote",
        "Price the cart",
        "adds shipping, tax and the discount, and lists the customer's choices.",
        "$API/cart/quote",
        bearer="SESSION",
        body='{"address": {"country": "DE"}, "discount_code": "WELCOME"}',
        fields="subtotal discount shipping_options(id name price) shipping_method"
        " shipping taxes(rate net tax) total payment_methods(id name) needs",
    ),
    Example(
        "checkout",
        "Buy the cart",
        "places the order, unless its total differs from the quote's. Use a new key,"
        " such as a UUID, for each purchase.",
        "$API/checkout",
        bearer="SESSION",
        key="purchase-1",
        body="""{"contact": {"name": "Ada Lindner", "email": "ada@example.org"},
            "address": {"name": "Ada Lindner", "line1": "Lindenweg 5",
                        "postcode": "10115", "city": "Berlin", "country": "DE"},
            "shipping_method": "delivery", "payment_method": "on_delivery",
            "discount_code": "WELCOME", "expected_total": 4450}""",
        fields="id* number status lines(item quantity price total) discount shipping"
        " total",
        keeps=("ORDER", "id"),
    ),
    Example(
        "find_orders",
        "List the open orders",
        "finds the orders that are placed, but not yet packed or shipped.",
        '"$API/orders/search?status=placed&delivery=open"',
        fields="orders(id* number status delivery total) next",
    ),
    Example(
        "get_order",
        "Read one order",
        "takes the order's `id`, not its `number`.",
        "$API/orders/$ORDER",
        fields="number status lines(item name quantity) contact(name email) address"
        " shipping_method(id name) total",
    ),
    Example(
        "ship_order",
        "Report a shipment",
        "marks the order as shipped, and stores the tracking number.",
        "$API/orders/$ORDER/ship",
        body='{"tracking": "JD0146000123"}',
        fields="number status delivery tracking",
    ),
    Example(
        "confirm_payment",
        "Report a payment",
        "records the money that the carrier has collected. `amount` must be the"
        " order's total.",
        "$API/orders/$ORDER/payment",
        body='{"amount": 4450, "reference": "COD-20417"}',
        fields="number status payment(amount reference)",
    ),
    Example(
        "refund_order",
        "Refund one unit",
        "refunds the price that was paid, after the discount. The refund is `due`"
        " until you have paid it and called"
        " [`confirm_refund`](calls-orders.md#confirm_refund).",
        "$API/orders/$ORDER/refunds",
        key="return-77",
        body="""{"lines": [{"item": "sample-mug-sage", "quantity": 1}],
            "restock": false, "note": "We are sorry that a mug arrived broken."}""",
        fields="number total refunds(id* status amount lines)",
    ),
    Example(
        "list_order_events",
        "Follow the changes to orders",
        "returns the order after each change, oldest first. Send the last `cursor` that"
        " you have processed as `after`.",
        '"$API/orders/events?limit=2"',
        fields="events(cursor* order(id* number status delivery changes(what by)))",
    ),
    Example(
        "create_order",
        "Enter an order for a buyer",
        "needs no cart and no shopper's session.",
        "$API/orders",
        key="phone-order-12",
        body="""{"lines": [{"item": "APRON", "quantity": 1}],
            "contact": {"name": "Ben Okafor", "email": "ben@example.org"},
            "shipping_method": "pickup", "payment_method": "on_delivery"}""",
        fields="id* number status lines(item quantity price) total",
        keeps=("ORDER", "id"),
    ),
    Example(
        "cancel_order",
        "Cancel the entered order",
        "puts the items back into stock. The customer sees the `reason`.",
        "$API/orders/$ORDER/cancel",
        body='{"reason": "Cancelled at your request."}',
        fields="number status changes(what note)",
    ),
    Example(
        "put_sale",
        "Put a category on sale",
        "starts the sale at once, because it has no `starts_at`.",
        "-X PUT $API/sales/kitchen-week",
        body='{"percent": "15", "categories": ["Kitchen"], "exclude_reduced": true}',
        fields="sale state percent starts_at* categories exclude_reduced",
    ),
    Example(
        "get_settings",
        "Read the settings",
        "returns all [settings](settings.md), and their `version`.",
        "$API/settings",
        fields="version name currency shipping_methods(id name price) announcement",
    ),
    Example(
        "change_settings",
        "Change one setting",
        "takes the `version` that you have read as `expected_version`.",
        "-X PATCH $API/settings",
        body='{"expected_version": 1, "announcement": "15 % off in the kitchen"}',
        fields="version name announcement",
    ),
)
