"""API calls and their arguments for the tax table."""

from typing import Annotated, Final

from msgspec import Meta

from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.annotations import Logged, Trusted
from cartnet.shop.api.arguments import NoArguments, list_of
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import Batch, Flag, Label, Positive, SingleLine
from cartnet.shop.settings.entries import STANDARD_CLASS
from cartnet.shop.settings.field_types import Rate, TaxClass
from cartnet.shop.tax_table import commands
from cartnet.shop.tax_table.lookup import TAX_POSTCODE_CHARACTERS_MAX
from cartnet.shop.tax_table.results import CheckedTaxTable, TaxTable
from cartnet.shop.tax_table.rules import TAX_TABLE_STEP_ROWS_MAX

PostcodePattern = Annotated[
    str,
    Meta(
        pattern=rf"\A([A-Z0-9]{{1,{TAX_POSTCODE_CHARACTERS_MAX}}}\*?|\*)\Z",
        description="a postcode in capitals, without spaces or hyphens; a final *"
        " matches any ending",
    ),
]


class PostcodeRateArgs(Arguments, frozen=True, omit_defaults=True):
    """A tax rate for some postcodes of one country."""

    country: Label
    rate: Rate
    postcodes: Annotated[
        tuple[PostcodePattern, ...], list_of(TAX_TABLE_STEP_ROWS_MAX, "postcodes")
    ] = ("*",)
    region: Label | None = None
    tax_class: TaxClass = STANDARD_CLASS
    taxes_shipping: Flag = True
    name: Label | None = None


class StageTaxRatesArgs(Arguments, frozen=True):
    batch: Logged[Batch]
    rates: Annotated[
        tuple[PostcodeRateArgs, ...], list_of(TAX_TABLE_STEP_ROWS_MAX, "rates")
    ]

    def __post_init__(self) -> None:
        if sum(len(each.postcodes) for each in self.rates) > TAX_TABLE_STEP_ROWS_MAX:
            raise ValueError(
                f"rates must have at most {TAX_TABLE_STEP_ROWS_MAX} postcodes in all"
            )


class SwitchTaxTableArgs(Arguments, frozen=True):
    batch: Logged[Batch]
    rows: Positive
    by: Trusted[SingleLine] | None = None


class RemoveTaxTableArgs(Arguments, frozen=True):
    by: Trusted[SingleLine] | None = None


GET_TAX_TABLE: Final = Call(
    "get_tax_table",
    NoArguments,
    "staff",
    "Count the rates in the tax table, and list its postcodes that cannot match",
    CheckedTaxTable,
    http="GET /tax-table",
    right="settings",
    group="inventory",
)

STAGE_TAX_RATES: Final = Call(
    "stage_tax_rates",
    StageTaxRatesArgs,
    "staff",
    "Add rates to a future tax table, under a new `batch` id of your choice. Send at"
    f" most {TAX_TABLE_STEP_ROWS_MAX} postcodes in each call, and finish with"
    " `switch_tax_table`. Over HTTP, use `import_tax_table` instead",
    errors=("conflict", "too_large"),
    right="settings",
    group="inventory",
    command=commands.StageTaxRates,
)

SWITCH_TAX_TABLE: Final = Call(
    "switch_tax_table",
    SwitchTaxTableArgs,
    "staff",
    "Replace the tax table with a staged batch, which must have exactly `rows` rates",
    TaxTable,
    errors=("conflict",),
    right="settings",
    group="inventory",
    command=commands.SwitchTaxTable,
)

REMOVE_TAX_TABLE: Final = Call(
    "remove_tax_table",
    RemoveTaxTableArgs,
    "staff",
    "Remove the tax table",
    TaxTable,
    http="DELETE /tax-table",
    errors=("conflict",),
    right="settings",
    group="inventory",
    command=commands.RemoveTaxTable,
)

CALLS: Final = (GET_TAX_TABLE, STAGE_TAX_RATES, SWITCH_TAX_TABLE, REMOVE_TAX_TABLE)
