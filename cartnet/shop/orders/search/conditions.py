"""Builds the SQL conditions that select the orders of a search."""

import re
from itertools import chain
from typing import Any, Final

from cartnet.replication.objects.tables import Tables, among, padded
from cartnet.shop.orders import contacts, due_dates, exchanges, packing
from cartnet.shop.orders.contacts import buyer_email, fold_email, fold_term, normalise
from cartnet.shop.orders.holds.reads import build_held_query
from cartnet.shop.orders.references import parse_order_number
from cartnet.shop.orders.search import words
from cartnet.shop.orders.search.criteria import OrderFilter
from cartnet.shop.orders.search.slices import Sql
from cartnet.shop.orders.tables import (
    IS_UNSHIPPED,
    NOT_INDEXED,
    PAYMENT_METHOD,
    SHIPPING_METHOD,
)

# A payment that is matched by reference keeps its flag only until it has been moved.
_DUE_PAYMENTS: Final = (
    "SELECT log_index FROM payments"
    " WHERE due = 1 AND COALESCE(matched_by, '') <> 'reference'"
)

HAS_REFUND_DUE: Final = (
    f"log_index IN ({_DUE_PAYMENTS} UNION ALL"  # noqa: S608
    " SELECT order_index FROM refunds WHERE status <> 'done' AND status = 'due')"
)
"""The SQL condition that selects the orders for which staff owe a refund.

It repeats the condition of the partial index on ``refunds``, so that SQLite uses it.
"""

# The next two conditions may be tested on every order, and PostgreSQL parses JSON
# slowly. So CASE skips the breakdowns that do not even contain the method's id. REPLACE
# tests for a substring much faster than LIKE does.
IS_OWED_ON_DELIVERY: Final = f"""status IS NULL AND total > 0
AND COALESCE(delivery, '') <> 'returned' AND CASE
  WHEN breakdown IS NOT NULL AND REPLACE(breakdown, 'on_delivery', '') <> breakdown
    AND NOT EXISTS (SELECT 1 FROM payments WHERE payments.log_index = orders.log_index)
  THEN {PAYMENT_METHOD} = 'on_delivery' END"""  # noqa: S608 (made of constants)

_HAS_SHIPPING_METHOD: Final = (
    f"CASE WHEN REPLACE(breakdown, ?, '') <> breakdown THEN {SHIPPING_METHOD} = ? END"
)

# Shipping writes the invoice, so the indexes of unshipped orders cover all of these.
_IS_UNINVOICED: Final = """log_index IN (
  SELECT log_index FROM orders WHERE delivery IS NULL AND status IS NULL
    AND invoice_at = 'shipment' AND documents = 0 AND placed_at IS NOT NULL
  UNION ALL SELECT log_index FROM orders WHERE delivery = 'packed' AND status IS NULL
    AND invoice_at = 'shipment' AND documents = 0)
AND EXISTS (SELECT 1 FROM order_lines l
  WHERE l.log_index = orders.log_index AND preorder_date IS NOT NULL)
AND EXISTS (SELECT 1 FROM payments p
  WHERE p.log_index = orders.log_index AND COALESCE(livemode, 1) = 1)"""
"""The SQL condition for the pre-orders that have a real payment, but no invoice."""

_MENTIONS: Final = "found_by LIKE ? ESCAPE '~'"

_DOCUMENT_NUMBER: Final = re.compile(r"[a-z0-9#/._-]*[0-9]")


def sql_conditions(
    tables: Tables, criteria: OrderFilter
) -> tuple[list[str], list[Any]]:
    """Return a search's conditions on the table ``orders``, and their parameters.

    They ignore ``before``, ``exact`` and ``buyer``, and find a phone number only as it
    was written. With ``exchange_problem``, they also select some orders without one.
    """
    conditions = ["placed_at IS NOT NULL"]
    values: list[Any] = []
    match criteria.status:
        case "pending":
            conditions = ["placed_at IS NULL"]
        case "placed":
            conditions.append("status IS NULL")
        case str(status):
            conditions.append("status = ?")
            values.append(status)
    match criteria.delivery:
        case "open":
            conditions.append("delivery IS NULL")
        case str(delivery):
            conditions.append("delivery = ?")
            values.append(delivery)
    is_to_pack = (criteria.status, criteria.delivery) == ("placed", "open")
    if is_to_pack and not criteria.on_hold:
        # This search lists the orders to pack, so leave out those on hold.
        conditions.append(f"log_index NOT IN ({build_held_query(tables)})")
    if criteria.on_hold:
        conditions.append(on_hold_sql(build_held_query(tables)))
    if criteria.as_packer and not is_to_pack:  # A packer may read all of that list.
        readable, parameters = packing.build_readable_condition(tables, criteria.now)
        conditions.append(readable)
        values += parameters
    if criteria.user is not None:
        conditions.append("username = ?")
        values.append(criteria.user)
    if criteria.since is not None:
        conditions.append("placed_at >= ?")
        values.append(criteria.since)
    if criteria.until is not None:
        conditions.append("placed_at < ?")
        values.append(criteria.until)
    if criteria.status == "unpaid":
        # Every unpaid order has a hold, and that table is small, so this avoids a full
        # scan.
        conditions.append("log_index IN (SELECT log_index FROM holds)")
    if criteria.refund:
        conditions.append(f"log_index IN ({_DUE_PAYMENTS})")
    if criteria.any_refund:
        conditions.append(HAS_REFUND_DUE)
    if criteria.owed_on_delivery:
        conditions.append(IS_OWED_ON_DELIVERY)
    if criteria.owed_on_invoice or criteria.overdue:
        overdue_at = criteria.now if criteria.overdue else None
        owed, times = due_dates.owed_sql(overdue_at)
        conditions.append(f"log_index IN (SELECT log_index FROM orders WHERE {owed})")  # noqa: S608
        values += times
    if criteria.uninvoiced:
        conditions.append(_IS_UNINVOICED)
    if criteria.exchange_problem:
        conditions.append(exchanges.CANDIDATES_SQL)
    if criteria.numbers:
        numbers = padded(criteria.numbers)
        marks = ", ".join("?" * len(numbers))
        conditions.append(f"number IS NOT NULL AND number IN ({marks})")
        values += numbers
    if criteria.shipping_method is not None:
        conditions.append(_HAS_SHIPPING_METHOD)
        values += [f'"{criteria.shipping_method}"', criteria.shipping_method]
    if criteria.text is not None:
        text = criteria.text.strip()
        condition, texts = _with_indexed_text(text)
        conditions.append(condition)
        values += texts
    return conditions, values


def on_hold_sql(held: str) -> str:
    """Return the SQL condition for the unshipped orders that ``held`` selects."""
    return f"{IS_UNSHIPPED} AND log_index IN ({held})"


def join(operator: str, conditions: list[Sql]) -> Sql:
    """Combine conditions with ``AND`` or ``OR``."""
    joined = f" {operator} ".join([sql for sql, _ in conditions])
    return f"({joined})", [value for _, values in conditions for value in values]


def with_email(tables: Tables, email: str, scope: list[Sql]) -> Sql:
    """Return the condition for a buyer's orders in a scope. SQL cannot fold case."""
    where, values = join("AND", scope)
    tables.cursor.execute(
        f"SELECT log_index, contact FROM orders WHERE {where} AND {_MENTIONS}",  # noqa: S608
        [*values, containing(normalise(email))],
    )
    rows, folded = tables.cursor.fetchall(), fold_email(email)
    indexes = [index for index, contact in rows if buyer_email(contact) == folded]
    return among("log_index", indexes)


def with_phone(tables: Tables, ending: str, scope: list[Sql]) -> Sql:
    """Return the condition for the orders in a scope that have a phone number."""
    where, values = join("AND", [*scope, with_digits(ending)])
    sql = f"SELECT log_index, contact FROM orders WHERE {where}"  # noqa: S608
    tables.cursor.execute(sql, values)
    found = {i: contacts.decode_stored(each) for i, each in tables.cursor.fetchall()}
    indexes = [i for i, each in found.items() if contacts.has_phone(each, ending)]
    return among("log_index", indexes)


def with_digits(digits: str) -> Sql:
    """Select the contacts that have the digits in order, with anything between them."""
    return _MENTIONS, [f"%{'%'.join(digits)}%"]


def may_mention(typed: str) -> Sql:
    """Select the contacts that have a text, or may have it as their phone number."""
    ending = contacts.phone_ending(typed)
    return with_digits(ending) if ending else with_phrase(typed)


def with_text(typed: str) -> Sql:
    """Select the orders that match a text, in part or as a whole value."""
    return join("OR", [with_part(typed), *whole_values(typed)])


def _with_indexed_text(typed: str) -> Sql:
    """Match like :func:`with_text`, but faster if no lookup has the text."""
    by_number, by_id, *by_children = whole_values(typed)
    # If this guard were NULL instead of false, PostgreSQL would run the subqueries too.
    may_match = (
        f"({NOT_INDEXED} OR"  # noqa: S608
        " (SELECT 1 FROM order_lookups WHERE term IN (?, ?) LIMIT 1) IS NOT NULL)",
        [fold_term(typed), normalise(typed)],
    )
    by_term = join("AND", [may_match, join("OR", by_children)])
    return join("OR", [with_part(typed), by_number, by_id, by_term])


def with_part(typed: str) -> Sql:
    """Select the orders with a text in the username, or its words in the contact."""
    by_username = "username LIKE ? ESCAPE '~'", [containing(normalise(typed))]
    by_words = join("AND", [with_phrase(each) for each in words.split(typed)])
    return join("OR", [by_username, by_words])


def with_phrase(typed: str) -> Sql:
    """Select the contacts that have a text, with its umlauts written in either way."""
    plain, spelled = normalise(typed), words.spell_out(typed)
    ways = [(_MENTIONS, [containing(form)]) for form in sorted({plain, spelled})]
    if words.UMLAUT_E.search(plain):
        ways.append(_with_umlauts(spelled))
    return join("OR", ways)


def _with_umlauts(spelled: str) -> Sql:
    """Select the contacts with umlauts where a word spells them out, as in "joerg".

    ``found_by`` has no accents, so only ``contact`` tells "Jörg" from "Jorge". Spelling
    out a whole contact is slow, so two cheaper tests rule out most orders first.
    """
    # Of several such letters, any may be a real "e", as the second is in "Baeuerle".
    gap = "" if len(words.UMLAUT_E.findall(spelled)) == 1 else "%"
    by_letters = _MENTIONS, [words.UMLAUT_E.sub(gap, containing(spelled))]
    letters = words.letters_spelled_in(spelled)
    by_umlaut: list[Sql] = [
        (f"contact LIKE '%{letter}%'", []) for letter, _ in letters if letter != "ß"
    ]
    contact = "REPLACE(" * len(letters) + "LOWER(contact)" + ", ?, ?)" * len(letters)
    by_spelling = (
        f"{contact} LIKE ? ESCAPE '~'",
        [*chain.from_iterable(letters), containing(spelled)],
    )
    return join("AND", [by_letters, join("OR", by_umlaut), by_spelling])


def whole_values(typed: str) -> list[Sql]:
    """Return the conditions by which a whole value other than an address can match."""
    text, term = normalise(typed), fold_term(typed)
    children = {
        "order_lines WHERE log_index = orders.log_index AND LOWER(item) = ?": term,
        "payments WHERE log_index = orders.log_index AND LOWER(reference) = ?": term,
        "order_events WHERE order_index = log_index AND LOWER(tracking) = ?": term,
    }
    if _DOCUMENT_NUMBER.fullmatch(text):
        # Parsing each document takes PostgreSQL twice as long. No user's text can
        # imitate this field, because JSON escapes its quotes.
        children[
            "documents WHERE order_index = orders.log_index"
            " AND content LIKE ? ESCAPE '~'"
        ] = containing(f'"number":"{text}"')
    # With EXISTS, PostgreSQL may read the whole table to build a hash.
    return [
        ("number = ?", [parse_order_number(typed)]),
        ("order_id = ?", [text]),
        *[(f"(SELECT 1 FROM {sql} LIMIT 1) = 1", [v]) for sql, v in children.items()],  # noqa: S608
    ]


def containing(text: str) -> str:
    """Return the pattern for ``LIKE ? ESCAPE '~'`` that finds a text in another."""
    return "%" + "".join(f"~{c}" if c in "~%_" else c for c in text) + "%"
