"""Tells a web server whether its cached pages still show the current catalogue."""

import msgspec

from cartnet.replication.objects.group import group_id
from cartnet.replication.objects.tables import Tables
from cartnet.shop.catalogue import view
from cartnet.shop.settings import rules as settings
from cartnet.shop.settings.model import Settings


class PageRevision(msgspec.Struct, frozen=True):
    """The response of ``get_page_revision``.

    :ivar history: The inventory's id. Two revisions can be compared only if this id is
        the same.
    :ivar revision: The catalogue's revision.
    :ivar shown_at: A revision since which no change has affected the shop's pages.
    :ivar ordinary_sales: A running count of the revisions caused by sales that changed
        nothing visible on any page.
    :ivar settings: The saved settings, if they are newer than the caller's.
    """

    history: str | None
    revision: int
    shown_at: int
    ordinary_sales: int
    settings: Settings | None

    def has_same_pages(self, earlier: PageRevision) -> bool:
        """Return whether the shop's pages are unchanged since an earlier response."""
        changes = self.revision - earlier.revision
        if self.history != earlier.history or changes < 0:
            return False
        sales = self.ordinary_sales - earlier.ordinary_sales
        return self.shown_at <= earlier.revision or changes == sales


class AtRevision(msgspec.Struct, frozen=True):
    """The response to a read with the argument ``with_revision``.

    :ivar at_revision: The result includes every change up to this revision. It is -1 if
        the search index is behind.
    """

    at_revision: int
    result: object


class PageCaller:
    """The stand-in caller for the reads that build a page for the shared cache.

    When this caller reads the catalogue, the router adds the argument
    ``with_revision``, so that the response says which revision it reflects. This caller
    has no network address, because the web server applies the rate limits to each
    visitor.
    """

    trusted = False
    address = ""


def read(tables: Tables, settings_version: int) -> PageRevision:
    saved = settings.saved(tables)
    return PageRevision(
        group_id(tables),
        view.revision(tables),
        view.shown_at(tables),
        view.ordinary_sales(tables),
        saved if saved and saved.version > settings_version else None,
    )
