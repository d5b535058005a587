"""A workload client that confirms payments, and ships, refunds and cancels orders."""

from typing import Any, Final, override

from cartnet.verification.workload.caller import (
    REPEAT_PROBABILITY,
    ClientContext,
    WorkloadClient,
)
from cartnet.verification.workload.history import Operation
from cartnet.verification.workload.load_profile import LoadProfile
from cartnet.verification.workload.operator import NAME
from cartnet.verification.workload.orders import (
    ORDER_CALLS,
    comparable_fields,
    immutable_fields,
    is_by_card,
)

PAYMENT_CALLS: Final = (
    "confirm_payment",
    "confirm_refund",
    "refund_order",
    "extend_payment",
)
"""The only calls that the payment provider's API token permits."""

FORBIDDEN_FRACTION: Final = 0.1
"""The fraction of non-payment calls that are sent with the payment provider's API
token, to check that they are refused.
"""

KEYED_CALLS: Final = ("mark_order", "confirm_refund", "refund_order")
"""Calls that rely on an idempotency key. The others are naturally idempotent."""

SEARCHES: Final[tuple[dict[str, Any], ...]] = (
    {},
    {"status": "unpaid"},
    {"status": "unpaid"},
    {"status": "cancelled"},
    {"status": "placed", "delivery": "open"},
    {"status": "placed", "limit": 3},
    {"refund": True},
    {"uninvoiced": True},
    {"text": "user"},
    {"limit": 1},
)


class Merchant(WorkloadClient):
    """Searches for orders and applies random staff actions to them.

    Payments and refunds are sent with a payment provider's API token, once the token
    has been created. Some payments are late, duplicated or for the wrong amount.

    :ivar stopping: set this to stop after the current operation.
    """

    def __init__(self, context: ClientContext, profile: LoadProfile) -> None:
        super().__init__(f"{context.scope.prefix}merchant", context)
        self.stopping = False
        self._think_seconds = profile.think_seconds
        self._password = profile.operator_password
        self._makes_refunds = profile.settings
        self._provider: tuple[str, str] | None = None
        self._paid: dict[tuple[str, str], Any] = {}

    async def run(self) -> None:
        """Log in, then handle orders until ``stopping`` is set."""
        args = {"username": NAME, "password": self._password}
        login = await self.call(NAME, "login", args, anonymous=True, keep_retrying=True)
        if login.outcome != "ok":
            return
        self.session = login.response["session"]
        while not self.stopping:
            await self.pause(self.random.expovariate(1 / self._think_seconds))
            if self._provider is None:
                await self._create_provider_token()
            search = self.random.choice(SEARCHES)
            found = await self.call(NAME, "find_orders", search)
            if found.outcome == "ok":
                self._check_search_results(found, search)
                if orders := found.response["orders"]:
                    await self._random_operation(self.random.choice(orders))

    async def _create_provider_token(self) -> None:
        name = self.new_key()
        args = {"name": name, "rights": ["payments"]}
        created = await self.call(NAME, "create_token", args, key=self.new_key())
        if created.outcome == "ok":
            self._provider = name, created.response["token"]

    def _check_search_results(self, found: Operation, search: dict[str, Any]) -> None:
        orders = found.response["orders"]
        filters = {
            name: search[name] for name in ("status", "delivery") if name in search
        }
        self.tally.require(
            "O5 a search returns only matching orders, each once",
            len({order["id"] for order in orders}) == len(orders)
            and all(filters.items() <= order.items() for order in orders)
            and ("refund" not in search or all(map(_is_refund_due, orders)))
            and ("uninvoiced" not in search or all(map(_is_uninvoiced, orders))),
            found,
        )
        if not search and found.response["next"] is None:
            missing = {
                each.response["id"]
                for each in self.history.operations
                if each.call in ORDER_CALLS
                and each.outcome == "ok"
                and (each.returned or 0) < found.invoked
            } - {order["id"] for order in orders}
            self.tally.require(
                "S11 a search finds the orders of every shard",
                not missing,
                found,
                " lacks ",
                sorted(missing),
            )

    async def _random_operation(self, order: dict[str, Any]) -> None:
        random = self.random
        # Only orders that were sold under saved settings have the field "seller".
        probability = 0.6 if order["status"] == "placed" else 0.1
        if self._makes_refunds and "seller" in order and random.random() < probability:
            await self._refund_or_extend(order)
            return
        awaits_card = order["status"] == "unpaid" and is_by_card(order)
        match random.randrange(10):
            case _ if awaits_card and random.random() < 0.7:
                pass  # Leave most card payments to the shopper.
            case 0 | 1 | 2 | 3 if order["total"] is not None:
                await self._pay(order)
            case 4 | 5 | 6:
                delivery = random.choice(("packed", "shipped", "shipped", "open"))
                args: dict[str, Any] = {"delivery": delivery}
                if random.random() < 0.5:
                    args["tracking"] = f"T{random.randrange(3)}"
                await self._handle("mark_order", order, args)
            case 7:
                args = {"restock": random.random() < 0.8, "reason": "changed my mind"}
                if order.get("delivery") == "shipped" and random.random() < 0.8:
                    args["returned"] = True
                await self._handle("cancel_order", order, args)
            case _:
                await self._handle("confirm_refund", order, {})

    async def _refund_or_extend(self, order: dict[str, Any]) -> None:
        """Extend an order's time to pay, confirm its refund, or refund a part of it.

        The part is chosen at random, without regard to earlier refunds, so it may be
        too large. Sometimes the order is then cancelled, which refunds the rest.
        """
        random = self.random
        if "pay_by" in order:
            await self._handle("extend_payment", order, {"pay_by": order["pay_by"] + 2})
        elif order.get("refunds") and random.random() < 0.4:
            refund = random.choice(order["refunds"])["id"]
            await self._handle("confirm_refund", order, {"refund": refund})
        else:
            line = random.choice(order["lines"])
            units = random.randint(1, line["quantity"])
            args = {
                "lines": [{"item": line["item"], "quantity": units}],
                "shipping": random.choice((False, True, 100)),
                "amount": random.choice((0, 0, 50, order["total"] // 2)),
                "restock": random.random() < 0.8,
            }
            if random.random() < 0.4:
                args["fee"] = random.choice((1, 45, order["total"] // 3))
            done = await self._handle("refund_order", order, args)
            if done.outcome == "ok" and args.get("fee"):
                self.tally.reached["a refund kept back a return fee"] += 1
            if random.random() < 0.4:
                await self._handle("cancel_order", order, {})

    async def _pay(self, order: dict[str, Any]) -> None:
        amount = order["total"] + (self.random.random() < 0.1)
        reference = "second" if self.random.random() < 0.1 else "first"
        args = {"amount": amount, "reference": reference}
        paid = await self._handle("confirm_payment", order, args)
        if paid.outcome != "ok":
            return
        outcome = _payment_outcome(paid.response)
        known = self._paid.setdefault((order["id"], reference), outcome)
        self.tally.require(
            "O2 a repeated payment gets the same response",
            known == outcome,
            paid,
            ", but earlier it was ",
            known,
        )
        self.tally.require(
            "O2 an order is paid once, and in full",
            amount == order["total"]
            and (order["id"], _other_reference(reference)) not in self._paid,
            paid,
        )

    async def _handle(
        self, call: str, order: dict[str, Any], args: dict[str, Any]
    ) -> Operation:
        """Make a call on an order. Sometimes repeat it with its idempotency key."""
        user, session = NAME, self.session
        if self._provider is not None and (
            call in PAYMENT_CALLS or self.random.random() < FORBIDDEN_FRACTION
        ):
            user, session = self._provider
        args = {"order": order["id"], **args}
        done = await self.call(user, call, args, key=self.new_key(), session=session)
        if done.outcome == "ok":
            after, before = comparable_fields(done.response, order)
            self.tally.require(
                "O2 an order's lines and total survive every status change",
                order["total"] is None or after == before,
                done,
                ", but earlier it was ",
                order,
            )
        if user != NAME and call not in PAYMENT_CALLS:
            self.tally.require(
                "A1 an API token allows only the calls that it has permission for",
                done.outcome != "ok",
                done,
            )
        elif call in KEYED_CALLS and user == NAME:
            await self.maybe_reuse_key(done)
        elif (
            done.outcome == "ok"
            and user == NAME
            and self.random.random() < REPEAT_PROBABILITY
        ):
            await self.repeat_call(done)
        return done

    @override
    def _session_of(self, user: str) -> str | None:
        if self._provider is not None and user == self._provider[0]:
            return self._provider[1]
        return self.session

    @override
    def _different_arguments(self, operation: Operation) -> dict[str, Any]:
        return {**operation.args, "note": "another"}


def _payment_outcome(order: dict[str, Any]) -> dict[str, Any]:
    """Return the parts of a payment's response that are the same for every caller."""
    return {
        **immutable_fields(order),
        **{name: order[name] for name in ("status", "delivery", "payment")},
        "changes": [(change["at"], change["what"]) for change in order["changes"]],
    }


def _other_reference(reference: str) -> str:
    return "second" if reference == "first" else "first"


def _is_uninvoiced(order: dict[str, Any]) -> bool:
    is_preorder = any("preorder_date" in line for line in order["lines"])
    return is_preorder and "payment" in order and not order["documents"]


def _is_refund_due(order: dict[str, Any]) -> bool:
    return bool(order["payment"].get("refund") == "due")
