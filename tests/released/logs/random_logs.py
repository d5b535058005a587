"""Runs a shop's random actions on the previous release and on today's code."""

from contextlib import ExitStack, closing
from functools import cache
from typing import Final

from tests import TIMES
from tests.released.logs.groups import LIMITS, Groups
from tests.released.logs.mixed_group import MixedGroup
from tests.released.logs.recording import RequireVersion, patched_limits
from tests.released.logs.version_15 import Version15Customers, Version15Staff

ACTORS: Final = (Version15Staff, Version15Customers)
"""The actors that know every command of the release."""

SEEDS: Final = range(10 * (TIMES or 1))
ACTIONS: Final = 1_400


@cache
def run(seed: int) -> list[MixedGroup]:
    """Apply random commands to a shop's groups, and return the groups.

    The shop uses the release's new features only after the first fifth of the log.
    """
    groups = Groups(seed)
    staff, customers = (actor(groups) for actor in ACTORS)
    with ExitStack() as stack:
        stack.enter_context(patched_limits(LIMITS))
        for group in groups.all.values():
            stack.enter_context(closing(group))
        for new_features, count in ((False, ACTIONS // 5), (True, ACTIONS * 4 // 5)):
            actions = staff.actions(new_features=new_features)
            actions |= customers.actions(new_features=new_features)
            for action in groups.random.choices(
                [*actions], [*actions.values()], k=count
            ):
                groups.time += groups.random.choices((0, 7, 90_000), (300, 100, 1))[0]
                action()
            if new_features:
                staff.limit_weight()
                customers.exceed_limits()
            for group in groups.all.values():
                group.compare_rows(f"{group.index} entries")
                group.change_group(RequireVersion())
    return list(groups.all.values())
