"""Passes a change of a variable product on to its variations."""

from collections.abc import Sequence
from typing import Any, Final

from cartnet.base.limits import ITEM_IDS_MAX, ITEM_PICTURES_MAX
from cartnet.shop.catalogue.calls import CHANGE_ITEMS
from cartnet.shop.product_ids.calls import MARK_HIDDEN, PageProductsArgs
from cartnet.shop.product_ids.tables import HIDDEN_ALONE, HIDDEN_WITH_PRODUCT
from cartnet.web.woocommerce.product_reader import Entry, read_entries
from cartnet.web.woocommerce.wire import AppRequest

_SIBLINGS_COMPARED: Final = 100


async def change_variations(
    request: AppRequest, parent: Entry, change: dict[str, Any]
) -> list[Entry]:
    """Apply the arguments of ``change_items``, and return the variations."""
    count = len(parent.body["variations"])
    args = PageProductsArgs(("variation",), parents=(parent.row.id,), limit=count)
    variations, _ = await read_entries(request, args)
    # The variation that represents the product changes last. Otherwise the repeat
    # of an interrupted request would find nothing left to do.
    variations.sort(key=lambda each: each.body["permalink"] == parent.body["permalink"])
    shared = {name: value for name, value in change.items() if name != "hidden"}
    if "pictures" in shared:
        for own, group in _by_own_picture(variations, shared["pictures"]).items():
            pictures = list(dict.fromkeys((*own, *shared["pictures"])))
            await _send(
                request, group, shared | {"pictures": pictures[:ITEM_PICTURES_MAX]}
            )
    elif shared:
        await _send(request, variations, shared)
    if "hidden" in change:
        await (_hide if change["hidden"] else _publish)(request, variations)
    return variations


async def with_own_picture(request: AppRequest, item: Entry, picture: str) -> list[str]:
    """Return an item's pictures with a new first one, keeping the shared ones."""
    pictures = _pictures_of(item)
    siblings = await _siblings(request, item) if pictures else []
    if not siblings or any(pictures[0] not in _pictures_of(each) for each in siblings):
        pictures = pictures[1:]
    return list(dict.fromkeys((picture, *pictures)))[:ITEM_PICTURES_MAX]


async def clears_shipping_class(request: AppRequest, entry: Entry) -> bool:
    """Return whether a request's ``shipping_class`` is empty, and means "no class".

    Many apps send an empty class by default, so it counts only from the app that has
    set the present one. On a variation it means "the product's class", which is taken
    to be the present one if another variation has that too.
    """
    is_own = entry.product and entry.product.shipping_class_app == request.app.name
    if not is_own or request.body.get("shipping_class") != "":
        return False
    others = {each.body["shipping_class"] for each in await _siblings(request, entry)}
    return entry.body["shipping_class"] not in others


async def _siblings(request: AppRequest, item: Entry) -> list[Entry]:
    """Return some other variations of an item's product."""
    if not (parent := item.row.parent_id):
        return []
    args = PageProductsArgs(
        ("variation",), (), (item.row.id,), (parent,), limit=_SIBLINGS_COMPARED
    )
    return (await read_entries(request, args))[0]


def is_hidden(entry: Entry) -> bool:
    return bool(entry.product and entry.product.item.hidden)


def _pictures_of(entry: Entry) -> tuple[str, ...]:
    assert entry.product is not None, "the entry is no category"
    item = entry.product.item
    return item.pictures or tuple(filter(None, [item.picture]))


def _by_own_picture(
    variations: Sequence[Entry], gallery: Sequence[str]
) -> dict[tuple[str, ...], list[Entry]]:
    """Group variations by the picture that tells them apart, which stays their first.

    The group of the last variation comes last.
    """
    lists = list(map(_pictures_of, variations))
    are_alike = len({each[:1] for each in lists}) == 1
    replaced = set.intersection(*map(set, lists)).difference(gallery) if lists else ()
    groups: dict[tuple[str, ...], list[Entry]] = {}
    for variation, pictures in zip(variations, lists, strict=True):
        own = tuple(p for p in pictures[:1] if not are_alike and p not in replaced)
        groups[own] = groups.pop(own, [])
        groups[own].append(variation)
    return groups


async def _hide(request: AppRequest, variations: Sequence[Entry]) -> None:
    if shown := [each for each in variations if not is_hidden(each)]:
        hidden = [each for each in variations if is_hidden(each)]
        unmarked = [each for each in hidden if not each.row.hidden_as]
        await mark_hidden(request, unmarked, HIDDEN_ALONE)
        await mark_hidden(request, shown, HIDDEN_WITH_PRODUCT)
        await _send(request, shown, {"hidden": True})


async def _publish(request: AppRequest, variations: Sequence[Entry]) -> None:
    """Show what an app hid with the product, or else one that staff have hidden."""
    hidden = [each for each in variations if is_hidden(each)]
    due = [each for each in hidden if each.row.hidden_as == HIDDEN_WITH_PRODUCT]
    if not due and len(hidden) == len(variations):
        due = [each for each in hidden if each.row.hidden_as != HIDDEN_ALONE]
        await mark_hidden(request, due, HIDDEN_WITH_PRODUCT)  # In case of a repeat.
        if not due:
            request.ignore(
                "The status publish was ignored, because each of the product's"
                " variations was hidden separately. Publish the variations."
            )
    await _send(request, due, {"hidden": False})


async def mark_hidden(
    request: AppRequest, variations: Sequence[Entry], how: int
) -> None:
    """Record why variations are hidden."""
    for skus in _in_batches(variations):
        await request.ask_inventory(MARK_HIDDEN(items=skus, hidden_as=how))


async def _send(request: AppRequest, variations: Sequence[Entry], change: Any) -> None:
    for skus in _in_batches(variations):
        await request.send(CHANGE_ITEMS(items=(change | {"ids": skus},)))


def _in_batches(variations: Sequence[Entry]) -> list[tuple[str, ...]]:
    skus = tuple(each.row.name for each in variations)
    return [skus[at : at + ITEM_IDS_MAX] for at in range(0, len(skus), ITEM_IDS_MAX)]
