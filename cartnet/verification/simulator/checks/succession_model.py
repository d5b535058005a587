"""A reference model of what a product keeps when it loses variants or its group.

It compares the items before and after a command. The workload hides and splits no item,
and changes no category in the commands that pass something on.
"""

from collections import defaultdict
from collections.abc import Mapping
from typing import Final

from cartnet.verification.price_model import Json
from cartnet.verification.simulator.checks.offers_model import OffersModel

_EDITS: Final = ("change_items", "remove_item")
COMMANDS: Final = (*_EDITS, "import_items", "commit_import")

_CATEGORY_FIELDS: Final = ("category", "extra_categories")

_Name = tuple[str, str]
"""The list of a selection that can name a product, and the name."""


def pass_on(
    offers: OffersModel, before: Mapping[str, Json], kind: str, now: int
) -> None:
    """Complete a command that has just changed the items, which were ``before``."""
    old, new = _by_product(before), _by_product(offers.items)
    successors = {
        product: target
        for product, ids in old.items()
        for target, members in new.items()
        if target not in old
        and set() < ids & offers.items.keys() == members & {*before}
    }
    for product, ids in old.items() if kind in _EDITS else ():
        remaining = new.get(successors.get(product, product), set())
        donors = [before[i] for i in sorted(ids - remaining) if _is_listed(before[i])]
        if (
            donors
            and remaining
            and not any(_is_listed(offers.items[i]) for i in remaining)
        ):
            heir = min(remaining)
            given = {
                name: donors[0][name] for name in _CATEGORY_FIELDS if name in donors[0]
            }
            offers.items[heir] = {**offers.items[heir], **given}
            offers.edits[heir].append((now, offers.items[heir]))
    if not successors:
        return
    for name, code in offers.codes.items():
        offers.codes[name] = _followed(code, successors)
    for name, sale in offers.sales.items():
        if sale["ends_at"] is None or offers.shown_at < sale["ends_at"]:
            offers.sales[name] = {
                **_followed(sale, successors),
                "excluded": _follow_names(sale["excluded"], successors),
                "earlier": [*sale.get("earlier", ()), (now, {**sale, "earlier": ()})],
            }


def _by_product(items: Mapping[str, Json]) -> dict[_Name, set[str]]:
    products: dict[_Name, set[str]] = defaultdict(set)
    for item, fields in items.items():
        group = fields.get("group")
        products[("groups", group) if group else ("items", item)].add(item)
    return dict(products)


def _is_listed(item: Json) -> bool:
    return any(item.get(name) for name in _CATEGORY_FIELDS)


def _followed(offer: Json, successors: Mapping[_Name, _Name]) -> Json:
    """Return a sale or a code with the successors in its selection."""
    kinds = "groups", "items"
    named = {(kind, name): 0 for kind in kinds for name in offer.get(kind, ())}
    names = _follow_names(named, successors)
    return {**offer, **{kind: [n for k, n in names if k == kind] for kind in kinds}}


def _follow_names(
    times: Mapping[_Name, int], successors: Mapping[_Name, _Name]
) -> dict[_Name, int]:
    """Give each successor its predecessor's time, and drop the emptied groups."""
    kept = {n: at for n, at in times.items() if n not in successors or n[0] == "items"}
    for name in filter(successors.__contains__, times):
        kept[successors[name]] = min(
            times[name], kept.get(successors[name], times[name])
        )
    return kept
