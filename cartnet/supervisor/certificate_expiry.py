"""Finds when a process's certificates expire, and warns daily as expiry nears."""

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path
from typing import Final, Literal

from twisted.application.internet import TimerService
from twisted.logger import Logger

from cartnet.base.environment import Environment
from cartnet.base.manual import cite_manual
from cartnet.config.configuration import Configuration
from cartnet.config.placement import ProcessPlan
from cartnet.replication.cluster.endpoint_strings import parse_endpoint, tls_files
from cartnet.replication.rpc.tls.pem import for_replica, read_certificates
lazy from cartnet.replication.rpc.tls.cluster import Credentials

CERTIFICATE_DAYS_MIN: Final = 30
"""A daily warning is logged when a certificate expires in fewer days than this."""


DAY_SECONDS: Final = 86_400

Kind = Literal["replica", "authority", "console", "admin"]

WARNING_DAYS: Final[dict[Kind, int]] = {
    "replica": CERTIFICATE_DAYS_MIN,
    # Warn early, because replacing the certificate authority takes three steps, each of
    # which must be done on every host.
    "authority": 90,
    # ACME clients renew 30 days ahead, so an earlier warning would be a false alarm.
    "console": 14,
    "admin": 14,
}
"""The days of warning before a certificate expires, for each kind of certificate."""


@dataclass(frozen=True)
class Expiry:
    """The expiry of a certificate, or of the first certificate to expire in a chain.

    :ivar name: identifies the certificate among those of the same ``kind``. It is a
        replica's name, an authority's subject and serial number, or the name of a
        port's certificate file.
    """

    kind: Kind
    name: str
    expires_at: datetime

    def is_near(self, now: float) -> bool:
        """Whether it is time to warn, at the Unix time ``now``."""
        return self.expires_at.timestamp() - now < WARNING_DAYS[self.kind] * DAY_SECONDS


def certificate_expiries(plan: ProcessPlan) -> list[Expiry]:
    """Return the expiry of each certificate that a process uses, from its files.

    A file that cannot be read is left out; the log says what is wrong with it.
    """
    found: list[Expiry] = []
    for kind, name, files in _chains(plan):
        with suppress(OSError, ValueError):
            chain = [each for file in files for each in read_certificates(file)]
            earliest = min(each.not_valid_after_utc for each in chain)
            found.append(Expiry(kind, name, earliest))
    if (tls := plan.configuration.tls) is not None:
        for file in dict.fromkeys(for_replica(tls, n).authority for n in _names(plan)):
            with suppress(OSError, ValueError):
                found += _authorities(file)
    return list(dict.fromkeys(found))


def _names(plan: ProcessPlan) -> tuple[str, ...]:
    """Return the names on the certificates that this process presents to replicas."""
    return (*plan.replicas, *plan.added_replicas) or ("console",)


def _chains(plan: ProcessPlan) -> Iterator[tuple[Kind, str, list[Path]]]:
    if (tls := plan.configuration.tls) is not None:
        for name in _names(plan):
            yield "replica", name, [for_replica(tls, name).certificate]
    ports: dict[Kind, str | None] = {"console": plan.console, "admin": plan.admin}
    for kind, endpoint in ports.items():
        if endpoint is not None and parse_endpoint(endpoint).kind == "ssl":
            files = tls_files(endpoint)
            yield kind, files.certificate.name, [files.certificate, files.chain]


def _authorities(file: Path) -> Iterator[Expiry]:
    for each in read_certificates(file):
        # An authority and its replacement often have the same subject.
        name = f"{each.subject.rfc4514_string()} (serial {each.serial_number:X})"
        yield Expiry("authority", name, each.not_valid_after_utc)


def expiry_warnings(
    plan: ProcessPlan, environment: Environment, logger: Logger
) -> TimerService:
    """Make a service that warns daily of certificates that are unusable or expiring."""

    def check() -> None:
        _warn_of_unusable_files(plan, logger)
        now = environment.wall()
        for expiry in certificate_expiries(plan):
            if expiry.is_near(now):
                logger.warn("{warning}", warning=_warning(expiry, now))

    service = TimerService(DAY_SECONDS, check)
    service.clock = environment.clock
    return service


def describe_expired(configuration: Configuration, now: float) -> list[str]:
    """Return a warning for each expired certificate of the cluster on this host."""
    plan = ProcessPlan(configuration, tuple(configuration.topology.names))
    return [
        _warning(each, now)
        for each in certificate_expiries(plan)
        if each.expires_at.timestamp() <= now
    ]


def _warning(expiry: Expiry, now: float) -> str:
    verb = "expires" if now < expiry.expires_at.timestamp() else "expired"
    when = f"{verb} on {expiry.expires_at.date()}"
    match expiry.kind:
        case "authority":
            return (
                f"the authority {expiry.name} {when}, and with it every certificate"
                " that it issued: replace it, following"
                f" {cite_manual('operator/certificates', 'Replacing the authority')}"
            )
        case "replica":
            return f"the certificate of {expiry.name} {when}: renew it"
        case port:
            return f"the certificate of the {port} port {when}: renew {expiry.name}"


def _warn_of_unusable_files(plan: ProcessPlan, logger: Logger) -> None:
    """Warn about certificate files that cannot be loaded, such as a bad renewal.

    A running replica ignores such files, but its next start would fail.
    """
    if (tls := plan.configuration.tls) is None:
        return
    for name in _names(plan):
        try:
            Credentials(tls, name)
        except (OSError, TypeError, ValueError) as error:
            logger.warn(
                "the certificate of {name} is unusable: {why}", name=name, why=error
            )
