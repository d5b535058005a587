"""Assembles all groups of a shop on PostgreSQL in one process."""

from __future__ import annotations

from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, Any

from twisted.internet.defer import Deferred
from twisted.internet.task import LoopingCall, deferLater

from cartnet.base.errors import Refused
from cartnet.base.limits import (
    DATABASE_LOOK_SECONDS,
    DATABASE_LOOKS_SKIPPED,
    DATABASE_RETRY_SECONDS,
    DATABASE_TIDY_SECONDS,
)
from cartnet.base.logs.terminal import complain
from cartnet.postgres.change_notifier import News
from cartnet.postgres.connections import Connections
from cartnet.postgres.gateway.local_client import LocalClient
from cartnet.postgres.heartbeat import Heartbeat
from cartnet.postgres.leadership import Leadership
from cartnet.postgres.schema import OtherShards, create
from cartnet.postgres.store import DatabaseStore
from cartnet.replication.storage.folders import make_folder
from cartnet.shop.accounts.password_file import PasswordFile
from cartnet.shop.api.directory_handlers import DirectoryCalls, located_by
from cartnet.shop.api.inventory_handlers import InventoryCalls
from cartnet.shop.api.router import Router
from cartnet.shop.api.shard_handlers import ShardCalls
from cartnet.shop.catalogue.cache import Catalogue

if TYPE_CHECKING:
    from collections.abc import Callable

    from twisted.logger import Logger
    from twisted.python.failure import Failure

    from cartnet.base.environment import Seams
    from cartnet.config.configuration import Configuration
    from cartnet.replication.cluster.topology import Group
    from cartnet.replication.replica.interfaces import Calls
    from cartnet.shop.accounts.handlers import MailLink
    from cartnet.shop.accounts.passwords import Passwords
    from cartnet.shop.api.leader_tasks import Leading


class DatabaseGroups:
    """The stores, call handlers and background tasks of all groups in this process.

    :ivar clients: a client for each group, by name.
    :ivar balancers: the balancers' call handlers.
    :ivar directory: the store of the balancers' group.
    """

    def __init__(
        self,
        name: str,
        configuration: Configuration,
        reactor: Any,
        seams: Seams,
        passwords: Passwords,
        logger: Logger,
        broken: Callable[[Failure], None],
        beside_inventory: Callable[..., Leading | None],
        mail_link: MailLink | None,
    ) -> None:
        """:param name: this process's name, unique among those that share a data
            directory.
        :param make_leader_jobs: creates the jobs that run in only one process at a
            time.
        """
        assert configuration.engine is not None
        self._name = name
        self._terms = configuration.shop.terms
        self._topology = topology = configuration.topology
        self._timeout = configuration.timing.request_timeout
        self._clock = seams.clock
        self._in_thread = seams.in_thread
        self._data = configuration.data
        self._connections = Connections(reactor, seams.in_thread, configuration.engine)
        self._news = News(self._connections, seams.clock, self._heard, logger)
        self._heartbeat = Heartbeat(topology, self._connections, seams.clock, logger)
        self._looks = 0
        self._logger = logger
        self._broken = broken
        self._opening: Deferred[None] | None = None
        self._was_reachable = False
        self._calls: dict[str, Calls] = {}
        self._stores: list[DatabaseStore] = []
        self.clients: dict[str, LocalClient] = {}
        inventory = self._store(topology.inventory, seams)
        stock = InventoryCalls(
            inventory,
            seams,
            passwords,
            self._timeout,
            logger,
            broken,
            operator_password=configuration.operator_password,
            first_password=PasswordFile(
                configuration.operator_password_file, inventory.name
            ),
            receivers=configuration.receivers,
            shop=configuration.shop,
        )
        self._add(topology.inventory, stock)
        for group in topology.shards:
            shard = ShardCalls(
                self._store(group, seams),
                seams,
                self.clients[topology.inventory.name],
                passwords,
                self._timeout,
                logger,
                broken,
                configuration.shop,
                mail_link,
            )
            self._add(group, shard)
        beside = beside_inventory(
            configuration, reactor, seams, self.clients, inventory, logger, broken
        )
        self._leadership: Leadership | None = None
        if beside is not None:
            self._leadership = Leadership(
                self._connections, seams.clock, beside.led, beside.deposed, logger
            )
        self.directory = self._store(topology.balancers, seams)
        # The router and the balancers' handlers need each other, so the handlers are
        # filled in below.
        homes = self.clients[topology.balancers.name] = LocalClient(
            topology.balancers, stock, seams.clock
        )
        self._catalogue = Catalogue(self.clients[topology.inventory.name])
        located = located_by(self.directory, seams.clock)
        router = Router(
            topology,
            self.clients,
            self._catalogue,
            seams,
            self._timeout,
            logger,
            located,
            shop=configuration.shop,
            mail=configuration.mails_links,
        )
        names = [shard.name for shard in topology.shards]
        self.balancers = homes.calls = DirectoryCalls(
            self.directory, router, names, seams, self._timeout, logger, broken
        )
        self._calls[topology.balancers.name] = self.balancers
        self._looking = LoopingCall(self._look)
        self._tidying = LoopingCall(self._tidy)
        self._looking.clock = self._tidying.clock = seams.clock

    def _store(self, group: Group, seams: Seams) -> DatabaseStore:
        store = DatabaseStore(
            self._name,
            group,
            self._topology,
            self._connections,
            seams,
            self._timeout,
            self._changed,
            self._logger,
            self._terms,
        )
        self._stores.append(store)
        return store

    async def _tidy(self) -> None:
        for store in self._stores:
            if store.group.kind != "balancer":
                with suppress(Refused):
                    await store.tidy()

    def _add(self, group: Group, calls: Calls) -> None:
        self._calls[group.name] = calls
        self.clients[group.name] = LocalClient(group, calls, self._clock)

    def _changed(self, group: Group) -> None:
        """Wake the subscribers of a group, in this process and in the others."""
        self._calls[group.name].applied(0)
        self._news.tell(group.name)

    def _heard(self, name: str) -> None:
        """Wake a group's subscribers, unless this process lacks that group."""
        if name in self._calls:
            self._calls[name].applied(0)

    def _look(self) -> None:
        """Wake all subscribers, in case another process has changed something.

        After an outage all watches are resubscribed, because a new server may lack the
        old one's last commits.
        """
        reachable = self._connections.reachable
        if reachable and not self._was_reachable:
            for client in self.clients.values():
                client.renew()
        self._was_reachable = reachable
        self._looks += 1
        if self._news.comes and self._looks % DATABASE_LOOKS_SKIPPED:
            return
        for calls in self._calls.values():
            calls.applied(0)

    def open(self) -> Deferred[None]:
        """Start the groups on the first call, and fire once the tables exist."""
        if self._opening is None:
            self._opening = Deferred.fromCoroutine(self._open())
            self._opening.addErrback(self._broken)
        opened: Deferred[None] = Deferred()

        def tell(result: None) -> None:
            opened.callback(None)

        self._opening.addCallback(tell)
        return opened

    async def _open(self) -> None:
        told, prepare = "", self._connections.prepare
        while True:
            try:
                # The generated operator password is stored in this directory.
                await self._in_thread(make_folder, self._data)
                await prepare(partial(create, self._topology))
                break
            except Exception as error:
                # The database may still be starting, or another process may be creating
                # the tables.
                if isinstance(error, OtherShards):  # Other errors may name hosts.
                    self._connections.trouble = f"the database does not fit: {error}"
                if str(error) != told:
                    told = str(error)
                    self._logger.warn("the database is waited for: {why}", why=told)
                    complain(f"cartnet: the database is waited for: {told.strip()}")
                await deferLater(self._clock, 10 * DATABASE_RETRY_SECONDS)
        self._connections.trouble = None
        for calls in self._calls.values():
            calls.led()
        self._was_reachable = True
        self._heartbeat.start().addErrback(self._broken)
        self._catalogue.start()
        self._news.start()
        if self._leadership is not None:
            self._leadership.start()
        self._looking.start(DATABASE_LOOK_SECONDS).addErrback(self._broken)
        self._tidying.start(DATABASE_TIDY_SECONDS).addErrback(self._broken)

    def stop(self) -> None:
        """Stop all tasks and close the connections, after the last request."""
        for loop in (self._looking, self._tidying):
            if loop.running:
                loop.stop()
        self._heartbeat.stop()
        self._catalogue.stop()
        self._news.stop()
        if self._leadership is not None:
            self._leadership.stop()
        for calls in self._calls.values():
            calls.stop()
        self._connections.stop()
