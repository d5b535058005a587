"""API calls and their arguments for quotes."""

from typing import Annotated, Final

from msgspec import Meta

from cartnet.replication.rpc.arguments import Arguments
from cartnet.replication.rpc.field_types import Index
from cartnet.shop.addresses.calls import AddressField
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import ItemId, Quantity, SingleLine, Total
from cartnet.shop.discounts.calls import MethodId
from cartnet.shop.pricing.results import Choice, Quote

# A shard has validated the postcode. In capitals, it can exceed the customer's limit.
Postcode = Annotated[str, Meta(description="a postcode")]
_Line = Annotated[tuple[ItemId, Quantity], Meta(description="an item and a quantity")]


class QuoteArgs(Arguments, frozen=True):
    """The customer's choices that affect the price.

    :ivar address: The delivery address. It can be refused as ``bad_request`` with the
        reason ``address_missing``, ``country_not_served``, ``region_missing`` or
        ``region_not_served``. One of its fields can be ``missing`` or ``invalid``, and
        the postcode can be in the ``wrong_region``. ``details.field`` names the part,
        such as ``address.country``, ``address.region`` or ``address.postcode``.
    :ivar shipping_method: The method can be refused as ``bad_request`` with the reason
        ``too_heavy``, ``shipping_method_unavailable`` or ``not_shippable``. The last
        means that the items' shipping classes leave no delivery, and comes with
        ``details.item``.
    :ivar discount_code: An unknown code fails as ``not_found`` with the reason
        ``code_unknown``. A code that cannot be used is a ``conflict`` with the reason
        ``code_not_started``, ``code_expired``, ``code_used_up``, ``code_already_used``,
        ``code_minimum`` or ``code_not_applicable``. ``details.minimum`` is the amount
        that was not reached, and ``details.reduced_items`` lists the items that were
        left out only because they are reduced.
    """

    address: AddressField | None = None
    shipping_method: MethodId | None = None
    discount_code: SingleLine | None = None


class PriceLinesArgs(Arguments, frozen=True):
    """Asks the inventory group to price a cart's lines.

    ``version`` is the cart's version. ``shipping``, ``shipping_free_from`` and ``tax``
    come from the shard's configuration file.
    """

    version: Index
    lines: tuple[_Line, ...]
    choice: Choice
    shipping: Total | None = None
    shipping_free_from: Total | None = None
    tax: Total | None = None
    postcode: Postcode | None = None


QUOTE: Final = Call(
    "quote",
    QuoteArgs,
    "shopper",
    "Price the cart with shipping, tax and a discount code. Only the address's"
    " `country`, `region` and `postcode` are used. If the total depends on a part of"
    " the address that is missing, the quote is an estimate, and its field `needs`"
    " names that part",
    Quote,
    http="POST /cart/quote",
    errors=("not_found", "conflict", "too_large"),
    group="session",
    direct=True,
)


PRICE_LINES: Final = Call(
    "price_lines",
    PriceLinesArgs,
    "replica",
    response=Quote,
    is_read=True,
    group="inventory",
)

CALLS: Final = (QUOTE, PRICE_LINES)
