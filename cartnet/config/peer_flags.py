"""Configures a single replica with ``--port`` and ``--peers``.

An example is ``--role shard --shard shard1 --host localhost --port 5005 --peers
localhost:5006,localhost:5007 --db db/s1r0.db``. The group consists of this address and
its peers. Members are numbered in the lexical order of their addresses, so all
processes agree on the names.
"""

from dataclasses import replace

from cartnet.config.cli_options import KINDS, CliOptions, reject_option
from cartnet.config.configuration import Configuration
from cartnet.replication.cluster.address import join, lexical, normalise_address, split
from cartnet.replication.cluster.topology import (
    BALANCERS,
    INVENTORY,
    Group,
    Kind,
    group_of_addresses,
)


def apply_peer_flags(
    options: CliOptions,
    configuration: Configuration,
    kinds: tuple[Kind, ...],
    shard: str | None,
) -> tuple[Configuration, str]:
    """Replace a group's configured members with this replica and its peers.

    :returns: the updated configuration, and this replica's name.
    :raises OptionError: if the options do not describe a valid group.
    """
    if options.port is None:
        reject_option("--peers", ",".join(options.peers or ()), "needs --port N")
    if options.peers is None:
        reject_option(
            "--port", str(options.port), "needs --peers HOST:PORT,HOST:PORT,..."
        )
    if len(kinds) != 1:
        reject_option(
            "--port", str(options.port), f"needs exactly one --role: {', '.join(KINDS)}"
        )
    if kinds[0] == "shard" and shard is None:
        reject_option("--port", str(options.port), "with --role shard needs --shard")
    address = _own_address(options.host, options.port, options.peers)
    group = _group(kinds[0], shard, address, options.peers)
    name = next(each.name for each in group.members if each.address == address)
    for replica in options.replicas:
        if replica != name:
            reject_option(
                "--replica",
                replica,
                f"--port and --peers select the replica {name}; omit --replica",
            )
    return replace(
        configuration, topology=configuration.topology.with_group(group)
    ), name


def _own_address(host: str | None, port: int, peers: tuple[str, ...]) -> str:
    """Return this replica's address. The host defaults to that of its peers."""
    hosts = set()
    for peer in peers:
        try:
            hosts.add(split(peer)[0])
        except ValueError as error:
            reject_option(
                "--peers", ",".join(peers), f"expected HOST:PORT,...; {error}"
            )
    if host is None:
        if len(hosts) > 1:
            reject_option(
                "--port",
                str(port),
                "needs --host, because the addresses in --peers are on different hosts",
            )
        host = hosts.pop() if hosts else "127.0.0.1"
    address = join(host.strip("[]"), port)
    try:
        split(address)
    except ValueError as error:
        reject_option("--host", f"{host} --port {port}", str(error))
    return address


def _group(
    kind: Kind, shard: str | None, address: str, peers: tuple[str, ...]
) -> Group:
    """Build the group of ``address`` and its peers, named in lexical order."""
    addresses = (address, *peers)
    if len({normalise_address(*split(each)) for each in addresses}) != len(addresses):
        reason = (
            "expected the group's other members, each listed once. Omit this replica's "
            f"own address, {address}"
        )
        reject_option("--peers", ",".join(peers), reason)
    if kind == "shard":
        assert shard is not None, "the caller has checked that --shard is given"
        return group_of_addresses(shard, kind, tuple(lexical(addresses)))
    name = BALANCERS if kind == "balancer" else INVENTORY
    return group_of_addresses(name, kind, tuple(lexical(addresses)))
