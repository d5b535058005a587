"""Temporary folders for a shop's unencrypted data, which must not be left behind."""

import fcntl
import os
import shutil
import signal
import threading
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from tempfile import TemporaryDirectory, gettempdir
from typing import Final

_SUFFIX: Final = ".cartnet-workspace"


@contextmanager
def workspace(prefix: str, parent: Path | None = None) -> Iterator[Path]:
    """Yield a new private folder, and delete it afterwards.

    Meanwhile, SIGTERM and SIGHUP raise :class:`KeyboardInterrupt`. If the process is
    killed, the next workspace in the same place deletes the folder.

    :param parent: where to create the folder, if not among the temporary files.
    """
    parent = parent or Path(gettempdir())
    _delete_abandoned(parent)
    with (
        _interrupting_on_signals(),
        TemporaryDirectory(_SUFFIX, prefix, parent) as folder,
        _open_folder(Path(folder)) as descriptor,
    ):
        # Where folders cannot be locked, none counts as abandoned either.
        with suppress(OSError):
            fcntl.flock(descriptor, fcntl.LOCK_EX)
        yield Path(folder)


def _delete_abandoned(parent: Path) -> None:
    for folder in parent.glob(f"*{_SUFFIX}"):
        with suppress(OSError), _open_folder(folder) as descriptor:
            # An empty folder may be so new that its process has yet to lock it.
            if os.listdir(descriptor):
                fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
                shutil.rmtree(folder)


@contextmanager
def _open_folder(folder: Path) -> Iterator[int]:
    descriptor = os.open(folder, os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW)
    try:
        yield descriptor
    finally:
        os.close(descriptor)


@contextmanager
def _interrupting_on_signals() -> Iterator[None]:
    """Treat stop signals like Ctrl-C, unless they are already handled or ignored."""
    with ExitStack() as undo:
        if threading.current_thread() is threading.main_thread():
            for number in (signal.SIGTERM, signal.SIGHUP):
                if signal.getsignal(number) == signal.SIG_DFL:
                    signal.signal(number, signal.default_int_handler)
                    undo.callback(signal.signal, number, signal.SIG_DFL)
        yield
