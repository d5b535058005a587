"""The mail that brings a customer an invoice or a credit note."""

from collections.abc import Iterator

from cartnet.base.currencies import Currency
from cartnet.base.i18n import _, format_money, use_language
from cartnet.shop.documents.pdf.content import explanation_of, payment_terms, title_of
from cartnet.shop.documents.pdf.renderer import PDF_TYPE, file_stem
from cartnet.shop.documents.results import Document
from cartnet.shop.notifications.errors import MailRejected
from cartnet.shop.notifications.mails.mail_layout import (
    Attachment,
    Block,
    MailMessage,
    isolate_bidi,
)
from cartnet.shop.notifications.mails.mail_parts import (
    customer_letterhead,
    greeting,
    shop_link,
)
from cartnet.shop.notifications.results import Recipient
from cartnet.shop.settings.cache import SettingsCache


def document_mail(
    shop: SettingsCache, to: Recipient, document: Document, pdf: bytes | None, at: int
) -> MailMessage:
    """Return a mail with a document's PDF file, if there is one, and a link to it.

    :raises MailRejected: Neither a PDF file nor a link is available.
    """
    page = f"/#/orders/{document.order}/documents/{document.id}"
    if to.access_key:
        page += f"?key={to.access_key}"
    with use_language(shop.current.language):
        title = title_of(document)
        if document.kind == "invoice":
            text = _("Here is the invoice for your order %(number)s.")
        else:
            text = _("Here is a credit note for your order %(number)s.")
        explanation = " ".join(_explain(document))
        terms = [_total(document), *payment_terms(document)] if document.pay_by else []
    links = list(shop_link(shop, title, page))
    if pdf is None and not links:
        why = (
            "the mail needs a PDF file or a link: install cartnet with the extra"
            " 'invoices', or set [shop] url"
        )
        raise MailRejected(why, permanent=True)
    blocks: list[Block] = [text % {"number": document.order_number or document.order}]
    if explanation:
        blocks.append(explanation)
    blocks += map(isolate_bidi, terms)
    files = [Attachment(f"{file_stem(document)}.pdf", PDF_TYPE, pdf)] if pdf else []
    letterhead = customer_letterhead(shop)
    hello = greeting(shop, document.buyer.name if document.buyer else None)
    return MailMessage(to.email, title, [*blocks, *links], at, letterhead, files, hello)


def _total(invoice: Document) -> str:
    total = format_money(invoice.total, Currency(invoice.currency, invoice.decimals))
    return _("The invoice total is %(total)s.") % {"total": total}


def _explain(document: Document) -> Iterator[str]:
    """Yield the sentences that say why an invoice is cancelled or replaced."""
    if explanation := explanation_of(document):
        yield explanation
    if document.cancellation == "replaced":
        yield _("You will get a new invoice for the same amount. This is not a refund.")
    elif document.cancellation == "unpaid":
        yield _("You do not need to pay that invoice.")
    elif document.replaces is not None:
        yield _("The amount is the same. If you have already paid, do not pay again.")
