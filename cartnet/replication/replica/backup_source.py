"""Serves a consistent copy of a group's tables, in parts, to a backup."""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec

from cartnet.base.errors import Refused
from cartnet.base.limits import COPY_DONE_SECONDS, COPY_IDLE_SECONDS_MAX

if TYPE_CHECKING:
    from twisted.internet.defer import Deferred
    from twisted.internet.interfaces import IDelayedCall, IReactorTime
    from twisted.python.failure import Failure

    from cartnet.replication.storage.snapshot import Snapshot
    from cartnet.replication.storage.storage import Storage


class Taken(msgspec.Struct, frozen=True):
    """Describes a finished copy of a group's tables.

    :ivar index: the last log index that the copy includes.
    :ivar version: the format version of the tables.
    """

    index: int
    version: int
    digest: str
    parts: int


class Copy(msgspec.Struct, frozen=True):
    """The state of a copy. ``taken`` is null until the copy is ready."""

    copy: str
    taken: Taken | None


class Rows(msgspec.Struct, frozen=True):
    """One part of a :class:`~cartnet.replication.storage.snapshot.Snapshot`."""

    rows: msgspec.Raw


class Copies:
    """Holds at most one copy of a replica's tables, and discards it when idle."""

    def __init__(self, storage: Storage, clock: IReactorTime) -> None:
        self._storage = storage
        self._clock = clock
        self._copy = ""
        self._snapshot: Snapshot | None = None
        self._failure: Failure | None = None
        self._forgetting: IDelayedCall | None = None

    def take(self, copy: str) -> Copy:
        """Start a copy, or report the state of the one already started.

        :param copy: the id that the reader chose for the copy.
        """
        if copy != self._copy:
            if self._copy:
                raise Refused("unavailable", "another copy is being read here")
            self._copy = copy
            # Flush first: recent changes are only in memory and in the log.
            taking: Deferred[Snapshot] = self._storage.flush().addCallback(
                lambda _: self._storage.snapshot()
            )
            taking.addCallbacks(self._taken, self._failed, (copy,), {}, (copy,))
        self._rest()
        if self._failure is not None:
            why = self._failure.getErrorMessage()
            self.stop()
            raise Refused("unavailable", f"the tables cannot be copied: {why}")
        snapshot = self._snapshot
        if snapshot is None:
            return Copy(copy, None)
        taken = Taken(
            snapshot.last_index, snapshot.version, snapshot.digest, snapshot.parts
        )
        return Copy(copy, taken)

    def read(self, copy: str, part: int) -> Rows:
        """Return one part of a copy.

        :raises Refused: ``not_found`` if the copy has expired or is on another replica.
        """
        snapshot = self._snapshot
        if copy != self._copy or snapshot is None or part >= snapshot.parts:
            raise Refused("not_found", "there is no such copy here: begin anew")
        # Keep the copy briefly after the last part, in case that read is retried.
        is_last = part == snapshot.parts - 1
        self._rest(COPY_DONE_SECONDS if is_last else COPY_IDLE_SECONDS_MAX)
        return Rows(msgspec.Raw(snapshot.part(part)))

    def stop(self) -> None:
        """Discard the current copy."""
        self._copy = ""
        self._failure = None
        if self._snapshot is not None:
            self._snapshot.close()
            self._snapshot = None
        if self._forgetting is not None:
            self._forgetting.cancel()
            self._forgetting = None

    def _taken(self, snapshot: Snapshot, copy: str) -> None:
        if copy == self._copy:
            self._snapshot = snapshot
        else:
            snapshot.close()

    def _failed(self, failure: Failure, copy: str) -> None:
        if copy == self._copy:
            self._failure = failure

    def _rest(self, seconds: float = COPY_IDLE_SECONDS_MAX) -> None:
        """Discard the copy after ``seconds``, unless it is read again."""
        if self._forgetting is not None:
            self._forgetting.cancel()
        self._forgetting = self._clock.callLater(seconds, self._forget)

    def _forget(self) -> None:
        self._forgetting = None
        self.stop()
