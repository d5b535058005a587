"""The background job that asks customers for reviews."""

from contextlib import suppress
from functools import partial
from hashlib import sha256
from typing import Final, override

from twisted.internet.defer import CancelledError, ensureDeferred

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import pause
from cartnet.replication.client.interfaces import Client
from cartnet.replication.objects.commands import CommandRejected
from cartnet.shop.jobs.base import ShardJob
from cartnet.shop.jobs.context import JobContext
from cartnet.shop.notifications.errors import MailRejected, Undelivered
from cartnet.shop.notifications.jobs import SendMail, make_mail_sender
from cartnet.shop.notifications.mails.mail_layout import MailMessage
from cartnet.shop.notifications.sending.mail_retries import after_failure
from cartnet.shop.notifications.sending.reply_address import (
    find_reply_address,
    takes_replies,
)
from cartnet.shop.orders.results import Order
from cartnet.shop.product_reviews.eligibility import (
    TAKEN_BACK,
    find_refusal,
    shipped_at,
    unsent_items,
)
from cartnet.shop.product_reviews.queries import names_to_request
from cartnet.shop.product_reviews.requests import calls, commands, machine
from cartnet.shop.product_reviews.requests.mail import request_mail
from cartnet.shop.product_reviews.requests.tables import ReviewRequestRow
from cartnet.shop.unsubscribes.queries import is_void
from cartnet.shop.unsubscribes.tokens import make_token

DAY_SECONDS: Final = 24 * 3600

REQUEST_LATE_SECONDS_MAX: Final = 14 * DAY_SECONDS
"""The longest that a request for a review can be overdue and still be sent. This also
keeps older orders from being asked when requests are turned on.
"""

IDLE_SECONDS: Final = 60.0
"""The pause when a shard has no request to send, or the mail server accepts none."""

RECHECK_SECONDS: Final = 1.0
"""The pause between two checks of the consent while the mail server is slow."""


class _NotDue(Exception):
    """Raised for a request that must wait until the wall-clock time ``due_at``."""

    def __init__(self, due_at: int) -> None:
        super().__init__(due_at)
        self.due_at = due_at


def make_request_job(context: JobContext) -> ReviewRequestJob:
    """Return the job, with the configured mail server and sender's address."""
    mail = context.configuration.mail
    sender = mail.sender if mail else ""
    return ReviewRequestJob(context, make_mail_sender(context), sender)


def make_message_id(order_id: str) -> str:
    """Return the id of an order's request, which is the same for every attempt."""
    return f"review-request.{sha256(order_id.encode()).hexdigest()[:24]}"


class ReviewRequestJob(ShardJob):
    """Asks for an order's reviews at most once, with one mail a second for each shard.

    A request leaves the queue before it is sent, and returns only if it was not sent.
    A crash or a change of leader can therefore lose one, but cannot repeat it.

    :param send_mail: None if the shop sends no mail.
    :param sender: The address that mails are sent from.
    """

    action = "send the review requests"

    def __init__(
        self, context: JobContext, send_mail: SendMail | None, sender: str
    ) -> None:
        super().__init__(context)
        self._send_mail = send_mail
        self._sender = sender
        self._environment = context.environment
        self._wall = context.environment.wall
        self._reported_problem: str | None = None

    @override
    async def prepare(self) -> None:
        await self._settings.when_loaded()

    @override
    async def serve(self, shard: Client) -> bool:
        settings, name, now = self._settings.current, shard.group.name, self._now()
        days = settings.review_request_days if settings.product_reviews else None
        if days is None or not self._can_send():
            return False
        until = now - days * DAY_SECONDS
        since = until - REQUEST_LATE_SECONDS_MAX
        has_more = await self._queue_shipments(shard, since, until)
        find = partial(machine.find_due, shard=name, now=now)
        if request := await self.in_time(self._store.read(find)):
            await self._attempt(shard, request, until)
            return False
        if not has_more:
            await pause(self._clock, IDLE_SECONDS)
        return True

    def _can_send(self) -> bool:
        """Return whether the shop is set up for requests, and log once if it is not."""
        problem = None
        if self._send_mail is None:
            problem = "The shop has no mail server. Add [mail] to cartnet.ini."
        elif self._settings.config.url is None:
            problem = "The mail needs a link. Set [shop] url in cartnet.ini."
        elif not self._settings.current.address:
            problem = (
                "The mail needs the shop's postal address. Enter it under Settings,"
                " Shop details."
            )
        elif not (self._can_reply() or self._settings.current.footer_contact):
            problem = (
                "Customers could not reach you, because [mail] from takes no replies."
                " Change it, or add contact details to the shop's footer."
            )
        if problem not in (None, self._reported_problem):
            self._logger.warn("No review requests are sent. {why}", why=problem)
        self._reported_problem = problem
        return problem is None

    def _can_reply(self) -> bool:
        contact = self._settings.current.footer_contact
        return takes_replies(self._sender) or find_reply_address(contact) is not None

    async def _queue_shipments(self, shard: Client, since: int, until: int) -> bool:
        """Queue the next page of a period's shipments. Return whether more follow."""
        name = shard.group.name
        read = partial(machine.read_cursor, shard=name)
        after = max(await self.in_time(self._store.read(read)), (since, 0))
        page = await self.send(shard, calls.LIST_SHIPMENTS(*after, until))
        if page.shipments:
            command = commands.QueueReviewRequests(name, page.shipments, self._now())
            await self.in_time(self._store.propose(command))
        return page.has_more

    async def _attempt(
        self, shard: Client, request: ReviewRequestRow, until: int
    ) -> None:
        order = request.order_id
        taking = self._store.propose(commands.TakeReviewRequest(order))
        taken = await self.in_time(taking)
        if isinstance(taken, CommandRejected):
            return
        try:
            if composed := await self._compose(shard, order, until):
                await self._send_while_consenting(shard, *composed)
        except _NotDue as wait:
            # The time for retries starts anew, since no attempt has failed.
            await self._requeue(request, wait.due_at, wait.due_at)
        except ApiError as error:
            why = f"the order is not available ({error.code})"
            await self._defer(request, Undelivered(why))
        except (MailRejected, Undelivered) as error:
            await self._defer(request, error)

    async def _send_while_consenting(
        self, shard: Client, order: Order, message: MailMessage
    ) -> None:
        """Send a request, but break off if its consent ends in the meantime.

        A mail server may take minutes for each command that precedes the message.
        """
        send_mail, has_consent = self._send_mail, True
        assert send_mail is not None, "serve has checked this"

        async def submit() -> None:
            await send_mail(message, make_message_id(order.id))

        async def watch() -> None:
            nonlocal has_consent
            with suppress(CancelledError):
                while has_consent and not sending.called:
                    await pause(self._clock, RECHECK_SECONDS)
                    with suppress(ApiError):
                        has_consent = await self._has_consent(shard, order)
                sending.cancel()

        sending = ensureDeferred(submit())
        watching = ensureDeferred(watch())
        try:
            await sending
        except CancelledError:
            if has_consent:
                raise
        finally:
            # Without consent, this runs inside the watcher's call of `cancel`.
            if has_consent:
                watching.cancel()

    async def _has_consent(self, shard: Client, order: Order) -> bool:
        if await self._has_unsubscribed(order):
            return False
        found = await self.send(shard, calls.READ_CONSENTING_ORDER(order.id))
        return found.order is not None

    async def _has_unsubscribed(self, order: Order) -> bool:
        """Ask the inventory, since the order's shard may be down or not yet swept."""
        return await self.in_time(self._store.read(partial(is_void, order=order)))

    async def _compose(
        self, shard: Client, order_id: str, until: int
    ) -> tuple[Order, MailMessage] | None:
        """Return an order with its request, or None if it must not get one now.

        :param until: The time of the latest shipment whose request is due.
        :raises _NotDue: If the shipment is taken back, or was repeated only recently.
        """
        order = (await self.send(shard, calls.READ_CONSENTING_ORDER(order_id))).order
        if order is None or order.stage == "cancelled" or find_refusal(order):
            return None
        overdue = until - (shipped_at(order) or 0)
        if overdue > REQUEST_LATE_SECONDS_MAX:
            return None
        if order.stage in TAKEN_BACK:
            raise _NotDue(self._now() + DAY_SECONDS)
        if overdue < 0:
            raise _NotDue(self._now() + min(-overdue, DAY_SECONDS))
        items, unsent = [line.item for line in order.lines], unsent_items(order)
        read = partial(names_to_request, order=order_id, ordered=items, unsent=unsent)
        if not (names := await self.in_time(self._store.read(read))):
            return None
        email = order.contact.email if order.contact else None
        assert email is not None, "consent is stored only with an email address"
        making = make_token(self._store, self._environment, email)
        token = await self.in_time(ensureDeferred(making))
        if await self._has_unsubscribed(order):
            return None
        return order, request_mail(
            self._settings,
            order,
            names,
            self._now(),
            can_reply=self._can_reply(),
            unsubscribe_token=token,
        )

    async def _defer(
        self, request: ReviewRequestRow, error: MailRejected | Undelivered
    ) -> None:
        """Queue a request again, unless its mail has been rejected for good."""
        has_failed, due_at = after_failure(error, request.queued_at, self._now())
        if has_failed or request.due_at == request.queued_at:
            self._logger.warn(
                "the review request for order {order} {outcome}: {why}",
                order=request.order_id,
                outcome="has failed" if has_failed else "is deferred",
                why=str(error),
            )
        if not has_failed:
            await self._requeue(request, request.queued_at, due_at)
        if isinstance(error, Undelivered):
            await pause(self._clock, IDLE_SECONDS)

    async def _requeue(
        self, request: ReviewRequestRow, queued_at: int, due_at: int
    ) -> None:
        # Propose this only once. A second copy could be applied after another leader
        # has sent the request.
        command = commands.DeferReviewRequest(
            request.order_id, request.shard, queued_at, due_at
        )
        await self.in_time(self._store.propose(command))

    def _now(self) -> int:
        return int(self._wall())
