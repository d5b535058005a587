"""The background job that sends the owner a mail at most once a day."""

from collections.abc import Callable, Sequence
from functools import partial
from hashlib import sha256
from typing import Final, NamedTuple, override

from twisted.internet.defer import CancelledError

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import pause
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.jobs.base import QueueJob
from cartnet.shop.jobs.context import JobContext
from cartnet.shop.machines import daily_notices
from cartnet.shop.machines.daily_notices import (
    ClaimDailyMail,
    ClearDailyNotices,
    DailyNoticeRow,
)
from cartnet.shop.notifications.errors import MailRejected, Undelivered
from cartnet.shop.notifications.mails.mail_layout import MailMessage
from cartnet.shop.notifications.owner import Owner
from cartnet.shop.notifications.sending.mail_retries import after_failure
from cartnet.shop.settings.cache import SettingsCache

type Compose = Callable[
    ["Tables", "SettingsCache", str, Sequence[DailyNoticeRow], int],
    "MailMessage | None",
]
"""Writes a daily mail, or returns None if there is nothing to say.

Its arguments are the tables, the settings, the owner's address, the waiting notices, of
which there is at least one, and the time.
"""

DAY_SECONDS: Final = 24 * 3600
POLL_SECONDS: Final = 15.0
_IDLE_SECONDS: Final = 3600.0
_BATCH_SIZE: Final = 200


class _Draft(NamedTuple):
    """The waiting notices, their mail, and the time of the previous mail's claim."""

    notices: list[DailyNoticeRow]
    message: MailMessage | None
    previous: int

    def digest(self) -> str:
        """Return a hash that stays the same in a retry, unless the notices change."""
        return sha256(repr((self.previous, self.notices)).encode()).hexdigest()[:24]


class DailyMailJob(QueueJob):
    """Mails the waiting notices of one kind, unless it did so in the last 24 hours.

    It claims the day in the log, sends the mail, and then dequeues the notices. A crash
    can therefore delay or repeat a notice by a day, but neither loses one nor causes
    two mails in a day. Only a lost reply of the mail server does that, and the repeated
    mail keeps its ``Message-ID``.

    :param owner: None if nobody gets mail. The queue is then emptied once an hour.
    """

    action = "send the owner's daily mail"

    def __init__(
        self, context: JobContext, kind: str, compose: Compose, owner: Owner | None
    ) -> None:
        super().__init__(context)
        self._kind = kind
        self._compose = compose
        self._owner = owner
        self._wall = context.environment.wall
        self._failing_since: int | None = None

    @override
    async def run(self) -> None:
        await self._settings.when_loaded()
        self._failing_since = None
        while True:
            await pause(self._clock, POLL_SECONDS if self._owner else _IDLE_SECONDS)
            try:
                await self._serve()
            except ApiError:
                continue
            except CancelledError:
                raise
            except Exception:
                self._logger.failure("cannot {task}", task=self.action)
                await pause(self._clock, _IDLE_SECONDS)

    async def _serve(self) -> None:
        now = int(self._wall())
        draft = await self.in_time(self._store.read(partial(self._read_draft, now=now)))
        if draft.message is None or await self._send(draft, now):
            await self._clear(draft.notices)

    def _read_draft(self, tables: Tables, now: int) -> _Draft:
        previous = daily_notices.read_claim(tables, self._kind)
        # A claim in the far future comes from a wrong clock, and must not block mails.
        if abs(now - previous) < DAY_SECONDS:
            return _Draft([], None, previous)
        notices = daily_notices.list_waiting(tables, self._kind)
        if not notices or self._owner is None:
            return _Draft(notices, None, previous)
        to = self._owner.address
        message = self._compose(tables, self._settings, to, notices, now)
        return _Draft(notices, message, previous)

    async def _send(self, draft: _Draft, now: int) -> bool:
        """Claim the day and try once to send its mail. Return whether it was sent."""
        assert draft.message is not None, "_serve has checked this"
        assert self._owner is not None, "a mail has a recipient"
        if not await self._claim(draft.previous, now):
            return False
        try:
            await self._owner.send(draft.message, f"{self._kind}.{draft.digest()}")
        except (MailRejected, Undelivered) as error:
            await self._back_off(error, draft.previous, now)
            return False
        self._failing_since = None
        return True

    async def _claim(self, previous: int, now: int) -> bool:
        """Try to claim the day, and return whether this process may send its mail."""
        claim = ClaimDailyMail(self._kind, previous, now)
        try:
            result = await self.in_time(self._store.propose(claim))
        except ApiError:
            # Undo the claim. If it was applied, it would delay the mail by a day.
            await self.record(ClaimDailyMail(self._kind, now, previous))
            return False
        return not isinstance(result, CommandRejected)

    async def _back_off(
        self, error: MailRejected | Undelivered, previous: int, claimed_at: int
    ) -> None:
        """Give the claim back, and wait until the next attempt is due.

        A mail that is refused for good keeps the claim, so its notices wait a day.
        """
        self._logger.warn(
            "cannot send the owner the daily mail of the kind {kind}: {why}",
            kind=self._kind,
            why=str(error),
        )
        now = int(self._wall())
        self._failing_since = self._failing_since or claimed_at
        is_refused, due_at = after_failure(error, self._failing_since, now)
        if is_refused:
            self._failing_since = None
        else:
            await self.record(ClaimDailyMail(self._kind, claimed_at, previous))
            await pause(self._clock, due_at - now)

    async def _clear(self, notices: list[DailyNoticeRow]) -> None:
        for start in range(0, len(notices), _BATCH_SIZE):
            batch = notices[start : start + _BATCH_SIZE]
            marks = tuple((each.key, each.mark) for each in batch)
            await self.record(ClearDailyNotices(self._kind, marks))
