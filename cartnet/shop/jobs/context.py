"""The objects from which the features build their background jobs."""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field
from typing import Any

from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger
from twisted.python.failure import Failure

from cartnet.base.environment import Environment
from cartnet.config.configuration import Configuration
from cartnet.replication.client.interfaces import Client
from cartnet.replication.objects.store import Store
from cartnet.shop.pictures.store import PictureStore
from cartnet.shop.settings.cache import SettingsCache
from cartnet.shop.shards.clients import ShardClients
from cartnet.shop.shards.follower import ShardMap


@dataclass(frozen=True)
class JobContext:
    """The objects that the inventory's leader shares among its background jobs.

    :ivar timeout: The time limit for one request, in seconds.
    :ivar store: This process's access to the inventory.
    :ivar shards: The clients of the shards, which may come and go while a job runs.
    :ivar shard_map: None if the configured shards are fixed, as on PostgreSQL.
    :ivar encode_for_app: Encodes an ``Order`` in WooCommerce's format, for webhooks.
    :ivar on_loss: The functions to call when a restore has lost changes. Each receives
        the start of the lost period.
    :ivar on_webhook: The functions to call when deliveries to a stored webhook start.
    """

    configuration: Configuration
    settings: SettingsCache
    pictures: PictureStore
    reactor: Any
    environment: Environment
    clock: IReactorTime
    timeout: float
    logger: Logger
    on_fatal_error: Callable[[Failure], None]
    store: Store
    inventory: Client
    shards: ShardClients
    shard_map: ShardMap | None
    encode_for_app: Callable[[JobContext, Any], Awaitable[bytes]] | None = None
    on_loss: list[Callable[[int], None]] = field(default_factory=list)
    on_webhook: list[Callable[[], None]] = field(default_factory=list)
