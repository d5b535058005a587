"""Runs ``cartnet copy-pictures``, and reports its progress."""

import sys
from collections.abc import Mapping, Sequence
from typing import Any, Final

import msgspec
from twisted.internet.task import LoopingCall

from cartnet.base.errors import ApiError
from cartnet.base.escapes import one_line
from cartnet.base.timeouts import IterativeSemaphore
from cartnet.ops.errors import ToolError
from cartnet.ops.operator_login import OperatorPassword
from cartnet.shop.pictures.library import Uploaded
from cartnet.tools.copy_pictures.copier import Copier, Counts
from cartnet.tools.copy_pictures.downloader import Downloader
from cartnet.tools.copy_pictures.http_get import NotCopied
from cartnet.tools.http_client import ConsoleClient, console_client, run_and_close
from cartnet.tools.progress import show, warn
from cartnet.web.files.upload_limits import HTTP_UPLOADS_PER_ADDRESS_MAX, PICTURES

_RESPONSE_SECONDS: Final = 180.0
"""The timeout for a response from the shop.

It is long because an upload may queue behind other uploads, each of which may take 45
seconds to process.
"""

_TERMINAL_SECONDS: Final = 0.25
_LOG_SECONDS: Final = 10.0
"""The interval between lines of progress, if standard error is not a terminal."""


class _Shop:
    """Implements :class:`~cartnet.tools.copy_pictures.copier.Shop`."""

    def __init__(self, client: ConsoleClient) -> None:
        self._client = client
        self._uploads = IterativeSemaphore(HTTP_UPLOADS_PER_ADDRESS_MAX)

    async def call(self, name: str, args: Mapping[str, Any]) -> msgspec.Raw:
        return await self._client.call(name, args)

    async def upload(self, data: bytes) -> str:
        """Upload a picture, and return its name.

        :raises NotCopied: if the shop rejects this picture, or reports it as damaged.
        """
        try:
            async with self._uploads:
                response = await self._client.request("POST", PICTURES, data)
        except ApiError as error:
            if error.code in ("bad_request", "too_large"):
                raise NotCopied(one_line(error.message)) from None
            raise
        uploaded = msgspec.convert(response, Uploaded)
        if uploaded.warning is not None:
            raise NotCopied("the picture is damaged or incomplete")
        return uploaded.picture


async def run(
    reactor: Any, url: str, password: OperatorPassword, *, allow_private: bool
) -> Counts:
    """Copy items' pictures from other servers into the shop that runs at ``url``.

    :raises ToolError: if the shop refuses a call, or stays unavailable.
    """

    def report_failure(address: str, items: Sequence[str], cause: str) -> None:
        more = f" and {len(items) - 1} more" if len(items) > 1 else ""
        warn(f"{address} (item {items[0]}{more}): {cause}")

    client = console_client(reactor, url, password, _RESPONSE_SECONDS, "after_login")
    downloader = Downloader(reactor, allow_private=allow_private)
    copier = Copier(_Shop(client), downloader.download, report_failure)
    write, seconds = (
        (show, _TERMINAL_SECONDS) if sys.stderr.isatty() else (warn, _LOG_SECONDS)
    )
    timer = LoopingCall(lambda: write(describe_progress(copier.counts)))
    timer.clock = reactor
    timer.start(seconds, now=False)
    try:
        await run_and_close(client, copier.run())
    except ToolError as error:
        if not copier.counts.copied:
            raise
        copied = _pictures(copier.counts.copied)
        raise ToolError(
            f"{error}\ncopied {copied}; run this again to continue"
        ) from None
    finally:
        timer.stop()
        await downloader.close()
    return copier.counts


def describe_progress(counts: Counts) -> str:
    if counts.links is None:
        return f"looking for linked pictures: {counts.items} items"
    failed = f", {counts.failed} failed" if counts.failed else ""
    return f"copied {counts.copied} of {_pictures(counts.links)}{failed}"


def describe_result(counts: Counts) -> str:
    if not counts.links:
        return "no item links to a picture on another server"
    if not counts.failed:
        return f"copied {_pictures(counts.copied)}"
    return (
        f"{describe_progress(counts)}; items still load the failed pictures from other"
        " servers, so keep those servers running, and run this command again or upload"
        " the pictures yourself"
    )


def _pictures(count: int) -> str:
    return f"{count} picture{'' if count == 1 else 's'}"
