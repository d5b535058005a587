"""Starts and stops one process: its ports, start-up banner and signal handlers."""

import os
import signal
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from functools import partial
from itertools import count
from types import FrameType
from typing import Any, Final, NoReturn, override

from twisted.application.service import Service
from twisted.internet.defer import Deferred, maybeDeferred
from twisted.internet.defer import TimeoutError as DeferredTimeoutError
from twisted.internet.interfaces import IListeningPort
from twisted.internet.protocol import ServerFactory
from twisted.internet.task import deferLater
from twisted.logger import Logger
from twisted.python.failure import Failure

import cartnet
from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.limits import CONSOLE_DRAIN_SECONDS_MAX
from cartnet.base.logs.loggers import Logs
from cartnet.base.logs.terminal import exit_with_error, print_error, print_line, warn
from cartnet.base.timeouts import observe
from cartnet.config.configuration import reload_configuration
from cartnet.config.placement import ProcessPlan
from cartnet.config.sections import ConfigurationError
from cartnet.ops.admin.port_owner import find_listening_cluster
from cartnet.ops.admin.protocol import AdminFactory, AdminProtocol
from cartnet.ops.backups.upgrade_copy import copy_before_upgrade
from cartnet.replication.cluster.address import split
from cartnet.replication.cluster.endpoint_strings import parse_endpoint
from cartnet.replication.rpc.endpoints import listen
from cartnet.replication.storage.owner import StartError
from cartnet.server import last_upload
from cartnet.server.system_environment import release_free_memory
from cartnet.server.unclean_stops import RunRecorder
from cartnet.shop.api.sender import send_raw
from cartnet.shop.assembly.rate_limits import unknown_calls
from cartnet.shop.catalogue.calls import GET_INVENTORY
from cartnet.supervisor.child_processes import ChildProcessSupervisor
from cartnet.supervisor.cluster import Cluster
from cartnet.supervisor.group_waits import GroupWaits
from cartnet.supervisor.in_process import InProcessSupervisor
from cartnet.supervisor.lifeline import SUPERVISED, report_started
from cartnet.supervisor.shard_launcher import ShardLauncher
lazy from cartnet.server.old_copy_guard import OldCopyGuard
lazy from cartnet.web.console import Console

LEADER_POLL_SECONDS: Final = 0.02
"""The interval at which start-up checks whether every group has a leader."""


class _AdminFactoryProxy(ServerFactory):
    """Delegates to the current admin factory, which is replaced on a reload."""

    noisy = False
    factory: AdminFactory

    @override
    def logPrefix(self) -> str:
        return "admin port"

    @override
    def buildProtocol(self, addr: object) -> AdminProtocol | None:
        return self.factory.buildProtocol(addr)


class Process(Service):
    """The service of one process: its replicas, admin port and console (web server)."""

    def __init__(
        self,
        plan: ProcessPlan,
        reactor: Any,
        environment: Environment,
        supervisor: InProcessSupervisor | ChildProcessSupervisor,
        cluster: Cluster,
        console: Console | None,
        logs: Logs,
        logger: Logger,
        *,
        background: bool = False,
        pidfile: str | None = None,
        launcher: ShardLauncher | None = None,
        waits: GroupWaits | None = None,
        old_copy_guard: OldCopyGuard | None = None,
        run_recorder: RunRecorder | None = None,
    ) -> None:
        self._old_copy_guard = old_copy_guard
        self._run_recorder = run_recorder
        self._launcher = launcher
        self._waits = waits
        self._plan = plan
        self._background = background
        self._pidfile = pidfile
        self._reactor = reactor
        self._environment = environment
        # A supervised child leaves the last upload to its parent.
        self._needs_last_upload = bool(
            plan.configuration.offsite
            and plan.configuration.engine is None
            and plan.replicas
            and SUPERVISED not in os.environ
        )
        self._clock = environment.clock
        self._supervisor = supervisor
        self._cluster = cluster
        self._console = console
        self._logs = logs
        self._logger = logger
        self._admin = _AdminFactoryProxy()
        self._terminals = [number for number in range(3) if os.isatty(number)]
        self._admin_port: IListeningPort | None = None
        self._printed_password_path = False
        self._started_at = self._clock.seconds()

    # --- start ----------------------------------------------------------------------

    @override
    def startService(self) -> None:
        """Claim files and ports before the reactor runs.

        Any failure ends the process with a one-line message.
        """
        super().startService()
        self._reactor.addSystemEventTrigger("before", "shutdown", _ignore_stop_signals)
        self._reactor.callWhenRunning(_handle_first_stop_signal_only)
        try:
            self._open()
        except StartError as error:
            self._logger.error("{error}", error=error)
            self._abort_start(str(error))
        except Exception as error:
            # Left to twistd, the error would appear only in the log.
            self._logger.failure("the start failed")
            self._abort_start(
                f"the start failed: {type(error).__name__}: {error}; the traceback is"
                f" in {self._plan.configuration.logs}/"
            )
        self._add_signal_handler(signal.SIGHUP, self._on_sighup)
        self._add_signal_handler(signal.SIGUSR1, self._reopen_logs)
        started = Deferred.fromCoroutine(self._start())
        started.addErrback(self._on_start_failed)

    def _abort_start(self, line: str) -> NoReturn:
        if self._background:
            # twistd's parent process waits for either a start or an exception. It would
            # hang forever if this process simply exited.
            raise StartError(line)
        self._remove_pidfile()
        exit_with_error(line)

    def _remove_pidfile(self) -> None:
        """Remove twistd's PID file before an exit that bypasses twistd."""
        if self._pidfile:
            with suppress(OSError):
                os.unlink(self._pidfile)

    def _open(self) -> None:
        """Claim the files and ports, print the banner, and start the console."""
        configuration = self._plan.configuration
        if unknown := unknown_calls(configuration.shop):
            raise StartError(
                f"{configuration.source}: [shop] sets a rate limit for "
                f"{', '.join(unknown)}: expected 'all' or the name of a call, "
                "such as checkout"
            )
        # Check before the files are locked, so that a service manager's repeated starts
        # do not get in the way of the restore that the error advises.
        is_compared = self._old_copy_guard is not None and self._old_copy_guard.check()
        if self._run_recorder is not None:
            self._run_recorder.check(is_compared=is_compared)
        # A restored inventory already has an operator, so no password file is written.
        first = configuration.topology.inventory.preference[:1]
        is_new = not any(os.path.exists(self._plan.database(name)) for name in first)
        if isinstance(self._supervisor, InProcessSupervisor):
            self._supervisor.claim()
        admin_note = self._listen_admin()
        if self._console is not None:
            self._console.listen()
        self._print_banner(admin_note, is_new)
        for line in configuration.warnings:
            self._logger.warn("{line}", line=line)
            print_line(f"warning  {line}")
        # Copy the data last, so that no copy is made if a step above fails.
        copy_before_upgrade(self._plan, self._announce_upgrade)
        if self._run_recorder is not None:
            self._run_recorder.begin()
        if self._console is not None:
            self._console.start()

    def _announce_upgrade(self, line: str) -> None:
        self._logger.info("upgrade: {line}", line=line)
        print_line(f"upgrade  {line}")

    async def _start(self) -> None:
        if isinstance(self._supervisor, InProcessSupervisor):
            await self._supervisor.start_claimed()
        else:
            await self._supervisor.start_all()
        report_started()
        data = self._plan.configuration.data
        if self._needs_last_upload and os.path.exists(data / last_upload.MISSED_UPLOAD):
            warn(self._logger, last_upload.MISSED_UPLOAD_WARNING)
            Deferred.fromCoroutine(
                last_upload.watch_missed_upload(
                    self._cluster, self._environment, data, lambda: bool(self.running)
                )
            )
        if self._waits is not None and self.running:
            self._waits.start()
        if self._old_copy_guard is not None:
            self._old_copy_guard.start()
        if self._run_recorder is not None:
            self._run_recorder.start()
        await self._report_when_serving()
        release_free_memory()  # Starting leaves a few megabytes unused.
        if self._plan.sample and self._console is not None and self.running:
            await self._load_sample(self._console)

    async def _load_sample(self, console: Console) -> None:
        """Fill a new shop with the sample shop, and print the outcome."""
        begin = partial(
            print_line, "sample   this shop is new: loading the sample shop"
        )
        try:
            sign = await console.fill_new_shop(self._plan.configuration, begin)
        except (ApiError, OSError) as error:
            if self.running:
                warn(
                    self._logger,
                    f"The sample shop could not be loaded: {str(error).rstrip('.')}."
                    " To try again, restart. If the operator's password has changed,"
                    " run cartnet sample --shop --password-file FILE instead.",
                )
            return
        if not self.running:
            return
        if sign is None:
            print_line("sample   loaded, with a made-up tax rate and payment method")
        else:
            print_line(f"sample   nothing was added, because this shop has {sign}")
        print_line(f"ready    the shop is at {console.url}")

    def _on_start_failed(self, failure: Failure) -> None:
        if failure.check(StartError, ApiError) is None:
            self._logger.failure("the start failed", failure)
        print_error(f"cartnet: {failure.value}")
        self._exit(exit_status=1)

    def _print_banner(self, admin_note: str, is_new: bool) -> None:
        replica_count = len(self._supervisor.names)
        topology = self._plan.configuration.topology
        replicas = "replica" if replica_count == 1 else "replicas"
        summary = (
            f"{replica_count} {replicas} here"
            if replica_count
            else "its console, no replica here"
        )
        print_line(
            f"cartnet {cartnet.__version__}, cluster {topology.cluster}: {summary}"
        )
        balancers = [name for name in self._supervisor.names if name in self._balancers]
        if balancers:
            host, port = split(topology.member(balancers[0]).address)
            print_line(f"shop     nc {host} {port}  (the JSON API, for programs)")
        print_line(f"admin    {admin_note}")
        if self._console is not None:
            pages = "the storefront; the owner's pages are at /operator"
            print_line(f"console  {self._console.url}  ({pages})")
        if (self._creates_operator and is_new) or self._has_password_file:
            self._print_password_path()

    def _print_password_path(self) -> None:
        self._printed_password_path = True
        print_line(
            f"operator password in {self._plan.configuration.operator_password_file}"
        )

    @property
    def _has_password_file(self) -> bool:
        # Unlike Path.exists, this does not raise if access to the directory is denied.
        return os.path.exists(self._plan.configuration.operator_password_file)

    @property
    def _balancers(self) -> tuple[str, ...]:
        return self._plan.configuration.topology.balancers.names

    @property
    def _creates_operator(self) -> bool:
        """Whether this process will probably generate the operator's password.

        The replica that wins the inventory group's first election generates it.
        """
        configuration = self._plan.configuration
        if configuration.engine is not None:
            return False  # Not known until the database has been opened.
        first = configuration.topology.inventory.preference[0]
        return (
            configuration.operator_password is None and first in self._supervisor.names
        )

    async def _report_when_serving(self) -> None:
        """Print "serving" once every group with a replica in this process has a leader.

        A process that runs only the web server waits for all groups that are in use.
        """
        topology = self._plan.configuration.topology
        groups = dict.fromkeys(
            topology.group_of(name).name
            for name in self._plan.replicas or topology.names
        )
        found = [await self._wait_for_leader(group) for group in groups]
        if self._launcher is not None:
            for shard in await self._launcher.resume():
                found.append(await self._wait_for_leader(shard))
        leaders = [leader for leader in found if leader is not None]
        if topology.inventory.name in groups or self._plan.configuration.engine:
            await self._wait_for_inventory()
        if not self.running:
            return
        database = self._plan.configuration.engine is not None
        created_here = database or self._creates_operator
        if created_here and self._has_password_file and not self._printed_password_path:
            self._print_password_path()  # The operator has just been created.
        seconds = self._clock.seconds() - self._started_at
        verb = "leads" if len(leaders) == 1 else "lead"
        print_line(f"serving after {seconds:.1f} s: {' '.join(leaders)} {verb}")

    async def _wait_for_leader(self, group: str) -> str | None:
        """Wait for a group's leader, and return its name.

        Return None for a shard that may never get a leader: one that was declared lost,
        or an unused one if this process runs no replicas.
        """
        while (leader := await self._cluster.leader(group)) is None:
            if any(
                shard.state == "lost" or not (shard.in_use or self._plan.replicas)
                for shard in self._cluster.shards.known()
                if shard.name == group
            ):
                return None
            await deferLater(self._clock, LEADER_POLL_SECONDS)
        return leader

    async def _wait_for_inventory(self) -> None:
        """Wait until the inventory group is initialised with an operator account."""
        while True:
            try:
                await send_raw(
                    self._cluster.inventory.call, GET_INVENTORY(), resend=True
                )
            except ApiError as error:
                if error.code == "too_large":
                    return
                await deferLater(self._clock, LEADER_POLL_SECONDS)
            else:
                return

    # --- the admin port --------------------------------------------------------------

    def _listen_admin(self) -> str:
        """Listen on the admin port, if one is configured.

        Return the text for the start-up banner that says how to connect.

        :raises StartError: if the port is unavailable.
        """
        text = self._plan.admin
        if text is None:
            return "none here"
        self._admin.factory = self._admin_factory()
        try:
            self._admin_port = listen(self._reactor, text, self._admin, "admin")
        except StartError:
            # Another process of this cluster may already be serving the port.
            cluster = self._plan.configuration.topology.cluster
            optional = not (self._plan.runs_whole_cluster or self._plan.admin_given)
            if optional and find_listening_cluster(text) == cluster:
                return f"none here: another process of cluster {cluster} has {text}"
            raise
        endpoint = parse_endpoint(text)
        if endpoint.encrypted:
            return "cartnet ctl list"
        if endpoint.port is None:
            return f"{text}, or: cartnet ctl list"
        return f"telnet {endpoint.host} {endpoint.port}, or: cartnet ctl list"

    def _admin_factory(self) -> AdminFactory:
        return AdminFactory(
            self._clock,
            self._cluster,
            self._plan.configuration.admin_password,
            self._exit,
            self._logger,
        )

    # --- SIGHUP and SIGUSR1 ----------------------------------------------------------

    def _add_signal_handler(
        self, number: signal.Signals, handler: Callable[[], None]
    ) -> None:
        """Call ``handler`` in the reactor on a signal, after any existing handler.

        The existing handler is kept because twistd rotates its own log file on SIGUSR1.
        """
        previous = signal.getsignal(number)

        def on_signal(number: int, frame: FrameType | None) -> None:
            if callable(previous):
                previous(number, frame)
            self._reactor.callFromThread(handler)

        signal.signal(number, on_signal)

    def _reopen_logs(self) -> None:
        self._logs.reopen()
        if isinstance(self._supervisor, ChildProcessSupervisor):
            self._supervisor.signal(signal.SIGUSR1)

    def _on_sighup(self) -> None:
        """Stop if the terminal was closed, and otherwise reload the configuration."""
        if self._terminals and not any(map(os.isatty, self._terminals)):
            self._logger.info("the terminal was closed")
            self._exit()
            return
        self._logs.reopen()
        source = self._plan.configuration.source
        try:
            configuration = reload_configuration(self._plan.configuration)
        except ConfigurationError as error:
            self._logger.error(
                "{error}; keeping the current configuration", error=error
            )
            return
        self._logger.info(
            "{source} was reloaded: changes to the admin password, [admin] "
            "chaos and the metrics token now apply; all other settings need a "
            "restart",
            source=source,
        )
        self._plan = replace(self._plan, configuration=configuration)
        self._cluster.chaos = configuration.chaos
        if self._admin_port is not None:
            self._admin.factory = self._admin_factory()
        if self._console is not None:
            self._console.configure(configuration)
        if isinstance(self._supervisor, ChildProcessSupervisor):
            self._supervisor.signal(signal.SIGHUP)
        else:
            self._supervisor.chaos = configuration.chaos

    # --- shutdown --------------------------------------------------------------------

    def on_last_replica_died(self, reason: str | None) -> None:
        """Exit the process when its last replica has died.

        A process with an admin port keeps running, so that the replica can be
        restarted.

        :param reason: why the replica failed, or None if it was killed.
        """
        if self._admin_port is not None:
            return
        if reason is not None:
            print_error(f"cartnet: {reason}")
        self._exit(exit_status=0 if reason is None else 1)

    def on_fatal_error(self, failure: Failure) -> None:
        """Exit after an internal error that restarting a replica would not fix."""
        print_error(f"cartnet: {failure.value}")
        self._exit(exit_status=1)

    def _exit(self, exit_status: int = 0) -> None:
        if exit_status:
            self._needs_last_upload = False
            # twistd offers no way to choose the exit status.
            for step in (self._remove_pidfile, partial(os._exit, exit_status)):
                self._reactor.addSystemEventTrigger("after", "shutdown", step)
        if self._reactor.running:
            self._reactor.stop()

    @override
    def stopService(self) -> Deferred[None]:
        super().stopService()
        if self._waits is not None:
            self._waits.stop()
        if self._old_copy_guard is not None:
            self._old_copy_guard.stop()
        return Deferred.fromCoroutine(self._stop())

    async def _stop(self) -> None:
        console = None
        if self._console is not None:
            # Give the console's open requests a moment to finish while the replicas
            # still run.
            console = Deferred.fromCoroutine(self._console.stop())
            # The replicas must shut down cleanly even if the console fails to.
            console.addErrback(self._on_console_stop_failed)
            waited = observe(console).addTimeout(CONSOLE_DRAIN_SECONDS_MAX, self._clock)
            waited.addErrback(lambda failure: failure.trap(DeferredTimeoutError))
            await waited
        if self._needs_last_upload and self._environment.outside.is_open:
            with self._logger.failuresHandled("the last upload failed"):
                await self._upload_last_changes()
        await self._supervisor.stop()
        if self._run_recorder is not None:
            self._run_recorder.end()
        if console is not None:
            await console
        if self._admin_port is not None:
            await maybeDeferred(self._admin_port.stopListening)
        self._cluster.stop()
        local_replicas = self._supervisor.names
        where = (
            f"; data is in {self._plan.configuration.data}/" if local_replicas else ""
        )
        print_line(f"stopped{where}")

    async def _upload_last_changes(self) -> None:
        cluster, data = self._cluster, self._plan.configuration.data
        if reason := await last_upload.upload_last_changes(
            cluster, self._environment, data
        ):
            warn(
                self._logger,
                f"The last changes could not be uploaded to the bucket. {reason} Keep"
                " the data folder, because the off-site backup may lack them.",
            )
        else:
            self._logger.info("off-site backup: the last changes are uploaded")

    def _on_console_stop_failed(self, failure: Failure) -> None:
        self._logger.failure("the console did not shut down cleanly", failure)


def _handle_first_stop_signal_only() -> None:
    """Wrap the SIGTERM and SIGINT handlers so that only the first signal is handled."""
    arrivals = count()

    def on_signal(
        handler: Callable[[int, FrameType | None], Any],
        number: int,
        frame: FrameType | None,
    ) -> None:
        # A second signal can interrupt this function before signals are ignored.
        if next(arrivals) == 0:
            _ignore_stop_signals()
            handler(number, frame)

    for number in (signal.SIGTERM, signal.SIGINT):
        handler = signal.getsignal(number)
        if callable(handler):
            signal.signal(number, partial(on_signal, handler))


def _ignore_stop_signals() -> None:
    """Ignore further stop signals, since Twisted would log a failure for each."""
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, signal.SIG_IGN)
