"""Balancers and consoles enforce the rights that the call definitions declare."""

from cartnet.base.errors import ApiError
from cartnet.shop.assembly.definitions import CALLS
from cartnet.shop.sessions.users import RIGHTS
from tests.shop.accounts.staff_arguments import ARGUMENTS
from tests.shop.orders.cases import MarketCase


class RightsTests(MarketCase):
    """Tries every staff call with every right."""

    def code(self, call: str, session: str | None) -> str:
        try:
            self.market.ask(call, session, **ARGUMENTS.get(call, {}))
        except ApiError as refused:
            return refused.code
        return "ok"

    def test_each_right_allows_only_its_calls(self) -> None:
        """A right allows only its own calls, and never the operator's."""
        tokens = {
            right: self.market.ask(
                "create_token", self.operator, name=right, rights=[right]
            )["token"]
            for right in RIGHTS
        }
        restricted = [
            each for each in CALLS.values() if each.access in ("staff", "operator")
        ]
        self.assertGreater(len(restricted), 20)
        for call in restricted:
            self.assertEqual(self.code(call.name, None), "unauthenticated", call.name)
            self.assertEqual(self.code(call.name, self.ann), "forbidden", call.name)
            for right, token in tokens.items():
                is_allowed = call.access == "staff" and call.right == right
                # These need two rights.
                is_allowed &= call.name not in ("export_guest", "find_buyers")
                is_allowed &= call.name not in ("export_order", "rename_category")
                is_allowed &= call.name != "export_account"
                # These accept a second right instead.
                is_allowed |= (call.name, right) in {
                    ("get_restore_review", "orders"),
                    ("list_shipping_classes", "settings"),
                    ("find_orders", "packing"),
                    ("get_order_counts", "packing"),
                    ("mark_order", "packing"),
                    ("ship_order", "packing"),
                }
                code = self.code(call.name, token)
                self.assertEqual(code != "forbidden", is_allowed, (call.name, right))
