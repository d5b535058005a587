"""The command line of the rolling upgrade test."""

import argparse
import shutil
import sys
import tempfile
import time
from pathlib import Path

from tests.system.upgrade.rolling_upgrade import WAITED_SECONDS_MAX, upgrade


def main() -> int:
    parser = argparse.ArgumentParser(
        prog="python -m tests.system.upgrade",
        description="Upgrade the previous release's processes to the current code one"
        " by one, while shoppers and a live check use the cluster, and continue until"
        " all tables have been scrubbed. The exit status is 0 if all checks pass."
        " Otherwise it is 1, and the folder is kept unless only the time limit was"
        " missed.",
    )
    parser.add_argument(
        "--minutes",
        type=float,
        default=2,
        metavar="M",
        help="the minimum duration [default: 2]",
    )
    parser.add_argument(
        "--seed",
        type=int,
        default=int(time.time()),
        metavar="N",
        help="the seed for the upgrade order and the faults; real timing varies, "
        "so it does not replay a run [default: the time]",
    )
    options = parser.parse_args()
    folder = Path(tempfile.mkdtemp(prefix="upgrade-"))
    try:
        outcome = upgrade(folder / "cluster", options.seed, 60 * options.minutes)
    except AssertionError as error:
        print(f"BROKEN  {error}\nthe cluster's folder was kept: {folder / 'cluster'}")
        return 1
    print("\n".join(outcome.lines))
    shutil.rmtree(folder)
    if outcome.longest > WAITED_SECONDS_MAX:
        print(f"BROKEN  a call took more than {WAITED_SECONDS_MAX:g} s")
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
