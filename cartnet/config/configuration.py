"""Loads and validates ``cartnet.ini``.

The fields of the dataclasses below declare the settings and their defaults (see
:mod:`cartnet.config.settings`). Groups have no default: the file must list every
group's replicas. An invalid file is rejected with a one-line error.
"""

from __future__ import annotations

import os
import re
from dataclasses import dataclass, field, replace
from ipaddress import ip_network
from pathlib import Path
from typing import TYPE_CHECKING, Annotated, Any, Final, Literal, cast

from cartnet.base.limits import (
    PASSWORD_CHARACTERS_MAX,
    PASSWORD_CHARACTERS_MIN,
    TICK_SECONDS,
)
from cartnet.base.resources import resource
from cartnet.config.bind_addresses import Binding, parse_binding
from cartnet.config.ini_text import decode, with_line_feeds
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
    printable,
    read_ini,
)
from cartnet.config.settings import (
    ENDPOINT,
    FLAG,
    PATH,
    SECRET,
    TEXT,
    Setting,
    choice,
    format_words,
    integer,
    list_keys,
    mask_secret,
    mask_url_password,
    parse_fields,
    seconds,
)
from cartnet.config.shop import ShopConfig, parse_shop
from cartnet.config.stripe import StripeConfig, parse_stripe
from cartnet.replication.cluster.address import is_loopback, normalise_address, split
from cartnet.replication.cluster.endpoint_strings import parse_endpoint
from cartnet.replication.cluster.tls_settings import TlsSettings
from cartnet.replication.cluster.topology import (
    BALANCERS,
    INVENTORY,
    Group,
    Kind,
    Topology,
    group_of_addresses,
)

if TYPE_CHECKING:
    from collections.abc import Mapping

CONFIGURATION_BYTES_MAX: Final = 1024 * 1024
"""The largest configuration file."""

TIMING_SECONDS_MAX: Final = 3600.0
"""The longest duration in ``[timing]``."""

LOG_KEPT_MAX: Final = 100_000_000
"""The largest value of ``[timing] log_kept``."""


FILE_NAME: Final = "cartnet.ini"
_TLS_KEYS: Final = ("tls_certificate", "tls_key", "tls_authority")

Prefer = Literal["lexical", "none"]

_SHARD_SECTION: Final = re.compile(r"shard:s[1-9][0-9]{0,5}")
_WEBHOOK_SECTION: Final = re.compile(r"webhook:[A-Za-z0-9._-]{1,64}")
_GROUP_KEYS: Final = ("replicas",)


def _cluster_name(section: Section, key: str) -> str:
    expected = "expected 1 to 64 of the characters A-Z a-z 0-9 . _ -"
    return section.matching(key, r"[A-Za-z0-9._-]{1,64}", expected)


def _engine(section: Section, key: str) -> str | None:
    # Validate the URI here, because libpq's error would quote the password.
    uri = section.optional_text(key)
    pattern = r"postgres(ql)?://([^%\s]|%[0-9A-Fa-f]{2})+"
    if uri and (not re.fullmatch(pattern, uri) or SECRET_PLACEHOLDER in uri):
        section.reject(key, "expected postgresql://USER@HOST:PORT/DATABASE")
    return uri


def _tls(section: Section, key: str) -> TlsSettings | None:
    mode = section.choice(key, ("off", "offered", "required"))
    if mode == "off":
        return None  # Release 0.1.0 accepts the TLS file keys but never encrypts.
    for file_key in _TLS_KEYS:
        if section.optional_text(file_key) is None:
            needed = ", ".join(_TLS_KEYS)
            section.reject(file_key, f"expected a PEM file; TLS needs {needed}")
    paths = map(section.path, _TLS_KEYS)
    return TlsSettings(cast(Literal["offered", "required"], mode), *paths)


def _bearer_token(section: Section, key: str) -> str:
    section.secret(key)
    expected = "expected printable ASCII characters without spaces"
    return section.matching(key, r"[!-~]+", expected)


def _proxies(section: Section, key: str) -> tuple[str, ...]:
    networks = section.words(key)
    for network in networks:
        try:
            ip_network(network)
        except ValueError:
            section.reject(key, "expected addresses or networks, such as 10.0.0.0/8")
    return networks


def _operator_password(section: Section, key: str) -> str:
    password = section.secret(key)
    shortest, longest = PASSWORD_CHARACTERS_MIN, PASSWORD_CHARACTERS_MAX
    if not shortest <= len(password) <= longest:
        section.reject(key, f"expected {shortest} to {longest} characters")
    return password


_NAME: Final = Setting(_cluster_name, lambda topology: topology.cluster)
"""Parses only the cluster's name. :func:`parse` adds the groups to make a topology."""

_SECRET_BYTES: Final = Setting(
    lambda section, key: section.secret(key).encode(), mask_secret
)
_ENGINE: Final = Setting(_engine, mask_url_password)
_TLS: Final = Setting(_tls, lambda tls: tls.mode if tls else "off")
_TOKEN: Final = Setting(_bearer_token, mask_secret)
_PROXIES: Final = Setting(_proxies, format_words)
_PASSWORD: Final = Setting(_operator_password, mask_secret)


@dataclass(frozen=True)
class Timing:
    """The ``[timing]`` section. Durations are in seconds.

    :ivar heartbeat: the interval between a leader's heartbeats.
    :ivar election_timeout: the silence after which a follower may start an election.
    :ivar request_timeout: the longest that a call waits for its result.
    :ivar log_kept: the number of applied entries that compaction leaves in the log.
    """

    heartbeat: Annotated[float, seconds(TICK_SECONDS, TIMING_SECONDS_MAX)] = 0.1
    election_timeout: Annotated[float, seconds(0, TIMING_SECONDS_MAX)] = 0.6
    request_timeout: Annotated[float, seconds(0, TIMING_SECONDS_MAX)] = 3.0
    log_kept: Annotated[int, integer(1, LOG_KEPT_MAX)] = 10_000


@dataclass(frozen=True)
class Backups:
    """The ``[backup]`` section: the folder, interval and number of backups kept."""

    folder: Annotated[Path, PATH]
    hours: Annotated[int, integer(1, 8_760)] = 24
    keep: Annotated[int, integer(1, 999)] = 7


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
    :ivar pictures: the folder in which earlier releases kept item pictures.
    :ivar picture_cache_mib: the size of the console's picture cache on disk.
    :ivar tls: the TLS settings, or None if TLS is off. The three ``tls_`` fields keep
        the file names as written, even then.
    :ivar engine: a PostgreSQL connection URI, or None to store data in replicas.
    :ivar shop: the ``[shop]`` section.
    :ivar webhooks: the webhooks that receive order events.
    :ivar mail: the outgoing mail settings, or None.
    :ivar stripe: the Stripe account that takes card payments, or None.
    :ivar backups: the settings for scheduled backups, or None.
    :ivar listen: the replicas' bind addresses, or None to bind the advertised ones.
    :ivar source: the file's name, for messages.
    :ivar warnings: one line for each setting that is valid but probably a mistake.
    """

    topology: Annotated[Topology, _NAME.at("cluster", "name")]
    data: Annotated[Path, PATH.at("cluster")] = Path("db")
    logs: Annotated[Path, PATH.at("cluster")] = Path("logs")
    prefer: Annotated[Prefer, choice("lexical", "none").at("cluster")] = "lexical"
    secret: Annotated[bytes, _SECRET_BYTES.at("cluster")] = field(
        default=b"", repr=False
    )
    other_secret: Annotated[bytes | None, _SECRET_BYTES.at("cluster")] = field(
        default=None, repr=False
    )
    engine: Annotated[str | None, _ENGINE.at("cluster")] = field(
        default=None, repr=False
    )
    tls: Annotated[TlsSettings | None, _TLS.at("cluster")] = None
    tls_certificate: Annotated[str | None, TEXT.at("cluster")] = None
    tls_key: Annotated[str | None, TEXT.at("cluster")] = None
    tls_authority: Annotated[str | None, TEXT.at("cluster")] = None
    listen: Annotated[Binding | None, Setting(parse_binding).at("cluster")] = None

    console_listen: Annotated[str | None, ENDPOINT.at("console", "listen")] = None
    metrics_token: Annotated[str | None, _TOKEN.at("console")] = field(
        default=None, repr=False
    )
    proxies: Annotated[tuple[str, ...], _PROXIES.at("console")] = ()
    pictures: Annotated[Path | None, PATH.at("console")] = None
    picture_cache_mib: Annotated[int, integer(64, 1024**2).at("console")] = 1024

    admin_listen: Annotated[str | None, ENDPOINT.at("admin", "listen")] = None
    admin_password: Annotated[str | None, SECRET.at("admin", "password")] = field(
        default=None, repr=False
    )
    chaos: Annotated[bool, FLAG.at("admin")] = False

    operator_password: Annotated[str | None, _PASSWORD.at("operator", "password")] = (
        field(default=None, repr=False)
    )

    timing: Timing = Timing()
    shop: ShopConfig = field(default_factory=ShopConfig)
    webhooks: tuple[Webhook, ...] = ()
    mail: Mail | None = None
    stripe: StripeConfig | None = None
    backups: Backups | None = None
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
        """The names of the webhooks and mail subscribers that receive order events.

        The replicated log identifies each subscriber by this name.
        """
        return list_subscribers(self.webhooks, self.mail)

    @property
    def picture_folder(self) -> Path:
        """The picture folder of earlier releases, with the default applied."""
        return self.pictures or self.data / "pictures"

    @property
    def can_mail_links(self) -> bool:
        """Whether password reset links can be mailed, which needs the shop's URL."""
        return self.mail is not None and self.shop.url is not None

    @property
    def operator_password_file(self) -> Path:
        """The file that stores the generated password of the ``operator`` account.

        A password is generated only if none is configured.
        """
        return self.data / "operator-password"


KEYS: Final = {
    "cluster": list_keys(Configuration, "cluster"),
    "timing": list_keys(Timing, "timing"),
    "balancer": _GROUP_KEYS,
    "inventory": _GROUP_KEYS,
    "console": list_keys(Configuration, "console"),
    "admin": list_keys(Configuration, "admin"),
    "operator": list_keys(Configuration, "operator"),
    "shop": list_keys(ShopConfig, "shop"),
    "backup": list_keys(Backups, "backup"),
    "mail": list_keys(Mail, "mail"),
}
"""The valid keys of each section that is always present, if only with defaults."""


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
    return parse(text, str(path), os.environ)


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


def parse(
    text: str, source: str, variables: Mapping[str, str] | None = None
) -> Configuration:
    """Parse the text of an ini file. ``source`` names the file in errors.

    :param variables: the environment variables, which may supply Stripe's secrets.
    :raises ConfigurationError: with the file, section, key, value and expected form.
    """
    sections = _split_sections(text, source)
    fields: dict[str, Any] = {}
    for section in sections.values():
        fields |= parse_fields(Configuration, section)
    timing = _timing(sections["timing"])
    groups = _postgres_groups(sections) if fields.get("engine") else _groups(sections)
    fields["topology"] = Topology(fields.get("topology", "demo"), groups)
    backups = parse_fields(Backups, sections["backup"])
    configuration = Configuration(
        **fields,
        timing=timing,
        shop=parse_shop(sections["shop"]),
        webhooks=parse_webhooks(sections),
        mail=parse_mail(sections["mail"]),
        stripe=_stripe(sections, variables or {}),
        backups=Backups(**backups) if "folder" in backups else None,
        source=source,
    )
    check_address_conflicts(configuration)
    check_exposure(configuration)
    warnings = (line for section in sections.values() for line in section.warnings)
    return replace(configuration, warnings=tuple(warnings))


def _split_sections(text: str, source: str) -> dict[str, Section]:
    """Split an ini file into sections. Those in :data:`KEYS` are always present.

    :raises ConfigurationError: for invalid syntax or an unknown section or key.
    """
    sections = {name: Section(source, name, {}) for name in KEYS}
    for name, values in read_ini(with_line_feeds(text), source).items():
        if name in KEYS:
            keys = KEYS[name]
        elif name == "stripe":
            keys = list_keys(StripeConfig, name)
        elif _SHARD_SECTION.fullmatch(name):
            keys = _GROUP_KEYS
        elif _WEBHOOK_SECTION.fullmatch(name):
            keys = list_keys(Webhook, name)
        else:
            expected = ", ".join(f"[{each}]" for each in KEYS)
            raise ConfigurationError(
                f"{source}: [{printable(name)}]: unknown section; expected {expected},"
                " [stripe], [webhook:NAME], or [shard:s1], [shard:s2], ..."
            )
        sections[name] = Section(source, name, values)
        sections[name].reject_unknown_keys(keys)
        sections[name].warn_of_mistakes(keys)
    return sections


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


def _postgres_groups(sections: dict[str, Section]) -> tuple[Group, ...]:
    """Return the groups of a shop on PostgreSQL. Only the balancers have members."""
    shards = [name for name in sections if name.startswith("shard:")] or ["shard:s1"]
    shards.sort(key=lambda name: int(name.removeprefix("shard:s")))
    addresses = sections["balancer"].addresses("replicas")
    return (
        group_of_addresses(BALANCERS, "balancer", addresses),
        *(Group(name.removeprefix("shard:"), "shard", ()) for name in shards),
        Group(INVENTORY, "inventory", ()),
    )


def _stripe(
    sections: dict[str, Section], variables: Mapping[str, str]
) -> StripeConfig | None:
    if "stripe" not in sections:
        return None
    if not sections["shop"].has("url"):
        sections["shop"].reject(
            "url", "expected the shop's address, to which Stripe sends customers back"
        )
    return parse_stripe(sections["stripe"], variables)


def _timing(section: Section) -> Timing:
    timing = Timing(**parse_fields(Timing, section))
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


def check_address_conflicts(configuration: Configuration) -> None:
    """Check that no two listeners use the same ``host:port``.

    :raises ConfigurationError: naming both listeners.
    """
    taken: dict[tuple[str, int], str] = {}

    def claim(host: str, port: int, listener: str) -> None:
        holder = taken.setdefault(normalise_address(host, port), listener)
        if holder is not listener:
            raise ConfigurationError(
                f"{configuration.source}: {listener}: has the same address as {holder};"
                " each needs its own host:port"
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
