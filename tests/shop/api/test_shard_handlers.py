from typing import Any

from twisted.internet.defer import Deferred

from cartnet.base.errors import ApiError
from cartnet.replication.objects.group import group_id
from cartnet.shop.api.throttle import LOGIN_FAILURES_BEFORE_DELAY
from cartnet.shop.checkout.commands import FinishCheckout, OutOfStock
from cartnet.shop.checkout.coordinator import (
    DECISION_FRESH_SECONDS,
    PENDING_SCAN_SECONDS,
    SETTLEMENT_RETRY_SECONDS_MAX,
)
from tests.shop.api.groups_fixture import REQUEST_TIMEOUT, STRANGER
from tests.shop.api.shard_case import ADA, FOLLOWER, LEADER, ShardTestCase


class AccountTests(ShardTestCase):
    """Accounts and sessions."""

    def test_create_account_log_in_and_log_out(self) -> None:
        created = self.ok("create_account", ADA)
        self.assertEqual(created, {"user": "ada", "shard": "s1"})
        login = self.ok("login", ADA)
        session = login["session"]
        self.assertEqual(login["user"], "ada")
        self.assertRegex(session, r"^s1\.[A-Za-z0-9_-]{43}$")
        who = self.ok("whoami", session=session, caller=STRANGER)
        self.assertEqual(who, {"user": "ada", "shard": "s1"})

        self.assertEqual(self.ok("logout", session=session, caller=STRANGER), {})

        self.assertEqual(
            self.error_of("whoami", session=session).code, "unauthenticated"
        )
        self.assertEqual(
            self.error_of("logout", session=session).code, "unauthenticated"
        )

    def test_passwords_and_tokens_stay_out_of_the_log(self) -> None:
        session = self.login()

        log = b"\n".join(self.shop.shard.entries).decode()

        self.assertNotIn(ADA["password"], log)
        self.assertNotIn(session, log)
        self.assertNotIn(session.partition(".")[2], log)

    def test_untrusted_caller_cannot_register_or_log_in(self) -> None:
        for call in ("create_account", "login"):
            self.assertEqual(
                self.error_of(call, ADA, caller=STRANGER).code, "forbidden"
            )

    def test_username_can_be_registered_only_once(self) -> None:
        self.ok("create_account", ADA, key="k")

        for key in (None, "other"):
            error = self.error_of("create_account", ADA, key=key)
            self.assertEqual(error.code, "username_taken")

    def test_retried_registration_needs_the_same_password(self) -> None:
        created = self.ok("create_account", ADA, key="k")

        self.assertEqual(self.ok("create_account", ADA, key="k"), created)
        other = {**ADA, "password": "another one"}
        self.assertEqual(
            self.error_of("create_account", other, key="k").code, "conflict"
        )

    def test_first_of_concurrent_registrations_wins(self) -> None:
        self.shop.shard.holds = True
        first = self.shop.send(LEADER, "create_account", ADA, key="k")
        again = self.shop.send(LEADER, "create_account", ADA, key="k")
        other = self.shop.send(LEADER, "create_account", ADA, key="other")

        self.shop.shard.commit()

        self.assertEqual(self.successResultOf(first), self.successResultOf(again))
        error = self.failureResultOf(other, ApiError).value
        self.assertEqual(error.code, "username_taken")

    def test_unknown_user_and_wrong_password_are_indistinguishable(self) -> None:
        self.ok("create_account", ADA)
        self.shop.hasher.verified.clear()

        wrong = self.error_of("login", {**ADA, "password": "wrong password"})
        unknown = self.error_of("login", {**ADA, "username": "nobody"})

        self.assertEqual(
            (wrong.code, wrong.message, wrong.details),
            (unknown.code, unknown.message, unknown.details),
        )
        self.assertEqual(wrong.code, "unauthenticated")
        self.assertEqual(len(self.shop.hasher.verified), 2)

    def test_guessing_is_throttled_for_known_and_unknown_names(self) -> None:
        self.ok("create_account", ADA)
        for username in ("ada", "nobody"):
            credentials = {"username": username, "password": "wrong password"}
            for _ in range(LOGIN_FAILURES_BEFORE_DELAY):
                self.error_of("login", credentials)
            error = self.error_of("login", {**ADA, "username": username})
            self.assertEqual(error.code, "rate_limited")
            self.assertEqual(error.details, {"retry_after": 1})

        self.shop.clock.advance(1)

        self.ok("login", ADA)

    def test_throttling_does_not_lock_the_owner_out(self) -> None:
        """The owner can log in from another address, or with an earlier session."""
        token, other = self.login(), self.login("bob")
        self.ok("logout", session=token)
        there, elsewhere = {"address": "192.0.2.1"}, {"address": "192.0.2.2"}
        for username in ("ada", "nobody"):
            for _ in range(LOGIN_FAILURES_BEFORE_DELAY):
                wrong = {"username": username, "password": "wrong password", **there}
                self.error_of("login", wrong)

        for session in (None, other, token[:-1], "s1.", "\u00e9"):
            error = self.error_of("login", {**ADA, **there}, session=session)
            self.assertEqual(error.code, "rate_limited", session)
        nobody = {**ADA, "username": "nobody", **there}
        self.assertEqual(
            self.error_of("login", nobody, session=token).code, "rate_limited"
        )
        self.ok("login", {**ADA, **elsewhere})
        self.shop.restart(LEADER)
        self.ok("login", {**ADA, **there}, session=token)

    def test_guessing_through_retried_registration_is_throttled(self) -> None:
        self.ok("create_account", ADA, key="k")
        wrong = {**ADA, "password": "wrong password"}
        codes = [self.error_of("create_account", wrong, key="k").code for _ in range(6)]

        self.assertEqual(codes, ["conflict"] * 5 + ["rate_limited"])

    def test_foreign_or_invented_token_is_unauthenticated(self) -> None:
        token = self.login()
        for session in (
            None,
            "",
            "it." + token[3:],
            "s1.",
            token[3:],
            "s1." + "x" * 43,
        ):
            error = self.error_of("get_cart", session=session)
            self.assertEqual(error.code, "unauthenticated")

    def test_follower_redirects_to_the_leader(self) -> None:
        session = self.login()
        for call in ("whoami", "get_cart", "logout"):
            error = self.error_of(call, session=session, to=FOLLOWER)
            self.assertEqual(error.code, "not_leader")
            self.assertEqual(error.details, {"leader": "127.0.0.1:5005"})

    def test_call_of_another_group_is_a_bad_request(self) -> None:
        for call in ("get_inventory", "locate", "nonsense"):
            self.assertEqual(self.error_of(call).code, "bad_request")


class CartTests(ShardTestCase):
    def setUp(self) -> None:
        super().setUp()
        self.session = self.login()

    def test_add_set_and_remove_change_the_cart(self) -> None:
        added = {"item": "A", "quantity": 2}
        self.ok("add_to_cart", added, session=self.session)
        cart = self.ok("add_to_cart", added, session=self.session, caller=STRANGER)
        self.assertEqual(
            cart,
            {
                "version": 2,
                "items": [{"item": "A", "quantity": 4}],
                "pending": None,
                "checkout_takes": ["version", "contact"],
            },
        )

        self.ok("set_quantity", {"item": "B", "quantity": 3}, session=self.session)
        cart = self.ok("remove_from_cart", {"item": "A"}, session=self.session)

        self.assertEqual(cart["items"], [{"item": "B", "quantity": 3}])
        self.assertEqual(self.ok("get_cart", session=self.session), cart)

    def test_keyed_call_is_applied_once_and_conflicts_with_other_arguments(
        self,
    ) -> None:
        for _ in range(3):
            cart = self.ok(
                "add_to_cart",
                {"item": "A", "quantity": 2},
                session=self.session,
                key="k",
            )
        self.assertEqual(cart["items"], [{"item": "A", "quantity": 2}])

        other = {"item": "A", "quantity": 3}
        error = self.error_of("add_to_cart", other, session=self.session, key="k")
        self.assertEqual(error.code, "conflict")

    def test_invalid_quantity_never_reaches_the_log(self) -> None:
        entries = len(self.shop.shard.entries)
        for quantity in (-1, 0, 1.5, True, "2", None, 10**12, 2**53):
            args = {"item": "A", "quantity": quantity}
            error = self.error_of("add_to_cart", args, session=self.session)
            self.assertEqual(error.code, "bad_request")
            self.assertIn("quantity", error.message)
        self.assertEqual(len(self.shop.shard.entries), entries)

    def test_unchecked_item_is_looked_up_in_the_inventory(self) -> None:
        """Only balancers may set ``unchecked``."""
        for call in ("add_to_cart", "set_quantity"):
            unknown = {"item": "Z", "quantity": 1, "unchecked": True}
            known = {**unknown, "item": "A"}
            error = self.error_of(call, unknown, session=self.session)
            self.assertEqual(error.code, "not_found")
            cart = self.ok(call, known, session=self.session)
            self.assertEqual([line["item"] for line in cart["items"]], ["A"])

            error = self.error_of(call, known, session=self.session, caller=STRANGER)
            self.assertEqual(error.code, "bad_request")

    def test_unchecked_item_can_be_retried_after_an_inventory_outage(self) -> None:
        args = {"item": "A", "quantity": 1, "unchecked": True}
        self.shop.inventory_down = True
        error = self.error_of("add_to_cart", args, session=self.session, key="k")
        self.assertEqual(error.code, "unavailable")
        self.shop.inventory_down = False

        cart = self.ok("add_to_cart", args, session=self.session, key="k")

        self.assertEqual(cart["items"], [{"item": "A", "quantity": 1}])

    def test_retry_of_unchecked_item_needs_a_session_but_no_inventory(self) -> None:
        args = {"item": "A", "quantity": 1}
        unknown = {"item": "Z", "quantity": 1, "unchecked": True}
        cart = self.ok("add_to_cart", args, session=self.session, key="1")
        self.error_of("add_to_cart", unknown, session=self.session, key="2")
        self.shop.inventory_down = True
        entries = len(self.shop.shard.entries)

        again = {**args, "unchecked": True}
        self.assertEqual(
            self.ok("add_to_cart", again, session=self.session, key="1"), cart
        )
        for given, key, code in (
            (unknown, "2", "not_found"),
            (again, "2", "conflict"),
            ({**again, "quantity": 2}, "1", "conflict"),
        ):
            error = self.error_of("add_to_cart", given, session=self.session, key=key)
            self.assertEqual(error.code, code)
        self.assertEqual(len(self.shop.shard.entries), entries)
        self.ok("logout", session=self.session)
        error = self.error_of("add_to_cart", again, session=self.session, key="1")
        self.assertEqual(error.code, "unauthenticated")

    def test_follower_serves_stale_reads_and_marks_them(self) -> None:
        self.ok("add_to_cart", {"item": "A", "quantity": 2}, session=self.session)

        cart = self.ok("get_cart", session=self.session, stale=True, to=FOLLOWER)

        self.assertEqual(cart["items"], [{"item": "A", "quantity": 2}])
        self.assertIs(cart["stale"], True)
        who = self.ok("whoami", session=self.session, stale=True, to=FOLLOWER)
        self.assertEqual(who, {"user": "ada", "shard": "s1", "stale": True})

    def test_timed_out_write_may_still_be_applied(self) -> None:
        self.shop.shard.holds = True
        sent = self.shop.send(LEADER, "logout", session=self.session)

        self.shop.clock.advance(REQUEST_TIMEOUT)

        self.assertEqual(self.failureResultOf(sent, ApiError).value.code, "timeout")
        self.shop.shard.holds = False
        self.shop.shard.commit()
        again = self.shop.send(LEADER, "logout", session=self.session)
        self.assertEqual(
            self.failureResultOf(again, ApiError).value.code, "unauthenticated"
        )


class CheckoutTests(ShardTestCase):
    """Checkouts, as seen through the shard's calls."""

    def setUp(self) -> None:
        super().setUp()
        self.session = self.login()
        self.fill(self.session)

    def fill(self, session: str, item: str = "A", quantity: int = 2) -> None:
        args = {"item": item, "quantity": quantity}
        self.ok("add_to_cart", args, session=session)

    def check_out(self, key: str | None = "k", **args: Any) -> Deferred[Any]:
        return self.shop.send(LEADER, "checkout", args, session=self.session, key=key)

    def test_checkout_returns_and_stores_the_order(self) -> None:
        order = self.successResultOf(self.check_out(expected_total=200))

        self.assertEqual(order["status"], "placed")
        self.assertEqual(order["total"], 200)
        self.assertEqual(
            order["lines"],
            [{"item": "A", "name": "Item A", "quantity": 2, "price": 100}],
        )
        self.assertEqual(self.ok("get_cart", session=self.session)["items"], [])
        listed = self.ok("list_orders", session=self.session)
        self.assertEqual(listed, {"orders": [order], "next": None})
        shown = self.ok("get_order", {"order": order["id"]}, session=self.session)
        self.assertEqual(shown, order)

    def test_another_users_order_is_not_found(self) -> None:
        order = self.successResultOf(self.check_out())
        session = self.login("eve")

        error = self.error_of("get_order", {"order": order["id"]}, session=session)

        self.assertEqual(error.code, "not_found")
        self.assertEqual(self.ok("list_orders", session=session)["orders"], [])

    def test_rejection_has_details_and_keeps_the_cart(self) -> None:
        self.restock("A", 1)
        error = self.failureResultOf(self.check_out(), ApiError).value
        self.assertEqual(error.code, "out_of_stock")
        shortages = [{"item": "A", "wanted": 2, "stock": 1}]
        self.assertEqual(error.details, {"shortages": shortages})
        self.restock("A", 100)

        too_cheap = self.check_out(key="other", expected_total=199)
        error = self.failureResultOf(too_cheap, ApiError).value

        self.assertEqual(error.code, "price_changed")
        self.assertEqual(error.details["total"], 200)
        self.assertEqual(len(error.details["lines"]), 1)
        cart = self.ok("get_cart", session=self.session)
        self.assertEqual(cart["items"], [{"item": "A", "quantity": 2}])
        self.assertIsNone(cart["pending"])

    def test_retry_returns_the_stored_order_or_rejection(self) -> None:
        self.restock("A", 1)
        first = self.failureResultOf(self.check_out(key="1"), ApiError).value
        self.restock("A", 100)
        order = self.successResultOf(self.check_out(key="2"))
        self.shop.inventory_down = True

        again = self.failureResultOf(self.check_out(key="1"), ApiError).value

        self.assertEqual((again.code, again.details), (first.code, first.details))
        self.assertEqual(self.successResultOf(self.check_out(key="2")), order)
        other = self.check_out(key="2", expected_total=7)
        self.assertEqual(self.failureResultOf(other, ApiError).value.code, "conflict")

    def test_empty_cart_is_rejected(self) -> None:
        self.successResultOf(self.check_out())

        error = self.failureResultOf(self.check_out(key="next"), ApiError).value

        self.assertEqual(error.code, "empty_cart")

    def test_outdated_cart_version_is_rejected(self) -> None:
        seen = self.ok("get_cart", session=self.session)["version"]
        self.fill(self.session, "B", 1)

        error = self.failureResultOf(self.check_out(version=seen), ApiError).value

        self.assertEqual(error.code, "cart_changed")
        now = error.details["cart"]
        self.assertEqual([line["item"] for line in now["items"]], ["A", "B"])
        self.assertEqual([*now["checkout_takes"]], ["version", "contact"])
        ordered = self.check_out(key="next", version=now["version"])
        self.assertEqual(self.successResultOf(ordered)["cart_version"], now["version"])

    def test_inventory_outage_does_not_freeze_the_cart(self) -> None:
        self.shop.inventory_down = True

        error = self.failureResultOf(self.check_out(), ApiError).value

        self.assertEqual(error.code, "unavailable")
        self.fill(self.session, quantity=1)
        self.shop.inventory_down = False
        self.assertEqual(self.successResultOf(self.check_out())["total"], 300)

    def test_inventory_is_probed_unless_it_decided_recently(self) -> None:
        self.successResultOf(self.check_out(key="1"))
        self.fill(self.session)
        self.shop.inventory_calls.clear()
        self.successResultOf(self.check_out(key="2"))
        self.assertEqual(self.shop.inventory_calls, ["take"])

        self.fill(self.session)
        self.shop.clock.advance(DECISION_FRESH_SECONDS)
        self.shop.inventory_calls.clear()
        self.successResultOf(self.check_out(key="3"))
        self.assertEqual(self.shop.inventory_calls, ["find_item", "take"])

    def test_retry_joins_a_checkout_that_timed_out(self) -> None:
        self.shop.takes_lost = True
        sent = self.check_out()
        self.shop.clock.advance(REQUEST_TIMEOUT)
        self.assertEqual(self.failureResultOf(sent, ApiError).value.code, "timeout")
        cart = self.ok("get_cart", session=self.session)
        self.assertEqual(cart["items"], [{"item": "A", "quantity": 2}])
        pending = self.ok("get_order", {"order": cart["pending"]}, session=self.session)
        self.assertEqual(
            (pending["status"], pending["total"], pending["placed_at"]),
            ("pending", None, None),
        )
        joined = self.check_out()
        self.assertNoResult(joined)

        self.shop.takes_lost = False
        self.shop.clock.advance(SETTLEMENT_RETRY_SECONDS_MAX)

        order = self.successResultOf(joined)
        self.assertEqual(order["id"], pending["id"])
        self.assertEqual(
            self.ok("list_orders", session=self.session)["orders"], [order]
        )

    def test_order_id_collision_blocks_only_that_order(self) -> None:
        """Ids can collide if a shard was reset to an old copy of its files."""
        take = {
            "group_id": self.shop.shard.query(group_id),
            "lines": [{"item": "C", "quantity": 1}],
            "expected_total": None,
            "finished": 0,
        }
        self.ok("add_to_cart", {"item": "A", "quantity": 1}, session=self.session)
        take["index"] = len(self.shop.shard.entries) + 1
        self.ok("take", take, to="it0")

        waiting = self.shop.send(LEADER, "checkout", session=self.session)
        self.shop.clock.pump([SETTLEMENT_RETRY_SECONDS_MAX] * 10)

        self.assertEqual(self.failureResultOf(waiting, ApiError).value.code, "timeout")
        self.assertIsNotNone(self.ok("get_cart", session=self.session)["pending"])
        other = self.login("bob")
        self.ok("add_to_cart", {"item": "A", "quantity": 1}, session=other)
        self.assertEqual(self.ok("checkout", session=other)["status"], "placed")

    def test_writes_wait_while_the_cart_is_frozen(self) -> None:
        self.shop.takes_lost = True
        self.check_out().addErrback(lambda failure: failure.trap(ApiError))
        adding = self.shop.send(
            LEADER, "add_to_cart", {"item": "B", "quantity": 1}, session=self.session
        )
        self.shop.clock.advance(REQUEST_TIMEOUT / 2)
        self.assertNoResult(adding)
        following = self.shop.send(LEADER, "checkout", session=self.session, key="2")

        self.shop.takes_lost = False
        self.shop.clock.advance(REQUEST_TIMEOUT / 2 - 0.01)
        self.shop.clock.advance(0.02)
        self.assertEqual(
            self.failureResultOf(adding, ApiError).value.code, "unavailable"
        )
        self.shop.clock.advance(SETTLEMENT_RETRY_SECONDS_MAX)

        error = self.failureResultOf(following, ApiError).value
        self.assertEqual(error.code, "empty_cart")
        self.assertEqual(self.ok("get_cart", session=self.session)["items"], [])

    def test_waiting_write_is_applied_after_the_checkout(self) -> None:
        self.restock("A", 0)
        self.shop.takes_lost = True
        checkout = self.check_out()
        checkout.addErrback(lambda failure: failure.trap(ApiError))
        self.shop.clock.advance(REQUEST_TIMEOUT - 0.5)
        adding = self.shop.send(
            LEADER,
            "add_to_cart",
            {"item": "B", "quantity": 1},
            session=self.session,
            key="add",
        )
        self.assertNoResult(adding)

        self.shop.takes_lost = False
        self.shop.clock.pump([0.5, SETTLEMENT_RETRY_SECONDS_MAX])

        items = self.successResultOf(adding)["items"]
        self.assertEqual([line["item"] for line in items], ["A", "B"])

    def test_step_down_fails_waiting_calls(self) -> None:
        """The checkout's outcome is unknown, but the waiting write was not applied."""
        self.shop.takes_lost = True
        checkout = self.check_out()
        adding = self.shop.send(
            LEADER, "add_to_cart", {"item": "B", "quantity": 1}, session=self.session
        )

        self.shop.shard.elect(FOLLOWER)

        self.assertEqual(self.failureResultOf(checkout, ApiError).value.code, "timeout")
        error = self.failureResultOf(adding, ApiError).value
        self.assertEqual(error.code, "not_leader")
        self.shop.takes_lost = False
        self.shop.clock.pump([REQUEST_TIMEOUT, SETTLEMENT_RETRY_SECONDS_MAX])
        order = self.ok("checkout", session=self.session, key="k", to=FOLLOWER)
        self.assertEqual(order["status"], "placed")

    def test_step_down_for_a_member_that_the_configuration_lacks(self) -> None:
        """A member that was added later may lead, and its address is unknown here."""
        self.shop.takes_lost = True
        checkout = self.check_out()
        adding = self.shop.send(
            LEADER, "add_to_cart", {"item": "B", "quantity": 1}, session=self.session
        )

        self.shop.shard.leader = "s1r9"
        self.shop.shard.members[LEADER].step_down()

        self.failureResultOf(checkout, ApiError)
        error = self.failureResultOf(adding, ApiError).value
        self.assertEqual((error.code, error.details), ("not_leader", {"leader": None}))

    def test_checkout_is_finished_after_its_proposal_timed_out(self) -> None:
        self.shop.shard.answers_lost = 1
        sent = self.check_out()

        self.shop.clock.pump([PENDING_SCAN_SECONDS, REQUEST_TIMEOUT])

        self.assertEqual(self.failureResultOf(sent, ApiError).value.code, "timeout")
        self.assertEqual(self.successResultOf(self.check_out())["status"], "placed")

    def test_unreadable_outcome_of_another_leader_is_a_timeout(self) -> None:
        for obstacle in ("no majority", "logged out"):
            with self.subTest(obstacle):
                joined = self._finished_elsewhere(obstacle)
                self.assertEqual(
                    self.failureResultOf(joined, ApiError).value.code, "timeout"
                )

    def _finished_elsewhere(self, obstacle: str) -> Deferred[Any]:
        """Retry a checkout, and let another leader finish it in the meantime."""
        session, leader = self.login(obstacle[:2]), self.shop.shard.members[LEADER]
        self.fill(session, "A", 1)
        self.shop.takes_lost = True
        first = self.shop.send(LEADER, "checkout", session=session, key="k")
        first.addErrback(lambda failure: failure.trap(ApiError))
        self.shop.clock.advance(REQUEST_TIMEOUT / 2)
        joined = self.shop.send(LEADER, "checkout", session=session, key="k")
        order = self.ok("get_cart", session=session)["pending"]
        group_id, _, index = order.rpartition("-")

        leader.propose(FinishCheckout(order, OutOfStock(())))
        later = {"index": int(index) + 1, "finished": int(index)}
        lines = [{"item": "A", "quantity": 1}]
        self.ok("take", {"group_id": group_id, "lines": lines, **later}, to="it0")
        self.shop.takes_lost = False
        if obstacle == "logged out":
            self.ok("logout", session=session)
        else:
            leader.read_error = ApiError("unavailable", obstacle)
        self.assertNoResult(joined)
        self.shop.clock.pump([REQUEST_TIMEOUT / 2, SETTLEMENT_RETRY_SECONDS_MAX])
        leader.read_error = None
        return joined

    def test_exactly_one_of_fifty_checkouts_gets_the_last_unit(self) -> None:
        self.restock("C", 1)
        sessions = [self.login(f"user{number}") for number in range(50)]
        for session in sessions:
            self.fill(session, "C", 1)
        self.shop.shard.holds = self.shop.inventory.holds = True
        sent = [
            self.shop.send(LEADER, "checkout", session=session, key="race")
            for session in sessions
        ]

        for _ in range(3):
            self.shop.shard.commit()
            self.shop.clock.advance(0)
            self.shop.inventory.commit()
            self.shop.shard.commit()

        outcomes: list[Any] = []
        for checkout in sent:
            checkout.addBoth(outcomes.append)
        self.assertEqual(len(outcomes), 50)
        self.assertEqual(sum(isinstance(outcome, dict) for outcome in outcomes), 1)
        error = [outcome.value for outcome in outcomes if not isinstance(outcome, dict)]
        self.assertEqual({refusal.code for refusal in error}, {"out_of_stock"})
        self.shop.shard.holds = self.shop.inventory.holds = False
        carts = [self.ok("get_cart", session=session)["items"] for session in sessions]
        self.assertEqual(carts.count([{"item": "C", "quantity": 1}]), 49)
        stock = {item["id"]: item["stock"] for item in self._items()}
        self.assertEqual(stock["C"], 0)

    def _items(self) -> Any:
        return self.ok("get_inventory", to="it0")["items"]

    def test_stop_fails_pending_checkouts_and_leaves_no_timer(self) -> None:
        self.shop.takes_lost = True
        checkout = self.check_out()

        self.shop.stop()

        self.assertEqual(self.failureResultOf(checkout, ApiError).value.code, "timeout")
        self.assertEqual(self.shop.clock.getDelayedCalls(), [])
