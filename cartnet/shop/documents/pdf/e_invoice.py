"""Writes a document as an e-invoice: EN 16931 in the syntax Cross Industry Invoice.

This is the profile ``EN 16931`` of Factur-X and ZUGFeRD. The schema fixes the order of
all elements. Comments name the standard's business rules (BR).

An invoice for an advance payment says so in a note, and keeps the type 380 (commercial
invoice).
"""

from collections.abc import Iterator
from typing import Final, NamedTuple
from xml.etree.ElementTree import Element, indent, tostring

from cartnet.base.currencies import format_amount
from cartnet.shop.addresses.model import PostalAddress
from cartnet.shop.documents.pdf import content
from cartnet.shop.documents.pdf.net_amounts import Charge, NetAmounts, net_amounts
from cartnet.shop.documents.pdf.xml_nodes import (
    compact_vat_id,
    country_node,
    date_node,
    node,
    party_node,
    seller_node,
)
from cartnet.shop.documents.results import Document, DocumentLine, Issuer
from cartnet.shop.pricing.vat_area import VAT_COUNTRIES, contains_sale

_STANDARD: Final = "urn:un:unece:uncefact:data:standard"
_NAMESPACES: Final = {
    "xmlns:rsm": f"{_STANDARD}:CrossIndustryInvoice:100",
    "xmlns:ram": f"{_STANDARD}:ReusableAggregateBusinessInformationEntity:100",
    "xmlns:qdt": f"{_STANDARD}:QualifiedDataType:100",
    "xmlns:udt": f"{_STANDARD}:UnqualifiedDataType:100",
}

_TYPE_CODES: Final = {"invoice": "380", "credit_note": "381"}
_PIECES: Final = "H87"
_CREDIT_TRANSFER: Final = "30"


def e_invoice(document: Document) -> bytes | None:
    """Return a numbered document's XML, or None if it lacks what the standard needs."""
    seller, buyer = document.seller, document.buyer
    assert seller is not None, "the document is numbered"
    amounts = net_amounts(document)
    is_complete = (
        document.currency is not None
        and document.decimals <= 2
        and seller.country is not None
        and (
            compact_vat_id(seller.vat_id)
            or (seller.tax_number and seller.country in VAT_COUNTRIES)
        )
        and all(
            each.rate is not None or (document.untaxed_note and not each.tax)
            for each in amounts.taxes
        )
    )
    # An accountant's software must not book a test.
    if not is_complete or document.test or not buyer or not buyer.postal_address:
        return None
    root = _Writer(document, seller, buyer.postal_address, amounts).root()
    indent(root)
    xml: bytes = tostring(root, "UTF-8", xml_declaration=True)
    return xml


class _Category(NamedTuple):
    """A VAT category (UNTDID 5305), with its rate and the reason for an exemption."""

    code: str
    rate: str = "0"
    reason: str | None = None


class _Writer:
    """Builds an e-invoice's XML. The document must have all data EN 16931 requires."""

    def __init__(
        self,
        document: Document,
        seller: Issuer,
        buyer: PostalAddress,
        amounts: NetAmounts,
    ) -> None:
        self._document = document
        self._seller = seller
        self._buyer = buyer
        self._amounts = amounts

    def root(self) -> Element:
        document = self._document
        profile = node(
            "GuidelineSpecifiedDocumentContextParameter",
            node("ID", "urn:cen.eu:en16931:2017"),
        )
        root = node(
            "rsm:CrossIndustryInvoice",
            node("rsm:ExchangedDocumentContext", profile),
            node(
                "rsm:ExchangedDocument",
                node("ID", document.number),
                node("TypeCode", _TYPE_CODES[document.kind]),
                date_node("IssueDateTime", document.date),
                node("IncludedNote", node("Content", content.exchange_note(document))),
                node("IncludedNote", node("Content", content.advance_note(document))),
                node("IncludedNote", node("Content", document.note)),
            ),
            node(
                "rsm:SupplyChainTradeTransaction",
                *[self._line(*each) for each in enumerate(self._amounts.lines, 1)],
                *self._agreement_and_delivery(),
                self._settlement(),
            ),
            **_NAMESPACES,
        )
        assert root is not None
        return root

    def _money(self, name: str, amount: int, **attributes: str) -> Element | None:
        return node(name, format_amount(amount, self._document.decimals), **attributes)

    def _day(self, seconds: int | None) -> str | None:
        return None if seconds is None else content.day_of(self._document, seconds)

    def _category(self, rate: str | None) -> _Category:
        document, seller = self._document, self._seller
        if rate is not None and rate != "0":
            return _Category("S", rate)
        if not document.untaxed_note:
            return _Category("Z")
        is_taxed = any(each.rate is not None for each in document.taxes)
        stays_in_eu = document.country is None or contains_sale(
            document.country, document.tax_place, is_taxed=is_taxed
        )
        leaves_eu = seller.country in VAT_COUNTRIES and not stays_in_eu
        is_export = leaves_eu and compact_vat_id(seller.vat_id) is not None  # BR-G-02
        return _Category("G" if is_export else "E", reason=document.untaxed_note)

    def _tax(self, name: str, rate: str | None) -> Element | None:
        category = self._category(rate)
        return node(
            name,
            node("TypeCode", "VAT"),
            node("CategoryCode", category.code),
            node("RateApplicablePercent", category.rate),
        )

    def _charge(self, charge: Charge, *, has_tax: bool = True) -> Element | None:
        if not charge.amount:
            return None
        is_charge = node("udt:Indicator", "true" if charge.amount > 0 else "false")
        return node(
            "SpecifiedTradeAllowanceCharge",
            node("ChargeIndicator", is_charge),
            self._money("ActualAmount", abs(charge.amount)),
            node("Reason", charge.reason),
            self._tax("CategoryTradeTax", charge.rate) if has_tax else None,
        )

    def _line(self, position: int, line: DocumentLine) -> Element | None:
        # If the price cannot be divided evenly among the units, state it for the whole
        # quantity instead of for one unit.
        price = line.total + line.discount
        units = line.quantity if price % line.quantity else 1
        label = content.discount_label(self._document)
        return node(
            "IncludedSupplyChainTradeLineItem",
            node("AssociatedDocumentLineDocument", node("LineID", str(position))),
            node(
                "SpecifiedTradeProduct",
                node("SellerAssignedID", line.item),
                node("Name", line.name),
            ),
            node(
                "SpecifiedLineTradeAgreement",
                node(
                    "NetPriceProductTradePrice",
                    self._money("ChargeAmount", price * units // line.quantity),
                    node("BasisQuantity", str(units), unitCode=_PIECES),
                ),
            ),
            node(
                "SpecifiedLineTradeDelivery",
                node("BilledQuantity", str(line.quantity), unitCode=_PIECES),
            ),
            node(
                "SpecifiedLineTradeSettlement",
                self._tax("ApplicableTradeTax", line.tax_rate),
                self._charge(Charge(label, None, -line.discount), has_tax=False),
                node(
                    "SpecifiedTradeSettlementLineMonetarySummation",
                    self._money("LineTotalAmount", line.total),
                ),
            ),
        )

    def _agreement_and_delivery(self) -> Iterator[Element | None]:
        document, buyer = self._document, self._document.buyer
        assert buyer is not None, "the document is complete"
        order = node("IssuerAssignedID", str(document.order_number or document.order))
        yield node(
            "ApplicableHeaderTradeAgreement",
            seller_node(self._seller),
            party_node("BuyerTradeParty", self._buyer, buyer.vat_id),
            node("SellerOrderReferencedDocument", order),
        )
        supply = date_node("OccurrenceDateTime", self._day(document.supplied_at))
        # The standard requires some content in this element. Without a separate
        # delivery address, give only the country. It is correct whether the goods were
        # shipped to the buyer or collected, which the document does not record.
        yield node(
            "ApplicableHeaderTradeDelivery",
            party_node("ShipToTradeParty", buyer.delivery_address)
            if buyer.delivery_address
            else country_node(
                "ShipToTradeParty", document.country or self._buyer.country
            ),
            node("ActualDeliverySupplyChainEvent", supply),
        )

    def _settlement(self) -> Element | None:
        document = self._document
        corrected = document.invoice or document.replaces
        is_due = document.kind == "invoice" and document.paid_at is None
        terms = "\n".join(content.payment_terms(document))
        return node(
            "ApplicableHeaderTradeSettlement",
            node("PaymentReference", content.payment_reference(document)),
            node("InvoiceCurrencyCode", document.currency),
            self._payment_means() if is_due else None,
            *self._breakdown(),
            *map(self._charge, self._amounts.charges),
            node(
                "SpecifiedTradePaymentTerms",
                node("Description", terms or content.title_of(document)),  # BR-CO-25
                date_node(
                    "DueDateDateTime", self._day(document.pay_by) if is_due else None
                ),
            ),
            self._totals(),
            None
            if corrected is None
            else node(
                "InvoiceReferencedDocument",
                node("IssuerAssignedID", corrected.number),
                date_node("FormattedIssueDateTime", corrected.date, "qdt"),
            ),
        )

    def _payment_means(self) -> Element | None:
        if self._seller.iban is None:
            return None
        account = node("IBANID", self._seller.iban)
        return node(
            "SpecifiedTradeSettlementPaymentMeans",
            node("TypeCode", _CREDIT_TRANSFER),
            node("PayeePartyCreditorFinancialAccount", account),
        )

    def _breakdown(self) -> Iterator[Element | None]:
        """Yield the net amount and the tax of each VAT category.

        Untaxed amounts and those taxed at 0 % may fall into the same category.
        """
        totals: dict[_Category, tuple[int, int]] = {}
        for each in self._amounts.taxes:
            net, tax = totals.get(category := self._category(each.rate), (0, 0))
            totals[category] = net + each.net, tax + each.tax
        for category, (net, tax) in totals.items():
            yield node(
                "ApplicableTradeTax",
                self._money("CalculatedAmount", tax),
                node("TypeCode", "VAT"),
                node("ExemptionReason", category.reason),
                self._money("BasisAmount", net),
                node("CategoryCode", category.code),
                node("RateApplicablePercent", category.rate),
            )

    def _totals(self) -> Element | None:
        document, (lines, charges, taxes) = self._document, self._amounts
        amounts = [charge.amount for charge in charges]
        tax = sum(each.tax for each in taxes)
        paid = 0 if document.paid_at is None else document.total
        return node(
            "SpecifiedTradeSettlementHeaderMonetarySummation",
            self._money("LineTotalAmount", sum(line.total for line in lines)),
            self._money("ChargeTotalAmount", sum(max(each, 0) for each in amounts)),
            self._money("AllowanceTotalAmount", sum(max(-each, 0) for each in amounts)),
            self._money("TaxBasisTotalAmount", sum(each.net for each in taxes)),
            self._money("TaxTotalAmount", tax, currencyID=document.currency or ""),
            self._money("GrandTotalAmount", document.total),
            self._money("TotalPrepaidAmount", paid),
            self._money("DuePayableAmount", document.total - paid),
        )
