"""Assembles the inventory group's handlers and leader tasks from the features."""

from collections.abc import Callable
from functools import partial
from typing import Final

from twisted.internet.defer import Deferred
from twisted.logger import Logger
from twisted.python.failure import Failure

from cartnet.base import versions
from cartnet.base.environment import Environment
from cartnet.base.timeouts import pause
from cartnet.config.shop import ShopConfig
from cartnet.replication.objects.group import (
    NOT_BOOTSTRAPPED,
    first_version,
    group_id,
    read_minimum_version,
)
from cartnet.replication.objects.store import Store
from cartnet.replication.replica.interfaces import Caller
from cartnet.replication.rpc.requests import Request
from cartnet.shop.accounts.operator import InitialPasswordStore, OperatorAccount
from cartnet.shop.accounts.passwords import Passwords
from cartnet.shop.api.calls import GET_ORIGIN
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.leader_tasks import LeaderTask, LeaderTasks
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.api.responses import InventoryVersions
from cartnet.shop.assembly.definitions import CALLS
from cartnet.shop.assembly.feature import InInventory
from cartnet.shop.assembly.features import FEATURES
from cartnet.shop.notifications.sending.mail_check import MailChecker
from cartnet.shop.notifications.subscriber_list import SubscriberList
from cartnet.shop.pictures.replica import PictureReplica
from cartnet.shop.pricing.currency_recorder import CurrencyRecorder
from cartnet.shop.pricing.decimal_point import refuse_change_in_file
from cartnet.shop.search.schema import Index
from cartnet.shop.settings.opening import close_new_shop
from cartnet.shop.settings.shop_currency import ShopCurrency

UPGRADE_WAIT_SECONDS: Final = 1.0
"""The longest that a newly created inventory group delays its first command, while it
waits to reach the newest format version.
"""

UPGRADE_POLL_SECONDS: Final = 0.01


class InventoryHandlers:
    """Handles the inventory's calls on one replica. Followers also serve its feeds.

    :param operator_password: The configured password, or None to generate one.
    :param first_password: Stores a generated password where the operator can find it.
    :param leader_task: An additional task to run while this replica is the leader.
    :param receivers: The names of the configured subscribers to the order feed.
    :param shop: The shop's settings, for the currency and the idle timeout of sessions.
    :param has_stripe: Whether Stripe's keys are configured.
    :param private_webhooks: Whether stored webhooks may have private addresses.
    :param pictures: This replica's copy of the pictures, if it keeps one.
    :param search_index: The storage of the search index. Without it, searches fail.
    :param mail_checker: Sends test mails, if the shop has a mail server.
    :param on_fatal_error: Called after an unexpected failure, to stop the replica.
    """

    def __init__(
        self,
        store: Store,
        environment: Environment,
        passwords: Passwords,
        request_timeout: float,
        logger: Logger,
        on_fatal_error: Callable[[Failure], None],
        *,
        operator_password: str | None,
        first_password: InitialPasswordStore,
        leader_task: LeaderTask | None = None,
        receivers: tuple[str, ...] = (),
        shop: ShopConfig | None = None,
        has_stripe: bool = False,
        private_webhooks: bool = False,
        search_index: Index | None = None,
        pictures: PictureReplica | None = None,
        mail_checker: MailChecker | None = None,
    ) -> None:
        shop = shop or ShopConfig()
        self._clock = environment.clock
        self._leader_task = leader_task
        self._dispatcher = dispatcher = Dispatcher(
            store,
            environment,
            request_timeout,
            logger,
            on_fatal_error,
            idle_minutes=shop.idle_minutes,
        )
        self._operator = OperatorAccount(
            store,
            environment,
            passwords,
            request_timeout,
            logger,
            on_fatal_error,
            password=operator_password,
            password_store=first_password,
        )
        currency = ShopCurrency(shop, self._first_version)
        self._subscribers = SubscriberList(dispatcher, receivers)
        shared = InInventory(
            dispatcher=dispatcher,
            shop=shop,
            currency=currency,
            passwords=passwords,
            operator=self._operator,
            subscribers=self._subscribers,
            has_stripe=has_stripe,
            private_webhooks=private_webhooks,
            search_index=search_index,
            pictures=pictures,
            mail_checker=mail_checker,
        )
        dispatcher.serve(GET_ORIGIN, self._get_versions)
        for feature in FEATURES:
            if feature.in_inventory is not None:
                feature.in_inventory(shared)
        dispatcher.serve_rest(CALLS.values())
        recorder = CurrencyRecorder(
            currency,
            store,
            self._clock,
            request_timeout,
            logger,
            refuse=partial(refuse_change_in_file, dispatcher, shop),
        )
        self._leader_tasks = LeaderTasks(
            store,
            environment,
            request_timeout,
            logger,
            on_fatal_error,
            before=(
                self._operator.ensure_exists,
                self._subscribers.sync_with_configuration,
                self._await_upgrade,
                lambda: close_new_shop(dispatcher, shop),
            ),
            after=(recorder.record, self._operator.end_unchecked_sessions),
        )

    # --- Called by the replica -------------------------------------------------------

    def call(self, request: Request, caller: Caller) -> Deferred[object]:
        """Handle one request. The Deferred fails with ``ApiError``."""
        return self._dispatcher.dispatch(request, caller)

    def on_elected(self) -> None:
        """Start the leader's tasks, which also initialise a new inventory."""
        self._subscribers.on_elected()
        self._leader_tasks.on_elected()
        if self._leader_task is not None:
            self._leader_task.on_elected()
        for listener in self._dispatcher.listeners:
            listener.on_elected()

    def on_step_down(self) -> None:
        """Stop the leader's tasks."""
        self._leader_tasks.on_step_down()
        if self._leader_task is not None:
            self._leader_task.on_step_down()

    def on_applied(self, index: int) -> None:
        """After entries are applied, wake the feeds and the operator account set-up."""
        for listener in self._dispatcher.listeners:
            listener.on_applied()
        self._operator.on_applied()

    def stop(self) -> None:
        """Cancel all requests, subscriptions and tasks."""
        self.on_step_down()
        self._dispatcher.stop()
        self._operator.stop()
        for listener in self._dispatcher.listeners:
            listener.stop()

    # --- The version that created the shop -------------------------------------------

    async def _await_upgrade(self) -> None:
        """Let a new group reach the newest format version before its first command.

        The format version at the time of that command is used later to tell a new shop
        from one that was upgraded. If all members run this release, the wait is at most
        one Raft tick.
        """
        store, clock = self._dispatcher.store, self._clock
        deadline = clock.seconds() + self._dispatcher.request_timeout
        if await self._dispatcher.wait_until(
            deadline, store.read(group_id), NOT_BOOTSTRAPPED.to_error
        ):
            return
        deadline = clock.seconds() + UPGRADE_WAIT_SECONDS
        while store.version < versions.NEWEST and clock.seconds() < deadline:
            await pause(clock, UPGRADE_POLL_SECONDS)

    async def _first_version(self, deadline: float) -> int:
        # The value never changes, so a stale read is correct.
        reading = self._dispatcher.store.read(first_version, stale=True)
        return await self._dispatcher.wait_until(
            deadline, reading, NOT_BOOTSTRAPPED.to_error
        )

    async def _get_versions(self, context: RequestContext) -> InventoryVersions:
        first = await self._first_version(context.deadline)
        minimum = await self._dispatcher.read(context, read_minimum_version)
        return InventoryVersions(first, self._dispatcher.store.version, minimum)
