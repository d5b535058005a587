"""Amounts, webhook signatures and errors, as Stripe's documentation describes them."""

import json
import subprocess
import sys
from typing import get_args

import pytest
from stripe import Event
from stripe.params.checkout import SessionCreateParams

from cartnet.base.currencies import Currency
from cartnet.base.errors import ApiError
from cartnet.base.stripe_api import RefundEvent
from cartnet.shop.payments.stripe.objects import (
    DISPUTE_EVENTS,
    REFUND_EVENTS,
    SESSION_EVENTS,
)
from cartnet.shop.settings import stripe_amounts as amounts
from tests.fake_stripe import errors, parameters
from tests.fake_stripe.server import sign
from tests.repository import TOP
from tests.shop.payments.card_shop import inline_library

SUBJECT = {"object": "refund", "id": "re_1", "payment_intent": "pi_1"}
BODY = json.dumps(
    {"object": "event", "type": "refund.failed", "data": {"object": SUBJECT}}
).encode()


@pytest.mark.parametrize(
    ("code", "decimals", "ours", "theirs", "minimum"),
    [
        ("EUR", 2, 1234, 1234, 50),
        ("JPY", 0, 500, 500, 50),
        ("ISK", 0, 5, 500, None),
        ("HUF", 2, 1045, 1045, 17_500),
        ("HUF", 0, 10, 1000, 175),
        ("DKK", 0, 10, 1000, 3),
        ("KWD", 2, 512, 5120, None),
    ],
)
def test_amounts(code, decimals, ours, theirs, minimum):
    currency = Currency(code, decimals)

    assert amounts.is_supported(currency)
    assert amounts.to_stripe(ours, currency) == theirs
    assert amounts.from_stripe(theirs, currency) == ours
    assert amounts.minimum(currency) == minimum


@pytest.mark.parametrize(
    "currency", [(None, 2), ("KWD", 3), ("MGA", 2), ("RWF", 2), ("ISK", 2), ("UGX", 0)]
)
def test_currencies_that_cannot_be_charged_exactly_are_unsupported(currency):
    assert not amounts.is_supported(Currency(*currency))


def test_the_library_knows_the_event_types():
    known = get_args(Event.__annotations__["type"])

    assert {*SESSION_EVENTS, *REFUND_EVENTS, *DISPUTE_EVENTS} <= set(known)


def test_only_a_fresh_signature_of_the_exact_body_is_accepted(stripe):
    library = inline_library(stripe)
    assert library.parse_event(BODY, sign(BODY)) == RefundEvent("pi_1")

    for body, signature in [
        (BODY, None),
        (BODY, "nonsense"),
        (BODY, "t=1,v1=\xe9"),
        (BODY, sign(BODY, "whsec_other")),
        (BODY, sign(BODY, age=400)),
        (BODY + b" ", sign(BODY)),
        (b"\xff", sign(b"\xff")),
    ]:
        with pytest.raises(ApiError, match="Stripe-Signature"):
            library.parse_event(body, signature)


def test_a_wrong_key_is_not_mistaken_for_a_refusal(stripe):
    failures = []

    inline_library(stripe, "sk_test_wrong").get_session("cs_1").addErrback(
        failures.append
    )

    assert failures[0].value.code == "unavailable"


@pytest.mark.parametrize(
    ("error", "requests"),
    [
        (errors.LOCK_TIMEOUT, 2),
        (errors.KEY_IN_USE, 2),
        (errors.UNAVAILABLE, 2),
        (errors.RATE_LIMITED, 1),
        (errors.SERVER_ERROR, 1),
        (errors.missing_permission("key"), 1),
    ],
)
def test_other_errors_are_retried_as_stripe_advises_and_are_no_refusal(
    stripe, error, requests
):
    stripe.rejections, failures = [error] * 2, []

    inline_library(stripe).get_session("cs_1").addErrback(failures.append)

    assert (failures[0].value.code, len(stripe.requests)) == ("unavailable", requests)


@pytest.mark.parametrize(
    "form",
    [
        "colour=red",
        "mode=gift",
        "expires_at=soon",
        "allowed_payment_method_types[0]=cheque",
        "line_items[0][price_data][unit_amount]=5",
    ],
)
def test_the_fake_rejects_what_the_parameter_types_do_not_allow(form):
    with pytest.raises(ValueError, match="params"):
        parameters.decode(form, SessionCreateParams)


@pytest.mark.standard
def test_an_event_loads_no_module():
    """Events are parsed on the reactor. This needs a new interpreter to show."""
    code = """
import json, sys
from cartnet.shop.payments.stripe.library import StripeLibrary
from tests.fake_stripe.server import sign

def send(kind):
    event = {"object": "event", "type": "other", "data": {"object": {"object": kind}}}
    body = json.dumps(event).encode()
    library.parse_event(body, sign(body, "whsec_1"))

library = StripeLibrary("sk_test_1", "whsec_1", "http://127.0.0.1:1", None, None)
before = set(sys.modules)
for kind in ("checkout.session", "refund", "dispute"):
    send(kind)
print(*set(sys.modules) - before, end="")
"""
    assert subprocess.check_output([sys.executable, "-c", code], cwd=TOP) == b""
