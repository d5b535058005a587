"""Decides what one process runs, from its options and the configuration."""

import re
from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Final

from cartnet.config.cli_options import (
    ALL,
    CONSOLE,
    KINDS,
    ROLES,
    CliOptions,
    OptionError,
    reject_option,
)
from cartnet.config.configuration import Configuration
from cartnet.config.listeners import check_address_conflicts, check_exposure
from cartnet.config.peer_flags import apply_peer_flags
from cartnet.replication.cluster.address import normalise_address, split
from cartnet.replication.cluster.endpoint_strings import parse_endpoint
from cartnet.replication.cluster.topology import (
    SHARD_NAME,
    VACANT,
    Group,
    Kind,
    Member,
    group_of_addresses,
)

type LocalHostResolver = Callable[[Collection[str]], Mapping[str, str]]
"""A function that finds which of the given hosts are this machine.

It maps each such host to a local address to bind. IPv6 hosts have no brackets.
"""

type ShardLookup = Callable[[Configuration, str], Iterable[Group]]
"""A function that returns the shards in the running cluster's shard map.

It identifies itself to the cluster by the given name: a replica's name, or ``console``.
"""

_SHARD_REPLICA: Final = re.compile(rf"({SHARD_NAME.pattern})r(?:0|[1-9][0-9]?)")


@dataclass(frozen=True)
class ProcessPlan:
    """The replicas and ports that this process runs.

    :ivar replicas: the names of the local replicas, ordered by group.
    :ivar databases: the database paths that differ from the default, by replica.
    :ivar admin: the admin port's endpoint string, or None for no admin port.
    :ivar admin_given: whether ``--admin`` was given, which makes a failure to bind the
        admin port fatal.
    :ivar console: the console's endpoint string, or None for no console.
    :ivar processes: whether each replica runs in its own process.
    :ivar sample: whether to fill a new shop with the sample shop.
    :ivar host_given: whether ``--host`` was given.
    :ivar interfaces: the local address to bind for each of the replicas' hosts. A host
        that is not listed is bound directly.
    :ivar overridden_group: the name of the group whose members came from ``--peers``.
    :ivar runs_added_shards: whether the process also runs this host's replicas of the
        shards that the configuration lacks.
    :ivar added_shards: the shards that the configuration lacks, by name. The mapping is
        filled in while the process runs.
    """

    configuration: Configuration
    replicas: tuple[str, ...]
    databases: Mapping[str, Path] = field(default_factory=dict)
    admin: str | None = None
    admin_given: bool = False
    console: str | None = None
    processes: bool = False
    host_given: bool = False
    overridden_group: str | None = None
    interfaces: Mapping[str, str] = field(default_factory=dict)
    runs_added_shards: bool = False
    added_shards: dict[str, Group] = field(default_factory=dict)
    sample: bool = False

    def group_of(self, replica_name: str) -> Group:
        """Return a replica's group, from the configuration or from ``added_shards``.

        :raises KeyError: if there is no such replica.
        """
        for group in self.added_shards.values():
            if replica_name in group.names:
                return group
        return self.configuration.topology.group_of(replica_name)

    def is_local(self, address: str) -> bool:
        """Return whether ``address`` is on the same host as a local replica."""
        members = map(self.configuration.topology.member, self.replicas)
        hosts = {normalise_address(split(each.address)[0], 0) for each in members}
        return normalise_address(split(address)[0], 0) in hosts

    @property
    def added_replicas(self) -> tuple[str, ...]:
        """The names of this host's replicas of shards that only the shard map lists."""
        return tuple(
            member.name
            for group in self.added_shards.values()
            for member in group.members
            if self.runs_added_shards and self.is_local(member.address)
        )

    @property
    def runs_whole_cluster(self) -> bool:
        """Whether this process runs every replica of the cluster."""
        return self.replicas == self.configuration.topology.names

    @property
    def bind_addresses(self) -> dict[str, tuple[str, int]]:
        """The address to bind for each local replica, by its advertised address.

        The mapping comes from ``[cluster] listen``.
        """
        listen, topology = self.configuration.listen, self.configuration.topology
        addresses = [topology.member(name).address for name in self.replicas]
        return {each: listen.bind_address(each) for each in addresses} if listen else {}

    def options(self, replica_name: str) -> tuple[str, ...]:
        """Return the command-line options that run one replica in its own process.

        The caller adds ``--replica``. If the replica belongs on another host, the
        options name that host.
        """
        configuration = self.configuration
        return (
            *("--config", configuration.source),
            *("--data", str(configuration.data), "--logs", str(configuration.logs)),
            *("--db", str(self.database(replica_name))),
            *self._placement_options(replica_name),
            *(["--rehearsal"] if configuration.rehearsal else []),
        )

    def _placement_options(self, replica_name: str) -> tuple[str, ...]:
        """Return the options that give a replica's host and, if needed, its peers."""
        group = self.group_of(replica_name)
        host, port = split(group.member(replica_name).address)
        host_options = ("--host", host) if self.host_given else ()
        if group.name in self.added_shards:
            addresses = group.replicas_setting.replace(" ", ",")
            return (*host_options, "--added-shard", f"{group.name}={addresses}")
        if group.name != self.overridden_group:
            return host_options
        shard = ("--shard", group.name) if group.kind == "shard" else ()
        peers = [each.address for each in group.members if each.name != replica_name]
        return (
            *("--role", group.kind, *shard, *host_options),
            *("--port", str(port), "--peers", ",".join(peers)),
        )

    def database(self, replica_name: str) -> Path:
        """Return the path of a replica's SQLite file."""
        usual = self.configuration.data / f"{replica_name}.db"
        return self.databases.get(replica_name, usual)


def make_plan(
    options: CliOptions,
    configuration: Configuration,
    find_local_hosts: LocalHostResolver,
    fetch_shards: ShardLookup = lambda configuration, name: (),
) -> ProcessPlan:
    """Decide which replicas and ports this process runs.

    :raises OptionError: if an option has an unknown value or conflicts with another.
    :raises ConfigurationError: if the options make the configuration invalid.
    """
    configuration = _apply_overrides(options, configuration)
    added = _added_shards(options, configuration, fetch_shards)
    for each in added:
        topology = configuration.topology.with_group(each)
        configuration = replace(configuration, topology=topology)
    kinds = _kinds(options.roles)
    if configuration.engine is not None:
        if options.roles and kinds and "balancer" not in kinds:
            reject_option(
                "--role",
                options.roles[0],
                "this role has no replicas, because its data is in PostgreSQL "
                "([cluster] engine is set)",
            )
        kinds = tuple([kind for kind in kinds if kind == "balancer"])
    console = _console(options, configuration)
    shard = _shard(options, configuration, kinds)
    if options.port is not None or options.peers is not None:
        configuration, name = apply_peer_flags(options, configuration, kinds, shard)
        replicas: tuple[str, ...] = (name,)
        group: str | None = configuration.topology.group_of(name).name
    else:
        group = None
        replicas = ()
        if kinds:
            replicas = _local_replicas(
                options, configuration, kinds, shard, find_local_hosts
            )
    check_address_conflicts(configuration)
    check_exposure(configuration)
    if options.sample:
        _check_sample(configuration, replicas, console)
    members = map(configuration.topology.member, replicas)
    hosts = dict.fromkeys(split(member.address)[0] for member in members)
    databases = {}
    if options.db is not None:
        if len(replicas) != 1:
            reject_option(
                "--db",
                str(options.db),
                f"needs exactly one replica, but {len(replicas)} replicas are selected",
            )
        databases[replicas[0]] = options.db
    return ProcessPlan(
        configuration,
        replicas,
        databases,
        # A process without replicas has nothing to administer.
        admin=configuration.admin_listen if replicas or options.admin else None,
        admin_given=options.admin is not None,
        console=console,
        processes=options.processes,
        host_given=options.host is not None,
        overridden_group=group,
        interfaces={} if configuration.listen else find_local_hosts(hosts),
        runs_added_shards="shard" in kinds
        and not (options.replicas or shard or configuration.listen),
        added_shards={each.name: each for each in added},
        sample=options.sample,
    )


def _check_sample(
    configuration: Configuration, replicas: tuple[str, ...], console: str | None
) -> None:
    """Refuse ``--sample`` unless this process runs the whole shop."""
    topology = configuration.topology
    needed = topology.balancers.names if configuration.engine else topology.names
    if console is None or not set(needed) <= set(replicas):
        raise OptionError(
            "--sample needs the whole shop in this process: every replica, and the web"
            " server ([console] listen). Use it with --role all, or start the shop"
            " without it and run cartnet sample --shop."
        )


def _added_shards(
    options: CliOptions, configuration: Configuration, fetch_shards: ShardLookup
) -> list[Group]:
    """Return the shards named on the command line but not in the configuration."""
    given = [] if options.added_shard is None else [_added_shard(options.added_shard)]
    known = {group.name for group in (*configuration.topology.shards, *given)}
    # Maps each named shard to the name (a replica's or the console's) under which this
    # process connects to ask for that shard's addresses.
    named = {
        match[1]: name
        for name in options.replicas
        if (match := _SHARD_REPLICA.fullmatch(name))
    }
    if options.shard is not None and SHARD_NAME.fullmatch(_shard_name(options.shard)):
        named.setdefault(_shard_name(options.shard), CONSOLE)
    unknown = sorted(named.keys() - known)
    if not unknown or configuration.engine is not None:
        return given
    mapped = fetch_shards(configuration, named[unknown[0]])
    return given + [group for group in mapped if group.name in unknown]


def _added_shard(text: str) -> Group:
    """Parse the value of ``--added-shard``."""
    name, _, listed = text.partition("=")
    addresses = tuple(listed.split(","))
    try:
        for address in addresses:
            if address != VACANT:
                split(address)
    except ValueError as error:
        reject_option("--added-shard", text, f"expected NAME=HOST:PORT,...; {error}")
    if not SHARD_NAME.fullmatch(name):
        reject_option("--added-shard", text, "expected a name such as s3 before the =")
    return group_of_addresses(name, "shard", addresses)


def _apply_overrides(
    options: CliOptions, configuration: Configuration
) -> Configuration:
    """Return the configuration with the command line's endpoints and folders."""
    return replace(
        configuration,
        admin_listen=_endpoint("--admin", options.admin, configuration.admin_listen),
        console_listen=_endpoint(
            "--console", options.console, configuration.console_listen
        ),
        data=options.data or configuration.data,
        logs=options.logs or configuration.logs,
    )


def _endpoint(option: str, given: str | None, configured: str | None) -> str | None:
    """Return the endpoint from the command line if given, else the configured one."""
    if given is None:
        return configured
    if given == "none":
        return None
    try:
        parse_endpoint(given)
    except ValueError as error:
        reject_option(option, given, f"expected none or an endpoint; {error}")
    return given


def _console(options: CliOptions, configuration: Configuration) -> str | None:
    """Return the console's endpoint, or None if this process serves no console."""
    listen = configuration.console_listen
    one_replica = (
        options.replicas or options.port is not None or options.peers is not None
    )
    is_requested = CONSOLE in options.roles
    if not one_replica and (is_requested or not options.roles or ALL in options.roles):
        if is_requested and listen is None:
            reject_option(
                "--role", CONSOLE, "needs [console] listen, or --console ENDPOINT"
            )
        return listen
    if is_requested:
        reject_option(
            "--role", CONSOLE, "cannot be combined with --replica, --port or --peers"
        )
    if options.console not in (None, "none"):
        reject_option(
            "--console", options.console, "needs --role all or --role console"
        )
    return None


def _kinds(roles: tuple[str, ...]) -> tuple[Kind, ...]:
    for role in roles:
        if role not in ROLES:
            reject_option("--role", role, f"expected one of {', '.join(ROLES)}")
    if not roles or ALL in roles:
        return KINDS
    return tuple(kind for kind in KINDS if kind in roles)


def _shard(
    options: CliOptions, configuration: Configuration, kinds: tuple[Kind, ...]
) -> str | None:
    """Return the shard that ``--shard`` selects."""
    if options.shard is None:
        return None
    if kinds == KINDS or "shard" not in kinds:
        reject_option("--shard", options.shard, "needs --role shard")
    name = _shard_name(options.shard)
    known = [group.name for group in configuration.topology.shards]
    if name not in known:
        reject_option(
            "--shard",
            options.shard,
            f"no such shard; {configuration.source} has {', '.join(known)}"
            + _advise_on_added_shard(name, configuration),
        )
    return name


def _shard_name(option: str) -> str:
    """Return the name in ``--shard``. ``shard1`` is an alias of ``s1``."""
    return re.sub(r"^shard(?=[0-9])", "s", option)


def _advise_on_added_shard(name: str, configuration: Configuration) -> str:
    """Return advice to append to the error about a shard that no balancer knows."""
    if configuration.engine is not None or not SHARD_NAME.fullmatch(name):
        return ""
    return (
        f"; no balancer reports a shard {name}, so if you have added it, start the"
        f" balancers first or pass --added-shard {name}=HOST:PORT,HOST:PORT,..."
    )


def _local_replicas(
    options: CliOptions,
    configuration: Configuration,
    kinds: tuple[Kind, ...],
    shard: str | None,
    find_local_hosts: LocalHostResolver,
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
    for name in options.replicas:
        if name not in topology.names:
            reject_option(
                "--replica", name, _explain_unknown_replica(name, configuration)
            )
        if name not in [member.name for member in members]:
            reject_option(
                "--replica", name, "does not match the given --role and --shard"
            )
    hosts = {member.address: split(member.address)[0] for member in members}
    if options.host is None:
        here: Collection[str] = find_local_hosts(dict.fromkeys(hosts.values()))
    else:
        this = normalise_address(options.host.strip("[]"), 0)
        here = [host for host in hosts.values() if normalise_address(host, 0) == this]

    def runs_here(member: Member) -> bool:
        return hosts[member.address] in here

    if options.replicas:
        for member in members:
            if member.name in options.replicas and not runs_here(member):
                where = f"host {options.host}" if options.host else "this machine"
                reject_option(
                    "--replica", member.name, f"is at {member.address}, not {where}"
                )
        members = [member for member in members if member.name in options.replicas]
    replicas = tuple(member.name for member in members if runs_here(member))
    if not replicas:
        reason = (
            "no replica of the given role is placed on this host;"
            f" {configuration.source} places that role on"
            f" {', '.join(dict.fromkeys(hosts.values()))}"
        )
        reject_option("--host", options.host or "(this machine)", reason)
    return replicas


def _explain_unknown_replica(name: str, configuration: Configuration) -> str:
    expected = f"expected one of {', '.join(configuration.topology.names)}"
    for group in configuration.topology.groups:
        if name in group.vacant:
            return (
                f"{expected}; the configuration marks this replica as removed "
                "(with a - in place of its address), and names are never "
                "reused"
            )
        if group.is_replica_name(name) and configuration.engine is None:
            return (
                f"{expected}; append a new replica's address to [{group.section}]"
                f" replicas in {configuration.source}, with a - for each removed one."
                f" The command cartnet ctl add-replica {group.name} HOST:PORT prints"
                " the line to use"
            )
    match = _SHARD_REPLICA.fullmatch(name)
    return expected + (_advise_on_added_shard(match[1], configuration) if match else "")
