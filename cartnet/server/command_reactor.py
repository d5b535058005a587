"""A reactor that runs no longer than a tool."""

from __future__ import annotations

from collections.abc import Callable, Coroutine
from contextlib import suppress
from signal import SIG_DFL, SIGHUP, SIGINT, SIGTERM, getsignal, signal
from typing import TYPE_CHECKING, Any, Final, TypeVar

from twisted.internet.defer import Deferred
from twisted.internet.task import react

from cartnet.ops.errors import ToolError

if TYPE_CHECKING:
    from cartnet.base.environment import Seams
    from cartnet.config.configuration import Configuration
    from cartnet.replication.cluster.membership_view import Book

ENDINGS: Final = (SIGINT, SIGTERM, SIGHUP)
"""What ends a tool; Twisted knows the first two of them."""

T = TypeVar("T")


def run(tool: Callable[[Any], Coroutine[Any, Any, T]]) -> T:
    """Run ``tool(reactor)`` to its end, in a reactor that runs no longer than that.

    :raises KeyboardInterrupt: it was ended by a signal before.
    """
    outcome: list[T] = []
    failure: list[Exception] = []
    started: list[Deferred[None]] = []

    async def main(reactor: Any) -> None:
        # It may be ignored: nohup does so.
        if handlers[SIGHUP] is SIG_DFL:
            signal(SIGHUP, reactor.sigTerm)
        try:
            outcome.append(await tool(reactor))
        except Exception as error:
            failure.append(error)

    def start(reactor: Any) -> Deferred[None]:
        started.append(Deferred.fromCoroutine(main(reactor)))
        return started[0]

    handlers = {each: getsignal(each) for each in ENDINGS}
    try:
        with suppress(SystemExit):  # Its way to end.
            react(start)
    finally:
        # Twisted leaves its own behind: what the tool still does could not be ended.
        for each, handler in handlers.items():
            signal(each, handler)
    if failure:
        raise failure[0]
    if not outcome:
        # Left to the collector it would be closed, and woken by its own tidying up.
        started[0].cancel()
        raise KeyboardInterrupt
    return outcome[0]


def seams_among(configuration: Configuration, reactor: Any, book: Book) -> Seams:
    """The outside world of a tool that asks replicas, as a console does.

    :raises ToolError: it cannot prove to them that it may.
    """
    # Here, since other tools have a reactor, too, and need nothing of this.
    from cartnet.replication.storage.owner import StartError
    from cartnet.server.roles import secured
    from cartnet.server.system_environment import outside

    try:
        return secured(configuration, outside(reactor), "console", book)
    except StartError as error:
        raise ToolError(str(error)) from None
