"""The internal calls of the product index, with their arguments and responses."""

from typing import Annotated, Final, Literal

import msgspec

from cartnet.base.limits import ITEM_IDS_MAX
from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.arguments import list_of
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import Flag, ItemId, SingleLine, Total
from cartnet.shop.catalogue.results import DescribedItem
from cartnet.shop.product_ids.commands import MarkHidden
from cartnet.shop.product_ids.machine import category_paths_by_id
from cartnet.shop.product_ids.tables import ProductIdRow

ProductType = Literal["simple", "variable", "variation", "category"]
ProductSort = Literal["id", "modified_at", "folded_title", "price", "product_count"]
_Ids = Annotated[tuple[Total, ...], list_of(ITEM_IDS_MAX, "ids", 0)]


class GetProductIdsArgs(Arguments, frozen=True):
    items: tuple[ItemId, ...]


class GetCategoryPathsArgs(Arguments, frozen=True):
    ids: tuple[int, ...]


class MarkHiddenArgs(Arguments, frozen=True):
    items: tuple[ItemId, ...]
    hidden_as: int


class PageProductsArgs(Arguments, frozen=True):
    """Selects a page of the index. Empty lists select everything.

    :ivar text: Part of a title or a SKU. Like ``skus``, it ignores case.
    :ivar since: The earliest time of creation; ``until`` is the latest.
    """

    types: tuple[ProductType, ...]
    ids: _Ids = ()
    exclude: _Ids = ()
    parents: _Ids = ()
    categories: _Ids = ()
    skus: Annotated[tuple[ItemId, ...], list_of(ITEM_IDS_MAX, "SKUs", 0)] = ()
    text: SingleLine | None = None
    hidden: Flag | None = None
    sold_out: Flag | None = None
    since: int | None = None
    until: int | None = None
    modified_since: int | None = None
    sort: ProductSort = "id"
    descending: Flag = False
    offset: Total = 0
    limit: Total = 1
    only_preorders: Flag = False


class ProductIds(msgspec.Struct, frozen=True):
    """The ids of a variant's group and of the variant, or an item's own id and 0."""

    product: int = 0
    variation: int = 0


class Product(msgspec.Struct, frozen=True, omit_defaults=True):
    """The current values of an item, or of the variant that represents a group.

    :ivar item: The item with its stored prices and its own sale. A group has a shipping
        class only if all its variants have the same, and waits only if they all do.
    :ivar price: The price to pay, which a dated sale may reduce.
    :ivar categories: The id of each of its categories, by path.
    :ivar variations: The ids of a group's variants.
    :ivar options: The name and value of each option of the item, or of all variants.
    :ivar tax_class_app: The app that has given the item, or all variants, their class.
    :ivar has_variant_in_stock: Whether it is a group with a variant that has stock, and
        is not a pre-order.
    :ivar shipping_class_app: Like ``tax_class_app``, for the shipping class.
    """

    item: DescribedItem
    price: int
    categories: dict[str, int]
    variations: list[int]
    options: list[tuple[str, str]]
    tax_class_app: str | None = None
    has_variant_in_stock: bool = False
    shipping_class_app: str | None = None


class ProductPage(msgspec.Struct, frozen=True):
    """As many of the requested rows as fit into one response.

    During the first scan, a page has no rows, and its ``total`` promises one more. The
    caller therefore asks again, as it does after any short page.

    :ivar products: The values for each row, by id. A category has none.
    :ivar version: The inventory's format version. It is sent only for processes
        without ``versions.UNVERSIONED_RESPONSES``.
    """

    total: int
    rows: list[ProductIdRow]
    products: dict[int, Product]
    version: int = 0


GET_PRODUCT_IDS: Final = Call(
    "get_product_ids",
    GetProductIdsArgs,
    "replica",
    response=dict[str, ProductIds],
    group="inventory",
)

PAGE_PRODUCTS: Final = Call(
    "page_products",
    PageProductsArgs,
    "replica",
    response=ProductPage,
    is_large=True,
    group="inventory",
)

GET_CATEGORY_PATHS: Final = Call(
    "get_category_paths",
    GetCategoryPathsArgs,
    "replica",
    response=dict[int, str],
    group="inventory",
    query=lambda tables, args: category_paths_by_id(tables, args.ids),
)

MARK_HIDDEN: Final = Call(
    "mark_hidden", MarkHiddenArgs, "replica", group="inventory", command=MarkHidden
)

CALLS: Final = (GET_PRODUCT_IDS, PAGE_PRODUCTS, GET_CATEGORY_PATHS, MARK_HIDDEN)
