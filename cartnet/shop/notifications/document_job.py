"""The background job that mails invoices and credit notes to customers."""

from collections.abc import Awaitable, Callable
from hashlib import sha256
from typing import Any, Final, override

import msgspec
from twisted.internet.defer import CancelledError

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import gather, pause
from cartnet.replication.objects.commands import Command
from cartnet.shop.api.sender import send
from cartnet.shop.documents.calls import READ_DOCUMENT
from cartnet.shop.documents.pdf.extra import can_make_pdfs
from cartnet.shop.documents.pdf.renderer import PdfFailed, PdfRenderer
from cartnet.shop.documents.results import Document
from cartnet.shop.jobs.base import QUEUE_POLL_SECONDS, QueueJob
from cartnet.shop.jobs.context import JobContext
from cartnet.shop.notifications import document_rules
from cartnet.shop.notifications.calls import READ_RECIPIENT
from cartnet.shop.notifications.commands import DeferDocumentMail, RemoveDocumentMail
from cartnet.shop.notifications.errors import MailRejected, Undelivered
from cartnet.shop.notifications.mails.document_mail import document_mail
from cartnet.shop.notifications.mails.mail_layout import MailMessage
from cartnet.shop.notifications.sending.mail_retries import after_failure
from cartnet.shop.notifications.tables import DocumentMailRow
from cartnet.shop.orders.shard_ids import ShardIds

DOCUMENT_MAILS_AT_ONCE_MAX: Final = 4
"""The most invoices and credit notes that are being mailed at once. At most this many
are sent twice when the inventory group's leader changes.
"""


_NUMBER_POLLS_MAX: Final = 5
"""The most times that a shard is asked for a document's number before mailing it.

The inventory queues the mail as it assigns the number, and the shard stores the number
a little later.
"""


class DocumentMailJob(QueueJob):
    """Mails queued invoices and credit notes while this process leads the inventory.

    :param send_mail: Makes one attempt to send a message with an id; None if the shop
        sends no mail.
    :param make_renderer: Creates the child process that makes PDF files. It is called
        each time that this process becomes the leader.
    """

    action = "mail the invoices"

    def __init__(
        self,
        context: JobContext,
        send_mail: Callable[[MailMessage, str], Awaitable[None]] | None,
        make_renderer: Callable[[], PdfRenderer],
    ) -> None:
        super().__init__(context)
        self._ids = ShardIds(context.shards, context.shard_map)
        self._send_mail = send_mail
        self._make_renderer = make_renderer

    @override
    async def run(self) -> None:
        await self._settings.when_loaded()
        renderer = self._make_renderer()
        try:
            while True:
                due = await self._due()
                by_order: dict[str, list[DocumentMailRow]] = {}
                for mail in due:
                    by_order.setdefault(mail.order_id, []).append(mail)
                await gather(
                    self._attempt_in_turn(mails, renderer)
                    for mails in by_order.values()
                )
                await pause(self._clock, 0 if due else QUEUE_POLL_SECONDS)
        finally:
            renderer.stop()

    async def _due(self) -> list[DocumentMailRow]:
        if self._send_mail is None and not self._settings.current.mail_invoices:
            return []
        now, limit = self._store.now(), DOCUMENT_MAILS_AT_ONCE_MAX
        try:
            return await self.in_time(
                self._store.read(lambda tables: document_rules.due(tables, now, limit))
            )
        except ApiError:
            return []

    async def _attempt_in_turn(
        self, mails: list[DocumentMailRow], renderer: PdfRenderer
    ) -> None:
        """Send one order's document mails one after another.

        A credit note is thus sent before the invoice that replaces the cancelled one.
        """
        for mail in mails:
            await self._attempt(mail, renderer)

    async def _attempt(self, mail: DocumentMailRow, renderer: PdfRenderer) -> None:
        """Send a mail and record the outcome.

        A mail that has already failed permanently is deleted instead.
        """
        outcome: Command = RemoveDocumentMail(mail.order_id, mail.document)
        error = None if mail.failed else await self._try_to_send(mail, renderer)
        if error is not None:
            failed, due_at = after_failure(error, mail.queued_at, self._store.now())
            why = str(error)
            if failed or why != mail.why:
                self._logger.warn(
                    "the mail with a document of order {order} {outcome}: {why}",
                    order=mail.order_number or mail.order_id,
                    outcome="has failed" if failed else "is deferred",
                    why=why,
                )
            outcome = DeferDocumentMail(
                mail.order_id, mail.document, why, due_at, failed
            )
        await self.record(outcome)

    async def _try_to_send(
        self, mail: DocumentMailRow, renderer: PdfRenderer
    ) -> MailRejected | Undelivered | None:
        try:
            await self._send(mail, renderer)
        except (MailRejected, Undelivered) as error:
            return error
        except PdfFailed as error:
            return MailRejected(f"the PDF file cannot be made: {error}", permanent=True)
        except ApiError as error:
            if error.code == "not_found":
                return MailRejected("the document has been lost", permanent=True)
            return Undelivered(f"the document is not available ({error.code})")
        except CancelledError:
            raise
        except Exception as error:
            self._logger.failure("cannot compose the mail with a document")
            why = f"the mail cannot be made ({type(error).__name__})"
            return MailRejected(why, permanent=True)
        return None

    async def _send(self, mail: DocumentMailRow, renderer: PdfRenderer) -> None:
        document = await self._numbered(mail)
        # Ask for the order's current e-mail address. The one in the document may have
        # been corrected or erased since.
        to = await send(self._call_shard, READ_RECIPIENT(order=mail.order_id))
        if not to.email or to.unmailed == mail.document:
            return
        if self._send_mail is None:
            raise MailRejected("the shop has no mail server", permanent=True)
        pdf = await renderer.render(document) if can_make_pdfs() else None
        message = document_mail(self._settings, to, document, pdf, mail.queued_at)
        # The message id includes the document's number, because after a restore the
        # same document may be sent again with a new number.
        digest = sha256(f"{document.order} {document.number}".encode()).hexdigest()
        await self._send_mail(message, f"document.{digest[:24]}")

    async def _numbered(self, mail: DocumentMailRow) -> Document:
        read = READ_DOCUMENT(document=mail.document, order=mail.order_id)
        for _ in range(_NUMBER_POLLS_MAX):
            found = await send(self._call_shard, read)
            if found.date is not None:
                return found
            await pause(self._clock, QUEUE_POLL_SECONDS)
        raise Undelivered("the document has no number yet")

    async def _call_shard(self, call: str, args: dict[str, Any]) -> msgspec.Raw:
        """Make a call to the shard of the order in its argument ``order``."""
        deadline = self._clock.seconds() + self._request_timeout
        shard = await self._ids.of_order(args["order"], deadline)
        return await shard.call(call, args, resend=True, deadline=deadline)
