"""``cartnet talk``: sends JSON requests from the terminal to a shop."""

from __future__ import annotations

import argparse

from cartnet.config.configuration import Configuration
from cartnet.tools.commands.options import CONFIG, Subparsers


def add_parser(commands: Subparsers) -> None:
    parser = commands.add_parser(
        "talk",
        parents=[CONFIG],
        help="type JSON requests to a running shop and see its replies",
    )
    parser.add_argument(
        "address",
        nargs="?",
        metavar="HOST:PORT",
        help="the replica to connect to [default: the first balancer that answers]",
    )
    parser.set_defaults(run=run)


def run(parsed: argparse.Namespace, configuration: Configuration) -> int:
    from cartnet.tools import talk

    return talk.run(configuration, parsed.address)
