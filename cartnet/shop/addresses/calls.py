"""API calls and their arguments for postal addresses."""

from typing import Annotated, Final

from msgspec import Meta

from cartnet.base.escapes import quote_value
from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.addresses.mail_addresses import encode_address
from cartnet.shop.addresses.model import AddressForm, Countries
from cartnet.shop.api.arguments import NoArguments, describe_type
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import (
    Email,
)

ADDRESS_FIELD_CHARACTERS_MAX: Final = 100
"""The longest field of a structured address, such as its first line."""

Country = Annotated[
    str,
    Meta(pattern=r"\A[A-Za-z]{2}\Z", description="a country code, such as DE"),
]
AddressText = Annotated[
    str,
    Meta(
        pattern=rf"\A[^\x00-\x1f\x7f-\x9f]{{0,{ADDRESS_FIELD_CHARACTERS_MAX}}}\Z",
        description=f"one line of at most {ADDRESS_FIELD_CHARACTERS_MAX} characters",
    ),
]


class AddressArgs(Arguments, frozen=True):
    """A postal address. The country decides which fields a checkout requires.

    :ivar country: An ISO 3166-1 alpha-2 code.
    :ivar region: A region's code or name. It is stored as the code.
    :ivar postcode: It may have the prefix that its country prints on labels:
        Luxembourg's ``L-1234`` is stored as ``1234``.
    """

    country: Country
    name: AddressText | None = None
    company: AddressText | None = None
    line1: AddressText | None = None
    line2: AddressText | None = None
    city: AddressText | None = None
    region: AddressText | None = None
    postcode: AddressText | None = None


AddressField = Annotated[
    AddressArgs,
    Meta(
        description="an object with country, name, company, line1, line2, city, region"
        " and postcode"
    ),
]


class GetAddressFormArgs(Arguments, frozen=True):
    country: Country


LIST_COUNTRIES: Final = Call(
    "list_countries",
    NoArguments,
    "anyone",
    "List all countries",
    Countries,
    http="GET /countries",
    group="router",
)

GET_ADDRESS_FORM: Final = Call(
    "get_address_form",
    GetAddressFormArgs,
    "anyone",
    "Get a country's required address fields, regions, postcodes and layout. They"
    " come from Google's address data, through the package google-i18n-address",
    AddressForm,
    http="GET /countries/{country}",
    errors=("not_found",),
    group="router",
)

CALLS: Final = (LIST_COUNTRIES, GET_ADDRESS_FORM)


def check_email(name: str, address: str | None) -> None:
    try:
        if address:
            encode_address(address)
    except ValueError as error:
        raise ValueError(
            f"{name} must be {describe_type(Email)}, not {quote_value(address)}: "
            f"{error}"
        ) from None
