"""Loads and validates ``cartnet.ini``.

The dataclasses below hold the defaults. Groups have no default: the file must list
every group's replicas. An invalid file is rejected with a one-line error.
"""

from __future__ import annotations

import re
from dataclasses import dataclass, field, replace
from ipaddress import ip_network
from pathlib import Path
from typing import Final, Literal, cast

from cartnet.base.limits import (
    PASSWORD_CHARACTERS_MAX,
    PASSWORD_CHARACTERS_MIN,
    TICK_SECONDS,
)
from cartnet.base.resources import resource
from cartnet.config.bind_addresses import Binding, parse_binding
from cartnet.config.ini_text import decode
from cartnet.config.notifications import (
    Mail,
    Webhook,
    list_subscribers,
    parse_mail,
    parse_webhooks,
)
from cartnet.config.sections import (
    SECRET_PLACEHOLDER,
    ConfigurationError,
    Section,
    parse_sections,
)
from cartnet.config.shop import ShopConfig, parse_shop
from cartnet.replication.cluster.address import is_loopback, normalise_address, split
from cartnet.replication.cluster.endpoint_strings import parse_endpoint
from cartnet.replication.cluster.topology import (
    BALANCERS,
    INVENTORY,
    Group,
    Kind,
    Topology,
    group_of_addresses,
)

CONFIGURATION_BYTES_MAX: Final = 1024 * 1024
"""The largest configuration file."""

TIMING_SECONDS_MAX: Final = 3600.0
"""The longest duration in ``[timing]``."""

LOG_KEPT_MAX: Final = 100_000_000
"""The largest value of ``[timing] log_kept``."""


FILE_NAME: Final = "cartnet.ini"
_TLS_KEYS: Final = ("tls_certificate", "tls_key", "tls_authority")

Prefer = Literal["lexical", "none"]


@dataclass(frozen=True)
class Timing:
    """The ``[timing]`` section. Durations are in seconds.

    :ivar heartbeat: the interval between a leader's heartbeats.
    :ivar election_timeout: the silence after which a follower may start an election.
    :ivar request_timeout: the longest that a call waits for its result.
    :ivar log_kept: the number of applied entries that compaction leaves in the log.
    """

    heartbeat: float = 0.1
    election_timeout: float = 0.6
    request_timeout: float = 3.0
    log_kept: int = 10_000


@dataclass(frozen=True)
class Tls:
    """The PEM files for TLS between the cluster's processes.

    ``{replica}`` in a path is replaced with the replica's name.

    :ivar mode: ``offered`` makes TLS optional; ``required`` enforces it for connections
        from other machines.
    """

    mode: Literal["offered", "required"]
    certificate: Path
    key: Path
    authority: Path


@dataclass(frozen=True)
class Backups:
    """The ``[backup]`` section: the folder, interval and number of backups kept."""

    folder: Path
    hours: int
    keep: int


@dataclass(frozen=True)
class Configuration:
    """The parsed configuration file, with defaults filled in.

    :ivar data: the folder of the replicas' databases.
    :ivar logs: the folder of the log files.
    :ivar prefer: whether the replica with the lexically smallest address should lead.
    :ivar secret: the shared secret that authenticates cluster processes; empty if
        unset.
    :ivar other_secret: a second accepted secret, for use during rotation.
    :ivar admin_listen: a server endpoint string, or None for no admin port.
    :ivar chaos: whether faults other than kill, start and restart may be injected.
    :ivar console_listen: a server endpoint string, or None for no console.
    :ivar metrics_token: the bearer token with which other machines may read
        ``/metrics``.
    :ivar proxies: the addresses and networks of trusted reverse proxies.
    :ivar pictures: the folder of item pictures, which several consoles may share.
    :ivar tls_files: the configured certificate, key and authority, even if TLS is off.
    :ivar engine: a PostgreSQL connection URI, or None to store data in replicas.
    :ivar shop: the ``[shop]`` section.
    :ivar webhooks: the webhooks that receive order events.
    :ivar mail: the outgoing mail settings, or None.
    :ivar backups: the settings for scheduled backups, or None.
    :ivar listen: the replicas' bind addresses, or None to bind the advertised ones.
    :ivar source: the file's name, for messages.
    :ivar warnings: one line for each setting that is valid but probably a mistake.
    """

    topology: Topology
    data: Path = Path("db")
    logs: Path = Path("logs")
    prefer: Prefer = "lexical"
    secret: bytes = field(default=b"", repr=False)
    other_secret: bytes | None = field(default=None, repr=False)
    timing: Timing = Timing()
    admin_listen: str | None = None
    admin_password: str | None = field(default=None, repr=False)
    chaos: bool = False
    console_listen: str | None = None
    metrics_token: str | None = field(default=None, repr=False)
    proxies: tuple[str, ...] = ()
    pictures: Path | None = None
    operator_password: str | None = field(default=None, repr=False)
    tls: Tls | None = None
    tls_files: tuple[str | None, ...] = (None, None, None)
    engine: str | None = field(default=None, repr=False)
    shop: ShopConfig = field(default_factory=ShopConfig)
    webhooks: tuple[Webhook, ...] = ()
    mail: Mail | None = None
    backups: Backups | None = None
    listen: Binding | None = None
    source: str = FILE_NAME
    warnings: tuple[str, ...] = field(default=(), compare=False)

    @property
    def secrets(self) -> tuple[bytes, ...]:
        """The accepted secrets. This process authenticates with the first."""
        if self.other_secret is None:
            return (self.secret,)
        return self.secret, self.other_secret

    @property
    def subscriber_names(self) -> tuple[str, ...]:
        """The names of the order event subscribers, as stored in the log."""
        return list_subscribers(self.webhooks, self.mail)

    @property
    def picture_folder(self) -> Path:
        """The folder of item pictures, with the default applied."""
        return self.pictures or self.data / "pictures"

    @property
    def can_mail_links(self) -> bool:
        """Whether password reset links can be mailed, which needs the shop's URL."""
        return self.mail is not None and self.shop.url is not None

    @property
    def operator_password_file(self) -> Path:
        """The file for the operator's generated password, if none is configured."""
        return self.data / "operator-password"


def load(path: Path | None = None) -> Configuration:
    """Load a file: by default ``./cartnet.ini``, or else the packaged demo.

    :raises ConfigurationError: if the file is unreadable or invalid.
    """
    if path is None:
        path = Path(FILE_NAME)
        if not path.exists():
            path = resource(FILE_NAME)
    try:
        with path.open("rb") as file:
            content = file.read(CONFIGURATION_BYTES_MAX + 1)
    except OSError as error:
        raise ConfigurationError(
            f"{path}: cannot be read: {error.strerror or error}"
        ) from None
    if len(content) > CONFIGURATION_BYTES_MAX:
        raise ConfigurationError(
            f"{path}: expected at most {CONFIGURATION_BYTES_MAX} bytes"
        )
    try:
        text = decode(content)
    except ValueError as error:
        raise ConfigurationError(f"{path}: {error}") from None
    return parse(text, str(path))


def reload_configuration(configuration: Configuration) -> Configuration:
    """Re-read the file and update the settings that can change at run time.

    :raises ConfigurationError: if any part of the file is invalid.
    """
    reloaded = load(Path(configuration.source))
    renewed = replace(
        configuration,
        admin_password=reloaded.admin_password,
        chaos=reloaded.chaos,
        metrics_token=reloaded.metrics_token,
    )
    # Check again, because --admin may have overridden the file's admin endpoint.
    check_exposure(renewed)
    return renewed


def parse(text: str, source: str) -> Configuration:
    """Parse the text of an ini file. ``source`` names the file in errors.

    :raises ConfigurationError: with the file, section, key, value and expected form.
    """
    sections = parse_sections(text, source)
    cluster = sections["cluster"]
    admin = sections["admin"]
    secret, other = cluster.secret("secret"), cluster.secret("other_secret")
    timing = _timing(sections["timing"])
    engine = _engine(cluster)
    configuration = Configuration(
        topology=Topology(
            cluster.identifier("name", "demo"),
            _groups(sections) if engine is None else _postgres_groups(sections),
        ),
        data=cluster.path("data", "db"),
        logs=cluster.path("logs", "logs"),
        prefer=cast(Prefer, cluster.choice("prefer", "lexical", ("lexical", "none"))),
        secret=(secret or "").encode(),
        other_secret=None if other is None else other.encode(),
        timing=timing,
        admin_listen=admin.listen("listen"),
        admin_password=admin.secret("password"),
        chaos=admin.flag("chaos", default=False),
        console_listen=sections["console"].listen("listen"),
        metrics_token=sections["console"].token("metrics_token"),
        proxies=_proxies(sections["console"]),
        pictures=_pictures(sections["console"]),
        operator_password=sections["operator"].secret(
            "password", PASSWORD_CHARACTERS_MIN, PASSWORD_CHARACTERS_MAX
        ),
        tls=_tls(cluster),
        tls_files=tuple(
            cluster.text(key, "-") if cluster.has(key) else None for key in _TLS_KEYS
        ),
        engine=engine,
        shop=parse_shop(sections["shop"]),
        webhooks=parse_webhooks(sections),
        mail=parse_mail(sections["mail"]),
        backups=_backups(sections["backup"]),
        listen=parse_binding(cluster),
        source=source,
    )
    check_address_conflicts(configuration)
    check_exposure(configuration)
    warnings = (line for section in sections.values() for line in section.warnings)
    return replace(configuration, warnings=tuple(warnings))


def _groups(sections: dict[str, Section]) -> tuple[Group, ...]:
    """Return the groups in order: balancers, shards by number, inventory."""

    def group(section: str, name: str, kind: Kind) -> Group:
        return group_of_addresses(name, kind, sections[section].addresses("replicas"))

    shards = [name for name in sections if name.startswith("shard:")]
    shards.sort(key=lambda name: int(name.removeprefix("shard:s")))
    source = sections["cluster"].source
    if not shards:
        raise ConfigurationError(
            f"{source}: [shard:s1] replicas = (nothing): expected one shard or more"
        )
    return (
        group("balancer", BALANCERS, "balancer"),
        *(group(name, name.removeprefix("shard:"), "shard") for name in shards),
        group("inventory", INVENTORY, "inventory"),
    )


_ENGINE: Final = re.compile(r"postgres(ql)?://([^%\s]|%[0-9A-Fa-f]{2})+")
"""Reject malformed URIs early, because libpq's error would quote the password."""


def _engine(cluster: Section) -> str | None:
    """Return the PostgreSQL connection URI, or None if it is not set."""
    target = cluster.text("engine", "-")
    if target == "-":
        return None
    if not _ENGINE.fullmatch(target) or SECRET_PLACEHOLDER in target:
        cluster.reject("engine", "expected postgresql://USER@HOST:PORT/DATABASE")
    return target


def _postgres_groups(sections: dict[str, Section]) -> tuple[Group, ...]:
    """Return the groups for PostgreSQL, where only the balancers have members."""
    shards = [name for name in sections if name.startswith("shard:")] or ["shard:s1"]
    shards.sort(key=lambda name: int(name.removeprefix("shard:s")))
    addresses = sections["balancer"].addresses("replicas")
    return (
        group_of_addresses(BALANCERS, "balancer", addresses),
        *(Group(name.removeprefix("shard:"), "shard", ()) for name in shards),
        Group(INVENTORY, "inventory", ()),
    )


def _timing(section: Section) -> Timing:
    default = Timing()
    most = TIMING_SECONDS_MAX
    timing = Timing(
        section.seconds("heartbeat", default.heartbeat, TICK_SECONDS, most),
        section.seconds("election_timeout", default.election_timeout, 0, most),
        section.seconds("request_timeout", default.request_timeout, 0, most),
        section.integer("log_kept", default.log_kept, 1, LOG_KEPT_MAX),
    )
    if timing.heartbeat >= timing.election_timeout / 2:
        section.reject(
            "election_timeout",
            "expected more than twice the heartbeat"
            f" ({timing.heartbeat:g} s; election_timeout is"
            f" {timing.election_timeout:g} s)",
        )
    if timing.request_timeout < timing.election_timeout:
        section.reject(
            "request_timeout",
            "expected no less than the election_timeout"
            f" ({timing.election_timeout:g} s; request_timeout is"
            f" {timing.request_timeout:g} s)",
        )
    return timing


def _backups(section: Section) -> Backups | None:
    hours, keep = (
        section.integer("hours", 24, 1, 8_760),
        section.integer("keep", 7, 1, 999),
    )
    if not section.has("folder"):
        return None
    return Backups(section.path("folder", "-"), hours, keep)


def _proxies(console: Section) -> tuple[str, ...]:
    named = tuple(console.text("proxies", "-").replace(",", " ").split())
    if named == ("-",):
        return ()
    for each in named:
        try:
            ip_network(each)
        except ValueError:
            console.reject(
                "proxies", "expected addresses or networks, such as 10.0.0.0/8"
            )
    return named


def _pictures(console: Section) -> Path | None:
    return console.path("pictures", "-") if console.has("pictures") else None


def _tls(cluster: Section) -> Tls | None:
    values = [cluster.text(key, "-") for key in _TLS_KEYS]
    mode = cluster.choice("tls", "off", ("off", "offered", "required"))
    if mode == "off":
        return None  # Release 0.1.0 accepts the TLS file keys but never encrypts.
    for key, value in zip(_TLS_KEYS, values, strict=True):
        if value == "-":
            cluster.reject(
                key, f"expected a PEM file; {', '.join(_TLS_KEYS)} go together"
            )
    paths = (cluster.path(key, "-") for key in _TLS_KEYS)
    return Tls(cast(Literal["offered", "required"], mode), *paths)


def check_address_conflicts(configuration: Configuration) -> None:
    """Check that no two listeners use the same ``host:port``.

    :raises ConfigurationError: naming both listeners.
    """
    taken: dict[tuple[str, int], str] = {}

    def claim(host: str, port: int, listener: str) -> None:
        holder = taken.setdefault(normalise_address(host, port), listener)
        if holder is not listener:
            raise ConfigurationError(
                f"{configuration.source}: {listener}: the same place as {holder};"
                " expected a host:port of its own for each"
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
    source = configuration.source
    members = [
        member for group in configuration.topology.groups for member in group.members
    ]
    for member in members:
        if not configuration.secret and not is_loopback(split(member.address)[0]):
            raise ConfigurationError(
                f"{source}: [cluster] secret = (nothing): other machines reach"
                f" {member.name} at {member.address}; expected a long random string,"
                " the same on every host"
            )
    binding = configuration.listen
    if binding and not configuration.secret and not is_loopback(binding.interface):
        raise ConfigurationError(
            f"{source}: [cluster] secret = (nothing): other machines reach replicas"
            f" on {binding.interface}; expected a long random string"
        )
    listen = configuration.admin_listen
    if listen and parse_endpoint(listen).exposed and not configuration.admin_password:
        raise ConfigurationError(
            f"{source}: [admin] password = (nothing): other machines reach the admin"
            f" port at {listen!r}; expected a password, or interface=127.0.0.1 there"
        )
    listen = configuration.console_listen
    if listen and parse_endpoint(listen).exposed_in_clear and not configuration.secret:
        raise ConfigurationError(
            f"{source}: [console] listen = {listen!r}: other machines reach it without"
            " TLS, and [cluster] secret = (nothing); expected a secret, an ssl:"
            " endpoint, or interface=127.0.0.1"
        )
