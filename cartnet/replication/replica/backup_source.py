"""Serves a consistent copy of a group's tables, in parts, to a backup."""

from collections.abc import Callable
from typing import Final

import msgspec
from twisted.internet.defer import maybeDeferred
from twisted.internet.interfaces import IDelayedCall, IReactorTime
from twisted.python.failure import Failure

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.replication.rpc.responses import CopyInfo, CopyPart, CopyStatus
from cartnet.replication.storage.snapshot import READER_TOO_OLD, ReaderTooOld, Snapshot
from cartnet.replication.storage.storage import Storage

COPY_IDLE_SECONDS_MAX: Final = 60.0
"""A snapshot taken for a backup is discarded after this long without a read."""

COPY_DONE_SECONDS: Final = 3.0
"""A snapshot taken for a backup is discarded this long after its last part was read."""


class BackupSource:
    """Holds at most one copy of a replica's tables, and discards it when idle.

    :param on_flush_error: called if a write fails, after which the replica must stop.
    """

    def __init__(
        self,
        storage: Storage,
        clock: IReactorTime,
        on_flush_error: Callable[[Failure], object],
    ) -> None:
        self._storage = storage
        self._on_flush_error = on_flush_error
        self._clock = clock
        self._copy_id = ""
        self._snapshot: Snapshot | None = None
        self._failure: Failure | None = None
        self._expiry_timer: IDelayedCall | None = None
        self._refused_id: str | None = None

    def take(self, copy: str, speaks: int = versions.NEWEST) -> CopyStatus:
        """Start a copy, or report the state of the one already started.

        :param copy: the id that the reader chose for the copy.
        :param speaks: the newest format version that the reader supports.
        """
        if copy == self._refused_id:  # Its retries must not each scan the tables.
            raise ApiError("conflict", READER_TOO_OLD)
        if copy != self._copy_id:
            if self._copy_id:
                raise ApiError(
                    "unavailable",
                    "another backup is reading from this replica, or was interrupted"
                    " in the last minute; wait for it to finish",
                )
            self._copy_id = copy
            # Flush first: recent changes are only in memory and in the log.
            self._storage.flush().addCallbacks(
                lambda _: self._copy(copy, speaks), self._on_flush_error
            )
        self._reset_expiry()
        if self._failure is not None:
            reason = self._failure.getErrorMessage()
            if isinstance(self._failure.value, ReaderTooOld):
                self._refused_id = copy
            self.stop()
            # Raise `conflict`, because the client would silently retry `unavailable`.
            raise ApiError("conflict", f"the tables cannot be copied: {reason}")
        snapshot = self._snapshot
        if snapshot is None:
            return CopyStatus(copy, None)
        info = CopyInfo(
            snapshot.last_index, snapshot.version, snapshot.digest, snapshot.parts
        )
        return CopyStatus(copy, info)

    def read(self, copy: str, part: int) -> CopyPart:
        """Return one part of a copy.

        :raises ApiError: ``not_found`` if the copy has expired or is on another
            replica.
        """
        snapshot = self._snapshot
        if copy != self._copy_id or snapshot is None or part >= snapshot.parts:
            raise ApiError(
                "not_found",
                "this replica has no backup snapshot with that id; start a new backup",
            )
        # Keep the copy briefly after the last part, in case that read is retried.
        is_last = part == snapshot.parts - 1
        self._reset_expiry(COPY_DONE_SECONDS if is_last else COPY_IDLE_SECONDS_MAX)
        return CopyPart(msgspec.Raw(snapshot.part(part)))

    def stop(self) -> None:
        """Discard the current copy."""
        self._copy_id = ""
        self._failure = None
        if self._snapshot is not None:
            self._snapshot.close()
            self._snapshot = None
        if self._expiry_timer is not None:
            self._expiry_timer.cancel()
            self._expiry_timer = None

    def _copy(self, copy: str, speaks: int) -> None:
        copied = maybeDeferred(self._storage.scans.snapshot, speaks)
        copied.addCallbacks(self._on_snapshot, self._on_failure, (copy,), {}, (copy,))

    def _on_snapshot(self, snapshot: Snapshot, copy: str) -> None:
        if copy == self._copy_id:
            self._snapshot = snapshot
        else:
            snapshot.close()

    def _on_failure(self, failure: Failure, copy: str) -> None:
        if copy == self._copy_id:
            self._failure = failure

    def _reset_expiry(self, seconds: float = COPY_IDLE_SECONDS_MAX) -> None:
        """Discard the copy after ``seconds``, unless it is read again."""
        if self._expiry_timer is not None:
            self._expiry_timer.cancel()
        self._expiry_timer = self._clock.callLater(seconds, self._expire)

    def _expire(self) -> None:
        self._expiry_timer = None
        self.stop()
