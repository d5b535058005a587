"""Runs ``cartnet copy-pictures``, and reports its progress."""

from __future__ import annotations

import sys
from typing import TYPE_CHECKING, Any, Final

from twisted.internet.task import LoopingCall

from cartnet.ops.errors import ToolError
from cartnet.ops.operator_login import OperatorPassword
from cartnet.tools.copy_pictures.copier import Copier, Counts
from cartnet.tools.copy_pictures.downloader import Downloader
from cartnet.tools.copy_pictures.shop_client import ShopClient
from cartnet.tools.progress import show, warn

if TYPE_CHECKING:
    from collections.abc import Sequence

_TERMINAL_SECONDS: Final = 0.25
_LOG_SECONDS: Final = 10.0
"""The interval between lines of progress, if standard error is not a terminal."""


async def run(
    reactor: Any, url: str, password: OperatorPassword, *, allow_private: bool
) -> Counts:
    """Copy items' pictures from other servers into the shop that runs at ``url``.

    :raises ToolError: if the shop refuses a call, or stays unavailable.
    """

    def report_failure(address: str, items: Sequence[str], cause: str) -> None:
        more = f" and {len(items) - 1} more" if len(items) > 1 else ""
        warn(f"{address} (item {items[0]}{more}): {cause}")

    shop = ShopClient(reactor, url, password)
    downloader = Downloader(reactor, allow_private=allow_private)
    copier = Copier(shop, downloader.download, report_failure)
    write, seconds = (
        (show, _TERMINAL_SECONDS) if sys.stderr.isatty() else (warn, _LOG_SECONDS)
    )
    timer = LoopingCall(lambda: write(describe_progress(copier.counts)))
    timer.clock = reactor
    timer.start(seconds, now=False)
    try:
        await copier.run()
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
        await shop.close()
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
