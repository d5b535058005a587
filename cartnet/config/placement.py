"""Decides what one process runs, from its options and the configuration."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import TypeAlias

from cartnet.config.cli_options import ALL, CONSOLE, KINDS, ROLES, Wanted, refuse
from cartnet.config.configuration import Configuration, check_exposure, check_places
from cartnet.config.peer_flags import regrouped
from cartnet.replication.cluster.address import place, split
from cartnet.replication.cluster.endpoint_strings import listening
from cartnet.replication.cluster.topology import Kind, Member

FindHere: TypeAlias = Callable[[Collection[str]], Mapping[str, str]]
"""Maps those of the given hosts (without brackets) that are this machine to a local
address to bind.
"""


@dataclass(frozen=True)
class Plan:
    """The replicas and ports that this process runs.

    :ivar replicas: the names of the local replicas, ordered by group.
    :ivar databases: the database paths that differ from the default, by replica.
    :ivar admin: the admin port's endpoint string, or None for no admin port.
    :ivar admin_given: whether ``--admin`` was given, which makes a failure to bind the
        admin port fatal.
    :ivar console: the console's endpoint string, or None for no console.
    :ivar processes: whether each replica runs in its own process.
    :ivar host_given: whether ``--host`` was given.
    :ivar interfaces: the local address to bind for each of the replicas' hosts. A host
        that is not listed is bound directly.
    :ivar overridden_group: the name of the group whose members came from ``--peers``.
    """

    configuration: Configuration
    replicas: tuple[str, ...]
    databases: Mapping[str, Path] = field(default_factory=dict)
    admin: str | None = None
    admin_given: bool = False
    console: str | None = None
    processes: bool = False
    host_given: bool = False
    regrouped: str | None = None
    interfaces: Mapping[str, str] = field(default_factory=dict)

    @property
    def whole(self) -> bool:
        """Whether this process runs every replica of the cluster."""
        return self.replicas == self.configuration.topology.names

    @property
    def bound(self) -> dict[str, tuple[str, int]]:
        """The ``[cluster] listen`` address of each local replica, by advertised
        address.
        """
        listen, topology = self.configuration.listen, self.configuration.topology
        addresses = [topology.member(name).address for name in self.replicas]
        return {each: listen.of(each) for each in addresses} if listen else {}

    def options(self, replica_name: str) -> tuple[str, ...]:
        """Return the options, except ``--replica``, for a process with one replica.

        If the replica is on another host, the options name that host, not this one.
        """
        configuration = self.configuration
        return (
            *("--config", configuration.source),
            *("--data", str(configuration.data), "--logs", str(configuration.logs)),
            *("--db", str(self.database(replica_name))),
            *self._placing(replica_name),
        )

    def _placing(self, replica_name: str) -> tuple[str, ...]:
        """Return the options that give a replica's host and, if needed, its peers."""
        group = self.configuration.topology.group_of(replica_name)
        host, port = split(group.member(replica_name).address)
        placing = ("--host", host) if self.host_given else ()
        if group.name != self.regrouped:
            return placing
        shard = ("--shard", group.name) if group.kind == "shard" else ()
        peers = [each.address for each in group.members if each.name != replica_name]
        return (
            *("--role", group.kind, *shard, *placing),
            *("--port", str(port), "--peers", ",".join(peers)),
        )

    def database(self, replica_name: str) -> Path:
        """Return the path of a replica's SQLite file."""
        usual = self.configuration.data / f"{replica_name}.db"
        return self.databases.get(replica_name, usual)


def make_plan(
    wanted: Wanted, configuration: Configuration, find_here: FindHere
) -> Plan:
    """Decide which replicas and ports this process runs.

    :raises OptionError: if an option has an unknown value or conflicts with another.
    :raises ConfigurationError: if the options make the configuration invalid.
    """
    configuration = _overridden(wanted, configuration)
    kinds = _kinds(wanted.roles)
    if configuration.engine is not None:
        if wanted.roles and kinds and "balancer" not in kinds:
            refuse(
                "--role", wanted.roles[0], "is the database's, as [cluster] engine says"
            )
        kinds = tuple([kind for kind in kinds if kind == "balancer"])
    console = _console(wanted, configuration)
    shard = _shard(wanted, configuration, kinds)
    if wanted.port is not None or wanted.peers is not None:
        configuration, name = regrouped(wanted, configuration, kinds, shard)
        replicas: tuple[str, ...] = (name,)
        group: str | None = configuration.topology.group_of(name).name
    else:
        group = None
        replicas = ()
        if kinds:
            replicas = _placed(wanted, configuration, kinds, shard, find_here)
    check_places(configuration)
    check_exposure(configuration)
    members = map(configuration.topology.member, replicas)
    hosts = dict.fromkeys(split(member.address)[0] for member in members)
    databases = {}
    if wanted.db is not None:
        if len(replicas) != 1:
            refuse(
                "--db", str(wanted.db), f"{len(replicas)} replicas start here, not one"
            )
        databases[replicas[0]] = wanted.db
    return Plan(
        configuration,
        replicas,
        databases,
        # A process without replicas has nothing to administer.
        admin=configuration.admin_listen if replicas or wanted.admin else None,
        admin_given=wanted.admin is not None,
        console=console,
        processes=wanted.processes,
        host_given=wanted.host is not None,
        regrouped=group,
        interfaces={} if configuration.listen else find_here(hosts),
    )


def _overridden(wanted: Wanted, configuration: Configuration) -> Configuration:
    """Return the configuration with the command line's endpoints and folders."""
    return replace(
        configuration,
        admin_listen=_endpoint("--admin", wanted.admin, configuration.admin_listen),
        console_listen=_endpoint(
            "--console", wanted.console, configuration.console_listen
        ),
        data=wanted.data or configuration.data,
        logs=wanted.logs or configuration.logs,
    )


def _endpoint(option: str, given: str | None, configured: str | None) -> str | None:
    """Return the option's endpoint if it was given, else the configured one."""
    if given is None:
        return configured
    if given == "none":
        return None
    try:
        listening(given)
    except ValueError as error:
        refuse(option, given, f"expected none or an endpoint; {error}")
    return given


def _console(wanted: Wanted, configuration: Configuration) -> str | None:
    """Return the console's endpoint, or None if this process serves no console."""
    listen = configuration.console_listen
    one_replica = wanted.replicas or wanted.port is not None or wanted.peers is not None
    asked = CONSOLE in wanted.roles
    if not one_replica and (asked or not wanted.roles or ALL in wanted.roles):
        if asked and listen is None:
            refuse("--role", CONSOLE, "needs [console] listen, or --console ENDPOINT")
        return listen
    if asked:
        refuse("--role", CONSOLE, "does not go with --replica, --port and --peers")
    if wanted.console not in (None, "none"):
        refuse("--console", wanted.console, "goes with --role all or --role console")
    return None


def _kinds(roles: tuple[str, ...]) -> tuple[Kind, ...]:
    for role in roles:
        if role not in ROLES:
            refuse("--role", role, f"expected one of {', '.join(ROLES)}")
    if not roles or ALL in roles:
        return KINDS
    return tuple(kind for kind in KINDS if kind in roles)


def _shard(
    wanted: Wanted, configuration: Configuration, kinds: tuple[Kind, ...]
) -> str | None:
    """Return the shard that ``--shard`` selects. ``shard1`` is an alias of ``s1``."""
    if wanted.shard is None:
        return None
    if kinds == KINDS or "shard" not in kinds:
        refuse("--shard", wanted.shard, "goes with --role shard")
    name = re.sub(r"^shard(?=[0-9])", "s", wanted.shard)
    known = [group.name for group in configuration.topology.shards]
    if name not in known:
        refuse(
            "--shard",
            wanted.shard,
            f"{configuration.source} has {', '.join(known)}",
        )
    return name


def _placed(
    wanted: Wanted,
    configuration: Configuration,
    kinds: tuple[Kind, ...],
    shard: str | None,
    find_here: FindHere,
) -> tuple[str, ...]:
    """Return the selected replicas that are configured for this host."""
    topology = configuration.topology
    members = [
        member
        for group in topology.groups
        if group.kind in kinds
        and (shard is None or group.kind != "shard" or group.name == shard)
        for member in group.members
    ]
    for name in wanted.replicas:
        if name not in topology.names:
            refuse("--replica", name, _why_unknown(name, configuration))
        if name not in [member.name for member in members]:
            refuse("--replica", name, "is not of the given --role and --shard")
    hosts = {member.address: split(member.address)[0] for member in members}
    if wanted.host is None:
        here: Collection[str] = find_here(dict.fromkeys(hosts.values()))
    else:
        this = place(wanted.host.strip("[]"), 0)
        here = [host for host in hosts.values() if place(host, 0) == this]

    def runs_here(member: Member) -> bool:
        return hosts[member.address] in here

    if wanted.replicas:
        for member in members:
            if member.name in wanted.replicas and not runs_here(member):
                where = f"host {wanted.host}" if wanted.host else "this machine"
                refuse("--replica", member.name, f"is at {member.address}, not {where}")
        members = [member for member in members if member.name in wanted.replicas]
    replicas = tuple(member.name for member in members if runs_here(member))
    if not replicas:
        why = (
            "no replica of the given role is placed on this host;"
            f" {configuration.source} has {', '.join(dict.fromkeys(hosts.values()))}"
        )
        refuse("--host", wanted.host or "(this machine)", why)
    return replicas


def _why_unknown(name: str, configuration: Configuration) -> str:
    expected = f"expected one of {', '.join(configuration.topology.names)}"
    for group in configuration.topology.groups:
        if name in group.vacant:
            return f"{expected}; its place has a -, and no name is given twice"
        if group.could_name(name) and configuration.engine is None:
            return (
                f"{expected}; append a new replica's address to [{group.section}]"
                f" replicas in {configuration.source}, with a - for each removed one:"
                f" cartnet ctl add-replica {group.name} HOST:PORT prints the line"
            )
    return expected
