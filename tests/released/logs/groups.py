"""A shop's groups, and the release's commands for them."""

from collections.abc import Callable
from functools import cache
from random import Random
from types import SimpleNamespace
from typing import Any, Final

from cartnet.base import versions
from tests.released import LATEST, source
from tests.released.logs.mixed_group import MixedGroup, released_module
from tests.released.logs.recording import SetFirstVersion
from tests.shop.log_fixture import START

Action = Callable[[], object]

ITEMS: Final = ("A", "B", "C", "tea", "mug", "e-book", "Größe/1")
CODES: Final = ("TEN", "FREE", "STRASSE", "Straße", "ß" * 40, "ten", "İ-1")
"""Discount codes. Some of them are the same after a change of case."""

LIMITS: Final = {
    "ADDITIONS_MAX": 2,
    "CART_LINES_MAX": 5,
    "CART_TEXT_BYTES_MAX": 200,
    "CATALOGUE_ITEMS_MAX": 14,
    "DISCOUNTS_MAX": 5,
    "DISCOUNT_RULES_BYTES_MAX": 150,
    "IMPORT_STEP_ROWS": 3,
    "INVOICES_MAX": 2,
    "ITEM_IDS_MAX": 4,
    "KEYS_PER_USER_MAX": 10,
    "ORDERS_ANONYMISED_AT_ONCE_MAX": 3,
    "ORDER_CHANGES_MAX": 8,
    "ORDER_SWAPS_MAX": 2,
    "OWN_PAGES_MAX": 2,
    "REDIRECTS_MAX": 3,
    "REFUNDS_MAX": 3,
    "RESENDS_MAX": 2,
    "SALES_MAX": 4,
    "SCAN_STEP_ROWS": 5,
    "SMALL_CATALOGUE_ITEMS_MAX": 9,
    "SOURCES_PER_DAY_MAX": 3,
    "STAFF_NOTES_MAX": 2,
    "TAX_TABLE_ROWS_MAX": 4,
    "TAX_TABLE_STEP_ROWS_MAX": 2,
    "UPLOADED_REVIEWS_MAX": 8,
    "WEBHOOKS_MAX": 2,
}
"""Limits for both releases, small enough for a short log to reach each of them."""

_COMMAND_MODULES: Final = (
    "**/commands.py",
    "machines/registry.py",
    "machines/owner_notices.py",
    "machines/daily_notices.py",
    "accounts/apps/machine.py",
    "books/skipped_numbers.py",
    "catalogue/deliveries.py",
    "catalogue/last_imports.py",
    "catalogue/picture_copies.py",
    "checkout/closing.py",
    "customers/migration.py",
    "kept_orders/rules.py",
    "notifications/confirmations.py",
    "order_index/machine.py",
    "order_numbers/machine.py",
    "orders/holds/sync.py",
    "orders/next_number.py",
    "preorders/delays.py",
    "product_reviews/upload_rules.py",
    "staff_orders/machine.py",
    "token_expiry/machine.py",
)


@cache
def released_commands() -> SimpleNamespace:
    """Return the release's command classes, and the classes of their fields."""
    shop = source(LATEST) / "cartnet" / "shop"
    paths = sorted(path for each in _COMMAND_MODULES for path in shop.glob(each))
    names = [".".join(p.relative_to(shop.parent).with_suffix("").parts) for p in paths]
    modules = map(released_module, [*names, "replication.objects.commands"])
    return SimpleNamespace(**{k: v for each in modules for k, v in vars(each).items()})


class Groups:
    """The directory, a shard and the inventory, with one clock and source of chance.

    :ivar time: the leaders' Unix time.
    :ivar starts_closed: whether the shop begins closed, and without the demo items.
    """

    def __init__(self, seed: int) -> None:
        self.module = released_module
        self.commands = released_commands()
        self.random = Random(seed)
        self.time = START
        self.all = {
            kind: MixedGroup(f"seed {seed}", kind, LIMITS)
            for kind in ("balancer", "shard", "inventory")
        }
        self._count = 0
        self.starts_closed = seed % 3 == 2
        if self.starts_closed:
            self.all["inventory"].apply(self.time, self.commands.StartClosed())
        for kind, group in self.all.items():
            group.apply(self.time, self.commands.InitGroup(f"{len(kind):08x}"))
            if seed % 3 == 1:
                group.change_group(SetFirstVersion(versions.V7))

    def directory(self, command: Any) -> Any:
        return self._apply("balancer", command)

    def shard(self, command: Any) -> Any:
        return self._apply("shard", command)

    def inventory(self, command: Any) -> Any:
        return self._apply("inventory", command)

    def _apply(self, kind: str, command: Any) -> Any:
        """Apply a command. Sometimes repeat it, as a caller does after a timeout."""
        result = self.all[kind].apply(self.time, command)
        if self.chance(0.08):
            result = self.all[kind].apply(self.time, command)
        return result

    def chance(self, probability: float) -> bool:
        return self.random.random() < probability

    def pick[T](self, *values: T) -> T:
        return self.random.choice(values)

    def some(self, probability: float, **values: tuple[Any, ...]) -> dict[str, Any]:
        """Return some of the named arguments, each with one of its values."""
        return {k: self.pick(*v) for k, v in values.items() if self.chance(probability)}

    def unique(self, prefix: str) -> str:
        self._count += 1
        return f"{prefix}{self._count}"

    def key(self) -> str | None:
        """Return an idempotency key: mostly a new one, but also a used one or none."""
        return self.unique("key") if self.chance(0.9) else self.pick("used", None)
