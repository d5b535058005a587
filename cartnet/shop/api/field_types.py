"""The types of request values, with their limits and descriptions.

Each ``description`` completes the error message "NAME must be ...".
"""

from typing import TYPE_CHECKING, Annotated, Any, Final, Literal

import msgspec
from msgspec import Meta

from cartnet.base import versions
from cartnet.base.limits import (
    CATALOGUE_ITEMS_MAX,
    CATEGORY_CHARACTERS_MAX,
    DESCRIPTION_CHARACTERS_MAX,
    DESCRIPTION_MARKDOWN_CHARACTERS_MAX,
    INTEGER_MAX,
    ITEM_ID_CHARACTERS_MAX,
    ITEM_IDS_MAX,
    ITEM_NAME_CHARACTERS_MAX,
    ITEM_OPTIONS_MAX,
    ITEM_PICTURES_MAX,
    LABEL_CHARACTERS_MAX,
    PASSWORD_CHARACTERS_MAX,
    PASSWORD_CHARACTERS_MIN,
    PICTURE_CHARACTERS_MAX,
    PRICE_MAX,
    QUANTITY_MAX,
    SMALL_CATALOGUE_ITEMS_MAX,
    STOCK_MAX,
    USERNAME_CHARACTERS_MAX,
)
from cartnet.replication.objects.layout import Since
from cartnet.shop.api.admin_commands import REPLICA_CONTROLS
from cartnet.shop.sessions.users import RIGHTS

ORDER_ID_CHARACTERS_MAX: Final = 128
"""The longest order id in a request. A longer one is a ``bad_request``."""

TAX_CLASS_CHARACTERS_MAX: Final = 32
"""The longest name of a tax class."""

TAX_CLASS_CHARACTER: Final = "[a-z0-9_-]"
"""The pattern of one character in the name of a tax class."""

WEIGHT_GRAMS_MAX: Final = 100_000_000
"""The greatest weight of an item, in grams."""

ORDERS_PER_PAGE_MAX: Final = 1_000
"""The most orders in one page of results."""

CONTACT_CHARACTERS_MAX: Final = 200
"""The longest one-line contact detail, such as a customer's name."""

ADDRESS_CHARACTERS_MAX: Final = 500
"""The longest postal address."""

NOTE_CHARACTERS_MAX: Final = 500
"""The longest note on an order."""

TOKEN_NAME_CHARACTERS_MAX: Final = 64
"""The longest name of an API token."""

TOKEN_DAYS_MAX: Final = 3_650
"""The longest lifetime of an API token."""


ItemId = Annotated[
    str,
    Meta(
        # Allow inner spaces and slashes, which are common in article numbers.
        pattern=r"\A[^\x00-\x20\x7f-\xa0]([^\x00-\x1f\x7f-\x9f]*[^\x00-\x20\x7f-\xa0])?\Z",
        max_length=ITEM_ID_CHARACTERS_MAX,
        description=f"1 to {ITEM_ID_CHARACTERS_MAX}"
        " characters without control characters "
        "or leading or trailing spaces",
    ),
]
ItemIds = Annotated[
    tuple[ItemId, ...],
    Meta(
        min_length=1,
        max_length=ITEM_IDS_MAX,
        description=f"a list of 1 to {ITEM_IDS_MAX} item ids",
    ),
]
ItemName = Annotated[
    str,
    Meta(
        pattern=rf"\A[^\x00-\x1f\x7f-\x9f]{{1,{ITEM_NAME_CHARACTERS_MAX}}}\Z",
        description=f"1 to {ITEM_NAME_CHARACTERS_MAX} characters without control"
        " characters",
    ),
]
Description = Annotated[
    str,
    Meta(
        pattern=rf"\A[^\x00-\x09\x0b-\x1f\x7f-\x9f]{{0,{DESCRIPTION_CHARACTERS_MAX}}}\Z",
        description=f"text of at most {DESCRIPTION_CHARACTERS_MAX} characters",
    ),
]
DescriptionMarkdown = Annotated[
    str,
    Meta(
        pattern=r"\A[^\x00-\x09\x0b-\x1f\x7f-\x9f]*\Z",
        max_length=DESCRIPTION_MARKDOWN_CHARACTERS_MAX,
        description=f"text of at most {DESCRIPTION_MARKDOWN_CHARACTERS_MAX} characters",
    ),
]
ItemNameOrEmpty = Annotated[
    str,
    Meta(
        pattern=rf"\A[^\x00-\x1f\x7f-\x9f]{{0,{ITEM_NAME_CHARACTERS_MAX}}}\Z",
        description=f"one line of at most {ITEM_NAME_CHARACTERS_MAX} characters",
    ),
]
Gtin = Annotated[
    str,
    Meta(pattern=r"\A([0-9]{8}|[0-9]{12,14})?\Z", description="8, 12, 13 or 14 digits"),
]
CONTENT_UNITS: Final = ("g", "kg", "ml", "l", "m", "m2", "m3", "pcs")
NetContent = Annotated[
    str,
    Meta(
        pattern=r"\A(([1-9][0-9]{0,8}(\.[0-9]{1,6})?|0\.[0-9]{0,5}[1-9]0{0,5})"
        rf" ({'|'.join(CONTENT_UNITS)}))?\Z",
        description="a number above 0, a space and one of the units"
        f" {', '.join(CONTENT_UNITS)}, such as 0.75 l",
    ),
]
Label = Annotated[
    str,
    Meta(
        pattern=rf"\A[^\x00-\x1f\x7f-\x9f]{{0,{LABEL_CHARACTERS_MAX}}}\Z",
        description=f"one line of at most {LABEL_CHARACTERS_MAX} characters",
    ),
]
Category = Annotated[
    str,
    Meta(
        pattern=rf"\A[^\x00-\x1f\x7f-\x9f]{{0,{CATEGORY_CHARACTERS_MAX}}}\Z",
        description=f"one line of at most {CATEGORY_CHARACTERS_MAX} characters",
    ),
]
_OptionText = Annotated[
    str, Meta(pattern=rf"\A[^\x00-\x1f\x7f-\x9f]{{1,{LABEL_CHARACTERS_MAX}}}\Z")
]
Options = Annotated[
    dict[_OptionText, _OptionText],
    Meta(
        max_length=ITEM_OPTIONS_MAX,
        description=f"an object with at most {ITEM_OPTIONS_MAX} names and values, each"
        f" one line of 1 to {LABEL_CHARACTERS_MAX} characters",
    ),
]
_PICTURE: Final = r"https?://[!-~]+|[A-Za-z0-9_-]+\.[a-z]+"
_PICTURE_DESCRIPTION: Final = "the name of an uploaded picture, or an https:// URL"
Picture = Annotated[
    str,
    Meta(
        pattern=rf"\A({_PICTURE})?\Z",
        max_length=PICTURE_CHARACTERS_MAX,
        description=_PICTURE_DESCRIPTION,
    ),
]
_ListedPicture = Annotated[
    str,
    Meta(
        pattern=rf"\A({_PICTURE})\Z",
        max_length=PICTURE_CHARACTERS_MAX,
        description=_PICTURE_DESCRIPTION,
    ),
]
Pictures = Annotated[
    tuple[_ListedPicture, ...],
    Meta(
        max_length=ITEM_PICTURES_MAX,
        description=f"a list of at most {ITEM_PICTURES_MAX} pictures",
    ),
]
Tax = Annotated[
    str,
    Meta(
        pattern=r"\A([0-9]{1,2}([.,][0-9]{1,2})?)?\Z",
        description="a percentage, such as 8.1",
    ),
]
TaxClassOrEmpty = Annotated[
    str,
    Meta(
        pattern=rf"\A{TAX_CLASS_CHARACTER}{{0,{TAX_CLASS_CHARACTERS_MAX}}}\Z",
        description=f"at most {TAX_CLASS_CHARACTERS_MAX} characters of a-z 0-9 _ -",
    ),
]
Weight = Annotated[
    int,
    Meta(
        ge=0,
        le=WEIGHT_GRAMS_MAX,
        description=f"an integer from 0 to {WEIGHT_GRAMS_MAX}",
    ),
]
Batch = Annotated[
    str,
    Meta(
        pattern=r"\A[A-Za-z0-9_-]{1,64}\Z",
        description="1 to 64 characters of A-Z a-z 0-9 _ -",
    ),
]
PartNumber = Annotated[
    int,
    Meta(
        ge=0,
        lt=SMALL_CATALOGUE_ITEMS_MAX,
        description=f"an integer from 0 to {SMALL_CATALOGUE_ITEMS_MAX - 1}",
    ),
]
JobPartNumber = Annotated[
    int,
    Meta(
        ge=0,
        lt=CATALOGUE_ITEMS_MAX,
        description=f"an integer from 0 to {CATALOGUE_ITEMS_MAX - 1}",
    ),
]
PartCount = Annotated[
    int,
    Meta(
        ge=1,
        le=SMALL_CATALOGUE_ITEMS_MAX,
        description=f"an integer from 1 to {SMALL_CATALOGUE_ITEMS_MAX}",
    ),
]
Username = Annotated[
    str,
    Meta(
        min_length=1,
        max_length=USERNAME_CHARACTERS_MAX,
        description=f"1 to {USERNAME_CHARACTERS_MAX} letters and digits of one script,"
        " and . _ - + @",
    ),
]
Password = Annotated[
    str,
    Meta(
        min_length=PASSWORD_CHARACTERS_MIN,
        max_length=PASSWORD_CHARACTERS_MAX,
        description=f"a string of {PASSWORD_CHARACTERS_MIN} to"
        f" {PASSWORD_CHARACTERS_MAX} characters",
    ),
]
Quantity = Annotated[
    int,
    Meta(ge=1, le=QUANTITY_MAX, description=f"an integer from 1 to {QUANTITY_MAX}"),
]
QuantityOrZero = Annotated[
    int,
    Meta(ge=0, le=QUANTITY_MAX, description=f"an integer from 0 to {QUANTITY_MAX}"),
]
QuantityChange = Annotated[
    int,
    Meta(
        ge=-STOCK_MAX,
        le=STOCK_MAX,
        description=f"an integer from {-STOCK_MAX} to {STOCK_MAX}",
    ),
]
Stock = Annotated[
    int, Meta(ge=0, le=STOCK_MAX, description=f"an integer from 0 to {STOCK_MAX}")
]
Price = Annotated[
    int, Meta(ge=0, le=PRICE_MAX, description=f"an integer from 0 to {PRICE_MAX}")
]
Total = Annotated[
    int, Meta(ge=0, le=INTEGER_MAX, description=f"an integer from 0 to {INTEGER_MAX}")
]
Revision = Total
OrdersLimit = Annotated[
    int,
    Meta(
        ge=1,
        le=ORDERS_PER_PAGE_MAX,
        description=f"an integer from 1 to {ORDERS_PER_PAGE_MAX}",
    ),
]
OrderId = Annotated[
    str,
    Meta(
        pattern=rf"\A[!-~]{{1,{ORDER_ID_CHARACTERS_MAX}}}\Z",
        description="an order's id",
    ),
]
OrderStatus = Annotated[
    Literal["pending", "unpaid", "placed", "cancelled"],
    Meta(description="one of pending, unpaid, placed and cancelled"),
]
Delivery = Annotated[
    Literal["open", "packed", "shipped", "returned"],
    Meta(description="one of open, packed, shipped and returned"),
]
Timestamp = Annotated[
    int,
    Meta(ge=0, le=INTEGER_MAX, description="a time in Unix seconds"),
]
PageCursor = Annotated[
    str,
    Meta(
        pattern=rf"\A[!-~]{{1,{ORDER_ID_CHARACTERS_MAX + 32}}}\Z",
        description="the value of 'next' from the previous page",
    ),
]
FeedCursor = Annotated[
    str,
    Meta(pattern=r"\A[!-~]{1,128}\Z", description="the cursor of an event"),
]
SingleLine = Annotated[
    str,
    Meta(
        pattern=rf"\A[^\x00-\x1f\x7f-\x9f]{{1,{CONTACT_CHARACTERS_MAX}}}\Z",
        description=f"one line of 1 to {CONTACT_CHARACTERS_MAX} characters",
    ),
]
Tracking = Annotated[
    str,
    Meta(
        pattern=rf"\A[^\x00-\x1f\x7f-\x9f]{{0,{CONTACT_CHARACTERS_MAX}}}\Z",
        description=f"one line of at most {CONTACT_CHARACTERS_MAX} characters",
    ),
]
Email = Annotated[
    str,
    Meta(
        pattern=r"\A[^\x00-\x20\x7f-\xa0@<>,;:\"()\[\]\\]{1,64}"
        r"@[^\x00-\x20\x7f-\xa0@<>,;:\"()\[\]\\]{1,189}\Z",
        description="an e-mail address",
    ),
]
EmailOrEmpty = Annotated[
    str,
    Meta(
        pattern=r"\A([^\x00-\x20\x7f-\xa0@<>,;:\"()\[\]\\]{1,64}"
        r"@[^\x00-\x20\x7f-\xa0@<>,;:\"()\[\]\\]{1,189})?\Z",
        description="an e-mail address, or an empty string",
    ),
]
Address = Annotated[
    str,
    Meta(
        pattern=rf"\A[^\x00-\x09\x0b-\x1f\x7f-\x9f]{{1,{ADDRESS_CHARACTERS_MAX}}}\Z",
        description=f"text of 1 to {ADDRESS_CHARACTERS_MAX} characters",
    ),
]
Note = Annotated[
    str,
    Meta(
        pattern=rf"\A[^\x00-\x09\x0b-\x1f\x7f-\x9f]{{1,{NOTE_CHARACTERS_MAX}}}\Z",
        description=f"text of 1 to {NOTE_CHARACTERS_MAX} characters",
    ),
]
TokenName = Annotated[
    str,
    Meta(
        pattern=rf"\A(?!operator$)[A-Za-z0-9._-]{{1,{TOKEN_NAME_CHARACTERS_MAX}}}\Z",
        description=f"1 to {TOKEN_NAME_CHARACTERS_MAX} characters of A-Z a-z 0-9 . _ -,"
        " other than 'operator'",
    ),
]
_Right = (
    Literal["orders", "catalogue", "customers", "payments", "cluster", "settings"]
    | Annotated[Literal["packing"], Since(versions.V15)]
)
Rights = Annotated[
    tuple[_Right, ...],
    Meta(
        min_length=1,
        max_length=len(RIGHTS),
        description=f"a list of one or more of {', '.join(RIGHTS)}",
    ),
]
RightsOrEmpty = Annotated[
    tuple[_Right, ...],
    Meta(
        max_length=len(RIGHTS),
        description=f"a list of any of {', '.join(RIGHTS)}",
    ),
]
Days = Annotated[
    int,
    Meta(ge=1, le=TOKEN_DAYS_MAX, description=f"an integer from 1 to {TOKEN_DAYS_MAX}"),
]
LinkSecret = Annotated[
    str,
    Meta(
        pattern=r"\A[A-Za-z0-9_-]{1,64}\Z",
        description="the secret at the end of the link",
    ),
]
GroupId = Annotated[
    str,
    Meta(
        pattern=r"\A[!-~]{1,128}\Z",
        description="the id that a replica group generated when it was created",
    ),
]
Host = Annotated[str, Meta(min_length=1, max_length=255, description="a host")]
GroupName = Annotated[
    str,
    Meta(pattern=r"\A[A-Za-z0-9._-]{1,64}\Z", description="the name of a group"),
]
if TYPE_CHECKING:
    _Control = str
else:
    _Control = Literal[REPLICA_CONTROLS]
ControlCommand = Annotated[
    _Control,
    Meta(
        description=f"one of {', '.join(REPLICA_CONTROLS[:-1])}"
        f" and {REPLICA_CONTROLS[-1]}"
    ),
]
Flag = Annotated[bool, Meta(description="true or false")]


def is_valid(value: object, field_type: object) -> bool:
    try:
        msgspec.convert(value, field_type)
    except msgspec.ValidationError:
        return False
    return True


Positive = Annotated[
    int, Meta(ge=1, le=INTEGER_MAX, description=f"an integer from 1 to {INTEGER_MAX}")
]

JsonObject = Annotated[
    dict[str, Any],
    Meta(description="an object", extra_json_schema={"additionalProperties": True}),
]
