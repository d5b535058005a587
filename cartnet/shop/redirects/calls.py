"""API calls and their arguments for redirects."""

from typing import Annotated, Final

from msgspec import Meta

from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.annotations import Logged, Trusted
from cartnet.shop.api.arguments import NoArguments, list_of
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import Revision, SingleLine
from cartnet.shop.redirects import former_categories, lookup, rules, targets
from cartnet.shop.redirects.commands import ClearRedirects, PutRedirects, RemoveRedirect
from cartnet.shop.redirects.paths import to_ascii
from cartnet.shop.redirects.results import (
    CategoryHistory,
    FormerCategories,
    MissingTargets,
    RedirectFingerprints,
    RedirectList,
    RedirectTarget,
    RedirectTotal,
    StoredRedirects,
)
from cartnet.shop.redirects.rules import REDIRECTS_PER_CALL_MAX

REDIRECT_CHARACTERS_MAX: Final = 1_000
"""The longest source or target of a redirect, when it is percent-encoded."""

REQUESTED_CHARACTERS_MAX: Final = 4_000
"""The longest path for which a redirect is looked up. It has room for an item's handle
(its name in URLs), percent-encoded.
"""

# Reject //host and /\host, which browsers treat as links to another site.
_PATH: Final = r"/([!-.0-\[\]-~][!-\[\]-~]*)?"
_URL: Final = r"https?://[A-Za-z0-9][A-Za-z0-9.-]*(:[0-9]{1,5})?([/?#][!-\[\]-~]*)?"

ShopPath = Annotated[
    str,
    Meta(
        pattern=rf"\A{_PATH}\Z",
        max_length=REDIRECT_CHARACTERS_MAX,
        description=f"a percent-encoded path of at most {REDIRECT_CHARACTERS_MAX}"
        " characters that starts with one slash and has no backslash",
    ),
]
Target = Annotated[
    str,
    Meta(
        pattern=rf"\A({_PATH}|{_URL})\Z",
        max_length=REDIRECT_CHARACTERS_MAX,
        description="a percent-encoded path that starts with one slash, or an http(s)"
        f" URL, of at most {REDIRECT_CHARACTERS_MAX} characters without a backslash",
    ),
]
RequestedPath = Annotated[
    str,
    Meta(
        pattern=r"\A/[!-~]*\Z",
        max_length=REQUESTED_CHARACTERS_MAX,
        description=f"a percent-encoded path of at most {REQUESTED_CHARACTERS_MAX}"
        " characters",
    ),
]


class RedirectArgs(Arguments, frozen=True):
    """A redirect from an old path to a new path or URL."""

    source: ShopPath
    target: Target


class PutRedirectsArgs(Arguments, frozen=True):
    redirects: Annotated[
        tuple[RedirectArgs, ...], list_of(REDIRECTS_PER_CALL_MAX, "redirects")
    ]
    by: Trusted[SingleLine] | None = None


class RemoveRedirectArgs(Arguments, frozen=True):
    source: Logged[ShopPath]
    by: Trusted[SingleLine] | None = None


class ClearRedirectsArgs(Arguments, frozen=True):
    by: Trusted[SingleLine] | None = None


class ListRedirectsArgs(Arguments, frozen=True):
    after: ShopPath | None = None
    search: SingleLine | None = None


class FindRedirectArgs(Arguments, frozen=True):
    path: RequestedPath


class CheckTargetsArgs(Arguments, frozen=True):
    targets: Annotated[tuple[ShopPath, ...], list_of(REDIRECTS_PER_CALL_MAX, "paths")]


class FingerprintsArgs(Arguments, frozen=True):
    revision: Revision


FIND_REDIRECT: Final = Call(
    "find_redirect",
    FindRedirectArgs,
    "anyone",
    "Find the `item`, or the `target` path or URL, to which an old URL redirects."
    " Besides the stored redirects, it recognises Shopify's product addresses and"
    " WooCommerce's `/product/SLUG/`. Unlike the storefront, it does not recognise"
    " other product addresses, or those of categories. The address of a hidden or"
    " removed item leads to a visible variant of its product",
    RedirectTarget,
    http="GET /redirects/find",
    errors=("not_found",),
    is_read=True,
    group="inventory",
    query=lambda tables, args: lookup.find_target(tables, args.path),
)

LIST_FORMER_CATEGORIES: Final = Call(
    "list_former_categories",
    NoArguments,
    "anyone",
    "List the categories that were renamed or merged. These are the old paths of"
    " visible categories and their subcategories, and the sources of redirects under"
    " `/categories/`. `find_redirect` says where each one leads",
    FormerCategories,
    http="GET /categories/former",
    is_read=True,
    is_large=True,
    group="router",
)

LIST_REDIRECTS: Final = Call(
    "list_redirects",
    ListRedirectsArgs,
    "staff",
    "List the redirects, one page at a time. The page starts after the source given in"
    " `after`. With `search`, list only redirects whose source or target contains that"
    " text",
    RedirectList,
    http="GET /redirects",
    right="settings",
    is_large=True,
    group="inventory",
    query=lambda tables, args: rules.list_page(
        tables, args.after, args.search and to_ascii(args.search)
    ),
)

PUT_REDIRECTS: Final = Call(
    "put_redirects",
    PutRedirectsArgs,
    "staff",
    "Add redirects, or change their targets. A target may be on another site. Unlike"
    " an upload, the call accepts redirects that form a loop, whose addresses still"
    " get status 404",
    StoredRedirects,
    http="POST /redirects",
    errors=("conflict", "too_large"),
    right="settings",
    group="inventory",
    command=PutRedirects,
)

CHECK_REDIRECT_TARGETS: Final = Call(
    "check_redirect_targets",
    CheckTargetsArgs,
    "staff",
    "List the paths that name a missing or hidden product, or a missing page",
    MissingTargets,
    right="settings",
    is_large=True,
    group="inventory",
    query=lambda tables, args: MissingTargets(
        targets.find_missing(tables, args.targets)
    ),
)

REMOVE_REDIRECT: Final = Call(
    "remove_redirect",
    RemoveRedirectArgs,
    "staff",
    "Remove a redirect",
    RedirectTotal,
    http="POST /redirects/remove",
    errors=("not_found", "conflict"),
    right="settings",
    group="inventory",
    command=RemoveRedirect,
)

CLEAR_REDIRECTS: Final = Call(
    "clear_redirects",
    ClearRedirectsArgs,
    "staff",
    f"Remove the first {REDIRECTS_PER_CALL_MAX} redirects. To remove all, repeat this"
    " until `total` is 0",
    RedirectTotal,
    http="POST /redirects/clear",
    errors=("conflict",),
    right="settings",
    group="inventory",
    command=ClearRedirects,
)

GET_REDIRECT_FINGERPRINTS: Final = Call(
    "get_redirect_fingerprints",
    FingerprintsArgs,
    "replica",
    response=RedirectFingerprints,
    is_read=True,
    is_large=True,
    group="inventory",
    query=lambda tables, args: lookup.fingerprints(tables, args.revision),
)

GET_CATEGORY_HISTORY: Final = Call(
    "get_category_history",
    NoArguments,
    "replica",
    response=CategoryHistory,
    is_read=True,
    is_large=True,
    group="inventory",
    query=lambda tables, _: former_categories.read_history(tables),
)

CALLS: Final = (
    FIND_REDIRECT,
    LIST_FORMER_CATEGORIES,
    LIST_REDIRECTS,
    PUT_REDIRECTS,
    CHECK_REDIRECT_TARGETS,
    REMOVE_REDIRECT,
    CLEAR_REDIRECTS,
    GET_REDIRECT_FINGERPRINTS,
    GET_CATEGORY_HISTORY,
)
