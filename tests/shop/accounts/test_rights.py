"""Balancers and consoles enforce the rights that the call definitions declare."""

from __future__ import annotations

from typing import Any

from cartnet.base.errors import ApiError
from cartnet.shop.assembly.definitions import CALLS
from cartnet.shop.sessions.users import RIGHTS
from tests.shop.orders.cases import MarketCase

ITEM = {"item": "A"}
ORDER = {"order": "s1-1"}
ARGUMENTS: dict[str, dict[str, Any]] = {
    "create_reset": {"user": "nobody"},
    "mark_order": {**ORDER, "delivery": "packed"},
    "confirm_payment": {**ORDER, "amount": 1, "reference": "r"},
    "confirm_refund": ORDER,
    "extend_payment": {**ORDER, "pay_by": 1},
    "refund_order": {**ORDER, "amount": 1},
    "resolve_unmatched_payment": {**ORDER, "reference": "r"},
    "change_settings": {"expected_version": 0},
    "put_discount": {"code": "x", "amount": 1},
    "remove_discount": {"code": "x"},
    "put_webhook": {"url": "http://localhost:1/", "paused": True},
    "remove_webhook": {"webhook": 1},
    "put_page": {"slug": "x", "title": "X", "text": ""},
    "remove_page": {"slug": "x"},
    "preview_mail": {"kind": "shipped", "text": "Enjoy."},
    "preview_page": {"text": ""},
    "put_redirects": {"redirects": [{"source": "/a", "target": "/"}]},
    "stage_tax_rates": {"batch": "a", "rates": [{"country": "US", "rate": "7"}]},
    "switch_tax_table": {"batch": "a", "rows": 1},
    "change_product_review": {"review": "1"},
    "remove_redirect": {"source": "/a"},
    "check_redirect_targets": {"targets": ["/"]},
    "match_reviewed_products": {"keys": [{"kind": "id", "value": "tea"}]},
    "check_uploaded_reviews": {"fingerprints": [32 * "a"]},
    "add_uploaded_reviews": {
        "reviews": [
            {"fingerprint": 32 * "a", "item": "x", "created_at": 0, "rating": 5}
        ]
    },
    "record_last_imports": {"items": [{"item": "A", "stock": 1}]},
    "add_delivery": {"batch": "b", "quantities": {"A": 1}},
    "find_delivered_lines": {"items": ["A"]},
    "find_picture_copies": {"urls": ["https://a.example/a"]},
    "use_picture_copy": {
        "url": "https://a.example/a",
        "picture": f"{'0' * 32}.jpg",
        "items": ["A"],
    },
    "put_sale": {"sale": "x", "percent": "10"},
    "preview_sale": {"sale": "x", "percent": "10"},
    "remove_sale": {"sale": "x"},
    "put_item": {**ITEM, "name": "A", "price": 1, "stock": 1},
    "preview_description": {"text": ""},
    "change_items": {"items": [{"ids": ["A"], "price": 1}]},
    "change_item": {**ITEM, "price": 1},
    "remove_item": ITEM,
    "update_inventory": {**ITEM, "quantity_change": 1},
    "stage_items": {"batch": "b", "part": 0, "items": [{**ITEM, "price": 1}]},
    "import_items": {"batch": "b", "parts": 1},
    "begin_import": {"batch": "b"},
    "add_import_items": {"batch": "b", "part": 0, "items": [ITEM]},
    "commit_import": {"batch": "b", "count": 1},
    "cancel_import": {"batch": "b"},
    "rename_category": {"category": "Men", "to": "Gents"},
    "require_totp": {"required": False},
    "put_staff": {"user": "ann", "rights": []},
    "create_app_key": {"name": "erp", "scope": "read"},
    "create_token": {"name": "x", "rights": ["orders"]},
    "remove_token": {"name": "x"},
    "resume_receiver": {"name": "x"},
    "move_payment": {"order": "s1-1", "to": 2},
    "ship_order": {"order": "s1-1"},
    "hold_order": {"order": "s1-1"},
    "release_preorders": {"item": "A"},
    "announce_preorder_delay": {"item": "A"},
    "release_order": {"order": "s1-1"},
    "change_app": {"name": "erp", "holds": False},
    "annotate_order": {"order": "s1-1"},
    "resend_confirmation": {"order": "s1-1"},
    "swap_items": {"order": "s1-1", "swaps": [{"item": "A", "quantity": 1, "to": "B"}]},
    "note_order": {"order": "s1-1", "internal_note": "x"},
    "correct_order": {"order": "s1-1", "vat_id": "DE123456789"},
    "export_guest": {"email": "ann@example.com"},
    "export_account": {"user": "ann"},
    "export_order": {"order": "s1-1"},
    "unsubscribe_customer": {"email": "ann@example.com"},
    "erase_order": {"order": "s1-1"},
    "erase_guest": {"email": "ann@example.com"},
    "resolve_withdrawal": {"withdrawal": "0" * 16},
    "discard_withdrawals": {"withdrawals": ["0" * 16]},
    "set_next_order_number": {"number": 1000},
    "create_order": {"lines": [{"item": "A", "quantity": 1}]},
    "quote_order": {"lines": [{"item": "A", "quantity": 1}]},
    "get_order_copy": {"order": "s1-1"},
    "quote_exchange": {
        "order": "s1-1",
        "returned": [{"item": "A", "quantity": 1}],
        "lines": [{"item": "A", "quantity": 1}],
    },
    "issue_invoice": {"order": "s1-1"},
    "start_invoice_series": {"prefix": "R-", "first": 1},
}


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
