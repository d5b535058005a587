"""The ways in which files link the rows of one product.

A variant may come before its product's row. So :meth:`RowStructure.add` sees all rows
first, and only then can :meth:`RowStructure.parents` be asked about them.
"""

import re
from abc import ABC, abstractmethod
from collections import defaultdict
from collections.abc import Iterator
from itertools import takewhile
from typing import Final, NamedTuple, override
lazy from sqlite3 import Connection

import msgspec

from cartnet.base.limits import ITEM_NAME_CHARACTERS_MAX, ITEM_PICTURES_MAX
from cartnet.importer.fields.cells.flags import yes_or_no
from cartnet.importer.fields.columns.headers import Header
from cartnet.importer.fields.columns.platforms import Structure
from cartnet.importer.fields.product_rows import Note, ProductRow
from cartnet.importer.products.options import option_values, platform_options
from cartnet.importer.products.scratch import DiskMap
from cartnet.importer.products.variant_rules import RULES_MAX, Rule

_PRICE_ROLES: Final = frozenset(
    (
        *("price", "compare_at_price", "sale_price", "sale start", "sale end"),
        *("sale period", "discount", "discount mode", "discount percent"),
    )
)
_OWN_ROLES: Final = frozenset(
    (
        *("id", "sku", "chosen id", "token", "kind", "own picture", "surcharge"),
        *("stock", "add_stock", "track_stock", "in stock", "availability"),
        *("option", "option 1", "option 2", "option 3", "options", "variant title"),
        *("option values", "gtin", "net_content", "taxable", "tax class"),
        *("preorder_date", "variant_position"),
    )
)
"""The roles of the cells that a variant never takes from its product's row."""

_PARENTS_MAX: Final = 20
_LOCATIONS_MAX: Final = 1_000
"""The most locations that Shopify allows."""

_MEMBER_SKU: Final = re.compile(r"(?:^|[|,])sku=([^,|]+)")
_MAGENTO_1_ROLES: Final = ("variant sku", "option name", "option value")
_NOT_OPTIONS: Final = ("sku", "price", "image", "default", "display")

_NO_PARENT_COLUMN: Final = Note(
    "The file has no column Parent, so these variations become separate products,"
    " without their product's pictures, description and category. Export the products"
    " again with all columns, and import that file instead",
    is_warning=True,
)


class Product(msgspec.Struct):
    """The facts about a product that are spread over its rows.

    :ivar variants: the number of its rows that are for sale in their own right.
    :ivar sharing: the number of its variants that share the product's stock.
    :ivar name_prefix: the text with which the names of all variants begin.
    :ivar first_options: the option cells of the first variant.
    :ivar has_options: whether any variant's option cells differ from ``first_options``.
    :ivar pictures: the cells with the product's further pictures.
    :ivar has_choices: whether some row offers an option.
    :ivar has_names: whether two of its rows in a price list have different names.
    """

    variants: int = 0
    sharing: int = 0
    name_prefix: str = ""
    first_options: list[str] = []
    has_options: bool = False
    pictures: list[str] = []
    rules: list[Rule] = []
    has_choices: bool = False
    has_names: bool = False


def has_group_keys(header: Header) -> bool:
    """Return whether a price list's ``group`` column has a title other than "group".

    Such a column comes from another program. Its cells are keys that link a product's
    rows, as handles do. They may not be suitable as the product's title.
    """
    title = header.title_of("group").lower()
    return header.source is None and title not in ("", "group")


class RowStructure(ABC):
    """The base class for linking rows to products.

    :cvar own_roles: the roles of the cells that a variant does not inherit.
    """

    own_roles = _OWN_ROLES | _PRICE_ROLES | {"tracker"}

    def __init__(self, header: Header, scratch: Connection) -> None:
        self._header = header
        self._platform = header.platform
        self._has_group_keys = has_group_keys(header)
        self._first_rows = DiskMap[ProductRow](scratch, "first_rows")
        self._products = DiskMap[Product](scratch, "products")

    @abstractmethod
    def add(self, row: ProductRow) -> None:
        """Decide a row's kind and product, and store what other rows need from it."""

    def parents(self, row: ProductRow) -> list[ProductRow]:
        """Return the rows that a row depends on. It inherits from the first of them."""
        first = self._first_rows.get(row.product) if row.product else None
        return [first] if first is not None and first.row != row.row else []

    def product(self, row: ProductRow) -> Product:
        return (self._products.get(row.product) if row.product else None) or Product()

    def has_variants(self, parent: ProductRow) -> bool:
        """Return whether the file has any variant of a parent row."""
        return True

    def _collect(self, row: ProductRow) -> None:
        """Add a row to the facts about its product."""
        product = self.product(row)
        if row.kind == "picture" or (row.kind == "item" and not row.text("name")):
            picture, is_main = row.text("picture"), row.text("is main picture")
            if picture and yes_or_no(is_main):
                product.pictures.insert(0, picture)
            elif picture:
                product.pictures.append(picture)
            del product.pictures[ITEM_PICTURES_MAX + 1 :]
        if row.kind == "rule" and len(product.rules) <= RULES_MAX:
            selection = frozenset(platform_options(row, self._header))
            product.rules.append(Rule(row, selection))
        product.has_choices |= row.kind == "choice"
        if row.kind in ("item", "variant"):
            if self._platform.keeps_names:
                name = row.text("name")[:ITEM_NAME_CHARACTERS_MAX]
                before = product.name_prefix if product.variants else name
                product.name_prefix = _common_prefix(before, name)
            options = [row.text("option"), *row.lists.get("option value", ())]
            product.first_options = product.first_options or options
            product.has_options |= any(options) and options != product.first_options
            product.variants += 1
        if row.kind == "variant" and self._shares_stock(row):
            row.share, product.sharing = product.sharing, product.sharing + 1
        self._products[row.product] = product

    def _shares_stock(self, variant: ProductRow) -> bool:
        return variant.word("stock") in ("", *self._platform.shared_stock)


class _SharedHandle(RowStructure):
    """Treats the rows that have the same handle as the variants of one product."""

    @override
    def add(self, row: ProductRow) -> None:
        row.product = row.text(self._platform.product_role)
        if self._has_group_keys:
            row.product = row.text("group") or row.product
        if row.product:
            first = self._first_rows.get(row.product)
            if first and self._platform.product_role == "name":
                # Two products with the same name can only be told apart by their
                # categories.
                category = row.text("category")
                if category and category != first.text("category"):
                    row.product += f"\n{category}"
                    first = self._first_rows.get(row.product)
            if first is None or (row.text("name") and not first.text("name")):
                self._first_rows[row.product] = row
            if self._header.is_platform_export:
                self._collect(row)
            elif first and len({"", row.text("name"), first.text("name")}) > 2:
                product = self.product(row)
                before = (
                    product.name_prefix if product.has_names else first.text("name")
                )
                prefix = _common_prefix(f"{before} ", f"{row.text('name')} ")
                self._products[row.product] = Product(
                    name_prefix=prefix, has_names=True
                )

    @override
    def parents(self, row: ProductRow) -> list[ProductRow]:
        # Without options, a row that has a name of its own is a product of its own.
        is_variant = not row.text("name") or (
            self._header.is_platform_export
            and (
                self.product(row).has_options
                or not row.text("price")
                or option_values(row, self._header)
            )
        )
        return super().parents(row) if is_variant else []


class _Locations(RowStructure):
    """Links a variant's rows in Shopify's inventory export: one for each location."""

    def __init__(self, header: Header, scratch: Connection) -> None:
        super().__init__(header, scratch)
        self._stocks = DiskMap[list[str]](scratch, "location_stocks")

    @override
    def add(self, row: ProductRow) -> None:
        values = row.lists.get("option value", ())
        row.product = "\n".join((row.text("handle"), row.text("sku"), *values))
        self._first_rows.setdefault(row.product, row)
        stocks = self._stocks.get(row.product) or []
        self._stocks[row.product] = [*stocks, row.text("stock")][:_LOCATIONS_MAX]

    @override
    def parents(self, row: ProductRow) -> list[ProductRow]:
        if super().parents(row):
            row.skip_reason = "its stock was added to that of another location"
        elif "stock" in row.texts:
            row.lists["location stock"] = self._stocks.get(row.product) or []
        return []


class _Continuation(RowStructure):
    """Treats a row without a name as a further variant of the product above it."""

    _above = ""

    @override
    def add(self, row: ProductRow) -> None:
        roles = ("name",) if "name" in self._header.positions else ("id", "product")
        if any(map(row.text, roles)):
            self._above = str(row.row)
            self._first_rows[self._above] = row
        row.product = self._above


class _Position(RowStructure):
    """Links rows by position: variant and picture rows follow their product's row."""

    own_roles = _OWN_ROLES
    _above = ""

    @override
    def add(self, row: ProductRow) -> None:
        handle = row.text(self._platform.product_role)
        if row.kind == "item":
            # eBay repeats a listing's number in the rows of its variations.
            is_repeated = bool(handle) and handle == self._above
            if is_repeated and any(row.lists.get("option list", ())):
                row.kind = "variant"
            else:
                is_new = handle and self._first_rows.get(handle) is None
                row.product = self._above = handle if is_new else f"\n{row.row}"
                self._first_rows[row.product] = row
                return
        row.product = handle or self._above
        self._collect(row)

    @override
    def _shares_stock(self, variant: ProductRow) -> bool:
        words = (parent.word("tracker") for parent in self.parents(variant))
        return not variant.text("stock") or any(
            word in self._platform.shared_stock for word in words
        )


class _Reference(RowStructure):
    """Links rows where a variant names its product by SKU, or by id (``id:12``)."""

    @override
    def add(self, row: ProductRow) -> None:
        if row.kind == "variant":
            row.product = row.text("parent")
            if row.product:
                self._collect(row)
            elif "parent" not in self._header.positions and row.text("name"):
                # Without a name, the row can only update an item that has its product.
                row.notes.append(_NO_PARENT_COLUMN)
            return
        for key in _references_to(row):
            if row.kind == "parent" or self._first_rows.get(key) is None:
                self._first_rows[key] = row

    @override
    def has_variants(self, parent: ProductRow) -> bool:
        keys = (*_references_to(parent), parent.text("id"))
        return parent.word("kind") == "grouped" or any(map(self._products.get, keys))

    @override
    def parents(self, row: ProductRow) -> list[ProductRow]:
        found = super().parents(row)
        if found or not row.product:
            return found
        # Many files give the parent's id as "12", without the prefix "id:".
        by_id = self._first_rows.get(f"id:{row.product.removesuffix('.0')}")
        return [by_id] if by_id else []


def _references_to(row: ProductRow) -> list[str]:
    number = row.text("id").removesuffix(".0")
    return [key for key in (number and f"id:{number}", row.text("sku")) if key]


class _Link(NamedTuple):
    """A link from a product to a variant, or to a member of its set or bundle."""

    parent: str
    options: dict[str, str]
    is_variant: bool


class _MemberList(RowStructure):
    """A product's row lists the SKUs of its variants or members, as in Magento.

    A SKU has a further row for each store view with texts of its own.
    """

    own_roles = RowStructure.own_roles | {"visible", "status", "listing", "store"}

    def __init__(self, header: Header, scratch: Connection) -> None:
        super().__init__(header, scratch)
        self._links = DiskMap[list[_Link]](scratch, "member_links")

    @override
    def add(self, row: ProductRow) -> None:
        if not (sku := row.text("sku")):
            return
        first = self._first_rows.get(sku)
        if first is None or (_store_view(first) and not _store_view(row)):
            self._first_rows[sku] = row
        is_configurable = row.word("kind") == "configurable"
        for member, options in _listed_members(row):
            links = self._links.get(member) or []
            link = _Link(sku, options, is_variant=is_configurable or bool(options))
            # If several products list this SKU, put first the one that has it as a
            # variant.
            links = sorted([*links, link], key=lambda each: not each.is_variant)
            self._links[member] = links[:_PARENTS_MAX]

    @override
    def parents(self, row: ProductRow) -> list[ProductRow]:
        sku = row.text("sku")
        default = self._first_rows.get(sku)
        if default and default.row != row.row:
            if _store_view(row):
                _skip_store_view(row, default)
            elif not row.text("name") and not row.text("price"):
                row.skip_reason = f"it only adds details to row {default.row}"
        links = self._links.get(sku) or []
        if links and links[0].is_variant and row.kind == "item":
            row.kind, (row.product, options, _) = "variant", links[0]
            row.lists["option name"] = [_readable(name) for name in options]
            row.lists["option value"] = list(options.values())
        found = list(
            filter(None, (self._first_rows.get(each.parent) for each in links))
        )
        is_version_1 = row.kind == "variant" and "variant sku" in row.lists
        if is_version_1 and row.word("price") != found[0].word("price"):
            text = (
                "These have their own price here, but Magento 1 charges their parent's"
            )
            row.note(text, is_warning=True)
        return found

    @override
    def has_variants(self, parent: ProductRow) -> bool:
        return any(self._first_rows.get(sku) for sku, _ in _listed_members(parent))


def _store_view(row: ProductRow) -> str:
    return "" if row.word("store") == "admin" else row.text("store")


def _skip_store_view(row: ProductRow, default: ProductRow) -> None:
    row.skip_reason = "it is for another store view"
    for role in ("price", "sale_price", "visible", "status"):
        if row.text(role) and row.word(role) != default.word(role):
            text = "The prices and visibility of other store views were left out"
            row.note(text, is_warning=True)


def _listed_members(parent: ProductRow) -> Iterator[tuple[str, dict[str, str]]]:
    """Yield the SKU and the options of each product that a row lists."""
    variants: dict[str, dict[str, str]] = defaultdict(dict)
    # Magento 2 writes "sku=A,size=S|sku=B,size=M", and may repeat a SKU.
    for variant in filter(None, parent.text("variants").split("|")):
        pairs = (pair.partition("=") for pair in re.split(r",(?=\w+=)", variant))
        cells = {name.strip(): value.strip() for name, _, value in pairs}
        options = {name: cells[name] for name in cells if name not in _NOT_OPTIONS}
        variants[cells.get("sku", "")] |= options
    # Magento 1 has a row for each option of each variant.
    lists = (parent.lists.get(role, ()) for role in _MAGENTO_1_ROLES)
    for sku, name, value in zip(*lists, strict=False):
        variants[sku][name] = value
    yield from ((sku, options) for sku, options in variants.items() if sku)
    # A bundle has "name=Strap,sku=A|...", and a grouped product "A=1.0000,B=2.0000".
    for text in filter(None, parent.lists.get("members", ())):
        skus = _MEMBER_SKU.findall(text) or [
            e.partition("=")[0] for e in text.split(",")
        ]
        yield from ((sku.strip(), {}) for sku in skus)


def _common_prefix(first: str, second: str) -> str:
    pairs = zip(first, second, strict=False)
    return "".join(a for a, _ in takewhile(lambda pair: pair[0] == pair[1], pairs))


def _readable(code: str) -> str:
    return code.replace("_", " ").capitalize()


STRUCTURES: Final[dict[Structure, type[RowStructure]]] = {
    "handle": _SharedHandle,
    "continuation": _Continuation,
    "position": _Position,
    "reference": _Reference,
    "list": _MemberList,
    "locations": _Locations,
}
