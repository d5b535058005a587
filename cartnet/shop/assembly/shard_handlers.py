"""Assembles a shard's handlers and leader tasks from the features."""

from collections.abc import Callable, Coroutine
from functools import partial
from typing import Any

from twisted.internet.defer import Deferred
from twisted.logger import Logger
from twisted.python.failure import Failure

from cartnet.base.environment import Environment
from cartnet.replication.client.interfaces import Client
from cartnet.replication.objects.group import NOT_BOOTSTRAPPED, group_id
from cartnet.replication.objects.store import Store
from cartnet.replication.objects.tables import Tables
from cartnet.replication.replica.interfaces import Caller
from cartnet.replication.rpc.requests import Request
from cartnet.shop.accounts.handlers import MailLink
from cartnet.shop.accounts.passwords import Passwords
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.leader_tasks import LeaderTasks
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.assembly.definitions import CALLS
from cartnet.shop.assembly.feature import InShard
from cartnet.shop.assembly.features import FEATURES
from cartnet.shop.assembly.witnesses import shard_has_data
from cartnet.shop.carts.proposer import CartProposer
from cartnet.shop.checkout.coordinator import Coordinator
from cartnet.shop.customers import released_names
from cartnet.shop.discounts.guess_limit import GuessLimit
from cartnet.shop.orders.event_reports import EventReporter
from cartnet.shop.pricing.currency_recorder import CurrencyRecorder
from cartnet.shop.settings.cache import SettingsCache
from cartnet.shop.settings.shop_currency import ShopCurrency, first_version_from
from cartnet.shop.shards.calls import GET_GROUP_ID, ShardIdentity
from cartnet.shop.shards.clients import suspended_shard
from cartnet.shop.shards.follower import ShardMap


class ShardHandlers:
    """Handles a shard's calls on one replica. The leader also finishes checkouts.

    :param inventory: The client of the inventory group.
    :param passwords: The password hasher, which all replicas of this process share.
    :param settings: This process's copy of the shop's settings.
    :param mail_link: Mails password reset links; None if the shop sends no mail.
    :param shard_map: This process's copy of the shard map; None on PostgreSQL.
    :param on_fatal_error: Called after an unexpected failure, to stop the replica.
    """

    def __init__(
        self,
        store: Store,
        environment: Environment,
        inventory: Client,
        passwords: Passwords,
        request_timeout: float,
        logger: Logger,
        on_fatal_error: Callable[[Failure], None],
        settings: SettingsCache,
        mail_link: MailLink | None = None,
        shard_map: ShardMap | None = None,
    ) -> None:
        clock, shop = environment.clock, settings.config
        self._store = store
        self._dispatcher = dispatcher = Dispatcher(
            store,
            environment,
            request_timeout,
            logger,
            on_fatal_error,
            idle_minutes=shop.idle_minutes,
        )
        self._coordinator = Coordinator(
            store,
            inventory,
            clock,
            environment.random,
            request_timeout,
            logger,
            on_fatal_error,
            shop.terms,
        )
        self._event_reporter = EventReporter(
            store, inventory, environment, request_timeout, logger, on_fatal_error
        )
        currency = ShopCurrency(shop, first_version_from(inventory))
        recorder = CurrencyRecorder(
            currency, store, clock, request_timeout, cache=settings
        )
        self._leader_tasks = LeaderTasks(
            store,
            environment,
            request_timeout,
            logger,
            on_fatal_error,
            after=(recorder.record,),
        )
        settings.listen(self._leader_tasks.restart)
        shared = InShard(
            dispatcher=dispatcher,
            inventory=inventory,
            settings=settings,
            currency=currency,
            passwords=passwords,
            mail_link=mail_link,
            coordinator=self._coordinator,
            carts=CartProposer(
                dispatcher, self._coordinator.wait_for_checkout, inventory
            ),
            guesses=GuessLimit(environment.real_clock),
        )
        dispatcher.serve(GET_GROUP_ID, self._get_group_id)
        for feature in FEATURES:
            if feature.in_shard is not None:
                feature.in_shard(shared)
        dispatcher.serve_rest(CALLS.values())
        if shard_map is not None:
            dispatcher.guard = partial(self._hold_customers, shard_map)

    async def _get_group_id(self, context: RequestContext) -> ShardIdentity:
        # Creating a guest or an account waits for this call, so keep it to one read.
        identity = await self._dispatcher.read(context, _identify)
        return identity or NOT_BOOTSTRAPPED.raise_()

    def _hold_customers(
        self, shard_map: ShardMap, context: RequestContext
    ) -> Coroutine[Any, Any, None] | None:
        """Refuse customers' calls while this shard is lost, or rejoining after a loss.

        Until the shard map has been read, the calls wait for it.

        Balancers refuse these calls too. However, a client may call the shard directly,
        and a balancer may have an outdated shard map.
        """
        name, request = self._store.group.name, context.request
        if not (shard_map.is_loading or shard_map.is_suspended(name)):
            return None
        if request.session is None and context.call.access != "anyone":
            return None
        return _require_in_service(shard_map, name, context.deadline)

    # --- Called by the replica -------------------------------------------------------

    def call(self, request: Request, caller: Caller) -> Deferred[object]:
        """Handle one request. The Deferred fails with ``ApiError``."""
        return self._dispatcher.dispatch(request, caller)

    def on_elected(self) -> None:
        """Start the leader's tasks, and resume the pending orders."""
        self._leader_tasks.on_elected()
        if not self._store.atomic_checkout:
            self._coordinator.on_elected()
            self._event_reporter.on_elected()
        for listener in self._dispatcher.listeners:
            listener.on_elected()

    def on_step_down(self) -> None:
        """Stop the leader's tasks. The next leader resumes the pending orders."""
        self._leader_tasks.on_step_down()
        self._coordinator.on_step_down()

    def on_applied(self, index: int) -> None:
        """After entries are applied, wake the feeds and the order event reporter."""
        for listener in self._dispatcher.listeners:
            listener.on_applied()
        if not self._store.atomic_checkout:
            self._event_reporter.on_applied()

    def stop(self) -> None:
        """Cancel all requests, subscriptions and tasks."""
        self.on_step_down()
        self._dispatcher.stop()
        for listener in self._dispatcher.listeners:
            listener.stop()
        self._event_reporter.stop()


def _identify(tables: Tables) -> ShardIdentity | None:
    if not (found := group_id(tables)):
        return None
    return ShardIdentity(found, shard_has_data(tables), released_names.epoch(tables))


async def _require_in_service(shard_map: ShardMap, name: str, deadline: float) -> None:
    await shard_map.load(deadline)
    if shard_map.is_suspended(name):
        raise suspended_shard(name)
