"""A workload client that changes the settings and discount codes while people shop."""

from typing import Any, Final, override

from cartnet.verification.workload.caller import ClientContext, WorkloadClient
from cartnet.verification.workload.history import Operation
from cartnet.verification.workload.load_profile import LoadProfile
from cartnet.verification.workload.operator import NAME

THINK_TIME_FACTOR: Final = 10
"""The mean pause between the owner's changes, as a multiple of a shopper's."""

CODES: Final[dict[str, dict[str, Any]]] = {
    "THIRD": {"percent": "33.3"},
    "GIFT": {"amount": 1_500},
    "POST": {"free_shipping": True, "minimum": 500},
}
"""The terms of each discount code, apart from its number of uses."""

TAX_RATES: Final = (
    {"country": "DE", "class": "standard", "rate": "19"},
    {"country": "DE", "class": "reduced", "rate": "7"},
    {"country": "US", "region": "NY", "class": "standard", "rate": "8.875"},
)

PAYMENT_METHODS: Final[tuple[dict[str, Any], ...]] = (
    {"id": "bank_transfer", "days": 1, "instructions": "Pay into account 1."},
    {"id": "on_delivery"},
    {"id": "outside"},
)

PAYMENT_MINUTES: Final = 1
"""The time that a customer has to pay through a payment provider. It is the shortest
that the settings allow.
"""


class Owner(WorkloadClient):
    """A simulated shop owner, who keeps changing the settings that affect prices.

    It first creates discount codes that can be used only a few times.

    :ivar stopping: set this to stop after the current operation.
    """

    def __init__(
        self, context: ClientContext, profile: LoadProfile, *, name: str = "owner"
    ) -> None:
        super().__init__(f"{context.scope.prefix}{name}", context)
        self.stopping = False
        self._think_seconds = THINK_TIME_FACTOR * profile.think_seconds
        self._password = profile.operator_password
        self._payment_methods = [*PAYMENT_METHODS]
        if profile.visit_stripe is not None:
            self._payment_methods.append({"id": "stripe"})
        self._has_withdrawal_form = profile.withdrawal
        self._uses = dict.fromkeys(CODES, 0)
        self._has_item_rates = False

    async def run(self) -> None:
        """Log in, then change the shop until ``stopping`` is set."""
        args = {"username": NAME, "password": self._password}
        login = await self.call(NAME, "login", args, anonymous=True, keep_retrying=True)
        if login.outcome != "ok":
            return
        self.session = login.response["session"]
        await self._manage()

    async def _manage(self) -> None:
        # Create the discount codes first, because shoppers try them as soon as the
        # settings have been saved.
        for code in CODES:
            while not self.stopping and (await self._add_uses(code)).outcome != "ok":
                await self.pause(self._think_seconds)
        if not self.stopping:
            await self._change_settings()
        while not self.stopping:
            await self.pause(self.random.expovariate(1 / self._think_seconds))
            match self.random.randrange(3):
                case 0:
                    await self._change_settings()
                case 1:
                    await self._add_uses(self.random.choice([*CODES]))
                case _:
                    await self._reclassify(self.random.choice(self.scope.items))

    async def _add_uses(self, code: str) -> Operation:
        self._uses[code] += self.random.randrange(1, 3)
        args = {"code": code, "uses": self._uses[code], **CODES[code]}
        return await self.call(NAME, "put_discount", args, key=self.new_key())

    async def _reclassify(self, item: str) -> None:
        args = {
            "item": item,
            "tax_class": self.random.choice(("standard", "reduced")),
            "weight_grams": self.random.choice((100, 900)),
            "requires_shipping": self.random.random() < 0.8,
        }
        await self.call(NAME, "change_item", args, key=self.new_key())

    async def _set_item_rates(self) -> None:
        """Give most items a tax rate of their own."""
        self._has_item_rates = True
        for item in self.scope.items:
            if not self.stopping and self.random.random() < 0.7:
                args = {"item": item, "tax": self.random.choice(("5.5", "20"))}
                await self.call(NAME, "change_item", args, key=self.new_key())

    async def _change_settings(self) -> None:
        found = await self.call(NAME, "get_settings")
        if found.outcome != "ok":
            return
        version, key = found.response["version"], self.new_key()
        # The unique name shows under which settings an order was sold.
        args = {"expected_version": version, "name": key, **self._random_settings()}
        args["stripe_methods"] = self.random.choice(("cards", "dashboard"))
        saved = await self.call(NAME, "change_settings", args, key=key)
        self.tally.require(
            "S5 valid settings are refused only if their version is outdated",
            saved.outcome != "refused"
            or (saved.error is not None and saved.error.code == "conflict")
            # Removing a shipping method is not valid while a code names it.
            or "uses the shipping method" in str(saved.error),
            saved,
        )
        await self.maybe_reuse_key(saved)
        # Without saved settings, the inventory's model knows only the flat rate.
        if saved.outcome == "ok" and not self._has_item_rates:
            await self._set_item_rates()

    def _random_settings(self) -> dict[str, Any]:
        random = self.random
        parcel = {
            "id": "parcel",
            "name": "Parcel",
            "countries": ["DE"],
            "price": random.choice((390, 590)),
            "max_weight_grams": 5_000,
        }
        freight = {
            "id": "freight",
            "name": "Freight",
            "countries": ["DE", "US", "NZ"],
            "price": 1_990,
            "free_from": random.choice((1_000, 5_000)),
        }
        pickup = {"id": "pickup", "name": "Pickup", "price": 0, "pickup": True}
        deliveries = [parcel, freight] if random.random() < 0.9 else []
        tax_by_place = {
            "tax_rates": TAX_RATES,
            "shipping_tax": random.choice(("goods", "goods", "none", "standard")),
        }
        tax_by_item = {"tax_rates": (), "shipping_tax": "goods"}
        form = {"withdrawal": True, "withdrawal_holds": random.random() < 0.7}
        return {
            **(form if self._has_withdrawal_form else {}),
            "currency": "EUR",
            "prices_include_tax": random.random() < 0.5,
            **random.choice((tax_by_place, tax_by_item)),
            "shipping_methods": [*deliveries, pickup],
            "payment_minutes": PAYMENT_MINUTES,
            "payment_methods": [
                each for each in self._payment_methods if random.random() < 0.9
            ],
        }

    @override
    def _different_arguments(self, operation: Operation) -> dict[str, Any]:
        return {**operation.args, "name": "another"}
