"""The actions that give the stored shop the data of format version 13."""

import time
from typing import Any, Final, override

from tests.released.stored.version_12 import Version12
from tests.system.conditions import eventually

CONSENT: Final = "Send me news, and ask me for reviews."
CONSENTING_BUYER: Final = "consenting@example.org"
SETTINGS: Final = {
    "announcement": "Neue Ernte!",
    "marketing_consent_text": CONSENT,
    "option_aliases": [{"spelling": "Color", "shown_as": "Colour"}],
    "product_reviews": True,
    "typeface": "serif",
    "withdrawal_holds": True,
}
REQUEST_DAYS: Final = 7
REQUEST_FLAG: Final = "review-request-queued"
"""The file that the patched shop creates, because no call shows a queued request."""

UPLOADED_REVIEW: Final = {
    "fingerprint": "5e" * 16,
    "item": "hat-s",
    "created_at": 1_600_000_000,
    "rating": 4,
    "name": "Ueli",
    "text": "Sitzt gut.",
    "reply": "Merci!",
}
WITHDRAWING_BUYER: Final = "withdrawing@example.org"


class Version13(Version12):
    """Also uses product reviews, marketing consent, closing and shipping holds."""

    @override
    def open_shop(self) -> None:
        """Also prepare a review request and a pre-order, which become due later."""
        super().open_shop()
        terms = {"contact": {"email": CONSENTING_BUYER}, "marketing_consent": CONSENT}
        order = self._order("ann", "consenting", paid=True, **terms)
        self._call("clerk", "mark_order", order=order, delivery="shipped")
        soon = time.strftime("%Y-%m-%d", time.gmtime(self._shop.now() + 3 * 86_400))
        pot = {"item": "pot", "name": "Pot", "price": 4000, "stock": 5}
        self._call("clerk", "put_item", **pot, preorder_date=soon)

    @override
    def _change_settings(self) -> None:
        """Also change the catalogue, which the import job locks later."""
        super()._change_settings()
        for item, group in (("hat-s", "Hat"), ("hat-m", "Hat"), ("scarf-l", "Scarf")):
            variant = {"group": group, "option": item, "options": {"Color": "Navy"}}
            basics = {"item": item, "name": group, "price": 1500, "stock": 5}
            self._call("clerk", "put_item", **basics, **variant)
        self._call("clerk", "add_uploaded_reviews", reviews=[UPLOADED_REVIEW])
        # The removed variant's review follows the other variant to its new group.
        self._call("clerk", "remove_item", item="hat-s")
        self._call("clerk", "change_item", item="hat-m", group="Cap")

    def _save(self, **settings: Any) -> None:
        version = self._call("operator", "get_settings")["version"]
        self._call("operator", "change_settings", expected_version=version, **settings)

    @override
    def use_features(self) -> None:
        super().use_features()
        self._save(**SETTINGS)
        # During the merge of the import job, an emptied group is only noted.
        self._call("clerk", "remove_item", item="scarf-l")
        self._review_products()
        self._queue_review_request()
        self._close_for_a_trial()
        self._hold_orders()
        self._sell_on_delivery()

        terms = {"payment_method": "outside", "marketing_consent": CONSENT}
        order = self._order("ann", "consent removed", paid=True, **terms)
        self._call("clerk", "correct_order", order=order, remove=["marketing_consent"])
        self._fill_cart("ann", "pot")
        self._order("ann", "overdue", paid=True, payment_method="outside")

    def _review_products(self) -> None:
        """Leave a review in each state."""
        reviews = (
            ("zoë", "shipped", "Shirt-S", None),
            ("zoë", "shipped", "tea", {"status": "published", "reply": "Danke!"}),
            ("ann", "corrected", "tea", {"status": "hidden", "reason": "off_topic"}),
            ("ann", "returned", "tea", {"status": "erased", "reason": "abusive"}),
        )
        for user, state, item, decision in reviews:
            review = {"item": item, "rating": 5, "name": "Zoë", "text": "Fein.\n♥"}
            order = self.record.orders[state]
            stored = self._call(user, "submit_product_review", order=order, **review)
            if decision is not None:
                self._call(
                    "clerk", "change_product_review", review=stored["id"], **decision
                )

    def _queue_review_request(self) -> None:
        """Queue a request, and turn requests off so that opening leaves it there."""
        self._save(review_request_days=REQUEST_DAYS)
        flag = self._shop.cluster.folder / REQUEST_FLAG
        eventually(flag.exists, "the review request is queued")
        self._save(review_request_days=None)

    def _close_for_a_trial(self) -> None:
        """Use a trial link in the closed shop, reopen it, and leave another link."""
        self._save(closed=True)
        trial = self._call("operator", "create_trial_link")["trial"]
        self._order("ann", "trial", paid=True, payment_method="outside", trial=trial)
        self._save(closed=False)
        self.record.trial = self._call("operator", "create_trial_link")["trial"]

    def _hold_orders(self) -> None:
        """Withdraw one order, refund another's goods, and await the holds' events."""
        terms = {"payment_method": "outside", "contact": {"email": WITHDRAWING_BUYER}}
        order = self._order("ann", "withdrawn", paid=True, **terms)
        statement = {"name": "Ann", "email": WITHDRAWING_BUYER, "contract": "My order"}
        self._call("ann", "withdraw", order=order, **statement)

        self._order("ann", "goods refunded", paid=True, payment_method="outside")
        lines = [{"item": item, "quantity": 2} for item in ("tea", "Shirt-S")]
        self._refund("goods refunded", "goods", lines=lines)

        for state in ("withdrawn", "unsettled exchange"):
            self._wait_for(state, is_announced_as_held)
        self._wait_for("accepted exchange", lambda o: not is_announced_as_held(o))
        self._wait_for_acknowledgements()

    def _sell_on_delivery(self) -> None:
        """Ship two orders that are paid on delivery, and record one's payment."""
        for state, paid in (("owed", False), ("settled", True)):
            order = self._order("ann", state, paid=paid, payment_method="on_delivery")
            self._call("clerk", "mark_order", order=order, delivery="shipped")

    @override
    def questions(self) -> list[dict[str, Any]]:
        reviewed = {"order": self.record.orders["shipped"]}
        fingerprints = [UPLOADED_REVIEW["fingerprint"]]
        calls: list[tuple[str, str, dict[str, Any]]] = [
            ("", "list_product_reviews", {"item": "tea"}),
            ("", "list_product_reviews", {"item": "hat-m"}),
            ("", "get_product_ratings", {"items": ["tea", "shirt-m", "hat-m"]}),
            ("zoë", "list_own_product_reviews", reviewed),
            ("clerk", "find_product_reviews", {}),
            ("clerk", "check_uploaded_reviews", {"fingerprints": fingerprints}),
        ]
        asked = [{"as": user, "call": call, "args": args} for user, call, args in calls]
        return [*super().questions(), *asked]


def is_announced_as_held(order: dict[str, Any]) -> bool:
    """Return whether the last of an order's events about holds is ``held``."""
    kinds = [c["what"] for c in order["changes"] if c["what"] in ("held", "released")]
    return kinds[-1:] == ["held"]
