"""Lets a group with empty databases ask the other groups whether it once had data.

The directory and the inventory record the ids of the shards, so they can answer for a
shard. No group records the id of the directory or the inventory. Instead, a registered
account on any shard proves that the directory had data, and an order proves that the
inventory did.

A replica answers whatever its format. A new group could otherwise never form, and a
group that lost its files during an upgrade would find no witness.
"""

from collections.abc import Mapping
from functools import partial
from typing import Final

from twisted.internet.interfaces import IReactorTime

from cartnet.base.errors import ApiError
from cartnet.base.limits import SLOW_HOST_SECONDS_MAX
from cartnet.base.timeouts import gather, pause
from cartnet.replication.client.interfaces import Client
from cartnet.replication.cluster.topology import BALANCERS, INVENTORY, Group, Topology
from cartnet.replication.objects.tables import Tables
from cartnet.replication.raft.quorum import majority
from cartnet.shop.accounts.tables import AccountRow
from cartnet.shop.api.calls import LIST_KNOWN_GROUPS
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.errors import read_timed_out
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.api.responses import KnownGroups
from cartnet.shop.orders import events
from cartnet.shop.orders.feed_offsets import shards_with_orders
from cartnet.shop.sessions.users import GUEST_PREFIX
from cartnet.shop.shards.rules import all_shards

WITNESS_WAIT_SECONDS: Final = 2.0
"""The longest that a new group waits for another group's replicas to start."""

WITNESS_REPLY_SECONDS: Final = 1.0
"""The first wait for a replica's answer. It is extended if too few answer in time."""

WITNESS_POLL_SECONDS: Final = 0.05


class WitnessHandlers:
    """Reports which other groups have had data, as far as this replica knows."""

    def __init__(self, dispatcher: Dispatcher) -> None:
        self._dispatcher = dispatcher
        dispatcher.serve(LIST_KNOWN_GROUPS, self._list)

    async def _list(self, context: RequestContext) -> KnownGroups:
        dispatcher, store = self._dispatcher, self._dispatcher.store
        reading = store.read_at_any_format(partial(known_groups, store.group))
        groups = await dispatcher.wait_until(context.deadline, reading, read_timed_out)
        return KnownGroups(store.name, groups)


def known_groups(group: Group, tables: Tables) -> list[str]:
    """Return the other groups that have had data, according to a group's tables."""
    if group.kind == "balancer":
        return [row.name for row in all_shards(tables) if row.group_id is not None]
    if group.kind == "inventory":
        return shards_with_orders(tables)
    if events.count(tables):
        return [BALANCERS, INVENTORY]
    return [BALANCERS] if shard_has_data(tables) else []


def shard_has_data(tables: Tables) -> bool:
    """Return whether a shard has any registered account or order event."""
    # Guests' names share a prefix. Searching the primary key below and above that
    # prefix skips the guests without scanning them.
    after_guests = chr(ord(GUEST_PREFIX) + 1)
    registered = tables.select(
        AccountRow, "username < ? OR username >= ? LIMIT 1", GUEST_PREFIX, after_guests
    )
    return bool(registered) or events.count(tables) > 0


async def find_witness(
    group: Group, topology: Topology, clients: Mapping[str, Client], clock: IReactorTime
) -> str | None:
    """Return the name of a replica that knows that ``group`` has had data, or None.

    If ``group`` is a shard, a majority of the balancers must answer, since the shard
    would get no users without them anyway. No other group has to answer, since it may
    never have been started.

    :raises ApiError: ``unavailable`` if ``group`` is a shard, and too few balancers
        have answered.
    """
    is_shard = group.kind == "shard"
    silent = [BALANCERS, INVENTORY] if is_shard else [s.name for s in topology.shards]
    deadline = clock.seconds() + WITNESS_WAIT_SECONDS
    while True:
        results = await gather(
            _ask(clients[name], group.name, clock) for name in silent
        )
        if witness := next((each for each, _ in results if each is not None), None):
            return witness
        silent = [
            name
            for name, (_, has_answered) in zip(silent, results, strict=True)
            if not has_answered
        ]
        if not silent or clock.seconds() >= deadline:
            break
        await pause(clock, WITNESS_POLL_SECONDS)
    if BALANCERS in silent:
        raise ApiError(
            "unavailable",
            "most of the balancers must be running, to confirm that this shard is new",
        )
    return None


async def _ask(
    client: Client, about: str, clock: IReactorTime
) -> tuple[str | None, bool]:
    """Return the result of :func:`_ask_once`, and give a slow group more time.

    If a slow group were taken for an absent one, a lost group would start empty.
    """
    started_at = clock.seconds()
    witness, has_answered = await _ask_once(client, about, WITNESS_REPLY_SECONDS)
    if has_answered or clock.seconds() < started_at + WITNESS_REPLY_SECONDS:
        return witness, has_answered
    return await _ask_once(client, about, SLOW_HOST_SECONDS_MAX)


async def _ask_once(
    client: Client, about: str, seconds: float
) -> tuple[str | None, bool]:
    """Ask a group's members whether the group ``about`` has ever had data.

    Return the name of a member that says so, or None, and whether a majority answered.
    """
    outcomes = await client.call_members(LIST_KNOWN_GROUPS.name, timeout=seconds)
    answers = 0
    for outcome in outcomes:
        if isinstance(outcome, ApiError):
            continue
        known = LIST_KNOWN_GROUPS.decode_response(outcome)
        if about in known.groups:
            return known.replica, True
        answers += 1
    return None, answers >= majority(len(outcomes))
