"""Extracts the choices that affect the price from a quote or checkout call."""

from cartnet.shop.addresses.countries import normalise_place
from cartnet.shop.discounts.calls import normalise_code
from cartnet.shop.pricing.calls import QuoteArgs
from cartnet.shop.pricing.results import Choice


def choice_from(args: QuoteArgs, payment_method: str | None = None) -> Choice:
    """Return the customer's choices, with the place and discount code normalised.

    :raises ApiError: ``bad_request`` if the country or region does not exist.
    """
    country = region = None
    if args.address is not None:
        country, region = normalise_place(args.address.country, args.address.region)
    code = None if args.discount_code is None else normalise_code(args.discount_code)
    return Choice(country, region, args.shipping_method, code, payment_method)
