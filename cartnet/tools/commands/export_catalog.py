"""``cartnet export-catalog``: exports the catalogue as a CSV file.

For the manual:

For spreadsheet programs in most of Europe, add ``--separator ';' --decimal ,``. If the
export fails, the command leaves ``FILE`` as it was, and exits with status 1.

A large catalogue is exported page by page, so the file is not a snapshot.
"""

import argparse
from pathlib import Path

from cartnet.config.configuration import Configuration
from cartnet.tools import progress
from cartnet.tools.commands.options import CONFIG, CONSOLE, DATA, Subparsers
lazy from cartnet.tools import catalogue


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
    digests = parser.add_mutually_exclusive_group()
    digests.add_argument(
        "--for-editing",
        action="store_true",
        default=True,
        help="add the column export_digest, by which an import into this shop applies"
        " only the cells that you have edited; this is the default",
    )
    digests.add_argument(
        "--no-digest",
        action="store_false",
        dest="for_editing",
        help="leave out that column, for a program that does not expect it",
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
    with progress.cleared():
        catalogue.export_catalogue(parsed, configuration)
    return 0
