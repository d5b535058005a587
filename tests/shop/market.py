"""A balancer with two shards and an inventory, all in memory."""

from typing import Any

import msgspec
from twisted.internet import reactor
from twisted.internet.task import Clock
from twisted.logger import Logger

from cartnet.base import versions
from cartnet.base.logs.audit import AuditRecord
from cartnet.config.configuration import Configuration
from cartnet.config.notifications import Mail
from cartnet.config.shop import ShopConfig
from cartnet.postgres.gateway.local_client import LocalClient
from cartnet.replication.cluster.topology import Topology
from cartnet.replication.replica.interfaces import WatchResult
from cartnet.replication.rpc.requests import Request
from cartnet.shop.accounts.handlers import MailLink
from cartnet.shop.accounts.passwords import Passwords
from cartnet.shop.assembly.directory_handlers import DirectoryHandlers
from cartnet.shop.assembly.inventory_handlers import InventoryHandlers
from cartnet.shop.assembly.router import Router
from cartnet.shop.assembly.shard_handlers import ShardHandlers
from cartnet.shop.catalogue.cache import CatalogueCache
from cartnet.shop.jobs.context import JobContext
from cartnet.shop.notifications.sending.mail_check import MailChecker
from cartnet.shop.search.sqlite_index import SqliteIndex
from cartnet.shop.settings.cache import SettingsCache
from cartnet.shop.shards.clients import ShardClients
from tests.shop.api.groups_fixture import STRANGER, FakePasswordFile
from tests.shop.memory import (
    FastHasher,
    MemoryGroup,
    counting_bytes,
    memory_seams,
    quiet,
)
from tests.shop.search.memory_disk import INDEX_PATH, MemoryDisk

PASSWORD = "operator's own"
TIMEOUT = 3.0


class Sink:
    """Collects the events that a watch sends.

    :ivar room: The number of further events that it accepts before it is not writable.
    """

    def __init__(self, room: int = 1_000) -> None:
        self.room = room
        self.events: list[Any] = []
        self.ended: Exception | None = None

    @property
    def writable(self) -> bool:
        return self.room > 0

    def send(self, event: bytes) -> None:
        self.room -= 1
        self.events.append(msgspec.json.decode(event))

    def end(self, error: Exception) -> None:
        self.ended = error


class Market:
    """A whole shop in memory: a router in front of groups with one replica each."""

    def __init__(
        self,
        shop: ShopConfig | None = None,
        receivers: tuple[str, ...] = (),
        *,
        has_stripe: bool = False,
        version: int = versions.NEWEST,
        mail_link: MailLink | None = None,
        mail: Mail | None = None,
    ) -> None:
        self.clock = Clock()
        self.caller = STRANGER
        self._events: list[Any] = []
        self.broken: list[Any] = []
        self.groups = {
            name: MemoryGroup(
                name,
                "inventory" if name == "it" else "shard",
                self.clock,
                1,
                version=version,
            )
            for name in ("s1", "s2", "it")
        }
        self.groups["lb"] = MemoryGroup(
            "lb", "balancer", self.clock, 1, version=version
        )
        self.environment = memory_seams(self.clock, counting_bytes())
        passwords = Passwords(
            FastHasher(), self.environment.in_thread, self.environment.token_bytes
        )
        common: tuple[Any, ...] = (TIMEOUT, quiet(), self.broken.append)
        self.disk = MemoryDisk()
        self.clients: dict[str, Any] = {}
        self.settings = SettingsCache(shop or ShopConfig())
        inventory = InventoryHandlers(
            self.groups["it"].members["it0"],
            self.environment,
            passwords,
            *common,
            operator_password=PASSWORD,
            first_password=FakePasswordFile([]),
            receivers=receivers,
            shop=shop,
            has_stripe=has_stripe,
            search_index=SqliteIndex(self.disk, INDEX_PATH),
            mail_checker=mail
            and MailChecker(mail, self.settings, reactor, self.environment),
        )
        self.calls = {"it": inventory}
        self._connect("it")
        for name in ("s1", "s2"):
            self.calls[name] = ShardHandlers(  # type: ignore[assignment]
                self.groups[name].members[f"{name}r0"],
                self.environment,
                self.clients["it"],
                passwords,
                *common,
                self.settings,
                mail_link=mail_link,
            )
            self._connect(name)
        balancers = self.groups["lb"].group
        self.directory = directory = DirectoryHandlers(
            self.groups["lb"].members["lb0"],
            None,
            ("s1", "s2"),
            self.environment,
            *common,
        )
        self.clients["lb"] = LocalClient(balancers, directory, self.clock)
        self.groups["lb"].elect("lb0")
        self.topology = Topology(
            "test",
            (balancers, *(self.groups[name].group for name in ("s1", "s2", "it"))),
        )
        self.catalogue = CatalogueCache(self.clients["it"])
        self.router = Router(
            self.topology,
            self.clients,
            self.catalogue,
            self.environment,
            TIMEOUT,
            Logger(observer=self._events.append),
            settings=self.settings,
            mail=mail_link is not None,
        )
        self.catalogue.start()
        self.settings.start(self.clients["it"], self.clock)
        self.run(1)
        self.shards = {name: self.clients[name] for name in ("s1", "s2")}
        self.operator = self.log_in("it", "operator", PASSWORD)

    @property
    def acts(self) -> list[AuditRecord]:
        """The audit records that the router has logged."""
        return [event["audit"] for event in self._events if "audit" in event]

    def job_context(self, log: list[Any] | None = None) -> JobContext:
        """Return the context for a background job, whose log events go to ``log``."""
        return JobContext(
            configuration=Configuration(self.topology),
            settings=self.settings,
            pictures=None,
            reactor=None,
            environment=self.environment,
            clock=self.clock,
            timeout=TIMEOUT,
            logger=quiet() if log is None else Logger(observer=log.append),
            on_fatal_error=self.broken.append,
            store=self.groups["it"].members["it0"],
            inventory=self.clients["it"],
            shards=ShardClients(self.topology, self.clients, None),
            shard_map=None,
        )

    def _connect(self, name: str) -> None:
        group, calls = self.groups[name], self.calls[name]
        self.clients[name] = LocalClient(group.group, calls, self.clock)
        leader = group.group.names[0]
        group.members[leader].calls.append(calls)
        group.elect(leader)

    def run(self, seconds: float) -> None:
        """Advance the clock."""
        for _ in range(round(seconds / 0.05)):
            self.clock.advance(0.05)

    def log_in(self, group: str, username: str, password: str = "correct horse") -> str:
        """Log in and return the session. On a shard, create the account first."""
        args = {"username": username, "password": password}
        if group != "it":
            self.wait(self.clients[group].call("create_account", args, resend=True))
        result = self.wait(self.clients[group].call("login", args, resend=True))
        session: str = msgspec.json.decode(result)["session"]
        return session

    def ask(self, call: str, session: str | None = None, **args: Any) -> Any:
        """Send a call to the router, and advance the clock until it responds.

        :raises ApiError: The call failed.
        """
        key = args.pop("key", None)
        request = Request(1, call, msgspec.Raw(msgspec.json.encode(args)), session, key)
        result = self.wait(self.router.call(request, self.caller))
        if isinstance(result, WatchResult):
            return result
        return msgspec.json.decode(msgspec.json.encode(result))

    def order(self, session: str, item: str = "A", **args: Any) -> Any:
        """Buy one unit of an item."""
        self.ask("add_to_cart", session, item=item, quantity=1)
        return self.ask("checkout", session, **args)

    def change_settings(self, **changes: Any) -> Any:
        """Change the settings as the operator, and return them."""
        version = self.ask("get_settings", self.operator)["version"]
        args = {"expected_version": version, **changes}
        return self.ask("change_settings", self.operator, **args)

    def stock(self, item: str = "A") -> int:
        items = self.ask("get_inventory")["items"]
        return {each["id"]: each["stock"] for each in items}[item]

    def stop(self) -> None:
        self.router.stop()
        self.catalogue.stop()
        self.settings.stop()
        for calls in self.calls.values():
            calls.stop()
        assert not self.broken, self.broken

    def wait(self, deferred: Any) -> Any:
        """Advance the clock until a Deferred has fired, and return its result."""
        results: list[Any] = []
        deferred.addBoth(results.append)
        for _ in range(200):
            if results:
                break
            self.clock.advance(0.05)
        if hasattr(results[0], "raiseException"):
            results[0].raiseException()
        return results[0]
