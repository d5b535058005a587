"""Log commands for the tax table."""

import msgspec

from cartnet.replication.objects.commands import Command
from cartnet.shop.machines.commands import KeyedCommand
from cartnet.shop.machines.locks import Lock


class StagedRate(msgspec.Struct, frozen=True, array_like=True):
    """A rate that some postcodes share. A postcode that ends in ``*`` is a prefix."""

    country: str
    region: str | None
    postcodes: tuple[str, ...]
    tax_class: str
    rate: str
    taxes_shipping: bool
    name: str | None


class StageTaxRates(Command, frozen=True, tag="stage_tax_rates"):
    """Add rates to a batch. A place keeps the first rate that it gets for a class."""

    locks = (Lock.SETTINGS,)

    batch: str
    rates: tuple[StagedRate, ...]


class SwitchTaxTable(KeyedCommand, frozen=True, tag="switch_tax_table"):
    """Make a batch the shop's tax table, if it has exactly ``rows`` rates."""

    call = "switch_tax_table"
    key_fields = ("batch", "rows")
    locks = (Lock.SETTINGS,)

    batch: str
    rows: int
    by: str | None = None


class RemoveTaxTable(KeyedCommand, frozen=True, tag="remove_tax_table"):
    """Stop using the tax table, if there is one."""

    call = "remove_tax_table"
    locks = (Lock.SETTINGS,)

    by: str | None = None


class DiscardTaxRates(Command, frozen=True, tag="discard_tax_rates"):
    """Delete some rows of a batch that was replaced or abandoned."""

    locks = (Lock.SETTINGS,)
