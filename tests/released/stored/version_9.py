"""The actions that give the stored shop the data of format version 9."""

from typing import Any, Final, override

from tests.fake_stripe.server import FakeStripe
from tests.released.stored.books import Books
from tests.released.stored.features import ONE_TEA
from tests.released.stored.shop import WEBHOOK_PORT

IBAN: Final = "CH9300762011623852957"
SETTINGS: Final = {
    "exempt_note": "Von der Steuer ausgenommen",
    "street": "Bahnhofstrasse 1",
    "postcode": "8001",
    "city": "Zürich",
    "iban": IBAN,
    "payment_methods": [
        {"id": "outside"},
        {"id": "stripe"},
        {"id": "bank_transfer", "instructions": f"IBAN {IBAN}", "days": 10},
        {"id": "on_delivery"},
    ],
    "prior_prices": True,
}
POST: Final = {
    "id": "post",
    "name": "Post",
    "price": 790,
    "countries": ["CH", "US"],
    "excluded_regions": ["US-AK"],
    "tracking_url": "https://post.example/{tracking}",
}
ZURICH: Final = {"country": "CH", "rate": "7.7", "postcodes": ["80*"], "name": "Zürich"}
APP: Final = "Paketdruckerei"
MUG_PRICE: Final = 1000
STAGED_BATCH: Final = "unfinished"
WEBHOOK_SECRET: Final = "shared with the app"

_PRODUCT_FIELDS: Final = "id,type,sku,name,price,categories,variations,date_created_gmt"
_ORDER_FIELDS: Final = "id,status,total,line_items,tax_lines,refunds,meta_data"


class Version9(Books):
    """Also uses sales, the tax table, apps, second factors and a restore's review."""

    def leave_to_review(self) -> None:
        """Place an unpaid order, whose deadline the next recovery will move."""
        self._wait_for_expiry()
        user = next(user for user, shard in self._shards.items() if shard == "s2")
        self._order(user, "under review")

    @override
    def _change_settings(self) -> None:
        """Also change the catalogue, which the import job locks later."""
        super()._change_settings()
        mug = {"item": "mug", "price": MUG_PRICE, "extra_categories": ["Thé", "Gifts"]}
        self._call("clerk", "change_item", **mug)
        self._call("clerk", "put_sale", sale="ended", percent="50", groups=["Shirt"])
        self._call("clerk", "remove_sale", sale="ended")
        self._call("clerk", "put_sale", sale="running", percent="20", items=["mug"])
        later = {"starts_at": 4_000_000_000, "ends_at": 4_100_000_000}
        selection = {"categories": ["Thé"], "exclude_reduced": True}
        self._call("clerk", "put_sale", sale="later", percent="5", **later, **selection)
        self._call("operator", "put_discount", code="TEA", percent="5", **selection)
        free = {"free_shipping": True, "shipping_methods": ["post"]}
        self._call("operator", "put_discount", code="POST", **free)
        self._connect_app()

    def _connect_app(self) -> None:
        """Give the products their ids, and add a webhook whose events wait."""
        key = self._call("operator", "create_app_key", name=APP, scope="read_write")
        self.record.app_key = f"{key['consumer_key']}:{key['consumer_secret']}"
        self._products = self._shop.get_as_app("products", self.record.app_key)
        webhook = {"url": f"http://127.0.0.1:{WEBHOOK_PORT}/", "secret": WEBHOOK_SECRET}
        webhook |= {"name": "Labels", "topic": "order.updated"}
        self._call("operator", "put_webhook", **webhook, paused=True)

    @override
    def _take_cards(self, stripe: FakeStripe) -> None:
        """Also leave a pending refund from the dashboard, and one that is not owed."""
        super()._take_cards(stripe)
        account = stripe.account
        account.refund(self._pay(stripe, "refunding"), None, status="pending")
        self._wait_for("refunding", lambda o: o["changes"][-1]["what"] == "refunding")

        # The bank takes back less than was paid, so the rest of the refund is due.
        account.dispute(self._pay(stripe, "not owed"), 100, "lost")
        self._wait_for("not owed", lambda order: "dispute_lost" in str(order))
        order = self.record.orders["not owed"]
        due = self._call("clerk", "cancel_order", order=order)["refunds"][0]["id"]
        self._wait_for("not owed", lambda o: o["refunds"][0]["status"] == "due")
        self._call("provider", "confirm_refund", order=order, refund=due, not_owed=True)

    @override
    def use_features(self) -> None:
        super().use_features()
        settings = {**SETTINGS, "shipping_methods": [POST]}
        self._call("operator", "change_settings", expected_version=3, **settings)
        self._call("operator", "stage_tax_rates", batch="current", rates=[ZURICH])
        self._call("operator", "switch_tax_table", batch="current", rows=1)
        self._call("operator", "stage_tax_rates", batch=STAGED_BATCH, rates=[ZURICH])
        self._sell_through_app()
        self._require_second_factors()

    def _sell_through_app(self) -> None:
        """Sell at a sale price and a local tax rate, ship, and keep a return fee."""
        self._fill_cart("zoë", "mug", "tea")
        terms = {**self.record.terms, "payment_method": "on_delivery"}
        session = self.record.sessions["zoë"]
        placed = self._shop.post_through_proxy("/api/v1/checkout", session, terms)
        self.record.orders["from the internet"] = placed["id"]

        self._fill_cart("zoë", "mug")
        terms = {"payment_method": "outside", "discount_code": "POST"}
        order = self._order("zoë", "labelled", paid=True, **terms)
        self._call("clerk", "ship_order", order=order, tracking="L-1", complete=False)
        self._call("clerk", "ship_order", order=order, tracking="L-2")
        note = {"internal_note": "Two parcels", "meta": [["label", '{"id": 7}']]}
        noted = self._call("clerk", "annotate_order", order=order, **note)
        self._number = noted["number"]
        self._refund("labelled", "fee", lines=ONE_TEA, fee=50)

    def _require_second_factors(self) -> None:
        record = self.record
        for user in ("operator", "clerk"):
            begun = self._call(user, "begin_totp", password=record.passwords[user])
            record.totp_secrets[user] = begun["secret"]
            code = record.totp(user, self._shop.now())
            confirmed = self._call(user, "confirm_totp", code=code)
            record.recovery_codes[user] = confirmed["recovery_codes"]
        self._call("operator", "require_totp", required=True)

    @override
    def questions(self) -> list[dict[str, Any]]:
        ids = ",".join(str(each["id"]) for each in self._products)
        calls: list[tuple[str, str, dict[str, Any]]] = [
            ("operator", "list_apps", {}),  # The app's own requests change this.
            ("", "find_items", {"category": "Gifts"}),
            ("app", f"products?include={ids}&_fields={_PRODUCT_FIELDS}", {}),
            ("app", f"orders/{self._number}?_fields={_ORDER_FIELDS}", {}),
            ("clerk", "list_sales", {}),
            ("clerk", "get_totp", {}),
            ("clerk", "page_orders", {"statuses": ["on-hold"]}),
            ("provider", "get_tax_report", {"by_place": True}),
            ("operator", "get_tax_table", {}),
            ("operator", "list_webhooks", {}),
        ]
        asked = [{"as": user, "call": call, "args": args} for user, call, args in calls]
        return [*super().questions(), *asked]
