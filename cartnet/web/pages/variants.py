"""The links with which a customer chooses a variant, one named option at a time.

The page's URL holds everything that the customer has chosen so far. ``/items/ID`` names
a variant. With ``?choose=0.2``, the options at positions 0 and 2 (say, size and
material) are still open, meaning not chosen yet. The other options have the values of
that variant. With a bare ``?choose``, all options are open. A filtered list, which does
not know the positions, names the exceptions: ``?choose&keep=Size:Colour``.

Options are chosen separately only if the product has at most 500 variants, all with the
same option names and each with its own values. Otherwise the variants form one list.
"""

import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from math import prod

from cartnet.base.folded_text import fold_option
from cartnet.base.i18n import _
from cartnet.base.spellings import filter_name
from cartnet.shop.search.size_order import SizeOrder, main_sizes
from cartnet.web.pages.catalogue import DisplayItem
from cartnet.web.pages.urls import item_url


@dataclass(frozen=True)
class OptionValue:
    """The link for one value of an option, such as "XL".

    :ivar item: the variant that the link leads to, if it completes the choice.
    :ivar is_available: whether some variant combines this value with the values chosen
        for the other options.
    """

    name: str
    url: str
    item: DisplayItem | None
    is_current: bool
    is_available: bool
    is_sold_out: bool


@dataclass(frozen=True)
class Option:
    """A product option, such as the size, shown as a row with one link per value.

    :ivar name: None if the variants have no named options.
    :ivar reminder: the error for a customer who tries to buy without choosing.
    :ivar chosen: the chosen value, or None if the customer has not chosen one yet.
    :ivar shows_prices: whether the values differ in price.
    """

    name: str | None
    prompt: str
    reminder: str
    chosen: str | None
    values: list[OptionValue]
    shows_prices: bool


class VariantChoice:
    """The state of a customer's choice among the variants of a product.

    :ivar candidates: the variants that have all the values chosen so far.
    :param variants: the product's variants in display order, including ``item``.
    :param choose: the ``choose`` parameter of the address, if it has one.
    :param keep: the names of options that are already chosen.
    :param by_name: whether named options may be chosen separately.
    """

    def __init__(
        self,
        item: DisplayItem,
        variants: Sequence[DisplayItem],
        choose: str | None,
        *,
        keep: Iterable[str] = (),
        by_name: bool = True,
    ) -> None:
        self._item = item
        self._variants = variants
        self._names = _option_names(variants) if by_name else ()
        # Without named options there is one option, whose values are the ids.
        self._values = {
            each.id: [each.options[name] for name in self._names] or [each.id]
            for each in variants
        }
        self._positions = range(len(self._names) or 1)
        listed = (choose or "").split(".")
        named = {n for n in self._positions if str(n) in listed}
        self._open = set() if choose is None else named or set(self._positions)
        kept = set(map(fold_option, keep))
        folded = (fold_option(filter_name(name)) for name in self._names)
        self._open -= {n for n, name in enumerate(folded) if name in kept}
        self._open = {n for n in self._open if len(self._by_value(variants, n)) > 1}
        self.candidates = self._matching(self._open)
        if len(self.candidates) == 1:
            self._open = set()

    @property
    def is_complete(self) -> bool:
        return not self._open

    def options(self) -> list[Option]:
        if len(self._variants) == 1:
            return []
        return [self._option(n) for n in self._positions if not self._is_fixed(n)]

    def _is_fixed(self, position: int) -> bool:
        """Return whether all variants share a value that their labels do not name."""
        value, *others = self._by_value(self._variants, position)
        if others:
            return False
        labels = re.split(" / |, ", self._item.option or "")
        # Splitting the label would cut a value that contains a separator.
        has_separator = " / " in value or ", " in value
        return value not in labels and not has_separator

    def _matching(self, ignored: set[int]) -> list[DisplayItem]:
        """Return the variants that equal the item in all options but ``ignored``."""
        own = self._values[self._item.id]
        fixed = [n for n in self._positions if n not in ignored]
        return [
            each
            for each in self._variants
            if all(self._values[each.id][n] == own[n] for n in fixed)
        ]

    def _by_value(
        self, variants: Iterable[DisplayItem], position: int
    ) -> dict[str, list[DisplayItem]]:
        groups: dict[str, list[DisplayItem]] = {}
        for each in variants:
            groups.setdefault(self._values[each.id][position], []).append(each)
        return groups

    def _in_order(self, values: list[str]) -> list[str]:
        """Keep an option's values in the owner's order, or sort them if there is none.

        Sizes are sorted anyway if combinations are missing, because the first colour
        may lack the smallest size.
        """
        is_arranged = any(each.variant_position for each in self._variants)
        if not self._names:
            if is_arranged:
                return values
            labels = {each.id: each.option or each.name for each in self._variants}
            order = SizeOrder(labels.values())
            return sorted(values, key=lambda item: order.key(labels[item]))
        order = SizeOrder(values)
        counts = (len(self._by_value(self._variants, n)) for n in self._positions)
        has_gaps = prod(counts) > len(self._variants)
        if is_arranged and not (has_gaps and main_sizes(values)):
            return values
        return sorted(values, key=order.key)

    def _option(self, position: int) -> Option:
        everything = self._by_value(self._variants, position)
        available = self._by_value(self._matching(self._open | {position}), position)
        own = None if position in self._open else self._values[self._item.id][position]
        values = []
        for value in self._in_order(list(everything)):
            # If no variant combines this value with the other chosen values, its link
            # lets the customer choose the other options again.
            matches = available.get(value) or everything[value]
            still_open = self._open if value in available else set(self._positions)
            in_stock = [each for each in matches if each.stock]
            target = (in_stock or matches)[0]
            url = item_url(target.id)
            if len(matches) > 1:
                url += "?choose=" + ".".join(map(str, sorted(still_open - {position})))
            values.append(
                OptionValue(
                    name=value if self._names else target.option or target.name,
                    url=url,
                    item=target if len(matches) == 1 else None,
                    is_current=value == own,
                    is_available=value in available,
                    is_sold_out=not in_stock,
                )
            )
        name = (filter_name(self._names[position]) or None) if self._names else None
        prices = {each.item.price for each in values if each.item and each.is_available}
        prompt, reminder = _prompts(name, values)
        return Option(name, prompt, reminder, own, values, len(prices) > 1)


def _option_names(variants: Sequence[DisplayItem]) -> tuple[str, ...]:
    """Return the names of the variants' options, such as size and colour.

    The result is empty unless all variants have the same options, and each variant has
    a different combination of values.
    """
    names = variants[0].options.keys()
    if any(each.options.keys() != names for each in variants):
        return ()
    distinct = {tuple(each.options[name] for name in names) for each in variants}
    return tuple(names) if len(distinct) == len(variants) else ()


def _prompts(name: str | None, values: Iterable[OptionValue]) -> tuple[str, str]:
    if name is not None:
        named = {"option": name}
        return _("Choose %(option)s") % named, _("Choose %(option)s first.") % named
    if main_sizes([value.name for value in values]):
        return _("Choose a size"), _("Choose a size first.")
    return _("Choose an option"), _("Choose an option first.")
