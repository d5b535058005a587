"""A workload client whose guests consent and review, and that moderates the reviews."""

from collections.abc import Coroutine
from typing import Any, Final, override

from cartnet.base.timeouts import gather
from cartnet.verification.workload.caller import ClientContext, WorkloadClient
from cartnet.verification.workload.choices import ADDRESSES
from cartnet.verification.workload.load_profile import LoadProfile
from cartnet.verification.workload.operator import NAME

SETTINGS: Final = {
    "product_reviews": True,
    "marketing_consent_text": "Send me news.",
    "review_request_days": 1,
    "low_stock_mail": True,
    "low_stock": 40,
}

_DECISIONS: Final = (
    *[{"status": "published"}] * 3,
    {"status": "hidden", "reason": "abusive"},
    {"status": "erased", "reason": "author_request"},
    {"reply": "Thank you."},
)

SUBSCRIBERS: Final = ("ann@subscriber.example", "bob@subscriber.example")
"""The addresses that consent and unsubscribe again and again."""

_OLD_REVIEWS: Final = 12
_ANY_FUTURE_SECONDS: Final = 2**40
"""Dates an uploaded review to the present, so that it is among those moderated."""

_Order = dict[str, Any]


class Reviewer(WorkloadClient):
    """Buys as one guest after another, and then acts as the guest and as staff.

    Each guest has an email address of her own, and each review a text of its own. Only
    the subscribers return, as new guests.

    :ivar stopping: set this to stop after the current operation.
    """

    def __init__(self, context: ClientContext, profile: LoadProfile) -> None:
        super().__init__(f"{context.scope.prefix}reviewer", context)
        self.stopping = False
        self._think_seconds = profile.think_seconds
        self._password = profile.operator_password
        self._guests: dict[str, str] = {}
        self._orders: list[_Order] = []
        self._has_settings = False

    async def run(self) -> None:
        """Take turns until ``stopping`` is set."""
        while not self.stopping:
            await self.pause(self.random.expovariate(1 / self._think_seconds))
            await self._take_turn()

    async def take_turns(self, count: int) -> None:
        """Take some more turns after :meth:`run` has ended."""
        self.stopping = False
        for _ in range(count):
            await self._take_turn()
        await self.resolve_unknown()

    async def _take_turn(self) -> None:
        if self.session is None:
            args = {"username": NAME, "password": self._password}
            login = await self.call(NAME, "login", args, anonymous=True)
            self.session = (login.response or {}).get("session")
        if self.session is None or not (self._has_settings or await self._turn_on()):
            await self.pause(0.5)
            return
        moderation = (self._upload, self._moderate, self._moderate)
        for step in (self._sell, self._follow_up, self._subscribe, *moderation):
            if not self.stopping:
                await step()

    async def _turn_on(self) -> bool:
        """Turn reviews on, once the owner has saved settings."""
        found = (await self.call(NAME, "get_settings")).response
        if found and found["version"]:
            args = {"expected_version": found["version"], **SETTINGS}
            saved = await self.call(NAME, "change_settings", args, key=self.new_key())
            self._has_settings = saved.outcome == "ok"
        return self._has_settings

    async def _sell(self) -> None:
        """Buy as a new guest, ship the order, and often review it at once."""
        if (order := await self._buy()) is None:
            return
        await self._ship(order)
        self._orders.append(order)
        if self.random.random() < 0.5:
            await self._review(order)

    async def _ship(self, order: _Order) -> None:
        own = {"order": order["id"]}
        if order["status"] == "unpaid":
            payment = {**own, "amount": order["total"], "reference": "reviewer"}
            await self.call(NAME, "confirm_payment", payment, key=self.new_key())
        shipment = {**own, "delivery": "shipped"}
        await self.call(NAME, "mark_order", shipment, key=self.new_key())

    async def _subscribe(self) -> None:
        """Sometimes order as a subscriber, unsubscribe her, or do both at once."""
        email = self.random.choice(SUBSCRIBERS)
        match self.random.randrange(6):
            case 0 | 1:
                if order := await self._buy(email):
                    await self._ship(order)
            case 2:
                await self._unsubscribe(email)
            case 3:
                steps: list[Coroutine[Any, Any, object]] = [
                    self._buy(email),
                    self._unsubscribe(email),
                ]
                await gather(steps)

    async def _unsubscribe(self, email: str) -> None:
        done = await self.call(NAME, "unsubscribe_customer", {"email": email})
        self.tally.reached["a customer unsubscribed"] += done.outcome == "ok"

    async def _buy(self, email: str | None = None) -> _Order | None:
        random = self.random
        guest = (await self.call("", "create_guest", anonymous=True)).response
        if guest is None:
            return None
        user, session = guest["user"], guest["session"]
        self._guests[user] = session
        for item in random.sample(self.scope.items[:3], random.randint(1, 2)):
            line = {"item": item, "quantity": 1}
            await self.call(
                user, "add_to_cart", line, key=self.new_key(), session=session
            )
        key = self.new_key()
        args: dict[str, Any] = {
            "address": {"name": "A", "line1": "1 Main St", **ADDRESSES[0]},
            "contact": {"email": email or f"{key}@example.org"},
            "shipping_method": "pickup",
            "payment_method": random.choice(("bank_transfer", "outside")),
        }
        if random.random() < 0.7:
            args["marketing_consent"] = SETTINGS["marketing_consent_text"]
        placed = await self.call(user, "checkout", args, key=key, session=session)
        return dict(placed.response) if placed.outcome == "ok" else None

    async def _follow_up(self) -> None:
        """Review a recent order, object to mails about it, or erase its guest."""
        if not self._orders:
            return
        order = self.random.choice(self._orders[-4:])
        match self.random.randrange(6):
            case 0:
                await self._review(order)
            case 1:
                args = {"order": order["id"], "remove": ["marketing_consent"]}
                done = await self.call(NAME, "correct_order", args, key=self.new_key())
                self.tally.reached["a customer objected"] += done.outcome == "ok"
            case 2:
                await gather([self._review(order), self._erase(order)])
            case 3:
                group = self.random.choice(("", "Shirt"))
                change = {"item": order["lines"][0]["item"], "group": group}
                await self.call(NAME, "change_item", change, key=self.new_key())
            case 4:
                await self._unsubscribe(order["contact"]["email"])

    async def _review(self, order: _Order) -> None:
        args = {
            "order": order["id"],
            "access_key": order["access_key"],
            "item": self.random.choice(order["lines"])["item"],
            "rating": self.random.randint(1, 5),
            "text": f"Opinion {self.new_key().rpartition('-')[2]}",
        }
        for _ in range(self.random.choice((1, 1, 2))):
            done = await self.call("", "submit_product_review", args, anonymous=True)
            self.tally.reached["a product was reviewed"] += done.outcome == "ok"

    async def _erase(self, order: _Order) -> None:
        await self.call(NAME, "erase_guest", {"email": order["contact"]["email"]})

    async def _upload(self) -> None:
        """Sometimes upload a few of the previous shop's reviews, or remove them all."""
        choice = self.random.randrange(6)
        if choice == 0:
            done = await self.call(NAME, "remove_uploaded_reviews")
            removed = (done.response or {}).get("removed", 0)
            self.tally.reached["uploaded reviews were removed"] += bool(removed)
        elif choice <= 2:
            reviews = [
                {
                    "fingerprint": f"{number:032x}",
                    "item": self.random.choice(self.scope.items[:3]),
                    "created_at": _ANY_FUTURE_SECONDS,
                    "rating": self.random.randint(1, 5),
                }
                for number in self.random.sample(range(_OLD_REVIEWS), 2)
            ]
            await self.call(NAME, "add_uploaded_reviews", {"reviews": reviews})

    async def _moderate(self) -> None:
        found = (await self.call(NAME, "find_product_reviews")).response
        if found and found["reviews"]:
            review = self.random.choice(found["reviews"][:4])
            args = {"review": review["id"], **self.random.choice(_DECISIONS)}
            await self.call(NAME, "change_product_review", args, key=self.new_key())

    @override
    def _session_of(self, user: str) -> str | None:
        return self._guests.get(user, self.session)
