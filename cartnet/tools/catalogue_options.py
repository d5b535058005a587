"""The options of ``import-catalog`` and ``export-catalog``.

They are in a separate module because the spreadsheet readers are slow to import.
"""

from __future__ import annotations

import argparse
from pathlib import Path

from cartnet.base.limits import STOCK_MAX
from cartnet.ops.option_types import integer_between

DESCRIPTION = """\
Have a file of your shop's count as the catalogue, as a whole or not at all: CSV, a
workbook of Excel or LibreOffice, or what another shop has exported.
"""


def add_import_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("file", type=Path, metavar="FILE")
    parser.add_argument(
        "--dry-run", action="store_true", help="change nothing, and say what would"
    )
    parser.add_argument(
        "--columns",
        metavar="NAMES",
        help="which is which, where their names do not tell: name=Titel,price=VK;"
        " stock= leaves one out",
    )
    parser.add_argument(
        "--stock",
        type=integer_between(0, STOCK_MAX),
        metavar="N",
        help="of new items for which the file names none [default: 0]",
    )
    parser.add_argument(
        "--prices",
        choices=("whole", "cents"),
        help="what whole numbers are: 50 is 50.00, or 0.50",
    )
    parser.add_argument(
        "--replace",
        action="store_true",
        help="remove items that the file does not have",
    )


def add_export_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "file", nargs="?", type=Path, metavar="FILE", help="[default: standard output]"
    )
    parser.add_argument(
        "--separator", choices=(",", ";"), default=",", help="of cells [default: ,]"
    )
    parser.add_argument(
        "--decimal", choices=(".", ","), default=".", help="of prices [default: .]"
    )
