"""The options of ``import-catalog`` and ``export-catalog``.

They are in a separate module because the spreadsheet readers are slow to import.
"""

from __future__ import annotations

import argparse
from pathlib import Path

from cartnet.base.limits import STOCK_MAX
from cartnet.ops.option_types import integer_between

DESCRIPTION = """\
Import items into the catalogue from a CSV file, an Excel or LibreOffice workbook, or
another shop's export. The import is atomic: it applies all rows or none.
"""


def add_import_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("file", type=Path, metavar="FILE")
    parser.add_argument(
        "--dry-run", action="store_true", help="show the changes without making them"
    )
    parser.add_argument(
        "--columns",
        metavar="NAMES",
        help="map fields to the file's column names, such as name=Titel,price=VK; "
        "an empty name, as in stock=, ignores that field",
    )
    parser.add_argument(
        "--stock",
        type=integer_between(0, STOCK_MAX),
        metavar="N",
        help="the stock of new items if the file gives none [default: 0]",
    )
    parser.add_argument(
        "--prices",
        choices=("whole", "cents"),
        help="how to read a price without decimals: 50 means 50.00 (whole) or 0.50 "
        "(cents)",
    )
    parser.add_argument(
        "--replace",
        action="store_true",
        help="remove the items that are not in the file",
    )


def add_export_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "file",
        nargs="?",
        type=Path,
        metavar="FILE",
        help="the CSV file to write [default: standard output]",
    )
    parser.add_argument(
        "--separator",
        choices=(",", ";"),
        default=",",
        help="the cell separator [default: ,]",
    )
    parser.add_argument(
        "--decimal",
        choices=(".", ","),
        default=".",
        help="the decimal separator in prices [default: .]",
    )
