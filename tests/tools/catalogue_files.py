"""Builds small catalogue files, and imports them."""

from collections.abc import Callable
from contextlib import closing
from io import BytesIO
from typing import Any

from cartnet.base.currencies import Currency
from cartnet.importer.fields.context import ImportOptions
from cartnet.importer.importer import ImportResult, Progress, read_plan
from cartnet.tools.catalogue import CatalogueUpload
from cartnet.tools.operator_client import OperatorClient, call_directly
from cartnet.web.files.plan_runners import PlanHost
from tests.importer.files import TODAY

APPLES = "id,name,price,stock\nA,Apples,1.00,5\n"


def table(count: int) -> str:
    rows = [f"I{at},Item {at},{at or 1}.00,10\n" for at in range(count)]
    return "id,name,price,stock\n" + "".join(rows)


async def import_text(
    client: OperatorClient[Any],
    text: str,
    progress: Callable[[Progress], object] = lambda _: None,
    *,
    replace: bool = False,
    dry_run: bool = False,
) -> ImportResult:
    """Import a small file."""
    file, currency = BytesIO(text.encode()), Currency(None, 2)
    with closing(
        PlanHost(file, ImportOptions(), currency, TODAY, call_directly)
    ) as plan:
        await read_plan(plan, progress)
        upload = CatalogueUpload(client, plan, "0f", progress)
        return await upload.import_file("items.csv", replace=replace, dry_run=dry_run)
