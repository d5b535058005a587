"""Every operation of the OpenAPI document succeeds once, with a documented result.

Call a new operation in one of the scenarios. Read a list while it has entries, because
an empty list fits any schema.
"""

import base64
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from pkgutil import resolve_name

import pytest
from cryptography.hazmat.primitives.hashes import SHA1
from cryptography.hazmat.primitives.twofactor.totp import TOTP
from twisted.internet.defer import ensureDeferred

from cartnet.base.errors import ApiError
from cartnet.config.notifications import CUSTOMERS
from cartnet.config.shop import ShopConfig
from cartnet.shop.notifications.commands import RecordMailFailure, UpdateSubscriber
from cartnet.shop.unsubscribes.tokens import make_token
from cartnet.web.site.openapi import document
from tests.fake_stripe.server import FakeStripe
from tests.shop.books.bookshop import ADDRESS, Bookshop
from tests.shop.market import Market
from tests.shop.memory import EPOCH
from tests.shop.pictures import photos
from tests.shop.pictures.replicas import PictureGroup
from tests.shop.restores.recovered_shop import RecoveredShop
from tests.web.http_harness import PASSWORD, MarketConsole, asset_folder
from tests.web.site.openapi_client import Client, Contract

TESTED_ELSEWHERE = {
    # It needs a mail server, and thus a running reactor.
    "send_test_mail": "tests.shop.notifications.test_mail_check:CallTests"
    ".test_a_repeated_call_gets_the_result_of_the_same_mail",
}
"""The operations that no scenario calls, each with a test in which it succeeds."""

EMAIL = "ann@example.com"
ANN = {"username": "ann", "password": PASSWORD}


def manage_account(call: Client, shop: Bookshop) -> None:
    call("create_account", **ANN)
    ann = call("login", **ANN)["session"]
    call("whoami", ann)
    call("change_account", ann, email=EMAIL, password=PASSWORD)
    call("get_account", ann)
    call("change_password", ann, password=PASSWORD, new_password="soon forgotten")
    call("logout", ann)
    call("request_reset", username="ann")
    reset = call("create_reset", user="ann")
    call("reset_password", reset_token=reset["token"], **ANN)
    call("end_sessions", user="ann")
    call("delete_account", user="ann")


def manage_staff(call: Client, shop: Bookshop) -> None:
    call("create_account", **ANN)
    call("put_staff", user="ann", rights=["orders"])
    call("list_staff")
    ann = call("login", **ANN)["session"]
    call("get_rights", ann)

    secret = call("begin_totp", ann, password=PASSWORD)["secret"]
    generator = TOTP(base64.b32decode(secret), 6, SHA1(), 30)
    code = generator.generate(shop.environment.wall()).decode()
    recovery_codes = call("confirm_totp", ann, code=code)["recovery_codes"]
    call("get_totp", ann)
    call("disable_totp", ann, password=PASSWORD, code=recovery_codes[0])
    call("require_totp", required=False)

    call("create_token", name="parcels", rights=["orders"])
    call("list_tokens")
    call("remove_token", name="parcels")
    call("create_app_key", name="erp", scope="read", title="Склад")
    call("change_app", name="erp", holds=True)
    call("list_apps")
    call("list_app_titles")


def configure_shop(call: Client, shop: Bookshop) -> None:
    version = call("get_settings")["version"]
    call("change_settings", expected_version=version, headline="Books")
    call("check_trial_link", trial=call("create_trial_link")["trial"])
    call("get_shop")
    call("get_shop_id")
    call("propose_settings", country="DE")
    call("list_shipping_classes")
    call("list_languages")
    call("suggest_option_aliases")
    call("list_countries")
    call("get_address_form", country="US")
    call("describe")

    rates = (
        b"Country code,State code,Postcode / ZIP,City,Rate %,Tax name,Priority,"
        b"Compound,Shipping,Tax class\nUS,CA,90210,,9.5,Sales tax,1,0,0,\n"
    )
    call("import_tax_table", file=rates)
    call("get_tax_table")
    call("remove_tax_table")


def edit_pages(call: Client, shop: Bookshop) -> None:
    call("preview_mail", kind="shipped", text="Enjoy.")
    call("preview_page", text="None.")
    call("put_page", slug="terms", title="Terms", text="None.")
    call("list_pages")
    call("get_page", slug="terms")
    call("remove_page", slug="terms")

    call("put_redirects", redirects=[{"source": "/old", "target": "/"}])
    call("import_redirects", file=call("export_redirects"))
    call("list_redirects")
    call("find_redirect", path="/old")
    call("list_former_categories")
    call("remove_redirect", source="/old")
    reviews = b"product_SKU,rating,date\ngone,5,1970-01-02\ntea,4,1970-01-02\n"
    call("import_product_reviews", file=reviews, check="true")
    call("clear_redirects")


def edit_catalogue(call: Client, shop: Bookshop) -> None:
    url = "https://old.example/pen.jpg"
    call("preview_description", text="Blue.")
    call("put_item", item="pen", name="Pen", price=200, stock=2, category="Office")
    call("change_item", item="pen", picture=url)
    call("change_items", items=[{"ids": ["pen"], "price": 300}])
    picture = call("upload_picture", file=photos.small(1))["picture"]
    call("use_picture_copy", url=url, picture=picture, items=["pen"])
    call("find_picture_copies", urls=[url])
    call("record_last_imports", items=[{"item": "pen", "price": 300, "stock": 1}])
    call("find_last_imports", ids=["pen"])
    call("add_delivery", batch="b", quantities={"pen": 1})
    call("find_delivered_lines", items=["pen"])
    call("put_sale", sale="spring", percent="10")
    shop.run(1)

    call("list_sales")
    call("preview_sale", sale="tiny", percent="0.1")
    call("get_inventory")
    call("list_items")
    call("get_item", item="pen")
    call("get_items", ids="pen")
    call("change_item", item="pen", group="Pen", options={"Size": "M"})
    call("find_items", text="pen", options="Size:M", with_options="true")
    call("list_categories")
    call("get_stock_summary")
    call("get_feed_report")

    call("remove_sale", sale="spring")
    call("remove_item", item="pen")
    call("reset_inventory")


def import_items(call: Client, shop: Bookshop) -> None:
    call("stage_items", batch="small", part=0, items=[{"item": "mug", "price": 1}])
    call("import_items", batch="small", parts=1)

    call("begin_import", batch="unwanted")
    call("cancel_import", batch="unwanted")
    call("begin_import", batch="big")
    call("add_import_items", batch="big", part=0, items=[{"item": "mug", "price": 2}])
    call("commit_import", batch="big", count=1)
    shop.run(1)
    call("get_import", batch="big")

    edited = call("export_catalogue").replace(b"Mug", b"Cup")
    call("import_catalogue", file=edited, preview="true")
    call("load_sample")
    call("count_sample")
    call("remove_sample")
    call("change_item", item="mug", category="Mugs")
    call("rename_category", category="Mugs", to="Cups")


def buy_as_guest(call: Client, shop: Bookshop) -> None:
    call("put_discount", code="SPRING", percent="10")
    guest = call("create_guest")["session"]
    call("add_to_cart", guest, item="mug", quantity=1)
    call("set_quantity", guest, item="mug", quantity=2)
    call("set_cart_texts", guest, item="mug", texts=[])
    call("merge_cart", guest, items=[{"item": "book", "quantity": 1}])
    call("remove_from_cart", guest, item="book")
    call("get_cart", guest)
    choices = {"address": ADDRESS, "discount_code": "SPRING"}
    call("quote", guest, **choices)
    order = call("checkout", guest, contact={"email": EMAIL}, **choices)
    call("list_orders", guest)
    call("view_order", id=order["id"], access_key=order["access_key"])
    call("list_discounts")
    call("remove_discount", code="SPRING")
    call("import_discounts", file=b"Code,Discount\nTEN,10%\nODD,10\n")

    call("confirm_payment", id=order["id"], amount=order["total"], reference="r1")
    call("cancel_order", id=order["id"])
    call("confirm_refund", id=order["id"])
    shop.run(2)
    call("export_guest", email=EMAIL)
    shop.ask("create_account", username="zoe", password="correct horse")
    call("export_account", user="zoe")
    call("export_order", id=order["id"])
    call("get_order_unsubscribe", id=order["id"])
    call("erase_guest", email=EMAIL)
    call("erase_order", id=order["id"])

    other = shop.buy(call("create_guest")["session"])
    call("keep_order", shop.ada, id=other["id"], access_key=other["access_key"])
    call("list_kept_orders", shop.ada)
    call("drop_kept_order", shop.ada, id=other["id"])
    call("cancel_order", id=other["id"])


def fulfil_order(call: Client, shop: Bookshop) -> None:
    call("set_next_order_number", number=1000)
    call("start_invoice_series", prefix="R-", first=1)
    sale = {"lines": [{"item": "mug", "quantity": 1, "price": 5}], "handed_over": True}
    total = call("quote_order", **sale)["total"]
    sold = call("create_order", **sale, paid={"by": "cash"}, expected_total=total)["id"]
    mug = [{"item": "mug", "quantity": 1}]
    exchange = call("quote_exchange", id=sold, returned=mug, lines=mug)
    call("create_order", **exchange["arguments"])
    call("get_order_copy", id=sold)
    call("draft_order", copy=sold, lines=mug)
    placed = shop.buy()
    order = placed["id"]
    call("extend_payment", id=order, pay_by=placed["pay_by"] + 3600)
    call("correct_order", id=order, contact={"email": EMAIL})
    call("resend_confirmation", id=order)
    call("note_order", id=order, internal_note="Call first.")
    call("annotate_order", id=order, internal_note="Called.")
    call("issue_invoice", id=order)
    call("confirm_payment", id=order, amount=placed["total"], reference="r1")
    call("put_item", item="cup", name="Cup", price=1990, stock=1)
    call("swap_items", id=order, swaps=[{"item": "mug", "quantity": 1, "to": "cup"}])
    call("hold_order", id=order)
    call("release_order", id=order)
    call("export_shipments")
    call("mark_order", id=order, delivery="packed")
    parcels = f"Order,Tracking number\n{placed['number']},JD0001\n"
    call("import_shipments", file=parcels.encode())
    call("ship_order", id=order)
    call("refund_order", id=order, lines=[{"item": "mug", "quantity": 1}])
    shop.run(3)

    invoice = call("get_order", id=order)["documents"][0]["id"]
    call("get_document", shop.ada, id=order, document=invoice)
    call("download_document", shop.ada, id=order, document=invoice)
    call("download_documents")
    call("list_documents")
    call("list_invoice_series")
    call("get_tax_report")
    call("get_distance_sales")
    call("find_orders")
    call("page_orders")
    call("find_buyers")
    call("list_order_events")
    call("export_orders")
    call("export_product_sales")
    call("export_buyers")
    call("export_marketing_consents")
    store = shop.job_context([]).store
    token = shop.wait(ensureDeferred(make_token(store, shop.environment, EMAIL)))
    call("unsubscribe", unsubscribe_token=token)
    call("unsubscribe_customer", email=EMAIL)
    call("list_unsubscribes")
    call("export_unsubscribes")
    call("export_journal")
    call("export_tax_report")

    late = shop.buy()
    shop.staff("cancel_order", order=late["id"])
    shop.pay(late)
    call("move_payment", id=late["id"], to=placed["number"])


def handle_withdrawals(call: Client, shop: Bookshop) -> None:
    shop.change_settings(withdrawal=True)
    real = call("withdraw", name="Ada", email=EMAIL, contract="a mug")
    junk = call("withdraw", name="Bob", email=EMAIL, contract="junk")
    call("list_withdrawals")
    order = shop.buy()
    call("list_order_withdrawals", id=order["id"], access_key=order["access_key"])
    call("resolve_withdrawal", id=real["id"])
    call("discard_withdrawals", withdrawals=[junk["id"]])


def review_products(call: Client, shop: Bookshop) -> None:
    shop.change_settings(product_reviews=True)
    order = shop.buy()
    shop.pay(order)
    shop.staff("mark_order", order=order["id"], delivery="shipped")
    link = {"id": order["id"], "access_key": order["access_key"]}
    review = call("submit_product_review", **link, item="mug", rating=4, text="Fine.")
    call("change_product_review", id=review["id"], status="published")
    call("list_own_product_reviews", **link)
    call("find_product_reviews")
    call("list_product_reviews", item="mug")
    call("get_product_ratings", items=["mug"])
    call("remove_uploaded_reviews")


def manage_notifications(call: Client, shop: Bookshop) -> None:
    webhook = call("put_webhook", url="https://erp.example/", paused=True)
    call("list_webhooks")
    call("remove_webhook", webhook=webhook["id"])

    # No job sends mail here, so record what it would after a refusal.
    store, order = shop.job_context().store, shop.buy()
    failure = RecordMailFailure(
        CUSTOMERS,
        place=1,
        order_id=order["id"],
        number=order["number"],
        event="placed",
        first_tried_at=EPOCH,
        why="550 User unknown",
        due_at=EPOCH,
        failed=1,
    )
    shop.wait(store.propose(UpdateSubscriber(CUSTOMERS, stopped=1)))
    shop.wait(store.propose(failure))
    call("list_receivers")
    call("resume_receiver", name=CUSTOMERS)
    call("list_undelivered_mail")
    call("retry_mail")
    call("discard_mail")


def control_cluster(call: Client, shop: Bookshop) -> None:
    call("get_cluster")
    call("control_replica", name="s1r0", command="pause")
    call("transfer", group="s1", to="s1r0")
    call("get_shards")
    call("create_shard", name="s3", addresses=["127.0.0.1:1"])
    call("control_shard", shard="s1", action="close")


def pay_by_card(call: Client, shop: RecoveredShop) -> None:
    order = shop.buy()
    shop.account.pay(call("start_payment", shop.ada, id=order)["url"])
    call("get_transfer_qr", shop.ada, id=order)
    assert call("check_payment", shop.ada, id=order)["status"] == "placed"
    call("get_stripe_status")
    shop.run(2)
    shop.change_settings(statistics="all")
    visits = [["news", "email", "may", 1, False]]
    day = call("get_sources")["days"][-1]["date"]
    batch = {"writer": "a", "sequence": 1, "day": day, "counts": visits}
    shop.wait(shop.clients["it"].call("record_visits", batch, resend=True))
    overview = call("get_overview", source_days=7)
    assert overview["sales"]
    assert overview["sources"]["sources"]
    assert call("get_sources")["unknown"]["revenue"]
    assert call("get_order_counts")["packed"] is not None
    assert call("get_takings")["methods"]
    call("list_preorders", item="mug")
    call("release_preorders", item="mug")
    shop.staff("change_item", item="A", preorder_date="2099-01-01")
    call("announce_preorder_delay", item="A")
    shop.staff("change_item", item="A", preorder_date="")

    with pytest.raises(ApiError):
        shop.staff("confirm_payment", order=order, amount=1, reference="twice")
    call("list_unmatched_payments")
    call("resolve_unmatched_payment", order=order, reference="twice")


def review_restore(call: Client, shop: RecoveredShop) -> None:
    shop.buy()
    shop.recover()
    assert call("get_restore_review")["review"]
    call("finish_restore_review")


SCENARIOS = (
    manage_account,
    manage_staff,
    configure_shop,
    edit_pages,
    edit_catalogue,
    import_items,
    buy_as_guest,
    fulfil_order,
    handle_withdrawals,
    review_products,
    manage_notifications,
    control_cluster,
)
STRIPE_SCENARIOS = (pay_by_card, review_restore)


@contextmanager
def serve(shop: Market, contract: Contract, folder: Path) -> Iterator[Client]:
    """Put a console in front of a shop, and stop both afterwards."""
    pictures = PictureGroup(folder / "pictures").library
    console = MarketConsole(shop, asset_folder(folder / "assets"), pictures=pictures)
    try:
        yield Client(contract, console)
    finally:
        pictures.stop()
        console.stop()


@pytest.mark.full
def test_every_operation_succeeds_as_documented(tmp_path: Path) -> None:
    """The scenarios share one test, so that one process sees all of their calls."""
    contract = Contract(document(secure=False))
    for scenario in SCENARIOS:
        shop = Bookshop(
            shop=ShopConfig(url="https://shop.example"),
            receivers=(CUSTOMERS,),
            mail_link=lambda *args, **options: None,
        )
        with serve(shop, contract, tmp_path / scenario.__name__) as call:
            scenario(call, shop)
    for scenario in STRIPE_SCENARIOS:
        with FakeStripe() as stripe:
            shop = RecoveredShop(stripe)
            with serve(shop, contract, tmp_path / scenario.__name__) as call:
                scenario(call, shop)

    assert contract.operations.keys() - contract.succeeded == set(TESTED_ELSEWHERE), (
        "Each operation must be either in a scenario or in TESTED_ELSEWHERE."
    )


def test_the_named_tests_exist() -> None:
    for name in TESTED_ELSEWHERE.values():
        assert resolve_name(name).__name__.startswith("test_")
