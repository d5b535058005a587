"""Describes the upload and download routes for the OpenAPI document and the manual."""

from dataclasses import dataclass, field
from typing import Any, Final

from cartnet.base.errors import Code
from cartnet.base.limits import (
    IMPORT_FILE_BYTES_MAX,
    STOCK_MAX,
    UPLOADED_PICTURE_BYTES_MAX,
)
from cartnet.importer.fields.columns.column_names import FIELDS
from cartnet.importer.fields.options import IMPORT_HEADER_ROW_MAX
from cartnet.importer.plan.report import Report
from cartnet.importer.rows.encodings import COMMON_ENCODING_NAMES
from cartnet.importer.uploads.discount_plan import DiscountReport
from cartnet.importer.uploads.redirect_plan import RedirectReport
from cartnet.importer.uploads.review_report import ReviewUploadReport
from cartnet.importer.uploads.shipment_rows import ShipmentReport
from cartnet.importer.uploads.tax_plan import TaxTableReport
from cartnet.shop.pictures.library import Uploaded
from cartnet.shop.pictures.names import TYPES
from cartnet.shop.sessions.users import Right
from cartnet.web.feeds.build import FeedReport
from cartnet.web.feeds.routes import FEED_REPORT
from cartnet.web.files import books_export
from cartnet.web.files import upload_limits as uploads
from cartnet.web.files.consent_export import CONSENTS
from cartnet.web.files.csv_format import DECIMALS, SEPARATORS
from cartnet.web.files.sample.handlers import SAMPLE, SampleStatus
from cartnet.web.files.unsubscribe_export import UNSUBSCRIBES

_FLAG: Final = {"type": "boolean", "default": False}
_WORKBOOK: Final = "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"
_BYTES: Final = "application/octet-stream"
"""Every upload lists this type, because openapi-python-client can send no other."""
_TABLE_TYPES: Final = ("text/csv", _WORKBOOK, _BYTES)
_DAY: Final = {"type": "string", "format": "date"}
_SKIP_WARNINGS: Final = {
    **_FLAG,
    "description": "also skip orders with a hold of the level `warning`, unless it is"
    " an unverified withdrawal or `ships_with`. A download also skips the orders that"
    " share a parcel with one that is on hold. It is true by default for a download,"
    " and false for an upload",
}
_CHECK: Final = {**_FLAG, "description": "check the file, without importing"}
_ENCODING: Final = {
    "type": "string",
    "enum": list(COMMON_ENCODING_NAMES),
    "description": "the encoding of a text file. Unless it is Unicode, the default is"
    " the Windows code page of the shop's country",
}
_COLUMN: Final = {"type": "string", "description": "a column's title or letter"}
_CSV_FORMAT: Final[dict[str, dict[str, Any]]] = {
    "separator": {
        "type": "string",
        "enum": list(SEPARATORS),
        "default": ",",
        "description": "the column separator",
    },
    "decimal": {
        "type": "string",
        "enum": list(DECIMALS),
        "default": ".",
        "description": "the decimal separator",
    },
}

PERIOD_CSV_QUERY: Final[dict[str, dict[str, Any]]] = {
    "since": {**_DAY, "description": "the first day, in the shop's time zone"},
    "until": {**_DAY, "description": "the last day, inclusive"},
    **_CSV_FORMAT,
}
"""The query parameters of a CSV file that covers a period."""


@dataclass(frozen=True)
class FileRoute:
    """One staff-only route that accepts or returns a file, or manages sample items.

    :ivar response_type: the response struct, or None for a CSV file.
    :ivar content_types: the accepted media types of the body. Empty if there is no
        body.
    :ivar size: the body's size limit, as text for the OpenAPI document.
    :ivar errors: its error codes, apart from those that all such routes have.
    :ivar right: the right that the manual names. The handler does its own check.
    :ivar description: sentences that follow the summary in the documentation.
    """

    method: str
    path: str
    name: str
    summary: str
    response_type: Any = None
    status: int = 200
    query: dict[str, dict[str, Any]] = field(default_factory=dict)
    content_types: tuple[str, ...] = ()
    size: str = ""
    tag: str = "catalogue"
    errors: tuple[Code, ...] = ()
    right: Right = "catalogue"
    description: str = ""


FILE_ROUTES: Final = (
    FileRoute(
        "post",
        uploads.CATALOGUE,
        "import_catalogue",
        "Import a CSV file, workbook or product feed into the catalogue, atomically",
        Report,
        query={
            "name": {
                "type": "string",
                "description": "the file's name, for use in messages",
            },
            "check": {
                **_FLAG,
                "description": "report what would change, without importing. The status"
                " is 200 even if the report has `errors`",
            },
            "replace": {
                **_FLAG,
                "description": "remove the items that are not in the file",
            },
            "progress": {
                **_FLAG,
                "description": "respond with lines of JSON (application/x-ndjson):"
                " `progress` once a second, and finally `report` or `error`. The steps"
                " are `reading`, `comparing`, `uploading`, and `waiting` for an earlier"
                " import. A `total` of 0 is unknown. The status is 200, unless the"
                " request is refused before the import starts",
            },
            "preview": {
                **_FLAG,
                "description": "add the file's first rows to the report, or to the"
                " details of the error",
            },
            "sheet": {
                "type": "string",
                "description": "a sheet to import; repeat it for several",
            },
            "header_row": {
                "type": "integer",
                "minimum": 0,
                "maximum": IMPORT_HEADER_ROW_MAX,
                "description": "the number of the row with the column titles, or 0 for"
                " none; given once, or once for each `sheet`",
            },
            "encoding": _ENCODING,
            "heading_categories": {
                **_FLAG,
                "description": "use each heading between the rows as the category of"
                " the items below it",
            },
            "heading_names": {
                **_FLAG,
                "description": "use each heading between the rows as a prefix for the"
                " item names below it",
            },
            "columns": {
                "type": "string",
                "description": "the title or letter of each field's column, as in"
                " name=Title,price=C; given once, or once for each `sheet`",
                "pattern": f"^({'|'.join(FIELDS)})=[^,=]*$",
            },
            "stock": {
                "type": "integer",
                "minimum": 0,
                "maximum": STOCK_MAX,
                "description": "the stock of new items for which the file gives none",
            },
            "prices": {
                "type": "string",
                "enum": ["whole", "cents", "thousands", "decimals"],
                "description": "whether a price without decimals is in whole"
                " currency units or in cents, or what the last digits of 1.279 are. A"
                " column `price` of whole numbers needs it, unless the shop's prices"
                " show the unit",
            },
            "weights": {
                "type": "string",
                "enum": ["g", "kg", "oz", "lb"],
                "description": "the unit of the weights, if the file names none",
            },
            "keep_repeats": {
                **_FLAG,
                "description": "if several rows share a SKU, derive each row's item id"
                " from its name",
            },
            "merge_repeats": {
                **_FLAG,
                "description": "merge rows that agree in every imported column",
            },
            "omit_rows": {
                "type": "string",
                "description": "the rows to leave out, as in 14,20-30,500-; given once,"
                " or once for each `sheet`",
                "pattern": "^[0-9,-]*$",
            },
            "correct": {
                "type": "string",
                "description": "a new text for one cell, as in `C14=9.50`, or for the"
                " cells of a column that have a certain text, as in `F[few]=3`; may be"
                " repeated",
            },
            "omit_hidden_rows": {
                **_FLAG,
                "description": "leave out the rows that are hidden in the workbook",
            },
            "omit_zero_prices": {
                **_FLAG,
                "description": "true leaves out the rows whose price is 0, and false"
                " imports such prices. By default, a price of 0 creates no item and"
                " replaces no higher price, but the row's other cells apply",
            },
            "all_cells": {
                **_FLAG,
                "description": "import even the unedited cells of this shop's export,"
                " and the prices and stock of any other export that may be outdated",
            },
            "ignore_tax": {
                **_FLAG,
                "description": "ignore the file's tax rates and tax classes",
            },
            "update_options": {
                **_FLAG,
                "description": "give existing products the options and variants that"
                " new ones would get",
            },
            "content_from_options": {
                **_FLAG,
                "description": "use an option such as `250 g` as the net content of an"
                " item that has none",
            },
            "create_products": {
                **_FLAG,
                "description": "create the unknown items of a delivery, as hidden"
                " products",
            },
            "signed_stock": {
                "enum": ["add", "set"],
                "description": "whether a stock such as `+12` or `-3` is added to the"
                " present stock, or replaces it. Without this, `+12` is an error for an"
                " item that the shop has",
            },
            "add_again": {
                "type": "integer",
                "minimum": 0,
                "maximum": STOCK_MAX,
                "description": "add a delivery although its items had one within the"
                " last day. A notice of the refusal gives the value, which works only"
                " once",
            },
            "same_delivery": {
                "type": "string",
                "description": "add only the difference to a delivery of the last day."
                " A notice of the refusal gives the id of the one that the file"
                " resembles most. It takes precedence over `add_again`",
            },
            "skip_bad_rows": {
                **_FLAG,
                "description": "list the rows that cannot be read in `bad_rows`, and"
                " import the rest",
            },
        },
        content_types=_TABLE_TYPES,
        size=f"at most {IMPORT_FILE_BYTES_MAX} bytes",
        description="A file with errors fails with `bad_request`, and changes"
        " nothing. A large import takes longer than most proxies wait, so ask for"
        " `progress`. If the connection breaks after the file has arrived, a check"
        " stops, but an import carries on. An empty `header_row`, `columns` or"
        " `omit_rows` keeps the default for its sheet.",
    ),
    FileRoute(
        "get",
        f"{uploads.CATALOGUE}.csv",
        "export_catalogue",
        "Export the catalogue as a CSV file that can be imported again",
        query={
            **_CSV_FORMAT,
            "for_editing": {
                **_FLAG,
                "description": "add the column `export_digest`, by which an import"
                " into this shop applies only the edited cells; true by default",
            },
        },
        description="It has the regular prices, even during a sale. A large catalogue"
        " is read page by page, so the file is not a snapshot.",
    ),
    FileRoute(
        "post",
        uploads.PICTURES,
        "upload_picture",
        "Upload a picture for an item; its format is detected from its content",
        Uploaded,
        201,
        content_types=(*TYPES.values(), _BYTES),
        size=f"at most {UPLOADED_PICTURE_BYTES_MAX} bytes",
        description="The right `settings` is enough too. The returned name is a hash"
        " of the stored bytes. An unsupported format, such as HEIC, gets status 415,"
        " and an oversized file 413. A picture that has too many pixels, or needs too"
        " much time or memory, gets 400. So does a damaged file over 1 MiB, while a"
        " smaller one is accepted with a `warning`. Status 503 means that too few"
        " replicas could store the picture, so try again.",
    ),
    FileRoute(
        "post",
        uploads.REDIRECTS,
        "import_redirects",
        "Add the redirects in a CSV file or workbook",
        RedirectReport,
        query={
            "check": _CHECK,
            "encoding": _ENCODING,
            "other_sites": {**_FLAG, "description": "allow other sites as targets"},
        },
        content_types=_TABLE_TYPES,
        size=f"at most {uploads.REDIRECT_FILE_BYTES_MAX} bytes",
        tag="redirects",
        right="settings",
    ),
    FileRoute(
        "get",
        uploads.REDIRECTS,
        "export_redirects",
        "Export the redirects as a CSV file that can be imported again",
        tag="redirects",
        right="settings",
    ),
    FileRoute(
        "get",
        uploads.SHIPMENTS,
        "export_shipments",
        "Export the addresses and weights of the orders to pack, for a label tool",
        query={
            "orders": {
                "type": "string",
                "description": "the numbers or ids to export instead, as in 12,15",
            },
            "shipping_method": {"type": "string", "description": "a method's id"},
            "collect": {
                **_FLAG,
                "description": "true moves the amount due on delivery from the last"
                " column to the one before it, and false leaves it out",
            },
            "skip_warnings": _SKIP_WARNINGS,
            **_CSV_FORMAT,
        },
        tag="orders",
        errors=("not_found",),
        right="orders",
        description="Select orders with either `orders` or `shipping_method`. The right"
        " `packing` is enough too.",
    ),
    FileRoute(
        "post",
        uploads.SHIPMENTS,
        "import_shipments",
        "Ship the orders in a CSV file or workbook of tracking numbers",
        ShipmentReport,
        query={
            "check": {**_FLAG, "description": "match the rows, without shipping"},
            "encoding": _ENCODING,
            "skip_warnings": _SKIP_WARNINGS,
            "order_column": _COLUMN,
            "tracking_column": _COLUMN,
        },
        content_types=_TABLE_TYPES,
        size=f"at most {uploads.SHIPMENT_FILE_BYTES_MAX} bytes",
        tag="orders",
        right="orders",
        description="The right `packing` is enough too.",
    ),
    FileRoute(
        "get",
        FEED_REPORT,
        "get_feed_report",
        "Rebuild the product feed, and list the items that Google would refuse",
        FeedReport,
        errors=("not_found",),
    ),
    *(
        FileRoute(
            "get",
            f"/api/v1/{stem}.csv",
            f"export_{stem.replace('-', '_')}",
            f"Export a period's sales by {subject} as a CSV file",
            query=PERIOD_CSV_QUERY,
            tag="orders",
            right="orders",
            description=description,
        )
        for stem, subject, description in (
            ("product-sales", "product", ""),
            ("buyers", "buyer", "It also needs the right `customers`."),
        )
    ),
    FileRoute(
        "get",
        CONSENTS,
        "export_marketing_consents",
        "Export the consents to marketing of a period's orders as a CSV file",
        query=PERIOD_CSV_QUERY,
        tag="orders",
        right="orders",
        description="It also needs the right `customers`.",
    ),
    FileRoute(
        "get",
        UNSUBSCRIBES,
        "export_unsubscribes",
        "Export the addresses that unsubscribed in a period as a CSV file",
        query=PERIOD_CSV_QUERY,
        tag="orders",
        right="customers",
    ),
    FileRoute(
        "get",
        books_export.JOURNAL,
        "export_journal",
        "Export a period's invoices and credit notes as a CSV file, oldest first",
        query=PERIOD_CSV_QUERY,
        tag="documents",
        right="payments",
        description="Documents of tests are left out.",
    ),
    FileRoute(
        "get",
        books_export.TAX_REPORT,
        "export_tax_report",
        "Export a period's tax report as a CSV file",
        query={
            **PERIOD_CSV_QUERY,
            "by_place": {**_FLAG, "description": "split the rows by `tax_place`"},
        },
        tag="tax-report",
        right="payments",
    ),
    FileRoute(
        "post",
        uploads.TAX_TABLE,
        "import_tax_table",
        "Replace the tax table with a WooCommerce, Avalara or Magento file, atomically",
        TaxTableReport,
        query={"check": _CHECK, "encoding": _ENCODING},
        content_types=_TABLE_TYPES,
        size=f"at most {uploads.TAX_FILE_BYTES_MAX} bytes",
        tag="tax-table",
        right="settings",
        description="A file with bad rows fails with `bad_request`, and changes"
        " nothing. The error's details list the first 100 `errors`, each with its"
        " `row` and `reason`.",
    ),
    FileRoute(
        "post",
        uploads.DISCOUNTS,
        "import_discounts",
        "Create the discount codes in a Shopify export, a WordPress export or a list",
        DiscountReport,
        query={
            "check": _CHECK,
            "encoding": _ENCODING,
            "trust_minimums": {
                **_FLAG,
                "description": "confirm that the file's minimums are amounts, and"
                " include tax if the shop's prices do",
            },
        },
        content_types=_TABLE_TYPES,
        size=f"at most {uploads.DISCOUNT_FILE_BYTES_MAX} bytes",
        tag="discounts",
        right="settings",
        description="The audit log records one `put_discount` for each new code.",
    ),
    FileRoute(
        "post",
        uploads.PRODUCT_REVIEWS,
        "import_product_reviews",
        "Publish the reviews in an export of Judge.me, Loox, Yotpo, Shopify, WordPress"
        " or WebToffee",
        ReviewUploadReport,
        query={"check": _CHECK, "encoding": _ENCODING},
        content_types=_TABLE_TYPES,
        size=f"at most {uploads.REVIEW_FILE_BYTES_MAX} bytes",
        tag="product-reviews",
        description="It never changes an existing review, so repeat an upload that was"
        " interrupted. The audit log records one `add_uploaded_reviews` for each part"
        " of the file.",
    ),
    FileRoute(
        "get",
        SAMPLE,
        "count_sample",
        "Count the sample items, whose ids start with `sample-`",
        SampleStatus,
    ),
    FileRoute(
        "post",
        SAMPLE,
        "load_sample",
        "Add the sample items that the shop does not have yet",
        SampleStatus,
        query={
            "shop": {
                **_FLAG,
                "description": "add sample settings and a sale. This also needs the"
                " rights `settings` and `orders`",
            }
        },
    ),
    FileRoute(
        "delete",
        SAMPLE,
        "remove_sample",
        "Remove the sample catalogue's items and unedited settings, and end their sale",
        SampleStatus,
    ),
)
