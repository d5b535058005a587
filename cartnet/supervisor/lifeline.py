"""Two pipes that connect a child process to its supervisor.

The child's standard input is a pipe that is never written to. It closes when the
supervisor exits for any reason, and the child then stops. The child writes one line to
file descriptor 3 when its replica has started.
"""

import os
import signal
import threading
from contextlib import suppress
from typing import Final

from cartnet.base.limits import STOP_SECONDS_MAX

SUPERVISED: Final = "CARTNET_SUPERVISED"
"""An environment variable that is set in supervised child processes."""

STARTED_FD: Final = 3
STARTED: Final = b"started\n"


def exit_with_parent(fd: int = 0) -> None:
    """Send SIGTERM to this process when the pipe ``fd`` closes.

    A thread watches the pipe, so this also works before the reactor starts and while it
    is busy. If the process does not stop in time, it exits forcibly.
    """
    threading.Thread(target=_wait_for_end, args=(fd,), daemon=True).start()


def _wait_for_end(fd: int) -> None:
    with suppress(OSError):
        while os.read(fd, 4096):
            pass
    os.kill(os.getpid(), signal.SIGTERM)
    threading.Event().wait(STOP_SECONDS_MAX + 1)
    os._exit(1)


def report_started() -> None:
    """Report to the supervisor, if there is one, that the replica has started."""
    if os.environ.pop(SUPERVISED, None) is None:
        return
    with suppress(OSError):
        os.write(STARTED_FD, STARTED)
        os.close(STARTED_FD)
