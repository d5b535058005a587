"""Tables for redirects."""

import msgspec

from cartnet.replication.objects.layout import stored


@stored(
    "redirects",
    "digest",
    indexes=("redirects_by_source ON redirects (source COLLATE BINARY)",),
)
class RedirectRow(msgspec.Struct, frozen=True, gc=False):
    """A redirect from a URL of the owner's previous shop.

    :ivar digest: The hash of ``source``, which is the same for all of its spellings.
    :ivar source: The old address, as the owner has spelt it.
    """

    digest: str
    source: str
    target: str


@stored("redirect_summary", "id")
class RedirectSummaryRow(msgspec.Struct, frozen=True, gc=False):
    """The number of redirects, and the log index of their latest change."""

    id: int
    total: int
    revision: int
