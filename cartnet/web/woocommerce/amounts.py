"""The lines of an order or refund in WooCommerce's format, whose totals exclude tax.

The amounts are those of the e-invoice, so they add up to the stored total and tax.
"""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from itertools import count
from typing import Any, Final, NamedTuple
from zlib import crc32

from cartnet.base.arithmetic import normalise_percent, parse_percent, percent_of
from cartnet.base.currencies import format_amount
from cartnet.base.i18n import _
from cartnet.shop.documents.pdf.net_amounts import gross_and_net_parts
from cartnet.shop.documents.results import DocumentLine
from cartnet.shop.orders.invoicing import draft
from cartnet.shop.orders.results import Order
from cartnet.shop.pricing.tax import home_of
from cartnet.shop.product_ids.calls import ProductIds
from cartnet.shop.refunds.results import Refund
from cartnet.shop.settings.entries import STANDARD_CLASS
from cartnet.shop.settings.model import Settings
from cartnet.web.woocommerce.wire import Site

_IDS_PER_PARENT: Final = 1000

LAST_POSITION: Final = _IDS_PER_PARENT - 1
"""The highest position that :func:`part_id` can give an id of its own."""


def part_id(parent: int, position: int) -> int:
    """Return the id of a line, note or refund. Positions start at 0."""
    return parent * _IDS_PER_PARENT + position + 1


def line_ids(order: Order) -> dict[str, int]:
    """Return the ids of an order's product lines, by SKU."""
    return {
        line.item: part_id(order.number or 0, at if line.slot is None else line.slot)
        for at, line in enumerate(order.lines)
    }


def rate_id(rate: str | None) -> int:
    """Return a tax rate's id, or 0 for the tax of an order that records no rates."""
    return 0 if rate is None else parse_percent(rate) + 1


def _instance_id(method: str) -> int:
    """Return a positive 31-bit number that depends only on a shipping method's id."""
    return crc32(method.encode()) % (2**31 - 1) + 1


def _tax_classes(order: Order, settings: Settings) -> dict[str, str]:
    """Return the class of each line by SKU, unless it is the standard class.

    A line that records none gets the only class that has its rate in the order's
    country. That covers earlier orders, and items that have a rate of their own.
    """
    country = order.address.country if order.address else order.country
    if country is None or (order.shipping_method and order.shipping_method.pickup):
        country = home_of(settings)[0]
    by_rate: dict[str | None, str] = {}
    for each in () if order.tax_place else settings.tax_rates:
        if each.country == country:
            rate = normalise_percent(each.rate)
            is_unique = by_rate.get(rate, each.tax_class) == each.tax_class
            by_rate[rate] = each.tax_class if is_unique else STANDARD_CLASS
    names = {ln.item: ln.tax_class or by_rate.get(ln.tax_rate) for ln in order.lines}
    return {sku: name for sku, name in names.items() if name and name != STANDARD_CLASS}


class _Part(NamedTuple):
    """A product, or the shipping or a fee at one tax rate. ``line`` excludes tax."""

    line: DocumentLine
    tax: int
    discount_tax: int


class Amounts:
    """Builds the lines of an order or, with negative amounts, of one of its refunds."""

    def __init__(self, order: Order, site: Site, refund: Refund | None = None) -> None:
        self._order, self._decimals = order, order.currency_or(site.currency).decimals
        self._tax_classes = _tax_classes(order, site.settings)
        self._sign = -1 if refund else 1
        # A swap can reorder the rates, which must not exchange the ids of tax lines.
        rates = order.at_checkout.tax_rates if order.at_checkout and not refund else ()
        self._tax_by_rate: Counter[str | None] = Counter(dict.fromkeys(rates, 0))
        self._products: list[_Part] = []
        self._shipping: list[_Part] = []
        self._fees: list[_Part] = []
        for gross, net in gross_and_net_parts(draft(order, refund)):
            if order.prices_include_tax:
                discount_tax = gross.discount - net.discount
            else:
                discount_tax = percent_of(net.discount, net.tax_rate or "0")
            part = _Part(net, gross.total - net.total, discount_tax)
            others = self._shipping if net.name == _("Shipping") else self._fees
            (self._products if net.item else others).append(part)
            if net.tax_rate or part.tax:
                self._tax_by_rate[net.tax_rate] += part.tax

    def totals(self) -> dict[str, str]:
        """Return the order's fields that are sums of its lines."""
        return self._money(
            discount_total=sum(part.line.discount for part in self._products),
            discount_tax=sum(part.discount_tax for part in self._products),
            shipping_total=sum(part.line.total for part in self._shipping),
            shipping_tax=sum(part.tax for part in self._shipping),
            cart_tax=sum(part.tax for part in self._products + self._fees),
            total=self._order.total or 0,
            total_tax=self._order.tax or 0,
        )

    def lines(
        self, parent: int, ids: Mapping[str, ProductIds]
    ) -> dict[str, list[dict[str, Any]]]:
        """Return each list of lines. ``parent`` is the order's or the refund's id."""
        order, is_order = self._order, self._sign > 0
        has_shipping = self._shipping or (is_order and order.shipping_method)
        lists = {
            "line_items": [self._product(part, ids) for part in self._products],
            "tax_lines": [self._tax_line(rate) for rate in self._tax_by_rate],
            "shipping_lines": [self._shipping_line()] if has_shipping else [],
            "fee_lines": [
                {"name": part.line.name, "tax_class": "", **self._sums([part])}
                for part in self._fees
            ],
        }
        if is_order:
            lists["coupon_lines"] = [self._coupon()] if order.discount_code else []
        lines = [line for each in lists.values() for line in each]
        for line, line_id in zip(lines, self._ids(parent), strict=False):
            line.update(id=line_id, meta_data=[])
        return lists

    def _ids(self, parent: int) -> Iterator[int]:
        """Yield the ids of the product lines, and then those of all other lines.

        A swap can change the number of product lines, which must not shift the others.
        """
        order, first = self._order, 0
        if self._sign > 0 and order.at_checkout:
            products, first = line_ids(order), order.at_checkout.lines
            yield from (products[part.line.item] for part in self._products)
        yield from count(part_id(parent, first))

    def _money(self, **amounts: int) -> dict[str, str]:
        return {
            name: format_amount(self._sign * amount, self._decimals)
            for name, amount in amounts.items()
        }

    def _sums(self, parts: Sequence[_Part]) -> dict[str, Any]:
        net, tax = sum(p.line.total for p in parts), sum(p.tax for p in parts)
        taxes = [
            {
                "id": rate_id(part.line.tax_rate),
                **self._money(total=part.tax, subtotal=part.tax + part.discount_tax),
            }
            for part in parts
            if part.line.tax_rate in self._tax_by_rate
        ]
        return {**self._money(total=net, total_tax=tax), "taxes": taxes}

    def _product(self, part: _Part, ids: Mapping[str, ProductIds]) -> dict[str, Any]:
        line, found = part.line, ids.get(part.line.item)
        return {
            "name": line.name,
            "product_id": found.product if found else 0,
            "variation_id": found.variation if found else 0,
            "quantity": self._sign * line.quantity,
            "tax_class": self._tax_classes.get(line.item, ""),
            **self._money(subtotal=line.total + line.discount),
            **self._money(subtotal_tax=part.tax + part.discount_tax),
            **self._sums([part]),
            "sku": line.item,
            "price": line.total / (line.quantity * 10**self._decimals),
            "image": {"id": 0, "src": ""},
            "parent_name": None,
        }

    def _tax_line(self, rate: str | None) -> dict[str, Any]:
        shipping = sum(p.tax for p in self._shipping if p.line.tax_rate == rate)
        goods = self._tax_by_rate[rate] - shipping
        return {
            "rate_code": f"TAX-{rate}" if rate else "TAX",
            "rate_id": rate_id(rate),
            "label": f"Tax {rate} %" if rate else "Tax",
            "compound": False,
            **self._money(tax_total=goods, shipping_tax_total=shipping),
            "rate_percent": float(rate or 0),
        }

    def _shipping_line(self) -> dict[str, Any]:
        method, sums = self._order.shipping_method, self._sums(self._shipping)
        return {
            "method_title": method.name if method else _("Shipping"),
            "method_id": "local_pickup" if method and method.pickup else "flat_rate",
            "instance_id": str(_instance_id(method.id)) if method else "",
            "tax_status": "taxable" if sums["taxes"] else "none",
            **sums,
        }

    def _coupon(self) -> dict[str, Any]:
        totals = self.totals()
        return {
            "code": self._order.discount_code,
            "discount": totals["discount_total"],
            "discount_tax": totals["discount_tax"],
        }
