"""Translates the classes, categories and pictures that an app gives a product."""

from collections.abc import Mapping
from string import punctuation
from typing import Any, Final
from urllib.parse import quote

from cartnet.base.limits import ITEM_PICTURES_MAX
from cartnet.shop.catalogue.calls import FIND_PICTURE_COPIES
from cartnet.shop.catalogue.details import EXTRA_CATEGORIES_MAX
from cartnet.shop.pictures.links import LINK
from cartnet.shop.pictures.names import NAME
from cartnet.shop.product_ids.calls import GET_CATEGORY_PATHS
from cartnet.shop.settings.entries import STANDARD_CLASS
from cartnet.shop.settings.tax_classes import shop_class
from cartnet.web.pages.urls import picture_url
from cartnet.web.woocommerce.product_body import shipping_class_id
from cartnet.web.woocommerce.shipping_classes import find_class
from cartnet.web.woocommerce.wire import AppRequest, invalid, is_changed, to_integer

DETAILS: Final = ("tax_class", "shipping_class", "categories", "images", "image")

_READ_CHARACTERS_MAX: Final = 10_000  # The shop refuses even much shorter links.


async def details_change(
    request: AppRequest, current: Mapping[str, Any], *, clears_class: bool
) -> dict[str, Any]:
    """Return the arguments of ``change_items`` for the :data:`DETAILS` that differ.

    :param clears_class: Whether the request's empty ``shipping_class`` counts.
    """
    new = {}
    change: dict[str, Any] = {}
    for name in DETAILS:
        value = request.body.get(name)
        if not is_changed(value, current.get(name)):
            continue
        if not _is_empty(value):
            new[name] = value
        elif name == "shipping_class" and clears_class:
            change[name] = ""
        elif current.get(name):
            # Many programs send an empty value for every field that they do not manage.
            request.ignore(f"The field {name} was ignored, because it is empty.")
    if "shipping_class" in new:
        chosen = await find_class(request, new["shipping_class"])
        if shipping_class_id(chosen) != current.get("shipping_class_id"):
            change["shipping_class"] = chosen
    elif (number := request.body.get("shipping_class_id")) and is_changed(
        number, current.get("shipping_class_id")
    ):
        request.ignore("The field shipping_class_id was ignored. Send shipping_class.")
    if "tax_class" in new:
        change |= _tax_class(request, new["tax_class"], current)
    if "categories" in new:
        change |= await _categories(request, new["categories"], current)
    if "images" in new or "image" in new:
        pictures = await _pictures(request, new.get("images") or [new["image"]])
        # A link differs from the shop's copy of it, and yet changes nothing.
        urls = [picture_url(each, request.site.url) for each in pictures]
        shown = [each["src"] for each in current.get("images", ())]
        if "images" in new and urls != shown:
            change["pictures"] = pictures
        elif urls[:1] != shown[:1]:
            change["picture"] = pictures[0]
    return change


def _is_empty(value: object) -> bool:
    entries = value if isinstance(value, list) else [value]
    return not any(any(e.values()) if isinstance(e, dict) else e for e in entries)


def _tax_class(
    request: AppRequest, name: object, current: Mapping[str, Any]
) -> dict[str, object]:
    rates = request.site.settings.tax_rates
    classes = list(dict.fromkeys((STANDARD_CLASS, *(each.tax_class for each in rates))))
    if name == "parent":
        request.ignore("The tax_class parent was ignored. Variations keep their own.")
        return {}
    if isinstance(name, str):
        name = shop_class(name, classes)
    if name == (current["tax_class"] or STANDARD_CLASS):
        return {}
    if name not in classes:
        raise invalid(f"tax_class must be a class with a rate: {', '.join(classes)}.")
    return {"tax_class": name}


async def _categories(
    request: AppRequest, written: object, current: Mapping[str, Any]
) -> dict[str, object]:
    entries = _objects("categories", written, "id", 1 + EXTRA_CATEGORIES_MAX)
    wanted = dict.fromkeys(to_integer("A category's id", e["id"]) for e in entries)
    present = [each["id"] for each in current["categories"]]
    if set(wanted) == set(present):
        return {}
    # WooCommerce has no main category, so the present one stays first.
    ids = sorted(wanted, key=lambda each: each not in present[:1])
    paths = await request.ask_inventory(GET_CATEGORY_PATHS(ids=tuple(ids)))
    if unknown := [each for each in ids if each not in paths]:
        raise invalid(f"No category has the id {unknown[0]}. See products/categories.")
    main, *extra = (paths[each] for each in ids)
    return {"category": main, "extra_categories": extra}


async def _pictures(request: AppRequest, written: object) -> list[str]:
    """Return links, as an import would, or the shop's own pictures. Fetch nothing."""
    pictures = []
    for image in _objects("images", written, "src", ITEM_PICTURES_MAX):
        url = quote(str(image["src"]).strip()[:_READ_CHARACTERS_MAX], safe=punctuation)
        if not LINK.fullmatch(url):
            raise invalid("The src of an image must be an https:// address.")
        name = url.removeprefix(f"{request.site.url}/pictures/")
        pictures.append(name if NAME.fullmatch(name) else url)
        if image.get("name") or image.get("alt"):
            request.ignore("The name and alt of images were ignored.")
    if urls := tuple(filter(LINK.fullmatch, pictures)):
        copies = (await request.send(FIND_PICTURE_COPIES(urls=urls))).copies
        pictures = [copies.get(each, each) for each in pictures]
    if any(each.startswith("http:") for each in pictures):
        request.ignore(
            "Browsers do not show images from http:// addresses. Run cartnet"
            " copy-pictures, or send https:// addresses."
        )
    return list(dict.fromkeys(pictures))


def _objects(name: str, written: object, key: str, most: int) -> list[dict[str, Any]]:
    if (
        isinstance(written, list)
        and len(written) <= most
        and all(isinstance(each, dict) and each.get(key) for each in written)
    ):
        return written
    raise invalid(f"{name} must be a list of at most {most} objects, each with {key}.")
