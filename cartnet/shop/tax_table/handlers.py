"""The inventory group's handlers for staging tax rates and checking the table."""

from cartnet.base.arithmetic import normalise_percent
from cartnet.base.errors import ApiError
from cartnet.base.timeouts import pause
from cartnet.shop.addresses.countries import normalise_place
from cartnet.shop.api.arguments import NoArguments
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.tax_table import calls, check
from cartnet.shop.tax_table.commands import StagedRate, StageTaxRates
from cartnet.shop.tax_table.results import CheckedTaxTable


class TaxTableHandlers:
    """Stages rates under the same country and region codes that addresses have."""

    def __init__(self, dispatcher: Dispatcher) -> None:
        self._dispatcher = dispatcher
        self._progress = check.Progress()
        dispatcher.serve(calls.STAGE_TAX_RATES, self._stage)
        dispatcher.serve(calls.GET_TAX_TABLE, self._check)

    async def _check(self, context: RequestContext[NoArguments]) -> CheckedTaxTable:
        """Check the table in steps, and only once: its rows never change."""
        while True:
            self._progress = progress = await self._dispatcher.read_linearizable(
                context, lambda tables: check.advance(tables, self._progress)
            )
            if progress.after is None:
                return progress.result
            await pause(self._dispatcher.environment.clock, 0)

    async def _stage(self, context: RequestContext[calls.StageTaxRatesArgs]) -> object:
        given = enumerate(context.args.rates)
        rates = tuple(_normalise(each, f"rates.{at}.") for at, each in given)
        command = StageTaxRates(context.args.batch, rates)
        return await self._dispatcher.propose(command, context.deadline)


def _normalise(given: calls.PostcodeRateArgs, path: str) -> StagedRate:
    country, region = normalise_place(given.country, given.region, path)
    if given.region and not region:
        message = f"{path}region must be left out: addresses in {country} have none"
        raise ApiError("bad_request", message, {"field": f"{path}region"})
    rate = normalise_percent(given.rate), given.taxes_shipping, given.name or None
    return StagedRate(country, region, given.postcodes, given.tax_class, *rate)
