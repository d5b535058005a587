"""Prints the files that unit tests must cover, for ``.ci/coverage``.

They are Raft, the state machines, and every module of the shop that a state machine
imports, directly or not. Tests can reach all of this code without sockets or a clock.
"""

from importlib.util import find_spec

import grimp

STATE_MACHINES = "cartnet.shop.**.machine"
"""The modules in which the features register their tables and rules."""

OTHER_PURE_CODE = (
    "cartnet.base.arithmetic",
    "cartnet.replication.objects.**",
    "cartnet.replication.raft.**",
    "cartnet.shop.*.results",
    "cartnet.shop.assembly.machines",
    "cartnet.shop.catalogue.deliveries",
    "cartnet.shop.catalogue.last_imports",
    "cartnet.shop.catalogue.picture_copies",
    "cartnet.shop.catalogue.stock_ledger",
    "cartnet.shop.checkout.messages",
    "cartnet.shop.machines.**",
    "cartnet.shop.notifications.confirmations",
    "cartnet.shop.orders.next_number",
    "cartnet.shop.orders.views",
)
"""Modules that are gated even if no feature's state machine imports them."""


def gated_modules() -> set[str]:
    """Return the names of the modules that the coverage gate measures."""
    graph = grimp.build_graph(
        "cartnet", exclude_type_checking_imports=True, cache_dir=None
    )
    machines = graph.find_matching_modules(STATE_MACHINES)
    used = machines.union(*map(graph.find_upstream_modules, machines))
    gated = {name for name in used if name.startswith("cartnet.shop.")}
    for pattern in OTHER_PURE_CODE:
        matches = graph.find_matching_modules(pattern)
        assert matches, f"No module matches {pattern}. Update OTHER_PURE_CODE."
        gated |= matches
    return gated


if __name__ == "__main__":
    print(",".join(find_spec(name).origin for name in sorted(gated_modules())))
