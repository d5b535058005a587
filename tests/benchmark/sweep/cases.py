"""The arguments that operations need, and the operations to skip.

An operation without a case gets its required arguments from ``VALUES``. A case that is
a function prepares what it needs, which is not timed. No case depends on another, so
each can run alone.
"""

import json
import re
import time
from base64 import b32decode
from collections.abc import Callable
from functools import partial
from typing import Any, Final, NamedTuple
from urllib.parse import quote

from cryptography.hazmat.primitives.hashes import SHA1
from cryptography.hazmat.primitives.twofactor.totp import TOTP

from cartnet.base.limits import SMALL_CATALOGUE_ITEMS_MAX
from cartnet.shop.catalogue.deliveries import DELIVERY_ITEMS_MAX
from tests.benchmark import catalogue
from tests.benchmark.order_copies import ORIGINALS, days_ago
from tests.benchmark.order_search import EMAIL, MISSING
from tests.benchmark.sweep import uploads
from tests.benchmark.sweep.shop import (
    DAY_SECONDS,
    GRINDS,
    ORDERS_PER_ITEM,
    Json,
    Shop,
    Step,
)
from tests.shop.books.bookshop import ADDRESS
from tests.system.conditions import eventually
from tests.system.customers import PASSWORD


class Case(NamedTuple):
    """The input of one operation.

    :ivar args: Its arguments. A command has the single argument ``words``.
    :ivar caller: The session or token, if it is not the usual one.
    :ivar body: The body of a request that is not a call.
    :ivar expect: A regular expression that shows that the response is the intended one.
    """

    args: Json
    caller: str = ""
    body: bytes | Json | None = None
    expect: str = ""


def given(
    *, caller: str = "", body: bytes | Json | None = None, expect: str = "", **args: Any
) -> Case:
    return Case(args, caller, body, expect)


type _Cases = dict[str, Case | Callable[[Shop], Case]]

_WORD: Final = catalogue.WORDS[0]
_ONE_MUG: Final = [{"item": "mug", "quantity": 1}]
_CONTACT: Final = {"email": "ada@example.com"}
_PICTURE_URL: Final = "https://pictures.example/1.jpg"
_HAS_ORDERS: Final = r'"orders":\[\{'
_HAS_ITEMS: Final = r'"items":\[\{'


def _ids(shop: Shop, most: int = 100) -> list[str]:
    return [f"i{n}" for n in range(min(shop.items, most))]


VALUES: Final[dict[str, Any]] = {
    "batch": Shop.new_name,
    "code": Shop.new_name,
    "country": "DE",
    "email": EMAIL,
    "fingerprints": [32 * "a"],
    "ids": _ids,
    "internal_note": "She has called.",
    "item": "mug",
    "items": _ids,
    "keys": [{"kind": "id", "value": "mug"}],
    "kind": "shipped",
    "lines": _ONE_MUG,
    "name": Shop.new_name,
    "order": lambda shop: shop.new_order()["id"],
    "part": 0,
    "password": PASSWORD,
    "path": "/old/1",
    "percent": "10",
    "quantity": 1,
    "quantity_change": 1,
    "replica": "it0",
    "rights": ["orders"],
    "sale": Shop.new_name,
    "scope": "read",
    "seconds": 3_600,
    "slug": "about",
    "targets": lambda shop: [f"/items/{item}" for item in _ids(shop)],
    "text": "We sell **mugs**.",
    "title": "About",
    "urls": [_PICTURE_URL],
    "user": lambda shop: shop.new_account()[0],
    "username": Shop.new_name,
}
"""The value of a required argument or placeholder, or a function that makes one."""


def _skip(reason: str, names: str, prefix: str = "") -> dict[str, str]:
    return {prefix + name.strip(): reason for name in names.split(",")}


_RESHAPES: Final = "it stops, reshapes or locks the shop"
_CONTACTS: Final = "it needs another server"
_ENDLESS: Final = "it is interactive, or has no end"

_SKIPPED: Final = {
    **_skip(_RESHAPES, "control_replica, transfer, create_shard, control_shard"),
    **_skip(_RESHAPES, "reset_inventory, require_totp"),
    **_skip(
        _RESHAPES,
        "kill, start, restart, pause, resume, isolate, heal, transfer, add-replica,"
        "remove-replica, add-shard, close-shard, open-shard, lose-shard, exit,"
        "finish-upgrade, reset-inventory, reset-operator-password",
        "admin ",
    ),
    **_skip(_CONTACTS, "start_payment, check_payment, POST /webhooks/stripe"),
    **_skip(_CONTACTS, "POST /api/v1/apps/approve"),
    **_skip(_CONTACTS, "doctor, copy-pictures", "cartnet "),
    **_skip(_ENDLESS, "items, inventory, orders, cart, cluster", "watch_"),
    **_skip(_ENDLESS, "cancel, GET /ws, cartnet talk, cartnet simulate"),
    **_skip("it needs a stopped shop", "check, copy, restore, recover", "cartnet "),
    **_skip("it needs an operator with a second factor", "admin login-code"),
    **_skip("it concerns only its connection", "password, quit", "admin "),
    **_skip(
        "its token is mailed days after an order", "unsubscribe, POST /unsubscribe"
    ),
}
_NEED_REPLICAS: Final = _skip(
    "it is about replicas",
    "get_log, get_shards, cartnet databases, admin shards, admin leader",
)


def list_skipped(on_postgresql: bool, orders: int = 0) -> dict[str, str]:
    """Return the operations that are not timed in a shop, each with the reason."""
    skipped = _SKIPPED | (_NEED_REPLICAS if on_postgresql else {})
    if orders // ORDERS_PER_ITEM >= SMALL_CATALOGUE_ITEMS_MAX:
        skipped |= _skip("it needs a small catalogue", "get_inventory")
    return skipped


# --- Carts and accounts ---


def _with_cart(shop: Shop, item: str = "mug", /, **args: Any) -> Case:
    guest = shop.new_guest()
    line = {"text": GRINDS[0]} if item == "coffee" else {}
    shop.ask(guest, "add_to_cart", item=item, quantity=2, **line)
    return given(caller=guest, **args)


def _with_account(**args: Any) -> Callable[[Shop], Case]:
    return lambda shop: given(caller=shop.new_account()[1], **args)


def _new_colleague(shop: Shop) -> tuple[str, str]:
    name, session = shop.new_account()
    shop.staff("put_staff", user=name, rights=["orders"])
    return name, session


def _confirm_totp(shop: Shop, session: str = "") -> Case:
    session = session or _new_colleague(shop)[1]
    secret = shop.ask(session, "begin_totp", password=PASSWORD)["secret"]
    code = TOTP(b32decode(secret), 6, SHA1(), 30).generate(time.time()).decode()
    return given(caller=session, code=code)


def _disable_totp(shop: Shop, session: str = "") -> Case:
    case = _confirm_totp(shop, session)
    codes = shop.ask(case.caller, "confirm_totp", **case.args)["recovery_codes"]
    return given(caller=case.caller, code=codes[0])


def _remove_totp(shop: Shop) -> Case:
    name, session = _new_colleague(shop)
    _disable_totp(shop, session)
    return given(words=[name])


def _reset_password(shop: Shop) -> Case:
    link = shop.staff("create_reset", user=shop.new_account()[0])
    return given(username=link["user"], reset_token=link["token"])


def _after(call: str, key: str, /, **args: Any) -> Callable[[Shop], Case]:
    """Return a case whose argument ``key`` names something that ``call`` has made."""

    def prepare(shop: Shop) -> Case:
        named = {key: shop.new_name()}
        shop.staff(call, **named, **args)
        return Case(named)

    return prepare


def _change_app(shop: Shop) -> Case:
    name = shop.new_name()
    shop.staff("create_app_key", name=name, scope="read_write")
    return given(name=name, holds=True)


_CHECKOUT: Final = {"address": ADDRESS, "contact": _CONTACT}
_SHOPPING: Final[_Cases] = {
    "get_cart": _with_cart,
    "add_to_cart": _with_cart,
    "add_to_cart: a choice": lambda shop: _with_cart(shop, item="coffee", text="Fine"),
    "set_quantity": _with_cart,
    "set_cart_texts": lambda shop: _with_cart(
        shop, "coffee", item="coffee", texts=[{"text": "Fine", "quantity": 2}]
    ),
    "remove_from_cart": _with_cart,
    "merge_cart": partial(_with_cart, items=_ONE_MUG),
    "quote": partial(_with_cart, address=ADDRESS, discount_code="OLD-0"),
    "checkout": partial(_with_cart, **_CHECKOUT),
    "checkout: a choice": lambda shop: _with_cart(
        shop, "coffee", expect=GRINDS[0], **_CHECKOUT
    ),
    "login": lambda shop: given(username=shop.username),
    "login: by address": lambda shop: given(username=f"{shop.username}@example.com"),
    "logout": _with_account(),
    "change_account": _with_account(email="new@example.com", password=PASSWORD),
    "change_password": _with_account(new_password=PASSWORD[::-1]),
    "end_sessions": _with_account(),
    "delete_account": _with_account(password=PASSWORD),
    "request_reset": lambda shop: given(email=f"{shop.username}@example.com"),
    "reset_password": _reset_password,
    "remove_token": _after("create_token", "name", rights=["orders"]),
    "change_app": _change_app,
    "begin_totp": lambda shop: given(caller=_new_colleague(shop)[1]),
    "confirm_totp": _confirm_totp,
    "disable_totp": _disable_totp,
    "export_guest": given(expect=_HAS_ORDERS),
    "export_account": lambda shop: given(user=shop.username),
    "erase_guest": lambda shop: given(email=_guests_order(shop)["contact"]["email"]),
    "erase_order": lambda shop: given(order=_guests_order(shop)["id"]),
}


# --- The catalogue ---


def _changes(shop: Shop, **fields: Any) -> list[Json]:
    return [{"ids": _ids(shop, 200), **fields}]


def _part(shop: Shop, batch: str) -> Json:
    items = [{"item": item, "stock": 900_000} for item in _ids(shop)]
    return {"batch": batch, "part": 0, "items": items}


def _import_items(shop: Shop) -> Case:
    batch = shop.new_name()
    shop.staff("stage_items", **_part(shop, batch))
    return given(batch=batch, parts=1)


def _ready_to_import(shop: Shop) -> Case:
    """End the job that another case has left open, because only one can run."""
    job = shop.latest_import()
    if job.get("state") == "staging":
        shop.staff("cancel_import", batch=job["batch"])
    shop.wait_for_import()
    return given()


def _begin_import(shop: Shop) -> str:
    _ready_to_import(shop)
    return str(shop.staff("begin_import", batch=shop.new_name())["batch"])


def _commit_import(shop: Shop) -> Case:
    part = _part(shop, _begin_import(shop))
    shop.staff("add_import_items", **part)
    return given(batch=part["batch"], count=len(part["items"]))


def _category(shop: Shop) -> str:
    return str(shop.staff("get_item", item="i0")["category"].partition(" > ")[0])


def _rename_category(shop: Shop) -> Case:
    _ready_to_import(shop)
    return given(category=_category(shop), to=shop.new_name())


def _count_delivered(shop: Shop) -> int:
    return min(shop.items // 2, DELIVERY_ITEMS_MAX)


def _add_delivery(shop: Shop) -> Case:
    ids = _ids(shop, _count_delivered(shop))
    return given(quantities=dict.fromkeys(ids, 5))


def _upload_delivery(shop: Shop) -> Case:
    """Deliver other items than ``add_delivery``, because the shop refuses a repeat."""
    _ready_to_import(shop)
    first = _count_delivered(shop)
    return given(
        body=uploads.delivery(range(first, 2 * first)), expect='"changed":[1-9]'
    )


def _new_prices(shop: Shop) -> bytes:
    _ready_to_import(shop)
    price = shop.staff("list_items")["items"][-1]["price"] // 100
    return uploads.prices(shop.items, price + 1)


def _review(shop: Shop) -> Case:
    return given(order=shop.new_order("shipped")["id"], rating=5)


def _change_review(shop: Shop) -> Case:
    review = shop.ask(
        shop.customer, "submit_product_review", item="mug", **_review(shop).args
    )
    return given(review=review["id"], status="published")


def _add_reviews(shop: Shop) -> Case:
    fields = {"created_at": int(time.time()), "rating": 5}
    tag = shop.new_name().encode().hex()
    return given(
        reviews=[
            {"fingerprint": f"{tag}{n}".zfill(32), "item": item, **fields}
            for n, item in enumerate(_ids(shop))
        ]
    )


def _new_picture(shop: Shop) -> str:
    return str(shop.upload("pictures", uploads.photo())["picture"])


def _remove_sample(shop: Shop) -> Case:
    _ready_to_import(shop)
    shop.request("POST", "/api/v1/catalogue/sample", shop.operator)
    return _ready_to_import(shop)


_CATALOGUE: Final[_Cases] = {
    "get_item: a drop": given(item="drop", expect="available_from"),
    "put_item": lambda shop: given(item=shop.new_name(), price=990, stock=5),
    "change_item": given(item="i0", price=1234),
    "change_items": lambda shop: given(items=_changes(shop, quantity_change=1)),
    "change_items: choices": lambda shop: given(
        items=_changes(shop, text_field={"label": "Grind", "choices": GRINDS})
    ),
    "remove_item": _after("put_item", "item", name="Jug", price=990, stock=5),
    "stage_items": lambda shop: Case(_part(shop, shop.new_name())),
    "import_items": _import_items,
    "begin_import": _ready_to_import,
    "add_import_items": lambda shop: Case(_part(shop, _begin_import(shop))),
    "commit_import": _commit_import,
    "cancel_import": lambda shop: given(batch=_begin_import(shop)),
    "get_import": lambda shop: Case(
        {"batch": shop.staff("cancel_import", batch=_begin_import(shop))["batch"]}
    ),
    "rename_category": _rename_category,
    "find_items: a word": given(text=_WORD, expect=_HAS_ITEMS),
    "find_items: a typing error": given(text=f"{_WORD}x", forgiving=True),
    "find_items: a size, by price": given(
        options=["Size:M"], with_options=True, sort="price", expect=_HAS_ITEMS
    ),
    "remove_sale": _after("put_sale", "sale", percent="15"),
    "submit_product_review": _review,
    "change_product_review": _change_review,
    "add_uploaded_reviews": _add_reviews,
    "use_picture_copy": lambda shop: given(
        url=_PICTURE_URL, picture=_new_picture(shop)
    ),
    "find_last_imports": lambda shop: given(ids=_ids(shop)),
    "record_last_imports": lambda shop: given(
        items=[{"item": item, "stock": 5} for item in _ids(shop)]
    ),
    "add_delivery": _add_delivery,
    "import_catalogue": lambda shop: given(
        body=_new_prices(shop), expect='"changed":[1-9]'
    ),
    "import_catalogue: a delivery": _upload_delivery,
    "upload_picture": lambda _: given(body=uploads.photo()),
    "import_product_reviews": lambda shop: given(
        body=uploads.reviews(shop.items, shop.new_name()), expect='"added":[1-9]'
    ),
    "load_sample": _ready_to_import,
    "remove_sample": _remove_sample,
}


# --- Orders ---


def _guests_order(shop: Shop) -> Json:
    return shop.new_order("shipped", shop.new_guest())


def _order(state: str, /, **args: Any) -> Callable[[Shop], Case]:
    return lambda shop: given(order=shop.new_order(state)["id"], **args)


def _by_packer(state: str, /, **args: Any) -> Callable[[Shop], Case]:
    return lambda shop: _order(state, caller=shop.packer, **args)(shop)


def _with_link(shop: Shop) -> Case:
    order = _guests_order(shop)
    return given(order=order["id"], access_key=order["access_key"])


def _payment(shop: Shop, state: str = "unpaid") -> Case:
    order = shop.new_order(state)
    return given(order=order["id"], amount=order["total"], reference=shop.new_name())


def _unmatched_payment(shop: Shop) -> Case:
    args = _payment(shop, "paid").args
    shop.expect_conflict("confirm_payment", **args)
    return given(order=args["order"], reference=args["reference"])


def _move_payment(shop: Shop) -> Case:
    return given(order=shop.new_order("cancelled")["id"], to=shop.new_order()["number"])


def _document(shop: Shop, key: str = "order") -> Case:
    order = shop.new_order()["id"]
    return Case({key: order, "document": shop.client.documents(order)[0]["id"]})


def _withdraw(shop: Shop) -> Case:
    order = _with_link(shop).args
    return given(name="Ada", contract="Three mugs", **_CONTACT, **order)


def _new_withdrawal(shop: Shop) -> str:
    return str(shop.ask(None, "withdraw", **_withdraw(shop).args)["id"])


def _webhook(shop: Shop) -> Case:
    return given(url=f"{shop.url}/healthz?{shop.new_name()}", paused=True)


def _ship_from_file(shop: Shop) -> Case:
    numbers = [shop.new_order()["number"] for _ in range(20)]
    return given(body=uploads.tracking_numbers(numbers), expect='"ship"')


_LISTS: Final[dict[str, Json]] = {
    "To pack": {"status": "placed", "delivery": "open"},
    "Packed": {"status": "placed", "delivery": "packed"},
    "On hold": {"on_hold": True},
    "Shipped": {"status": "placed", "delivery": "shipped"},
    "All": {},
}
"""The lists of the operator's page that a packer has too."""


def _packers_list(filters: Json, shop: Shop) -> Case:
    return given(caller=shop.packer, expect=_HAS_ORDERS, **filters)


_ORDERS: Final[_Cases] = {
    **{
        f"find_orders: {title}": given(expect=_HAS_ORDERS, **filters)
        for title, filters in _LISTS.items()
        if filters
    },
    **{
        f"find_orders: a packer's {title}": partial(_packers_list, filters)
        for title, filters in _LISTS.items()
    },
    "find_orders: Unpaid": given(status="unpaid"),
    "find_orders: On invoice": given(owed_on_invoice=True, expect=_HAS_ORDERS),
    "find_orders: Overdue": given(overdue=True),
    "find_orders: Refund due": given(any_refund=True),
    "find_orders: Pays on delivery": given(owed_on_delivery=True),
    "find_orders: Cancelled": given(status="cancelled"),
    "find_orders: exact": given(text=EMAIL, exact=True, expect=_HAS_ORDERS),
    "find_orders: words in any order": given(text="Berlin Ada", expect=_HAS_ORDERS),
    "find_orders: no match": given(text=f"Müller {MISSING}"),
    "find_orders: a packer's search": lambda shop: given(
        caller=shop.packer, text=MISSING
    ),
    "get_order_counts: a packer's": lambda shop: given(caller=shop.packer),
    "find_buyers: no match": given(text=MISSING),
    "view_order": _with_link,
    "keep_order": _with_link,
    "drop_kept_order": lambda shop: given(order=_guests_order(shop)["id"]),
    "cancel_order": _order("unpaid"),
    "cancel_order: paid": lambda shop: _order("paid", caller=shop.operator)(shop),
    "mark_order": _order("paid", delivery="packed"),
    "mark_order: a packer's": _by_packer("paid", delivery="packed"),
    "ship_order: a packer's": _by_packer("packed", tracking="JD1"),
    "release_order": _order("held"),
    "annotate_order": given(internal_note="Sent to the warehouse."),
    "correct_order": given(vat_id="DE123456789"),
    "confirm_payment": _payment,
    "confirm_payment: on invoice": partial(_payment, state="on invoice"),
    "extend_payment": lambda shop: _order(
        "unpaid", pay_by=int(time.time()) + 30 * DAY_SECONDS
    )(shop),
    "confirm_refund": _order("cancelled"),
    "issue_invoice": _order("unpaid"),
    "swap_items": given(swaps=[{"item": "mug", "quantity": 1, "to": "cup"}]),
    "resend_confirmation: a reminder": _order("on invoice"),
    "create_order": Case(_CHECKOUT),
    "create_order: on invoice": given(invoice_days=14, **_CHECKOUT),
    "quote_order": Case(_CHECKOUT),
    "quote_exchange": _order(
        "shipped", returned=_ONE_MUG, lines=[{"item": "cup", "quantity": 1}]
    ),
    "get_transfer_qr": _order("unpaid"),
    "resolve_unmatched_payment": _unmatched_payment,
    "refund_order": given(lines=_ONE_MUG),
    "move_payment": _move_payment,
    "set_next_order_number": lambda shop: given(number=shop.new_order()["number"] + 10),
    "start_invoice_series": lambda shop: given(prefix=f"{shop.new_name()}-"),
    "get_document": _document,
    "download_document": lambda shop: _document(shop, "id")._replace(expect="^%PDF"),
    "download_documents": lambda _: given(
        since=days_ago(2),
        until=days_ago(2),
        # The archive's last record counts its files. It has a PDF for each order.
        expect=rf"PK\x05\x06\x00{{4}}\x{ORIGINALS:02x}\x00",
    ),
    "withdraw": _withdraw,
    "resolve_withdrawal": lambda shop: given(withdrawal=_new_withdrawal(shop)),
    "discard_withdrawals": lambda shop: given(withdrawals=[_new_withdrawal(shop)]),
    "announce_preorder_delay": lambda shop: given(
        item=shop.new_preorder(days_ago(-60))
    ),
    "release_preorders": lambda shop: given(item=shop.new_preorder("")),
    "resume_receiver": given(name="mail to customers"),
    "put_webhook": _webhook,
    "remove_webhook": lambda shop: given(
        webhook=shop.staff("put_webhook", **_webhook(shop).args)["id"]
    ),
    "export_shipments: a packer's": lambda shop: given(
        caller=shop.packer, expect="Ada"
    ),
    "import_shipments": _ship_from_file,
}


# --- Settings ---


def _tax_rates(shop: Shop) -> Case:
    return given(batch=shop.new_name(), rates=[{"country": "US", "rate": "7"}])


def _switch_tax_table(shop: Shop) -> Case:
    args = _tax_rates(shop).args
    shop.staff("stage_tax_rates", **args)
    return given(batch=args["batch"], rows=1)


def _remove_tax_table(shop: Shop) -> Case:
    shop.upload("tax-table", uploads.tax_rates(shop.items))
    return given()


def _redirects(shop: Shop) -> Case:
    return given(redirects=[{"source": f"/{shop.new_name()}", "target": "/"}])


def _remove_redirect(shop: Shop) -> Case:
    args = _redirects(shop).args
    shop.staff("put_redirects", **args)
    return given(source=args["redirects"][0]["source"])


_SETTINGS: Final[_Cases] = {
    "change_settings": lambda shop: given(
        expected_version=shop.staff("get_settings")["version"], announcement="Hello"
    ),
    "stage_tax_rates": _tax_rates,
    "switch_tax_table": _switch_tax_table,
    "remove_tax_table": _remove_tax_table,
    "import_tax_table": lambda shop: given(body=uploads.tax_rates(shop.items)),
    "put_discount": given(percent="10"),
    "remove_discount": _after("put_discount", "code", percent="10"),
    "import_discounts": lambda shop: given(
        body=uploads.discounts(shop.items, shop.new_name()), expect='"imported":true'
    ),
    "remove_page": _after("put_page", "slug", title="Terms", text="None."),
    "put_redirects": _redirects,
    "remove_redirect": _remove_redirect,
    "import_redirects": lambda shop: given(
        body=uploads.redirects(shop.items, shop.new_name()), expect='"added":[1-9]'
    ),
    "check_trial_link": lambda shop: given(
        trial=shop.staff("create_trial_link")["trial"]
    ),
}


# --- Pages ---


def _static_file(shop: Shop) -> Case:
    page = shop.request("GET", "/operator").decode()
    version, name = re.findall(r'/static/([^/]+)/([^"]+\.js)"', page)[0]
    return given(version=version, name=name)


_PAGES: Final[_Cases] = {
    "GET /products: a size": given(options="Size:M", sort="price"),
    "GET /search": given(q=_WORD),
    "GET /search: a typing error": given(q=f"{_WORD}x"),
    "GET /categories/{levels}": lambda shop: given(levels=_category(shop)),
    "GET /items/{item}": given(item="i0"),
    "GET /items/{item}: choices": given(item="coffee", expect=GRINDS[1]),
    "GET /items/{item}: a drop": given(item="drop"),
    "GET /unsubscribe": given(token=64 * "a"),
    "GET /pictures/{name}": lambda shop: given(name=_new_picture(shop)),
    "GET /static/{version}/{name}": _static_file,
    "GET /sitemap-{name}.xml": given(name="items-0"),
    "GET /operator/manual/{name}": given(name="owner/drops.md"),
    "GET /operator/manual/{name}: a search": given(
        name="search", q="pick list", expect="<h2><a "
    ),
}


# --- WooCommerce's API ---


def _app_list(shop: Shop, path: str) -> list[Json]:
    found: list[Json] = json.loads(
        shop.request("GET", f"/wp-json/wc/v3/{path}", shop.app)
    )
    return found


def _first_of(path: str, **fields: Any) -> Callable[[Shop], Case]:
    return lambda shop: given(id=_app_list(shop, path)[0]["id"], **fields)


def _app_order(**fields: Any) -> Callable[[Shop], Case]:
    return lambda shop: given(id=shop.new_order()["number"], **fields)


def _app_note(shop: Shop) -> Case:
    order = shop.new_order()
    shop.staff("note_order", order=order["id"], internal_note="She has called.")
    note = _app_list(shop, f"orders/{order['number']}/notes")[0]
    return given(id=order["number"], note=note["id"])


def _app_refund(shop: Shop) -> Case:
    order = shop.new_order()
    refund = shop.client.refund(order)["refunds"][0]
    shop.staff("confirm_refund", order=order["id"], refund=refund["id"])
    refund = _app_list(shop, f"orders/{order['number']}/refunds")[0]
    return given(id=order["number"], refund=refund["id"])


def _batch(ids: list[int], change: Json, **args: Any) -> Case:
    body = {"update": [{"id": each, **change} for each in ids]}
    return given(body=body, expect='^(?!.*"error")', **args)


def _variations(shop: Shop) -> tuple[int, list[int]]:
    product = _app_list(shop, "products?type=variable")[0]
    return product["id"], product["variations"]


def _variation(shop: Shop, body: Json | None = None) -> Case:
    parent, ids = _variations(shop)
    return given(parent=parent, id=ids[0], body=body)


def _variations_batch(shop: Shop) -> Case:
    parent, ids = _variations(shop)
    return _batch(ids, _STOCK, parent=parent)


def _app_shipping_class(shop: Shop) -> Case:
    shop.staff("change_item", item="i1", shipping_class="Bulky")
    path = "products/shipping_classes"
    return given(id=eventually(lambda: _app_list(shop, path), "it is listed")[0]["id"])


def _new_app_webhook(shop: Shop) -> Json:
    url = _webhook(shop).args["url"]
    return {"topic": "order.updated", "delivery_url": url, "status": "paused"}


def _app_webhook(shop: Shop, body: Json | None = None, **args: Any) -> Case:
    path = "/wp-json/wc/v3/webhooks"
    made = json.loads(shop.request("POST", path, shop.app, _new_app_webhook(shop)))
    return given(id=made["id"], body=body, **args)


_STOCK: Final = {"stock_quantity": 800_000}
_SHIPPED: Final = {"status": "completed"}
_APP: Final[_Cases] = {
    "GET orders: a full page": given(per_page=100),
    "GET orders: processing": given(status="processing"),
    "GET orders: no match": given(search=MISSING),
    "GET orders/{id}": _app_order(),
    "PUT orders/{id}": _app_order(body=_SHIPPED),
    "PUT orders/batch": lambda shop: _batch(
        [shop.new_order()["number"] for _ in range(20)], _SHIPPED
    ),
    "GET orders/{id}/notes": _app_order(),
    "GET orders/{id}/notes/{note}": _app_note,
    "POST orders/{id}/notes": _app_order(body={"note": "Sent to the warehouse."}),
    "GET orders/{id}/refunds": _app_order(),
    "GET orders/{id}/refunds/{refund}": _app_refund,
    "GET products: a full page": given(per_page=100),
    "POST products": lambda shop: given(
        body={"sku": shop.new_name(), "name": "Jug", "regular_price": "9.90"}
    ),
    "GET products/{id}": _first_of("products"),
    "PUT products/{id}": _first_of("products?sku=cup", body=_STOCK),
    "PUT products/batch": lambda shop: _batch(
        [each["id"] for each in _app_list(shop, "products?type=simple&per_page=100")],
        _STOCK,
    ),
    "GET products/{parent}/variations": lambda shop: given(parent=_variations(shop)[0]),
    "GET products/{parent}/variations/{id}": _variation,
    "PUT products/{parent}/variations/{id}": partial(_variation, body=_STOCK),
    "PUT products/{parent}/variations/batch": _variations_batch,
    "GET products/categories/{id}": _first_of("products/categories"),
    "GET products/shipping_classes/{id}": _app_shipping_class,
    "GET taxes/{id}": _first_of("taxes"),
    "POST webhooks": lambda shop: given(body=_new_app_webhook(shop)),
    "GET webhooks/{id}": _app_webhook,
    "PUT webhooks/{id}": partial(_app_webhook, body={"name": "Warehouse"}),
    "DELETE webhooks/{id}": partial(_app_webhook, force=True),
}


# --- Commands ---


def _import_file(shop: Shop) -> Case:
    (shop.cluster.folder / "prices.csv").write_bytes(_new_prices(shop))
    return given(words=["prices.csv"])


_COMMANDS: Final[_Cases] = {
    "cartnet init": lambda shop: given(
        words=["--domain", "shop.example", shop.new_name()]
    ),
    "cartnet ctl": given(words=["list"]),
    "cartnet backup": lambda shop: given(words=[f"{shop.new_name()}.backup"]),
    "cartnet import-catalog": _import_file,
    "cartnet certs": lambda shop: given(words=[shop.new_name()]),
    "cartnet sample": _ready_to_import,
    "cartnet translations": given(words=["it.po"]),
    "admin leader": given(words=["it"]),
    "admin stock": given(words=["mug"]),
    "admin remove-totp": _remove_totp,
    "admin json": given(words=["list"]),
}

CASES: Final[_Cases] = {
    **_SHOPPING,
    **_CATALOGUE,
    **_ORDERS,
    **_SETTINGS,
    **_PAGES,
    **{f"app {name}": case for name, case in _APP.items()},
    **_COMMANDS,
}
"""Cases by operation. A name with a colon and a label adds a further case."""


# --- Tasks that take several calls ---


def _print_pick_list(shop: Shop) -> Step:
    def read_all_pages() -> None:
        path, page = "/api/v1/orders/search?status=placed&delivery=open", ""
        while after := json.loads(shop.request("GET", path + page, shop.packer))[
            "next"
        ]:
            page = f"&before={quote(after)}"

    return read_all_pages


def _mark_as_paid(shop: Shop) -> Step:
    payments = [_payment(shop).args for _ in range(20)]
    return lambda: [shop.staff("confirm_payment", **each) for each in payments]


def _open_drop(shop: Shop) -> Step:
    ids = _ids(shop, 200)

    def schedule_and_wait() -> None:
        opens_at = int(time.time()) + 2
        shop.staff("change_items", items=[{"ids": ids, "available_from": opens_at}])
        time.sleep(max(0, opens_at - time.time()))
        read = partial(shop.staff, "get_item", item=ids[-1])
        eventually(lambda: "available_from" not in read(), "the drop opens", 0.1)

    return schedule_and_wait


TASKS: Final[dict[str, Callable[[Shop], Step]]] = {
    "task: print the pick list": _print_pick_list,
    "task: mark 20 orders as paid": _mark_as_paid,
    "task: schedule a drop, and wait until it opens": _open_drop,
}
"""Functions that prepare a task of the operator's page, and return the step to time."""
