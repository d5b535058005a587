"""Creates, starts and stops all workload clients of a run."""

from collections.abc import Coroutine, Mapping, Sequence
from random import Random
from typing import Any, Final, Protocol

from twisted.internet.defer import Deferred
from twisted.python.failure import Failure

from cartnet.base.environment import Environment
from cartnet.replication.client.group import GroupClient
from cartnet.verification.workload.accountant import Accountant
from cartnet.verification.workload.caller import ClientContext
from cartnet.verification.workload.clerks.clerk import Clerk
from cartnet.verification.workload.clerks.copier import Copier
from cartnet.verification.workload.clerks.keeper import Keeper
from cartnet.verification.workload.clerks.leaver import Leaver
from cartnet.verification.workload.clerks.maker import Maker
from cartnet.verification.workload.clerks.mover import Mover
from cartnet.verification.workload.clerks.shipper import Shipper
from cartnet.verification.workload.clerks.swapper import Swapper
from cartnet.verification.workload.device import Device
from cartnet.verification.workload.findings import Tally
from cartnet.verification.workload.history import OperationHistory
from cartnet.verification.workload.importer import Importer
from cartnet.verification.workload.load_profile import LoadProfile
from cartnet.verification.workload.marketer import Marketer
from cartnet.verification.workload.merchant import Merchant
from cartnet.verification.workload.operator import InventoryOperator
from cartnet.verification.workload.order_reader import OrderFeedReader
from cartnet.verification.workload.owner import Owner
from cartnet.verification.workload.prober import Prober
from cartnet.verification.workload.reviewer import Reviewer
from cartnet.verification.workload.watcher import InventoryWatcher, ItemWatcher, Watcher

ITEM_WATCHER: Final = "item-watcher"

LAST_REVIEWER_TURNS: Final = 6

NEWCOMER_ACCOUNTS_MAX: Final = 20
"""The most accounts to create while trying to get one on a given shard.

A limit is needed because that shard may have been closed.
"""


class HostProvider(Protocol):
    """Provides a simulated or real host for each workload client."""

    @property
    def is_old_client_connected(self) -> bool:
        """True if a customer uses the previous release's client.

        That client stays connected until the run ends, so the upgrade cannot finish.
        """

    def clients(self, host: str) -> Mapping[str, GroupClient]:
        """Return a client for each group, on the given host."""

    def environment(self, host: str) -> Environment:
        """Return the environment of the given host."""

    def random(self, purpose: str) -> Random:
        """Return the random stream for the given purpose."""


class Workload:
    """All simulated clients, each on its own host.

    They are the shoppers' devices, an administrator who changes stock, inventory
    subscribers and a client that sends test writes. Options in the run's profile add
    more clients: ``terms`` adds a merchant and an order feed reader, ``settings`` an
    owner, ``offers`` a marketer, ``imports`` an importer and a subscriber to single
    items, ``reviews`` a reviewer, and ``books`` an accountant and several clerks.

    :ivar hosts: the names of the clients' hosts.
    :ivar scope: the accounts and items that the clients may use.
    :ivar watchers: all subscribers to the catalogue.
    :ivar is_started: whether the clients have begun their work.
    :ivar busy: the number of client tasks still running.
    :ivar failures: the failures of finished client tasks.
    :ivar sale_item: the item in the flash sale, if there is one.
    """

    def __init__(
        self,
        hosts: HostProvider,
        profile: LoadProfile,
        tally: Tally,
        history: OperationHistory | None = None,
    ) -> None:
        """:param history: the history to record operations in; by default a new one."""
        self.scope = scope = profile.scope
        self.history = OperationHistory() if history is None else history
        self.hosts: list[str] = []
        self.busy = 0
        self.failures: list[Failure] = []
        self.sale_item = scope.items[1] if profile.sale else None
        self._host_provider = hosts
        self._tally = tally
        self._profile = profile
        self.is_started = self._is_stopped = False
        self.devices = self._shoppers(profile)
        context = self._context(self._register_host("operator"))
        self.operator = InventoryOperator(context, profile, self.sale_item)
        context = self._context(self._register_host("prober"))
        self.prober = Prober(f"{scope.prefix}prober", context)
        self._inventory_watchers: list[InventoryWatcher] = []
        for number in range(2):
            host = self._register_host(f"watcher{number}")
            self._inventory_watchers.append(
                InventoryWatcher(host, hosts.environment(host), tally, scope)
            )
        self.watchers: list[Watcher] = [*self._inventory_watchers]
        self._item_watcher: ItemWatcher | None = None
        self.merchant: Merchant | None = None
        self.order_reader: OrderFeedReader | None = None
        if profile.terms is not None:
            self.merchant = Merchant(
                self._context(self._register_host("merchant")), profile
            )
            context = self._context(self._register_host("bookkeeper"))
            self.order_reader = OrderFeedReader(context, profile)
        self.owner: Owner | None = None
        if profile.settings:
            self.owner = Owner(self._context(self._register_host("owner")), profile)
        self.marketer: Marketer | None = None
        if profile.offers:
            context = self._context(self._register_host("marketer"))
            self.marketer = Marketer(context, profile)
        self._accountant: Accountant | None = None
        self._clerks: list[Clerk] = []
        if profile.books:
            context = self._context(self._register_host("accountant"))
            self._accountant = Accountant(context, profile)
            # An importer's limits assume that the items' size does not change.
            makers = () if profile.imports else (Maker,)
            customers = Mover, Keeper, Leaver
            for kind in (Clerk, Copier, *makers, Shipper, Swapper, *customers):
                context = self._context(self._register_host(kind.role))
                self._clerks.append(kind(context, profile))
        self._reviewer: Reviewer | None = None
        if profile.reviews:
            context = self._context(self._register_host("reviewer"))
            self._reviewer = Reviewer(context, profile)
        self._importer: Importer | None = None
        if profile.imports:
            context = self._context(self._register_host("importer"))
            self._importer = Importer(context, profile)
            self._register_host(ITEM_WATCHER)
        self._roaming = profile.roaming
        self._roaming_random = hosts.random("a watcher's steps")

    def _shoppers(self, profile: LoadProfile) -> list[Device]:
        random = self._host_provider.random("customers")
        shoppers = []
        for number in range(profile.users):
            user = f"{self.scope.prefix}user{number}"
            devices = random.choice((1, 2))
            shoppers += [self._device(user, each, devices) for each in range(devices)]
        return shoppers

    def _device(self, user: str, number: int, devices: int) -> Device:
        context = self._context(self._register_host(f"{user}.{number}"))
        return Device(context, user, number, devices, self._profile, self.sale_item)

    def _context(self, host: str) -> ClientContext:
        hosts = self._host_provider
        return ClientContext(
            hosts.clients(host),
            hosts.environment(host),
            hosts.random(f"{host} wishes"),
            self.history,
            self._tally,
            self.scope,
        )

    @property
    def _callers(
        self,
    ) -> list[
        Device
        | InventoryOperator
        | Merchant
        | OrderFeedReader
        | Owner
        | Accountant
        | Clerk
        | Reviewer
    ]:
        staff = (
            self.operator,
            self.merchant,
            self.order_reader,
            self.owner,
            self.marketer,
            self._accountant,
            *self._clerks,
            self._reviewer,
            self._importer,
        )
        return [*self.devices, *(each for each in staff if each is not None)]

    def _register_host(self, name: str) -> str:
        self.hosts.append(name)
        return name

    def start(self) -> None:
        self.is_started = True
        for watcher in self._inventory_watchers:
            watcher.subscribe(self._host_provider.clients(watcher.name)["lb"])
        if self._roaming:
            self._spawn(self._inventory_watchers[-1].roam(self._roaming_random))
        if self._importer is not None:
            self.watch_items()
        for caller in self._callers:
            self._spawn(caller.run())

    def add_shopper(self, shard: str) -> None:
        """Create accounts until one is on ``shard``, and let its user shop."""
        self._spawn(self._shop_on(shard))

    async def _shop_on(self, shard: str) -> None:
        for number in range(NEWCOMER_ACCOUNTS_MAX):
            user = f"{self.scope.prefix}{shard}user{number}"
            home = await self.prober.create_account(user, f"{user}.0")
            if self._is_stopped:
                return
            if home == shard:
                self._tally.reached["an added shard got a shopper"] += 1
                self.devices.append(self._device(user, 0, 1))
                if self.is_started:  # Otherwise `start` will run the device.
                    await self.devices[-1].run()
                return

    def watch_items(self) -> None:
        """Add a client that subscribes to single items, unless there is one already.

        It is the only subscriber that can follow a large catalogue.
        """
        if self._item_watcher is None:
            hosts, host = self._host_provider, ITEM_WATCHER
            environment = hosts.environment(host)
            watcher = ItemWatcher(host, environment, self._tally, self.scope)
            watcher.subscribe(hosts.clients(host)["lb"])
            self._item_watcher = watcher
            self.watchers.append(watcher)

    def live_watchers(self, *, is_small: bool) -> list[Watcher]:
        """Return the subscribers that can follow the catalogue at its current size.

        If ``is_small`` is false, only the subscriber to single items can.
        """
        return [w for w in self.watchers if is_small or w is self._item_watcher]

    def stop(self) -> None:
        """Make every client stop after its current operation.

        From now on, they do not retry a call that needs a finished upgrade, if a client
        of the previous release keeps the upgrade from finishing.
        """
        self._is_stopped = True
        for caller in (*self._callers, *self._inventory_watchers):
            caller.stopping = True
        for client in self._callers:
            client.is_upgrade_blocked = self._host_provider.is_old_client_connected

    def probe(self, shards: Sequence[str]) -> None:
        """Start sending a test write to each group, to check that it is available."""
        self._spawn(self.prober.probe(shards, self.operator))

    def unproven(self) -> str | None:
        """Name the groups that have not accepted a probe write, or return None."""
        self.check()
        return ", ".join(self.prober.unproven) or None

    def resolve_unknown(self) -> None:
        """Retry operations with unknown outcomes, once the clients have stopped."""
        for caller in self._callers:
            self._spawn(caller.resolve_unknown())

    @property
    def maker(self) -> Maker | None:
        return next((each for each in self._clerks if isinstance(each, Maker)), None)

    def list_preorders(self) -> None:
        if self.maker is not None:
            self._spawn(self.maker.fetch_final_preorders())

    def review_again(self) -> None:
        """Give the reviewer some more turns, once the clients have stopped."""
        if self._reviewer is not None:
            self._spawn(self._reviewer.take_turns(LAST_REVIEWER_TURNS))

    def sell_out(self) -> None:
        """End a flash sale by making every shopper buy until the stock is gone."""
        first = {device.user: device for device in reversed(self.devices)}
        for device in first.values():
            assert self.sale_item is not None
            self._spawn(device.sell_out(self.sale_item))

    def check(self) -> None:
        """Raise the first failure of a client task, if any."""
        for failure in self.failures:
            failure.raiseException()

    def still_running(self) -> str | None:
        """Describe how many client tasks still run, or return None if none does.

        :raises Exception: the first failure of a client task.
        """
        self.check()
        return f"{self.busy} clients are still running" if self.busy else None

    def _spawn(self, work: Coroutine[Any, Any, None]) -> None:
        def ended(result: Any) -> None:
            self.busy -= 1
            if isinstance(result, Failure):
                self.failures.append(result)

        self.busy += 1
        Deferred.fromCoroutine(work).addBoth(ended)
