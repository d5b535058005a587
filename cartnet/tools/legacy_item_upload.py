"""Items on their way one by one, into an inventory that is older than this release.

Every item has a key of its own, so what was sent before a failure is sent again
without being done twice (S6).
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from typing import TYPE_CHECKING, Any, Final

import msgspec

from cartnet.base.errors import ApiError
from cartnet.ops.errors import ToolError
from cartnet.tools.line_client import Answer
from cartnet.tools.operator_client import UPGRADING, Asking, Shop, is_done

if TYPE_CHECKING:
    from cartnet.shop.catalogue.commands import StagedItem

IMPORT_WINDOW_ITEMS: Final = 32
"""The most items in flight during an item-by-item import. It must be below the number
of idempotency keys remembered per user.
"""


_FIELDS: Final = ("name", "price", "stock")
"""What such an inventory knows of an item."""


class _Changed(msgspec.Struct):
    revision: int


class Putting:
    """Puts items.

    :ivar done: how many the inventory has taken.
    :ivar revision: the inventory's after the last of them.
    """

    def __init__(
        self,
        asking: Asking,
        items: Iterable[StagedItem],
        run_id: str,
        progress: Callable[[str], object],
    ) -> None:
        self.done = 0
        self.revision = 0
        self._asking = asking
        self._progress = progress
        # Those come first that release 0.1.0 does not know, and the very first alone:
        # where it is refused nothing has changed.
        requests = [
            _request(item, f"import-{run_id}-{at}")
            for at, item in enumerate(items)
            if any(getattr(item, name) is not None for name in _FIELDS)
        ]
        self._waiting = sorted(requests, key=lambda each: each["call"])
        self._count = len(self._waiting)

    @property
    def so_far(self) -> str:
        """How far it has come, for people."""
        return f"{self.done} of {self._count} items were imported"

    def put(self, shop: Shop) -> None:
        """Put all items that are left.

        :raises ToolError: one was refused.
        """
        while self._waiting:
            self._put_some(shop)

    def _put_some(self, shop: Shop) -> None:
        window = self._waiting[: IMPORT_WINDOW_ITEMS if self.done else 1]
        answers = shop.call_all(window)
        left: list[Mapping[str, Any]] = []
        obstacle: Answer | None = None
        for request, answer in zip(window, answers, strict=True):
            try:
                if not is_done(answer):
                    left.append(request)
                    obstacle = answer
                    continue
            except ApiError as refused:
                raise ToolError(
                    f"item {request['args']['item']}: {_why(request, refused)};"
                    f" {self.so_far}"
                ) from None
            self.done += 1
            changed = msgspec.json.decode(answer.ok, type=_Changed)
            self.revision = max(self.revision, changed.revision)
            self._asking.note_progress()
        self._waiting[: len(window)] = left
        self._progress(self.so_far)
        if obstacle is not None:
            self._asking.wait(obstacle)


def _request(item: StagedItem, key: str) -> Mapping[str, Any]:
    said = {name: getattr(item, name) for name in _FIELDS}
    given = {name: each for name, each in said.items() if each is not None}
    return {
        "call": "put_item" if len(given) == len(_FIELDS) else "change_item",
        "args": {"item": item.item, **given},
        "key": key,
    }


def _why(request: Mapping[str, Any], refused: ApiError) -> str:
    is_unknown = refused.code == "bad_request" or UPGRADING in refused.message
    if request["call"] == "change_item" and is_unknown:
        return (
            f"the inventory is {UPGRADING}: rows without a stock, a name or a price can"
            " be imported once that is done"
        )
    return refused.message
