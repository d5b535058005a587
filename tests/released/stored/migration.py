"""The changes that the migration of orders is meant to make to the stored shop.

They are listed by hand, so that a migration that changes anything else fails a test.
"""

from collections.abc import Mapping, Sequence
from typing import Any, Final

from tests.released.stored.rows import Row

ORIGINALS: Final = {
    "successor": "replaced",
    "successor, matched by amount": "matched by amount",
    "successor, matched by reference": "matched by reference",
    "even exchange": "half exchanged",
    "unsettled exchange": "original, unsettled exchange",
    "accepted exchange": "original, accepted exchange",
    "restocking exchange": "restocked",
    "addition": "added to",
}
"""The orders that pass to another order's owner, each with that order.

The plain copy "handed over" has no email address, so it stays with its guest.
"""

ERASED_ORDER: Final = "anonymous"
ERASED_NOTE: Final = "By post"
"""The message that releases before 0.13.0 left on that erased order."""

Response = dict[str, Any]


class Migration:
    """Applies the intended changes to what a release has answered and stored.

    :param orders: the id of an order in each state, by the name of the state.
    :param answers: the recorded responses, which include each of those orders.
    """

    def __init__(self, orders: Mapping[str, str], answers: Sequence[Response]) -> None:
        results = [each.get("ok") for each in answers]
        users = {each["id"]: each["user"] for each in results if _is_order(each)}
        self._erased = orders.get(ERASED_ORDER)
        self._new_owners = {
            orders[copy]: users[orders[original]]
            for copy, original in ORIGINALS.items()
            if copy in orders
        }

    def change_response(
        self, question: Mapping[str, Any], released: Response, today: Response
    ) -> Response:
        """Return the response that is expected once the orders have been migrated."""
        expected = self._change_orders(released)
        if "ok" not in expected:
            return expected
        if question["call"] == "export_guest":
            orders = expected["ok"]["orders"]
            orders[:] = [each for each in orders if not self._gets_account(each["id"])]
        if question["call"] == "list_orders" and not question["args"]:
            self._add_copies(question["as"], expected["ok"]["orders"], today)
        return expected

    def change_rows(self, table: str, rows: list[Row], orders: list[Row]) -> None:
        """Change a table's stored rows. ``orders`` are those of the same replica."""
        erased = [row["log_index"] for row in orders if row["order_id"] == self._erased]
        for row in rows:
            if table == "orders" and row["order_id"] in self._new_owners:
                row.update(username=self._new_owners[row["order_id"]], key=None)
            if table == "order_events" and row["order_index"] in erased:
                row.update(_without_note(row))

    def _change_orders(self, value: Any) -> Any:
        if isinstance(value, list):
            return [self._change_orders(each) for each in value]
        if not isinstance(value, dict):
            return value
        changed = {name: self._change_orders(part) for name, part in value.items()}
        if _is_order(value) and value["id"] in self._new_owners:
            changed["user"] = self._new_owners[value["id"]]
        if _is_order(value) and value["id"] == self._erased:
            changed["changes"] = [_without_note(each) for each in value["changes"]]
        return changed

    def _gets_account(self, order: str) -> bool:
        return not self._new_owners.get(order, "~").startswith("~")

    def _add_copies(self, user: str, orders: list[Any], today: Response) -> None:
        """Insert a customer's new orders where today's list has them."""
        places = {each["id"]: n for n, each in enumerate(today["ok"]["orders"])}
        copies = [order for order, owner in self._new_owners.items() if owner == user]
        for order in sorted(copies, key=places.__getitem__):
            orders.insert(places[order], {"id": order, "user": user})


def _is_order(value: Any) -> bool:
    return isinstance(value, dict) and {"id", "user", "lines"} <= value.keys()


def _without_note(event: dict[str, Any]) -> dict[str, Any]:
    return {**event, "note": None} if event["note"] == ERASED_NOTE else event
