"""The options of ``check --live``, in a module that is quick to import."""

import argparse
import re
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from cartnet.ops.option_types import integer_between

LIVE_SECONDS_MAX: Final = 3_600
"""The maximum duration of a live check. It is limited because all recorded calls must
be checked for linearizability afterwards.
"""

LIVE_USERS_MAX: Final = 10
"""The most accounts that a live check may create. They stay in the shop afterwards."""


DESCRIPTION: Final = """\

--live checks a running cluster instead. Simulated customers shop through its balancers
for a while, and the responses they get must be linearizable. They use only their own
accounts and items, whose names begin with "check-". At the end the items are removed,
the carts emptied and the sessions closed; the accounts and their orders remain. The
check needs the operator's password and does not affect other customers.

With --chaos it also kills, pauses and isolates replicas and transfers leadership, one
replica at a time, and undoes each fault. An outage is not a violation, but every
customer must have a response within a minute after the workload stops.

  cartnet check --live
  cartnet check --live --seconds 60 --chaos --report report.html
"""

SEED_MAX: Final = 9_999_999_999
"""The largest value of ``--seed``. It is large enough to allow a Unix timestamp."""


@dataclass(frozen=True)
class LiveOptions:
    """The settings of a live check.

    :ivar seconds: how long the workload runs.
    :ivar seed: the seed for the customers' random choices.
    :ivar chaos: whether faults are injected.
    """

    seconds: float = 30.0
    users: int = 3
    seed: int = 1
    chaos: bool = False


def add_options(parser: argparse.ArgumentParser) -> None:
    """Add ``--live`` and the options that require it."""
    parser.add_argument(
        "--live",
        action="store_true",
        help="check the running cluster with simulated customers",
    )
    live = parser.add_argument_group("with --live")
    for name, kind, metavar, help_text in (
        (
            "--seconds",
            _seconds,
            "S",
            "how many seconds the simulated customers shop for, 1 to "
            f"{LIVE_SECONDS_MAX} [default: 30]",
        ),
        (
            "--users",
            integer_between(1, LIVE_USERS_MAX),
            "N",
            f"how many test accounts to shop with, 1 to {LIVE_USERS_MAX} [default: 3]",
        ),
        (
            "--seed",
            integer_between(0, SEED_MAX),
            "N",
            "the random seed for the simulated customers [default: 1]",
        ),
        ("--report", Path, "FILE.html", "write an HTML report with a timeline"),
        (
            "--history",
            Path,
            "FILE.jsonl",
            "write every simulated customer's API calls to this file, as JSON lines",
        ),
        (
            "--password-file",
            Path,
            "FILE",
            "read the operator's password from FILE [default: from the "
            "configuration, or from the data directory]",
        ),
    ):
        live.add_argument(name, type=kind, metavar=metavar, help=help_text)
    live.add_argument(
        "--chaos",
        action="store_true",
        help="also kill, pause and isolate replicas during the check; needs "
        "[admin] chaos = yes in the configuration",
    )


def options(parsed: argparse.Namespace) -> LiveOptions:
    default = LiveOptions()
    return LiveOptions(
        default.seconds if parsed.seconds is None else parsed.seconds,
        default.users if parsed.users is None else parsed.users,
        default.seed if parsed.seed is None else parsed.seed,
        parsed.chaos,
    )


def usage_error(parsed: argparse.Namespace) -> str | None:
    """Return an error message if the options conflict, or None."""
    if not parsed.live:
        for name in (
            "seconds",
            "users",
            "seed",
            "report",
            "history",
            "password_file",
            "chaos",
        ):
            if getattr(parsed, name) not in (None, False):
                return f"--{name.replace('_', '-')} requires --live"
    files = [each.resolve() for each in (parsed.report, parsed.history) if each]
    if len(set(files)) < len(files):
        return (
            "--report and --history must be different files, but both are "
            f"{parsed.report}"
        )
    return None


def _seconds(text: str) -> float:
    seconds = float(text) if re.fullmatch(r"[0-9]{1,4}(\.[0-9]+)?", text) else 0.0
    if not 1 <= seconds <= LIVE_SECONDS_MAX:
        raise argparse.ArgumentTypeError(
            f"{text!r} is not a number from 1 to {LIVE_SECONDS_MAX}"
        )
    return seconds
