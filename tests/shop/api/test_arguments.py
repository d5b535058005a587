import json
from typing import Any

import msgspec
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.base.limits import (
    CART_LINES_MAX,
    ITEM_NAME_CHARACTERS_MAX,
    PRICE_MAX,
    QUANTITY_MAX,
    STOCK_MAX,
)
from cartnet.replication.rpc.arguments import Cancel, Supervise
from cartnet.shop.accounts.calls import (
    AssignArgs,
    CreateAccountArgs,
    LocateArgs,
    LoginArgs,
)
from cartnet.shop.api.arguments import NoArguments
from cartnet.shop.assembly.definitions import CALLS, decode_arguments
from cartnet.shop.carts.calls import FindItemArgs, SetQuantityArgs
from cartnet.shop.catalogue.calls import WatchInventoryArgs
from cartnet.shop.checkout.calls import AllocateStockArgs, CheckoutArgs
from cartnet.shop.checkout.commands import RequestedLine
from cartnet.shop.orders.calls import GetOrderArgs, ListOrdersArgs


def decode(call: str, args: Any, *, trusted: bool = False) -> Any:
    raw = args if isinstance(args, bytes) else json.dumps(args).encode()
    return decode_arguments(call, msgspec.Raw(raw), trusted=trusted)


class GoodArgumentsTests(SynchronousTestCase):
    def test_valid_arguments_are_decoded(self) -> None:
        good: list[tuple[str, dict[str, Any], Any]] = [
            ("create_account", {"username": "\uff21NN", "password": "p" * 8},
             CreateAccountArgs("ann", "p" * 8)),
            ("login", {"username": "operator", "password": "é" * 128},
             LoginArgs("operator", "é" * 128)),
            ("logout", {}, NoArguments()),
            ("watch_inventory", {}, WatchInventoryArgs()),
            ("watch_inventory", {"from_revision": None}, WatchInventoryArgs()),
            ("watch_inventory", {"from_revision": 0}, WatchInventoryArgs(0)),
            ("add_to_cart", {"item": "A", "quantity": 1},
             CALLS["add_to_cart"].arguments("A", 1)),
            ("add_to_cart", {"item": "a.B_-9" * 5, "quantity": QUANTITY_MAX},
             CALLS["add_to_cart"].arguments("a.B_-9" * 5, QUANTITY_MAX)),
            ("set_quantity", {"item": "A", "quantity": 0}, SetQuantityArgs("A", 0)),
            ("remove_from_cart", {"item": "A"},
             CALLS["remove_from_cart"].arguments("A")),
            ("checkout", {}, CheckoutArgs()),
            ("checkout", {"expected_total": 0}, CheckoutArgs(expected_total=0)),
            ("list_orders", {}, ListOrdersArgs()),
            ("list_orders", {"limit": 1000, "before": "g-7"},
             ListOrdersArgs(1000, "g-7")),
            ("get_order", {"order": "g:7"}, GetOrderArgs("g:7")),
            ("put_item", {"item": "A", "name": 'Tea: "é"', "price": PRICE_MAX,
                          "stock": STOCK_MAX},
             CALLS["put_item"].arguments("A", 'Tea: "é"', PRICE_MAX, STOCK_MAX)),
            ("remove_item", {"item": "A"}, CALLS["remove_item"].arguments("A")),
            ("update_inventory", {"item": "A", "quantity_change": -5},
             CALLS["update_inventory"].arguments("A", -5)),
            ("cancel", {"id": "x"}, Cancel("x")),
        ]  # fmt: skip
        for call, args, expected in good:
            self.assertEqual(decode(call, args), expected)
            self.assertIs(type(decode(call, args)), type(expected))

    def test_internal_arguments_need_a_trusted_caller(self) -> None:
        lines = (RequestedLine("A", 1), RequestedLine("B", 2))
        for call, args in [
            ("locate", LocateArgs("ann")),
            ("assign", AssignArgs("ann")),
            ("find_item", FindItemArgs("A")),
            ("set_stock", CALLS["set_stock"].arguments("A", 0)),
            ("take", AllocateStockArgs("g", 7, lines, 6)),
            ("take", AllocateStockArgs("g", 7, lines, 6, 350)),
            ("supervise", Supervise("kill", "s1r0")),
            ("add_to_cart", CALLS["add_to_cart"].arguments("A", 1, unchecked=True)),
        ]:
            raw = msgspec.json.encode(args)
            self.assertEqual(decode(call, raw, trusted=True), args)
            code = "bad_request" if call == "add_to_cart" else "forbidden"
            with self.assertRaises(ApiError) as raised:
                decode(call, raw)
            self.assertEqual(raised.exception.code, code)


class BadArgumentsTests(SynchronousTestCase):
    def assert_bad(self, call: str, args: Any, message: str) -> None:
        with self.assertRaises(ApiError) as raised:
            decode(call, args)
        self.assertEqual(raised.exception.code, "bad_request")
        self.assertEqual(raised.exception.message, message)

    def test_invalid_quantity_is_explained(self) -> None:
        """The error names the argument, its valid range and the value received."""
        should = "quantity must be an integer from 1 to 1000000, not "
        for quantity, shown in [
            ("0", "0"), ("-1", "-1"), ("1000001", "1000001"), ("1" + "0" * 12, None),
            ("1.5", "1.5"), ("1.0", "1.0"), ("true", "true"), ('"2"', '"2"'),
            ("null", "null"), ("[]", "a list"), ('{"a":1}', "an object"),
        ]:  # fmt: skip
            args = f'{{"item":"A","quantity":{quantity}}}'.encode()
            self.assert_bad("add_to_cart", args, should + (shown or quantity))
        for quantity in ["9" * 17, "9" * 30, "-" + "9" * 5_000]:
            args = f'{{"item":"A","quantity":{quantity}}}'.encode()
            with self.assertRaises(ApiError) as raised:
                decode("add_to_cart", args)
            self.assertEqual(raised.exception.code, "bad_request")

    def test_integers_reject_other_types_and_huge_values(self) -> None:
        cases: list[tuple[str, dict[str, Any], str]] = [
            ("set_quantity", {"item": "A"}, "quantity"),
            ("update_inventory", {"item": "A"}, "quantity_change"),
            ("put_item", {"item": "A", "name": "n", "stock": 1}, "price"),
            ("put_item", {"item": "A", "name": "n", "price": 1}, "stock"),
            ("checkout", {}, "expected_total"),
            ("list_orders", {}, "limit"),
            ("watch_inventory", {}, "from_revision"),
        ]
        for call, args, name in cases:
            for wrong in [True, 1.0, "1", 2**63, -(2**63), [], 10**30]:
                with self.assertRaises(ApiError) as raised:
                    decode(call, {**args, name: wrong})
                self.assertEqual(raised.exception.code, "bad_request")

    def test_errors_name_the_wrong_call_argument_or_key(self) -> None:
        item = (
            "1 to 64 characters without control characters or leading or trailing"
            " spaces"
        )
        quantity = "an integer from 1 to 1000000"
        for call, args, message in [
            ("nothing", {}, 'there is no call "nothing"'),
            ("ping", {"a": 1}, 'ping has no argument "a"; it takes: none'),
            ("ping", [], "args must be an object, not a list"),
            ("get_items", {"ids": []},
             "ids must be a list of 1 to 200 item ids, not an empty list"),
            ("get_product_ratings", {"items": ["A"] * 101},
             "items must be a list of 1 to 100 item ids, not a list of 101"),
            ("ping", b"null", "args must be an object, not null"),
            ("add_to_cart", {"item": "A"},
             f"quantity is missing; it must be {quantity}"),
            ("add_to_cart", {"item": "A", "quantity": 1, "price": 5},
             'add_to_cart has no argument "price"; it takes: item, quantity, text'),
            ("add_to_cart", {"item": "A", "quantity": 1, "unchecked": False},
             'add_to_cart has no argument "unchecked"; it takes: item, quantity, text'),
            ("add_to_cart", b'{"item":"A","quantity":1,"quantity":2}',
             'the key "quantity" occurs twice in one object'),
            ("remove_item", {"item": ""}, f'item must be {item}, not ""'),
            ("remove_item", {"item": "A\n"}, f'item must be {item}, not "A\\n"'),
            ("remove_item", {"item": "A" * 65},
             f'item must be {item}, not "{"A" * 56}...'),
            ("remove_item", {"item": 5}, f"item must be {item}, not 5"),
            ("get_order", {"order": ""}, 'order must be an order\'s id, not ""'),
        ]:  # fmt: skip
            self.assert_bad(call, args, message)

    def test_item_names_allow_any_script_but_no_control_characters(self) -> None:
        rest = {"item": "A", "price": 1, "stock": 1}
        longest = "ไ" * ITEM_NAME_CHARACTERS_MAX
        decode("put_item", {**rest, "name": longest})
        decode("put_item", {**rest, "name": "שלום \u200f👩\u200d👧"})
        for name in ["", longest + "x", "a\tb", "a\x7f", "a\x85"]:
            with self.assertRaises(ApiError) as raised:
                decode("put_item", {**rest, "name": name})
            self.assertIn("name must be", raised.exception.message)

    def test_errors_never_contain_the_password(self) -> None:
        for password in ["hunter2", "x" * 129, 12345678, ["hunter22"]]:
            self.assert_bad(
                "login",
                {"username": "ann", "password": password},
                "password must be a string of 8 to 128 characters",
            )
        for call in ["login", "create_account"]:
            with self.assertRaises(ApiError) as raised:
                decode(call, {"username": "a b", "password": "hunter22"})
            self.assertNotIn("hunter", raised.exception.message)

    def test_operator_name_is_reserved_in_any_spelling(self) -> None:
        for username in ["operator", "OPERATOR", "\uff4fperator"]:
            self.assert_bad(
                "create_account",
                {"username": username, "password": "hunter22"},
                "username must not be operator, which is reserved",
            )

    def test_allocation_lines_are_validated(self) -> None:
        for line in [{"item": "A", "quantity": 0}, {"item": "", "quantity": 1}]:
            args = {"group_id": "g", "index": 7, "lines": [line], "finished": 6}
            with self.assertRaises(ApiError):
                decode("take", args, trusted=True)

    def test_allocation_that_would_stop_the_replicas_is_rejected(self) -> None:
        line = {"item": "A", "quantity": 1}
        many = [{"item": f"i{at}", "quantity": 1} for at in range(CART_LINES_MAX + 1)]
        for lines in ([], [line, line], many):
            args = {"group_id": "g", "index": 7, "finished": 6, "lines": lines}
            with self.assertRaises(ApiError) as raised:
                decode("take", args, trusted=True)
            self.assertEqual(raised.exception.code, "bad_request")
