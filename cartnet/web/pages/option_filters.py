"""The checkboxes that filter a list by options such as size, and colour swatches."""

from collections.abc import Iterable, Mapping
from functools import cache, lru_cache
from typing import NamedTuple

from cartnet.base.folded_text import fold_option
from cartnet.base.i18n import _
from cartnet.shop.api.field_types import is_valid
from cartnet.shop.search.calls import OPTION_FILTERS_MAX, OptionFilter
from cartnet.shop.search.results import OptionValues
from cartnet.shop.search.size_order import SizeOrder
from cartnet.shop.settings.entries import OptionAlias, Swatch
from cartnet.shop.settings.model import Settings
from cartnet.shop.settings.option_aliases import resolve_aliases
from cartnet.web.pages.catalogue import DisplayItem
from cartnet.web.pages.urls import OPTIONS_SEPARATOR


class Swatches:
    """The colours that the owner has given to option values.

    A value without a colour takes that of a spelling that it is merged with.
    """

    def __init__(self, shop: Settings) -> None:
        self._colours = _colours(shop.swatches, shop.option_aliases)
        self._fold = cache(fold_option)  # A list's cards repeat the same few values.

    def colour_of(self, value: str) -> str | None:
        return self._colours.get(self._fold(value)) if self._colours else None

    def colours_of(self, product: DisplayItem) -> dict[str, str]:
        """Return the colour of each value of a product's first option that has any.

        A value without a swatch has the colour ``""``.
        """
        if not self._colours:
            return {}
        own = {name: (value,) for name, value in product.options.items()}
        for values in (product.variant_options or own).values():
            if any(map(self.colour_of, values)):
                return {value: self.colour_of(value) or "" for value in values}
        return {}


@lru_cache(maxsize=4)
def _colours(
    swatches: tuple[Swatch, ...], aliases: tuple[OptionAlias, ...]
) -> Mapping[str, str]:
    """Return each folded value's own colour, or else that of a merged spelling."""
    own = {fold_option(each.value): each.colour for each in swatches}
    shared: dict[str, str] = {}
    for alias in aliases:
        if not alias.option:
            continue  # It merges the names of options, not values.
        keys = [fold_option(each) for each in resolve_aliases(aliases).group(alias)]
        if colour := next((own[key] for key in keys if key in own), None):
            shared |= dict.fromkeys(keys, colour)
    return shared | own


class Checkbox(NamedTuple):
    """The checkbox for one value of an option."""

    value: str
    is_ticked: bool


class OptionSelection:
    """The option values that a visitor has ticked, according to a page's query.

    Options that the shop does not filter by are ignored, so old bookmarks still work.
    Merged spellings count as the one that filters show.

    :ivar ticked: the values in the form that ``find_items`` takes, such as ``Size:M``.
    :ivar error: a message for the visitor, if ``find_items`` would refuse the query.
    """

    def __init__(self, shop: Settings, query: Mapping[str, str]) -> None:
        aliases = resolve_aliases(shop.option_aliases)
        shown = map(aliases.names.shown, shop.filter_options)
        names = {fold_option(name): name for name in shown}
        # For each option, this maps the folded values to their spelling in the query.
        self._values: dict[str, dict[str, str]] = {name: {} for name in names.values()}
        self.error: str | None = None
        requested = query.get("options") if names else None
        for text in requested.split(OPTIONS_SEPARATOR) if requested else ():
            if not is_valid(text, OptionFilter):
                self.error = _("This link has an invalid filter. Please choose again.")
                continue
            name, value = text.split(":", 1)
            if known := names.get(aliases.names.key(name)):
                value = aliases.values(name).shown(value)
                self._values[known].setdefault(fold_option(value), value)
        self.ticked = tuple(
            f"{name}:{value}"
            for name, values in self._values.items()
            for value in values.values()
        )
        if len(self.ticked) > OPTION_FILTERS_MAX:
            message = _("Too many filters are selected. Choose at most %(count)s.")
            self.error = message % {"count": OPTION_FILTERS_MAX}

    @property
    def status(self) -> int:
        """The HTTP status of a page with this selection."""
        return 400 if self.error else 200

    @property
    def decided_names(self) -> list[str]:
        """The names of the options that have exactly one ticked value."""
        return [name for name, values in self._values.items() if len(values) == 1]

    def checkboxes(self, found: Iterable[OptionValues]) -> dict[str, list[Checkbox]]:
        """Return the checkboxes of each option that has any, in the owner's order.

        A ticked value is listed even if no product has it, so that it can be unticked.
        """
        offered = {fold_option(each.name): each.values for each in found}
        groups = {}
        for name, ticked in self._values.items():
            in_stock = offered.get(fold_option(name), ())
            values = ticked | {fold_option(value): value for value in in_stock}
            boxes = [Checkbox(value, key in ticked) for key, value in values.items()]
            if boxes:
                order = SizeOrder(values.values())
                groups[name] = sorted(boxes, key=lambda b: (order.key(b.value), b))
        return groups
