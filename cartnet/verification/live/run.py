"""Runs a live check: logs in, runs the workload, and reads the final state."""

from collections.abc import Callable
from datetime import UTC, datetime
from functools import partial
from signal import SIG_IGN, signal
from typing import Any, Final

import msgspec
from twisted.internet.defer import Deferred
from twisted.internet.defer import TimeoutError as DeferredTimeoutError
from twisted.internet.task import deferLater

from cartnet.base.errors import ApiError
from cartnet.config.configuration import Configuration
from cartnet.ops.operator_login import OperatorPassword
from cartnet.ops.output import count
from cartnet.replication.cluster.membership_view import MembershipView
from cartnet.server.command_reactor import STOP_SIGNALS, client_environment
from cartnet.verification.live.chaos import Chaos
from cartnet.verification.live.final_checks import FinalPhase
from cartnet.verification.live.hosts import LocalHosts
from cartnet.verification.live.observations import Observations
from cartnet.verification.live.observer import ReplicaObserver
from cartnet.verification.live.options import LiveOptions
from cartnet.verification.live.recipient import checkout_arguments
from cartnet.verification.offline.files import CannotCheck
from cartnet.verification.workload.history import OperationHistory
from cartnet.verification.workload.load_profile import LoadProfile
from cartnet.verification.workload.scope import Scope
from cartnet.verification.workload.workload import Workload

THINK_SECONDS: Final = 0.2
STOCK: Final = 200
LOGIN_FRACTION: Final = 0.2
"""The fraction of the workload's random logins that a live check really performs. The
rest are skipped, because password hashing is expensive.
"""

LOGIN_SECONDS_MAX: Final = 10.0
"""The time allowed for the first login to the operator (administrator) account."""

CONNECTION_REFUSED_SECONDS_MAX: Final = 1.0
"""The time to keep retrying while every balancer refuses connections, in case the
cluster is still starting.
"""

SET_UP_CALL_SECONDS_MAX: Final = 30.0
PROGRESS_SECONDS: Final = 0.25


class LiveRun:
    """One live check of the cluster that a configuration describes.

    :ivar observations: everything recorded so far.
    """

    def __init__(
        self,
        reactor: Any,
        configuration: Configuration,
        operator_password: OperatorPassword,
        options: LiveOptions,
        progress: Callable[[str], object],
    ) -> None:
        """:raises CannotCheck: the configuration does not allow these options."""
        self._reactor = reactor
        self._configuration = configuration
        self._password = operator_password
        self._options = options
        self._progress = progress
        membership_view = MembershipView(configuration.topology)
        self._environment = client_environment(configuration, reactor, membership_view)
        self._clock = self._environment.clock
        token = self._environment.token_bytes
        scope = Scope.in_shared_shop(f"check-{token(4).hex()}-", f" {token(12).hex()}")
        topology = configuration.topology
        self._hosts = LocalHosts(
            configuration, self._environment, options.seed, membership_view
        )
        profile = LoadProfile(
            options.users,
            THINK_SECONDS,
            STOCK,
            operator_password.text,
            LOGIN_FRACTION,
            scope,
        )
        groups = tuple(group.name for group in topology.groups)
        history = OperationHistory(clock=self._clock.seconds)
        self.observations = Observations(
            options, topology.cluster, groups, scope, history
        )
        workload = Workload(self._hosts, profile, self.observations.findings, history)
        self._workload = workload
        self.observations.watchers = workload.watchers
        self._observer = ReplicaObserver(
            self._hosts.clients("observer"), self._clock, self.observations
        )
        self._final_phase = FinalPhase(workload, self._clock, self.observations)
        self._chaos: Chaos | None = None
        if options.chaos:
            random = self._hosts.random("chaos")
            self._chaos = Chaos(
                configuration,
                self._environment,
                random,
                self._hosts.clients("chaos", "supervisor"),
                self._observer.leader,
                self.observations,
            )
        self._ended: Deferred[None] = Deferred()

    async def run(self) -> Observations:
        """Set up, run the workload, wait for the cluster to settle, and clean up.

        :raises ToolError: the cluster is unreachable, or the operator cannot log in.
        """
        # An interrupted run still cleans up and reports what it has observed.
        self._reactor.addSystemEventTrigger("before", "shutdown", self._on_interrupt)
        self._hosts.start()
        try:
            await self._set_up()
            await self._run_workload()
            self._progress("waiting for the last responses")
            await self._final_phase.settle()
            await self._observer.collect_digests()
        finally:
            await self._close()
        return self.observations

    def _on_interrupt(self) -> Deferred[None] | None:
        if self._ended.called:
            return None
        # The final phase is time-limited. Ignore further signals, which would only
        # cause reactor errors.
        for each in STOP_SIGNALS:
            signal(each, SIG_IGN)
        self.observations.interrupted = True
        return self._ended

    async def _close(self) -> None:
        self._observer.stop()
        try:
            self._progress("removing the test items")
            await self._final_phase.clean_up()
        finally:
            self._hosts.stop()
            self._progress("")
            self._ended.callback(None)

    # --- Set-up ----------------------------------------------------------------------

    async def _set_up(self) -> None:
        """Log in to the operator account, and create the check's own items."""
        self._progress("looking for the cluster")
        await self._check_reachable()
        operator = self._workload.operator
        send = partial(
            self._hosts.clients("operator")["lb"].call,
            "login",
            resend=True,
            deadline=self._clock.seconds() + LOGIN_SECONDS_MAX,
        )
        try:
            raw = await self._password.log_in(send)
        except ApiError as error:
            raise self._login_error(error) from None
        operator.session = msgspec.json.decode(raw)["session"]
        await self._read_settings()
        if self._chaos is not None:
            await self._chaos.check_admin_line()
        for item in self.observations.scope.items:
            deferred = Deferred.fromCoroutine(
                operator.put(item, STOCK, keep_retrying=True)
            )
            try:
                put = await deferred.addTimeout(SET_UP_CALL_SECONDS_MAX, self._clock)
            except DeferredTimeoutError:
                raise CannotCheck(
                    "cannot create a test item: the inventory group did not "
                    f"respond within {SET_UP_CALL_SECONDS_MAX:g} s"
                ) from None
            if put.outcome != "ok":
                raise CannotCheck(f"cannot create a test item: {put.error}")
            if put.response.get("partial"):
                self._workload.watch_items()

    async def _read_settings(self) -> None:
        """Give the shoppers the contact details and address that the shop requires."""
        call = partial(
            self._hosts.clients("operator")["lb"].call,
            session=self._workload.operator.session,
            resend=True,
            deadline=self._clock.seconds() + SET_UP_CALL_SECONDS_MAX,
        )
        sends_mail = self._configuration.mail is not None
        try:
            arguments = await checkout_arguments(call, sends_mail=sends_mail)
        except ApiError as error:
            raise CannotCheck(
                f"cannot read the shop's settings: {error.message}"
            ) from None
        for device in self._workload.devices:
            device.recipient = arguments

    async def _check_reachable(self) -> None:
        """Fail quickly if no cluster is running, instead of waiting for a timeout."""
        addresses = self._balancers
        end = self._clock.seconds() + CONNECTION_REFUSED_SECONDS_MAX
        while await self._hosts.all_refuse_connections(addresses):
            if self._clock.seconds() >= end:
                raise CannotCheck(
                    f"connection refused at {', '.join(addresses)}, where the balancers"
                    " should be: is the cluster running, and is this its configuration?"
                )
            await deferLater(self._clock, PROGRESS_SECONDS)

    @property
    def _balancers(self) -> list[str]:
        members = self._configuration.topology.balancers.members
        return [member.address for member in members]

    def _login_error(self, error: ApiError) -> CannotCheck:
        if error.code == "unauthenticated":
            return CannotCheck(
                f"the operator's password was rejected: {error.message} Use "
                "--password-file to give a different one."
            )
        return CannotCheck(
            f"cannot log in as the operator at {', '.join(self._balancers)}:"
            f" {error.message};"
            " is the cluster running, and is this its configuration?"
        )

    # --- Workload --------------------------------------------------------------------

    async def _run_workload(self) -> None:
        self._observer.start()
        observations = self.observations
        observations.began = self._clock.seconds()
        started = datetime.fromtimestamp(self._environment.wall(), UTC)
        observations.started = started.strftime("%Y-%m-%d %H:%M:%S UTC")
        self._workload.start()
        chaos_finished = None
        if self._chaos is not None:
            chaos_finished = Deferred.fromCoroutine(self._chaos.run())
        try:
            end = observations.began + self._options.seconds
            while (
                left := end - self._clock.seconds()
            ) > 0 and not observations.interrupted:
                self._show_progress(self._options.seconds - left)
                await deferLater(self._clock, min(left, PROGRESS_SECONDS))
        finally:
            observations.stopped = self._clock.seconds()
            if self._chaos is not None and chaos_finished is not None:
                self._progress("ending the last fault")
                self._chaos.stop()
                await chaos_finished

    def _show_progress(self, seconds: float) -> None:
        observations = self.observations
        faults = (
            f", {count(len(observations.faults), 'fault')}"
            if self._options.chaos
            else ""
        )
        wrong = (
            f", {observations.findings.violation_count} WRONG"
            if observations.findings.violation_count
            else ""
        )
        self._progress(
            f"{seconds:.0f} of {self._options.seconds:g} s,"
            f" {count(len(observations.operations), 'operation')}{faults}{wrong}"
        )
