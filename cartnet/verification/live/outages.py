"""Measures outages: periods in which a Raft group answered no waiting customer."""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Mapping
from dataclasses import dataclass
from math import inf
from typing import Final

from cartnet.verification.live.observations import Observations
from cartnet.verification.workload.history import Operation

MAY_NEED_INVENTORY: Final = frozenset({"add_to_cart", "set_quantity"})
"""The calls that may wait for the inventory group, because a balancer asks that group
about any item that it does not know.
"""


@dataclass(frozen=True)
class Wait:
    """The time that one operation spent waiting for a response.

    :ivar needs: the groups that it definitely waited for.
    :ivar may_need: the groups that it possibly waited for, including ``needs``.
    """

    called: float
    ended: float
    needs: frozenset[str]
    may_need: frozenset[str]


@dataclass(frozen=True)
class Silence:
    """A period in which operations waited for a group and got no response from it."""

    since: float
    until: float
    waits: tuple[Wait, ...]


class Outages:
    """The longest outage of each group during a run.

    A group is out while some operation waits for it and it responds to none. Idle time
    does not count. An outage can extend past the time when the run tells its simulated
    customers to stop.

    :ivar longest: the duration and start time of the longest outage, for each group
        that responded at least once.
    :ivar called_groups: the groups that some operation definitely waited for.
    :ivar unknown_shard_calls: the number of unanswered calls whose shard is unknown.
    """

    def __init__(self, observations: Observations) -> None:
        response_times: dict[str, list[float]] = defaultdict(list)
        waits: dict[str, list[Wait]] = defaultdict(list)
        shards: dict[str, str | None] = {}
        self.unknown_shard_calls = 0
        for each in observations.operations:
            # Skip stale reads: any replica can serve them, even without a majority.
            if each.stale or (
                each.ended is not None and each.ended <= observations.began
            ):
                continue
            if each.user not in shards:
                shards[each.user] = observations.shard(each.user)
            shard = shards[each.user]
            needs = _needed_groups(each, shard)
            answered = each.ended is not None and each.outcome in ("ok", "refused")
            if each.ended is not None and answered:
                for group in needs:
                    response_times[group].append(each.ended)
            if each.rate_limited:
                # The operation waited for the shop's rate limit, not for a group.
                continue
            if shard is None and each.user not in ("", "operator"):
                self.unknown_shard_calls += not answered
                continue  # Any shard could be the cause of this wait.
            ended = inf if each.ended is None else each.ended
            may_need = needs | {"it"} if each.call in MAY_NEED_INVENTORY else needs
            wait = Wait(each.called, ended, needs, may_need)
            for group in needs:
                waits[group].append(wait)
        end = max(
            (t for e in observations.operations for t in (e.called, e.ended or 0)),
            default=0,
        )
        self.called_groups = frozenset(waits)
        silences = {g: _silences(waits[g], response_times[g], end) for g in waits}
        none = (0.0, observations.began)
        self.longest = {
            group: max(
                (_attributed_part(group, s, silences) for s in silences[group]),
                default=none,
            )
            for group in observations.groups
            if group in waits and response_times[group]
        }


def _needed_groups(operation: Operation, shard: str | None) -> frozenset[str]:
    groups = set()
    if (
        operation.call in ("get_inventory", "get_items", "checkout")
        or operation.user == "operator"
    ):
        groups.add("it")
    if shard is not None:
        groups.add(shard)
    if not operation.direct:
        groups.add("lb")
    return frozenset(groups)


def _silences(
    waits: list[Wait], response_times: list[float], end: float
) -> list[Silence]:
    """Return all periods of silence of one group, in order."""
    found = []
    upcoming = sorted(waits, key=lambda wait: wait.called, reverse=True)
    waiting: list[Wait] = []
    before = 0.0
    for response_time in (*sorted(response_times), end):
        while upcoming and upcoming[-1].called < response_time:
            waiting.append(upcoming.pop())
        waiting = [each for each in waiting if each.ended > before]
        if waiting:
            since = max(before, min(each.called for each in waiting))
            until = min(response_time, max(each.ended for each in waiting))
            found.append(Silence(since, until, tuple(waiting)))
        before = response_time
    return found


def _attributed_part(
    group: str, silence: Silence, silences: Mapping[str, list[Silence]]
) -> tuple[float, float]:
    """Return the duration and start of the part of an outage that ``group`` caused.

    An operation that needs two groups is delayed by only one of them. While all waiting
    operations also need a second group, the second group is blamed if it stopped
    responding earlier and stays silent for most of the period. If both stopped
    together, the blame goes to the group that first delayed an operation on its own, or
    else to the group that is silent for longer.
    """
    since = silence.since
    midpoint = (silence.since + silence.until) / 2
    for other in frozenset().union(*(each.may_need for each in silence.waits)):
        other_silences = silences.get(other, [])
        position = bisect_right(
            other_silences, silence.since, key=lambda each: each.since
        )
        if other == group or position == 0:
            continue
        rival = other_silences[position - 1]
        alone, rival_alone = (
            _first_exclusive_wait(silence, other),
            _first_exclusive_wait(rival, group),
        )
        rank = silence.since, alone, -silence.until
        before = (rival.since, rival_alone, -rival.until) < rank
        if before and rival.until > midpoint:
            since = max(since, min(alone, rival.until, silence.until))
    return silence.until - since, since


def _first_exclusive_wait(silence: Silence, other: str) -> float:
    """Return when the first operation began that did not also wait for ``other``."""
    alone = (each.called for each in silence.waits if other not in each.may_need)
    return max(silence.since, min(alone, default=inf))
