"""The description of a feature, and the objects that its handlers can build on."""

from collections.abc import Callable, Sequence
from dataclasses import KW_ONLY, dataclass, field
from typing import Literal

from twisted.logger import Logger

from cartnet.base.environment import Environment
from cartnet.config.shop import ShopConfig
from cartnet.replication.client.interfaces import Client
from cartnet.shop.accounts.handlers import MailLink
from cartnet.shop.accounts.operator import OperatorAccount
from cartnet.shop.accounts.passwords import Passwords
from cartnet.shop.accounts.shard_locator import LocalLookup
from cartnet.shop.api.call import AnyCall
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.leader_tasks import LeaderTask
from cartnet.shop.carts.proposer import CartProposer
from cartnet.shop.catalogue.cache_tracker import ItemTracker
from cartnet.shop.checkout.coordinator import Coordinator
from cartnet.shop.discounts.guess_limit import GuessLimit
from cartnet.shop.jobs.context import JobContext
from cartnet.shop.machines.machine import Part
from cartnet.shop.notifications.mails.mail_logo import LogoCache
from cartnet.shop.notifications.sending.mail_check import MailChecker
from cartnet.shop.notifications.subscriber_list import SubscriberList
from cartnet.shop.orders.feed import OrderFeed
from cartnet.shop.orders.shard_ids import ShardIds
from cartnet.shop.payments.records import PaymentRecords
from cartnet.shop.payments.stripe.service import StripeService
from cartnet.shop.pictures.replica import PictureReplica
from cartnet.shop.pricing.cart_pricer import CartPricer
from cartnet.shop.routing.routes import Routes
from cartnet.shop.search.schema import Index
from cartnet.shop.settings.cache import SettingsCache
from cartnet.shop.settings.shop_currency import ShopCurrency
from cartnet.shop.shards.keeper import MapKeeper

Topic = Literal["shopping", "accounts", "catalogue", "orders", "settings"]
"""The topic under which the manual's reference lists a feature's calls."""


@dataclass(frozen=True)
class InDirectory:
    """The objects that a balancer's replica shares among its handlers.

    :ivar shards: The names of the configured shards.
    :ivar keeper: Maintains the shard map; None on PostgreSQL, which has no such map.
    """

    dispatcher: Dispatcher
    shards: Sequence[str]
    keeper: MapKeeper | None


@dataclass(frozen=True)
class InShard:
    """The objects that a shard's replica shares among its handlers.

    :ivar inventory: The client of the inventory group.
    :ivar mail_link: Mails password reset links; None if the shop sends no mail.
    """

    dispatcher: Dispatcher
    inventory: Client
    settings: SettingsCache
    currency: ShopCurrency
    passwords: Passwords
    mail_link: MailLink | None
    coordinator: Coordinator
    carts: CartProposer
    guesses: GuessLimit


@dataclass(frozen=True)
class InInventory:
    """The objects that an inventory replica shares among its handlers.

    :ivar shop: The section ``[shop]`` of the configuration.
    :ivar has_stripe: Whether Stripe's keys are configured.
    :ivar private_webhooks: Whether stored webhooks may have private addresses.
    :ivar search_index: The search index's storage; None if this replica has no index.
    :ivar pictures: This replica's copy of the pictures, if it keeps one.
    :ivar mail_checker: Sends test mails; None if the shop sends no mail.
    """

    dispatcher: Dispatcher
    shop: ShopConfig
    currency: ShopCurrency
    passwords: Passwords
    operator: OperatorAccount
    subscribers: SubscriberList
    has_stripe: bool
    private_webhooks: bool
    search_index: Index | None
    pictures: PictureReplica | None
    mail_checker: MailChecker | None


@dataclass(frozen=True)
class InRouter:
    """The objects that a balancer or web server shares among its routes.

    :ivar locate_locally: Looks a username up in a balancer's own copy of the directory.
    :ivar mail: Whether the shop mails password reset links.
    :ivar stripe: The service for card payments; None if the shop takes no cards.
    :ivar logos: Provides the logo of mails; None at a balancer.
    """

    routes: Routes
    environment: Environment
    logger: Logger
    settings: SettingsCache
    currency: ShopCurrency
    locate_locally: LocalLookup | None
    mail: bool
    tracker: ItemTracker
    pricer: CartPricer
    guesses: GuessLimit
    shard_ids: ShardIds
    order_feed: OrderFeed
    payments: PaymentRecords
    stripe: StripeService | None
    logos: LogoCache | None


@dataclass(frozen=True)
class Feature:
    """Everything that one feature adds to the shop.

    :ivar directory: The feature's part of the balancers' state machine. ``shard`` and
        ``inventory`` are its parts of the shards' and the inventory's state machines.
    :ivar in_directory: Creates its handlers in a balancer's replica, as ``in_shard``
        and ``in_inventory`` do in the other groups. Handlers register themselves.
    :ivar in_router: Creates its routes at a balancer or web server.
    :ivar jobs: The functions that create its background jobs, which run while their
        process leads the inventory. Each returns None if its job is not configured.
    :ivar outside_jobs: Like ``jobs``, but for jobs that only serve the outside world.
        They do not start in a rehearsal.
    """

    topic: Topic
    calls: Sequence[AnyCall] = ()
    _: KW_ONLY
    directory: Part = field(default_factory=Part)
    shard: Part = field(default_factory=Part)
    inventory: Part = field(default_factory=Part)
    in_directory: Callable[[InDirectory], object] | None = None
    in_shard: Callable[[InShard], object] | None = None
    in_inventory: Callable[[InInventory], object] | None = None
    in_router: Callable[[InRouter], object] | None = None
    jobs: Sequence[Callable[[JobContext], LeaderTask | None]] = ()
    outside_jobs: Sequence[Callable[[JobContext], LeaderTask | None]] = ()
