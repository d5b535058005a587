"""``cartnet sample``: loads or removes the sample catalogue.

For the manual:

``--remove`` also removes the sale and the unedited shipping, tax and payment that
``--shop`` has added. If that leaves any of the three empty, it closes the shop.
"""

import argparse
from functools import partial

from cartnet.config.configuration import Configuration
from cartnet.tools.commands.options import CONFIG, CONSOLE, DATA, Subparsers
lazy from cartnet.ops.operator_login import operator_password
lazy from cartnet.server import command_reactor
lazy from cartnet.tools import sample


def add_parser(commands: Subparsers) -> None:
    parser = commands.add_parser(
        "sample",
        parents=[CONFIG, DATA, CONSOLE],
        help="load a sample catalogue with pictures",
        description="Load a sample catalogue through the shop's web server. Your own "
        "products stay as they are. In a new shop, the sample replaces the demo "
        "items A, B and C.",
    )
    action = parser.add_mutually_exclusive_group()
    action.add_argument(
        "--shop",
        action="store_true",
        help="also give a new shop a currency, shipping, tax, payment on delivery and "
        "a sale",
    )
    action.add_argument(
        "--remove", action="store_true", help="remove the sample catalogue instead"
    )


def run(parsed: argparse.Namespace, configuration: Configuration) -> int:
    url = parsed.url or sample.console_url(configuration)
    password = operator_password(parsed.password_file, configuration, parsed.url)
    job = partial(
        sample.run, url=url, password=password, remove=parsed.remove, shop=parsed.shop
    )
    print(command_reactor.run_reactor(job))
    return 0
