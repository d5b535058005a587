"""``cartnet doctor``: tests the configured services and folders."""

from __future__ import annotations

import argparse

from cartnet.config.configuration import Configuration
from cartnet.tools.commands.options import CONFIG, DATA, Subparsers


def add_parser(commands: Subparsers) -> None:
    parser = commands.add_parser(
        "doctor",
        parents=[CONFIG, DATA],
        help="test the public address, mail, Stripe, the bucket and the disks",
        description="Test the services and folders that the configuration names, and"
        " say what to do about each failure. Run it in the shop's folder,"
        " as the shop's user. It sends one test mail. The exit status is 1"
        " if a check has failed, and 0 if there are only warnings.",
    )
    mail = parser.add_mutually_exclusive_group()
    mail.add_argument(
        "--mail-to",
        metavar="ADDRESS",
        help="the recipient of the test mail [default: [mail] owner, or else [mail]"
        " from]",
    )
    mail.add_argument("--no-mail", action="store_true", help="send no test mail")


def run(parsed: argparse.Namespace, configuration: Configuration) -> int:
    from cartnet.tools.doctor import command

    command.run(configuration, parsed.mail_to, no_mail=parsed.no_mail)
