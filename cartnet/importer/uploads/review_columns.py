"""Recognises the columns of a table of reviews by their titles."""

import re
from collections.abc import Sequence
from typing import Final, NamedTuple


def _simplify(title: str) -> str:
    return re.sub("[^a-z0-9]", "", title.lower())


def _by_title(**columns: str) -> dict[str, str]:
    """Map each of the columns' titles, which spaces separate, to its column."""
    return {
        _simplify(title): column
        for column, titles in columns.items()
        for title in titles.split()
    }


_COMMON: Final = _by_title(
    handle="product_handle handle",
    sku="product_sku sku",
    rating="rating meta_rating",
    date="review_date created_at date",
    name="reviewer_name author",
    title="title",
    text="body",
    reply="reply",
    status="curated state status",
)
_WITH_WORDPRESS: Final = _COMMON | _by_title(
    post="comment_post_id",
    date="comment_date",
    utc_date="comment_date_gmt",
    name="comment_author",
    text="comment_content",
    status="comment_approved",
    id="comment_id",
    parent="comment_parent",
)
_FALLBACKS: Final = _by_title(
    name="nickname", text="review", status="published approved"
)
"""The titles that count only if a table has no other title for their column.

Release 0.12.0 did not read them. If they took precedence, the reviews of a file that it
has read would get other fingerprints, and would be added again.
"""

_YOTPO: Final = _by_title(
    url="product_url",
    kind="review_type",
    rating="review_score",
    date="review_creation_date",
    name="reviewer_display_name display_name",
    title="review_title",
    text="review_content",
    reply="comment_content",
    is_reply_public="comment_public comment_published",
    status="review_status",
)
_YOTPO_SIGNS: Final = frozenset(
    {
        "reviewcontent",
        "reviewcreationdate",
        "reviewerdisplayname",
        "reviewscore",
        "reviewstatus",
    }
)
"""The titles of which any one shows that a table is Yotpo's."""

_WORDPRESS_SIGNS: Final = frozenset({"commentpostid", "commentauthor"})

_NEEDED: Final = {
    "rating": {"rating"},
    "review_date": {"date", "utc_date"},
    "product_handle or product_SKU": {"handle", "sku", "post", "url"},
}
"""The columns of which a table must have one, under the titles to suggest."""

NEEDED_TITLES: Final = tuple(_NEEDED)

_OTHER_TEXTS: Final = re.compile(
    "product|item|variant|name|location|address|url|link|picture|photo|image"
)
_REVIEW_TEXTS: Final = re.compile("review(?!e[rd])|comment|text|content|feedback")


class Columns(NamedTuple):
    """The columns that a row of titles names.

    :ivar positions: The index of each column that is read, such as ``text``.
    :ivar has_full_names: Whether the previous shop showed only a part of the names.
    :ivar old_positions: The positions that release 0.12.0 found. Empty if they are the
        same.
    """

    positions: dict[str, int]
    has_full_names: bool
    old_positions: dict[str, int]

    def list_missing(self) -> list[str]:
        """Return the titles that must be added to make this a table of reviews."""
        found = self.positions.keys()
        return [title for title, some in _NEEDED.items() if not some & found]


def find_columns(row: Sequence[str]) -> Columns:
    """Find the columns that a row of titles names."""
    titles = list(map(_simplify, row))
    # At Yotpo, a comment is the shop's reply. In WordPress, it is the review itself.
    is_yotpo = bool(_YOTPO_SIGNS & set(titles)) and _WORDPRESS_SIGNS.isdisjoint(titles)
    ranks = (_COMMON, _YOTPO) if is_yotpo else (_WITH_WORDPRESS,)
    positions = _find_positions(titles, *ranks, _FALLBACKS)
    old = _find_positions(titles, _WITH_WORDPRESS)
    return Columns(positions, "reviewername" in titles, {} if old == positions else old)


def _find_positions(titles: Sequence[str], *ranks: dict[str, str]) -> dict[str, int]:
    """Return each column's index. An earlier rank wins, and then the left title."""
    positions: dict[str, int] = {}
    for known in ranks:
        for at, title in enumerate(titles):
            if title in known:
                positions.setdefault(known[title], at)
    return positions


def find_comment_column(field: str) -> str | None:
    """Return the column for a field of a comment in WordPress's export."""
    return _WITH_WORDPRESS.get(_simplify(field))


def is_title(text: str) -> bool:
    title = _simplify(text)
    return any(title in known for known in (_WITH_WORDPRESS, _FALLBACKS, _YOTPO))


def may_hold_reviews(title: str) -> bool:
    """Return False if an unknown title names something else, such as a product."""
    title = _simplify(title)
    return bool(_REVIEW_TEXTS.search(title)) or not _OTHER_TEXTS.search(title)
