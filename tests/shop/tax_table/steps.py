"""Stages a tax table, switches to it, and reads its batches."""

from cartnet.shop.tax_table.commands import StagedRate, StageTaxRates, SwitchTaxTable
from cartnet.shop.tax_table.tables import TaxBatchRow, TaxPlaceRow


def stage(batch, postcodes, rate="7", region="OH", tax_class="standard", country="US"):
    codes, name = tuple(postcodes.split()), f"At {rate}"
    staged = StagedRate(country, region, codes, tax_class, rate, True, name)
    return StageTaxRates(batch, (staged,))


def switch(batch, rows, key=None):
    return SwitchTaxTable(None, key, batch, rows)


def stored_batches(tables):
    batches = [r.place_key.split("/")[0] for r in tables.select(TaxPlaceRow, "TRUE")]
    return sorted(batches + [row.batch for row in tables.select(TaxBatchRow, "TRUE")])
