"""Sends a test mail, for the call ``send_test_mail`` and for ``cartnet doctor``."""

from email.utils import parseaddr
from typing import Any, Final

from twisted.internet.defer import Deferred
from twisted.internet.defer import TimeoutError as TimedOut

from cartnet.base.environment import Environment
from cartnet.config.notifications import Mail
from cartnet.shop.notifications.errors import MailRejected, Undelivered
from cartnet.shop.notifications.mails.mail_layout import (
    MailMessage,
    break_links,
    isolate_bidi,
)
from cartnet.shop.notifications.mails.mail_parts import owner_letterhead
from cartnet.shop.notifications.results import MailCheck
from cartnet.shop.notifications.sending.mail import Mailer
from cartnet.shop.notifications.sending.mail_advice import advise
from cartnet.shop.notifications.sending.reply_address import (
    find_reply_address,
    takes_replies,
)
from cartnet.shop.settings.cache import SettingsCache

TEST_MAIL_SECONDS_MAX: Final = 30
"""A test mail fails if the mail server has not accepted it within this time."""


class MailChecker:
    """Sends test mails in the same way as the shop's other mails, but never retries."""

    def __init__(
        self,
        settings: Mail,
        shop: SettingsCache,
        reactor: Any,
        environment: Environment,
    ) -> None:
        self.default_recipient = parseaddr(settings.owner or settings.sender)[1]
        self._settings = settings
        self._shop = shop
        self._environment = environment
        self._mailer = Mailer(settings, reactor, environment)

    def loses_replies(self) -> bool:
        """Return whether customers' replies would go to an address like noreply@."""
        sender, contact = self._settings.sender, self._shop.current.footer_contact
        return not (takes_replies(sender) or find_reply_address(contact))

    async def check(self, to: str, by: str) -> MailCheck:
        """Send the standard test mail to ``to``. It names ``by`` as the requester."""
        environment = self._environment
        if not environment.outside.is_open:
            advice = "A rehearsal sends no email. Send the test from the real shop."
            return MailCheck(to, "failed", "this shop is a rehearsal", advice)
        blocks = [
            f"This is a test, which {isolate_bidi(break_links(by))} asked for. Your"
            " shop can send email.",
            "If this email is in your spam folder, your customers' emails will be too."
            " Add the SPF and DKIM records that your mail provider gives you to the DNS"
            " of your domain, and send another test.",
        ]
        at, letterhead = int(environment.wall()), owner_letterhead(self._shop)
        sending = self._mailer.send(
            MailMessage(to, "Test email", blocks, at, letterhead),
            f"test.{environment.token_bytes(16).hex()}",
        )
        try:
            await Deferred.fromCoroutine(sending).addTimeout(
                TEST_MAIL_SECONDS_MAX, environment.clock
            )
        except TimedOut:
            why = f"no answer within {TEST_MAIL_SECONDS_MAX} s"
        except (MailRejected, Undelivered) as error:
            why = str(error)
        else:
            return MailCheck(to, "accepted")
        return MailCheck(to, "failed", why, advise(self._settings, why))
