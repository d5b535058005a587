"""Finds the tax class that a file's tax rate stands for."""

from collections.abc import Mapping
from typing import Any, NamedTuple

import msgspec

from cartnet.base.arithmetic import parse_percent
from cartnet.shop.settings.entries import STANDARD_CLASS, TaxRate


class HomeRates(NamedTuple):
    """The tax rates in the shop's own country or region, by tax class."""

    by_class: Mapping[str, str]

    @classmethod
    def from_shop(cls, shop: Mapping[str, Any]) -> HomeRates:
        """Read the rates from a response of ``get_shop``."""
        if flat := shop.get("tax"):
            return cls({STANDARD_CLASS: flat})
        saved = msgspec.convert(shop.get("tax_rates", ()), list[TaxRate])
        national = [each for each in saved if each.country == shop.get("country")]
        rates = [each for each in national if each.region == shop.get("region")] or [
            each for each in national if each.region is None
        ]
        return cls({each.tax_class: each.rate for each in rates})

    def find_class(self, rate: str, present: str) -> str | None:
        """Return the class that has a rate, or None if no single class does.

        Among several, the item's ``present`` class comes first, then the standard one.
        A rate of 0 selects no class, so that untaxed goods stay untaxed everywhere.
        """
        if not (wanted := parse_percent(rate)):
            return None
        names = [n for n, r in self.by_class.items() if parse_percent(r) == wanted]
        for name in (present, STANDARD_CLASS):
            if name in names:
                return name
        return names[0] if len(names) == 1 else None
