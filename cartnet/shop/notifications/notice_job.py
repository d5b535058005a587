"""The background job that mails the queued notices to the shop's owner."""

from collections.abc import Awaitable, Callable
from contextlib import suppress
from functools import partial
from hashlib import sha256
from typing import Final, override

import msgspec
from msgspec.structs import replace
from twisted.internet.defer import CancelledError

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import pause
from cartnet.replication.client.interfaces import Client
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts.login_changes import LoginChangeRow
from cartnet.shop.accounts.staff_rules import rights_of
from cartnet.shop.api.call import BoundCall
from cartnet.shop.api.sender import send
from cartnet.shop.jobs.base import QUEUE_POLL_SECONDS, QueueJob
from cartnet.shop.jobs.context import JobContext
from cartnet.shop.machines import owner_notices
from cartnet.shop.machines.owner_notices import OwnerNoticeRow, RemoveOwnerNotices
from cartnet.shop.notifications.calls import (
    LIST_LOGIN_CHANGES,
    LIST_SHARD_NOTICES,
    REMOVE_LOGIN_CHANGES,
    REMOVE_SHARD_NOTICES,
)
from cartnet.shop.notifications.errors import MailRejected, Undelivered
from cartnet.shop.notifications.mails.notice_mail import notice_mail
from cartnet.shop.notifications.owner import Owner
from cartnet.shop.notifications.sending.mail_retries import after_failure
from cartnet.shop.orders.calls import GET_ORDER
from cartnet.shop.orders.shard_ids import ShardIds

_BATCH_SIZE: Final = 25
_DISCARD_SECONDS: Final = 3600.0
_DEFERRED_SECONDS: Final = 3600  # Longer than greylisting lasts.


class NoticeJob(QueueJob):
    """Mails each notice at least once, while this process leads the inventory.

    Waiting notices of one kind share a mail. No mail limit applies, because a thief
    could use it up before making the change that matters.

    :param owner: None if nobody gets mail. The queue is then emptied once an hour.
    """

    action = "mail notices to the owner"

    def __init__(self, context: JobContext, owner: Owner | None) -> None:
        super().__init__(context)
        self._owner = owner
        self._ids = ShardIds(context.shards, context.shard_map)

    @override
    async def run(self) -> None:
        await self._settings.when_loaded()
        interval = QUEUE_POLL_SECONDS if self._owner else _DISCARD_SECONDS
        shard_notices = LIST_SHARD_NOTICES(limit=_BATCH_SIZE)
        self.start(self._poll_shards(interval, shard_notices, self._mail_shard_notices))
        login_changes = LIST_LOGIN_CHANGES(limit=_BATCH_SIZE)
        self.start(self._poll_shards(interval, login_changes, self._mail_login_changes))
        read = partial(owner_notices.oldest, limit=_BATCH_SIZE)
        while True:
            await pause(self._clock, interval)
            with suppress(ApiError):
                while notices := await self.in_time(self._store.read(read)):
                    await self.record(RemoveOwnerNotices(await self._mail(notices)))

    async def _poll_shards[T](
        self,
        interval: float,
        listing: BoundCall[list[T]],
        mail: Callable[[list[T]], Awaitable[BoundCall[object]]],
    ) -> None:
        """Mail one queue of each shard. A dead shard does not delay the inventory's.

        :param mail: Mails some rows, and returns the call that dequeues them.
        """
        # A shard that cannot write must not have its notices mailed at every poll.
        removals: dict[Client, BoundCall[object]] = {}
        while True:
            await pause(self._clock, interval)
            for shard in list(self._shards.values()):
                with suppress(ApiError):
                    while rows := await send(shard.call, listing, resend=True):
                        if shard not in removals:
                            removals[shard] = await mail(rows)
                        await send(shard.call, removals[shard], resend=True)
                        del removals[shard]

    async def _mail_shard_notices(
        self, notices: list[OwnerNoticeRow]
    ) -> BoundCall[object]:
        return REMOVE_SHARD_NOTICES(notices=await self._mail(notices))

    async def _mail_login_changes(
        self, changes: list[LoginChangeRow]
    ) -> BoundCall[object]:
        """Mail the changes of staff's logins, and drop those of customers."""

        def select_staff(tables: Tables) -> list[LoginChangeRow]:
            return [c for c in changes if rights_of(tables, c.username, c.created_at)]

        if of_staff := await self.in_time(self._store.read(select_staff)):
            await self._mail([_to_notice(change) for change in of_staff])
        keys = tuple((change.username, change.log_index) for change in changes)
        return REMOVE_LOGIN_CHANGES(changes=keys)

    async def _mail(self, oldest: list[OwnerNoticeRow]) -> tuple[tuple[str, str], ...]:
        """Mail the first notice with the others of its kind, and return their keys."""
        notices = [each for each in oldest if each.kind == oldest[0].kind]
        if self._owner is None or not await self._deliver(self._owner, notices):
            self._logger.warn(
                "the owner got no mail about {count} notices of the kind {kind}: check"
                " [mail] owner",
                count=len(notices),
                kind=notices[0].kind,
            )
        return tuple((each.kind, each.key) for each in notices)

    async def _deliver(self, owner: Owner, notices: list[OwnerNoticeRow]) -> bool:
        """Retry a mail until it is accepted or refused for good, and return which.

        A mail that is refused, or deferred for long, is sent again without its details,
        because a thief could word them so that a spam filter stops it.
        """
        first_tried_at, is_brief = self._store.now(), False
        while error := await self._try_to_send(owner, notices, is_brief):
            self._logger.warn("cannot mail the owner a notice: {why}", why=str(error))
            now = self._store.now()
            failed, due_at = after_failure(error, first_tried_at, now)
            is_stuck = (
                isinstance(error, MailRejected)
                and now - first_tried_at >= _DEFERRED_SECONDS
            )
            if (failed or is_stuck) and not is_brief:
                is_brief = True
            elif failed:
                return False
            else:
                await pause(self._clock, due_at - now)
        return True

    async def _with_order_number(
        self, notice: OwnerNoticeRow, deadline: float
    ) -> OwnerNoticeRow:
        """Add the order's number to a notice of a payment, if its shard responds."""
        if notice.kind != "unmatched_payment":
            return notice
        details = msgspec.json.decode(notice.details)
        with suppress(ApiError):
            shard = await self._ids.of_order(details["order"], deadline)
            call = GET_ORDER(order=details["order"])
            order = await send(shard.call, call, resend=True, deadline=deadline)
            details["number"] = str(order.number or "")
        return replace(notice, details=msgspec.json.encode(details).decode())

    async def _try_to_send(
        self, owner: Owner, notices: list[OwnerNoticeRow], is_brief: bool
    ) -> MailRejected | Undelivered | None:
        digest = sha256(repr(notices).encode()).hexdigest()[:24]
        deadline = self._clock.seconds() + self._request_timeout
        try:
            notices = [await self._with_order_number(n, deadline) for n in notices]
            await owner.send(
                notice_mail(self._settings, owner.address, notices, is_brief=is_brief),
                f"notice.{digest}",
            )
        except (MailRejected, Undelivered) as error:
            return error
        except CancelledError:
            raise
        except Exception:
            self._logger.failure("cannot compose a notice for the owner")
            return MailRejected("the mail cannot be made", permanent=True)
        return None


def _to_notice(row: LoginChangeRow) -> OwnerNoticeRow:
    details = msgspec.json.encode({"name": row.username, "change": row.change}).decode()
    return OwnerNoticeRow("staff_login", str(row.log_index), row.at, details)
