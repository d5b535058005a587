"""The calls that a storefront needs for a purchase, from browsing to paying.

The problem ``checkouts`` begins when one of them keeps failing. A browser test checks
these lists against the calls that the storefront sends.
"""

from typing import Final

from cartnet.shop.accounts.calls import CREATE_ACCOUNT, CREATE_GUEST, LOGIN
from cartnet.shop.addresses.calls import GET_ADDRESS_FORM, LIST_COUNTRIES
from cartnet.shop.api.call import AnyCall
from cartnet.shop.api.identity import WHOAMI
from cartnet.shop.assembly.shop_info import GET_SHOP
from cartnet.shop.carts import calls as carts
from cartnet.shop.catalogue.calls import GET_ITEM, GET_ITEMS
from cartnet.shop.checkout.calls import CHECKOUT
from cartnet.shop.orders.calls import GET_ORDER, VIEW_ORDER
from cartnet.shop.payments.calls import CHECK_PAYMENT, GET_TRANSFER_QR, START_PAYMENT
from cartnet.shop.pricing.calls import QUOTE
from cartnet.shop.search.calls import FIND_ITEMS, LIST_CATEGORIES

SHOP_STEPS: Final[tuple[AnyCall, ...]] = (
    GET_SHOP,
    LIST_CATEGORIES,
    FIND_ITEMS,
    GET_ITEM,
    GET_ITEMS,
    LIST_COUNTRIES,
    GET_ADDRESS_FORM,
    CREATE_GUEST,
    CREATE_ACCOUNT,
    LOGIN,
)
"""The steps that need no session, and so are watched for the whole shop."""

SHARD_STEPS: Final[tuple[AnyCall, ...]] = (
    WHOAMI,
    carts.GET_CART,
    carts.ADD_TO_CART,
    carts.SET_QUANTITY,
    carts.SET_CART_TEXTS,
    carts.REMOVE_FROM_CART,
    carts.MERGE_CART,
    QUOTE,
    CHECKOUT,
    GET_ORDER,
    VIEW_ORDER,
    START_PAYMENT,
    CHECK_PAYMENT,
    GET_TRANSFER_QR,
)
"""The steps that the customer's shard serves, and so are watched for each shard."""
