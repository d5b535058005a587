"""Says in time that a certificate ends: all that were made together end together."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from twisted.application.internet import TimerService

from cartnet.limits import CERTIFICATE_DAYS_MIN
from cartnet.transport.tls import Credentials

if TYPE_CHECKING:
    from collections.abc import Sequence

    from twisted.logger import Logger

    from cartnet.seams import Seams
    from cartnet.topology.configuration import Tls

DAY_SECONDS: Final = 86_400


def daily_look(
    tls: Tls, names: Sequence[str], seams: Seams, logger: Logger
) -> TimerService:
    """Make the service that warns each day of certificates that end soon."""

    def look() -> None:
        for name in names:
            try:
                ends_at = Credentials(tls, name).ends_at
            except (OSError, TypeError, ValueError) as error:
                logger.warn(
                    "the certificate of {name} is of no use: {why}",
                    name=name,
                    why=error,
                )
                continue
            days = (ends_at.timestamp() - seams.wall()) / DAY_SECONDS
            if days < CERTIFICATE_DAYS_MIN:
                logger.warn(
                    "the certificate of {name} ends on {day}: then no other process"
                    " takes it, so renew it before",
                    name=name,
                    day=ends_at.date(),
                )

    service = TimerService(DAY_SECONDS, look)
    service.clock = seams.clock
    return service
