"""Creates the background jobs that send webhooks and mail."""

from collections.abc import Awaitable, Callable
from functools import partial

from cartnet.shop.api.leader_tasks import LeaderTask
from cartnet.shop.documents.pdf.renderer import PdfRenderer
from cartnet.shop.jobs.context import JobContext
from cartnet.shop.machines.daily_notices import LOW_STOCK
from cartnet.shop.notifications.daily_job import DailyMailJob
from cartnet.shop.notifications.document_job import DocumentMailJob
from cartnet.shop.notifications.mails.low_stock_mail import low_stock_mail
from cartnet.shop.notifications.mails.mail_layout import MailMessage
from cartnet.shop.notifications.mails.mail_logo import LogoCache
from cartnet.shop.notifications.notice_job import NoticeJob
from cartnet.shop.notifications.owner import find_owner
from cartnet.shop.notifications.sending.mail import Mailer
lazy from cartnet.shop.notifications.subscribers import NotificationJob

type SendMail = Callable[[MailMessage, str], Awaitable[None]]


def make_notification_job(context: JobContext) -> LeaderTask | None:
    """Return the job that delivers order events, or None if nobody subscribes."""
    if not context.configuration.webhooks and context.configuration.mail is None:
        return None
    return NotificationJob(context, _logos(context))


def make_document_job(context: JobContext) -> DocumentMailJob:
    """Return the job that mails invoices and credit notes."""
    files = context.configuration.fonts, context.configuration.shop.translations
    find_logo = partial(_logos(context).for_document, context.settings)
    pdfs = partial(PdfRenderer, context.environment, context.logger, *files, find_logo)
    return DocumentMailJob(context, make_mail_sender(context), pdfs)


def make_notice_job(context: JobContext) -> NoticeJob:
    """Return the job that mails notices to the owner."""
    return NoticeJob(context, find_owner(context))


def make_low_stock_job(context: JobContext) -> DailyMailJob:
    """Return the job that tells the owner which items are running out."""
    return DailyMailJob(context, LOW_STOCK, low_stock_mail, find_owner(context))


def make_mail_sender(context: JobContext) -> SendMail | None:
    """Return a function that sends a mail, or None if the shop sends no mail.

    In a rehearsal, the function discards the mail.
    """
    if (mail := context.configuration.mail) is None:
        return None
    mailer = Mailer(mail, context.reactor, context.environment, _logos(context))

    async def send(message: MailMessage, message_id: str) -> None:
        if context.environment.outside.is_open:
            await mailer.send(message, message_id)

    return send


def _logos(context: JobContext) -> LogoCache:
    return LogoCache(context.pictures, context.environment, context.logger)
