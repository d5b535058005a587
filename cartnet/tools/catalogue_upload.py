"""Uploads a catalogue to the inventory as one atomic import."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from typing import TYPE_CHECKING, Any, Final

import msgspec

from cartnet.base.errors import ApiError
from cartnet.ops.errors import ToolError
from cartnet.shop.catalogue.results import DescribedItem, DescribedItems, Imported
from cartnet.tools.legacy_item_upload import Putting
from cartnet.tools.operator_client import UPGRADING, Asking, Shop

if TYPE_CHECKING:
    from cartnet.shop.catalogue.commands import StagedItem
    from cartnet.shop.catalogue.spreadsheets.import_plan import ImportPlan

IMPORT_WINDOW_PARTS: Final = 8
"""The most parts in flight during a staged catalogue import."""


_UNKNOWN_CALL: Final = ("bad_request", "not_found")
"""What a balancer or a console of an older release says of a call that is new."""


_DECIMALS_BEFORE: Final = 2
"""Of prices, in shops of releases that do not say it."""


class PriceUnit(msgspec.Struct, frozen=True):
    """The decimals and the currency of the shop's prices."""

    decimals: int = _DECIMALS_BEFORE
    currency: str | None = None


class _Inventory(msgspec.Struct):
    items: list[DescribedItem]


def items_of(asking: Asking, shop: Shop) -> tuple[list[DescribedItem], bool]:
    """Return the whole catalogue, and whether the inventory knows all of this release:
    one of an older version has but names, prices and stocks."""
    items: list[DescribedItem] = []
    args: dict[str, str] = {}
    while True:
        try:
            page = asking.ask(shop, "list_items", args, DescribedItems)
        except ApiError as refused:
            if refused.code not in _UNKNOWN_CALL and UPGRADING not in refused.message:
                raise
            return asking.ask(shop, "get_inventory", {}, _Inventory).items, False
        items += page.items
        if page.next is None:
            return items, True
        args = {"after": page.next}


def price_unit_of(asking: Asking, shop: Shop) -> PriceUnit:
    """Ask the shop for the decimals and the currency of its prices."""
    try:
        return asking.ask(shop, "get_shop", {}, PriceUnit)
    except ApiError as refused:
        if refused.code not in _UNKNOWN_CALL:
            raise
        return PriceUnit()


class Import:
    """One run of the tool.

    :ivar planned: what the file changes, once the shop has said what it has.
    :ivar revision: the inventory's, with the file.
    """

    def __init__(
        self,
        asking: Asking,
        plan: Callable[[Iterable[DescribedItem], Callable[[], PriceUnit]], ImportPlan],
        run_id: str,
        progress: Callable[[str], object],
    ) -> None:
        """
        :param plan: holds the file against all items; the second argument asks the shop
            for the unit of its prices.
        :param run_id: what makes this run's batch and keys its own.
        :param progress: is told how far it is.
        """
        self.planned: ImportPlan | None = None
        self.revision = 0
        self._asking = asking
        self._plan = plan
        self._run_id = run_id
        self._progress = progress
        self._staged = 0
        self._was_sent = False
        self._singly: Putting | None = None

    def run(self, *, replace: bool, check: bool) -> Imported | None:
        """Bring the file in, or with ``check`` only see what would come of it.

        Return what the inventory says of that; one of an older version says nothing.

        :raises ToolError: it cannot be done.
        """

        def job(shop: Shop) -> Imported | None:
            return self._bring(shop, replace=replace, check=check)

        try:
            return self._asking.run(job)
        except ApiError as refused:
            why = refused.message.rstrip(".")
            raise ToolError(f"{why}; {self._so_far()}") from None
        except OSError as error:
            raise ToolError(f"{error}; {self._so_far()}") from None

    def _bring(self, shop: Shop, *, replace: bool, check: bool) -> Imported | None:
        if self.planned is None:
            items, knows_all = items_of(self._asking, shop)
            self.planned = self._plan(items, lambda: price_unit_of(self._asking, shop))
            if not knows_all:
                self._begin_singly(self.planned, replace=replace)
        if self._singly is None:
            try:
                outcome = self._bring_whole(shop, self.planned, replace, check)
            except ApiError as refused:
                if UPGRADING not in refused.message:
                    raise
                self._begin_singly(self.planned, replace=replace)
            else:
                self.revision = outcome.revision
                return outcome
        assert self._singly is not None, "it has just begun"
        if not check:
            self._singly.put(shop)
            self.revision = self._singly.revision
        return None

    def _bring_whole(
        self, shop: Shop, planned: ImportPlan, replace: bool, check: bool
    ) -> Imported:
        parts = list(planned.batches())
        while self._staged < len(parts):
            some = range(self._staged, len(parts))[:IMPORT_WINDOW_PARTS]
            self._asking.ask_all(shop, [self._part(at, parts[at]) for at in some])
            self._staged = some.stop
            sent = sum(map(len, parts[: some.stop]))
            self._progress(f"{sent} of {len(planned.items)} items")
        self._was_sent = not check
        args = {"batch": self._run_id, "parts": len(parts)}
        flags = {"replace": replace or planned.is_first, "check": check}
        try:
            return self._asking.ask(shop, "import_items", args | flags, Imported)
        except ApiError:
            self._was_sent = False
            raise

    def _part(self, at: int, items: tuple[StagedItem, ...]) -> Mapping[str, Any]:
        args = {"batch": self._run_id, "part": at, "items": items}
        return {"call": "stage_items", "args": args}

    def _begin_singly(self, planned: ImportPlan, *, replace: bool) -> None:
        if replace:
            raise ToolError(
                f"the inventory is {UPGRADING}: --replace can be had once that is done;"
                " nothing was imported"
            )
        if any(item.hidden for item in planned.items):
            raise ToolError(
                f"the inventory is {UPGRADING} and cannot hide items until that is"
                " done, but the file has hidden items; nothing was imported"
            )
        self._singly = Putting(
            self._asking, planned.items, self._run_id, self._progress
        )

    def _so_far(self) -> str:
        if self._singly is not None:
            return self._singly.so_far
        if self._was_sent:
            return "whether the file counts is unknown: import it once more"
        return "nothing was imported"
