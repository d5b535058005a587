"""The recipient of the notices and daily mails for the shop's owner."""

from collections.abc import Awaitable, Callable
from dataclasses import replace
from typing import NamedTuple

from cartnet.shop.jobs.context import JobContext
from cartnet.shop.notifications.mails.mail_layout import MailMessage
from cartnet.shop.notifications.sending.mail import Mailer


class Owner(NamedTuple):
    """The owner's address, and a function that tries once to send a mail with an id."""

    address: str
    send: Callable[[MailMessage, str], Awaitable[None]]


def find_owner(context: JobContext) -> Owner | None:
    """Return the owner from the configuration, or None if nobody gets her mails.

    The recipient is not a setting, so that staff cannot change it.
    """
    mail = context.configuration.mail
    if mail is None or not (to := mail.owner or context.configuration.alerts.mail):
        return None
    mailer = Mailer(replace(mail, owner=to), context.reactor, context.environment)
    return Owner(to, mailer.send)
