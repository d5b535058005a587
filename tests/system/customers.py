"""A line-protocol client that retries each call until its outcome is known."""

import itertools
import time
from collections.abc import Callable, Sequence
from typing import Any

from tests.system.line_clients import (
    RESPONSE_SECONDS_MAX,
    ErrorResponse,
    LineClient,
    NoResponse,
)

PASSWORD = "correct horse battery"
RETRY_SECONDS = 0.02
GIVE_UP_SECONDS = 120.0
CUSTOMERS = itertools.count()

TRANSIENT = frozenset(
    {"timeout", "internal", "unavailable", "overloaded", "not_leader", "rate_limited"}
)
"""The error codes after which a client retries with the same idempotency key."""


class RetryingClient:
    """One user, who fails over between balancers and retries with idempotency keys.

    :ivar attempts: the number of times that the last call was sent.
    :ivar on_success: is given the name of each call that has succeeded.
    :param timeout: the seconds to wait for a response before dropping the connection.
    :param connect: opens a connection, given an address and that timeout.
    """

    def __init__(
        self,
        user: str,
        balancers: Sequence[str],
        password: str = PASSWORD,
        timeout: float = RESPONSE_SECONDS_MAX,
        connect: Callable[[str, float], LineClient] = LineClient,
    ) -> None:
        self.user = user
        self.session = ""
        self.attempts = 0
        self.on_success: Callable[[str], None] = lambda _: None
        self._password = password
        self._balancers = balancers
        self._timeout = timeout
        self._connect = connect
        self._line: LineClient | None = None
        # Several clients may share one user, and their keys must not collide.
        self._number = next(CUSTOMERS)
        self._numbers = itertools.count()

    def __enter__(self) -> RetryingClient:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        if self._line is not None:
            self._line.close()
            self._line = None

    def sign_up(self) -> None:
        """Create the account and log in."""
        account = {"username": self.user, "password": self._password}
        self.call("create_account", account)
        self.log_in()

    def log_in(self) -> None:
        account = {"username": self.user, "password": self._password}
        self.session = self.call("login", account)["session"]

    def log_out(self) -> None:
        """Log out."""
        try:
            self.call("logout")
        except ErrorResponse as error:
            # On a retry, ``unauthenticated`` means that an earlier attempt succeeded.
            if error.code != "unauthenticated" or self.attempts == 1:
                raise
        self.session = ""

    def call(
        self, call: str, args: dict[str, Any] | None = None, **fields: Any
    ) -> dict[str, Any]:
        """Make a call, retrying transient errors and lost connections.

        :raises ErrorResponse: the error is permanent.
        """
        fields.setdefault("key", f"{call}-{self._number}-{next(self._numbers)}")
        if self.session:
            fields.setdefault("session", self.session)
        deadline = time.monotonic() + GIVE_UP_SECONDS
        self.attempts = 0
        for balancer in itertools.cycle(self._balancers):
            self.attempts += 1
            try:
                result = self._attempt(balancer, call, args or {}, fields)
            except ErrorResponse as error:
                if error.code not in TRANSIENT or time.monotonic() > deadline:
                    raise
            except NoResponse:
                self.close()
                if time.monotonic() > deadline:
                    raise
            else:
                self.on_success(call)
                return result
            time.sleep(RETRY_SECONDS)
        raise AssertionError("the list of balancers is empty")

    def _attempt(
        self, balancer: str, call: str, args: dict[str, Any], fields: dict[str, Any]
    ) -> dict[str, Any]:
        """Send a call once, connecting to ``balancer`` if no connection is open.

        :raises ErrorResponse: the response is an error.
        :raises NoResponse: no response arrived.
        """
        if self._line is None:
            self._line = self._connect(balancer, self._timeout)
        return self._line.call(call, args, **fields)

    def item(self, item: str) -> dict[str, Any]:
        """Read an item, from any release and from a catalogue of any size."""
        try:
            items = self.call("get_inventory")["items"]
        except ErrorResponse as error:
            if error.code != "too_large":
                raise
            items = self.call("get_items", {"ids": [item]})["items"]
        found: dict[str, Any] = next(each for each in items if each["id"] == item)
        return found

    def orders(self) -> list[dict[str, Any]]:
        """Fetch all pages of the user's orders."""
        orders: list[dict[str, Any]] = []
        before: dict[str, str] = {}
        while True:
            page = self.call("list_orders", {"limit": 1000, **before})
            orders += page["orders"]
            if page["next"] is None:
                return orders
            before = {"before": page["next"]}
