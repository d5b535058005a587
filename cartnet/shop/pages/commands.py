"""Log commands for the text pages that the shop's owner writes."""

from hashlib import sha256
from typing import Annotated, Any, override

from cartnet.base import versions
from cartnet.replication.objects.layout import Since
from cartnet.shop.machines.commands import KeyedCommand
from cartnet.shop.machines.locks import Lock


class PutPage(KeyedCommand, frozen=True, tag="put_page"):
    """Create a page, or replace it."""

    call = "put_page"
    key_fields = ("slug", "title", "text")
    locks = (Lock.SETTINGS,)

    slug: str
    title: str
    text: str
    by: str | None = None
    expected_version: Annotated[int | None, Since(versions.V15)] = None

    @override
    def key_arguments(self) -> list[Any]:
        """Return the arguments to store with the command's idempotency key.

        The page's text is hashed, so that it is not stored a second time.
        """
        return [self.slug, self.title, sha256(self.text.encode()).hexdigest()]


class RemovePage(KeyedCommand, frozen=True, tag="remove_page"):
    """Remove a page."""

    call = "remove_page"
    key_fields = ("slug",)
    locks = (Lock.SETTINGS,)

    slug: str
    by: str | None = None
    expected_version: Annotated[int | None, Since(versions.V15)] = None
