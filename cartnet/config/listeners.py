"""Checks that configured ports are distinct, and that exposed ports are protected."""

from typing import Final

from cartnet.config.sections import ConfigurationError
from cartnet.replication.cluster.address import is_loopback, normalise_address, split
from cartnet.replication.cluster.endpoint_strings import parse_endpoint
lazy from cartnet.config.configuration import Configuration

_NEEDS_SECRET: Final = (
    "but the cluster has no secret. Set [cluster] secret to a long random string, the"
    " same on every host."
)


def check_address_conflicts(configuration: Configuration) -> None:
    """Check that no two listeners use the same ``host:port``.

    :raises ConfigurationError: naming both listeners.
    """
    taken: dict[tuple[str, int], str] = {}

    def claim(host: str, port: int, listener: str) -> None:
        holder = taken.setdefault(normalise_address(host, port), listener)
        if holder is not listener:
            raise ConfigurationError(
                f"{configuration.source}: {listener} has the same address as {holder}."
                " Give each its own port."
            )

    for group in configuration.topology.groups:
        for member in group.members:
            listener = (
                f"[{group.section}] replicas = {member.address!r} ({member.name})"
            )
            claim(*split(member.address), listener)
    for section, text in (
        ("console", configuration.console_listen),
        ("admin", configuration.admin_listen),
    ):
        endpoint = parse_endpoint(text) if text is not None else None
        if endpoint is not None and endpoint.host is not None and endpoint.port:
            claim(endpoint.host, endpoint.port, f"[{section}] listen = {text!r}")


def check_exposure(configuration: Configuration) -> None:
    """Check that every port open to other machines has a secret or password.

    :raises ConfigurationError: naming the address and the missing setting.
    """
    prefix = f"{configuration.source}: Other machines can reach"
    topology = configuration.topology
    for member in map(topology.member, topology.names):
        if not configuration.secret and not is_loopback(split(member.address)[0]):
            raise ConfigurationError(
                f"{prefix} {member.name} at {member.address}, {_NEEDS_SECRET}"
            )
    binding = configuration.listen
    if binding and not configuration.secret and not is_loopback(binding.interface):
        raise ConfigurationError(
            f"{prefix} the replicas on {binding.interface}, {_NEEDS_SECRET}"
        )
    listen = configuration.admin_listen
    if listen and parse_endpoint(listen).exposed and not configuration.admin_password:
        raise ConfigurationError(
            f"{prefix} the admin port at {listen!r}, but it has no password. Set"
            " [admin] password, or add interface=127.0.0.1 to [admin] listen."
        )
    listen = configuration.console_listen
    if listen and parse_endpoint(listen).exposed_in_clear and not configuration.secret:
        raise ConfigurationError(
            f"{prefix} the web server at {listen!r} without TLS, but the cluster has no"
            " secret. Set [cluster] secret, or give [console] listen an ssl: endpoint"
            " or interface=127.0.0.1."
        )
