"""``cartnet export-catalog``: exports the catalogue as a CSV file.

For the manual:

For spreadsheet programs in most of Europe, add ``--separator ';' --decimal ,``. If the
export fails, the command leaves ``FILE`` as it was, and exits with status 1.

A large catalogue is exported page by page, so the file is not a snapshot.
"""

from __future__ import annotations

import argparse
from pathlib import Path

from cartnet.config.configuration import Configuration
from cartnet.tools import progress
from cartnet.tools.commands.options import CONFIG, CONSOLE, DATA, Subparsers


def add_parser(commands: Subparsers) -> None:
    parser = commands.add_parser(
        "export-catalog",
        parents=[CONFIG, DATA, CONSOLE],
        help="export the catalogue as a CSV file that can be imported again",
    )
    parser.add_argument(
        "file",
        nargs="?",
        type=Path,
        metavar="FILE",
        help="the CSV file to write [default: standard output]",
    )
    parser.add_argument(
        "--for-editing",
        action="store_true",
        help="add a column by which an import finds the cells that you have edited,"
        " and leaves the others as they are in the shop",
    )
    parser.add_argument(
        "--separator",
        choices=(",", ";"),
        default=",",
        help="the character between the columns of the CSV file [default: ,]",
    )
    parser.add_argument(
        "--decimal",
        choices=(".", ","),
        default=".",
        help="the decimal separator in prices [default: .]",
    )


def run(parsed: argparse.Namespace, configuration: Configuration) -> int:
    from cartnet.tools import catalogue

    with progress.cleared():
        catalogue.export_catalogue(parsed, configuration)
    return 0
