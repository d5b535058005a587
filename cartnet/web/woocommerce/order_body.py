"""Orders and refunds in WooCommerce's format."""

from collections.abc import Mapping
from typing import Any, Final

from babel.numbers import get_currency_symbol

from cartnet.base.contact import Contact
from cartnet.base.currencies import format_amount
from cartnet.shop.addresses.model import PostalAddress
from cartnet.shop.documents.pdf.content import payment_method_name
from cartnet.shop.orders.results import Order
from cartnet.shop.orders.statuses import status_of
from cartnet.shop.product_ids.calls import ProductIds
from cartnet.shop.refunds.results import Refund
from cartnet.web.files.order_rows import payment_moved_to
from cartnet.web.woocommerce.amounts import Amounts, line_ids, part_id
from cartnet.web.woocommerce.order_meta import meta_data, text_entries
from cartnet.web.woocommerce.wire import WOOCOMMERCE_VERSION, Site, dates, links

_CONSTANT_FIELDS: Final = {
    "parent_id": 0,
    "version": WOOCOMMERCE_VERSION,
    "customer_id": 0,
    "customer_ip_address": "",
    "customer_user_agent": "",
    "cart_hash": "",
    "payment_url": "",
    "is_editable": False,
    "needs_processing": True,
}

_PAID_BY: Final = {"cash": "Cash", "card": "Card", "transfer": "Bank transfer"}


def gateway_id(method: str) -> str:
    """Return WooCommerce's id for one of our payment methods."""
    return {"bank_transfer": "bacs", "on_delivery": "cod"}.get(method, method)


def order_body(
    order: Order, ids: Mapping[str, ProductIds], site: Site
) -> dict[str, Any]:
    """Describe an order that has a number. ``ids`` has its items' ids by SKU."""
    number, method, status = order.number or 0, order.payment_method, status_of(order)
    code, decimals = order.currency_or(site.currency)
    amounts, contact = Amounts(order, site), order.contact or Contact()
    billing = _address(order, order.billing_address or order.address)
    modified_at = max([order.placed_at or 0, *(c.at for c in order.changes or ())])
    completed_at = order.first_shipped_at() if order.has_left else None
    gateway, title = (
        gateway_id(method.id) if method else "",
        payment_method_name(method),
    )
    if paid_by := order.staff_entry and order.staff_entry.paid_by:
        gateway = "bacs" if paid_by == "transfer" else paid_by
        title = _PAID_BY.get(paid_by, "Other")
    reference = order.payment.reference if order.payment else ""
    lines, texts = amounts.lines(number, ids), text_entries(order)
    for line in lines["line_items"]:
        line["meta_data"] = texts[line["sku"]]
    return {
        "id": number,
        "created_via": "admin" if order.staff_entry else "checkout",
        "number": str(number),
        "order_key": f"wc_order_{order.id}",
        "status": status,
        "currency": code or "",
        "currency_symbol": get_currency_symbol(code, "en") if code else "",
        "prices_include_tax": order.prices_include_tax,
        **dates("date_created", order.placed_at, site),
        **dates("date_modified", modified_at, site),
        **dates("date_paid", order.paid_at(), site),
        **dates("date_completed", completed_at, site),
        **amounts.totals(),
        "billing": billing | {"email": contact.email or ""},
        "shipping": _address(order, order.address),
        "payment_method": gateway,
        "payment_method_title": title or "",
        # If staff gave no reference, the method's name was stored in its place.
        "transaction_id": "" if reference == paid_by else reference,
        "needs_payment": status == "pending",
        "customer_note": contact.note or "",
        "meta_data": meta_data(order),
        **lines,
        "refunds": [
            {
                "id": part_id(number, position),
                "reason": _reason(order, refund),
                "total": format_amount(-refund.amount, decimals),
            }
            for position, refund in enumerate(order.refunds)
        ][::-1],
        **_CONSTANT_FIELDS,
        **links(site, "orders", number),
    }


def refund_body(
    order: Order, position: int, ids: Mapping[str, ProductIds], site: Site
) -> dict[str, Any]:
    """Describe ``order.refunds[position]``."""
    refund, number = order.refunds[position], order.number or 0
    own_id, decimals = (
        part_id(number, position),
        order.currency_or(site.currency).decimals,
    )
    lines = Amounts(order, site, refund).lines(own_id, ids)
    sold = line_ids(order)
    for line in lines["line_items"]:
        entry = {"key": "_refunded_item_id", "value": str(sold[line["sku"]])}
        line["meta_data"] = [{"id": line["id"], **entry}]
    return {
        "id": own_id,
        **dates("date_created", refund.at, site),
        "amount": format_amount(refund.amount, decimals),
        "reason": _reason(order, refund),
        "refunded_by": 0,
        "refunded_payment": refund.status == "done" and refund.reference is not None,
        "meta_data": [],
        **lines,
        **links(site, f"orders/{number}/refunds", own_id),
    }


def _reason(order: Order, refund: Refund) -> str:
    if number := payment_moved_to(order):
        return f"Payment moved to order {number}"
    notes = (c.note for c in order.changes or () if c.refund == refund.id)
    return next(notes, None) or ""


def _address(order: Order, address: PostalAddress | None) -> dict[str, str]:
    contact = order.contact or Contact()
    # The order may have its address only as text, or only the place after an erasure.
    address = address or PostalAddress(
        name=contact.name or "",
        line1=", ".join((contact.address or "").splitlines()),
        region=order.region,
        country=order.country or "",
    )
    first_name, _, last_name = address.name.strip().rpartition(" ")
    return {
        "first_name": first_name,
        "last_name": last_name,
        "company": address.company or "",
        "address_1": address.line1,
        "address_2": address.line2 or "",
        "city": address.city or "",
        "state": address.region or "",
        "postcode": address.postcode or "",
        "country": address.country,
        "phone": contact.phone or "",
    }
