"""Compares each order with its invoices and credit notes (guarantees B2 and B3).

The checks read the stored JSON, and share no arithmetic with the code that writes it.
"""

import json
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from typing import Any

from cartnet.ops.output import count
from cartnet.verification.report import CheckReport, ReportSection
from cartnet.verification.shop_checks import ReplayedGroup

Amounts = Counter[tuple[str | None, str]]
"""Amounts by ``(tax rate, "net" or "tax")``. The rate is None for the untaxed part."""


def check(shards: Sequence[ReplayedGroup], report: CheckReport) -> None:
    """Check that no document has vanished, and that each order's documents add up."""
    documents = orders = 0
    for shard in shards:
        with report["B2"].reading(f"{shard.name}: its documents"):
            documents += shard.rows("SELECT COUNT(*) FROM documents")[0][0]
            _check_references(shard, report["B2"])
        with report["B3"].reading(f"{shard.name}: its orders"):
            for (index,) in shard.rows(
                "SELECT log_index FROM orders WHERE invoice_at IS NOT NULL ORDER BY 1"
            ):
                orders += 1
                name = f"order {index} of {shard.name}"
                with report["B3"].reading(name):
                    problems = order_problems(shard.cursor, index)
                    report["B3"].problems += [f"{name} {each}" for each in problems]
    report["B2"].summary = count(documents, "document")
    report["B3"].summary = f"{count(orders, 'order')} in the books"


def _check_references(shard: ReplayedGroup, section: ReportSection) -> None:
    for index, expected, found in shard.rows(
        "SELECT log_index, documents, (SELECT COUNT(*) FROM documents d"
        " WHERE d.order_index = o.log_index) AS found FROM orders o"
        " WHERE documents <> found ORDER BY log_index"
    ):
        section.problems.append(
            f"order {index} of {shard.name} has had {count(expected, 'document')}, but"
            f" {found} {'is' if found == 1 else 'are'} stored"
        )
    for (index,) in shard.rows(
        "SELECT DISTINCT order_index FROM documents WHERE order_index NOT IN"
        " (SELECT log_index FROM orders WHERE invoice_at IS NOT NULL) ORDER BY 1"
    ):
        section.problems.append(
            f"order {index} of {shard.name} has documents, but is not in the books"
        )


def order_problems(cursor: Any, index: int) -> Iterator[str]:
    """Yield the ways in which an order disagrees with its invoices and credit notes.

    The order must be in the books, which means that its ``invoice_at`` is set.
    """

    def decoded(sql: str) -> list[Any]:
        return [json.loads(text) for (text,) in cursor.execute(sql, (index,))]

    total, tax, breakdown, status = cursor.execute(
        "SELECT total, tax, breakdown, status FROM orders WHERE log_index = ?", (index,)
    ).fetchone()
    documents = decoded("SELECT content FROM documents WHERE order_index = ?")
    refunds = decoded("SELECT credit FROM refunds WHERE order_index = ?")
    if not documents:
        if status != "cancelled" and _needs_invoice(cursor, index, refunds):
            yield "is paid, shipped or refunded, but has no invoice"
        return
    yield from _document_problems(documents)

    fees = sum(each.get("fee", 0) for each in refunds)
    if fees != (shown := sum(each.get("fee", 0) for each in documents)):
        yield f"has return fees of {fees}, but its credit notes show {shown}"

    sold: Amounts = Counter()
    if status != "cancelled" or fees:
        sold = _by_rate(total, tax, json.loads(breakdown or "{}").get("taxes", ()))
        for credit in refunds:
            sold.subtract(_by_rate(credit["amount"], credit["tax"], credit["taxes"]))
    invoiced: Amounts = Counter()
    for each in documents:
        add = invoiced.update if each["kind"] == "invoice" else invoiced.subtract
        add(_sum(each["taxes"]))
    for key in sorted(sold.keys() | invoiced.keys(), key=str):
        if sold[key] != invoiced[key]:
            rate, part = key
            yield (
                f"comes to {sold[key]} {part} at {f'{rate} %' if rate else 'no rate'}"
                f" after its refunds, but its documents come to {invoiced[key]}"
            )


def _needs_invoice(cursor: Any, index: int, refunds: Sequence[dict[str, Any]]) -> bool:
    """Return whether an order that is not cancelled must have an invoice by now."""
    row = cursor.execute(
        "SELECT o.*, delivery IN ('shipped', 'returned') OR invoice_at = 'payment' AND"
        " EXISTS (SELECT 1 FROM payments p WHERE p.log_index = o.log_index) AS is_due,"
        " (SELECT SUM(quantity) FROM order_lines l WHERE l.log_index = o.log_index)"
        " AS units FROM orders o WHERE log_index = ?",
        (index,),
    ).fetchone()
    order = dict(zip([column[0] for column in cursor.description], row, strict=True))
    # A replica file from before format version 10 has no column staff_entry.
    entry = json.loads(order.get("staff_entry") or "{}")
    if order["total"] or not entry.get("returned"):
        return bool(order["is_due"] or order["refunds"])
    # Refunding free goods needs no credit note, and so no invoice.
    refunded = sum(line["quantity"] for credit in refunds for line in credit["lines"])
    return bool(order["is_due"] and refunded < order["units"])


def _document_problems(documents: Sequence[dict[str, Any]]) -> Iterator[str]:
    invoices = {each["id"]: each for each in documents if each["kind"] == "invoice"}
    for each in documents:
        name = each.get("number", each["id"])
        if _sum(each["taxes"]).total() != each["total"]:
            yield f"has the document {name}, whose rates do not add up to its total"
        if each["kind"] == "invoice":
            continue
        named = each["invoice"]
        invoice = invoices.get(named["id"])
        if invoice is None or (
            "date" in each and named.get("number", "") != invoice.get("number")
        ):
            yield f"has the credit note {name}, which names none of its invoices"


def _by_rate(total: int, tax: int | None, taxes: Sequence[dict[str, Any]]) -> Amounts:
    """Split a total into amounts by tax rate. Any remainder is listed with no rate."""
    amounts = _sum(taxes)
    amounts[None, "tax"] = (tax or 0) - sum(each["tax"] for each in taxes)
    amounts[None, "net"] = total - amounts.total()
    return amounts


def _sum(taxes: Iterable[dict[str, Any]]) -> Amounts:
    amounts: Amounts = Counter()
    for each in taxes:
        amounts.update({(each["rate"], part): each[part] for part in ("net", "tax")})
    return amounts
