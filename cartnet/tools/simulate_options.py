"""The options of ``cartnet simulate``, apart from the slow-to-import simulator."""

from __future__ import annotations

import argparse
from pathlib import Path
from typing import Final

from cartnet.ops.option_types import integer_between

DESCRIPTION: Final = """\
Run a cluster's replicas, production code all of it, on simulated time, network and
disks, while customers shop and faults of every kind strike; then heal all, and hold
what is there, and what customers were told, against the guarantees. The seed draws the
cluster, its customers and its faults: one seed is one history, on any machine, and its
digest is the last line.
"""
EPILOG: Final = """\
exit status: 0 all is well, 127 the product crashed, 128 something that must come to
pass did not, 129 a guarantee was broken
"""

SEED_MAX: Final = 2**53 - 1
MINUTES_MAX: Final = 1440
"""One day."""

JOBS_MAX: Final = 256


def add_options(parser: argparse.ArgumentParser) -> None:
    """Add the options that select the seeds, their duration and the parallelism."""
    seed_options = parser.add_mutually_exclusive_group()
    seed_options.add_argument(
        "--seed",
        type=integer_between(0, SEED_MAX),
        default=1,
        metavar="N",
        help="which history [default: 1]",
    )
    seed_options.add_argument(
        "--seeds", metavar="A..B", help="all of these, one by one"
    )
    parser.add_argument(
        "--minutes",
        type=_minutes,
        default=1.0,
        metavar="M",
        help="virtual minutes of faults, before peace [default: 1]",
    )
    parser.add_argument(
        "--jobs",
        type=integer_between(1, JOBS_MAX),
        default=1,
        metavar="J",
        help="processes at work on --seeds [default: 1]",
    )
    parser.add_argument(
        "--upgrade-from",
        type=Path,
        metavar="FOLDER",
        help="the source of another release: a third of all clusters begin with it, and"
        " are upgraded meanwhile",
    )
    parser.add_argument(
        "--trace", action="store_true", help="a line for each event, as it happens"
    )


def _minutes(text: str) -> float:
    try:
        minutes = float(text)
    except ValueError:
        minutes = 0.0
    if not 0 < minutes <= MINUTES_MAX:
        raise argparse.ArgumentTypeError(
            f"{text!r} is no number above 0 and up to {MINUTES_MAX} (a day)"
        )
    return minutes
