"""Runs the checks of ``cartnet doctor`` concurrently, within a time limit.

A name server, a bucket or a network share can block a thread for minutes. So all
threads are daemons, and are abandoned at the limit.
"""

from collections.abc import Callable, Coroutine, Iterable, Sequence
from functools import partial
from threading import Thread
from typing import Any, Final, NamedTuple, cast

from twisted.internet.defer import Deferred, DeferredQueue
from twisted.internet.defer import TimeoutError as TimedOut
from twisted.internet.threads import blockingCallFromThread

from cartnet.base.escapes import describe_exception
from cartnet.tools.doctor.findings import Finding, failed

DOCTOR_SECONDS_MAX: Final = 45
"""A check of ``cartnet doctor`` fails if it has not finished after this long."""


class Check(NamedTuple):
    """A check that is ready to run.

    :ivar run: yields the findings. It may block.
    :ivar if_stuck: the advice to show the user if the check does not finish in time.
    """

    subject: str
    run: Callable[[], Iterable[Finding]]
    if_stuck: str = "Check this machine's network and name server."


async def run_checks(
    reactor: Any,
    checks: Sequence[Check],
    report: Callable[[Finding], object],
    seconds: float = DOCTOR_SECONDS_MAX,
) -> None:
    """Report the findings in the order of the checks, each as early as possible."""
    deadline = reactor.seconds() + seconds
    queues = [_start(reactor, check) for check in checks]
    for check, queue in zip(checks, queues, strict=True):
        try:
            while finding := await queue.get().addTimeout(
                max(0, deadline - reactor.seconds()), reactor
            ):
                report(finding)
        except TimedOut:
            text = f"There was no answer within {seconds:g} s. {check.if_stuck}"
            report(failed(check.subject, text))


def _start(reactor: Any, check: Check) -> DeferredQueue[Finding | None]:
    """Start a check, and return the queue of its findings, which ends with None."""
    queue: DeferredQueue[Finding | None] = DeferredQueue()
    put = partial(reactor.callFromThread, queue.put)

    def run() -> None:
        try:
            for finding in check.run():
                put(finding)
        except Exception as error:
            # Report a crash as a finding, so that it does not hide the other findings.
            why = describe_exception(error)
            put(failed(check.subject, f"The check ended unexpectedly: {why}"))
        put(None)

    Thread(target=run, name=check.subject, daemon=True).start()
    return queue


def in_reactor[T](reactor: Any, coroutine: Coroutine[Any, Any, T]) -> T:
    """Run a coroutine from a check's thread, and wait for its result."""

    def start() -> Deferred[Any]:
        return Deferred.fromCoroutine(coroutine)

    result: Any = blockingCallFromThread(reactor, start)
    return cast("T", result)
