"""The part of a shop that a workload may use."""

from dataclasses import dataclass
from typing import Any, Final

Stock = tuple[tuple[str, int, int], ...]
"""An (item, price, stock) tuple for each item, sorted by item."""

INITIAL_STOCK: Final[Stock] = (("A", 100, 100), ("B", 250, 100), ("C", 999, 100))
"""The inventory of a new or freshly reset shop."""


@dataclass(frozen=True)
class Scope:
    """The accounts and items that only this workload uses.

    :ivar prefix: the prefix of their names.
    :ivar secret: a suffix that makes passwords unguessable, because the accounts
        outlive the workload.
    :ivar items: the items to buy. The last one is repeatedly removed and added again.
    :ivar counted: the items whose stock is only changed by relative amounts, so that
        their total supply can be computed from the recorded calls (guarantee S7).
    :ivar names: the number of usernames that shoppers race to register.
    :ivar probes: the most accounts that may be created, for each shard, to test that
        shards accept writes.
    :ivar exclusive: whether the workload has the shop to itself and may reset it.
    :ivar initial: the initial price and stock of the items.
    """

    prefix: str = ""
    secret: str = ""
    items: tuple[str, ...] = ("A", "B", "C", "D")
    counted: frozenset[str] = frozenset()
    names: int = 12
    probes: int = 60
    exclusive: bool = True
    initial: Stock = INITIAL_STOCK

    @classmethod
    def in_shared_shop(cls, prefix: str, secret: str) -> Scope:
        """Create a scope within a shop that other customers use at the same time."""
        items = tuple(f"{prefix}{letter}" for letter in "ABCD")
        counted = frozenset(items[:2])
        return cls(prefix, secret, items, counted, 2, 12, exclusive=False, initial=())

    def password(self, owner: str) -> str:
        return f"password of {owner}{self.secret}"

    def filter_response(self, response: Any) -> Any:
        """Remove the items outside this scope from an inventory response."""
        if self.exclusive or "revision" not in response:
            return response
        own = [each for each in response["items"] if self.has_item(each["id"])]
        return {**response, "items": own}

    def has_item(self, item: str) -> bool:
        return self.exclusive or item in self.items
