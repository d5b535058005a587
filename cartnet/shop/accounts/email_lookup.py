"""Finds the accounts that have an email address, or are named so."""

from collections.abc import Callable
from contextlib import suppress
from typing import Final

from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts.results import FoundLogin, FoundLogins
from cartnet.shop.accounts.tables import AccountRow
from cartnet.shop.accounts.usernames import canonical_username
from cartnet.shop.sessions.users import GUEST_PREFIX

RESET_ACCOUNTS_MAX: Final = 10
"""The most accounts on one shard that get a reset link for one request by email
address. Accounts with a paid or shipped order come first, and then the oldest.
"""

LOGIN_ACCOUNTS_MAX: Final = 3
"""The most accounts whose passwords are tried at a login with an email address.
Accounts with a paid or shipped order come first, and then the oldest.
"""

_CANDIDATES_MAX: Final = 200


def find(
    tables: Tables, email: str, has_bought: Callable[[Tables, str], bool]
) -> list[str]:
    """Return the usernames that get a password reset link for an address.

    Buyers come first, because anyone can register many accounts with their address.
    """
    usernames = [account.username for account in find_accounts(tables, email)]
    usernames.sort(key=lambda username: not has_bought(tables, username))
    return usernames[:RESET_ACCOUNTS_MAX]


def find_logins(
    tables: Tables, email: str, has_bought: Callable[[Tables, str], bool]
) -> FoundLogins:
    """Return the accounts to try at a login with an address in canonical form."""
    if tables.get(AccountRow, email) is not None:
        return FoundLogins((), is_username=True)
    found = sorted(
        FoundLogin(not has_bought(tables, row.username), row.created_at, row.username)
        for row in find_accounts(tables, email)
    )
    return FoundLogins(tuple(found[:LOGIN_ACCOUNTS_MAX]))


def find_accounts(tables: Tables, email: str) -> list[AccountRow]:
    """Return the account that is named like an address, and the oldest that have it."""
    # The databases' LOWER changes only ASCII letters.
    spellings = email.encode().lower().decode(), email.lower()
    accounts = tables.select(
        AccountRow,
        "email IS NOT NULL AND LOWER(email) IN (?, ?)"
        f" AND username NOT LIKE '{GUEST_PREFIX}%'"
        " ORDER BY created_at, username LIMIT ?",
        *spellings,
        _CANDIDATES_MAX,
    )
    with suppress(ValueError):
        named = tables.get(AccountRow, canonical_username(email))
        if named is not None and named not in accounts:
            accounts = [named, *accounts]
    return accounts
