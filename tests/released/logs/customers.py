"""Random accounts, checkouts, payments and refunds."""

import json
from typing import Any, Final

from tests.released.logs.groups import CODES, ITEMS, Action, Groups

_PLACES: Final = (
    *[{"country": "DE"}] * 4,
    {"country": "LU", "postcode": "L-1234"},
    {"country": "ES", "region": "M"},
    {"country": "US", "region": "NY"},
    {"country": "US"},
    None,
)
_FAILURES: Final = ("charge_disputed", "charge_for_pending_refund_disputed", "declined")
_REASONS: Final = (None, "Changed my mind")


class Customers:
    """Applies the commands of customers, and all commands that change their orders."""

    def __init__(self, groups: Groups) -> None:
        self._groups = groups
        self._commands = groups.commands
        self._sessions: dict[str, str] = {}
        self._orders: list[tuple[str, Any]] = []
        self._new_features = False

    def actions(self, *, new_features: bool) -> dict[Action, float]:
        """Return each action with its weight.

        :param new_features: whether earlier releases have been shut out.
        """
        self._new_features = new_features
        return {
            self.change_account: 5,
            self.change_cart: 5,
            self.buy: 25,
            self.change_order: 25,
            self.refund: 12,
            self.leave: 2,
        }

    # --- Accounts and carts ----------------------------------------------------------

    def _log_in(self) -> tuple[str, str]:
        """Return the name and the session of a known customer, or of a new one."""
        groups, commands = self._groups, self._commands
        user = groups.pick("ann", "bob", "zoë", groups.unique("~guest"))
        if user not in self._sessions:
            session = self._sessions[user] = groups.unique("session")
            if user.startswith("~"):
                groups.shard(commands.CreateGuest(user, session))
            else:
                more = groups.some(
                    0.5, email=("a@example.org",), skeleton=(f"{user}_",)
                )
                groups.shard(commands.CreateAccount(user, "hash", groups.key(), **more))
                groups.shard(commands.OpenSession(user, "hash", session, seconds=10**6))
        return user, self._sessions[user]

    def change_account(self) -> None:
        groups, commands = self._groups, self._commands
        user, session = self._log_in()
        if self._orders and groups.chance(0.3):
            user = self._orders[-1][0]
            session = self._sessions.get(user, session)
        token, name = groups.unique("token"), groups.unique("user")
        groups.shard(commands.CreateResetToken(user, token))
        kept = (
            commands.ChangeAccount(user, groups.pick("b@example.org", None)),
            commands.RevokeResets(user),
            commands.ExtendSession(session, 10**6),
            commands.SetPassword(user, "hash", was="hash", session=session),
        )
        ended = (
            commands.SetPassword(user, "hash", reset=token),
            commands.EndSessions(user),
            commands.CloseSession(session),
            commands.CreateAccount(name, "hash", None, guest_session=session),
        )
        groups.shard(command := groups.pick(*kept, *ended))
        if command in ended:
            self._sessions.pop(user, None)

    def leave(self) -> None:
        """Delete the account of a recent buyer, mostly after closing their orders."""
        if not self._orders:
            return
        groups, commands = self._groups, self._commands
        user, _ = groups.pick(*self._orders[-5:])
        if groups.chance(0.8):
            for order in [each for buyer, each in self._orders[-20:] if buyer == user]:
                self._by_staff(commands.MarkOrder, order, "shipped")
                if order.status == "unpaid":
                    self._by_staff(commands.CancelOrder, order)
        groups.shard(commands.DeleteAccount(user))
        self._sessions.pop(user, None)

    def change_cart(self) -> None:
        groups, commands = self._groups, self._commands
        keyed, item = (self._log_in()[1], groups.key()), groups.pick(*ITEMS)
        many = tuple(commands.CartItem(each, 1) for each in ITEMS[: groups.pick(2, 7)])
        groups.shard(commands.AddToCart(keyed[0], None, "A", 1))
        groups.shard(
            groups.pick(
                commands.AddToCart(*keyed, item, 1, unknown_item=True),
                commands.AddToCart(*keyed, "A", groups.pick(1, 10**6)),
                commands.SetQuantity(*keyed, item, groups.pick(0, 2)),
                commands.RemoveFromCart(*keyed, item),
                commands.MergeCart(*keyed, many, groups.pick((), (), ("unknown",))),
                commands.BeginCheckout(*keyed, None, cart_version=1),
            )
        )

    # --- Checkouts -------------------------------------------------------------------

    def buy(self) -> None:
        """Fill a cart, and run all the steps of a checkout."""
        groups, commands = self._groups, self._commands
        user, session = self._log_in()
        for item in groups.random.sample(ITEMS, groups.pick(0, *[1, 1, 2, 3] * 4)):
            groups.shard(
                commands.SetQuantity(session, None, item, groups.pick(1, 3, 10))
            )
        begun = groups.shard(self._begin_checkout(session))
        if type(begun).__name__ != "CheckoutBegun":
            return
        seconds = groups.pick(0, 600, 600)
        order = groups.shard(
            commands.FinishCheckout(begun.order, self._decide(begun), seconds)
        )
        if hasattr(order, "total"):
            self._orders.append((user, order))
            if groups.chance(0.5):
                self._pay(order)
        else:
            for line in begun.lines:
                groups.shard(commands.RemoveFromCart(session, None, line.item))

    def _begin_checkout(self, session: str) -> Any:
        groups, commands = self._groups, self._commands
        contact: dict[str, Any] = {"name": "Ann;=1", "email": "ann@example.org"}
        choice = {}
        if place := groups.pick(*_PLACES):
            contact["address"] = "Gasse 1\n28001 Town M"
            contact["postal_address"] = {"name": "Ann", "line1": "Gasse 1", **place}
            choice = {name: place.get(name) for name in ("country", "region")}
        if self._new_features:
            choice |= groups.some(0.3, discount_code=CODES)
            choice |= groups.some(
                0.15,
                shipping_method=("post", "pickup"),
                payment_method=("stripe", "on_delivery", "bank_transfer"),
            )
        return commands.BeginCheckout(
            session,
            groups.key(),
            1 if groups.chance(0.04) else None,
            contact=json.dumps(contact) if groups.chance(0.95) else None,
            found_by="ann",
            access_key=groups.unique("link"),
            currency="EUR",
            decimals=2,
            seller=groups.pick(commands.Seller("Teehaus", "Gasse 1"), None),
            choice=commands.Choice(**choice) if choice else None,
        )

    def _decide(self, begun: Any) -> Any:
        groups, commands = self._groups, self._commands
        take = commands.AllocateStock(
            "shard",
            begun.index,
            begun.lines,
            begun.expected_total,
            begun.index if groups.chance(0.02) else begun.index - 30,
            numbered=True,
            itemised=groups.chance(0.9),
            choice=begun.choice,
            **self._look_up_rates(begun),
            **groups.some(
                0.5, shipping=(1190,), shipping_free_from=(5000,), tax=(810,)
            ),
        )
        if groups.chance(0.3):
            return groups.inventory(commands.AllocateBatch((take, take))).decisions[0]
        return groups.inventory(take)

    def _look_up_rates(self, begun: Any) -> dict[str, Any]:
        """Return the arguments that a tax table adds to an allocation."""
        return {}

    # --- Placed orders ---------------------------------------------------------------

    def _by_staff(self, command: Any, order: Any, *args: Any, **more: Any) -> Any:
        key = self._groups.key()
        return self._apply(command(None, key, order.id, *args, by="boss", **more))

    def _apply(self, command: Any) -> Any:
        """Apply a command to an order, and then mostly the restock that it begins."""
        groups, commands = self._groups, self._commands
        result = groups.shard(command)
        if type(result).__name__ == "RestockBegun" and groups.chance(0.9):
            units = result.refund, result.lines, result.returns_code
            groups.inventory(commands.Restock("shard", result.index, *units))
            result = groups.shard(commands.FinishRestock(result.order, result.refund))
        return result

    def _pay(self, order: Any) -> None:
        groups = self._groups
        amount = order.total + groups.chance(0.05)
        provider = groups.pick("stripe", "stripe", None)
        reference = groups.pick("pi_1", "pi_test_1")
        self._by_staff(
            self._commands.ConfirmPayment, order, amount, reference, provider=provider
        )

    def change_order(self) -> None:
        if not self._orders:
            return
        groups, commands = self._groups, self._commands
        pick = groups.pick
        user, order = pick(*self._orders[-6:])
        notes = groups.some(0.4, note=("By post",), internal_note=("Fragile",))
        match groups.random.randrange(9):
            case 0:
                self._pay(order)
            case 1 | 2:
                for _ in range(pick(1, 1, 1, 1, 9)):
                    delivery = pick("open", "packed", "shipped")
                    tracking = pick(None, "", "https://post.example/1")
                    self._by_staff(
                        commands.MarkOrder, order, delivery, tracking, **notes
                    )
            case 3:
                session, reason = self._sessions.get(user), pick(*_REASONS)
                self._apply(
                    commands.CancelOrder(session, None, order.id, reason=reason)
                )
            case 4:
                restock = groups.chance(0.7)
                self._by_staff(commands.CancelOrder, order, restock, pick(*_REASONS))
            case 5:
                groups.time += pick(0, 700, 4000)
                self._apply(commands.ExpireOrder(order.id))
            case 6:
                pay_by = groups.time + pick(-5, 2 * 86_400)
                self._by_staff(commands.ExtendPayment, order, pay_by)
            case 7:
                self._use_payment_session(order)
            case _:
                self._by_staff(commands.ConfirmRefund, order, **notes)

    def _use_payment_session(self, order: Any) -> None:
        groups, commands = self._groups, self._commands
        session = groups.unique(groups.pick("cs_test_", "cs_live_"))
        url, expiry = f"https://pay.example/{session}", groups.time + 1800
        attempt = groups.pick(1, 2)
        groups.shard(
            commands.OpenPaymentSession(order.id, attempt, session, url, expiry)
        )
        if groups.chance(0.6):
            self._pay(order)
        if groups.chance(0.6):
            groups.shard(commands.ClosePaymentSession(order.id, session))
        if groups.chance(0.4):
            payment = order.id, "pi_2", order.total, "paid_twice", "EUR", "stripe"
            groups.inventory(commands.RecordUnmatchedPayment(*payment))
            reference = groups.pick("pi_2", "pi_3")
            self._resolve(order, reference)

    def _resolve(self, order: Any, reference: str) -> None:
        command = self._commands.ResolveUnmatchedPayment
        self._groups.inventory(command(None, None, order.id, reference, by="boss"))

    def refund(self) -> None:
        """Refund parts of an order or all of it, in the shop or at Stripe."""
        if not (self._orders and self._new_features):
            return
        groups, commands = self._groups, self._commands
        pick = groups.pick
        _, order = pick(*self._orders[-4:])
        for _ in range(pick(1, 1, 2, 5)):
            if groups.chance(0.25):
                amount = pick(order.total, order.total, 100, order.total // 2)
                outside = order.id, amount, "succeeded", None, groups.unique("re_")
                self._apply(commands.UpdateRefund(*outside))
                continue
            line = pick(*order.lines)
            lines = (commands.RequestedLine(line.item, pick(1, line.quantity)),)
            parts = groups.some(
                0.4, lines=(lines,), shipping=(True, 50), amount=(1, 100, 10**6)
            )
            restock = groups.chance(0.7)
            result = self._by_staff(
                commands.RefundOrder, order, restock=restock, **parts
            )
            if groups.chance(0.15):
                result = self._by_staff(commands.CancelOrder, order)
            if getattr(result, "refunds", None):
                self._settle(order, result.refunds[-1])

    def _settle(self, order: Any, refund: Any) -> None:
        """Let Stripe report on a refund, and staff confirm it."""
        groups, commands = self._groups, self._commands
        reference = groups.pick(groups.unique("re_"), groups.unique("re_"), None)
        for _ in range(groups.pick(0, 1, 2)):
            outcome = groups.pick("pending", "succeeded", "failed")
            failure = groups.pick(*_FAILURES) if outcome == "failed" else None
            report = order.id, refund.amount, outcome, refund.id, reference, failure
            self._apply(commands.UpdateRefund(*report))
        if groups.chance(0.6):
            named = groups.pick(refund.id, refund.id, "1", None)
            self._by_staff(commands.ConfirmRefund, order, refund=named)
