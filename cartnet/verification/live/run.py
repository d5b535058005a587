"""Runs a live check, from the operator's first login to the final reads."""

from __future__ import annotations

from datetime import UTC, datetime
from signal import SIG_IGN, signal
from typing import TYPE_CHECKING, Any, Final

import msgspec
from twisted.internet.defer import Deferred
from twisted.internet.defer import TimeoutError as DeferredTimeoutError
from twisted.internet.task import deferLater

from cartnet.base.errors import Refused
from cartnet.replication.cluster.membership_view import Book
from cartnet.server.command_reactor import ENDINGS, seams_among
from cartnet.verification.live.chaos import Chaos
from cartnet.verification.live.client_context import Place
from cartnet.verification.live.final_checks import Ending
from cartnet.verification.live.observations import Seen
from cartnet.verification.live.observer import Observer
from cartnet.verification.offline.files import CannotCheck
from cartnet.verification.offline.report import count
from cartnet.verification.workload.history import History
from cartnet.verification.workload.load_profile import Demand
from cartnet.verification.workload.operator import NAME
from cartnet.verification.workload.scope import Share
from cartnet.verification.workload.workload import Crowd

if TYPE_CHECKING:
    from collections.abc import Callable

    from cartnet.config.configuration import Configuration
    from cartnet.verification.live.options import Options

THINK_SECONDS: Final = 0.2
STOCK: Final = 200
LOGINS: Final = 0.2
"""The fraction of planned logins that are made. Password hashing is expensive."""

OPENING_SECONDS_MAX: Final = 10.0
"""The time allowed for the operator's first login."""

REFUSING_SECONDS_MAX: Final = 1.0
"""How long all balancers may refuse connections, in case they are just starting."""

PUTTING_SECONDS_MAX: Final = 30.0
TELLING_SECONDS: Final = 0.25


class LiveRun:
    """One live check of the cluster that a configuration describes.

    :ivar observations: everything recorded so far.
    """

    def __init__(
        self,
        reactor: Any,
        configuration: Configuration,
        operator_password: str,
        options: Options,
        progress: Callable[[str], object],
    ) -> None:
        """:raises CannotCheck: the configuration does not allow these options."""
        self._reactor = reactor
        self._configuration = configuration
        self._password = operator_password
        self._options = options
        self._progress = progress
        book = Book(configuration.topology)
        self._seams = seams_among(configuration, reactor, book)
        self._clock = self._seams.clock
        token = self._seams.token_bytes
        share = Share.corner(f"check-{token(4).hex()}-", f" {token(12).hex()}")
        topology = configuration.topology
        self._place = Place(configuration, self._seams, options.seed, book)
        demand = Demand(
            options.users, THINK_SECONDS, STOCK, operator_password, LOGINS, share
        )
        groups = tuple(group.name for group in topology.groups)
        history = History(clock=self._clock.seconds)
        self.seen = Seen(options, topology.cluster, groups, share, history)
        crowd = Crowd(self._place, demand, self.seen.findings, history)
        self._crowd = crowd
        self.seen.watchers = crowd.watchers
        self._observer = Observer(
            self._place.clients("observer"), self._clock, self.seen
        )
        self._ending = Ending(crowd, self._clock, self.seen)
        self._chaos: Chaos | None = None
        if options.chaos:
            random = self._place.random("chaos")
            self._chaos = Chaos(
                configuration,
                self._seams,
                random,
                self._place.clients("chaos", "supervisor"),
                self._observer.leader,
                self.seen,
            )
        self._ended: Deferred[None] = Deferred()

    async def run(self) -> Seen:
        """Set up, run the workload, wait for the cluster to settle, and clean up.

        :raises ToolError: the cluster is unreachable, or the operator cannot log in.
        """
        # An interrupted run still cleans up and reports what it has observed.
        self._reactor.addSystemEventTrigger("before", "shutdown", self._interrupted)
        self._place.start()
        try:
            await self._open()
            await self._shop()
            self._progress("waiting for the last answers")
            await self._ending.settle()
            await self._observer.compare()
        finally:
            await self._close()
        return self.seen

    def _interrupted(self) -> Deferred[None] | None:
        if self._ended.called:
            return None
        # The final phase is time-limited. Ignore further signals, which would only
        # cause reactor errors.
        for each in ENDINGS:
            signal(each, SIG_IGN)
        self.seen.interrupted = True
        return self._ended

    async def _close(self) -> None:
        self._observer.stop()
        try:
            self._progress("removing what was put in")
            await self._ending.clean_up()
        finally:
            self._place.stop()
            self._progress("")
            self._ended.callback(None)

    # --- Set-up ----------------------------------------------------------------------

    async def _open(self) -> None:
        """Log in as the operator and create the run's items."""
        self._progress("looking for the cluster")
        await self._find()
        operator = self._crowd.operator
        credentials = {"username": NAME, "password": self._password}
        try:
            raw = await self._place.clients("operator")["lb"].call(
                "login",
                credentials,
                resend=True,
                deadline=self._clock.seconds() + OPENING_SECONDS_MAX,
            )
        except Refused as refused:
            raise self._shut(refused) from None
        operator.session = msgspec.json.decode(raw)["session"]
        if self._chaos is not None:
            await self._chaos.try_out()
        for item in self.seen.share.items:
            putting = Deferred.fromCoroutine(operator.put(item, STOCK, insist=True))
            try:
                put = await putting.addTimeout(PUTTING_SECONDS_MAX, self._clock)
            except DeferredTimeoutError:
                raise CannotCheck(
                    f"the inventory takes no item within {PUTTING_SECONDS_MAX:g} s"
                ) from None
            if put.ending != "ok":
                raise CannotCheck(f"the inventory takes no item: {put.refused}")

    async def _find(self) -> None:
        """Fail quickly if no cluster is running, instead of waiting for a timeout."""
        addresses = self._balancers
        end = self._clock.seconds() + REFUSING_SECONDS_MAX
        while await self._place.is_refused(addresses):
            if self._clock.seconds() >= end:
                raise CannotCheck(
                    f"connection refused at {', '.join(addresses)}, where the balancers"
                    " should be: is the cluster running, and is this its configuration?"
                )
            await deferLater(self._clock, TELLING_SECONDS)

    @property
    def _balancers(self) -> list[str]:
        members = self._configuration.topology.balancers.members
        return [member.address for member in members]

    def _shut(self, refused: Refused) -> CannotCheck:
        if refused.code == "unauthenticated":
            return CannotCheck(
                f"the operator's password is refused: {refused.message}"
                " --password-file tells another"
            )
        return CannotCheck(
            f"cannot log in as the operator at {', '.join(self._balancers)}:"
            f" {refused.message};"
            " is the cluster running, and is this its configuration?"
        )

    # --- Workload --------------------------------------------------------------------

    async def _shop(self) -> None:
        self._observer.start()
        seen = self.seen
        seen.began = self._clock.seconds()
        started = datetime.fromtimestamp(self._seams.wall(), UTC)
        seen.started = started.strftime("%Y-%m-%d %H:%M:%S UTC")
        self._crowd.begin()
        raging = None
        if self._chaos is not None:
            raging = Deferred.fromCoroutine(self._chaos.rage())
        try:
            end = seen.began + self._options.seconds
            while (left := end - self._clock.seconds()) > 0 and not seen.interrupted:
                self._tell(self._options.seconds - left)
                await deferLater(self._clock, min(left, TELLING_SECONDS))
        finally:
            seen.stopped = self._clock.seconds()
            if self._chaos is not None and raging is not None:
                self._progress("ending the last fault")
                self._chaos.stop()
                await raging

    def _tell(self, seconds: float) -> None:
        seen = self.seen
        faults = f", {count(len(seen.faults), 'fault')}" if self._options.chaos else ""
        wrong = f", {seen.findings.broken} WRONG" if seen.findings.broken else ""
        self._progress(
            f"{seconds:.0f} of {self._options.seconds:g} s,"
            f" {count(len(seen.operations), 'operation')}{faults}{wrong}"
        )
