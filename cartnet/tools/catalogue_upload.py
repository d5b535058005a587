"""Connects the import of a catalogue to the command line's blocking client."""

from __future__ import annotations

from contextlib import closing, suppress
from typing import TYPE_CHECKING, Any, override

import msgspec

from cartnet.base.currencies import Currency
from cartnet.base.errors import ApiError
from cartnet.importer.importer import (
    STOCK_IN_DOUBT,
    Importer,
    ImportResult,
    PlanRunner,
    Progress,
)
from cartnet.importer.plan.comparison import Summary
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.ops.errors import ToolError
from cartnet.shop.assembly.shop_info import GET_SHOP
from cartnet.shop.catalogue.calls import GET_ITEMS
from cartnet.shop.catalogue.results import Imported
from cartnet.tools.operator_client import (
    OperatorClient,
    ShopCall,
)

if TYPE_CHECKING:
    from collections.abc import Callable, Coroutine, Sequence

    from cartnet.config.configuration import Configuration
    from cartnet.shop.api.call import BoundCall


class _ShopResponse(msgspec.Struct):
    """The needed fields of the ``get_shop`` response."""

    currency: str | None = None
    decimals: int = 2
    timezone: str = "UTC"


class _ItemResponse(msgspec.Struct):
    revision: int


def run_blocking[T](coroutine: Coroutine[Any, Any, T]) -> T:
    """Run a coroutine without a reactor. It may block, but must never suspend."""
    try:
        coroutine.send(None)
    except StopIteration as stop:
        result: T = stop.value
        return result
    raise AssertionError("the coroutine has waited")


async def call_directly[T](function: Callable[..., T], *args: object) -> T:
    """Call a function directly, where the server's importer would use a thread."""
    return function(*args)


def fetch_locale(client: OperatorClient) -> tuple[Currency, str]:
    """Return the currency of the shop's prices, and the shop's time zone."""
    shop = client.send(GET_SHOP().decoded_as(_ShopResponse))
    return Currency(shop.currency, shop.decimals), shop.timezone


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
            (result,) = line.send_all([ShopCall.of(GET_SHOP())])
            if not isinstance(result, ApiError):
                shop = msgspec.json.decode(result, type=_ShopResponse)
                return Currency(shop.currency, shop.decimals)
    return None


class _BlockingShop:
    """Implements :class:`~cartnet.importer.importer.Shop`."""

    def __init__(self, client: OperatorClient) -> None:
        self._client = client

    async def call_all(
        self, calls: Sequence[BoundCall[object]]
    ) -> list[bytes | ApiError]:
        try:
            results = list(self._client.call_all([ShopCall.of(each) for each in calls]))
        except KeyboardInterrupt:
            self._client.close()  # Half a request may have been sent.
            raise
        return [
            each if isinstance(each, ApiError) else bytes(each) for _, each in results
        ]

    async def pause(self, seconds: float) -> None:
        self._client.sleep(seconds)


class CatalogueUpload(Importer):
    """One run of ``cartnet import-catalog``."""

    def __init__(
        self,
        client: OperatorClient,
        plan: PlanRunner,
        run_id: str,
        progress: Callable[[Progress], object],
    ) -> None:
        super().__init__(_BlockingShop(client), plan, run_id, progress)
        self._client = client

    def import_file(self, name: str, *, replace: bool, dry_run: bool) -> ImportResult:
        """Import the catalogue file, which has already been read into the import plan.

        :raises ToolError: if the import fails.
        """
        # Every error message ends with this, so that the operator knows what changed.
        state = "nothing was imported"
        try:
            return run_blocking(self.run(name, replace=replace, dry_run=dry_run))
        except UnreadableFile as error:
            raise ToolError(f"{name}: {error}; {state}") from None
        except ApiError as error:
            if self.is_adding_stock:
                raise ToolError(error.message) from None
            raise ToolError(f"{error.message.rstrip('.')}; {state}") from None
        except OSError as error:
            if self.is_adding_stock:
                raise ToolError(f"{error}. {STOCK_IN_DOUBT}.") from None
            if self.is_committing:
                state = "the import may or may not have happened: run it again"
            raise ToolError(f"{error}; {state}") from None

    @override
    async def _run_job(self, summary: Summary) -> Imported:
        counts, revision = await super()._run_job(summary), 0
        # An import job does not report the catalogue's revision. Get it from get_items,
        # which reports it whichever id is looked up.
        with suppress(ApiError, OSError):
            lookup = GET_ITEMS(ids=("A",)).decoded_as(_ItemResponse)
            revision = self._client.send(lookup).revision
        return msgspec.structs.replace(counts, revision=revision)
