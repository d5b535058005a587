"""A balancer's router, connected to scripted groups that have one member each."""

from typing import Any

import msgspec

from cartnet.config.shop import ShopConfig
from cartnet.replication.client.group import GroupClient
from cartnet.replication.cluster.topology import Topology
from cartnet.replication.rpc.requests import Request, decode_request
from cartnet.shop.assembly.definitions import CALL_TABLE
from cartnet.shop.assembly.router import Router
from cartnet.shop.catalogue.cache import CatalogueCache
from cartnet.shop.settings.cache import SettingsCache
from cartnet.verification.simulator.world import World
from tests.replication.client.scripted import (
    CLUSTER,
    SECRETS,
    ScriptedGroup,
    ScriptedMember,
    ok,
)
from tests.shop.memory import quiet

REQUEST_TIMEOUT = 3.0

ITEMS = [
    {"id": "A", "name": "Apple", "price": 100, "stock": 9},
    {"id": "B", "name": "Berry", "price": 250, "stock": 5},
]
CART = {
    "version": 1,
    "items": [{"item": "A", "quantity": 2}, {"item": "Z", "quantity": 1}],
    "pending": None,
}


def request_for(
    call: str, args: dict[str, Any] | None = None, **fields: Any
) -> Request:
    """Build a request by encoding and decoding it, as if it came from the network."""
    line = {"id": 1, "call": call, "args": args or {}, **fields}
    return decode_request(msgspec.json.encode(line), CALL_TABLE)


class FakeCaller:
    """A fake caller with an address."""

    def __init__(self, address: str = "127.0.0.1", *, trusted: bool = False) -> None:
        self.address = address
        self.trusted = trusted


class BalancerFixture:
    """A router and its catalogue cache, with the scripted groups that they call."""

    def __init__(self) -> None:
        self.world = world = World(1)
        self.lb = ScriptedGroup("lb", "balancer", 1, world, 8005)
        self.s1 = ScriptedGroup("s1", "shard", 1, world, 5005)
        self.s2 = ScriptedGroup("s2", "shard", 1, world, 6005)
        self.it = ScriptedGroup("it", "inventory", 1, world, 7105)
        groups = (self.lb, self.s1, self.s2, self.it)
        for group in groups:
            group.members[0].leads = True
        self.environment = world.host("balancer").environment
        self.clients = {
            group.group.name: GroupClient(
                group.group,
                CALL_TABLE,
                self.environment,
                CLUSTER,
                SECRETS,
                "lb0",
                REQUEST_TIMEOUT,
            )
            for group in groups
        }
        self.topology = Topology(CLUSTER, tuple(group.group for group in groups))
        self.catalogue = CatalogueCache(self.clients["it"])
        self.settings = SettingsCache(ShopConfig())
        self.router = Router(
            self.topology,
            self.clients,
            self.catalogue,
            self.environment,
            REQUEST_TIMEOUT,
            quiet(),
            settings=self.settings,
        )
        self.inventory.answer = lambda request: ok()

    @property
    def directory(self) -> ScriptedMember:
        return self.lb.members[0]

    @property
    def shard(self) -> ScriptedMember:
        return self.s1.members[0]

    @property
    def inventory(self) -> ScriptedMember:
        return self.it.members[0]

    def fill_catalogue(self, revision: int = 5, **more: Any) -> None:
        """Fill the catalogue cache with two items."""
        self.catalogue.start()
        self.world.clock.run_for(0.1)
        event = {"revision": revision, "full": True, "items": ITEMS, "removed": []}
        self.inventory.push(**{**event, **more})
        self.world.clock.run_for(0.1)

    def ask(
        self,
        call: str,
        args: dict[str, Any] | None = None,
        *,
        caller: FakeCaller | None = None,
        plain: bool = True,
        **fields: Any,
    ) -> Any:
        """Send a call to the router, and advance the clock until it responds."""
        request = request_for(call, args, **fields)
        result = self.lb.run(self.router.call(request, caller or FakeCaller()))
        return msgspec.json.decode(msgspec.json.encode(result)) if plain else result

    def stop(self) -> None:
        self.router.stop()
        self.catalogue.stop()
        for client in self.clients.values():
            client.stop()
