"""A workload client that enters, corrects and holds orders, and erases buyers."""

from itertools import count
from typing import Any, Final, override

from cartnet.base.timeouts import gather
from cartnet.verification.workload.caller import (
    CHECKOUT_REPEAT_PROBABILITY,
    ClientContext,
    WorkloadClient,
)
from cartnet.verification.workload.choices import ADDRESSES
from cartnet.verification.workload.history import Operation
from cartnet.verification.workload.load_profile import LoadProfile
from cartnet.verification.workload.offers import WELCOME_CODE
from cartnet.verification.workload.operator import NAME
from cartnet.verification.workload.orders import ERASED_USER
from cartnet.verification.workload.owner import CODES

THINK_TIME_FACTOR: Final = 4
"""The mean pause between the clerk's steps, as a multiple of a shopper's."""

INVOICE_PROBABILITY: Final = 0.4

TRACKING_NUMBERS: Final = ("T0", "T1", "T2", "T3")
"""The tracking numbers that the clerk gives to parcels.

The workload's merchant client uses some of them too, so an order may already have the
number that the clerk picks.
"""


class Clerk(WorkloadClient):
    """Enters orders, and changes them after the sale. Never use it in a real shop.

    :ivar stopping: set this to stop after the current operation.
    """

    role = "clerk"

    def __init__(self, context: ClientContext, profile: LoadProfile) -> None:
        super().__init__(f"{context.scope.prefix}{self.role}", context)
        self.stopping = False
        self._think_seconds = THINK_TIME_FACTOR * profile.think_seconds
        self._password = profile.operator_password
        self._numbers = count(1)
        self._uncertain_orders: set[str] = set()
        self._has_seen_settings = False

    async def run(self) -> None:
        """Log in, then enter and change orders until ``stopping`` is set."""
        args = {"username": NAME, "password": self._password}
        login = await self.call(NAME, "login", args, anonymous=True, keep_retrying=True)
        if login.outcome != "ok":
            return
        self.session = login.response["session"]
        while not self.stopping:
            await self.pause(self.random.expovariate(1 / self._think_seconds))
            search = self.random.choice(({}, {"status": "placed"})) | {"limit": 10}
            found = await self.call(NAME, "find_orders", search)
            if found.outcome == "ok" and found.response["orders"]:
                order = self.random.choice(found.response["orders"])
                # Only orders that were sold under saved settings have a seller.
                self._has_seen_settings |= "seller" in order
                await self._random_operation(order)
            if self.random.random() < 0.7:
                await self._enter_order()
            elif self.random.random() < 0.3:
                await self._export_account("user0")

    async def _export_account(self, user: str) -> None:
        exported = await self.call(NAME, "export_account", {"user": user})
        if exported.outcome == "ok":
            orders = exported.response["orders"]
            self.tally.require(
                "O5 an account's export has no private link, and no order twice",
                len({each["id"] for each in orders if "access_key" not in each})
                == len(orders),
                exported,
            )

    async def _enter_order(self) -> None:
        """Enter an order, mostly at its quoted total, and sometimes erase its buyer."""
        random, reached = self.random, self.tally.reached
        args, key = self._draw_order(), self.new_key()
        is_erased = random.random() < 0.3
        if is_erased or random.random() < 0.8:
            buyer = key if is_erased else random.choice(("user0", "User0", "Ann"))
            args["contact"] = {"email": f"{buyer}@example.org"}
        quote = await self.call(NAME, "quote_order", args)
        if quote.outcome == "ok" and random.random() < 0.8:
            args = {**args, "expected_total": quote.response["total"]}
            if random.random() < 0.8:
                paid = random.choice(({"by": "cash"}, {"by": "card", "reference": key}))
                args["paid"] = paid
        args = self._maybe_put_on_invoice(args, quote)
        entered = await self.call(NAME, "create_order", args, key=key)
        repeated = await self.maybe_reuse_key(entered, CHECKOUT_REPEAT_PROBABILITY)
        if entered.outcome != "ok":
            return
        self.tally.require(
            "S6 a repeated staff order returns the same order",
            not (repeated and repeated.response)
            or repeated.response["id"] == entered.response["id"],
            *(entered, " but then ", repeated),
        )
        reached["staff handed an order over"] += "handed_over" in args
        reached["a staff order awaited its payment"] += "pay_by" in entered.response
        # Listing the buyers indexes the orders, which the job does only now and then.
        calls = [self.call(NAME, "find_buyers")]
        if is_erased:
            calls.append(self.call(NAME, "erase_guest", args["contact"]))
        done = await gather(calls)
        reached["the buyers were listed"] += done[0].outcome == "ok"
        reached["a buyer was erased"] += done[-1].response == {"erased": 1}

    def _maybe_put_on_invoice(
        self, args: dict[str, Any], quote: Operation
    ) -> dict[str, Any]:
        """Sometimes have an order paid on invoice, if the quote offers a transfer."""
        methods = {
            each["id"] for each in (quote.response or {}).get("payment_methods", ())
        }
        if (
            "bank_transfer" not in methods
            or self.random.random() >= INVOICE_PROBABILITY
        ):
            return args
        unpaid = {name: value for name, value in args.items() if name != "paid"}
        return {**unpaid, "invoice_days": self.random.choice((1, 14))}

    def _draw_order(self) -> dict[str, Any]:
        random = self.random
        items = random.sample(self.scope.items, random.randint(1, 2))
        lines = [{"item": item, "quantity": random.randint(1, 3)} for item in items]
        for line in lines:
            if random.random() < 0.5:
                line["price"] = random.choice((0, 1, 333, 1_299))
        address = {"name": "A", "line1": "1 Main St", **random.choice(ADDRESSES)}
        args: dict[str, Any] = {"lines": lines, "address": address}
        if random.random() < 0.5:
            args["handed_over"] = True
        elif random.random() < 0.5:
            args["shipping_price"] = random.choice((0, 777))
        if self._has_seen_settings and random.random() < 0.5:
            args["discount_code"] = random.choice([*CODES, WELCOME_CODE, WELCOME_CODE])
        elif random.random() < 0.2:
            args["discount_percent"] = random.choice(("10", "33.3", "100"))
        elif random.random() < 0.3:
            random.choice(lines)["discount"] = random.choice((1, 333))
        return args

    async def _random_operation(self, order: dict[str, Any]) -> None:
        random, number = self.random, next(self._numbers)
        match random.randrange(5):
            case 0 | 1 if order.get("payment", {}).get("refund") == "due":
                await self._move_payment(order)
            case 0 if order["status"] == "placed":
                args = {"delivery": "shipped", "another_parcel": True}
                for tracking in random.sample(TRACKING_NUMBERS, 2):
                    await self._send("mark_order", order, tracking=tracking, **args)
            case 1 if random.random() < 0.5:
                await self._correct_text(order, number)
            case 1:
                await self._send("note_order", order, internal_note=f"Note {number}")
            case 2:
                # The new address may be in another country than the order's. The shop
                # then refuses the correction.
                address = {"name": "A", "line1": f"{number} Side St"}
                field = random.choice(("address", "billing_address"))
                correction = {field: {**address, **random.choice(ADDRESSES)}}
                await self._send("correct_order", order, **correction)
            case 3:
                own = {"order": order["id"]}
                held = await self.call(NAME, "hold_order", own, key=self.new_key())
                self.tally.reached["an order was put on hold"] += held.outcome == "ok"
                await self._send("mark_order", order, delivery="packed")
                await self.call(NAME, "release_order", own, key=self.new_key())
            case _:
                await self._correct_concurrently(order, number)

    async def _move_payment(self, order: dict[str, Any]) -> None:
        """Enter a paid copy of an order, and move the order's payment to it.

        If no copy is placed, the target is whichever order has the next number.
        """
        target = order["number"] + 1
        args = self._draw_order()
        quote = await self.call(NAME, "quote_order", args)
        if quote.outcome == "ok":
            args["expected_total"] = quote.response["total"]
            args |= {"copied_from": order["id"], "paid": {"by": "cash"}}
            copy = await self.call(NAME, "create_order", args, key=self.new_key())
            if copy.outcome == "ok":
                target = copy.response["number"]
        move = {"order": order["id"], "to": target}
        moved = await self.call(NAME, "move_payment", move)
        self.tally.reached["a payment was moved"] += moved.outcome == "ok"

    async def _correct_text(self, order: dict[str, Any], number: int) -> None:
        """Replace or remove a line's texts. There may be too many for its units."""
        text = {"text": f"No. {number}", "quantity": self.random.randint(1, 2)}
        item = self.random.choice(order["lines"])["item"]
        line = {"item": item, "texts": self.random.choice(([text], [text], []))}
        done = await self._send("correct_order", order, lines=[line])
        self.tally.reached["a text was corrected"] += done.outcome == "ok"

    async def _correct_concurrently(self, order: dict[str, Any], number: int) -> None:
        """Correct two fields in separate calls, and check that neither is lost."""
        contact = {"email": f"{number}@example.org", "phone": f"030 {number}"}
        corrections = await gather(
            self._send("correct_order", order, contact={name: value})
            for name, value in contact.items()
        )
        read = await self.call(NAME, "get_order", {"order": order["id"]})
        if order["id"] in self._uncertain_orders:
            return  # An earlier correction may still take effect.
        if self._uncertain_orders and {"additions", "added_to"} & {
            *(read.response or ())
        }:
            return  # So may that of a linked order, which this one would follow.
        if (read.response or {}).get("user") == ERASED_USER:
            return
        if all(each.outcome == "ok" for each in (*corrections, read)):
            self.tally.reached["an order was corrected twice at once"] += 1
            self.tally.require(
                "O2 no correction undoes another",
                all(self._is_explained(each, read.response) for each in corrections),
                read,
                " lacks ",
                contact,
            )

    def _is_explained(self, correction: Operation, order: dict[str, Any]) -> bool:
        """Return whether an order has the value of a correction, or of a later one.

        Another client may correct the same field, in this order or in a linked one. Its
        value may win, unless its call ended before ``correction`` began.
        """
        [(name, value)] = correction.args["contact"].items()
        shown = order["contact"].get(name)
        ids = {order["id"], order.get("added_to")}
        ids |= {each["id"] for each in order.get("additions", ())}
        return shown == value or any(
            each.call == "correct_order"
            and each.by != self.name
            and each.outcome in ("ok", "unknown")
            and (each.returned is None or each.returned > correction.invoked)
            and each.args["order"] in ids
            and (name, shown) in each.args.get("contact", {}).items()
            for each in self.history.operations
        )

    async def _send(self, call: str, order: dict[str, Any], **args: Any) -> Operation:
        """Make a call on an order, and sometimes reuse its idempotency key."""
        args = {"order": order["id"], **args}
        done = await self.call(NAME, call, args, key=self.new_key())
        if done.outcome == "unknown":
            self._uncertain_orders.add(order["id"])
        elif done.outcome == "ok":
            has_parcels = "tracking_numbers" in done.response
            self.tally.reached["an order had several parcels"] += has_parcels
            await self.maybe_reuse_key(done)
        return done

    @override
    def _different_arguments(self, operation: Operation) -> dict[str, Any]:
        if operation.call == "create_order":
            return {**operation.args, "notify": False}
        if operation.call == "correct_order":
            return {**operation.args, "vat_id": "DE123456789"}
        return {**operation.args, "internal_note": "Another"}
