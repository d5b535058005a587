"""Runs Pillow in a child process with limits on memory and time.

A small file can describe an enormous picture, or crash a decoder. Neither may harm the
replicas that share the console's process.
"""

from typing import Final, NamedTuple

from cartnet.base.child_process import TookTooLong, limit_memory, serve_calls
from cartnet.base.worker_process import WorkerProcess
from cartnet.shop.pictures.names import Size
lazy from cartnet.base.environment import Environment
lazy from cartnet.shop.pictures import images

PICTURE_PIXELS_MAX: Final = 64_000_000
"""The most pixels that an uploaded picture may have."""

PICTURE_SECONDS_MAX: Final = 45
"""A picture is refused if checking or scaling it takes longer than this."""

PICTURE_MEMORY_BYTES_MAX: Final = 1024**3
"""The most virtual memory for a child process that handles pictures, including the
Python interpreter's own.
"""


class RefusedPicture(Exception):
    """The picture cannot be used. The message is written for the user."""


class Converted(NamedTuple):
    """An encoded picture, and a warning for the user if it could not be checked."""

    data: bytes
    warning: str | None = None


class ImageProcess(WorkerProcess):
    """A child process that is started on demand, and handles one picture at a time."""

    def __init__(self, environment: Environment) -> None:
        super().__init__(__name__, "handles pictures", environment)

    async def convert(self, data: bytes, width: Size | None = None) -> Converted:
        """Make a thumbnail if ``width`` is given, or else check and clean an upload.

        :raises RefusedPicture: if the picture is damaged or exceeds a limit.
        :raises ApiError: ``unavailable`` if the child process cannot run.
        """
        if width is None:
            return await self._call("prepare_upload", data)
        if width == "mail":
            return await self._call("make_mail_picture", data)
        return await self._call("make_thumbnail", data, width)

    async def make_mail_logo(self, data: bytes) -> Converted:
        """Convert a logo to a PNG for use in mails.

        Raises the same errors as :meth:`convert`.
        """
        return await self._call("make_mail_logo", data)

    async def _call(self, function: str, *args: object) -> Converted:
        """Call a function of ``images`` in the child process."""
        try:
            result: Converted | RefusedPicture = await self.call(function, *args)
        except TookTooLong:
            raise RefusedPicture(
                f"the picture takes more than {PICTURE_SECONDS_MAX} seconds to "
                "process: scale it down"
            ) from None
        if isinstance(result, RefusedPicture):
            raise result
        return result


def serve() -> None:
    """Convert pictures until the parent closes standard input. The child runs this."""

    def convert(function: str, *args: object) -> object:
        try:
            return getattr(images, function)(*args)
        except RefusedPicture as error:
            return error
        except MemoryError:
            return RefusedPicture("the picture needs too much memory: scale it down")
        except Exception as error:
            return RefusedPicture(f"the picture cannot be converted ({error})")

    images.configure()
    limit_memory(PICTURE_MEMORY_BYTES_MAX)
    serve_calls(convert, PICTURE_SECONDS_MAX)
