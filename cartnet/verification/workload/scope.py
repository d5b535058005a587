"""The part of a shop that a workload may use."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any, Final

Stock = tuple[tuple[str, int, int], ...]
"""An (item, price, stock) tuple for each item, sorted by item."""

FRESH: Final[Stock] = (("A", 100, 100), ("B", 250, 100), ("C", 999, 100))
"""The inventory of a new or freshly reset shop."""


@dataclass(frozen=True)
class Share:
    """The accounts and items that only this workload uses.

    :ivar prefix: the prefix of their names.
    :ivar secret: a suffix for passwords, because the accounts outlive the workload.
    :ivar items: the items to buy. The last one is repeatedly removed and added again.
    :ivar counted: the items whose stock the operator only changes by relative amounts,
        so that the total supply can be computed from the history (S7).
    :ivar names: the number of usernames that devices race to register.
    :ivar probes: the most accounts that the prober may create.
    :ivar exclusive: whether the workload has the shop to itself and may reset it.
    :ivar initial: the initial price and stock of the items.
    """

    prefix: str = ""
    secret: str = ""
    items: tuple[str, ...] = ("A", "B", "C", "D")
    counted: frozenset[str] = frozenset()
    names: int = 12
    probes: int = 100
    whole: bool = True
    initial: Stock = FRESH

    @classmethod
    def corner(cls, prefix: str, secret: str) -> Share:
        """Create a scope within a shop that other customers use at the same time."""
        items = tuple(f"{prefix}{letter}" for letter in "ABCD")
        counted = frozenset(items[:2])
        return cls(prefix, secret, items, counted, 2, 12, whole=False, initial=())

    def password(self, whose: str) -> str:
        return f"password of {whose}{self.secret}"

    def only(self, answer: Any) -> Any:
        """Remove the items outside this scope from an inventory response."""
        if self.whole or "revision" not in answer:
            return answer
        own = [each for each in answer["items"] if self.has(each["id"])]
        return {**answer, "items": own}

    def has(self, item: str) -> bool:
        return self.whole or item in self.items
