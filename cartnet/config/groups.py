"""The ``[balancer]``, ``[shard:NAME]`` and ``[inventory]`` sections.

For the manual:

``[balancer]``, ``[inventory]`` and one or more shards (``[shard:s1]``, ``[shard:s2]``
and so on) each list the replicas of one group. A file that lists one group must list
them all. A file with no group and no ``engine`` uses the demo's groups and ports, so it
needs only the sections that you want to add, such as ``[mail]``. To give a running shop
another shard, use the admin command ``add-shard``.

:key replicas: The replicas' ``host:port`` addresses, separated by spaces. Put IPv6
    addresses in brackets, and write ``-`` in place of a removed replica. A replica's
    name comes from its position: the first ones are ``lb0``, ``s1r0`` and ``it0``. An
    odd number is best, because four replicas survive no more failures than three.
"""

import re
from collections.abc import Mapping
from typing import Final

from cartnet.config.sections import ConfigurationError, Section
from cartnet.replication.cluster.topology import (
    BALANCERS,
    INVENTORY,
    SHARD_NAME,
    Group,
    Kind,
    group_of_addresses,
    shard_order,
)

GROUP_KEYS: Final = ("replicas",)

_SHARD_SECTION: Final = re.compile(rf"shard:({SHARD_NAME.pattern})")


def is_group_section(name: str) -> bool:
    """Return whether a section of this name lists the replicas of a group."""
    return name in ("balancer", "inventory") or bool(_SHARD_SECTION.fullmatch(name))


def parse_groups(sections: Mapping[str, Section]) -> tuple[Group, ...]:
    """Return the groups in order: balancers, shards by number, inventory.

    :raises ConfigurationError: if a group is missing, or has an invalid address.
    """

    def group(section: str, name: str, kind: Kind) -> Group:
        if section not in sections or not sections[section].has("replicas"):
            raise ConfigurationError(
                f"{sections['cluster'].source}: The file has sections for groups, but"
                f" no [{section}] replicas. List the replicas of the balancers, the"
                " inventory and every shard, or remove all these sections to use the"
                " demo's groups."
            )
        return group_of_addresses(name, kind, sections[section].addresses("replicas"))

    return (
        group("balancer", BALANCERS, "balancer"),
        *(group(f"shard:{name}", name, "shard") for name in _shard_names(sections)),
        group("inventory", INVENTORY, "inventory"),
    )


def parse_postgres_groups(sections: Mapping[str, Section]) -> tuple[Group, ...]:
    """Return the groups of a shop on PostgreSQL. Only the balancers have members.

    :raises ConfigurationError: if the balancers' addresses are missing or invalid.
    """
    addresses = sections["balancer"].addresses("replicas")
    return (
        group_of_addresses(BALANCERS, "balancer", addresses),
        *(Group(name, "shard", ()) for name in _shard_names(sections)),
        Group(INVENTORY, "inventory", ()),
    )


def _shard_names(sections: Mapping[str, Section]) -> list[str]:
    """Return the shards' names, sorted by number. There is always at least one."""
    matches = filter(None, map(_SHARD_SECTION.fullmatch, sections))
    return sorted((match[1] for match in matches), key=shard_order) or ["s1"]
