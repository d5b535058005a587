"""A shopper's device, which signs up, logs in and runs random operations."""

from itertools import cycle
from typing import Any, Final

from cartnet.base.limits import CART_LINES_MAX, QUANTITY_MAX
from cartnet.replication.client.group import GroupClient
from cartnet.verification.workload.caller import (
    CHECKOUT_REPEAT_PROBABILITY,
    ClientContext,
    WorkloadClient,
)
from cartnet.verification.workload.cart_page import CartPage
from cartnet.verification.workload.choices import CheckoutForm
from cartnet.verification.workload.findings import LivenessTimeout
from cartnet.verification.workload.history import Operation
from cartnet.verification.workload.load_profile import LoadProfile
from cartnet.verification.workload.orders import is_same_order

STALE_READ_FRACTION: Final = 0.2
"""The fraction of reads that allow a stale response."""

SALE_FRACTION: Final = 0.6
"""The fraction of operations that buy the sale item during a flash sale."""

ORDERS_FRACTION: Final = 0.1
"""The fraction of operations that look at orders, if the workload includes paying,
shipping and cancelling.
"""

PURCHASE_FRACTION: Final = 0.25
"""The fraction of operations that add an item and check out at once.

It applies only to workloads in which a simulated owner changes the shop's settings.
"""

FORM_FRACTION: Final = 0.9
"""The fraction of checkouts that first request a price quote.

It applies only to workloads in which a simulated owner changes the shop's settings.

The other checkouts skip the quote.
"""

SALE_TRIES_MAX: Final = 1_000
"""The most purchases that a shopper attempts in order to sell out a flash sale. No sale
has this much stock.
"""

AWAY_SECONDS: Final = 8.0
"""The time that a shopper stays away after a checkout with an unknown outcome."""


class Device(WorkloadClient):
    """A simulated shopper's phone or browser. A user's devices share one account.

    :ivar stopping: set this to stop after the current operation.
    :ivar page: the subscription to the cart, if any.
    :ivar recipient: the contact details and address that every checkout includes.
    """

    def __init__(
        self,
        context: ClientContext,
        user: str,
        number: int,
        devices: int,
        profile: LoadProfile,
        sale_item: str | None,
    ) -> None:
        """:param sale_item: the item in the flash sale, if there is one."""
        super().__init__(f"{user}.{number}", context)
        self.user = user
        self.stopping = False
        self._version = 0
        self._clients = context.clients
        self._passwords = [self.scope.password(f"{user}.{n}") for n in range(devices)]
        self._number = number
        self._think_seconds = profile.think_seconds
        self._login_probability = profile.logins
        self._sale_item = sale_item
        self._watches_cart = profile.following
        self._terms = profile.terms
        self._form = CheckoutForm(self, user, profile) if profile.settings else None
        self.recipient: dict[str, Any] = {}
        self.page: CartPage | None = None
        self._page_session: str | None = None
        self.retry_probability = self.random.choice((0.3, 0.9))

    async def run(self) -> None:
        """Sign up and log in, then shop until ``stopping`` is set."""
        await self.sign_in()
        while not self.stopping:
            await self.pause(self.random.expovariate(1 / self._think_seconds))
            await self._random_operation()
            if self.random.random() < 0.05:
                await self.resolve_unknown()

    async def sign_in(self) -> None:
        """Create the account and log in.

        A user's devices race to create it with different passwords, so try each
        password.
        """
        own = self._passwords[self._number]
        args = {"username": self.user, "password": own}
        await self.call(
            self.user,
            "create_account",
            args,
            key=self.new_key(),
            anonymous=True,
            keep_retrying=True,
        )
        passwords = cycle((own, *self._passwords))
        while not (self.stopping or await self.log_in(next(passwords))):
            pass

    async def log_in(self, password: str) -> bool:
        """Try to log in, and return whether it succeeded."""
        args = {"username": self.user, "password": password}
        operation = await self.call(
            self.user, "login", args, anonymous=True, keep_retrying=True
        )
        if operation.outcome == "ok":
            self.session = operation.response["session"]
            self._open_page()
        return operation.outcome == "ok"

    async def _log_in_again(self) -> None:
        """Log in with a password that may be wrong, and sometimes close the old
        session.
        """
        old_session = self.session
        if (
            await self.log_in(self.random.choice(self._passwords))
            and old_session not in (None, self._page_session)
            and self.random.random() < 0.5
        ):
            assert old_session is not None
            await self.close_session(self.user, old_session)

    async def _try_closed_session(self, item: str) -> None:
        """Make a random call with a logged-out session, and expect a rejection."""
        client = self._clients[self.shard] if self.random.random() < 0.3 else None
        call = self.random.choice(("get_cart", "remove_from_cart"))
        args = {} if call == "get_cart" else {"item": item}
        await self.use_closed_session(self.user, call, args, client)

    def _open_page(self) -> None:
        """Subscribe to the cart after the first login."""
        if self._watches_cart and self.page is None:
            assert self.session is not None
            self.page = CartPage(self.user, self.history, self.tally)
            self._page_session = self.session
            self.page.subscribe(self._clients[self.shard], self.session)

    @property
    def shard(self) -> str:
        """The name of the user's shard, taken from the session token."""
        assert self.session is not None
        return self.session.partition(".")[0]

    # --- One operation ---------------------------------------------------------------

    async def _random_operation(self) -> None:
        if self._sale_item is not None and self.random.random() < SALE_FRACTION:
            quantity = self.random.choice((1, 1, 2))
            args = {"item": self._sale_item, "quantity": quantity}
            await self._write("set_quantity", args)
            await self._check_out()
            return
        if self._terms is not None and self.random.random() < ORDERS_FRACTION:
            await self._review_orders()
            return
        item = self.random.choice(self.scope.items)
        if self._form is not None and self.random.random() < PURCHASE_FRACTION:
            await self._write("add_to_cart", {"item": item, "quantity": 2})
            await self._check_out()
            return
        match self.random.randrange(20):
            case 0 | 1 | 2 | 3 | 4:
                quantity = self.random.randrange(1, 6)
                await self._write("add_to_cart", {"item": item, "quantity": quantity})
            case 5 | 6:
                quantity = self.random.randrange(0, 5)
                await self._write("set_quantity", {"item": item, "quantity": quantity})
            case 7:
                await self._write("remove_from_cart", {"item": item})
            case 8 | 9:
                await self._read("get_cart", {})
            case 10 if self.closed_sessions:
                await self._try_closed_session(item)
            case 11 | 12 | 13:
                await self._check_out()
            case 10 | 14:
                await self._read("list_orders", {"limit": 1000})
            case 15 | 16 | 17:
                stale = self.random.random() < STALE_READ_FRACTION
                client = self._clients["it"] if self.random.random() < 0.3 else None
                read = await self.read_items(client=client, stale=stale)
                await self._personalise(read.response["items"] if read.response else [])
            case 18 if self.random.random() < self._login_probability:
                await self._log_in_again()
            case 19 if self.random.random() < self._login_probability:
                await self._race_for_a_name()
            case _:
                await self._read("get_cart", {})

    async def _personalise(self, items: list[dict[str, Any]]) -> None:
        """Add a unit with a text to the cart, for each item that has a text field."""
        for item in (each for each in items if "text_field" in each):
            texts = item["text_field"].get("choices", (" Zoe\u0308", "李\nليلى "))
            text = self.random.choice(texts)
            args = {"item": item["id"], "quantity": 1, "text": text}
            await self._write("add_to_cart", args)

    async def _write(self, call: str, args: dict[str, Any]) -> Operation:
        direct = self.random.random() < 0.2 and args.get("item") != self.scope.items[-1]
        operation = await self._send_write(
            call, args, self._clients[self.shard], direct
        )
        if repeated := await self.maybe_reuse_key(operation):
            self._check_response(repeated)
        return operation

    async def _read(self, call: str, args: dict[str, Any]) -> None:
        client = self._clients[self.shard] if self.random.random() < 0.3 else None
        stale = self.random.random() < STALE_READ_FRACTION
        operation = await self.call(self.user, call, args, client=client, stale=stale)
        if not stale:  # A stale read may predate the login, so skip the session check.
            self._check_response(operation)

    async def _check_out(self) -> None:
        args = {**self.recipient}
        if self._form is not None and self.random.random() < FORM_FRACTION:
            args |= await self._form.fill_in()
        if "expected_total" not in args and self.random.random() < 0.3:
            cart = await self.call(self.user, "get_cart")
            # A cart has no total if the balancer could not fetch its items.
            if cart.outcome == "ok" and cart.response["total"] is not None:
                total = cart.response["total"]
                args["expected_total"] = total + self._shipping(total)
        if self.random.random() < 0.5:
            # Another device may have changed the cart since this one last saw it.
            args["version"] = self._version
        no_retry = self.random.random() < 0.2
        operation = await self._send_write(
            "checkout", args, self._clients[self.shard], no_retry, no_retry
        )
        if operation.outcome == "unknown" and self.random.random() < 0.5:
            # Stay away: the checkout must finish without a retry from this customer.
            await self.pause(AWAY_SECONDS)
        repeated = await self.maybe_reuse_key(operation, CHECKOUT_REPEAT_PROBABILITY)
        if repeated is not None and repeated.outcome == "ok":
            self.tally.require(
                "S6 a repeated checkout returns the same order",
                is_same_order(repeated.response, operation.response),
                operation,
                " but then ",
                repeated,
            )
        details = operation.error.details if operation.error else {}
        if details.get("reason") == "text_not_listed":
            self.tally.reached["a removed choice was refused"] += 1
            await self._write("remove_from_cart", {"item": details["item"]})
        if self._form is not None and operation.outcome == "ok":
            await self._form.pay(operation.response)

    def _shipping(self, total: int) -> int:
        """Return the expected shipping cost for a cart total."""
        terms = self._terms
        if terms is None or terms.shipping is None:
            return 0
        free_from = terms.shipping_free_from
        return 0 if free_from is not None and total >= free_from else terms.shipping

    async def _review_orders(self) -> None:
        """List the user's orders and try to cancel one of them."""
        client = self._clients[self.shard] if self.random.random() < 0.3 else None
        listed = await self.call(
            self.user, "list_orders", {"limit": 1000}, client=client
        )
        self._check_response(listed)
        if listed.outcome != "ok" or not listed.response["orders"]:
            return
        order = self.random.choice(listed.response["orders"])
        args = {"order": order["id"]}
        cancelled = await self.call(
            self.user, "cancel_order", args, key=self.new_key(), client=client
        )
        self._check_response(cancelled)
        self.tally.require(
            "O2 a shopper cannot cancel a placed order",
            cancelled.outcome != "ok"
            or order["status"] != "placed"
            or cancelled.response["status"] == "cancelled",
            cancelled,
        )
        found = await self.call(self.user, "get_order", args, client=client)
        if cancelled.outcome == "ok" and found.outcome == "ok":
            self.tally.require(
                "I4 a cancelled order stays cancelled",
                found.response["status"] == "cancelled",
                found,
            )

    async def _send_write(
        self,
        call: str,
        args: dict[str, Any],
        client: GroupClient,
        direct: bool,
        no_retry: bool = False,
    ) -> Operation:
        operation = self.history.begin(self.user, call, args, self.new_key(), self.name)
        if not no_retry and self.random.random() < 0.15:
            self.send_duplicate(operation)
        await self.send_with_retries(
            operation, client=client if direct else None, once=no_retry
        )
        self.tally.operations[operation.outcome] += 1
        self._check_response(operation)
        return operation

    def _check_response(self, operation: Operation) -> None:
        """Check any cart in the response, and that the session was still accepted."""
        self._check_cart(operation)
        error = operation.error if operation.outcome == "refused" else None
        self.tally.require(
            "S1 a session stays valid until logout",
            error is None or error.code != "unauthenticated",
            operation,
        )

    def _check_cart(self, operation: Operation) -> None:
        """Check the cart in a response, if there is one."""
        if operation.outcome != "ok" or "version" not in operation.response:
            return
        cart = operation.response
        quantities = [line["quantity"] for line in cart["items"]]
        items = {line["item"] for line in cart["items"]}
        self.tally.require(
            "K2 a cart's lines are unique and within their limits",
            all(1 <= each <= QUANTITY_MAX for each in quantities)
            and len(items) == len(quantities) <= CART_LINES_MAX,
            operation,
        )
        self.tally.require(
            "K4 a device never sees an older cart",
            cart["version"] >= self._version,
            operation,
            f" after version {self._version}",
        )
        self._version = cart["version"]

    async def sell_out(self, item: str) -> None:
        """Buy one unit at a time until a checkout fails with ``out_of_stock``.

        Afterwards the units sold must equal the initial stock: none was sold twice, and
        none is held by a failed order.
        """
        if self.session is None:
            # The device was stopped before it had logged in.
            self.stopping = False
            await self.sign_in()
        for _ in range(SALE_TRIES_MAX):
            await self.empty_cart(keep=item)
            one = {"item": item, "quantity": 1}
            await self._call_with_retries("set_quantity", one, self.new_key())
            bought = await self._call_with_retries("checkout", {}, self.new_key())
            if bought.error is not None and bought.error.code == "out_of_stock":
                return
        raise LivenessTimeout(f"W4 {item} did not sell out in the flash sale")

    async def empty_cart(self, keep: str = "") -> None:
        """Remove every line from the cart, except that of the item ``keep``."""
        cart = await self._call_with_retries("get_cart", {}, None)
        for line in cart.response["items"] if cart.outcome == "ok" else ():
            if line["item"] != keep:
                args = {"item": line["item"]}
                await self._call_with_retries("remove_from_cart", args, self.new_key())

    async def _call_with_retries(
        self, call: str, args: dict[str, Any], key: str | None
    ) -> Operation:
        return await self.call(self.user, call, args, key=key, keep_retrying=True)

    async def _race_for_a_name(self) -> None:
        name = f"{self.scope.prefix}name{self.random.randrange(self.scope.names)}"
        args = {"username": name, "password": self.scope.password(self.name)}
        call = self.random.choice(("create_account", "login"))
        key = self.new_key() if call == "create_account" else None
        await self.call(name, call, args, key=key, anonymous=True)
