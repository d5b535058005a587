"""Uploads a catalogue to the inventory group.

The items are staged in parts and then imported atomically. A group that is still on an
older format version cannot do that, so it receives the items one by one. Each of those
calls has its own idempotency key, so a retry is never applied twice (guarantee S6).
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import closing, suppress
from itertools import chain
from typing import TYPE_CHECKING, Final, NamedTuple

import msgspec

from cartnet.base.currencies import Currency
from cartnet.base.errors import ApiError
from cartnet.ops.errors import ToolError
from cartnet.shop.catalogue.results import DescribedItem, DescribedItems, Imported
from cartnet.tools.operator_client import (
    CallResult,
    OperatorClient,
    ShopCall,
    is_upgrading,
)

if TYPE_CHECKING:
    from cartnet.config.configuration import Configuration
    from cartnet.shop.catalogue.spreadsheets.import_plan import ImportPlan

IMPORT_WINDOW_PARTS: Final = 8
"""The most parts in flight during an atomic import."""

IMPORT_WINDOW_ITEMS: Final = 32
"""The most items in flight during an item-by-item import. It must be below the number
of idempotency keys remembered per user."""

UPGRADING_MESSAGE: Final = "the inventory is still being upgraded"

_UNKNOWN_CALL_CODES: Final = ("bad_request", "not_found")
"""The error codes with which an older server rejects a call that it does not know."""

_LEGACY_FIELDS: Final = ("name", "price", "stock")
"""The only item fields that an inventory with an older format version stores."""


class _ShopResponse(msgspec.Struct):
    """The fields of ``get_shop`` that are needed here. Older releases omit them."""

    currency: str | None = None
    decimals: int = 2


class _InventoryResponse(msgspec.Struct):
    items: list[DescribedItem]


class _ItemResponse(msgspec.Struct):
    revision: int


def fetch_items(client: OperatorClient) -> tuple[list[DescribedItem], bool]:
    """Return all items, and whether the inventory has an older format version."""
    items: list[DescribedItem] = []
    args: dict[str, str] = {}
    while True:
        try:
            page = client.call("list_items", args, DescribedItems)
        except ApiError as error:
            if error.code not in _UNKNOWN_CALL_CODES and not is_upgrading(error):
                raise
            return client.call("get_inventory", {}, _InventoryResponse).items, True
        items += page.items
        if page.next is None:
            return items, False
        args = {"after": page.next}


def fetch_currency(client: OperatorClient) -> Currency:
    """Return the currency of the shop's prices."""
    try:
        shop = client.call("get_shop", {}, _ShopResponse)
    except ApiError as error:
        if error.code not in _UNKNOWN_CALL_CODES:
            raise
        shop = _ShopResponse()
    return Currency(shop.currency, shop.decimals)


def probe_currency(configuration: Configuration) -> Currency | None:
    """Ask each balancer once for the currency. Return None if none of them answers."""
    # Imported here to keep Twisted out of the other commands' startup.
    from cartnet.tools.line_client import LineConnection

    timeout = configuration.timing.request_timeout
    for member in configuration.topology.balancers.members:
        with (
            suppress(OSError),
            closing(LineConnection(member.address, timeout, configuration)) as line,
        ):
            (result,) = line.send_all([ShopCall("get_shop", {})])
            if not isinstance(result, ApiError):
                shop = msgspec.json.decode(result, type=_ShopResponse)
                return Currency(shop.currency, shop.decimals)
    return None


class UploadResult(NamedTuple):
    """The result of an upload.

    :ivar imported: the inventory's counts, or None if the items went one by one.
    :ivar revision: the inventory's revision after the upload.
    """

    plan: ImportPlan
    imported: Imported | None
    revision: int


class CatalogueUpload:
    """One run of ``cartnet import-catalog``.

    :param run_id: a random id that makes the batch name and idempotency keys unique.
    :param progress: called with progress messages.
    """

    def __init__(
        self, client: OperatorClient, run_id: str, progress: Callable[[str], object]
    ) -> None:
        self._client = client
        self._run_id = run_id
        self._progress = progress
        # Every error message ends with this, so that the operator knows what changed.
        self._state = "nothing was imported"

    def run(
        self,
        make_plan: Callable[[list[DescribedItem]], ImportPlan],
        *,
        replace: bool,
        dry_run: bool,
    ) -> UploadResult:
        """Import the items that ``make_plan`` derives from the shop's current ones.

        :raises ToolError: if the import fails.
        """
        try:
            items, is_legacy = fetch_items(self._client)
            plan = make_plan(items)
            if not is_legacy and plan.sets_shipping_or_tax_fields:
                try:
                    return self._import_atomically(plan, replace, dry_run)
                except ApiError as error:
                    if not is_upgrading(error):
                        raise
                plan.drop_shipping_and_tax_fields()
                self._run_id += "-2"  # Some parts of the first batch may be stored.
            if not is_legacy:
                try:
                    return self._import_atomically(plan, replace, dry_run)
                except ApiError as error:
                    if not is_upgrading(error):
                        raise
            return self._import_one_by_one(plan, replace, dry_run)
        except ApiError as error:
            raise ToolError(f"{error.message.rstrip('.')}; {self._state}") from None
        except OSError as error:
            raise ToolError(f"{error}; {self._state}") from None

    def _send(
        self, calls: Sequence[ShopCall], window: int
    ) -> Iterator[tuple[ShopCall, CallResult]]:
        """Send calls in batches of size ``window``, and yield each call with its
        result.
        """
        for start in range(0, len(calls), window):
            yield from self._client.call_all(calls[start : start + window])

    def _import_atomically(
        self, plan: ImportPlan, replace: bool, dry_run: bool
    ) -> UploadResult:
        batch = {"batch": self._run_id}
        parts = [
            ShopCall("stage_items", {**batch, "part": number, "items": items})
            for number, items in enumerate(plan.batches(check=dry_run))
        ]
        staged_count = 0
        for call, result in self._send(parts, IMPORT_WINDOW_PARTS):
            if isinstance(result, ApiError):
                raise result
            staged_count += len(call.args["items"])
            self._progress(f"{staged_count} of {len(plan.items)} items")
        flags = {"replace": replace or plan.is_first, "check": dry_run}
        args = {**batch, "parts": len(parts), **flags}
        try:
            imported = self._client.call("import_items", args, Imported)
        except OSError:
            if not dry_run:
                self._state = "the import may or may not have happened: run it again"
            raise
        if dry_run:
            imported = plan.correct_counts(imported)
        return UploadResult(plan, imported, imported.revision)

    def _import_one_by_one(
        self, plan: ImportPlan, replace: bool, dry_run: bool
    ) -> UploadResult:
        if replace:
            raise ToolError(
                f"{UPGRADING_MESSAGE}: --replace is available once that is done;"
                f" {self._state}"
            )
        if any(item.hidden for item in plan.items):
            raise ToolError(
                f"{UPGRADING_MESSAGE} and cannot hide items until that is done, but"
                f" the file has hidden items; {self._state}"
            )
        if dry_run:
            return UploadResult(plan, None, 0)
        # Release 0.1.0 lacks change_item. Sort those calls first and send the first
        # one alone, so that nothing has changed if it fails.
        calls = sorted(self._item_calls(plan), key=lambda call: call.name)
        results = chain(
            self._send(calls[:1], 1), self._send(calls[1:], IMPORT_WINDOW_ITEMS)
        )
        self._state = f"0 of {len(calls)} items were imported"
        revision = 0
        for done_count, (call, result) in enumerate(results, 1):
            if isinstance(result, ApiError):
                reason = _describe_item_error(call, result)
                raise ToolError(f"item {call.args['item']}: {reason}; {self._state}")
            response = msgspec.json.decode(result, type=_ItemResponse)
            revision = max(revision, response.revision)
            self._state = f"{done_count} of {len(calls)} items were imported"
            self._progress(self._state)
        return UploadResult(plan, None, revision)

    def _item_calls(self, plan: ImportPlan) -> Iterator[ShopCall]:
        """Yield a call for each item that has a name, a price or a stock."""
        for number, item in enumerate(plan.items):
            values = {name: getattr(item, name) for name in _LEGACY_FIELDS}
            given = {name: value for name, value in values.items() if value is not None}
            if given:
                name = "put_item" if given == values else "change_item"
                key = f"import-{self._run_id}-{number}"
                yield ShopCall(name, {"item": item.item, **given}, key)


def _describe_item_error(call: ShopCall, error: ApiError) -> str:
    is_unsupported = error.code == "bad_request" or is_upgrading(error)
    if call.name == "change_item" and is_unsupported:
        return (
            f"{UPGRADING_MESSAGE}: rows without a stock, a name or a price can be"
            " imported once that is done"
        )
    return error.message
