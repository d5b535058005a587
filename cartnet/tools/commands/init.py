"""``cartnet init``: sets up a server for a public shop."""

import argparse
import os
from pathlib import Path
from typing import Final

from cartnet.tools.commands.options import Subparsers
from cartnet.tools.init.option_types import parse_domain, parse_hosts
lazy from cartnet.tools.init import command

DESCRIPTION: Final = """\
Write cartnet.ini, cartnet.service and Caddyfile for a public shop, and print the
commands that start the shop. Existing files in FOLDER are kept.

  cartnet init --domain shop.example --start /etc/cartnet
      set up this server and open the shop
  cartnet init --start /etc/cartnet
      replace a lost server: if the folder has its cartnet.ini and there is no data
      yet, restore the shop from its bucket first
  cartnet init --domain shop.example --hosts 10.0.0.1,10.0.0.2,10.0.0.3 hosts
      write one folder for each host, with its certificates
"""


def add_parser(commands: Subparsers) -> None:
    parser = commands.add_parser(
        "init",
        help="set up a server for a public shop",
        description=DESCRIPTION,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument(
        "--domain",
        type=parse_domain,
        metavar="NAME",
        help="the shop's domain name [default: from [shop] url in an existing file]",
    )
    either = parser.add_mutually_exclusive_group()
    either.add_argument(
        "--start",
        action="store_true",
        help="also run the commands that install and start (or restart) the service",
    )
    either.add_argument(
        "--hosts",
        type=parse_hosts,
        default=(),
        metavar="A,B,C",
        help="the addresses at which the hosts reach each other",
    )
    parser.add_argument(
        "--from",
        dest="source",
        type=Path,
        metavar="FILE",
        help="with --hosts: keep the settings in FILE, the cartnet.ini of a shop that "
        "runs on the first host",
    )
    parser.add_argument("folder", type=Path, metavar="FOLDER")


def run(parsed: argparse.Namespace) -> int:
    command.run(parsed, os.urandom)  # noqa: TID251 (commands use the real system)
    return 0
