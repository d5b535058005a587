"""The background job that processes customers' notices of withdrawal from purchases."""

from contextlib import suppress
from typing import Final, assert_never, override

from twisted.internet.defer import CancelledError, Deferred

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import gather, pause
from cartnet.replication.client.interfaces import Client
from cartnet.shop.jobs.base import POLL_SECONDS, ShardJob
from cartnet.shop.jobs.context import JobContext
from cartnet.shop.notifications.errors import MailRejected, Undelivered
from cartnet.shop.notifications.jobs import SendMail, make_mail_sender
from cartnet.shop.orders.references import parse_order_number
from cartnet.shop.withdrawals import calls
from cartnet.shop.withdrawals.invoices import find_mentioned
from cartnet.shop.withdrawals.mails import acknowledgement, owner_mail
from cartnet.shop.withdrawals.queries import contract_numbers
from cartnet.shop.withdrawals.results import Match, Outcome, Task

IDLE_POLL_SECONDS: Final = 60
"""The interval between polls of each shard while the withdrawal form is turned off."""

RETRY_SECONDS_MIN: Final = 5
RETRY_SECONDS_MAX: Final = 600
"""The bounds of the delay before a task is retried. Between them, the delay equals the
time since the task was first due.
"""

GIVE_UP_SECONDS: Final = 5 * 24 * 3600
"""A mail is given up if it is still deferred after this long (RFC 5321, 4.5.4.1)."""

_NO_MAIL: Final = "the shop has no mail server"


def make_withdrawals_job(context: JobContext) -> WithdrawalsJob:
    """Return the job, with the configured mail server and owner's address."""
    mail = context.configuration.mail
    owner = mail.owner if mail else None
    return WithdrawalsJob(context, make_mail_sender(context), owner)


class WithdrawalsJob(ShardJob):
    """Mails each withdrawal notice to the customer and owner, and finds its order.

    Tasks run side by side, so a slow mail delays no other.

    :param send_mail: A function that takes a mail and its id, and tries once to send
        the mail. It is None if the shop sends no mail.
    :param owner: The address of the shop's owner, if one is configured.
    """

    action = "acknowledge the withdrawals"

    def __init__(
        self, context: JobContext, send_mail: SendMail | None, owner: str | None
    ) -> None:
        super().__init__(context)
        self._send_mail = send_mail
        self._owner = owner
        self._idle_until: dict[str, float] = {}
        # The attempts under way, by shard, withdrawal and task.
        self._attempts: dict[tuple[str, str, str], Deferred[None]] = {}

    @override
    async def prepare(self) -> None:
        """Wait for the shop's name and language, which the mails need."""
        await self._settings.when_loaded()

    @override
    def on_step_down(self) -> None:
        """Stop all loops and attempts."""
        super().on_step_down()
        for attempt in list(self._attempts.values()):
            attempt.cancel()

    @override
    async def serve(self, shard: Client) -> bool:
        name, now = shard.group.name, self._clock.seconds()
        if not self._settings.current.withdrawal:
            if now < self._idle_until.get(name, 0):
                return False
            self._idle_until[name] = now + IDLE_POLL_SECONDS
        # Note the running attempts before the call. One that ends during the call may
        # still be listed as due, and must not be started again.
        under_way = set(self._attempts)
        due = await self.send(shard, calls.LIST_WITHDRAWAL_TASKS())
        for task in due.tasks:
            key = name, task.withdrawal.id, task.name
            if key not in under_way:
                self._start_attempt(key, task)
        return False

    def _start_attempt(self, key: tuple[str, str, str], task: Task) -> None:
        attempt = Deferred.fromCoroutine(self._attempt(key[0], task))
        self._attempts[key] = attempt
        attempt.addErrback(lambda failure: failure.trap(CancelledError))
        attempt.addBoth(self._on_attempt_ended, key)

    def _on_attempt_ended[T](self, result: T, key: tuple[str, str, str]) -> T:
        del self._attempts[key]
        return result

    async def _attempt(self, shard: str, task: Task) -> None:
        try:
            outcome = await self._perform(task)
        except CancelledError:
            raise
        except Exception as error:
            self._logger.failure("withdrawal {id} failed", id=task.withdrawal.id)
            outcome = _retry(task, f"an internal error ({type(error).__name__})")
        # The outcome must be recorded, or a mail would be sent twice.
        finish = calls.FINISH_WITHDRAWAL_TASK(task.withdrawal.id, task.name, outcome)
        while (client := self._shards.get(shard)) is not None:
            with suppress(ApiError):
                await self.send(client, finish)
                return
            await pause(self._clock, POLL_SECONDS)

    async def _perform(self, task: Task) -> Outcome:
        match task.name:
            case "acknowledge":
                return await self._mail(task, None)
            case "notify":
                return await self._mail(task, self._owner) if self._owner else Outcome()
            case "match":
                return await self._match(task)
            case "erase":
                return Outcome()
            case _:
                assert_never(task.name)

    async def _mail(self, task: Task, owner: str | None) -> Outcome:
        """Try to mail a withdrawal to ``owner``, or to the customer if that is None."""
        withdrawal = task.withdrawal
        if owner is None:
            message = acknowledgement(self._settings, withdrawal)
        else:
            message = owner_mail(self._settings, owner, withdrawal)
        try:
            if self._send_mail is None:
                raise Undelivered(_NO_MAIL)
            await self._send_mail(message, f"withdrawal.{withdrawal.id}.{task.name}")
        except (MailRejected, Undelivered) as error:
            # Only a rejected mail is given up. While the server is unreachable, mails
            # are retried indefinitely.
            has_failed = isinstance(error, MailRejected) and (
                error.permanent or task.waited >= GIVE_UP_SECONDS
            )
            why = str(error)
            if has_failed or (owner is None and why != withdrawal.mail_problem):
                self._logger.warn(
                    "the mail to the {whom} about withdrawal {id} {state}: {why}",
                    whom="customer" if owner is None else "owner",
                    id=withdrawal.id,
                    state="has failed" if has_failed else "is deferred",
                    why=why,
                )
            return Outcome(why) if has_failed else _retry(task, why)
        return Outcome()

    async def _match(self, task: Task) -> Outcome:
        """Find the order that a withdrawal names, by order id or else by number."""
        withdrawal = task.withdrawal
        try:
            found = []
            if withdrawal.order is not None:
                found = await self._ask_shards(task, withdrawal.order)
            if not found:
                found = await self._match_contract(task)
        except ApiError as error:
            return _retry(task, error.code)
        return Outcome(match=found[0] if found else None)

    async def _match_contract(self, task: Task) -> list[Match]:
        """Return the orders that the customer's text may name, the likeliest first."""
        contract = task.withdrawal.contract.strip().lower()
        by_invoice = []
        for row in await self._store.read(lambda t: find_mentioned(t, contract)):
            for match in await self._ask_shards(task, row.order_id):
                if match.verified or contract == row.number.lower():
                    if parse_order_number(row.number) is None:
                        return [match]  # "INV-7" does not mean order 7.
                    by_invoice.append(match)
        found = await self._ask_shards(task, None)
        numbers: list[int | None] = [*contract_numbers(contract)]
        found.sort(key=lambda m: numbers.index(m.number) if m.number in numbers else 0)
        return sorted(found + by_invoice, key=lambda m: (not m.has_key, not m.verified))

    async def _ask_shards(self, task: Task, order: str | None) -> list[Match]:
        """Return the matching orders of all shards that respond.

        :raises ApiError: if no order matches, and a shard did not respond.
        """
        search = calls.MATCH_ORDERS(
            email=task.withdrawal.email,
            contract=task.withdrawal.contract,
            order=order,
            access_key=task.access_key,
        )
        errors: list[ApiError] = []

        async def ask(shard: Client) -> list[Match]:
            try:
                return (await self.send(shard, search)).matches
            except ApiError as error:
                errors.append(error)
                return []

        responses = await gather(map(ask, self._shards.values()))
        found = [match for matches in responses for match in matches]
        if errors and not found:
            raise errors[0]
        return found


def _retry(task: Task, problem: str) -> Outcome:
    return Outcome(problem, min(max(task.waited, RETRY_SECONDS_MIN), RETRY_SECONDS_MAX))
