"""The page of an item, with its pictures, description, variants and reviews."""

import re
from collections.abc import Sequence
from operator import attrgetter
from typing import Final

from msgspec.structs import replace

from cartnet.base.categories import category_levels
from cartnet.base.errors import ApiError
from cartnet.base.excerpts import shorten_at_word
from cartnet.shop.catalogue.calls import GET_ITEM, GET_ITEMS
from cartnet.shop.search.calls import FIND_ITEMS, RESULTS_PER_PAGE_MAX
from cartnet.shop.settings.option_aliases import resolve_aliases
from cartnet.web.pages.catalogue import (
    CatalogueReader,
    DisplayItem,
    DisplayItems,
    is_outage,
)
from cartnet.web.pages.drops import earliest_time
from cartnet.web.pages.lists.listings import breadcrumbs
from cartnet.web.pages.option_filters import Swatches
from cartnet.web.pages.prices import delivery_time_note, list_price_note, price_note
from cartnet.web.pages.product_reviews import read_reviews, with_ratings
from cartnet.web.pages.related_products import related_products
from cartnet.web.pages.structured_data import breadcrumb_list, product_data
from cartnet.web.pages.templates import Link, Page
from cartnet.web.pages.urls import item_url, picture_url, with_query
from cartnet.web.pages.variants import VariantChoice
lazy from cartnet.web.pages.storefront import Visit

DESCRIPTION_CHARACTERS_SHOWN: Final = 200
"""Longer descriptions are cut after a word, to at most this length, for the head."""

VARIANTS_BY_OPTION_MAX: Final = 500
"""A product with at most this many variants gets a selector for each option, such as
size. A product with more lists its variants page by page.
"""

_DESCRIPTION_LOOKUPS_MAX: Final = 8
_PARAGRAPH_BREAK: Final = re.compile(r"\n\s*\n")


async def item_page(visit: Visit, item_id: str) -> Page | str:
    """Build an item's page, or return the path that the visitor should see instead."""
    item = await _read_item(visit.catalogue, item_id)
    after, choose = visit.query.get("after") or None, visit.query.get("choose")
    variants, next_variants = await _read_variants(visit.catalogue, item, after)
    has_all = not (after or next_variants)
    kept = filter(None, visit.query.get("keep", "").split(":"))
    names = resolve_aliases(visit.shop.option_aliases).names
    choice = VariantChoice(
        item,
        variants,
        choose if has_all else None,
        keep=[name for each in kept for name in names.group(each)],
        by_name=has_all,
    )
    in_stock = [each for each in choice.candidates if each.stock]
    if choose == "" and not choice.is_complete and len(in_stock) == 1:
        return item_url(in_stock[0].id)
    item = await _fill_from_variants(visit.catalogue, item, variants)
    offered = sorted(in_stock or choice.candidates, key=lambda each: each.price)
    # This is empty if any variant that the customer can still choose ships at once.
    preorder_date = min((each.preorder_date or "" for each in in_stock), default="")
    counted = [each for each in in_stock if preorder_date or not each.preorder_date]
    path = item_url(item.id)
    name = item.full_name if choice.is_complete and len(variants) > 1 else item.heading
    levels = category_levels(item.category or "")
    trail = [*breadcrumbs(levels), Link(item.heading, path)]
    summary = item.seo_description or shorten_at_word(
        item.description or item.name, DESCRIPTION_CHARACTERS_SHOWN
    )
    preview = visit.preview("product", item.seo_title or item.heading, summary)
    preview |= visit.preview_url(path if choose is None else f"{path}?choose")
    if item.gallery and visit.base_url:
        preview["og:image"] = picture_url(item.gallery[0], visit.base_url)
    paragraphs = map(str.strip, _PARAGRAPH_BREAK.split(item.description or ""))
    related = await related_products(visit.catalogue, item, visit.shop)
    item, *related = await with_ratings(visit, [item, *related])
    markdown = item.description_markdown
    return Page(
        "item.html",
        item.seo_title or name,
        {
            "item": item,
            "variant_ids": [each.id for each in variants] if variants[1:] else [],
            "trail": trail,
            "is_chosen": choice.is_complete,
            "options": choice.options(),
            "swatches": Swatches(visit.shop),
            "more_options_url": next_variants and with_query(path, after=next_variants),
            "cheapest": offered[0],
            "price_max": offered[-1].price,
            "stock": sum(each.stock for each in counted),
            "preorder_date": "" if visit.shop.closed else preorder_date,
            "available_from": earliest_time(
                choice.candidates if choice.is_complete else variants
            ),
            "price_note": price_note(visit.shop, item, offered),
            "delivery_time": delivery_time_note(visit.shop, counted),
            "manufacturer": visit.shop.manufacturer_text(item.brand),
            "description_html": markdown and await visit.markdown.render(markdown),
            "paragraphs": [each for each in paragraphs if each],
            "reviews": await read_reviews(visit, item),
            "related": related,
            "related_price_note": list_price_note(visit.shop, related),
        },
        " ".join(summary.split()),
        path,
        preview,
        (
            product_data(item, variants, visit.shop, visit.base_url),
            breadcrumb_list(trail, visit.base_url),
        ),
        title_has_shop_name=_has_words(item.seo_title, visit.shop.name),
    )


def _has_words(text: str | None, words: str) -> bool:
    """Return whether some whole words occur in a text, in any letter case."""
    if not text:
        return False
    return bool(re.search(rf"(?<!\w){re.escape(words)}(?!\w)", text, re.IGNORECASE))


async def _read_item(catalogue: CatalogueReader, item_id: str) -> DisplayItem:
    try:
        return await catalogue.read(GET_ITEM(item=item_id).decoded_as(DisplayItem))
    except ApiError as error:
        if not is_outage(error):
            raise
        # This process's item cache may have the item, though not its description.
        catalogue.is_stale = True
        cached = await catalogue.read_optional(
            GET_ITEMS(ids=(item_id,)).decoded_as(DisplayItems)
        )
        if cached is None or not cached.items:
            raise
        return cached.items[0]


async def _read_variants(
    catalogue: CatalogueReader, item: DisplayItem, after: str | None
) -> tuple[list[DisplayItem], str | None]:
    """Return the variants to show, including ``item``, and the cursor for any more."""
    variants: dict[str, DisplayItem] = {}
    is_paged = after is not None
    while item.group:
        search = FIND_ITEMS(
            group=item.group, after=after, limit=RESULTS_PER_PAGE_MAX, may_lag=True
        )
        found = await catalogue.read_optional(search.decoded_as(DisplayItems))
        if found is None:
            break
        variants |= {each.id: each for each in found.items}
        after = found.next
        total = max(found.total, len(variants))
        if after is None or is_paged or total > VARIANTS_BY_OPTION_MAX:
            break
    # The item is on another page of variants, or the search index is behind.
    if item.id not in variants:
        return [item, *variants.values()], after if variants else None
    return list((variants | {item.id: item}).values()), after


async def _fill_from_variants(
    catalogue: CatalogueReader, item: DisplayItem, variants: Sequence[DisplayItem]
) -> DisplayItem:
    """Take a missing description, title, brand, category or pictures from a variant.

    Imported files usually have them only for a product's first variant. Missing texts
    for search engines come from the variants that are read for the description.
    """
    others = [each for each in variants if each.id != item.id]
    described = item
    # A removed variant's texts pass to the lowest id, if the variants have no order.
    lowest = sorted(others, key=attrgetter("id"))[:1]
    for each in {e.id: e for e in others[:_DESCRIPTION_LOOKUPS_MAX] + lowest}.values():
        if described.description or described.description_markdown:
            break
        found = await catalogue.read_optional(
            GET_ITEM(item=each.id).decoded_as(DisplayItem)
        )
        described = found or item
        item = replace(
            item,
            seo_title=item.seo_title or described.seo_title,
            seo_description=item.seo_description or described.seo_description,
        )
    item = replace(
        item,
        description=described.description,
        description_markdown=described.description_markdown,
    )
    return inherit(item, others)


def inherit(item: DisplayItem, others: Sequence[DisplayItem]) -> DisplayItem:
    """Fill in the details that an item lacks from its product's other variants."""
    # Prefer the pictures of a variant that has, for example, the same colour.
    pictured = max(
        (each for each in (item, *others) if each.gallery),
        key=lambda each: len(each.options.items() & item.options.items()),
        default=item,
    )
    shared = {
        name: next(filter(None, map(attrgetter(name), (item, *others))), None)
        for name in ("title", "brand", "category", "description")
    }
    return replace(item, pictures=pictured.gallery, **shared)
