"""``POST /api/v1/tax-table``: replaces the tax table with an uploaded file."""

from collections.abc import Mapping

import msgspec
from msgspec.structs import replace

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.lazy_imports import load_lazy_imports
from cartnet.shop.settings.calls import GET_SETTINGS
from cartnet.shop.tax_table.calls import STAGE_TAX_RATES, SWITCH_TAX_TABLE
from cartnet.web.files.csv_format import parse_flag
from cartnet.web.files.shop_client import ShopClient
from cartnet.web.http.channel import HttpRequest
from cartnet.web.http.requests import CallDispatcher, read_query, reject_cross_origin
from cartnet.web.http.responses import respond
lazy from cartnet.importer.uploads.tax_plan import plan_upload
lazy from cartnet.web.files.upload_reader import read_upload


class TaxTableUpload:
    """The HTTP handler for a file of tax rates. It needs the right ``settings``."""

    def __init__(self, calls: CallDispatcher, environment: Environment) -> None:
        self._calls = calls
        self._environment = environment

    async def upload(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        """Check the file, import it unless ``check`` is set, and send a report."""
        reject_cross_origin(request)
        query = read_query(request, ("check", "encoding"))
        only_checks = parse_flag(query, "check")
        assert request.content is not None, "the body has been received"
        data = request.content.read()  # Twisted closes it if the client disconnects.
        shop = ShopClient(self._calls, self._environment.clock, request)
        settings = await shop.send(GET_SETTINGS(), first=True)
        await load_lazy_imports(__name__, self._environment)
        # Even a tiny file is costly, because one range can have 100,000 postcodes.
        plan, encoding = await read_upload(
            self._environment,
            shop,
            plan_upload,
            data,
            settings,
            encoding=query.get("encoding"),
            is_costly=True,
        )
        report = replace(plan.report, encoding=encoding)
        if count := plan.error_count:
            first = report.errors[0]
            raise ApiError(
                "bad_request",
                f"Nothing was imported, because the file has {count} bad"
                f" {'row' if count == 1 else 'rows'}. Row {first.row}: {first.reason}",
                msgspec.to_builtins(report),
            )
        if not only_checks:
            batch = self._environment.token_bytes(8).hex()
            for part in plan.parts:
                await shop.send_raw(STAGE_TAX_RATES(batch, part))
            await shop.send_raw(SWITCH_TAX_TABLE(batch, report.rows))
            report = replace(report, imported=True)
        return respond(request, msgspec.json.encode(report))
