"""API calls and their arguments for pages that staff write, such as the terms."""

from typing import Annotated, Final, cast

from msgspec import Meta

from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.annotations import Logged, Trusted
from cartnet.shop.api.arguments import NoArguments
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import SingleLine, Total
from cartnet.shop.pages import rules
from cartnet.shop.pages.commands import PutPage, RemovePage
from cartnet.shop.pages.results import ContentPage, PageList, PagePreview

PAGE_CHARACTERS_MAX: Final = 50_000
"""The longest text of one of the shop's own pages. It must also fit in one request."""

SLUG_CHARACTERS_MAX: Final = 64
"""The maximum length of a page's slug, the last segment of its URL."""

SLUG: Final = f"[a-z0-9][a-z0-9-]{{0,{SLUG_CHARACTERS_MAX - 1}}}"
"""The pattern of the last segment of a page's address."""

Slug = Annotated[
    str,
    Meta(
        pattern=rf"\A{SLUG}\Z",
        description=f"1 to {SLUG_CHARACTERS_MAX} characters of a-z 0-9 -, such as"
        " terms, not starting with a hyphen",
    ),
]
Markdown = Annotated[
    str,
    Meta(
        pattern=r"\A[^\x00-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f]*\Z",
        max_length=PAGE_CHARACTERS_MAX,
        description=f"Markdown of at most {PAGE_CHARACTERS_MAX} characters, without"
        " control characters",
    ),
]


class GetPage(Arguments, frozen=True):
    slug: Slug


class PreviewPage(Arguments, frozen=True):
    text: Markdown


class PutPageArgs(Arguments, frozen=True):
    """The arguments of ``put_page``.

    :ivar expected_version: The ``version`` from ``get_page``, or 0 for a new page. If
        somebody has changed the page since then, the call fails with ``conflict``.
    """

    slug: Logged[Slug]
    title: SingleLine
    text: Markdown
    expected_version: Total | None = None
    by: Trusted[SingleLine] | None = None


class RemovePageArgs(Arguments, frozen=True):
    """The arguments of ``remove_page``.

    :ivar expected_version: The ``version`` from ``get_page``. If somebody has changed
        the page since then, the call fails with ``conflict``.
    """

    slug: Logged[Slug]
    expected_version: Total | None = None
    by: Trusted[SingleLine] | None = None


LIST_PAGES: Final = Call(
    "list_pages",
    NoArguments,
    "anyone",
    "List the shop's own pages",
    PageList,
    http="GET /pages",
    is_read=True,
    group="inventory",
    query=lambda tables, _: rules.list_all(tables),
)

GET_PAGE: Final = Call(
    "get_page",
    GetPage,
    "anyone",
    "Get a page's `text` in Markdown, and its rendered `html`",
    ContentPage,
    http="GET /pages/{slug}",
    errors=("not_found",),
    is_read=True,
    is_large=True,
    group="inventory",
    # The balancer adds the HTML and the version.
    query=lambda tables, args: cast("ContentPage", rules.get(tables, args.slug)),
)

PUT_PAGE: Final = Call(
    "put_page",
    PutPageArgs,
    "staff",
    "Create or replace the page at `/pages/SLUG`. Every stored page is public, and"
    " listed in the sitemap. To link to it from the footer, add it to the setting"
    " `pages`",
    http="PUT /pages/{slug}",
    errors=("conflict", "too_large"),
    right="settings",
    group="inventory",
    command=PutPage,
)

REMOVE_PAGE: Final = Call(
    "remove_page",
    RemovePageArgs,
    "staff",
    "Remove a page. Links to it in the setting `pages` are not removed",
    http="DELETE /pages/{slug}",
    errors=("not_found", "conflict"),
    right="settings",
    group="inventory",
    command=RemovePage,
)

PREVIEW_PAGE: Final = Call(
    "preview_page",
    PreviewPage,
    "staff",
    "Render Markdown as a page would show it, and save nothing",
    PagePreview,
    http="POST /page-preview",
    right="settings",
    is_large=True,
    group="router",
)

PREVIEW_DESCRIPTION: Final = Call(
    "preview_description",
    PreviewPage,
    "staff",
    "Render Markdown as an item's description, and save nothing",
    PagePreview,
    http="POST /description-preview",
    right="catalogue",
    is_large=True,
    group="router",
)

CALLS: Final = (
    LIST_PAGES,
    GET_PAGE,
    PUT_PAGE,
    REMOVE_PAGE,
    PREVIEW_PAGE,
    PREVIEW_DESCRIPTION,
)
