"""``cartnet simulate``: simulates a cluster under faults."""

import argparse
from pathlib import Path
from typing import Final

from cartnet.ops.option_types import integer_between
from cartnet.tools.commands.options import Subparsers
lazy from cartnet.tools import simulate

DESCRIPTION: Final = """\
Run a cluster's production code on a simulated clock, network and disks, while
customers shop and faults of every kind are injected. Then heal all faults, and check
the stored data and the customers' responses against the guarantees. The seed determines
the cluster, its customers and its faults, so it gives the same history on any machine.
The last line of the output is that history's digest.
"""
EPILOG: Final = """\
exit status: 0 all checks passed, 127 the product crashed, 128 a liveness check timed
out, 129 a guarantee was broken
"""

SEED_MAX: Final = 2**53 - 1
MINUTES_MAX: Final = 1440
"""The largest value of ``--minutes``: one day."""

JOBS_MAX: Final = 256


def add_parser(commands: Subparsers) -> None:
    parser = commands.add_parser(
        "simulate",
        help="simulate a whole cluster under injected faults",
        description=DESCRIPTION,
        epilog=EPILOG,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    seed_options = parser.add_mutually_exclusive_group()
    seed_options.add_argument(
        "--seed",
        type=integer_between(0, SEED_MAX),
        default=1,
        metavar="N",
        help="the random seed that determines the simulation [default: 1]",
    )
    seed_options.add_argument(
        "--seeds", metavar="A..B", help="run one simulation for each seed from A to B"
    )
    duration_options = parser.add_mutually_exclusive_group()
    duration_options.add_argument(
        "--minutes",
        type=_minutes,
        default=1.0,
        metavar="M",
        help="how many simulated minutes to inject faults for [default: 1]",
    )
    duration_options.add_argument(
        "--quick",
        action="store_true",
        help="inject frequent faults for 5 simulated seconds; every fourth seed "
        "runs as with --minutes 0.25",
    )
    parser.add_argument(
        "--jobs",
        type=integer_between(1, JOBS_MAX),
        default=1,
        metavar="J",
        help="with --seeds: how many simulations to run in parallel [default: 1]",
    )
    parser.add_argument(
        "--upgrade-from",
        type=Path,
        metavar="FOLDER",
        help="test an upgrade: a third of the simulated clusters start on the "
        "previous release, whose source is in FOLDER, and are upgraded while they run",
    )
    parser.add_argument(
        "--trace",
        action="store_true",
        help="print a line for each event of the simulation",
    )


def run(parsed: argparse.Namespace) -> int:
    return simulate.run(parsed)


def _minutes(text: str) -> float:
    try:
        minutes = float(text)
    except ValueError:
        minutes = 0.0
    if not 0 < minutes <= MINUTES_MAX:
        raise argparse.ArgumentTypeError(
            f"{text!r} is not a number above 0 and up to {MINUTES_MAX} (a day)"
        )
    return minutes
