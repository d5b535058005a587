"""Describes the upload and download routes for the OpenAPI document."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any, Final

from cartnet.base.limits import (
    IMPORT_FILE_BYTES_MAX,
    STOCK_MAX,
    UPLOADED_PICTURE_BYTES_MAX,
)
from cartnet.shop.catalogue.spreadsheets.column_names import FIELDS
from cartnet.shop.catalogue.spreadsheets.report import Report
from cartnet.shop.catalogue.spreadsheets.writer import DECIMALS, SEPARATORS
from cartnet.web.files import upload_limits as uploads
from cartnet.web.files.pictures import TYPES, Uploaded

_FLAG: Final = {"type": "boolean", "default": False}
_WORKBOOK: Final = "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"


@dataclass(frozen=True)
class FileRoute:
    """One staff-only route that accepts or returns a file.

    :ivar response_type: the response struct, or None for a CSV file.
    :ivar content_types: the accepted media types of the body. Empty if there is no
        body.
    :ivar size: the body's size limit, as text for the document.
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


FILE_ROUTES: Final = (
    FileRoute(
        "post",
        uploads.CATALOGUE,
        "import_catalogue",
        "Have a CSV file or a workbook count as the catalogue, whole or not at all",
        Report,
        query={
            "name": {"type": "string", "description": "the file's"},
            "check": {
                **_FLAG,
                "description": "changes nothing, and tells what would",
            },
            "replace": {**_FLAG, "description": "removes items that it does not have"},
            "columns": {
                "type": "string",
                "description": "which column is which, such as name=Titel,price=VK",
                "pattern": f"^({'|'.join(FIELDS)})=[^,=]*$",
            },
            "stock": {
                "type": "integer",
                "minimum": 0,
                "maximum": STOCK_MAX,
                "description": "of new items for which the file has none",
            },
            "prices": {
                "type": "string",
                "enum": ["whole", "cents"],
                "description": "what a whole number in a column of prices means",
            },
        },
        content_types=("text/csv", _WORKBOOK, "application/octet-stream"),
        size=f"at most {IMPORT_FILE_BYTES_MAX} bytes",
    ),
    FileRoute(
        "get",
        f"{uploads.CATALOGUE}.csv",
        "export_catalogue",
        "The catalogue as a file for spreadsheets, which can come in again",
        query={
            "separator": {"type": "string", "enum": list(SEPARATORS), "default": ","},
            "decimal": {"type": "string", "enum": list(DECIMALS), "default": "."},
        },
    ),
    FileRoute(
        "post",
        uploads.PICTURES,
        "upload_picture",
        "Keep a picture for an item, told by its first bytes",
        Uploaded,
        201,
        content_types=tuple(TYPES.values()),
        size=f"at most {UPLOADED_PICTURE_BYTES_MAX} bytes",
    ),
)
