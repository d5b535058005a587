"""Starts and stops one process: its ports, start-up banner and signal handlers."""

from __future__ import annotations

import os
import signal
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING, Any, NoReturn

from twisted.application.service import Service
from twisted.internet.defer import Deferred, maybeDeferred
from twisted.internet.defer import TimeoutError as DeferredTimeoutError
from twisted.internet.protocol import ServerFactory
from twisted.internet.task import deferLater
from twisted.python.failure import Failure
from typing_extensions import override

import cartnet
from cartnet.base.errors import Refused
from cartnet.base.limits import CONSOLE_ALONE_SECONDS_MAX, LEADER_POLL_SECONDS
from cartnet.base.logs.terminal import complain, give_up, say
from cartnet.config.configuration import read_again
from cartnet.config.sections import ConfigurationError
from cartnet.replication.cluster.address import split
from cartnet.replication.cluster.endpoint_strings import listening
from cartnet.replication.rpc.endpoints import listen
from cartnet.replication.storage.owner import StartError
from cartnet.shop.api.rate_limits import unknown_calls
from cartnet.supervisor.child_processes import ChildProcesses
from cartnet.supervisor.in_process import InProcess
from cartnet.supervisor.interfaces import observe
from cartnet.supervisor.lifeline import report_started

if TYPE_CHECKING:
    from collections.abc import Callable
    from types import FrameType

    from twisted.internet.interfaces import IListeningPort
    from twisted.logger import Logger

    from cartnet.base.environment import Seams
    from cartnet.base.logs.files import Logs
    from cartnet.config.placement import Plan
    from cartnet.ops.admin.protocol import AdminFactory, AdminProtocol
    from cartnet.supervisor.cluster import Cluster
    from cartnet.web.console import Console


class _AdminDoor(ServerFactory):
    """Delegates to the current admin factory, which is replaced on a reload."""

    noisy = False
    factory: AdminFactory

    @override
    def buildProtocol(self, addr: object) -> AdminProtocol | None:
        return self.factory.buildProtocol(addr)


class Process(Service):
    """The replicas of one process, its admin port and its console."""

    def __init__(
        self,
        plan: Plan,
        reactor: Any,
        seams: Seams,
        supervisor: InProcess | ChildProcesses,
        cluster: Cluster,
        console: Console | None,
        logs: Logs,
        logger: Logger,
        *,
        background: bool = False,
    ) -> None:
        self._plan = plan
        self._background = background
        self._reactor = reactor
        self._clock = seams.clock
        self._supervisor = supervisor
        self._cluster = cluster
        self._console = console
        self._logs = logs
        self._logger = logger
        self._admin = _AdminDoor()
        self._terminals = [number for number in range(3) if os.isatty(number)]
        self._admin_port: IListeningPort | None = None
        self._told_password = False
        self._began = self._clock.seconds()

    # --- start ----------------------------------------------------------------------

    @override
    def startService(self) -> None:
        """Claim files and ports before the reactor runs.

        Any failure ends the process with a one-line message.
        """
        super().startService()
        self._reactor.addSystemEventTrigger("before", "shutdown", _stop_only_once)
        self._reactor.callWhenRunning(_hear_one_signal)
        try:
            self._open()
        except StartError as error:
            self._logger.error("{error}", error=error)
            self._give_up(str(error))
        except Exception as error:
            # Left to twistd, the error would appear only in the log.
            self._logger.failure("the start failed")
            self._give_up(
                f"the start failed: {type(error).__name__}: {error}; the traceback is"
                f" in {self._plan.configuration.logs}/"
            )
        self._hear(signal.SIGHUP, self._hung_up)
        self._hear(signal.SIGUSR1, self._reopen_logs)
        started = Deferred.fromCoroutine(self._start())
        started.addErrback(self._did_not_start)

    def _give_up(self, line: str) -> NoReturn:
        if self._background:
            # twistd's parent process waits for either a start or an exception. It would
            # hang forever if this process simply exited.
            raise StartError(line)
        give_up(line)

    def _open(self) -> None:
        """Claim the files and ports, print the banner, and start the console."""
        configuration = self._plan.configuration
        if unknown := unknown_calls(configuration.shop):
            raise StartError(
                f"{configuration.source}: [shop] has a limit for {', '.join(unknown)}:"
                " expected all, or a call of the shop such as checkout"
            )
        # A restored inventory already has an operator, so no password file is written.
        first = configuration.topology.inventory.preference[:1]
        is_new = not any(os.path.exists(self._plan.database(name)) for name in first)
        if isinstance(self._supervisor, InProcess):
            self._supervisor.claim()
        admin_note = self._listen_admin()
        if self._console is not None:
            self._console.listen()
        self._greet(admin_note, is_new)
        for line in configuration.warnings:
            self._logger.warn("{line}", line=line)
            say(f"warning  {line}")
        if self._console is not None:
            self._console.start()

    async def _start(self) -> None:
        if isinstance(self._supervisor, InProcess):
            await self._supervisor.start_claimed()
        else:
            await self._supervisor.start_all()
        report_started()
        await self._say_when_serving()

    def _did_not_start(self, failure: Failure) -> None:
        if failure.check(StartError, Refused) is None:
            self._logger.failure("the start failed", failure)
        complain(f"cartnet: {failure.value}")
        self._end_process(exit_status=1)

    def _greet(self, admin_note: str, is_new: bool) -> None:
        here = len(self._supervisor.names)
        topology = self._plan.configuration.topology
        replicas = "replica" if here == 1 else "replicas"
        what = f"{here} {replicas} here" if here else "its console, no replica here"
        say(f"cartnet {cartnet.__version__}, cluster {topology.cluster}: {what}")
        balancers = [name for name in self._supervisor.names if name in self._balancers]
        if balancers:
            host, port = split(topology.member(balancers[0]).address)
            say(f"shop     nc {host} {port}")
        say(f"admin    {admin_note}")
        if self._console is not None:
            say(f"console  {self._console.url}")
        if (self._makes_operator and is_new) or self._has_password:
            self._tell_password()

    def _tell_password(self) -> None:
        self._told_password = True
        say(f"operator password in {self._plan.configuration.operator_password_file}")

    @property
    def _has_password(self) -> bool:
        # Unlike Path.exists, this does not raise if access to the directory is denied.
        return os.path.exists(self._plan.configuration.operator_password_file)

    @property
    def _balancers(self) -> tuple[str, ...]:
        return self._plan.configuration.topology.balancers.names

    @property
    def _makes_operator(self) -> bool:
        """Whether this process is likely to write the operator's first password.

        That is done by the replica that wins the inventory's first election.
        """
        configuration = self._plan.configuration
        if configuration.engine is not None:
            return False  # Not known until the database has been opened.
        first = configuration.topology.inventory.preference[0]
        return (
            configuration.operator_password is None and first in self._supervisor.names
        )

    async def _say_when_serving(self) -> None:
        """Print "serving" once every group with a replica here has a leader.

        A process that runs only the console waits for all groups.
        """
        topology = self._plan.configuration.topology
        groups = dict.fromkeys(
            topology.group_of(name).name
            for name in self._supervisor.names or topology.names
        )
        leaders: list[str] = []
        for group in groups:
            while (leader := await self._cluster.leader(group)) is None:
                await deferLater(self._clock, LEADER_POLL_SECONDS)
            leaders.append(leader)
        if topology.inventory.name in groups or self._plan.configuration.engine:
            await self._inventory_served()
        database = self._plan.configuration.engine is not None
        made_here = database or self._makes_operator
        if made_here and self._has_password and not self._told_password:
            self._tell_password()  # The operator has just been created.
        seconds = self._clock.seconds() - self._began
        verb = "leads" if len(leaders) == 1 else "lead"
        say(f"serving after {seconds:.1f} s: {' '.join(leaders)} {verb}")

    async def _inventory_served(self) -> None:
        """Wait until the inventory is initialised and the operator exists."""
        while True:
            try:
                await self._cluster.inventory.call("get_inventory", {}, resend=True)
            except Refused:
                await deferLater(self._clock, LEADER_POLL_SECONDS)
            else:
                return

    # --- the admin port --------------------------------------------------------------

    def _listen_admin(self) -> str:
        """Listen on the admin port, if any, and return the banner's hint for it.

        :raises StartError: if the port is unavailable.
        """
        text = self._plan.admin
        if text is None:
            return "none here"
        self._admin.factory = self._admin_factory()
        try:
            self._admin_port = listen(self._reactor, text, self._admin, "admin")
        except StartError:
            from cartnet.ops.admin.port_owner import holder

            # Another process of this cluster may already be serving the port.
            cluster = self._plan.configuration.topology.cluster
            optional = not (self._plan.whole or self._plan.admin_given)
            if optional and holder(text) == cluster:
                return f"none here: another process of cluster {cluster} has {text}"
            raise
        place = listening(text)
        if place.encrypted:
            return "cartnet ctl list"
        if place.port is None:
            return f"{text}, or: cartnet ctl list"
        return f"telnet {place.host} {place.port}, or: cartnet ctl list"

    def _admin_factory(self) -> AdminFactory:
        from cartnet.ops.admin.protocol import AdminFactory

        return AdminFactory(
            self._clock,
            self._cluster,
            self._plan.configuration.admin_password,
            self._end_process,
            self._logger,
        )

    # --- SIGHUP and SIGUSR1 ----------------------------------------------------------

    def _hear(self, number: signal.Signals, act: Callable[[], None]) -> None:
        """Call ``handler`` in the reactor on a signal, after any existing handler.

        The existing one matters because twistd rotates its own log file on SIGUSR1.
        """
        former = signal.getsignal(number)

        def heard(number: int, frame: FrameType | None) -> None:
            if callable(former):
                former(number, frame)
            self._reactor.callFromThread(act)

        signal.signal(number, heard)

    def _reopen_logs(self) -> None:
        self._logs.reopen()
        if isinstance(self._supervisor, ChildProcesses):
            self._supervisor.signal(signal.SIGUSR1)

    def _hung_up(self) -> None:
        """Stop if the terminal was closed, and otherwise reload the configuration."""
        if self._terminals and not any(map(os.isatty, self._terminals)):
            self._logger.info("the terminal was closed")
            self._end_process()
            return
        self._logs.reopen()
        source = self._plan.configuration.source
        try:
            configuration = read_again(self._plan.configuration)
        except ConfigurationError as error:
            self._logger.error("{error}; nothing has changed", error=error)
            return
        self._logger.info(
            "{source} was read again: the admin password, chaos and the metrics token"
            " are as it says now; all else counts from the next start",
            source=source,
        )
        self._plan = replace(self._plan, configuration=configuration)
        self._cluster.chaos = configuration.chaos
        if self._admin_port is not None:
            self._admin.factory = self._admin_factory()
        if self._console is not None:
            self._console.configure(configuration)
        if isinstance(self._supervisor, ChildProcesses):
            self._supervisor.signal(signal.SIGHUP)
        else:
            self._supervisor.chaos = configuration.chaos

    # --- shutdown --------------------------------------------------------------------

    def emptied(self, why: str | None) -> None:
        """Exit when the last replica has died, unless an admin port could restart it.

        :param reason: why the replica failed, or None if it was killed.
        """
        if self._admin_port is not None:
            return
        if why is not None:
            complain(f"cartnet: {why}")
        self._end_process(exit_status=0 if why is None else 1)

    def broken(self, failure: Failure) -> None:
        """Exit after an internal error that restarting a replica would not fix."""
        complain(f"cartnet: {failure.value}")
        self._end_process(exit_status=1)

    def _end_process(self, exit_status: int = 0) -> None:
        if exit_status:
            # twistd offers no way to choose the exit status.
            self._reactor.addSystemEventTrigger(
                "after", "shutdown", os._exit, exit_status
            )
        if self._reactor.running:
            self._reactor.stop()

    @override
    def stopService(self) -> Deferred[None]:
        super().stopService()
        return Deferred.fromCoroutine(self._stop())

    async def _stop(self) -> None:
        console = None
        if self._console is not None:
            # Give the console's open requests a moment to finish while the replicas
            # still run.
            console = Deferred.fromCoroutine(self._console.stop())
            # The replicas must shut down cleanly even if the console fails to.
            console.addErrback(self._console_failed)
            waited = observe(console).addTimeout(CONSOLE_ALONE_SECONDS_MAX, self._clock)
            waited.addErrback(lambda failure: failure.trap(DeferredTimeoutError))
            await waited
        await self._supervisor.stop()
        if console is not None:
            await console
        if self._admin_port is not None:
            await maybeDeferred(self._admin_port.stopListening)
        self._cluster.stop()
        here = self._supervisor.names
        where = f"; data is in {self._plan.configuration.data}/" if here else ""
        say(f"stopped{where}")

    def _console_failed(self, failure: Failure) -> None:
        self._logger.failure("the console did not stop in order", failure)


def _hear_one_signal() -> None:
    """Make the first stop signal disable further ones, before the reactor sees it."""
    for number in (signal.SIGTERM, signal.SIGINT):
        stops = signal.getsignal(number)
        if callable(stops):
            signal.signal(number, partial(_stop_by, stops))


def _stop_by(
    stops: Callable[[int, FrameType | None], Any], number: int, frame: FrameType | None
) -> None:
    _stop_only_once()
    stops(number, frame)


def _stop_only_once() -> None:
    """Ignore further stop signals, since Twisted would log a failure for each."""
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, signal.SIG_IGN)
