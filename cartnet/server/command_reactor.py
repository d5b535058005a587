"""Runs a reactor for the duration of one command-line command."""

from collections.abc import Callable, Coroutine
from contextlib import suppress
from signal import SIG_DFL, SIGHUP, SIGINT, SIGTERM, getsignal, signal
from typing import Any, Final

from twisted.internet.defer import Deferred
from twisted.internet.task import react

from cartnet.base.environment import Environment
from cartnet.config.configuration import Configuration
from cartnet.ops.errors import ToolError
from cartnet.replication.cluster.membership_view import MembershipView
lazy from cartnet.replication.storage.owner import StartError
lazy from cartnet.server.clients import with_tls
lazy from cartnet.server.system_environment import system_environment

STOP_SIGNALS: Final = (SIGINT, SIGTERM, SIGHUP)
"""The signals that stop a command. Twisted itself handles only SIGINT and SIGTERM."""


def run_reactor[T](command: Callable[[Any], Coroutine[Any, Any, T]]) -> T:
    """Start a reactor, run ``command(reactor)``, and return its result.

    :raises KeyboardInterrupt: if a signal stopped the reactor first.
    """
    outcome: list[T] = []
    failure: list[Exception] = []
    started: list[Deferred[None]] = []

    async def main(reactor: Any) -> None:
        # Leave SIGHUP alone if it is ignored, as under nohup.
        if handlers[SIGHUP] is SIG_DFL:
            signal(SIGHUP, reactor.sigTerm)
        try:
            outcome.append(await command(reactor))
        except Exception as error:
            failure.append(error)

    def start(reactor: Any) -> Deferred[None]:
        started.append(Deferred.fromCoroutine(main(reactor)))
        return started[0]

    handlers = {each: getsignal(each) for each in STOP_SIGNALS}
    try:
        with suppress(SystemExit):  # `react` always ends by raising it.
            react(start)
    finally:
        # Twisted leaves its handlers installed, and they would make the rest of the
        # command impossible to interrupt.
        for each, handler in handlers.items():
            signal(each, handler)
    if failure:
        raise failure[0]
    if not outcome:
        # Cancel the coroutine now. If the garbage collector closed it, its own clean-up
        # code would resume it.
        started[0].cancel()
        raise KeyboardInterrupt
    return outcome[0]


def client_environment(
    configuration: Configuration, reactor: Any, membership: MembershipView
) -> Environment:
    """Return the clock, network and other services for a command that calls replicas.

    The command authenticates with the TLS certificate of the console (web server).

    :raises ToolError: if that certificate cannot be loaded.
    """
    try:
        return with_tls(
            configuration, system_environment(reactor), "console", membership
        )
    except StartError as error:
        raise ToolError(str(error)) from None
