"""``cartnet check``: checks a shop against the guarantees.

For the manual:

To check files that you have collected from several hosts, name their folder with
``--data``.

**A live check creates four products that real customers can see** while it runs. It
leaves behind up to about thirty accounts with their orders, which you must not ship. If
the shop requires an email address and sends mail, the check places no order. Do not run
``reset-inventory`` during the check.

- Responses are linearizable if a single sequence of all the operations explains every
  response. A seed does not reproduce a run.
- The output line ``L1`` reports the longest time that clients waited for each group. A
  very low rate limit can fail the check, as if the cluster had not recovered.
- ``--chaos`` acts only on groups of three or more replicas, and never damages files.
- The ``--history`` file has no secrets. In each line, ``invoked`` and ``returned`` are
  the positions of the request and the response among all events, and ``called`` and
  ``ended`` are their times in seconds.
- On Ctrl-C, SIGTERM or SIGHUP, the check cleans up and verifies what it has recorded.
  It exits with 130 if it finds no violation. After SIGKILL, restart any replica that it
  killed, and remove its products yourself.
"""

import argparse
import sys
from typing import Final

from cartnet.config.configuration import Configuration
from cartnet.tools import progress
from cartnet.tools.commands.options import CONFIG, DATA, Subparsers
from cartnet.verification.live import options as live_options
lazy from cartnet.ops.operator_login import operator_password
lazy from cartnet.ops.rehearsal import with_rehearsal
lazy from cartnet.verification.live import command
lazy from cartnet.verification.offline import check

DESCRIPTION: Final = """\
Check the files of a stopped cluster against cartnet's guarantees. The files are copied
to a temporary folder (see TMPDIR) and are never changed. Missing files are listed, and
checks that need them are skipped.

  files  every file is readable, has intact metadata and belongs to its replica
  S1     committed entries are in the logs of a majority, and no group has lost its
         majority; a file counts as lost if it is new, or if it is missing while its
         host's files for all other groups are present
  S2     no log is ahead of its replica's term
  S3     log checksums match, no entry is missing, and entries with the same index and
         term are equal
  S4     tables match their stored digest, and replicas have the same digest at the
         same index; a file that is behind is first caught up from the logs
  S6     no idempotency key took effect twice
  S7     for each item, initial stock + changes - current stock = units sold
  S8     orders and the stock allocated to them match, in both directions; the parts of
         each total add up; refunds stay within their order and match their restocks;
         each discount code's count equals its uses
  S9     each username is on one shard, the one that the directory assigns it to;
         each account is linked to its orders on other shards
  B1     each series of invoice numbers is consecutive, no number is used twice, and
         dates never go back
  B2     no invoice or credit note has vanished, or differs from its ledger row
  B3     at each tax rate, an order's invoices less its credit notes equal the order
         less its refunds
  B4     every numbered document is in the ledger; a difference that the shop will
         repair by itself after a restore is reported as a note, not as a problem
  P7     money that a customer's bank may return is not also refunded or due
  W1     every withdrawal's acknowledgement is sent, queued, or listed as undelivered
"""

EPILOG: Final = """\
exit status: 0 if no problem was found, 1 if a guarantee is violated, 2 if the check
could not run (the configuration is unreadable, there are no files, a running process
has a file locked, or with --live the cluster does not respond)
"""


def add_parser(commands: Subparsers) -> None:
    parser = commands.add_parser(
        "check",
        parents=[CONFIG, DATA],
        help="check that the shop's data is consistent, in a stopped cluster's "
        "database files or on a running cluster",
        description=DESCRIPTION + live_options.DESCRIPTION,
        epilog=EPILOG,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    live_options.add_options(parser)


def run(parsed: argparse.Namespace, configuration: Configuration) -> int:
    if (problem := live_options.usage_error(parsed)) is not None:
        parsed.misused(problem)
    if parsed.live:
        return _check_live(parsed, configuration)
    with progress.cleared():
        report = check.run(configuration, progress.show)
    for line in report.lines():
        sys.stdout.write(f"{line}\n")
    return 0 if report.clean else 1


def _check_live(parsed: argparse.Namespace, configuration: Configuration) -> int:
    return command.run(
        with_rehearsal(configuration),
        operator_password(parsed.password_file, configuration, url=None),
        live_options.options(parsed),
        parsed.report,
        parsed.history,
        progress.show,
    )
