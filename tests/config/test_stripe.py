"""Tests of the ``[stripe]`` section."""

import pytest

from cartnet.config.configuration import parse
from cartnet.config.printer import to_ini
from cartnet.config.sections import ConfigurationError
from tests.config.samples import GROUPS

SHOP = f"{GROUPS}[shop]\nurl = https://shop.example\n"
VARIABLES = {"STRIPE_SECRET_KEY": "sk_live_abc", "STRIPE_WEBHOOK_SECRET": "whsec_abc"}


def test_the_environment_alone_does_not_turn_stripe_on():
    assert parse(SHOP, "x.ini", VARIABLES).stripe is None


def test_the_file_comes_before_the_environment_and_secrets_are_never_printed():
    text = f"{SHOP}[stripe]\nsecret_key = rk_test_abc\n"

    configuration = parse(text, "x.ini", VARIABLES)

    assert configuration.stripe.secret_key == "rk_test_abc"
    assert configuration.stripe.webhook_secret == "whsec_abc"
    assert "secret_key = (set)\nwebhook_secret = (set)\n" in to_ini(configuration)
    assert "_abc" not in to_ini(configuration) + repr(configuration)


@pytest.mark.parametrize(
    ("text", "variables", "expected"),
    [
        (f"{GROUPS}[stripe]\n", VARIABLES, "Set [shop] url"),
        (f"{SHOP}[stripe]\nsecret_key = pk_test_abc", {}, "expected a secret key"),
        (f"{SHOP}[stripe]\nwebhook_secret = sk_abc", {}, "signing secret"),
        (f"{SHOP}[stripe]\nkey = sk_test_abc", {}, "unknown key"),
        (f"{SHOP}[stripe]\n", {"STRIPE_SECRET_KEY": "x_abc"}, "$STRIPE_SECRET_KEY"),
    ],
)
def test_mistakes_are_named_without_the_secret(text, variables, expected):
    with pytest.raises(ConfigurationError) as caught:
        parse(text, "x.ini", variables)

    assert expected in str(caught.value)
    assert "_abc" not in str(caught.value)
