"""API responses for redirects."""

import msgspec


class Redirect(msgspec.Struct, frozen=True):
    """A redirect from an old address to a path in this shop, or to a URL."""

    source: str
    target: str


class RedirectList(msgspec.Struct, frozen=True):
    """A page of redirects, sorted by source.

    :ivar next: The value of ``after`` for the next page, or null on the last page.
    :ivar total: The number of all redirects, whether or not they match the search.
    """

    redirects: tuple[Redirect, ...]
    next: str | None
    total: int


class RedirectTotal(msgspec.Struct, frozen=True):
    """The number of redirects after a change."""

    total: int


class StoredRedirects(RedirectTotal, frozen=True, omit_defaults=True):
    """The number of redirects after some were stored.

    :ivar missing: Their targets that name a missing or hidden product, or a missing
        page, and are not redirected further.
    """

    missing: tuple[str, ...] = ()


class MissingTargets(msgspec.Struct, frozen=True):
    """The targets that name a missing or hidden product, or a missing page."""

    missing: tuple[str, ...]


class RedirectTarget(msgspec.Struct, frozen=True, omit_defaults=True):
    """The place to which an old address leads: an item's page, a path or a URL.

    :ivar choose: Whether the address names a hidden or removed item. ``item`` is then
        another variant of its product, and the customer has yet to choose one.
    """

    item: str | None = None
    target: str | None = None
    stale: bool = False
    choose: bool = False


class FormerCategories(msgspec.Struct, frozen=True):
    """The sorted paths of categories that no longer exist, but have a redirect."""

    categories: tuple[str, ...]


class CategoryHistory(msgspec.Struct, frozen=True):
    """The inventory's records of categories that were renamed or merged.

    :ivar renamed: The new path for each old one.
    :ivar redirected: The categories whose address is the source of a stored redirect.
    """

    renamed: dict[str, str]
    redirected: tuple[str, ...]


class RedirectFingerprints(msgspec.Struct, frozen=True):
    """A fingerprint (short hash) of every redirect's source.

    :ivar fingerprints: The fingerprints, or null if the caller already has those of the
        current ``revision``.
    """

    revision: int
    fingerprints: str | None
