"""Loads and validates ``cartnet.ini``.

The fields of the dataclasses below declare the settings and their defaults (see
:mod:`cartnet.config.settings`). A file lists either every group's replicas, or none
(see :mod:`cartnet.config.demo_defaults`). An invalid file is rejected with a one-line
error.
"""

import hmac
import os
import re
from collections.abc import Container, Iterable, Mapping
from dataclasses import dataclass, field, replace
from ipaddress import ip_network
from pathlib import Path
from typing import Annotated, Any, Final, Literal, cast

from cartnet.base.limits import (
    PASSWORD_CHARACTERS_MAX,
    PASSWORD_CHARACTERS_MIN,
    TICK_SECONDS,
)
from cartnet.base.resources import resource
from cartnet.config.backups import (
    BACKUP_KEYS,
    Backups,
    Offsite,
    parse_backups,
    parse_offsite,
)
from cartnet.config.bind_addresses import Binding, parse_binding
from cartnet.config.demo_defaults import (
    DEMO_NAME,
    FILE_NAME,
    add_demo_defaults,
    needs_demo_defaults,
)
from cartnet.config.groups import (
    GROUP_KEYS,
    is_group_section,
    parse_groups,
    parse_postgres_groups,
)
from cartnet.config.ini_text import decode, with_line_feeds
from cartnet.config.listeners import check_address_conflicts, check_exposure
from cartnet.config.notifications import (
    Alerts,
    Mail,
    Webhook,
    list_subscribers,
    parse_alerts,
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
    format_lines,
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
from cartnet.replication.cluster.tls_settings import TlsSettings
from cartnet.replication.cluster.topology import Topology

CONFIGURATION_BYTES_MAX: Final = 1024 * 1024
"""The largest configuration file."""

JOINING: Final = "joining"
"""Stands in for the id of a rehearsal while an empty host asks for that id."""

TIMING_SECONDS_MAX: Final = 3600.0
"""The longest duration in ``[timing]``."""

LOG_KEPT_MAX: Final = 100_000_000
"""The largest value of ``[timing] log_kept``."""

_TLS_KEYS: Final = ("tls_certificate", "tls_key", "tls_authority")

Prefer = Literal["lexical", "none"]

_ORIGIN: Final = re.compile(r"https?://([a-z0-9._-]+|\[[0-9a-f:]+\])(:[0-9]{1,5})?")
_WEBHOOK_SECTION: Final = re.compile(r"webhook:[A-Za-z0-9._-]{1,64}")


def _cluster_name(section: Section, key: str) -> str:
    problem = "This is not a valid name. Use 1 to 64 letters, digits, dots, _ or -."
    return section.matching(key, r"[A-Za-z0-9._-]{1,64}", problem)


def _engine(section: Section, key: str) -> str | None:
    # Validate the URI here, because libpq's error would quote the password.
    uri = section.optional_text(key)
    pattern = r"postgres(ql)?://([^%\s]|%[0-9A-Fa-f]{2})+"
    if uri and (not re.fullmatch(pattern, uri) or SECRET_PLACEHOLDER in uri):
        section.reject(
            key,
            "This is not a PostgreSQL address. Write it as"
            " postgresql://USER@HOST:PORT/DATABASE.",
        )
    return uri


def _tls(section: Section, key: str) -> TlsSettings | None:
    mode = section.choice(key, ("off", "offered", "required"))
    if mode == "off":
        # The settings for TLS files alone do not turn TLS on.
        return None
    for file_key in _TLS_KEYS:
        if section.optional_text(file_key) is None:
            raise ConfigurationError(
                f"{section.source}: TLS is on, but [cluster] {file_key} is not set. Set"
                " it to a PEM file, which cartnet certs can create."
            )
    paths = map(section.path, _TLS_KEYS)
    return TlsSettings(cast(Literal["offered", "required"], mode), *paths)


def _bearer_token(section: Section, key: str) -> str:
    section.secret(key)
    problem = "This is not a valid token. Use only ASCII characters, and no spaces."
    return section.matching(key, r"[!-~]+", problem)


def _proxies(section: Section, key: str) -> tuple[str, ...]:
    networks = section.words(key)
    for network in networks:
        try:
            ip_network(network)
        except ValueError:
            section.reject(
                key,
                f"{network} is not an IP address or a network. Write each proxy as"
                " 10.0.0.1 or 10.0.0.0/8.",
            )
    return networks


def _origins(section: Section, key: str) -> tuple[str, ...]:
    """Parse a list of sites into the form that browsers send as ``Origin``."""
    origins = []
    for word in section.words(key):
        if not _ORIGIN.fullmatch(origin := word.lower().removesuffix("/")):
            section.reject(
                key,
                "Each entry must be the address of one site. Write it as"
                " https://www.example.com, without a path or a wildcard.",
            )
        default_port = ":443" if origin.startswith("https:") else ":80"
        origins.append(origin.removesuffix(default_port))
    return tuple(origins)


def _fonts(section: Section, key: str) -> tuple[Path, ...]:
    files = tuple(Path(line) for line in section.lines(key).split("\n") if line)
    for file in files:
        if not os.path.isfile(file):
            section.warn(key, f"There is no file {file}. List one font on each line.")
    return files


def _operator_password(section: Section, key: str) -> str:
    password = section.secret(key)
    shortest, longest = PASSWORD_CHARACTERS_MIN, PASSWORD_CHARACTERS_MAX
    if not shortest <= len(password) <= longest:
        fault = "short" if len(password) < shortest else "long"
        section.reject(
            key, f"The password is too {fault}. Use {shortest} to {longest} characters."
        )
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
_ORIGINS: Final = Setting(_origins, format_words)
_FONTS: Final = Setting(_fonts, lambda files: format_lines("\n".join(map(str, files))))
_PASSWORD: Final = Setting(_operator_password, mask_secret)


@dataclass(frozen=True)
class Timing:
    """The ``[timing]`` section. Durations are in seconds.

    :ivar heartbeat: the seconds between a leader's heartbeats.
    :ivar election_timeout: the seconds that a follower waits without a message from its
        leader before it starts an election. It must be more than twice ``heartbeat``.
    :ivar request_timeout: the seconds for which a call is retried. It must be at least
        ``election_timeout``.
    :ivar log_kept: the number of applied entries that a replica keeps in its log for
        lagging followers. A follower that needs older entries gets a snapshot. The log
        may hold up to 2,000 entries more.
    """

    heartbeat: Annotated[float, seconds(TICK_SECONDS, TIMING_SECONDS_MAX)] = 0.1
    election_timeout: Annotated[float, seconds(0, TIMING_SECONDS_MAX)] = 0.6
    request_timeout: Annotated[float, seconds(0, TIMING_SECONDS_MAX)] = 3.0
    log_kept: Annotated[int, integer(1, LOG_KEPT_MAX)] = 10_000


@dataclass(frozen=True)
class Configuration:
    """The parsed configuration file, with defaults filled in.

    :ivar data: the folder of the replicas' databases. If it is missing, it is created
        with mode 0700.
    :ivar expect_data: whether to stay closed, instead of opening a new shop, when the
        data folders or the PostgreSQL database are empty. Set it once the shop is open.
        ``cartnet init --start`` sets it, unless the file was written before 0.8.0.
    :ivar logs: the folder of the log files, which is created like ``data``.
    :ivar prefer: the replica that should lead each group. With ``lexical``, it is the
        one whose ``host:port`` sorts first as text (``h:10000`` before ``h:9000``).
        With ``none``, any replica may lead.
    :ivar secret: the shared secret with which the cluster's processes authenticate each
        other. It is required if any address is not on loopback. Generate one with
        ``openssl rand -hex 32``.
    :ivar other_secret: a second secret that is also accepted, so that ``secret`` can be
        changed without downtime.
    :ivar admin_listen: the port for admin commands, as a Twisted server endpoint such
        as ``tcp:8023:interface=127.0.0.1``, or ``none``. The demo uses port 8023.
    :ivar chaos: whether the admin commands ``pause`` and ``isolate``, which inject
        faults, are allowed. The demo allows them.
    :ivar console_listen: the web server's port for HTTP and WebSockets, as a Twisted
        server endpoint such as the demo's ``tcp:8080:interface=127.0.0.1``, or
        ``none``. An address that is not on loopback needs ``[cluster] secret``, or a
        TLS endpoint such as ``ssl:8443:privateKey=key.pem:certKey=cert.pem``.
    :ivar metrics_token: a token that lets other machines read ``/metrics``, by sending
        ``Authorization: Bearer TOKEN``. It must be ASCII, without spaces.
    :ivar proxies: the addresses and networks of trusted reverse proxies, such as
        ``10.0.0.0/8``. Only they may set ``X-Forwarded-For`` and ``X-Forwarded-Proto``.
    :ivar origins: the other sites whose pages may call the API with bearer tokens
        (CORS), such as ``https://www.example.com``.
    :ivar private_webhooks: whether the webhooks and callbacks that are registered
        through the API may have private addresses.
    :ivar theme: the folder of the storefront's theme.
    :ivar pictures: the folder in which release 0.5.0 kept product pictures, by default
        ``pictures`` in the data folder. Pictures found there are replicated
        automatically. A new shop does not need this key.
    :ivar picture_cache_mib: the size in MiB of the web server's cache of pictures and
        thumbnails, which is ``picture-cache`` in the data folder.
    :ivar tls: whether the cluster's processes use TLS with each other: ``off``,
        ``offered`` or ``required``. While it is off, the three ``tls_`` files are
        ignored.
    :ivar engine: a URL such as ``postgresql://USER@HOST/DATABASE``. If it is set, the
        shop stores its data in PostgreSQL instead of in replicas.
    :ivar lossless_failover: whether the series of invoice numbers continues after
        PostgreSQL crashes or fails over. Otherwise a new series starts. Set it only
        with synchronous standbys, which keep every commit.
    :ivar shop: the ``[shop]`` section.
    :ivar webhooks: the webhooks that receive order events.
    :ivar mail: the outgoing mail settings, or None.
    :ivar alerts: the ``[alerts]`` section.
    :ivar stripe: the Stripe account that takes card payments, or None.
    :ivar fonts: further TrueType or OpenType files for PDF invoices, one on each line.
    :ivar backups: the settings for scheduled backups, or None.
    :ivar offsite: the settings for off-site backups, or None.
    :ivar listen: the IP address that replicas listen on, if it differs from their
        addresses in ``replicas``, as behind NAT. If a port differs too, add the pair
        ``ADVERTISED:LOCAL`` after a space.
    :ivar rehearsal: the id of the rehearsal in the shop's data. It is no setting; see
        :mod:`cartnet.ops.rehearsal`.
    :ivar source: the file's name, for messages.
    :ivar warnings: one line for each setting that is valid but probably a mistake.
    :ivar topology: the cluster's name, which all of its groups share. Processes of
        other clusters are rejected.
    :ivar tls_certificate: the PEM file of the certificate. In all three ``tls_`` paths,
        ``{replica}`` is replaced by each replica's name, or by ``console``.
    :ivar tls_key: the PEM file of the certificate's private key.
    :ivar tls_authority: the PEM file of the certificate authority.
    :ivar admin_password: the password for the admin port. It is required if ``listen``
        is not on loopback. Without it, every user of the machine has full control of
        the cluster.
    :ivar operator_password: the password of the ``operator`` account, of 8 to 128
        characters. Without this key, a password is generated and written to
        ``operator-password`` in the data folder. A later change takes effect only with
        ``cartnet ctl reset-operator-password``.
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
    lossless_failover: Annotated[bool, FLAG.at("cluster")] = False
    expect_data: Annotated[bool, FLAG.at("cluster")] = False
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
    origins: Annotated[tuple[str, ...], _ORIGINS.at("console")] = ()
    private_webhooks: Annotated[bool, FLAG.at("console")] = False
    theme: Annotated[Path | None, PATH.at("console")] = None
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

    fonts: Annotated[tuple[Path, ...], _FONTS.at("invoices")] = ()

    timing: Timing = Timing()
    shop: ShopConfig = field(default_factory=ShopConfig)
    webhooks: tuple[Webhook, ...] = ()
    mail: Mail | None = None
    alerts: Alerts = field(default_factory=Alerts)
    stripe: StripeConfig | None = None
    backups: Backups | None = None
    offsite: Offsite | None = None
    rehearsal: str | None = None
    source: str = FILE_NAME
    warnings: tuple[str, ...] = field(default=(), compare=False)

    @property
    def secrets(self) -> tuple[bytes, ...]:
        """The accepted secrets. This process authenticates with the first.

        A rehearsal derives secrets of its own. Its processes and the real shop's
        therefore refuse each other, even if they have the same configuration.
        """
        given = [each for each in (self.secret, self.other_secret) if each is not None]
        if self.rehearsal is None:
            return tuple(given)
        label = f"rehearsal {self.rehearsal}".encode()
        return tuple(hmac.digest(each, label, "sha256") for each in given)

    @property
    def joining_secrets(self) -> tuple[bytes, ...]:
        """The further secrets that a rehearsal accepts from hosts that lack its id."""
        return replace(self, rehearsal=JOINING).secrets if self.rehearsal else ()

    @property
    def subscriber_names(self) -> tuple[str, ...]:
        """The names of the webhooks and mail subscribers that receive order events.

        The replicated log identifies each subscriber by this name.
        """
        return list_subscribers(self.webhooks, self.mail)

    @property
    def picture_folder(self) -> Path:
        """The configured or default folder in which earlier releases kept pictures."""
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
    "balancer": GROUP_KEYS,
    "inventory": GROUP_KEYS,
    "console": list_keys(Configuration, "console"),
    "admin": list_keys(Configuration, "admin"),
    "operator": list_keys(Configuration, "operator"),
    "shop": list_keys(ShopConfig, "shop"),
    "invoices": list_keys(Configuration, "invoices"),
    "backup": BACKUP_KEYS,
    "mail": list_keys(Mail, "mail"),
    "alerts": list_keys(Alerts, "alerts"),
}
"""The valid keys of each standard section. If a file omits such a section, its defaults
apply.
"""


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
            f"{path}: The file cannot be read ({error.strerror or error}). Check its"
            " path and its permissions."
        ) from None
    if len(content) > CONFIGURATION_BYTES_MAX:
        raise ConfigurationError(
            f"{path}: The file is too large: a configuration has at most"
            f" {CONFIGURATION_BYTES_MAX} bytes. Check that this is the right file."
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

    :param variables: the environment variables, which may supply secrets.
    :raises ConfigurationError: if the text is not a valid configuration.
    """
    values = read_ini(with_line_feeds(text), source)
    sections = _make_sections(values, source)
    if needs_demo_defaults(values):
        add_demo_defaults(sections)
    fields: dict[str, Any] = {}
    for section in sections.values():
        fields |= parse_fields(Configuration, section)
    timing = _timing(sections["timing"])
    groups = (parse_postgres_groups if fields.get("engine") else parse_groups)(sections)
    fields["topology"] = Topology(fields.get("topology", DEMO_NAME), groups)
    configuration = Configuration(
        **fields,
        timing=timing,
        shop=parse_shop(sections["shop"]),
        webhooks=parse_webhooks(sections),
        mail=(mail := parse_mail(sections["mail"])),
        alerts=parse_alerts(sections["alerts"], mail),
        stripe=_stripe(sections, variables or {}),
        backups=parse_backups(sections["backup"]),
        offsite=parse_offsite(sections["backup"], variables or {}),
        source=source,
    )
    check_address_conflicts(configuration)
    check_exposure(configuration)
    warnings = (line for section in sections.values() for line in section.warnings)
    return replace(configuration, warnings=tuple(warnings))


def _make_sections(
    given: Mapping[str, Mapping[str, str]], source: str
) -> dict[str, Section]:
    """Return a file's sections by name. Those in :data:`KEYS` are always present.

    :raises ConfigurationError: for an unknown section or key.
    """
    sections = {name: Section(source, name, {}) for name in KEYS}
    for name, values in given.items():
        if name in KEYS:
            keys = KEYS[name]
        elif name == "stripe":
            keys = list_keys(StripeConfig, name)
        elif is_group_section(name):
            keys = GROUP_KEYS
        elif _WEBHOOK_SECTION.fullmatch(name):
            keys = list_keys(Webhook, name)
        else:
            known = ", ".join(f"[{each}]" for each in KEYS)
            raise ConfigurationError(
                f"{source}: [{printable(name)}] is not a known section. Use {known},"
                " [stripe], [webhook:NAME], or a shard such as [shard:s1]."
            )
        sections[name] = Section(source, name, values)
        _reject_misplaced_keys(sections[name], values.keys() - {*keys}, given)
        sections[name].reject_unknown_keys(keys)
        sections[name].warn_of_mistakes(keys)
    return sections


def _reject_misplaced_keys(
    section: Section, unknown: Iterable[str], present: Container[str]
) -> None:
    """Reject a key that belongs to a section which the file lacks.

    Usually the section's header is still commented out.
    """
    optional = {"stripe": list_keys(StripeConfig, "stripe")}
    optional |= {name: KEYS[name] for name in ("mail", "alerts")}
    for key in sorted(unknown):
        for name, keys in optional.items():
            if key in keys and name not in present:
                section.reject(
                    key,
                    f"This is an unknown key here. It belongs in another section."
                    f" Is the line [{name}] missing?",
                )


def _stripe(
    sections: dict[str, Section], variables: Mapping[str, str]
) -> StripeConfig | None:
    if "stripe" not in sections:
        return None
    if not sections["shop"].has("url"):
        raise ConfigurationError(
            f"{sections['shop'].source}: Stripe needs the shop's address, to send"
            " customers back. Set [shop] url, such as https://shop.example."
        )
    return parse_stripe(sections["stripe"], variables)


def _timing(section: Section) -> Timing:
    timing = Timing(**parse_fields(Timing, section))
    election = f"election_timeout ({timing.election_timeout:g} s)"
    if timing.heartbeat >= timing.election_timeout / 2:
        raise ConfigurationError(
            f"{section.source}: [timing] {election} is too short. Set it to more than"
            f" twice the heartbeat ({timing.heartbeat:g} s)."
        )
    if timing.request_timeout < timing.election_timeout:
        raise ConfigurationError(
            f"{section.source}: [timing] request_timeout ({timing.request_timeout:g} s)"
            f" is too short. Set it to at least the {election}."
        )
    return timing
