"""The entry point of each child process of ``twistd cartnet --processes``.

A child runs twistd with one replica, and stops when its parent exits.
"""

import os
import sys
from collections.abc import Sequence

lazy from twisted.scripts.twistd import run

from cartnet.supervisor import lifeline


def command(name: str, options: Sequence[str]) -> list[str]:
    """Return the command line of a child process that runs the replica ``name``.

    :param options: further command-line options, passed on from this process.
    """
    twistd = [sys.executable, "-P", "-m", __name__, "-n", "--pidfile=", "cartnet"]
    return [*twistd, "--replica", name, "--admin", "none", *options]


def main() -> None:
    """Run twistd with this process's arguments."""
    # Leave the process group, so that Ctrl-C reaches only the supervisor. It then stops
    # its children. This must come before the slow import of twistd.
    os.setpgid(0, 0)
    lifeline.exit_with_parent()
    run()


if __name__ == "__main__":
    main()
