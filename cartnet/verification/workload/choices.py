"""A shopper's address, discount code, and shipping and payment methods."""

from typing import Any, Final

from cartnet.verification.price_model import days_of, digest_delivery
from cartnet.verification.workload.caller import WorkloadClient
from cartnet.verification.workload.load_profile import LoadProfile
from cartnet.verification.workload.offers import US_ADDRESSES, WELCOME_CODE
from cartnet.verification.workload.orders import is_by_card
from cartnet.verification.workload.owner import CODES

ADDRESSES: Final = (
    {"country": "DE", "city": "Berlin", "postcode": "10115"},
    {"country": "US", "city": "New York", "postcode": "10001", "region": "NY"},
    {"country": "NZ", "city": "Auckland", "postcode": "1010"},
)

CODE_PROBABILITY: Final = 0.5
"""The probability that a shopper tries a discount code."""

OUTDATED_PROBABILITY: Final = 0.15
"""The probability that a checkout expects the delivery details of the previous one."""


class CheckoutForm:
    """Makes a shopper's choices at random, gets a quote for them, and pays by card."""

    def __init__(self, client: WorkloadClient, user: str, profile: LoadProfile) -> None:
        self._visit_stripe = profile.visit_stripe
        self._has_offers = profile.offers
        self._sends_digest = profile.delivery_digests
        self._client = client
        self._user = user
        self._has_seen_settings = False
        self._digest: str | None = None

    async def fill_in(self) -> dict[str, Any]:
        """Get a quote, and return ``checkout`` arguments that expect the quoted total.

        Return an empty dict if there is no quote, or if the owner has not saved the
        settings yet.
        """
        client, random = self._client, self._client.random
        places = (*ADDRESSES, *US_ADDRESSES) if self._has_offers else ADDRESSES
        address = {"name": self._user, "line1": "1 Main St", **random.choice(places)}
        args: dict[str, Any] = {"address": address}
        if random.random() < 0.3:
            args["shipping_method"] = random.choice(("freight", "pickup"))
        if self._has_seen_settings and random.random() < CODE_PROBABILITY:
            args["discount_code"] = random.choice([*CODES]).lower()
        quoted = await client.call(self._user, "quote", {**args})
        if self._has_offers and self._has_seen_settings and random.random() < 0.3:
            # Ignore the quote, so that the inventory alone prices or declines the cart.
            contact = {"email": f"{self._user}@example.org"}
            if random.random() < 0.3:
                args["discount_code"] = WELCOME_CODE
            return {**args, "contact": contact, "payment_method": "on_delivery"}
        if quoted.outcome == "refused" and args.pop("discount_code", None):
            quoted = await client.call(self._user, "quote", args)
        if quoted.outcome != "ok":
            return {}
        quote = quoted.response
        self._has_seen_settings |= bool(quote["shipping_options"])
        if not self._has_seen_settings:
            return {}
        chosen = {**args, "expected_total": quote["total"]}
        if self._sends_digest:
            chosen["expected_delivery"] = self._choose_digest(quote)
        if methods := quote["payment_methods"]:
            # Favour the last method, which is card payment if the shop offers it.
            chosen["payment_method"] = random.choice([*methods, *methods[-1:] * 2])[
                "id"
            ]
        return chosen

    def _choose_digest(self, quote: dict[str, Any]) -> str:
        """Check a quote's ``delivery_digest``, and return it or the previous one."""
        options = {each["id"]: each for each in quote["shipping_options"]}
        method = options.get(quote["shipping_method"])
        dates = {line["item"]: line.get("preorder_date") for line in quote["lines"]}
        parts = (
            digest_delivery(method, days_of(method or {}), payment, dates)
            for payment in quote["payment_methods"] or [None]
        )
        digest = ".".join(dict.fromkeys(parts))
        self._client.tally.require(
            "C1 a quote's digest stands for its delivery details",
            quote["delivery_digest"] == digest,
            quote,
        )
        previous, self._digest = self._digest, digest
        is_outdated = self._client.random.random() < OUTDATED_PROBABILITY
        return previous if previous and is_outdated else digest

    async def pay(self, order: dict[str, Any]) -> None:
        """Open Stripe's page for an order any number of times, as in several tabs."""
        client, args = self._client, {"order": order["id"]}
        tabs = client.random.choice((0, 1, 1, 1, 2, 2)) if is_by_card(order) else 0
        for _ in range(tabs):
            assert self._visit_stripe is not None, "the owner offers cards"
            page = await client.call(self._user, "start_payment", args)
            if page.outcome != "ok":
                return
            self._visit_stripe(page.response["url"])
            if client.random.random() < 0.3:
                await client.call(self._user, "check_payment", args)
            if order["payment_method"].get("dashboard"):
                # Pause, so that a direct debit may fail before the next visit.
                await client.pause(client.random.random())
