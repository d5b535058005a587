"""Makes up the contact details and address that a shop's settings require."""

from collections.abc import Awaitable, Callable
from contextlib import suppress
from typing import Any, Final

import msgspec

from cartnet.base.errors import ApiError
from cartnet.shop.addresses.calls import AddressArgs
from cartnet.shop.addresses.countries import normalise_address
from cartnet.shop.addresses.model import AddressForm
from cartnet.shop.settings.entries import OTHER_COUNTRIES
from cartnet.shop.settings.model import Settings

type Call = Callable[[str, dict[str, Any]], Awaitable[msgspec.Raw]]

PLACEHOLDER: Final = "Test order, do not ship"
EMAIL: Final = "check@example.invalid"

ANY_COUNTRY: Final = "DE"
"""The country of the test orders, if the settings name none."""


async def checkout_arguments(call: Call, *, sends_mail: bool) -> dict[str, Any]:
    """Return the checkout arguments that the shop's settings require.

    :param call: makes a call as the operator.
    :param sends_mail: whether the shop mails its customers. If it does, the arguments
        have no email address, because every test order would leave an undelivered mail.
    :raises ApiError: the shop did not respond.
    """
    settings = msgspec.json.decode(await call("get_settings", {}), type=Settings)
    arguments: dict[str, Any] = {}
    contact = {
        name: EMAIL if name == "email" else PLACEHOLDER
        for name in settings.required_fields
        if not (name == "email" and sends_mail)
    }
    if contact:
        arguments["contact"] = contact
    methods = settings.shipping_methods
    if methods and all(method.pickup for method in methods):
        arguments["shipping_method"] = methods[0].id
    elif methods or settings.tax_rates:
        form = await call("get_address_form", {"country": _served_country(settings)})
        arguments["address"] = _address(msgspec.json.decode(form, type=AddressForm))
    return arguments


def _served_country(settings: Settings) -> str:
    served = [name for method in settings.shipping_methods for name in method.countries]
    taxed = [rate.country for rate in settings.tax_rates]
    named = [name for name in (*served, *taxed) if name != OTHER_COUNTRIES]
    return named[0] if named else ANY_COUNTRY


def _address(form: AddressForm) -> dict[str, str]:
    address = dict.fromkeys(form.required, PLACEHOLDER) | {"country": form.country}
    if form.postcode_example is not None:
        address["postcode"] = form.postcode_example
    for region in form.regions:  # Find the region that has this postcode.
        address["region"] = region.code
        with suppress(ApiError):
            normalise_address(AddressArgs(**address))
            break
    return address
