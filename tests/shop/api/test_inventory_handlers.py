from collections.abc import Callable
from typing import Any

import msgspec
from twisted.internet.defer import Deferred
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.base.logs.rate_limit import UNAUTHENTICATED_LOG_LINES_PER_MINUTE_MAX
from cartnet.replication.objects.group import group_id
from cartnet.replication.replica.interfaces import WatchResult
from cartnet.shop.accounts import rules as accounts
from cartnet.shop.api.leader_tasks import LEADER_TASK_RETRY_SECONDS_MAX
from cartnet.shop.sessions.users import OPERATOR, RIGHTS
from tests.shop.api.groups_fixture import REQUEST_TIMEOUT, STRANGER, ShopFixture

LEADER, FOLLOWER = "it0", "it1"
PASSWORD = "operator's own"
ITEM = {"item": "D", "name": "Dates", "price": 5, "stock": 7}
OPERATOR_CALLS: dict[str, dict[str, Any]] = {
    "put_item": ITEM,
    "remove_item": {"item": "A"},
    "update_inventory": {"item": "A", "quantity_change": -1},
    "reset_inventory": {},
    "set_stock": {"item": "A", "stock": 1},
}
TAKE = {
    "group_id": "shard",
    "index": 7,
    "lines": [{"item": "A", "quantity": 2}],
    "expected_total": None,
    "finished": 0,
}


class DelayedThreads:
    """A fake thread pool that runs functions at once, but delays their results.

    :ivar waiting: The results not yet delivered, each with its Deferred.
    """

    def __init__(self) -> None:
        self.waiting: list[tuple[Deferred[Any], Any]] = []

    def __call__(
        self, function: Callable[..., Any], *args: Any, **kw: Any
    ) -> Deferred[Any]:
        deferred: Deferred[Any] = Deferred()
        self.waiting.append((deferred, function(*args, **kw)))
        return deferred

    def finish(self) -> None:
        """Deliver the oldest result."""
        deferred, result = self.waiting.pop(0)
        deferred.callback(result)


class InventoryTestCase(SynchronousTestCase):
    """Base class for tests against an inventory that has a leader."""

    operator_password: str | None = PASSWORD

    def setUp(self) -> None:
        self.shop = ShopFixture(self.operator_password).open()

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

    def login(self, password: str = PASSWORD) -> str:
        credentials = {"username": "operator", "password": password}
        token = self.ok("login", credentials)["session"]
        assert isinstance(token, str)
        return token

    def stock(self) -> dict[str, int]:
        items = self.ok("get_inventory")["items"]
        return {item["id"]: item["stock"] for item in items}


class ItemTests(InventoryTestCase):
    """Reading and changing items."""

    def test_anyone_can_read_the_items(self) -> None:
        inventory = self.ok("get_inventory", caller=STRANGER)

        self.assertEqual(
            [(item["id"], item["price"], item["stock"]) for item in inventory["items"]],
            [("A", 100, 100), ("B", 250, 100), ("C", 999, 100)],
        )
        self.assertGreater(inventory["revision"], 0)
        stale = self.ok("get_inventory", to=FOLLOWER, stale=True, caller=STRANGER)
        self.assertEqual(stale, {**inventory, "stale": True})
        error = self.error_of("get_inventory", to=FOLLOWER, caller=STRANGER)
        self.assertEqual(error.details, {"leader": "127.0.0.1:5005"})

    def test_untrusted_caller_cannot_change_stock(self) -> None:
        entries = len(self.shop.inventory.entries)
        sessions = (None, "it." + "x" * 43, self.login())
        entries += 1  # The login added one entry.

        for call, args in (*OPERATOR_CALLS.items(), ("take", TAKE)):
            for session in sessions:
                error = self.error_of(call, args, session=session, caller=STRANGER)
                self.assertEqual(error.code, "forbidden", call)

        self.assertEqual(len(self.shop.inventory.entries), entries)

    def test_changes_need_a_valid_inventory_session(self) -> None:
        for call in ("put_item", "remove_item", "update_inventory"):
            for session in (None, "s1." + "x" * 43, "it." + "x" * 43):
                error = self.error_of(call, OPERATOR_CALLS[call], session=session)
                self.assertEqual(error.code, "unauthenticated")
        error = self.error_of("reset_inventory", session="it." + "x" * 43)
        self.assertEqual(error.code, "unauthenticated")
        self.assertEqual(self.stock(), {"A": 100, "B": 100, "C": 100})

    def test_operator_can_put_change_remove_and_reset(self) -> None:
        session = self.login()
        put = self.ok("put_item", ITEM, session=session)
        inventory = self.ok("get_inventory")
        self.assertEqual(put, {"revision": inventory["revision"]})
        self.assertEqual(
            inventory["items"][3],
            {"id": "D", "name": "Dates", "price": 5, "stock": 7},
        )
        change = {"item": "A", "quantity_change": -40}
        self.ok("update_inventory", change, session=session)
        self.ok("remove_item", {"item": "B"}, session=session)
        self.assertEqual(self.stock(), {"A": 60, "C": 100, "D": 7})

        below = {"item": "A", "quantity_change": -61}
        error = self.error_of("update_inventory", below, session=session)
        self.assertEqual(error.code, "conflict")

        reset = self.ok("reset_inventory", session=session)
        self.assertGreater(reset["revision"], put["revision"])
        self.assertEqual(self.stock(), {"A": 100, "B": 100, "C": 100})

    def test_keyed_change_is_applied_once(self) -> None:
        session = self.login()
        change = {"item": "A", "quantity_change": -40}

        for _ in range(3):
            self.ok("update_inventory", change, session=session, key="k")

        self.assertEqual(self.stock()["A"], 60)

    def test_admin_line_needs_no_session(self) -> None:
        self.ok("set_stock", {"item": "A", "stock": 5})
        self.assertEqual(self.stock()["A"], 5)

        self.ok("reset_inventory")

        self.assertEqual(self.stock()["A"], 100)
        error = self.error_of("set_stock", {"item": "Z", "stock": 5})
        self.assertEqual(error.code, "not_found")

    def test_find_item_is_served_by_the_leader(self) -> None:
        found = self.ok("find_item", {"item": "A"})
        self.assertEqual(found["item"]["price"], 100)
        self.assertEqual(self.ok("find_item", {"item": "Z"}), {"item": None})
        error = self.error_of("find_item", {"item": "A"}, to=FOLLOWER)
        self.assertEqual(error.code, "not_leader")

    def test_repeated_allocation_takes_stock_once(self) -> None:
        for _ in range(3):
            decision = self.ok("take", TAKE)
            self.assertEqual((decision["type"], decision["total"]), ("taken", 200))
        self.assertEqual(self.stock()["A"], 98)

        for lines in ([{"item": "A", "quantity": -5}], [{"item": "A", "quantity": 0}]):
            error = self.error_of("take", {**TAKE, "index": 8, "lines": lines})
            self.assertEqual(error.code, "bad_request")
        self.assertEqual(self.stock()["A"], 98)

    def test_batch_is_one_entry_with_a_decision_for_each_order(self) -> None:
        """The last order reuses the id of the first, and so is not decided."""
        takes = [
            {**TAKE, "index": index, "lines": [{"item": "A", "quantity": quantity}]}
            for index, quantity in ((7, 60), (8, 60), (9, 40), (7, 1))
        ]
        entries = len(self.shop.inventory.entries)

        response = self.ok("take_batch", {"takes": takes})

        self.assertEqual(len(self.shop.inventory.entries), entries + 1)
        self.assertEqual(
            [each and each["type"] for each in response["decisions"]],
            ["taken", "out_of_stock", "taken", None],
        )
        self.assertEqual(self.stock()["A"], 0)
        self.ok("set_stock", {"item": "A", "stock": 500})
        self.assertEqual(self.ok("take_batch", {"takes": takes}), response)
        self.assertEqual(self.ok("take", takes[1]), response["decisions"][1])
        self.assertEqual(self.stock()["A"], 500)

    def test_invalid_batch_writes_nothing(self) -> None:
        entries = len(self.shop.inventory.entries)
        lines = [{"item": f"i{at}", "quantity": 1} for at in range(100)]
        for takes in (
            [],
            [TAKE] * 65,
            [{**TAKE, "lines": lines}] * 3,
            [TAKE, {**TAKE, "lines": []}],
        ):
            error = self.error_of("take_batch", {"takes": takes})
            self.assertEqual(error.code, "bad_request")
        self.assertEqual(len(self.shop.inventory.entries), entries)

    def test_leader_reports_stock_conservation_to_trusted_callers(self) -> None:
        for index in range(3):
            self.ok("take", {**TAKE, "index": 10 + index})
            balance = self.ok("conservation")
            self.assertEqual((balance["conserved"], balance["items"]), (True, 3))
            revision = self.ok("get_inventory")["revision"]
            self.assertEqual(balance["revision"], revision)
        self.assertEqual(self.error_of("conservation", to=FOLLOWER).code, "not_leader")
        self.assertEqual(
            self.error_of("conservation", caller=STRANGER).code, "forbidden"
        )

        self.shop.inventory.elect(FOLLOWER)

        self.assertTrue(self.ok("conservation", to=FOLLOWER)["conserved"])

    def test_anyone_can_watch_at_a_follower(self) -> None:
        events: list[Any] = []

        class Sink:
            writable = True

            def send(self, event: bytes) -> None:
                events.append(msgspec.json.decode(event))

            def end(self, error: ApiError) -> None: ...

        watching = self.ok("watch_inventory", to=FOLLOWER, caller=STRANGER)
        assert isinstance(watching, WatchResult)
        subscription = watching.subscribe(Sink())
        self.shop.clock.advance(0.1)

        self.ok("set_stock", {"item": "A", "stock": 5})
        self.shop.clock.advance(0.1)

        self.assertEqual([event["full"] for event in events], [True, False])
        self.assertEqual(events[1]["items"][0]["stock"], 5)
        subscription.cancel()


class OperatorTests(InventoryTestCase):
    """The operator's account."""

    operator_password = None

    def _published_password(self) -> str:
        [password] = self.shop.operator_passwords
        return password

    def test_first_leader_generates_one_working_password(self) -> None:
        self.assertEqual(len(self._published_password()), 20)
        session = self.login(self._published_password())

        who = self.ok("whoami", session=session)
        self.assertEqual(who, {"user": "operator", "shard": None, "rights": [*RIGHTS]})
        self.ok("logout", session=session)
        self.assertEqual(
            self.error_of("whoami", session=session).code, "unauthenticated"
        )
        self.shop.inventory.elect(FOLLOWER)
        self.assertEqual(len(self.shop.operator_passwords), 1)

    def test_generated_password_is_not_in_the_log(self) -> None:
        log = b"\n".join(self.shop.inventory.entries).decode()

        self.assertNotIn(self._published_password(), log)

    def test_password_reset_ends_all_sessions(self) -> None:
        lost, session = (
            self._published_password(),
            self.login(self._published_password()),
        )

        password = self.ok("reset_operator_password")["password"]

        self.assertEqual(self.shop.operator_passwords, [lost, password])
        self.assertEqual(
            self.error_of("whoami", session=session).code, "unauthenticated"
        )
        self.login(password)
        credentials = {"username": "operator", "password": lost}
        self.assertEqual(self.error_of("login", credentials).code, "unauthenticated")

    def test_reset_restores_the_configured_password(self) -> None:
        """The configured password is valid again, and is not in the response."""
        self.shop = ShopFixture(PASSWORD).open()
        change = {"password": PASSWORD, "new_password": "another password"}
        self.ok("change_password", change, session=self.login())

        answer = self.ok("reset_operator_password")

        self.assertEqual(answer, {"password": None})
        self.login()

    def test_password_guessing_is_throttled(self) -> None:
        wrong = {"username": "operator", "password": "wrong password"}
        codes = [self.error_of("login", wrong).code for _ in range(6)]

        self.assertEqual(codes, ["unauthenticated"] * 5 + ["rate_limited"])

    def test_logins_are_logged_with_a_rate_limit(self) -> None:
        wrong = {"username": "operator", "password": "wrong password"}
        for number in range(10 * UNAUTHENTICATED_LOG_LINES_PER_MINUTE_MAX):
            self.shop.clock.advance(0.1)
            self.error_of("login", {**wrong, "address": f"192.0.2.{number}"})
        right = {"username": "operator", "password": self._published_password()}
        self.shop.clock.advance(60)
        self.ok("login", {**right, "address": "198.51.100.1"})

        logins = [line for line in self.shop.logged() if "login as operator" in line]
        self.assertLessEqual(len(logins), 2 * UNAUTHENTICATED_LOG_LINES_PER_MINUTE_MAX)
        self.assertEqual(logins[0], "login as operator from 192.0.2.0: wrong password")
        self.assertEqual(
            logins[-1], "login as operator from 198.51.100.1: right password"
        )


class InitialisationTests(InventoryTestCase):
    """Failures while the first leader creates the group id and the password."""

    operator_password = None

    def setUp(self) -> None:
        self.shop = ShopFixture(self.operator_password)

    def test_each_group_gets_one_permanent_id(self) -> None:
        self.shop.open()
        ids = {self.shop.inventory.query(group_id), self.shop.shard.query(group_id)}
        self.assertEqual(len(ids - {None}), 2)

        self.shop.inventory.elect("it2")
        self.shop.shard.elect("s1r2")

        again = {self.shop.inventory.query(group_id), self.shop.shard.query(group_id)}
        self.assertEqual(again, ids)

    def test_password_is_published_after_a_lost_response(self) -> None:
        self.shop.inventory.answers_lost = 2
        self.shop.open()
        self.shop.clock.pump([REQUEST_TIMEOUT, LEADER_TASK_RETRY_SECONDS_MAX] * 3)

        [password] = self.shop.operator_passwords
        self.login(password)

    def test_password_is_published_after_stepping_down(self) -> None:
        self.shop.inventory.holds = True
        self.shop.inventory.elect("it0")
        self.shop.inventory.commit()
        self.assertEqual(len(self.shop.inventory.waiting), 1)
        self.shop.inventory.members["it0"].step_down()

        self.shop.inventory.commit()

        self.assertEqual(len(self.shop.operator_passwords), 1)

    def test_only_the_applied_password_is_published(self) -> None:
        self.shop.inventory.holds = True
        self.shop.inventory.elect("it0")
        self.shop.inventory.commit()
        self.shop.inventory.lose()

        self.shop.inventory.elect("it1")
        self.shop.inventory.commit()

        [password] = self.shop.operator_passwords
        self.shop.inventory.holds = False
        credentials = {"username": "operator", "password": password}
        self.ok("login", credentials, to="it1")

    def test_password_is_published_after_a_crash(self) -> None:
        """A replica that crashed after proposing it publishes it on restart."""
        self.shop.inventory.holds = True
        self.shop.inventory.elect("it0")
        dead = self.shop.inventory.members["it0"]
        dead.lagging = True
        self.shop.inventory.commit()
        self.assertEqual(self.shop.operator_passwords, [])
        self.shop.inventory.holds = False
        self.shop.inventory.leader = None
        self.shop.inventory.elect("it1")

        self.shop.restart("it0")
        dead.catch_up()

        [password] = self.shop.operator_passwords
        credentials = {"username": "operator", "password": password}
        self.ok("login", credentials, to="it1")

    def test_superseded_password_is_never_published(self) -> None:
        self.shop.inventory.holds = True
        self.shop.inventory.elect("it0")
        self.shop.inventory.lose()
        self.shop.restart("it0")
        self.shop.inventory.holds = False
        self.shop.inventory.leader = None

        self.shop.inventory.elect("it1")
        self.shop.inventory.elect("it0")

        self.assertEqual(len(self.shop.operator_passwords), 1)
        self.assertIsNone(self.shop.first_passwords["it0"].read_pending())

    def test_restarted_leader_proposes_the_same_password(self) -> None:
        self.shop.inventory.holds = True
        self.shop.inventory.elect("it0")
        generated = self.shop.first_passwords["it0"].read_pending()
        self.shop.inventory.lose()
        self.shop.restart("it0")
        self.shop.inventory.holds = False
        self.shop.inventory.leader = None

        self.shop.inventory.elect("it0")

        self.assertEqual(self.shop.operator_passwords, [generated])

    def test_inventory_opens_only_after_the_password_is_published(self) -> None:
        self.shop.inventory.holds = True
        self.shop.inventory.elect("it0")
        error = self.error_of("get_inventory")
        self.assertEqual(error.code, "unavailable")
        self.assertEqual(self.shop.operator_passwords, [])

        self.shop.inventory.commit()

        self.assertEqual(len(self.shop.operator_passwords), 1)
        self.assertEqual(self.error_of("get_inventory").code, "unavailable")
        self.shop.inventory.commit()
        self.ok("get_inventory")

    def test_late_file_read_does_not_discard_the_password(self) -> None:
        for late in range(len(self._with_threads()[1].waiting)):
            shop, threads = self._with_threads()
            read_count = len(threads.waiting)
            threads.waiting.append(threads.waiting.pop(late))
            for _ in range(read_count):
                threads.finish()
            while threads.waiting:
                threads.finish()
            self.assertEqual(len(shop.operator_passwords), 1, late)

    def _with_threads(self) -> tuple[ShopFixture, DelayedThreads]:
        """Return a shop whose inventory has just elected its first leader."""
        threads = DelayedThreads()
        shop = ShopFixture(None, threads)
        self.addCleanup(shop.stop)
        shop.inventory.elect("it0")
        return shop, threads

    def test_password_is_not_proposed_until_it_is_on_disk(self) -> None:
        first = self.shop.first_passwords["it0"]
        first.write_error = OSError(28, "No space left on device")
        self.shop.open()
        self.assertEqual(self.shop.inventory.entries, [b"null"])

        first.write_error = None
        self.shop.clock.advance(LEADER_TASK_RETRY_SECONDS_MAX)

        self.assertEqual(len(self.shop.operator_passwords), 1)

    def test_configured_password_is_used_and_not_published(self) -> None:
        self.shop = ShopFixture(PASSWORD).open()

        self.login()

        self.assertEqual(self.shop.operator_passwords, [])

    def test_login_is_unavailable_before_the_account_exists(self) -> None:
        self.shop.inventory.holds = True
        self.shop.inventory.elect("it0")
        account = self.shop.inventory.query(
            lambda cursor: accounts.find(cursor, OPERATOR)
        )
        self.assertIsNone(account)

        credentials = {"username": "operator", "password": PASSWORD}
        self.assertEqual(self.error_of("login", credentials).code, "unavailable")
