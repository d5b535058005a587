"""``cartnet doctor``: tests the configured services and folders.

For the manual:

Each line of the output names one of these checks. An invalid ``cartnet.ini`` also gives
the exit status 1.

:check config: Loads ``cartnet.ini`` and the theme. As root, it also reads the theme as
    the owner of the data folder.
:check shop: Asks whether the web server on this machine is ready.
:check problems: Repeats the problems that the running shop reports.
:check upgrade: Warns if an upgrade is not finished.
:check disk: Writes a temporary file in the data, log and backup folders, and measures
    their free space and inodes.
:check database: On PostgreSQL, tests the login, the role's privileges, the shards, the
    encoding, ``fsync`` and ``synchronous_commit``.
:check name, certificate, address: Connect to ``[shop] url``, at up to four of its IP
    addresses. The URL must lead to this shop, and not to another shop with the same
    configuration.
:check headers, websockets, metrics: Test that the proxy passes on ``Host``,
    ``X-Forwarded-For``, ``X-Forwarded-Proto`` and WebSockets, and keeps ``/metrics``
    private.
:check mail: Sends a test email. It warns if the email's template fails, or if
    ``[mail] unpaid_per_client`` is not set.
:check stripe: Tests the secret key and its permission to read events and disputes, and
    says whether it is for test or live mode.
:check bucket: Writes, reads, lists and deletes one object under ``doctor/``.
:check backup: Tests that this shop's newest off-site backup has all its objects, and
    that the key decrypts it. It warns if the shop could not upload its last changes
    when it stopped. ``cartnet backup --verify`` tests the whole backup.
:check alerts: Says whether anyone would be told of a problem. It does not request
    ``[alerts] ping``, because that would tell your monitor that the shop is healthy.
:check rehearsal: Warns if the shop is a rehearsal, or if its data cannot be read. The
    doctor then contacts no outside service.
"""

import argparse

from cartnet.config.configuration import Configuration
from cartnet.tools.commands.options import CONFIG, DATA, Subparsers
lazy from cartnet.tools.doctor import command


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
    command.run(configuration, parsed.mail_to, no_mail=parsed.no_mail)
