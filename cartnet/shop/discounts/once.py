"""Limits a discount code to one use for each email address.

The inventory never stores or logs an address. Its leader turns the address into a
digest, with a random salt that is stored with the code. The digest is the key of its
table, so that of two concurrent uses on PostgreSQL, one is retried and finds the other.
"""

from hashlib import sha256
from typing import Final, Literal

from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Tables
from cartnet.shop.discounts.commands import CodeUse
from cartnet.shop.discounts.tables import CodeUseRow, DiscountRow
from cartnet.shop.machines import old_rules

_FORGOTTEN_AT_ONCE_MAX: Final = 1_000


def salt_of(tables: Tables, code: str | None) -> str | None:
    """Return a code's salt, or None unless the code works once per customer."""
    row = None if code is None else tables.get(DiscountRow, code)
    return row.salt if row is not None and row.once_per_customer else None


def describe_use(salt: str, email: str | None) -> CodeUse:
    """Return the use of a code by an address, whose letter case is already folded."""
    return CodeUse(salt, email and sha256(f"{salt}\n{email}".encode()).hexdigest())


def check(
    tables: Tables, use: CodeUse
) -> Literal["code_needs_email", "code_already_used"] | None:
    """Return the reason why an order may not use its code, or None if it may."""
    if use.digest is None:
        return "code_needs_email"
    return None if tables.get(CodeUseRow, use.digest) is None else "code_already_used"


def give_back(tables: Tables, code: str, group_id: str, order_index: int) -> None:
    """Let the address of an order use a code again."""
    row = tables.get(DiscountRow, code)
    if row is not None and row.salt is not None:
        of_order = "code = ? AND group_id = ? AND order_index = ?"
        for use in tables.select(CodeUseRow, of_order, code, group_id, order_index):
            tables.remove(use)


def find_obsolete(tables: Tables, code: str) -> list[CodeUseRow]:
    """Return one batch of the digests of a code whose salt has been deleted."""
    row = tables.get(DiscountRow, code)
    has_table = old_rules.ONCE_PER_CUSTOMER.is_available(group.version(tables))
    if not has_table or (row is not None and row.salt is not None):
        return []
    first = "code = ? ORDER BY group_id, order_index LIMIT ?"
    return tables.select(CodeUseRow, first, code, _FORGOTTEN_AT_ONCE_MAX)


def forget(tables: Tables, code: str) -> None:
    """Delete one batch of a removed code's digests."""
    for use in find_obsolete(tables, code):
        tables.remove(use)
