"""Mails password reset links, retrying for up to half an hour.

The links are not stored on disk. A user who gets no mail requests a new link.
"""

from typing import Final

from twisted.internet.defer import Deferred
from twisted.logger import Logger

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.i18n import _, use_language
from cartnet.base.limits import DELIVERY_RETRY_SECONDS_MAX, DELIVERY_RETRY_SECONDS_MIN
from cartnet.base.timeouts import IterativeSemaphore, pause
from cartnet.shop.addresses.mail_addresses import mailbox_key
from cartnet.shop.api.throttle import RateLimit
from cartnet.shop.notifications.errors import MailRejected, Undelivered
from cartnet.shop.notifications.mails.mail_layout import (
    Block,
    Link,
    MailMessage,
    isolate_bidi,
)
from cartnet.shop.notifications.mails.mail_parts import customer_letterhead
from cartnet.shop.notifications.sending.mail import Mailer
from cartnet.shop.settings.cache import SettingsCache

RESET_MAIL_SECONDS_MAX: Final = 1800.0
"""Delivery of a password reset mail is retried for this long."""

RESET_MAILS_WAITING_MAX: Final = 1_000
"""The most password reset mails queued for delivery. Further ones are dropped."""

RESET_MAILS_PER_MAILBOX_MAX: Final = 10
"""The most password reset mails that a process sends to one mailbox in an hour, however
many accounts have its address. Accounts with a paid or shipped order are exempt.
"""

MAILBOXES_COUNTED_MAX: Final = 10_000

CONNECTIONS_MAX: Final = 32


def password_reset_mail(
    shop: SettingsCache, to: str, username: str, link: str, at: int
) -> MailMessage:
    with use_language(shop.current.language):
        request = _(
            "We received a request to reset the password for %(username)s. Use this "
            "link to choose a new one. It works once, and expires in an hour."
        )
        blocks: list[Block] = [
            request % {"username": isolate_bidi(username)},
            Link(_("Choose a new password"), link),
            _(
                "If you did not request this, you can ignore this message. Your "
                "password will not change."
            ),
        ]
        return MailMessage(
            to, _("Reset your password"), blocks, at, customer_letterhead(shop)
        )


class ResetMailer:
    """Sends reset mails in the background, so that the request need not wait."""

    def __init__(
        self,
        settings: SettingsCache,
        mailer: Mailer,
        environment: Environment,
        logger: Logger,
    ) -> None:
        self._settings = settings
        self._environment = environment
        self._logger = logger
        self._mailer = mailer
        self._connections = IterativeSemaphore(CONNECTIONS_MAX)
        self._waiting_count = 0
        self._mailbox_limit = RateLimit(
            environment.real_clock,
            count_max=RESET_MAILS_PER_MAILBOX_MAX,
            seconds=3600,
            keys_max=MAILBOXES_COUNTED_MAX,
        )

    def __call__(
        self, address: str, username: str, link: str, *, has_bought: bool = False
    ) -> None:
        """Queue a reset mail, or drop it if too many are waiting or were sent."""
        if not self._environment.outside.is_open:
            return
        try:
            # Anyone can use up a mailbox's limit by registering with its address.
            # Accounts that have bought something are therefore exempt.
            if not has_bought:
                self._mailbox_limit.admit(mailbox_key(address))
        except ApiError:
            self._logger.warn(
                "dropped a password reset mail: its address got too many in an hour"
            )
            return
        if self._waiting_count >= RESET_MAILS_WAITING_MAX:
            self._logger.warn(
                "dropped a password reset mail: too many are waiting to be sent"
            )
            return
        self._waiting_count += 1
        sending = Deferred.fromCoroutine(self._send(address, username, link))
        sending.addErrback(
            lambda failure: self._logger.failure(
                "unexpected error while sending a password reset mail", failure
            )
        )
        sending.addBoth(self._on_done)

    def _on_done(self, _result: object) -> None:
        self._waiting_count -= 1

    async def _send(self, address: str, username: str, link: str) -> None:
        await self._settings.get()  # A new process may not know the language yet.
        at = int(self._environment.wall())
        message = password_reset_mail(self._settings, address, username, link, at)
        message_id = f"password.{self._environment.token_bytes(16).hex()}"
        clock, delay = self._environment.clock, DELIVERY_RETRY_SECONDS_MIN
        deadline = clock.seconds() + RESET_MAIL_SECONDS_MAX
        why = "too many other mails were being sent"
        while True:
            try:
                async with self._connections:
                    if clock.seconds() > deadline:
                        break
                    await self._mailer.send(message, message_id)
                return
            except (MailRejected, Undelivered) as error:
                why = str(error)
                if isinstance(error, MailRejected) and error.permanent:
                    break
            await pause(clock, delay)
            delay = min(2 * delay, DELIVERY_RETRY_SECONDS_MAX)
        self._logger.warn("could not send a password reset mail: {why}", why=why)
