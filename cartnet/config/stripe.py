"""The ``[stripe]`` section: the account that takes card payments."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Annotated, Final

from cartnet.config.sections import Section
from cartnet.config.settings import (
    URL,
    Setting,
    mask_secret,
    parse_fields,
    parse_inherited,
)

VARIABLES: Final = {
    "secret_key": "STRIPE_SECRET_KEY",
    "webhook_secret": "STRIPE_WEBHOOK_SECRET",
}
"""For each secret, the environment variable to read if the configuration omits it."""


def _secret_key(section: Section, key: str) -> str:
    expected = "expected a secret key (sk_...) or a restricted key (rk_...)"
    return section.matching(key, r"[sr]k_\w+", expected)


def _webhook_secret(section: Section, key: str) -> str:
    expected = "expected the endpoint's signing secret (whsec_...)"
    return section.matching(key, r"whsec_[!-~]+", expected)


@dataclass(frozen=True)
class StripeConfig:
    """The ``[stripe]`` section.

    Only a server needs the secrets, so the tools work without the server's environment.

    :ivar secret_key: Stripe's secret API key. A restricted key must be able to write
        Checkout Sessions and refunds, and to read events, disputes and PaymentIntents.
        If it cannot read the last two, the shop misses disputes.
    :ivar webhook_secret: the signing secret of the webhook endpoint at Stripe. Without
        it, cartnet refuses Stripe's webhook requests.
    :ivar api_base: the address of Stripe's API. Change it only to test against an
        imitation of Stripe.
    """

    secret_key: Annotated[str | None, Setting(_secret_key, mask_secret)] = field(
        default=None, repr=False
    )
    webhook_secret: Annotated[str | None, Setting(_webhook_secret, mask_secret)] = (
        field(default=None, repr=False)
    )
    api_base: Annotated[str, URL] = "https://api.stripe.com"


def parse_stripe(section: Section, variables: Mapping[str, str]) -> StripeConfig:
    """Parse ``[stripe]``, and take the secrets that it omits from the environment.

    :raises cartnet.config.sections.ConfigurationError: if a value is invalid.
    """
    fields = parse_fields(StripeConfig, section)
    inherited = parse_inherited(StripeConfig, section, VARIABLES, variables)
    return StripeConfig(**fields, **inherited)
