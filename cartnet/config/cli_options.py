"""The command-line options, before they are checked against the configuration."""

from dataclasses import dataclass
from pathlib import Path
from typing import Final, NoReturn

from cartnet.config.sections import ConfigurationError, printable
from cartnet.replication.cluster.topology import Kind

ALL: Final = "all"
KINDS: Final[tuple[Kind, ...]] = ("balancer", "shard", "inventory")
CONSOLE: Final = "console"
ROLES: Final[tuple[str, ...]] = (ALL, *KINDS, CONSOLE)


class OptionError(ConfigurationError):
    """An invalid option. The message is one line that explains what is allowed."""


@dataclass(frozen=True)
class CliOptions:
    """The command-line options. Each default means that the option was not given.

    :ivar port: with ``peers``, selects one replica (:mod:`cartnet.config.peer_flags`).
    :ivar admin: a server endpoint string, ``none``, or None to use the configuration.
    :ivar console: the console's endpoint, in the same form as ``admin``.
    :ivar added_shard: an added shard that the configuration file may not list, as
        ``NAME=HOST:PORT,...``.
    """

    roles: tuple[str, ...] = ()
    host: str | None = None
    replicas: tuple[str, ...] = ()
    shard: str | None = None
    port: int | None = None
    peers: tuple[str, ...] | None = None
    db: Path | None = None
    admin: str | None = None
    console: str | None = None
    data: Path | None = None
    logs: Path | None = None
    processes: bool = False
    sample: bool = False
    added_shard: str | None = None


def reject_option(option: str, value: str, reason: str) -> NoReturn:
    """Raise an :class:`OptionError` for an option's value."""
    raise OptionError(f"{option} {printable(value)}: {reason}")
