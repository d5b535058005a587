"""Remembers since when a backup has been due, across leaders and restarts."""

from contextlib import suppress
from typing import Final, override

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import pause
from cartnet.shop.jobs.base import POLL_SECONDS, Job
from cartnet.shop.jobs.context import JobContext
from cartnet.supervisor.alarm_state import AlarmState
from cartnet.supervisor.health import DueBackups, ProcessHealth

_LATE_SECONDS: Final = 10
"""An upload is recorded as due once it is this late. To record every upload would keep
an idle shop uploading those records.
"""


class DueBackupsJob(Job):
    """Keeps ``ProcessHealth.due_backups`` current, and stores each change."""

    action = "record which backups are due"

    def __init__(self, context: JobContext, health: ProcessHealth) -> None:
        super().__init__(context)
        self._health = health

    @override
    async def run(self) -> None:
        state, due = AlarmState(self._store, "backups", DueBackups), None
        try:
            while True:
                with suppress(ApiError):
                    due = self._update(due or await state.load())
                    self._health.due_backups = due
                    state.save(due)
                await pause(self._clock, POLL_SECONDS)
        finally:
            self._health.due_backups = DueBackups()

    def _update(self, due: DueBackups) -> DueBackups:
        health, upload, first = self._health, due.upload, due.first_scheduled
        now = health.environment.wall()
        if health.uploads and (offsite := health.uploads.status()):
            if offsite.uploaded_at is None:
                upload = upload or now
            else:
                due_at = offsite.uploaded_at + offsite.interval_seconds
                upload = due_at if now > due_at + _LATE_SECONDS else None
        if health.schedule and (backups := health.schedule.status()):
            first = None if backups.last_good_at else first or now
        return DueBackups(upload, first)
