"""Mutants of the shard map, and of dead and lost shards."""

from typing import Any

from twisted.internet.defer import succeed

from cartnet.shop.accounts import staff_rules
from cartnet.shop.assembly.shard_handlers import ShardHandlers
from cartnet.shop.customers import released_names, returns
from cartnet.shop.orders import routes as order_routes
from cartnet.shop.orders.merged_pages import Page
from cartnet.shop.orders.shard_ids import ShardIds
from cartnet.shop.shards import rules
from cartnet.shop.shards.clients import ShardClients
from cartnet.shop.shards.keeper import MapKeeper
from cartnet.shop.shards.probe import ShardProbe
from cartnet.shop.shards.release_gate import ReleaseGate
from cartnet.shop.shards.tables import ShardRow
from tests.simulator.mutants.mutant import Replace, mutant


@mutant("M160", "a shard's state is checked only when an assignment is proposed")
def _(replace: Replace) -> None:
    replace(rules, "choose_shard", lambda tables, index, proposed, preferred: proposed)


@mutant("M161", "the last open shard can be closed")
def _(replace: Replace) -> None:
    original: Any = replace(rules, "_open_shards", lambda tables: original(tables) * 2)


@mutant("M162", "the events of a shard that is not configured count as lost")
def _(replace: Replace) -> None:
    def ask(self: Any, names: list[str], group_id: str, deadline: float) -> Any:
        configured = [name for name in names if name in self._map._configured]
        return original(self, configured, group_id, deadline)

    original = replace(ShardIds, "_ask", ask)


@mutant("M163", "a search asks only the configured shards")
def _(replace: Replace) -> None:
    def configured(self: Any, deadline: float) -> Any:
        return succeed([self[name] for name in self._configured])

    replace(ShardClients, "all", configured)


@mutant("M164", "a shard that is not running when it is added never opens")
def _(replace: Replace) -> None:
    tried: set[str] = set()

    async def try_once(self: Any, row: Any) -> None:
        if row.name not in tried:
            tried.add(row.name)
            await original(self, row)

    original = replace(MapKeeper, "_try_to_open", try_once)


@mutant("M165", "new users go to a shard whether or not it responds")
def _(replace: Replace) -> None:
    replace(ShardProbe, "choose", lambda self, names, deadline: succeed(names[0]))


@mutant("M166", "a partial search takes a dead shard for an empty one")
def _(replace: Replace) -> None:
    async def find(*args: Any) -> Any:
        return await original(*args) or Page([], None)

    original = replace(order_routes.OrderRoutes, "_find_if_up", find)


@mutant("M167", "a username is moved off a shard that is only down")
def _(replace: Replace) -> None:
    replace(rules, "is_lost", lambda tables, name: name == "s2")
    replace(ReleaseGate, "require", lambda *args, **options: succeed(None))


@mutant("M168", "a username stays assigned to a lost shard")
def _(replace: Replace) -> None:
    replace(rules, "is_lost", lambda tables, name: False)


@mutant("M169", "a username stays on the staff when it is registered again")
def _(replace: Replace) -> None:
    replace(
        staff_rules, "remove_staff", lambda tables, _: staff_rules.list_staff(tables)
    )


@mutant("M260", "a lost shard serves the customers who call it directly")
def _(replace: Replace) -> None:
    replace(ShardHandlers, "_hold_customers", lambda self, shard_map, context: None)


@mutant("M261", "a returning shard serves customers before it has released names")
def _(replace: Replace) -> None:
    replace(ShardRow, "is_suspended", property(lambda row: row.state == "lost"))


@mutant("M262", "a returning shard keeps the accounts whose names were taken")
def _(replace: Replace) -> None:
    replace(returns, "_select_taken", lambda shard, accounts, tables: [])


@mutant("M263", "a balancer keeps its cached assignments to a shard that was lost")
def _(replace: Replace) -> None:
    replace(ShardClients, "is_current", lambda self, name, epoch: True)


@mutant("M264", "a shard accepts a sign-up that was sent before it was lost")
def _(replace: Replace) -> None:
    replace(released_names, "raise_epoch", lambda tables, new_epoch: None)
