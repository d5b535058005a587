"""Creates, starts and stops all workload clients of a run."""

from __future__ import annotations

from typing import TYPE_CHECKING, Protocol

from twisted.internet.defer import Deferred
from twisted.python.failure import Failure

from cartnet.verification.workload.bookkeeper import Bookkeeper
from cartnet.verification.workload.caller import Means
from cartnet.verification.workload.device import Device
from cartnet.verification.workload.history import History
from cartnet.verification.workload.merchant import Merchant
from cartnet.verification.workload.operator import Operator
from cartnet.verification.workload.prober import Prober
from cartnet.verification.workload.watcher import Watcher

if TYPE_CHECKING:
    from collections.abc import Coroutine, Mapping, Sequence
    from random import Random
    from typing import Any

    from cartnet.base.environment import Seams
    from cartnet.replication.client.group import GroupClient
    from cartnet.verification.workload.findings import Tally
    from cartnet.verification.workload.load_profile import Demand


class Hosts(Protocol):
    """Provides a simulated or real host for each workload client."""

    def clients(self, host: str) -> Mapping[str, GroupClient]:
        """Return a client for each group, on the given host."""

    def seams(self, host: str) -> Seams:
        """Return the environment of the given host."""

    def random(self, purpose: str) -> Random:
        """Return the random stream for the given purpose."""


class Crowd:
    """Shoppers' devices, an operator, a prober and watchers, each on its own host.

    If the profile has ``terms``, there are also a merchant and an order feed reader.

    :ivar hosts: the names of the clients' hosts.
    :ivar scope: the accounts and items that the clients may use.
    :ivar busy: the number of client tasks still running.
    :ivar failures: the failures of finished client tasks.
    :ivar sale_item: the item in the flash sale, if there is one.
    """

    def __init__(
        self,
        hosts: Hosts,
        demand: Demand,
        tally: Tally,
        history: History | None = None,
    ) -> None:
        """:param history: the history to record operations in; by default a new one."""
        self.share = share = demand.share
        self.history = History() if history is None else history
        self.hosts: list[str] = []
        self.busy = 0
        self.failures: list[Failure] = []
        self.wanted = share.items[1] if demand.sale else None
        self._place = hosts
        self._tally = tally
        self.devices = self._shoppers(demand)
        means = self._means(self._host("operator"))
        self.operator = Operator(means, demand, self.wanted)
        means = self._means(self._host("prober"))
        self.prober = Prober(f"{share.prefix}prober", means)
        self.watchers: list[Watcher] = []
        for number in range(2):
            host = self._host(f"watcher{number}")
            self.watchers.append(Watcher(host, hosts.seams(host), tally, share))
        self.merchant: Merchant | None = None
        self.bookkeeper: Bookkeeper | None = None
        if demand.terms is not None:
            self.merchant = Merchant(self._means(self._host("merchant")), demand)
            means = self._means(self._host("bookkeeper"))
            self.bookkeeper = Bookkeeper(means, demand)
        self._roaming = demand.roaming
        self._steps = hosts.random("a watcher's steps")

    def _shoppers(self, demand: Demand) -> list[Device]:
        random = self._place.random("customers")
        shoppers = []
        for number in range(demand.users):
            user = f"{self.share.prefix}user{number}"
            devices = random.choice((1, 2))
            for each in range(devices):
                host = self._host(f"{user}.{each}")
                shoppers.append(
                    Device(self._means(host), user, each, devices, demand, self.wanted)
                )
        return shoppers

    def _means(self, host: str) -> Means:
        hosts = self._place
        return Means(
            hosts.clients(host),
            hosts.seams(host),
            hosts.random(f"{host} wishes"),
            self.history,
            self._tally,
            self.share,
        )

    @property
    def _callers(self) -> list[Device | Operator | Merchant | Bookkeeper]:
        staff = (self.operator, self.merchant, self.bookkeeper)
        return [*self.devices, *(each for each in staff if each is not None)]

    def _host(self, name: str) -> str:
        self.hosts.append(name)
        return name

    def begin(self) -> None:
        for watcher in self.watchers:
            watcher.follow(self._place.clients(watcher.name)["lb"])
        if self._roaming:
            self._follow(self.watchers[-1].roam(self._steps))
        for caller in self._callers:
            self._follow(caller.live())

    def stop(self) -> None:
        """Make every client stop after its current operation."""
        for caller in (*self._callers, *self.watchers):
            caller.stopping = True

    def probe(self, shards: Sequence[str]) -> None:
        """Start sending a write to each group."""
        self._follow(self.prober.probe(shards, self.operator))

    def unproven(self) -> str | None:
        """Name the groups that have not accepted a probe write, or return None."""
        self.check()
        return ", ".join(self.prober.unproven) or None

    def settle(self) -> None:
        """Retry operations with unknown outcomes, once the clients have stopped."""
        for caller in self._callers:
            self._follow(caller.find_out())

    def sell_out(self) -> None:
        """End a flash sale by making every shopper buy until the stock is gone."""
        first = {device.user: device for device in reversed(self.devices)}
        for device in first.values():
            assert self.wanted is not None
            self._follow(device.sell_out(self.wanted))

    def check(self) -> None:
        """Raise the first failure of a client task, if any."""
        for failure in self.failures:
            failure.raiseException()

    def at_work(self) -> str | None:
        """Describe how many client tasks still run, or return None if none does.

        :raises Exception: the first failure of a client task.
        """
        self.check()
        return f"{self.busy} are at work" if self.busy else None

    def _follow(self, work: Coroutine[Any, Any, None]) -> None:
        def ended(result: Any) -> None:
            self.busy -= 1
            if isinstance(result, Failure):
                self.failures.append(result)

        self.busy += 1
        Deferred.fromCoroutine(work).addBoth(ended)
