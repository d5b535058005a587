"""Generates ``settings.md`` from the fields of ``Settings``."""

from typing import Final

import msgspec

from cartnet.base.docstrings import describe_json_fields
from cartnet.shop.api.annotations import annotated_fields
from cartnet.shop.settings.model import Accepts, Settings
from tests.reference.setting_labels import describe_place
from tests.reference.structs import format_json, format_type

_INTRODUCTION: Final = """\
# Settings

This page lists the shop's settings under their names in the API, in alphabetical order.
Each entry also gives the setting's label on the operator's page. A change
applies to every checkout from the moment it is saved. Existing orders never change.

A program reads the settings with [`get_settings`](calls-settings.md#get_settings), and
writes them with [`change_settings`](calls-settings.md#change_settings), as in the
[examples](#examples). Anyone can read [most of them](types.md#shopinfo) with
`get_shop`. Amounts are in the currency's smallest unit, so `590` is 5.90.

A simple shop needs no lists of tax rates, shipping methods or payment methods. While a
list is empty, a single value (a flat setting) applies in its place, whatever the
customer's country:

| while this list is empty | these settings apply |
|---|---|
| `tax_rates` | [`tax`](#tax) |
| `shipping_methods` | [`shipping`](#shipping) and `shipping_free_from` |
| `payment_methods` | [`payment`](#payment) and `payment_text` |"""

_EXAMPLES: Final = r"""## Examples

Save either example as `settings.json`, and send it with an
[API token](../owner/people.md#api-tokens) that has the right `settings`:

```
curl -X PATCH https://shop.example/api/v1/settings \
  -H "Authorization: Bearer TOKEN" --json @settings.json
```

If the settings have been saved before, even by `cartnet sample --shop`, set
`expected_version` to their [`version`](#version).

### A shop in Germany

Prices include VAT, and the shop charges German VAT in three countries.

```json
{"expected_version": 0,
 "name": "Buchladen Lindner", "address": "Lindenstraße 5\n10969 Berlin",
 "tax_number": "27/123/45678", "vat_id": "DE123456789",
 "country": "DE", "timezone": "Europe/Berlin", "currency": "EUR", "ask": ["email"],
 "tax_rates": [
   {"country": "DE", "class": "standard", "rate": "19"},
   {"country": "DE", "class": "reduced", "rate": "7"},
   {"country": "AT", "class": "standard", "rate": "19"},
   {"country": "AT", "class": "reduced", "rate": "7"},
   {"country": "NL", "class": "standard", "rate": "19"},
   {"country": "NL", "class": "reduced", "rate": "7"}],
 "shipping_methods": [
   {"id": "de", "name": "Parcel", "countries": ["DE"], "price": 590, "free_from": 5000},
   {"id": "eu", "name": "EU parcel", "countries": ["AT", "NL"], "price": 1490}],
 "payment_methods": [
   {"id": "bank_transfer", "instructions": "IBAN DE89 3704 0044 0532 0130 00"}]}
```

A book for 20.00 in the class `reduced`, sent to Berlin, costs 25.90 including 1.69 VAT.

### A shop in New York

Sales tax is added to the prices, and only for customers in New York.

```json
{"expected_version": 0,
 "name": "Hudson Goods", "address": "12 Water Street\nNew York, NY 10004",
 "country": "US", "region": "NY", "timezone": "America/New_York", "currency": "USD",
 "ask": ["email"], "prices_include_tax": false,
 "tax_rates": [{"country": "US", "region": "NY", "class": "standard", "rate": "8.875"}],
 "shipping_methods": [
   {"id": "ground", "name": "Ground", "countries": ["US"], "price": 800},
   {"id": "store", "name": "Pick up in store", "pickup": true, "price": 0,
    "instructions": "12 Water Street, weekdays from 10 to 6"}],
 "payment_methods": [{"id": "on_delivery"}]}
```

An item for 20.00 costs 30.49 delivered in New York, 28.00 delivered in California, and
21.78 in the store.
"""


def generate_page() -> str:
    texts = describe_json_fields(Settings)
    accepted = annotated_fields(Settings, Accepts)
    parts = [_INTRODUCTION]
    for name, default in sorted(msgspec.structs.asdict(Settings()).items()):
        parts += [f"## `{name}`", texts.get(name, "")]
        if name in accepted:
            kind = msgspec.inspect.type_info(accepted[name].field_type)
            values = format_type(kind, "types.md")
            parts.append(f"Value: {values}. Default: {format_json(default)}.")
        parts.append(describe_place(name))
    return "\n\n".join([*parts, _EXAMPLES])
