"""``cartnet copy``: copies a shop to or from PostgreSQL."""

import argparse
import os
import sys
from typing import Final

from cartnet.config.configuration import Configuration
from cartnet.ops.errors import ToolError
from cartnet.tools import progress
from cartnet.tools.commands.options import CONFIG, DATA, Subparsers
lazy from cartnet.tools.backup import copy as copying
lazy from cartnet.tools.backup.live_shop import is_inventory_running

DESCRIPTION: Final = """\
Copy every user, cart, order and item, with sessions, passwords and idempotency keys.

  cartnet copy --to postgresql://USER@HOST/DATABASE    from the replicas' files
  cartnet copy --from postgresql://USER@HOST/DATABASE  into new files for all replicas

In both directions, use the replicas' configuration. If the files are on several
machines, first collect a majority of each group's files in one folder. Stop the shop
before you move it, because changes made during the copy are not included. Nothing is
overwritten, and each table is read back and verified. If a copy fails or is
interrupted, run it again.

The copy of a stopped shop continues its order and invoice numbers. So if the source is
started again, it skips order numbers and begins a new series of invoices. Replicas on
several hosts do not, and must stay off.
"""


def add_parser(commands: Subparsers) -> None:
    parser = commands.add_parser(
        "copy",
        parents=[CONFIG, DATA],
        help="copy a whole shop from replica files to PostgreSQL, or back",
        description=DESCRIPTION,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    direction = parser.add_mutually_exclusive_group(required=True)
    direction.add_argument(
        "--to",
        metavar="URL",
        help="copy the shop from the replicas' files into the empty PostgreSQL "
        "database at URL",
    )
    direction.add_argument(
        "--from",
        dest="source",
        metavar="URL",
        help="copy the shop from the PostgreSQL database at URL into new replica files",
    )


def run(parsed: argparse.Namespace, configuration: Configuration) -> int:
    try:
        into_database, into_files = copying.into_database, copying.into_files
    except ImportError as error:
        raise ToolError(
            f"copy needs the PostgreSQL driver ({error}): run pip install "
            "'.[postgresql]' in cartnet's source directory"
        ) from None
    with progress.cleared():
        if parsed.to is not None:
            copied = into_database(
                configuration,
                parsed.to,
                progress.show,
                os.urandom,  # noqa: TID251 (commands use the real system)
                lambda: is_inventory_running(configuration),
            )
            destination = "into the database"
        else:
            copied = into_files(
                configuration,
                parsed.source,
                progress.show,
                os.urandom,  # noqa: TID251 (commands use the real system)
            )
            destination = f"into {configuration.data}"
    sys.stdout.write(f"copied {destination}: {copied}\n")
    return 0
