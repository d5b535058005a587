"""The fields of an item, from which its calls, commands and responses are built.

To add an optional field, declare it with its limits in :class:`ItemDetails`, and add a
column with its format version to :class:`~cartnet.shop.catalogue.tables.ItemRow`. Until
the next release begins, the declaration needs the same ``Since`` as the column, and
``ClearedByZero`` if 0 clears it. A text, integer or boolean field needs no other code.
"""

import re
from collections.abc import Sequence
from typing import (
    Annotated,
    Any,
    Final,
    NamedTuple,
    get_args,
    get_type_hints,
)

import msgspec
from msgspec import UNSET, Meta, UnsetType

from cartnet.base import versions
from cartnet.replication.objects.layout import LAYOUTS, Since
from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.annotations import ClearedByZero, Logged, annotated_fields
from cartnet.shop.api.arguments import list_of
from cartnet.shop.api.field_types import (
    Category,
    Description,
    DescriptionMarkdown,
    Flag,
    Gtin,
    ItemId,
    ItemName,
    ItemNameOrEmpty,
    Label,
    NetContent,
    Options,
    Picture,
    Pictures,
    Price,
    Stock,
    Tax,
    TaxClassOrEmpty,
    Weight,
)
from cartnet.shop.carts.texts import is_visible
from cartnet.shop.catalogue.tables import ItemRow
from cartnet.shop.settings.field_types import DELIVERY_DAYS_MAX

ID_SEPARATOR: Final = "~~"
"""Separates a row's id from the choices of a variant that an import has made from it.
Real SKUs may have a single tilde.
"""

EXTRA_CATEGORIES_MAX: Final = 9
"""The most categories that an item can have besides its main one."""

EXTRA_CATEGORIES_BYTES_MAX: Final = 1_500
"""The largest size of an item's extra categories together, in UTF-8."""

ExtraCategories = Annotated[
    tuple[Category, ...], list_of(EXTRA_CATEGORIES_MAX, "categories", 0)
]

FILTER_VALUES_MAX: Final = 10
"""The most entries in an item's ``filter_values``."""

FILTER_VALUE_CHARACTERS_MAX: Final = 100
"""The longest entry in an item's ``filter_values``."""

FILTER_VALUES_BYTES_MAX: Final = 600
"""The largest size of an item's filter values together, in UTF-8."""

SEO_TITLE_CHARACTERS_MAX: Final = 200
"""The longest title that an item can have for search engines."""

SEO_DESCRIPTION_CHARACTERS_MAX: Final = 500
"""The longest description that an item can have for search engines."""

_CONTROLS: Final = r"\x00-\x1f\x7f-\x9f"

_FilterValue = Annotated[
    str,
    Meta(
        pattern=rf"\A *[^{_CONTROLS}: ][^{_CONTROLS}:]*: *[^{_CONTROLS} ]"
        rf"[^{_CONTROLS}]*\Z",
        max_length=FILTER_VALUE_CHARACTERS_MAX,
    ),
]
FilterValues = Annotated[
    tuple[_FilterValue, ...],
    list_of(
        FILTER_VALUES_MAX,
        "entries such as Colour:Red, each one line of at most"
        f" {FILTER_VALUE_CHARACTERS_MAX} characters",
        0,
    ),
]


def _one_line(characters_max: int) -> Meta:
    return Meta(
        pattern=rf"\A[^{_CONTROLS}]*\Z",
        max_length=characters_max,
        description=f"one line of at most {characters_max} characters",
    )


SeoTitle = Annotated[str, _one_line(SEO_TITLE_CHARACTERS_MAX)]
SeoDescription = Annotated[str, _one_line(SEO_DESCRIPTION_CHARACTERS_MAX)]

SEO_FIELDS: Final = ("seo_title", "seo_description")
"""The texts for search engines, which are stored with an item's description."""

Position = Annotated[
    int, Meta(ge=0, le=1_000_000, description="an integer from 0 to 1000000")
]

LeadDays = Annotated[
    int,
    Meta(
        ge=0,
        le=DELIVERY_DAYS_MAX,
        description=f"an integer from 0 to {DELIVERY_DAYS_MAX}",
    ),
]

_MONTH_AND_DAY: Final = (
    "(0[1-9]|1[0-2])-(0[1-9]|1[0-9]|2[0-8])|(0[13-9]|1[0-2])-(29|30)"
    "|(0[13578]|1[02])-31"
)
_LEAP_DAY: Final = "20([02468][048]|[13579][26])-02-29"
PreorderDate = Annotated[
    str,
    Meta(
        pattern=rf"\A(2[0-9]{{3}}-({_MONTH_AND_DAY})|{_LEAP_DAY})?\Z",
        description="a date such as 2027-03-31, or an empty string",
    ),
]

TEXT_CHARACTERS_MAX: Final = 500
"""The longest personal text that an item's text field can allow."""

_TextLength = Annotated[
    int,
    Meta(
        ge=1,
        le=TEXT_CHARACTERS_MAX,
        description=f"an integer from 1 to {TEXT_CHARACTERS_MAX}",
    ),
]

CHOICES_MAX: Final = 30
"""The most values that an item's text field can offer as ``choices``."""

CHOICE_CHARACTERS_MAX: Final = 100
"""The longest value among an item's ``choices``."""

CHOICES_BYTES_MAX: Final = 600
"""The largest size of an item's ``choices`` together, in UTF-8."""

_CHOICE_PATTERN: Final = rf"[^{_CONTROLS};]{{1,{CHOICE_CHARACTERS_MAX}}}"

_Choices = Annotated[
    tuple[
        Annotated[str, Meta(extra_json_schema={"pattern": f"^{_CHOICE_PATTERN}$"})], ...
    ],
    list_of(CHOICES_MAX, "different values", 0),
    Meta(extra_json_schema={"uniqueItems": True}),
]

_is_choice = re.compile(_CHOICE_PATTERN).fullmatch


def check_choices(values: Sequence[str]) -> None:
    """Check that a text field can offer some values.

    :raises ValueError: If it cannot.
    """
    if len(values) > CHOICES_MAX:
        raise ValueError(f"choices must have at most {CHOICES_MAX} values")
    if not all(_is_choice(v) and v == v.strip() and is_visible(v) for v in values):
        raise ValueError(
            f"each of choices must be one line of 1 to {CHOICE_CHARACTERS_MAX}"
            " characters, without a semicolon and without spaces around it"
        )
    if len(set(values)) < len(values):
        raise ValueError("choices must not repeat a value")
    if len("".join(values).encode()) > CHOICES_BYTES_MAX:
        raise ValueError(
            f"choices must be at most {CHOICES_BYTES_MAX} bytes long together"
        )


# Logs and rows are decoded with this struct too, so never tighten its limits.
class TextField(Arguments, frozen=True, omit_defaults=False):
    """A box for a customer's personal text, such as an engraving, or for a choice.

    :ivar label: The title of the box. An empty label removes the field.
    :ivar max_length: The longest text, in Unicode code points. It is ignored if there
        are ``choices``.
    :ivar choices: The only texts that customers may give, such as ``["Whole",
        "Fine"]``. They share the item's stock and price. A value is one line without a
        semicolon. A write that omits the list keeps it, and ``[]`` clears it.
    """

    label: Label = ""
    max_length: _TextLength = TEXT_CHARACTERS_MAX
    required: Flag = False
    choices: Annotated[_Choices, Since(versions.V15)] | UnsetType = UNSET

    def __bool__(self) -> bool:
        return bool(self.label.strip())


LAST_SALE_TIME: Final = 253_402_128_000
"""The latest start or end of an item's sale. It lies in the year 9999 in every zone."""

_SaleTime = Annotated[
    int,
    Meta(
        ge=0,
        le=LAST_SALE_TIME,
        description="a time in Unix seconds, up to the year 9999",
    ),
]


# Logs are decoded with this struct too, so never tighten its limits.
class ScheduledSale(Arguments, frozen=True):
    """An item's own sale: an exact price that starts and ends by itself.

    :ivar price: The price during the sale. It applies only while it is below the stored
        price, and below the item's price in the shop's dated sales.
    :ivar starts_at: An absent or past start means now. A running sale reads without it.
    :ivar ends_at: The first second after the sale. Without it, the sale runs until it
        is cancelled. A sale that has ended is removed from the item.
    """

    price: Price = 0
    starts_at: _SaleTime | None = None
    ends_at: _SaleTime | None = None

    def __post_init__(self) -> None:
        if not self.price and (self.starts_at, self.ends_at) != (None, None):
            raise ValueError("a scheduled_sale with dates needs a price above 0")
        if self.ends_at is not None and self.ends_at <= (self.starts_at or 0):
            raise ValueError("ends_at must be later than starts_at")

    def __bool__(self) -> bool:
        return self.price > 0

    def at(self, time: int) -> ScheduledSale:
        """Return the sale at a time: without a past start, or empty after its end."""
        if self.ends_at is not None and self.ends_at <= time:
            return ScheduledSale()
        if self.starts_at is not None and self.starts_at <= time:
            return ScheduledSale(self.price, None, self.ends_at)
        return self


class ItemDetails(Arguments, frozen=True, kw_only=True):
    """The optional fields that are stored in an item's row.

    Add new fields at the end. Stored idempotency keys depend on the fields' order.

    :ivar category: The main category, with its levels written as in ``Garden >
        Chairs``.
    :ivar picture: The first of ``pictures``. Setting it replaces only the first
        picture, but an empty string removes all pictures.
    :ivar hidden: Whether the item is not for sale, and visible only to staff.
    :ivar tax: The item's own tax rate as a percentage, which overrides ``tax_class``.
    :ivar group: The key that the variants of one product share, such as its sizes.
    :ivar option: The variant's label. By default it is made from the values of
        ``options``, as in ``M / Blue``. Changing only ``option`` clears ``options``.
    :ivar tax_class: The class that selects the tax rate. Without one, ``standard``
        applies.
    :ivar weight_grams: The weight of one unit, for the weight limits of shipping
        methods.
    :ivar requires_shipping: False for goods that are neither shipped nor collected,
        such as services.
    :ivar compare_at_price: The usual price, which is shown struck through beside a
        lower ``price``. During a sale, it reads as the greater of the item's two stored
        prices.
    :ivar track_stock: False for goods that never run out. Their ``stock`` always reads
        1,000,000,000 and cannot be set. When you turn tracking on again, the stock
        becomes 0 unless you also give a ``stock``.
    :ivar options: The variant's named options, such as ``{"Size": "M"}``. If the item's
        name does not contain the values, carts and orders show them after the name.
    :ivar pictures: The names of uploaded pictures, or ``https://`` URLs that customers'
        browsers load directly. Responses omit the list if only ``picture`` has ever
        been set.
    :ivar title: The product's heading, which need not be unique. Without it, the
        heading is the ``group``, or else the ``name``.
    :ivar gtin: The barcode's 8, 12, 13 or 14 digits (EAN or UPC). One with a wrong
        check digit is stored, but not shown in the shop.
    :ivar net_content: The amount from which the unit price is calculated, such as
        ``0.75 l``: a number, a space and one of ``g kg ml l m m2 m3 pcs``.
    :ivar handle: The product's slug in the URLs of the shop's old platform, for
        redirects.
    :ivar extra_categories: Further categories. Lists, sales and discount codes use them
        too, but the breadcrumb shows ``category``.
    :ivar position: The product's place in lists that are sorted by ``featured``, from
        1. Only ``change_item`` and ``change_items`` set it; ``put_item`` and imports
        ignore it.
    :ivar preorder_date: The day on which the item is expected to ship, such as
        ``2027-03-31``. The item is a pre-order until staff clear the date, even if that
        day has passed.
    :ivar text_field: The box in which a customer enters a personal text or a choice.
    :ivar variant_position: The variant's place within its product, from 1. Variants
        without one come last, sorted by their options.
    :ivar shipping_class: A label such as ``Bulky``, which shipping methods can require,
        exclude or charge extra for. Spaces around it are removed, and case matters.
    :ivar lead_days: The working days that it takes to make the item. They are added to
        the shipping method's delivery time.
    :ivar filter_values: Further values by which filters and searches find the item,
        such as ``["Colour:Red", "Colour:Blue"]``. The first colon ends the name. Unlike
        ``options``, they are no choice for the customer.
    :ivar available_from: The time from which customers can order the item. Its page is
        public before then. The shop clears the field once the time has come, so an item
        that has it is still waiting.
    """

    category: Category | None = None
    picture: Picture | None = None
    hidden: Flag | None = None
    tax: Logged[Tax] | None = None
    group: Logged[Label] | None = None
    option: Label | None = None
    tax_class: TaxClassOrEmpty | None = None
    weight_grams: Weight | None = None
    requires_shipping: Flag | None = None
    compare_at_price: Price | None = None
    track_stock: Flag | None = None
    options: Options | None = None
    pictures: Pictures | None = None
    title: ItemNameOrEmpty | None = None
    brand: Label | None = None
    gtin: Gtin | None = None
    net_content: NetContent | None = None
    handle: ItemNameOrEmpty | None = None
    extra_categories: ExtraCategories | None = None
    position: Position | None = None
    preorder_date: Logged[PreorderDate] | None = None
    text_field: TextField | None = None
    variant_position: Position | None = None
    shipping_class: Label | None = None
    lead_days: LeadDays | None = None
    filter_values: FilterValues | None = None
    available_from: (
        Annotated[_SaleTime, Since(versions.V15), ClearedByZero()] | None
    ) = None

    def __post_init__(self) -> None:
        paths = self.extra_categories
        if paths and len("".join(paths).encode()) > EXTRA_CATEGORIES_BYTES_MAX:
            raise ValueError(
                f"extra_categories must be at most {EXTRA_CATEGORIES_BYTES_MAX} bytes"
                " long together"
            )
        if self.text_field is not None and self.text_field.choices:
            check_choices(self.text_field.choices)
        values = self.filter_values
        if values and len("".join(values).encode()) > FILTER_VALUES_BYTES_MAX:
            raise ValueError(
                f"filter_values must be at most {FILTER_VALUES_BYTES_MAX} bytes long"
                " together"
            )


class ItemChange(ItemDetails, frozen=True):
    """A change to one item. A field that is absent or null keeps its value. An empty
    string, list or object clears an optional field, and so does 0.

    :ivar item: The item's id (SKU).
    :ivar price: The price of one unit. It is ignored if it equals the item's price in a
        running sale.
    :ivar stock: The number of units that can be ordered. It replaces the present
        number.
    :ivar description: Plain text. Setting only this field clears
        ``description_markdown``.
    :ivar description_markdown: The description in Markdown. Setting only this field
        also sets ``description``, to the same text without formatting.
    :ivar regular_price: Sets the stored price if ``price`` is absent or ignored.
    :ivar expected_price: The change is refused with ``conflict`` unless this is the
        stored price, before any sale.
    :ivar seo_title: The title of the product's page for search engines.
    :ivar seo_description: The description of that page for search engines.
    :ivar scheduled_sale: Replaces the item's own sale, and ``{}`` cancels it. Without
        this field, a change of the stored price cancels the sale too.
    """

    item: Logged[ItemId]
    name: Logged[ItemName] | None = None
    price: Price | None = None
    stock: Stock | None = None
    description: Description | None = None
    description_markdown: DescriptionMarkdown | None = None
    regular_price: Price | None = None
    expected_price: Price | None = None
    seo_title: SeoTitle | None = None
    seo_description: SeoDescription | None = None
    scheduled_sale: Annotated[ScheduledSale, Since(versions.V15)] | None = None


def plain_fields() -> list[tuple[str, Any, Any]]:
    """Return the name, type and default of each field of a change, without its limits.

    Commands are built from these, so that old logs stay readable if a limit changes.
    """
    types = get_type_hints(ItemChange)
    types["regular_price"] = Annotated[int | None, Since(versions.V9)]
    types["expected_price"] = Annotated[int | None, Since(versions.V10)]
    types |= dict.fromkeys(SEO_FIELDS, Annotated[str | None, Since(versions.V14)])
    types["scheduled_sale"] = Annotated[ScheduledSale | None, Since(versions.V15)]
    types["available_from"] = Annotated[int | None, Since(versions.V15)]
    fields = msgspec.structs.fields(ItemChange)
    return [(each.name, types[each.name], each.default) for each in fields]


class Detail(NamedTuple):
    """A field of :class:`ItemDetails`, together with its column.

    :ivar type: The type of its values, without limits and without None.
    :ivar default: Its value in the response for an item that does not set it.
    :ivar since: The format version that added it.
    """

    name: str
    column: str
    type: Any
    default: bool | None
    since: int

    @property
    def empty(self) -> Any:
        """The value, such as "" or 0, that resets this field in an ``ItemChange``."""
        return self.type() if self.default is None else self.default


def _describe(name: str, hint: Any) -> Detail:
    columns = {each.name: each for each in LAYOUTS[ItemRow].table.columns}
    # GROUP is a keyword in SQL.
    column = columns.get("item_group" if name == "group" else name)
    assert column is not None, f"{name} needs a column in ItemRow"
    assert column.since > versions.FIRST, f"the column {name} needs a Since annotation"
    value_type = get_args(hint)[0]
    is_flag = value_type is bool
    assert column.required == is_flag, (
        f"the column {name} must be required if it is a flag, and nullable otherwise"
    )
    default = bool(column.default) if is_flag else None
    return Detail(name, column.name, value_type, default, column.since)


DETAILS: Final = tuple(_describe(*each) for each in get_type_hints(ItemDetails).items())

SALES_DETAILS: Final = tuple(each for each in DETAILS if each.since > versions.V6)
"""The optional item fields that were added after release 0.5.0."""

NEWER_FIELDS: Final = {
    name: annotation.version
    for name, annotation in annotated_fields(ItemChange, Since).items()
}
"""The format version of each item field that the previous release lacks."""

assert all(
    NEWER_FIELDS.get(each.name) == each.since
    for each in DETAILS
    if each.since > versions.OLDEST_SERVED
), "a new field of ItemDetails needs the same Since annotation as its column"
