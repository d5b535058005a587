"""The mail that tells the owner which problems have begun and which have ended."""

from collections.abc import Sequence
from hashlib import sha256

from cartnet.shop.notifications.mails.mail_layout import (
    Block,
    MailMessage,
    isolate_bidi,
)
from cartnet.shop.notifications.mails.mail_parts import (
    format_time,
    owner_letterhead,
    shop_link,
)
from cartnet.shop.notifications.sending.mail import Mailer
from cartnet.shop.notifications.tables import AlertRow
from cartnet.shop.settings.cache import SettingsCache
from cartnet.supervisor.problems import KINDS, Kind


class AlertMailer:
    """Sends alerts to one address."""

    def __init__(self, mailer: Mailer, to: str, settings: SettingsCache) -> None:
        self._mailer = mailer
        self._to = to
        self._settings = settings

    async def send(self, alerts: Sequence[AlertRow], now: int) -> None:
        """Make one attempt to send one mail. Raises what :meth:`Mailer.send` does."""
        # Derive the mail's id from the alerts, so that it stays the same if a new
        # leader sends the mail again.
        changes = [(a.kind, a.subject, a.began_at, a.ended_at) for a in alerts]
        digest = sha256(repr(changes).encode()).hexdigest()[:24]
        message = alert_mail(self._settings, self._to, alerts, now)
        await self._mailer.send(message, f"alert.{digest}")


def alert_mail(
    shop: SettingsCache, to: str, alerts: Sequence[AlertRow], now: int
) -> MailMessage:
    """Return the mail about alerts that have begun or ended."""
    begun = _by_kind([each for each in alerts if each.ended_at is None])
    ended = _by_kind([each for each in alerts if each.ended_at is not None])
    blocks: list[Block] = []
    for kind, same in begun.items():
        blocks += [_describe(shop, each) for each in same]
        blocks += filter(None, [kind.advice])
    if begun:
        blocks.append("You will get one more mail when a problem has ended.")
    if ended:
        blocks.append("These problems have ended:")
        blocks += [_describe(shop, each) for same in ended.values() for each in same]
    blocks += shop_link(shop, "See the current problems", "/operator#cluster")
    first, *others = begun or ended
    title = f"{'Problem' if begun else 'Resolved'}: {first.title}"
    if others:
        title += ", and more"
    return MailMessage(to, title, blocks, now, owner_letterhead(shop))


def _by_kind(alerts: Sequence[AlertRow]) -> dict[Kind, list[AlertRow]]:
    """Group alerts by kind, most urgent first.

    Unknown kinds, which a newer release may have stored, come last.
    """
    names = dict.fromkeys([*KINDS, *(each.kind for each in alerts)])
    return {
        KINDS.get(name, Kind(name, "")): same
        for name in names
        if (same := [each for each in alerts if each.kind == name])
    }


def _describe(shop: SettingsCache, alert: AlertRow) -> str:
    began = format_time(shop, alert.began_at)
    if alert.ended_at is None:
        period = f"Since {began}"
    else:
        period = f"From {began} to {format_time(shop, alert.ended_at)}"
    return f"{period}:\n{isolate_bidi(alert.text)}"
