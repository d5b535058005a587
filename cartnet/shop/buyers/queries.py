"""Finds a shard's buyers, and reads their orders.

A shard runs its reads one after another, so each query examines a limited number of
orders. Only indexed orders have a ``buyer_email``. If an older release has erased one,
the address remains until the order is indexed again, so the queries test ``contact``.

A search compares only the last seven digits of a phone number, so "+49 30 1234567"
finds "030 / 123 45 67".
"""

# ruff: noqa: S608 (the SQL is made of constants)

from collections import defaultdict
from typing import Final, NamedTuple

import msgspec

from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Tables, padded
from cartnet.shop.accounts import email_lookup
from cartnet.shop.addresses.mail_addresses import is_address
from cartnet.shop.buyers.details import Source, most_trusted, of_contact
from cartnet.shop.orders import contacts
from cartnet.shop.orders.responses import stored_currency
from cartnet.shop.orders.rules import INDEX_MAX
from cartnet.shop.orders.search import slices
from cartnet.shop.orders.search.conditions import containing, may_mention, with_phrase
from cartnet.shop.orders.search.criteria import OrderPosition
from cartnet.shop.orders.tables import (
    IS_TEST_ORDER,
    IS_TEST_PAYMENT,
    PAYMENT_METHOD,
    OrderRow,
)
from cartnet.shop.sessions.users import GUEST_PREFIX
lazy from cartnet.shop.buyers import calls

OTHER_MATCHES_MAX: Final = 10
"""The most accounts, and customers without an email address, on a page of buyers."""

_ORDERS_PER_READ: Final = 500
_CONTACT_BYTES_PER_READ: Final = 256 * 1024
_ACCOUNTS_PER_READ: Final = 10_000

_LAST_ORDERS: Final = """SELECT placed_at, log_index, CASE
  WHEN contact IS NOT NULL AND NOT EXISTS (
    SELECT 1 FROM orders AS later WHERE later.buyer_email = orders.buyer_email
    AND (later.placed_at, later.log_index) > (orders.placed_at, orders.log_index)
    AND later.contact IS NOT NULL)
  THEN buyer_email END
FROM orders WHERE (placed_at, log_index) < (?, ?)
ORDER BY placed_at DESC, log_index DESC LIMIT ?"""
"""Selects the orders before a position. A buyer's last one has her address."""

_IS_PAID: Final = f"""status IS NULL AND COALESCE(
  (SELECT CASE WHEN {IS_TEST_ORDER} OR {IS_TEST_PAYMENT} THEN FALSE ELSE TRUE END
    FROM payments AS p WHERE p.log_index = orders.log_index),
  is_trial = 0 AND {PAYMENT_METHOD} IS NULL)"""

_SOURCE: Final = f"""placed_at, log_index, contact,
  CASE WHEN {{is_mentioned}} THEN 1 ELSE 0 END, CASE
  WHEN delivery IN ('shipped', 'returned') OR {_IS_PAID} THEN 2
  WHEN status = 'cancelled' THEN 0 ELSE 1 END"""
"""The columns of a :class:`Source`. The last two are whether its contact has the search
text, and its trust.
"""

_OF_BUYER: Final = f"""SELECT {_SOURCE}, currency, decimals, CASE WHEN {_IS_PAID}
  THEN total - (SELECT COALESCE(SUM(amount), 0) FROM refunds
    WHERE order_index = orders.log_index) END
FROM orders WHERE buyer_email = ? AND (placed_at, log_index) > (?, ?)
AND contact IS NOT NULL ORDER BY placed_at, log_index LIMIT ?"""
"""Selects a buyer's orders. Those that ``buyers.csv`` counts have an amount spent."""


class LastOrders(msgspec.Struct, frozen=True):
    """The last matching order of some buyers on one shard, newest first.

    :ivar next: The last order that was examined, or null if there are no older ones.
    """

    orders: list[tuple[OrderPosition, str]]
    next: OrderPosition | None
    without_email: list[Source] = []


class BuyerOrder(NamedTuple):
    """One order's share of a buyer's totals. ``spent`` is null unless it is paid."""

    position: OrderPosition
    email: str
    name: str | None
    currency: tuple[str | None, int | None]
    spent: int | None


class BuyerOrders(msgspec.Struct, frozen=True):
    """Some buyers' orders.

    :ivar sources: By email address, the orders that may decide a buyer's details.
    :ivar last_matches: By email address, the last order that matches the search.
    """

    orders: list[BuyerOrder]
    has_more: bool
    sources: dict[str, list[Source]]
    last_matches: dict[str, OrderPosition]


class FoundAccount(msgspec.Struct, frozen=True):
    """An account that matches a search for buyers."""

    user: str
    email: str | None

    def is_named_by(self, text: str) -> bool:
        """Return whether a text is the account's whole username or email address."""
        names = [contacts.fold_email(each) for each in (self.user, self.email or "")]
        return contacts.fold_email(text) in names


class FoundAccounts(msgspec.Struct, frozen=True):
    accounts: list[FoundAccount]
    next: str | None


class _Search:
    """A search text. If it is empty, it matches every contact."""

    def __init__(self, text: str | None) -> None:
        self.text = (text or "").strip()
        self.sql, self.values = with_phrase(self.text) if self.text else ("TRUE", [])
        self._ending = contacts.phone_ending(self.text)

    def matches(self, contact: contacts.StoredContact, mentions: int) -> bool:
        """:param mentions: 1 if the contact's order meets ``sql``, and otherwise 0."""
        return bool(mentions) or contacts.has_phone(contact, self._ending)


def list_last_orders(tables: Tables, args: calls.FindBuyersArgs) -> LastOrders:
    """Return the buyers whose last order is among the next few before a position."""
    own_id = group.group_id(tables) or ""
    before = INDEX_MAX, 0
    if args.before is not None:
        before = OrderPosition.parse(args.before).bound_in(own_id)
    if (search := _Search(args.text)).text:
        return _list_matches(tables, search, before)
    tables.cursor.execute(_LAST_ORDERS, (*before, _ORDERS_PER_READ))
    rows = tables.cursor.fetchall()
    examined = [(OrderPosition(at, own_id, index), email) for at, index, email in rows]
    return LastOrders(
        [(position, email) for position, email in examined if email],
        examined[-1][0] if len(rows) == _ORDERS_PER_READ else None,
    )


def _list_matches(
    tables: Tables, search: _Search, before: slices.SortKey
) -> LastOrders:
    """Return the buyers who have a matching order in the next slice."""
    own_id = group.group_id(tables) or ""
    indexes, end = slices.read(tables, [], {"TRUE": may_mention(search.text)}, before)
    among = padded(indexes or [0])
    source = _SOURCE.format(is_mentioned=search.sql)
    tables.cursor.execute(
        f"SELECT {source}, buyer_email FROM orders"
        f" WHERE log_index IN ({', '.join('?' * len(among))})",
        [*search.values, *among],
    )
    rows = sorted(tables.cursor.fetchall(), reverse=True)
    buyers: dict[str, tuple[OrderPosition, str]] = {}
    others: dict[object, Source] = {}
    for at, index, encoded, mentions, trust, email in rows:
        contact = contacts.decode_stored(encoded)
        if not search.matches(contact, mentions):
            continue
        position = OrderPosition(at, own_id, index)
        if email:
            buyers.setdefault(email, (position, email))
        elif not contact.email and len(others) < 2 * OTHER_MATCHES_MAX:
            details = of_contact(contact)
            others.setdefault((trust, details), Source(trust, position, details))
    last = end and OrderPosition(end[0], own_id, end[1])
    return LastOrders([*buyers.values()], last, [*others.values()])


def list_orders(tables: Tables, args: calls.BuyerOrdersArgs) -> BuyerOrders:
    """Return the next few orders of some buyers, by buyer and then oldest first."""
    own_id, after, search = group.group_id(tables) or "", args.after, _Search(args.text)
    orders: list[BuyerOrder] = []
    sources, last_matches, size, is_full = defaultdict(list), {}, 0, False
    sql = _OF_BUYER.format(is_mentioned=search.sql)
    for email in args.emails:
        limit = _ORDERS_PER_READ - len(orders)
        tables.cursor.execute(sql, (*search.values, email, *after, limit))
        rows = tables.cursor.fetchall()
        for at, index, encoded, mentions, trust, code, decimals, spent in rows:
            row = OrderRow(index, "", "", currency=code, decimals=decimals)
            position = OrderPosition(at, own_id, index)
            contact = contacts.decode_stored(encoded)
            amount = None if spent is None else int(spent)
            currency = stored_currency(tables, row)
            orders.append(BuyerOrder(position, email, contact.name, currency, amount))
            sources[email].append(Source(trust, position, of_contact(contact)))
            if search.matches(contact, mentions):
                last_matches[email] = position
            size += len(encoded.encode())
            is_full = len(orders) == _ORDERS_PER_READ or size > _CONTACT_BYTES_PER_READ
            if is_full:
                break
        if is_full:
            break
        after = 0, 0
    trusted = {email: most_trusted(own) for email, own in sources.items()}
    return BuyerOrders(orders, is_full, trusted, last_matches)


def match_accounts(tables: Tables, args: calls.MatchAccountsArgs) -> FoundAccounts:
    """Search the next few accounts for a part of a username or an email address.

    A whole address is looked up in an index instead, and matches only itself.
    """
    if _is_whole_address(address := args.text.strip()):
        rows = email_lookup.find_accounts(tables, address)[:OTHER_MATCHES_MAX]
        return FoundAccounts([_to_found(r.username, r.email) for r in rows], None)
    # The parentheses and ORDER BY 1 keep PostgreSQL's collation, and thus its index.
    following = "SELECT username, email FROM accounts WHERE (username) > ? ORDER BY 1"
    cursor, text = tables.cursor, contacts.fold_email(args.text.strip())
    pattern = containing(text)
    cursor.execute(
        f"SELECT username, email FROM ({following} LIMIT ?) AS slice"
        f" WHERE username NOT LIKE '{GUEST_PREFIX}%'"
        " AND (username LIKE ? ESCAPE '~' OR email LIKE ? ESCAPE '~')"
        " ORDER BY CASE WHEN ? IN (LOWER(username), LOWER(email)) THEN 0 ELSE 1 END,"
        " username LIMIT ?",
        (args.after, _ACCOUNTS_PER_READ, pattern, pattern, text, OTHER_MATCHES_MAX),
    )
    found = [_to_found(user, email) for user, email in cursor.fetchall()]
    cursor.execute(
        f"{following} LIMIT 1 OFFSET ?", (args.after, _ACCOUNTS_PER_READ - 1)
    )
    last = cursor.fetchall()
    return FoundAccounts(found, last[0][0] if last else None)


def _is_whole_address(text: str) -> bool:
    return is_address(text) and "." in text.rpartition("@")[2]


def _to_found(user: str, email: str | None) -> FoundAccount:
    return FoundAccount(user, email or (user if is_address(user) else None))
