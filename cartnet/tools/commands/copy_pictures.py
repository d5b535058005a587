"""``cartnet copy-pictures``: copies linked pictures into the shop."""

import argparse
from functools import partial
from typing import Final

from cartnet.config.configuration import Configuration
from cartnet.tools import progress
from cartnet.tools.commands.options import CONFIG, CONSOLE, DATA, Subparsers
lazy from cartnet.ops.operator_login import operator_password
lazy from cartnet.server import command_reactor
lazy from cartnet.tools.copy_pictures import command
lazy from cartnet.tools.rehearsal import refuse_in_rehearsal
lazy from cartnet.tools.sample import console_url

SOME_NOT_COPIED: Final = 3
"""The exit status if the command has finished, but some pictures are still linked."""

DESCRIPTION: Final = f"""\
Download the pictures that items link to, upload them to the running shop, and point the
items at the copies. Run it again to continue after an interruption, or to retry the
pictures that failed. The exit status is 0 if all pictures were copied,
{SOME_NOT_COPIED} if some were not, and 1 if the command could not finish.
"""


def add_parser(commands: Subparsers) -> None:
    parser = commands.add_parser(
        "copy-pictures",
        parents=[CONFIG, DATA, CONSOLE],
        help="download the pictures that items link to, and store them in the shop",
        description=DESCRIPTION,
    )
    parser.add_argument(
        "--allow-private",
        action="store_true",
        help="also download from this machine and from private networks; use this only "
        "if you trust every address in the catalogue",
    )


def run(parsed: argparse.Namespace, configuration: Configuration) -> int:
    if parsed.url is None:
        refuse_in_rehearsal(configuration, "download pictures")
    job = partial(
        command.run,
        url=parsed.url or console_url(configuration),
        password=operator_password(parsed.password_file, configuration, parsed.url),
        allow_private=parsed.allow_private,
    )
    with progress.cleared():
        counts = command_reactor.run_reactor(job)
    print(command.describe_result(counts))
    return SOME_NOT_COPIED if counts.failed else 0
