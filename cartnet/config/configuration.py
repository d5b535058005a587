"""``cartnet.ini``: what one process is told about its cluster.

Defaults are those of the dataclasses below. The groups have none: a file names every
group's replicas. What does not fit is refused, in one line.
"""

from __future__ import annotations

import re
from dataclasses import dataclass, field, replace
from ipaddress import ip_network
from pathlib import Path
from typing import Final, Literal, cast

from cartnet.base.limits import (
    CONFIGURATION_BYTES_MAX,
    LOG_KEPT_MAX,
    PASSWORD_CHARACTERS_MAX,
    PASSWORD_CHARACTERS_MIN,
    TICK_SECONDS,
    TIMING_SECONDS_MAX,
)
from cartnet.base.resources import resource
from cartnet.config.bind_addresses import Binding, binding_of
from cartnet.config.ini_text import decode
from cartnet.config.notifications import Mail, Webhook, mail_of, names, webhooks_of
from cartnet.config.sections import SET, ConfigurationError, Section, sections_of
from cartnet.config.shop import Shop, shop_of
from cartnet.replication.cluster.address import is_loopback, place, split
from cartnet.replication.cluster.endpoint_strings import listening
from cartnet.replication.cluster.topology import (
    BALANCERS,
    INVENTORY,
    Group,
    Kind,
    Topology,
    group_of_addresses,
)

FILE_NAME: Final = "cartnet.ini"
_TLS_KEYS: Final = ("tls_certificate", "tls_key", "tls_authority")

Prefer = Literal["lexical", "none"]


@dataclass(frozen=True)
class Timing:
    """Durations, in seconds.

    :ivar heartbeat: between a leader's heartbeats.
    :ivar election_timeout: silence after which a follower may campaign.
    :ivar request_timeout: how long a call may wait for its outcome.
    :ivar log_kept: entries kept behind a snapshot.
    """

    heartbeat: float = 0.1
    election_timeout: float = 0.6
    request_timeout: float = 3.0
    log_kept: int = 10_000


@dataclass(frozen=True)
class Tls:
    """PEM files for TLS between the cluster's processes.

    Paths may contain ``{replica}``, which stands for the name of each.

    :ivar mode: ``offered`` to those who take it, or ``required`` of other machines.
    """

    mode: Literal["offered", "required"]
    certificate: Path
    key: Path
    authority: Path


@dataclass(frozen=True)
class Backups:
    """How often a backup is made into a folder, and how many stay there."""

    folder: Path
    hours: int
    keep: int


@dataclass(frozen=True)
class Configuration:
    """All that a file says, its defaults filled in.

    :ivar data: the folder of the replicas' files.
    :ivar logs: the folder of the log files.
    :ivar prefer: whether the lexically smallest address should lead.
    :ivar secret: what replicas and balancers prove that they know; empty where unset.
    :ivar other_secret: what they may prove as well, while one takes another's place.
    :ivar admin_listen: a server endpoint string, or None for no admin port.
    :ivar chaos: whether faults beyond kill, start and restart may be injected.
    :ivar console_listen: as ``admin_listen``, for HTTP and WebSocket.
    :ivar metrics_token: what opens ``/metrics`` to other machines, as a bearer token.
    :ivar proxies: addresses and networks that may say for whom they ask the console.
    :ivar pictures: the folder of items' pictures, which several consoles may share.
    :ivar tls_files: what is said of its files, whether TLS is spoken or not.
    :ivar engine: where PostgreSQL has the groups' objects, as libpq takes it; None
        where replicas have them.
    :ivar shop: what it is called, and on which terms it sells.
    :ivar webhooks: the programs that are told what becomes of orders.
    :ivar mail: how people are.
    :ivar backups: where they are made, or None.
    :ivar listen: where replicas listen, or None for their own addresses.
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
    shop: Shop = field(default_factory=Shop)
    webhooks: tuple[Webhook, ...] = ()
    mail: Mail | None = None
    backups: Backups | None = None
    listen: Binding | None = None
    source: str = FILE_NAME
    warnings: tuple[str, ...] = field(default=(), compare=False)

    @property
    def secrets(self) -> tuple[bytes, ...]:
        """What is accepted; the first is what this process proves to know."""
        if self.other_secret is None:
            return (self.secret,)
        return self.secret, self.other_secret

    @property
    def receivers(self) -> tuple[str, ...]:
        """Who is told what becomes of orders, as the log calls them."""
        return names(self.webhooks, self.mail)

    @property
    def picture_folder(self) -> Path:
        """Where items' pictures are."""
        return self.pictures or self.data / "pictures"

    @property
    def mails_links(self) -> bool:
        """Whether whoever forgets a password gets mail: a link needs an address."""
        return self.mail is not None and self.shop.url is not None

    @property
    def operator_password_file(self) -> Path:
        """Where the operator's first password is put, if none is configured."""
        return self.data / "operator-password"


def load(path: Path | None = None) -> Configuration:
    """Read a file; by default ``./cartnet.ini``, else the packaged demo's.

    :raises ConfigurationError: if it cannot be read or used.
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


def read_again(configuration: Configuration) -> Configuration:
    """Take from a configuration's file what may change while a process runs.

    :raises ConfigurationError: if the file, whatever is wrong in it, cannot be used.
    """
    found = load(Path(configuration.source))
    renewed = replace(
        configuration,
        admin_password=found.admin_password,
        chaos=found.chaos,
        metrics_token=found.metrics_token,
    )
    # The command may have put the admin port elsewhere.
    check_exposure(renewed)
    return renewed


def parse(text: str, source: str) -> Configuration:
    """Make a configuration of an ini file's text; ``source`` names it in errors.

    :raises ConfigurationError: one line: the file, section, key, value and what was
        expected.
    """
    sections = sections_of(text, source)
    cluster = sections["cluster"]
    admin = sections["admin"]
    secret, other = cluster.secret("secret"), cluster.secret("other_secret")
    timing = _timing(sections["timing"])
    engine = _engine(cluster)
    configuration = Configuration(
        topology=Topology(
            cluster.name_text("name", "demo"),
            _groups(sections) if engine is None else _fronts(sections),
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
        shop=shop_of(sections["shop"]),
        webhooks=webhooks_of(sections),
        mail=mail_of(sections["mail"]),
        backups=_backups(sections["backup"]),
        listen=binding_of(cluster),
        source=source,
    )
    check_places(configuration)
    check_exposure(configuration)
    warnings = (line for section in sections.values() for line in section.warnings)
    return replace(configuration, warnings=tuple(warnings))


def _groups(sections: dict[str, Section]) -> tuple[Group, ...]:
    """The balancers, the shards by number, the inventory."""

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
"""What libpq would refuse it would quote, with the password."""


def _engine(cluster: Section) -> str | None:
    """Where a database is that has the groups' objects, if one has."""
    target = cluster.text("engine", "-")
    if target == "-":
        return None
    if not _ENGINE.fullmatch(target) or SET in target:
        cluster.refuse("engine", "expected postgresql://USER@HOST:PORT/DATABASE")
    return target


def _fronts(sections: dict[str, Section]) -> tuple[Group, ...]:
    """The groups where a database has their objects: balancers alone listen."""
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
        section.whole("log_kept", default.log_kept, 1, LOG_KEPT_MAX),
    )
    if timing.heartbeat >= timing.election_timeout / 2:
        section.refuse(
            "election_timeout",
            "expected more than twice the heartbeat"
            f" ({timing.heartbeat:g} s; election_timeout is"
            f" {timing.election_timeout:g} s)",
        )
    if timing.request_timeout < timing.election_timeout:
        section.refuse(
            "request_timeout",
            "expected no less than the election_timeout"
            f" ({timing.election_timeout:g} s; request_timeout is"
            f" {timing.request_timeout:g} s)",
        )
    return timing


def _backups(section: Section) -> Backups | None:
    hours, keep = section.whole("hours", 24, 1, 8_760), section.whole("keep", 7, 1, 999)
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
            console.refuse(
                "proxies", "expected addresses or networks, such as 10.0.0.0/8"
            )
    return named


def _pictures(console: Section) -> Path | None:
    return console.path("pictures", "-") if console.has("pictures") else None


def _tls(cluster: Section) -> Tls | None:
    values = [cluster.text(key, "-") for key in _TLS_KEYS]
    mode = cluster.choice("tls", "off", ("off", "offered", "required"))
    if mode == "off":
        return None  # Release 0.1.0 reads the others, and encrypts nothing.
    for key, value in zip(_TLS_KEYS, values, strict=True):
        if value == "-":
            cluster.refuse(
                key, f"expected a PEM file; {', '.join(_TLS_KEYS)} go together"
            )
    paths = (cluster.path(key, "-") for key in _TLS_KEYS)
    return Tls(cast(Literal["offered", "required"], mode), *paths)


def check_places(configuration: Configuration) -> None:
    """Refuse two users of one ``host:port``.

    :raises ConfigurationError: naming both.
    """
    taken: dict[tuple[str, int], str] = {}

    def take(host: str, port: int, user: str) -> None:
        holder = taken.setdefault(place(host, port), user)
        if holder is not user:
            raise ConfigurationError(
                f"{configuration.source}: {user}: the same place as {holder};"
                " expected a host:port of its own for each"
            )

    for group in configuration.topology.groups:
        for member in group.members:
            user = f"[{group.section}] replicas = {member.address!r} ({member.name})"
            take(*split(member.address), user)
    for section, text in (
        ("console", configuration.console_listen),
        ("admin", configuration.admin_listen),
    ):
        where = listening(text) if text is not None else None
        if where is not None and where.host is not None and where.port:
            take(where.host, where.port, f"[{section}] listen = {text!r}")


def check_exposure(configuration: Configuration) -> None:
    """Refuse to be reachable from other machines without a secret or a password.

    :raises ConfigurationError: saying which address, and what is missing.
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
    if listen and listening(listen).exposed and not configuration.admin_password:
        raise ConfigurationError(
            f"{source}: [admin] password = (nothing): other machines reach the admin"
            f" port at {listen!r}; expected a password, or interface=127.0.0.1 there"
        )
    listen = configuration.console_listen
    if listen and listening(listen).exposed_in_clear and not configuration.secret:
        raise ConfigurationError(
            f"{source}: [console] listen = {listen!r}: other machines reach it without"
            " TLS, and [cluster] secret = (nothing); expected a secret, an ssl:"
            " endpoint, or interface=127.0.0.1"
        )
