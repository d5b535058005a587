"""``[backup]``: a backup every so often, made by a process of its own."""

from __future__ import annotations

import sys
from datetime import UTC, datetime
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final

from twisted.internet.defer import CancelledError, Deferred
from twisted.internet.task import deferLater
from twisted.internet.utils import getProcessOutputAndValue

if TYPE_CHECKING:
    from twisted.logger import Logger

    from cartnet.seams import Seams
    from cartnet.topology.configuration import Backups

LOOK_SECONDS: Final = 60.0
"""Between two looks at whether a backup is due, or between two tries."""

_NAME: Final = "cartnet-%Y%m%d-%H%M%S.backup"
_NAMES: Final = "cartnet-*.backup"


class Schedule:
    """Runs beside the inventory's leader, so that one process of the cluster does it.

    :param source: the configuration's file.
    """

    def __init__(
        self, backups: Backups, source: str, reactor: Any, seams: Seams, logger: Logger
    ) -> None:
        self._backups = backups
        self._source = source
        self._reactor = reactor
        self._seams = seams
        self._logger = logger
        self._running: Deferred[None] | None = None

    def led(self) -> None:
        """Look now and then whether one is due."""
        self._running = Deferred.fromCoroutine(self._run())
        self._running.addErrback(self._ended)

    def deposed(self) -> None:
        """Leave that to the next leader; a backup under way is finished."""
        running, self._running = self._running, None
        if running is not None:
            running.cancel()

    def _ended(self, failure: Any) -> None:
        if not failure.check(CancelledError):
            self._logger.failure("backups are made no more", failure)

    async def _run(self) -> None:
        while True:
            try:
                due = await self._seams.in_thread(self._due)
                if due is not None:
                    await self._make(due)
            except OSError as error:
                self._logger.error("no backup can be made: {why}", why=str(error))
            await deferLater(self._seams.clock, LOOK_SECONDS)

    def _due(self) -> Path | None:
        """Return the next backup's file, if it is time for one."""
        folder, now = self._backups.folder, self._seams.wall()
        folder.mkdir(mode=0o700, parents=True, exist_ok=True)
        made = max((file.stat().st_mtime for file in folder.glob(_NAMES)), default=0.0)
        if now - made < 3600 * self._backups.hours:
            return None
        return folder / datetime.fromtimestamp(now, UTC).strftime(_NAME)

    async def _make(self, file: Path) -> None:
        # It would take this process's time, which is the customers'.
        command = ["-m", "cartnet", "backup", "--config", self._source]
        _, errors, status = await getProcessOutputAndValue(
            sys.executable,
            [*command, "--with-credentials", str(file)],
            env=None,
            reactor=self._reactor,
        )
        if status:
            why = errors.decode("utf-8", "replace").strip()
            self._logger.error("no backup was made: {why}", why=why)
            return
        self._logger.info("a backup was made: {file}", file=str(file))
        await self._seams.in_thread(self._drop_old)

    def _drop_old(self) -> None:
        files = sorted(self._backups.folder.glob(_NAMES))
        for old in files[: -self._backups.keep]:
            old.unlink()
