"""Log commands for redirects."""

from hashlib import sha256
from typing import Any, override

import msgspec

from cartnet.shop.machines.commands import KeyedCommand
from cartnet.shop.machines.locks import Lock


class PutRedirects(KeyedCommand, frozen=True, tag="put_redirects"):
    """Store redirects. Each replaces any stored redirect with the same digest.

    :ivar redirects: For each redirect: the digest (hash) of its old address, the old
        address, and the new address.
    """

    call = "put_redirects"
    key_fields = ("redirects",)
    locks = (Lock.REDIRECTS,)

    redirects: tuple[tuple[str, str, str], ...]
    by: str | None = None

    @override
    def key_arguments(self) -> list[Any]:
        """Hash the list, so that an idempotency key does not store a copy of it."""
        return [sha256(msgspec.json.encode(self.redirects)).hexdigest()]


class RemoveRedirect(KeyedCommand, frozen=True, tag="remove_redirect"):
    """Remove the redirect whose old address has a given digest (hash)."""

    call = "remove_redirect"
    key_fields = ("digest",)
    locks = (Lock.REDIRECTS,)

    digest: str
    by: str | None = None


class ClearRedirects(KeyedCommand, frozen=True, tag="clear_redirects"):
    """Remove the first ``REDIRECTS_PER_CALL_MAX`` redirects."""

    call = "clear_redirects"
    locks = (Lock.REDIRECTS,)

    by: str | None = None
