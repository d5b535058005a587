"""A base class for tests of a shard's handlers."""

from typing import Any

from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from tests.shop.api.groups_fixture import ShopFixture

LEADER, FOLLOWER = "s1r0", "s1r1"
ADA = {"username": "ada", "password": "correct horse"}


class ShardTestCase(SynchronousTestCase):
    """Base class for tests against a shard and an inventory that have leaders."""

    def setUp(self) -> None:
        self.shop = ShopFixture().open()

    def tearDown(self) -> None:
        self.shop.stop()
        self.assertEqual(self.shop.broken, [])
        self.assertEqual(self.shop.clock.getDelayedCalls(), [])

    def ok(self, call: str, args: Any = None, to: str = LEADER, **fields: Any) -> Any:
        return self.successResultOf(self.shop.send(to, call, args, **fields))

    def error_of(
        self, call: str, args: Any = None, to: str = LEADER, **fields: Any
    ) -> ApiError:
        sent = self.shop.send(to, call, args, **fields)
        error = self.failureResultOf(sent, ApiError).value
        assert isinstance(error, ApiError)
        return error

    def login(self, username: str = "ada") -> str:
        credentials = {**ADA, "username": username}
        self.ok("create_account", credentials, key="k")
        token = self.ok("login", credentials)["session"]
        assert isinstance(token, str)
        return token

    def restock(self, item: str, stock: int) -> None:
        self.ok("set_stock", {"item": item, "stock": stock}, to="it0")
