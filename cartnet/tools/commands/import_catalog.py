"""``cartnet import-catalog``: imports items from a file.

For the manual:

The command gives up after 30 s without progress. If it was interrupted, run it again.

- A price list or a feed sets the stock that it gives, even if units have been sold
  since it was made. ``--columns stock=`` ignores its stock.
- ``--columns compare_at_price=`` ignores all of the file's sales.
- In ``--columns``, write a column's letter in upper case. If another column has the
  title ``C``, write ``column C`` for the third column. ``hidden=`` ignores all columns
  about visibility. A known title keeps its meaning: yes under ``Published`` means
  visible, even with ``hidden=Published``.
- Without ``--sheet``, if some sheets have prices or stock, only those are read. A sheet
  with other values for an earlier sheet's SKUs is skipped. If ``--replace`` would then
  remove one of that sheet's items, the import fails.
- Without ``--header-row``, the header is the row near the top with the most known
  titles. Without ``--encoding``, a file that is not Unicode is read in the Windows
  code page of the shop's country, and a warning quotes some words to check.
- In ``--omit-rows``, ``500-`` means from row 500 to the end.
- ``--correct`` applies to every sheet, unless you name one. ``F[few]=3`` matches only
  whole cells, and ignores case.
- ``--prices thousands`` and ``--prices decimals`` both read 50 as 50.00.
- ``--weights`` also makes the import read a list's ``Weight`` column that names no
  unit.
- A price of 0 creates no item and replaces no higher price, except in cartnet's own
  export. The row's other cells apply, and ``--replace`` keeps its item. With
  ``--omit-zero-prices``, the whole row is left out, so ``--replace`` removes its item.
- With ``--heading-names``, ``8`` under the heading ``Steel channel`` becomes
  ``Steel channel 8``. If there are several sheets, this option and
  ``--heading-categories`` use the sheet's name in place of a missing heading.
"""

import argparse
import sys
from pathlib import Path
from typing import Final

from cartnet.base.limits import STOCK_MAX
from cartnet.config.configuration import Configuration
from cartnet.ops.option_types import integer_between
from cartnet.tools import progress
from cartnet.tools.commands.options import CONFIG, CONSOLE, DATA, Subparsers
lazy from cartnet.tools import catalogue

DESCRIPTION: Final = """\
Import items into the catalogue from a CSV file, an Excel or LibreOffice workbook, a
product feed, or another shop's export. The import is atomic: it applies all of its
changes or none.
"""


def add_parser(commands: Subparsers) -> None:
    parser = commands.add_parser(
        "import-catalog",
        parents=[CONFIG, DATA, CONSOLE],
        help="import items from a CSV file (id,name,price,stock), a spreadsheet or "
        "another shop's export",
        description=DESCRIPTION,
    )
    parser.add_argument("file", type=Path, metavar="FILE")
    parser.add_argument(
        "--dry-run",
        action="store_true",
        help="show what the import would change, without changing the shop",
    )
    parser.add_argument(
        "--sheet",
        action="append",
        default=[],
        metavar="NAME",
        help="a sheet of the workbook to import; repeat it for several [default: every "
        "visible sheet with a recognised header]",
    )
    parser.add_argument(
        "--header-row",
        action="append",
        default=[],
        metavar="N",
        help="the number of the row with the columns' titles, or 0 if there is none; "
        "give it once, or once for each --sheet",
    )
    parser.add_argument(
        "--columns",
        action="append",
        default=[],
        metavar="NAMES",
        help="the title or the letter of the column that holds each item field, such"
        " as name=Titel,price=C; leave the column empty, as in stock=, to skip"
        " that field; name_suffix=B+C appends columns to the name, option=Size+Colour"
        " makes variants with these named options, and price=C+D"
        " makes one variant for each price column; give the option once, or once"
        " for each --sheet",
    )
    parser.add_argument(
        "--omit-rows",
        action="append",
        default=[],
        metavar="ROWS",
        help="the rows to leave out, such as 14,20-30,500-; give it once, or once for "
        "each --sheet",
    )
    parser.add_argument(
        "--correct",
        action="append",
        default=[],
        metavar="CELL=TEXT",
        help="override a cell's text, as in C14=9.50 or Mugs!C14=9.50; F[few]=3"
        " corrects every cell of column F that says few; the option may be repeated",
    )
    parser.add_argument(
        "--omit-hidden-rows",
        action="store_true",
        help="leave out the rows that are hidden in the workbook",
    )
    parser.add_argument(
        "--encoding",
        metavar="NAME",
        help="the encoding of a text file, such as UTF-8 or Windows-1250",
    )
    parser.add_argument(
        "--heading-categories",
        action="store_true",
        help="use each heading between the rows as the category of the rows below it",
    )
    parser.add_argument(
        "--heading-names",
        action="store_true",
        help="use each heading between the rows as a prefix for the item names below"
        " it",
    )
    parser.add_argument(
        "--stock",
        type=integer_between(0, STOCK_MAX),
        metavar="N",
        help="the stock to give each new item that has no stock in the file "
        "[default: 0]",
    )
    parser.add_argument(
        "--prices",
        choices=("whole", "cents", "thousands", "decimals"),
        help="how to read an ambiguous price: 50 means 50.00 (whole) or 0.50 "
        "(cents), and 1.279 means 1279.00 (thousands) or 1.28 (decimals)",
    )
    parser.add_argument(
        "--weights",
        choices=("g", "kg", "oz", "lb"),
        help="the unit of the weights, if the file does not state one",
    )
    parser.add_argument(
        "--skip-bad-rows",
        action="store_true",
        help="list the rows that cannot be read, and import the others",
    )
    parser.add_argument(
        "--keep-repeats",
        action="store_true",
        help="if different rows share a SKU, import each as its own item, with an id"
        " made from its name",
    )
    parser.add_argument(
        "--merge-repeats",
        action="store_true",
        help="merge rows that agree in every imported column, even if an ignored"
        " column differs",
    )
    zero_prices = parser.add_mutually_exclusive_group()
    zero_prices.add_argument(
        "--omit-zero-prices",
        action="store_const",
        const=True,
        help="leave out the rows whose price is 0, with all their cells",
    )
    zero_prices.add_argument(
        "--allow-zero-prices",
        action="store_const",
        const=False,
        dest="omit_zero_prices",
        help="import a price of 0, which makes the item free",
    )
    parser.add_argument(
        "--ignore-tax",
        action="store_true",
        help="ignore the file's tax rates and tax classes",
    )
    parser.add_argument(
        "--update-options",
        action="store_true",
        help="give existing products the options and variants that new ones would get",
    )
    parser.add_argument(
        "--create-products",
        action="store_true",
        help="create the unknown items of a delivery, as hidden products",
    )
    parser.add_argument(
        "--content-from-options",
        action="store_true",
        help="use an option such as 250 g as the net content of an item that has none",
    )
    parser.add_argument(
        "--signed-stock",
        choices=("add", "set"),
        help="whether a stock such as +12 or -3 is added to the present stock, or"
        " replaces it. Without this, +12 is refused for a product that you have",
    )
    repeated = parser.add_mutually_exclusive_group()
    repeated.add_argument(
        "--add-again",
        type=integer_between(0, STOCK_MAX),
        default=0,
        metavar="N",
        help="add a delivery although its items had one within the last day; the"
        " refusal gives N, which works only once",
    )
    repeated.add_argument(
        "--same-delivery",
        default="",
        metavar="ID",
        help="add only the difference to a delivery of the last day; the refusal gives"
        " its ID",
    )
    parser.add_argument(
        "--all-cells",
        action="store_true",
        help="import even the unedited cells of this shop's export, and the prices and"
        " stock of any other export that may be outdated",
    )
    parser.add_argument(
        "--replace",
        action="store_true",
        help="also remove the shop's items that are not in the imported file",
    )


def run(parsed: argparse.Namespace, configuration: Configuration) -> int:
    with progress.cleared():
        lines = catalogue.import_catalogue(parsed, configuration)
    sys.stdout.write("".join(f"{line}\n" for line in lines))
    return 0
