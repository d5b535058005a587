"""The command line of the rolling upgrade test."""

from __future__ import annotations

import argparse
import shutil
import sys
import tempfile
import time
from pathlib import Path

from tests.released import LATEST, RELEASES
from tests.system.upgrade.rolling_upgrade import WAITED_SECONDS_MAX, upgrade


def main() -> int:
    parser = argparse.ArgumentParser(
        prog="python -m tests.system.upgrade",
        description="Replace the processes of a release by today's version, one by"
        " one, while people shop and a live check judges, and go on past the next"
        " recounts of all tables. Exit status 0: all is well; 1: something is wrong,"
        " the lines say what, and the folder is left.",
    )
    parser.add_argument(
        "--minutes",
        type=float,
        default=2,
        metavar="M",
        help="how long it lasts at least [default: 2]",
    )
    parser.add_argument(
        "--seed",
        type=int,
        default=int(time.time()),
        metavar="N",
        help="draws the order, and who is killed and who is away; real processes do"
        " not repeat themselves, so it is no replay [default: the time]",
    )
    parser.add_argument(
        "--release",
        choices=RELEASES,
        default=LATEST,
        help=f"the release to start with [default: {LATEST}]",
    )
    options = parser.parse_args()
    folder = Path(tempfile.mkdtemp(prefix="upgrade-"))
    try:
        outcome = upgrade(
            folder / "cluster", options.seed, 60 * options.minutes, options.release
        )
    except AssertionError as error:
        print(f"BROKEN  {error}\nthe cluster's folder is left: {folder / 'cluster'}")
        return 1
    print("\n".join(outcome.lines))
    shutil.rmtree(folder)
    if outcome.longest > WAITED_SECONDS_MAX:
        print(f"BROKEN  nobody waits for more than {WAITED_SECONDS_MAX:g} s")
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
