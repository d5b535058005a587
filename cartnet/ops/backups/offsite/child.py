"""Runs the uploader in a child process, while this process leads the inventory group.

A slow bucket or a fault in the S3 library therefore cannot delay the server. The child
prints its progress as lines of JSON. It uploads at once when it reads a line from its
standard input, and ends when that is closed.
"""

import os
import sys
from collections.abc import Callable, Mapping
from contextlib import suppress
from importlib.util import find_spec
from typing import Any, Final, override

import msgspec
from msgspec.structs import replace
from twisted.internet.error import ProcessExitedAlready
from twisted.internet.interfaces import IDelayedCall
from twisted.internet.protocol import ProcessProtocol
from twisted.logger import Logger
from twisted.python.failure import Failure

from cartnet.base.environment import Environment
from cartnet.base.timeouts import Backoff
from cartnet.config.configuration import Configuration
from cartnet.ops.backups.offsite.bucket import missing_library, require_settings
from cartnet.ops.backups.offsite.lost_chains import StartIndexes
from cartnet.ops.backups.offsite.progress import UploadProgress
from cartnet.ops.backups.offsite.start_indexes import StartIndexJob
from cartnet.ops.errors import ToolError
from cartnet.replication.replica.status import OffsiteStatus
from cartnet.replication.storage.owner import StartError
from cartnet.shop.jobs.context import JobContext

UPLOADER_RESTART_SECONDS_MAX: Final = 60.0
"""The longest pause before an uploader that has crashed is started again."""

UPLOADER_SILENCE_SECONDS_MAX: Final = 150
"""An uploader that reports nothing for this long while an upload is due is restarted.
The limit then doubles until a full backup is complete, in case one step is that slow.
"""

_WATCH_SECONDS: Final = 10

_START_SECONDS: Final = 0.5
"""A new leader waits this long before it starts the uploader, because it may be about
to transfer its leadership.
"""

_STARTS: Final = "CARTNET_START_INDEXES"
"""The environment variable that passes the start indexes to the child."""

_ERRORS_KEPT_BYTES: Final = 8192

_NOT_UPLOADED: Final = (
    "No leader of the inventory is uploading the backup. If this continues, give all"
    " hosts the same [backup] section, and restart them."
)

_decode = msgspec.json.Decoder(UploadProgress).decode


def read_starts(variables: Mapping[str, str]) -> list[StartIndexes]:
    """Return the start indexes in the child's environment variables."""
    return msgspec.json.decode(variables.get(_STARTS, "[]"), type=list[StartIndexes])


class UploaderProcess:
    """Runs the child process that uploads the backup, and keeps its latest status.

    :raises StartError: if the bucket's access keys or the S3 library are missing.
    """

    def __init__(
        self,
        configuration: Configuration,
        reactor: Any,
        environment: Environment,
        logger: Logger,
    ) -> None:
        settings = configuration.offsite
        assert settings is not None
        try:
            require_settings(settings)
            if settings.bucket.startswith("s3://") and find_spec("obstore") is None:
                raise missing_library("it is not installed")
        except ToolError as error:
            raise StartError(f"{configuration.source}: {error}") from None
        has_rounds = configuration.engine is None
        interval = settings.seconds if has_rounds else 3600 * settings.hours
        self._initial = OffsiteStatus(settings.bucket, interval, 0.0)
        self._command = [
            *(sys.executable, "-m", "cartnet", "backup", "--upload"),
            *("--config", configuration.source, "--data", str(configuration.data)),
        ]
        # On PostgreSQL, a web server may lead, and no other process sees its status.
        self._has_visible_leader = configuration.engine is None
        self._reactor = reactor
        self._environment = environment
        self._logger = logger
        self._leader: _LeaderTask | None = None
        self._status = self._initial
        self._backoff = self._new_backoff()
        self._timer: IDelayedCall | None = None
        self._child: _Child | None = None
        self._crash: str | None = None
        self._silent_seconds = self._hangs = 0

    def leader_task(self, context: JobContext) -> _LeaderTask:
        """Return the task that one inventory replica runs while it leads."""
        if context.configuration.engine is not None:  # PostgreSQL has no Raft logs.
            return _LeaderTask(self, None)
        job = StartIndexJob(context, lambda: self._status.chain is not None)
        return _LeaderTask(self, job)

    def status(self, due_at: float | None = None) -> OffsiteStatus | None:
        """Return the state of the uploads.

        A process that does not lead reports that nothing is uploaded. When statuses are
        merged, the leader's status takes precedence over such a report.
        """
        if self._leader is not None:
            return replace(self._status, due_at=due_at)
        if not self._has_visible_leader:
            return None
        return replace(self._initial, failure=_NOT_UPLOADED)

    def upload_now(self) -> None:
        """Have the child, if there is one, start its next upload without waiting."""
        if self._child is not None and self._child.transport is not None:
            self._child.transport.write(b"\n")

    def start_for(self, leader: _LeaderTask) -> None:
        self.stop_for(self._leader)
        self._leader, self._backoff = leader, self._new_backoff()
        self._crash = None
        self._status = replace(self._initial, started_at=self._environment.wall())
        self._timer = self._environment.clock.callLater(_START_SECONDS, self._spawn)

    def stop_for(self, leader: _LeaderTask | None) -> None:
        if leader is not self._leader:
            return  # Another replica of this process has taken over already.
        if self._timer is not None and self._timer.active():
            self._timer.cancel()
        child, self._child, self._leader = self._child, None, None
        if child is not None:
            # Killing is safe: the backup stays valid wherever its upload is cut off.
            child.kill()

    def _new_backoff(self) -> Backoff:
        random, longest = self._environment.random, UPLOADER_RESTART_SECONDS_MAX
        return Backoff(random, seconds_min=1.0, seconds_max=longest)

    def _spawn(self) -> None:
        assert self._leader is not None
        job = self._leader.start_index_job
        if job is not None and not job.starts:
            self._timer = self._environment.clock.callLater(_START_SECONDS, self._spawn)
            return
        starts = msgspec.json.encode(job.starts if job else ()).decode()
        variables = {**os.environ, _STARTS: starts}
        self._child = _Child(self._on_progress, self._on_ended)
        self._silent_seconds = 0
        self._timer = self._environment.clock.callLater(_WATCH_SECONDS, self._watch)
        try:
            self._reactor.spawnProcess(
                self._child, sys.executable, self._command, env=variables
            )
        except OSError as error:
            self._on_ended(error.strerror or str(error))

    def _watch(self) -> None:
        """Restart a child that hangs. A pause of the whole host counts as one check."""
        assert self._child is not None
        self._timer = self._environment.clock.callLater(_WATCH_SECONDS, self._watch)
        lag = self._environment.wall() - (self._status.uploaded_at or 0)
        if lag > self._status.interval_seconds:
            self._silent_seconds += _WATCH_SECONDS
        if self._silent_seconds >= UPLOADER_SILENCE_SECONDS_MAX << self._hangs:
            self._hangs += 1
            self._child.kill()
            self._on_ended(f"it made no progress for {self._silent_seconds} s")

    def _on_progress(self, progress: UploadProgress) -> None:
        old, self._silent_seconds = self._status, 0
        self._status = new = replace(
            old,
            uploaded_at=progress.uploaded_at or old.uploaded_at,
            chain=progress.chain or old.chain,
            failure=progress.failure or (None if progress.chain else self._crash),
            warnings=progress.warnings,
            rounds=progress.rounds if progress.chain else old.rounds,
            steps=progress.steps,
            lost_writes=progress.lost_writes,
        )
        log = self._logger
        if new.chain != old.chain:
            self._backoff, self._hangs, self._crash = self._new_backoff(), 0, None
            log.info(
                "off-site backup: {url}/{chain} can be restored",
                url=new.bucket,
                chain=new.chain,
            )
        elif old.failure and not new.failure:
            log.info("off-site backup: the uploads continue")
        known = (old.failure, old.lost_writes, *old.warnings)
        for problem in (new.failure, new.lost_writes, *new.warnings):
            if problem is not None and problem not in known:
                log.warn("off-site backup: {problem}", problem=problem)

    def _on_ended(self, errors: str) -> None:
        assert self._timer is not None
        self._timer.cancel()
        self._child = None
        # A child that printed no errors has ended because of an election.
        if errors:
            self._logger.error("the uploader has failed: {errors}", errors=errors)
            reason = errors.splitlines()[-1].removeprefix("cartnet: ")
            self._crash = f"The uploader has failed: {reason}"
            self._status = replace(self._status, failure=self._crash)
        clock = self._environment.clock
        self._timer = clock.callLater(self._backoff.next(), self._spawn)


class _LeaderTask:
    def __init__(self, process: UploaderProcess, job: StartIndexJob | None) -> None:
        self._process = process
        self.start_index_job = job

    def on_elected(self) -> None:
        self._process.start_for(self)
        if self.start_index_job is not None:
            self.start_index_job.on_elected()

    def on_step_down(self) -> None:
        if self.start_index_job is not None:
            self.start_index_job.on_step_down()
        self._process.stop_for(self)


class _Child(ProcessProtocol):
    """Reads the child's output. After :meth:`kill`, it reports nothing more."""

    def __init__(
        self,
        on_progress: Callable[[UploadProgress], None],
        on_ended: Callable[[str], None],
    ) -> None:
        self._on_progress = on_progress
        self._on_ended = on_ended
        self._output = self._errors = b""
        self._is_killed = False

    def kill(self) -> None:
        assert self.transport is not None
        self._is_killed = True
        with suppress(ProcessExitedAlready):
            self.transport.signalProcess("KILL")

    @override
    def outReceived(self, data: bytes) -> None:
        *lines, self._output = (self._output + data).split(b"\n")
        for line in () if self._is_killed else lines:
            self._on_progress(_decode(line))

    @override
    def errReceived(self, data: bytes) -> None:
        self._errors = (self._errors + data)[-_ERRORS_KEPT_BYTES:]

    @override
    def processEnded(self, reason: Failure) -> None:
        if self._is_killed:
            return
        ended: Any = reason.value
        errors = self._errors.decode(errors="replace").strip()
        if ended.signal is not None:
            errors = f"it was killed by signal {ended.signal}"
        elif ended.exitCode:
            errors = errors or f"its exit status was {ended.exitCode}"
        self._on_ended(errors if ended.exitCode != 0 else "")
