"""Runs Pillow in a child process with limits on memory and time.

A small file can describe an enormous picture, or crash a decoder. Neither may harm the
replicas that share the console's process.
"""

from __future__ import annotations

import pickle
import signal
import sys
from contextlib import suppress
from typing import TYPE_CHECKING, Final, NamedTuple

from twisted.internet.defer import DeferredLock

from cartnet.base.child_process import limit_memory, start_child
from cartnet.base.errors import ApiError

if TYPE_CHECKING:
    import subprocess

    from twisted.internet.interfaces import IDelayedCall

    from cartnet.base.environment import Environment

PICTURE_PIXELS_MAX: Final = 64_000_000
"""The most pixels that an uploaded picture may have."""

PICTURE_SECONDS_MAX: Final = 45
"""A picture is refused if checking or scaling it takes longer than this."""

PICTURE_MEMORY_BYTES_MAX: Final = 1024**3
"""The address space of a child process that handles pictures, including Python."""

IDLE_SECONDS: Final = 20.0
"""The child process ends after this long without work, to free its memory."""


class RefusedPicture(Exception):
    """The picture cannot be used. The message is written for the user."""


class Converted(NamedTuple):
    """An encoded picture, and a warning for the user if it could not be checked."""

    data: bytes
    warning: str | None = None


class ImageProcess:
    """A child process that is started on demand, and handles one picture at a time."""

    def __init__(self, environment: Environment) -> None:
        self._environment = environment
        self._lock = DeferredLock()
        self._child: subprocess.Popen[bytes] | None = None
        self._idle_timer: IDelayedCall | None = None
        self._stopped = False

    async def convert(self, data: bytes, width: int | None = None) -> Converted:
        """Make a thumbnail of ``width``, or else prepare an upload.

        :raises RefusedPicture: if the picture is damaged or exceeds a limit.
        :raises ApiError: ``unavailable`` if the child process cannot run.
        """
        if width is None:
            return await self._call("prepare_upload", data)
        return await self._call("make_thumbnail", data, width)

    async def make_mail_logo(self, data: bytes) -> Converted:
        """Make the PNG of a logo that mails carry. Raises like :meth:`convert`."""
        return await self._call("make_mail_logo", data)

    async def _call(self, function: str, *args: object) -> Converted:
        """Call a function of ``images`` in the child process."""
        async with self._lock:
            self._cancel_timer()
            try:
                if self._stopped:
                    raise ApiError("unavailable", "the console is stopping")
                result: Converted = await self._environment.in_thread(
                    self._exchange, function, args
                )
                return result
            finally:
                if self._stopped:
                    self._end_child()
                else:
                    clock = self._environment.clock
                    self._idle_timer = clock.callLater(IDLE_SECONDS, self._end_child)

    def stop(self) -> None:
        """End the child process, and fail the work in progress."""
        self._stopped = True
        self._cancel_timer()
        if not self._lock.locked:
            self._end_child()
        elif (child := self._child) is not None:
            child.kill()

    def _cancel_timer(self) -> None:
        if self._idle_timer is not None and self._idle_timer.active():
            self._idle_timer.cancel()

    def _end_child(self) -> int | None:
        """End the child process if there is one, and return its exit status."""
        child, self._child = self._child, None
        if child is None:
            return None
        with suppress(BrokenPipeError), child:  # Leaving closes the pipes and waits.
            child.kill()
        return child.wait()

    def _exchange(self, function: str, args: tuple[object, ...]) -> Converted:
        if self._child is not None and self._child.poll() is not None:
            self._end_child()
        try:
            child = self._child = self._child or start_child(__name__)
            assert child.stdin is not None
            assert child.stdout is not None
            pickle.dump((function, args), child.stdin)
            child.stdin.flush()
            result: Converted | RefusedPicture = pickle.load(child.stdout)  # noqa: S301 (our own child)
        except (OSError, EOFError, pickle.UnpicklingError) as error:
            status = self._end_child()
            if status == -signal.SIGALRM:
                raise RefusedPicture(
                    f"the picture takes more than {PICTURE_SECONDS_MAX} seconds to "
                    "process: scale it down"
                ) from None
            cause = error if status is None else f"exit status {status}"
            raise ApiError(
                "unavailable", f"the process that handles pictures failed ({cause})"
            ) from None
        if isinstance(result, RefusedPicture):
            raise result
        return result


def serve() -> None:
    """Convert pictures until the parent closes standard input. The child runs this."""
    from cartnet.shop.pictures import images

    images.configure()
    limit_memory(PICTURE_MEMORY_BYTES_MAX)
    while True:
        function, args = pickle.load(sys.stdin.buffer)  # noqa: S301 (our own parent)
        signal.alarm(PICTURE_SECONDS_MAX)  # The signal ends the process.
        result: Converted | RefusedPicture
        try:
            result = getattr(images, function)(*args)
        except RefusedPicture as error:
            result = error
        except MemoryError:
            result = RefusedPicture("the picture needs too much memory: scale it down")
        except Exception as error:
            result = RefusedPicture(f"the picture cannot be converted ({error})")
        signal.alarm(0)
        pickle.dump(result, sys.stdout.buffer)
        sys.stdout.buffer.flush()
