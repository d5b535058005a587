"""``cartnet databases``: shows the tables in the replicas' files.

For the manual:

It also works while the cluster runs.
"""

import argparse
import sys
from typing import Final

from cartnet.config.configuration import Configuration
from cartnet.ops.option_types import integer_between
from cartnet.tools.commands.options import CONFIG, DATA, Subparsers
lazy from cartnet.tools import databases

ROWS_MAX: Final = 1_000_000


def add_parser(commands: Subparsers) -> None:
    parser = commands.add_parser(
        "databases",
        parents=[CONFIG, DATA],
        help="show the tables in each replica's database file",
    )
    parser.add_argument(
        "--rows",
        type=integer_between(0, ROWS_MAX),
        default=3,
        metavar="N",
        help="the number of rows to show per table [default: 3]",
    )


def run(parsed: argparse.Namespace, configuration: Configuration) -> int:
    for line in databases.describe(configuration, parsed.rows):
        sys.stdout.write(f"{line}\n")
    return 0
