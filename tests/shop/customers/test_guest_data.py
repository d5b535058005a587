"""Staff export and erase a guest's data by e-mail address."""

import json

import pytest

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.config.notifications import CUSTOMERS
from cartnet.shop.accounts.commands import DeleteAccount
from cartnet.shop.customers import guest_export
from cartnet.shop.customers.commands import EraseGuestOrder
from cartnet.shop.customers.results import ErasedOrders
from cartnet.shop.machines import old_rules
from cartnet.shop.machines.tables import IdempotencyKeyRow
from cartnet.shop.orders import contacts
from cartnet.shop.orders import rules as orders
from tests.shop.books.bookshop import ADDRESS, Bookshop

pytestmark = pytest.mark.standard

EMAIL = "zoë_m@straße.de"


@pytest.fixture
def shop():
    shop = Bookshop(receivers=(CUSTOMERS,))
    yield shop
    shop.stop()


def new_guest(shop, shard="s1"):
    response = shop.wait(shop.shards[shard].call("create_guest", {}, resend=True))
    return json.loads(bytes(response))["session"]


def buy(shop, session, email=EMAIL, **contact):
    shop.ask("add_to_cart", session, item="mug", quantity=1)
    return shop.ask(
        "checkout", session, address=ADDRESS, contact={"email": email, **contact}
    )


def finish(shop, order):
    shop.pay(order)
    return shop.staff("mark_order", order=order["id"], delivery="shipped")


def exported(shop, email=EMAIL):
    found, page = [], {"next": None}
    while True:
        page = shop.staff("export_guest", email=email, before=page["next"])
        found += page["orders"]
        if page["next"] is None:
            return found


def ids(found):
    return sorted(order["id"] for order in found)


def test_only_the_exact_address_is_exported_and_erased(shop):
    guest = new_guest(shop)
    own = [buy(shop, guest), buy(shop, new_guest(shop, "s2"), "ZOË_M@Straße.DE")]
    others = [
        buy(shop, guest, "zoe_m@straße.de"),
        buy(shop, guest, "zoë_m@strasse.de"),
        buy(shop, guest, "zoëxm@straße.de"),
        buy(shop, guest, f"x{EMAIL}"),
        buy(shop, guest, "friend@example.org", note=EMAIL),
        buy(shop, shop.ada),
    ]
    for order in own:
        finish(shop, order)
    shop.staff("note_order", order=own[0]["id"], internal_note="Lovelace rang")
    invoices = shop.documents(own[0])

    assert ids(exported(shop)) == ids(own)
    assert not any(
        word in json.dumps(exported(shop)) for word in ("rang", "access_key")
    )
    assert shop.staff("erase_guest", email=EMAIL.title()) == {"erased": 2}

    assert exported(shop) == []
    assert shop.staff("erase_guest", email=EMAIL) == {"erased": 0}
    for order in own:
        erased = shop.staff("get_order", order=order["id"])
        assert (erased["user"], erased["country"]) == ("~", "DE")
        assert not any(word in json.dumps(erased) for word in ("Lovelace", "@"))
        with pytest.raises(ApiError, match="no such order"):
            shop.ask("view_order", order=order["id"], access_key=order["access_key"])
    for order in others:
        assert shop.staff("get_order", order=order["id"])["contact"] == order["contact"]
    assert ids(shop.ask("list_orders", guest)["orders"]) == ids(others[:-1])
    assert shop.documents(own[0]) == invoices
    assert "@" not in str(shop.acts)


def test_open_order_on_one_shard_keeps_the_orders_on_all(shop):
    finish(shop, buy(shop, new_guest(shop, "s1")))
    order = shop.pay(buy(shop, new_guest(shop, "s2")))

    for step in ("cancel_order", "confirm_refund"):
        with pytest.raises(ApiError, match="has open orders") as refused:
            shop.staff("erase_guest", email=EMAIL)
        assert refused.value.details == {"orders": [order["id"]]}
        assert len(exported(shop)) == 2
        shop.staff(step, order=order["id"])

    assert shop.staff("erase_guest", email=EMAIL) == {"erased": 2}


def test_order_that_changes_after_the_search_is_not_erased(shop):
    order = buy(shop, new_guest(shop))
    store = shop.groups["s1"].members["s1r0"]
    row = shop.groups["s1"].query(lambda tables: orders.by_id(tables, order["id"]))
    command = EraseGuestOrder(order["id"], contacts.digest(row.contact))

    assert shop.wait(store.propose(command)).code == "conflict"
    finish(shop, order)
    shop.staff("correct_order", order=order["id"], contact={"email": "a@example.org"})

    assert shop.wait(store.propose(command)) == ErasedOrders(0)


@pytest.mark.full
def test_export_continues_after_a_page_of_other_peoples_orders(shop):
    own = buy(shop, new_guest(shop))
    shop.run(1)
    for _ in range(101):
        buy(shop, new_guest(shop), f"x{EMAIL}")

    assert ids(exported(shop)) == [own["id"]]


def test_export_needs_the_right_to_see_orders_too(shop):
    def is_allowed(call, *rights):
        name = f"{call}-{'-'.join(rights)}"
        token = shop.staff("create_token", name=name, rights=rights)["token"]
        try:
            return bool(shop.ask(call, token, email=EMAIL))
        except ApiError as error:
            if error.code != "forbidden":
                raise
            return False

    assert not is_allowed("export_guest", "orders")
    assert not is_allowed("export_guest", "customers")
    assert is_allowed("export_guest", "orders", "customers")
    assert not is_allowed("erase_guest", "orders")
    assert is_allowed("erase_guest", "customers")


def withdraw(shop, email=EMAIL, **args):
    return shop.ask("withdraw", name="Zoë", email=email, contract="a mug", **args)


def test_export_has_documents_and_withdrawals_but_nothing_about_staff(shop):
    shop.change_settings(withdrawal=True)
    order = finish(shop, buy(shop, new_guest(shop)))
    finish(shop, buy(shop, new_guest(shop), f"x{EMAIL}"))
    documents = shop.documents(shop.refund(order, amount=100))
    own, _ = withdraw(shop, EMAIL.title()), withdraw(shop, f"x{EMAIL}")
    shop.staff("resolve_withdrawal", withdrawal=own["id"], internal_note="She rang")

    export = shop.staff("export_guest", email=EMAIL)

    assert (export["documents"], len(documents)) == (documents, 2)
    assert (ids(export["withdrawals"]), export["next"]) == ([own["id"]], None)
    assert not any(word in json.dumps(export) for word in ("rang", "operator"))


@pytest.mark.parametrize("page_bytes", [1, 4_000])
def test_large_export_lists_everything_once(shop, monkeypatch, page_bytes):
    monkeypatch.setattr(guest_export, "ORDERS_PAGE_BYTES_MAX", page_bytes)
    monkeypatch.setattr(guest_export, "WITHDRAWALS_PER_PAGE_MAX", 2)
    shop.change_settings(withdrawal=True)
    own = [finish(shop, buy(shop, new_guest(shop, s))) for s in ("s1", "s2", "s1")]
    statements = [withdraw(shop, text=f"Mug {n}") for n in range(5)]

    pages = [shop.staff("export_guest", email=EMAIL)]
    while before := pages[-1]["next"]:
        pages.append(shop.staff("export_guest", email=EMAIL, before=before))

    assert len(pages[0]["orders"]) < len(own)
    assert ids(order for page in pages for order in page["orders"]) == ids(own)
    assert sorted(d["order"] for page in pages for d in page["documents"]) == ids(own)
    assert ids(w for page in pages for w in page["withdrawals"]) == ids(statements)
    shop.groups["s2"].elect(None)
    with pytest.raises(ApiError, match="not responding"):
        shop.staff("export_guest", email=EMAIL, before=pages[-2]["next"])


@pytest.mark.parametrize("is_old_rule", [True, False])
@pytest.mark.parametrize("is_guest", [True, False])
def test_erasure_removes_notes_from_idempotency_keys(
    request, monkeypatch, is_old_rule, is_guest
):
    """Retries still have no effect. The old rule leaves the rows as 0.7.0 did."""
    if is_old_rule:
        unreleased = versions.Capability(versions.NEWEST + 1)
        monkeypatch.setattr(old_rules, "HASHED_KEY_ARGUMENTS", unreleased)
    shop = Bookshop()
    request.addfinalizer(shop.stop)
    order = shop.pay(buy(shop, new_guest(shop) if is_guest else shop.ada))
    notes = {"order": order["id"], "note": "Dear Ada", "internal_note": "Ada rang"}
    shop.staff("mark_order", delivery="shipped", **notes)
    (refund,) = shop.staff("refund_order", key="k", amount=100, **notes)["refunds"]
    shop.staff("confirm_refund", refund=refund["id"], **notes)

    if is_guest:
        shop.staff("erase_guest", email=EMAIL)
    else:
        shop.wait(shop.groups["s1"].members["s1r0"].propose(DeleteAccount("ada")))

    keys = shop.groups["s1"].query(lambda t: t.select(IdempotencyKeyRow, "TRUE"))
    if is_old_rule:
        assert "Ada rang" in str(keys)
    else:
        assert not any(word in str(keys) for word in ("Ada", "country"))
    assert len(shop.staff("refund_order", key="k", amount=100, **notes)["refunds"]) == 1
    with pytest.raises(ApiError, match="key was used before"):
        shop.staff("refund_order", key="k", amount=200, **notes)


@pytest.mark.parametrize(
    ("version", "left"), [(versions.V13, "Dear Ada"), (versions.V14, None)]
)
def test_erasure_removes_the_staffs_messages_but_no_reference(request, version, left):
    shop = Bookshop(version=version)
    request.addfinalizer(shop.stop)
    paid = shop.pay(buy(shop, new_guest(shop)))
    order, message = {"order": paid["id"]}, {"note": "Dear Ada"}
    shop.staff("mark_order", **order, delivery="shipped", **message)
    shop.staff("cancel_order", **order, reason="Dear Ada", returned=True)
    shop.staff("confirm_refund", **order, **message)

    shop.staff("erase_guest", email=EMAIL)

    notes = [each["note"] for each in shop.staff("get_order", **order)["changes"]]
    assert notes == [paid["payment"]["reference"], left, left, left]


@pytest.mark.parametrize("version", [versions.V11, versions.V12])
def test_erasure_removes_the_texts_in_the_guests_cart(version):
    shop = Bookshop(version=version)
    shop.staff("change_item", item="book", text_field={"label": "For", "max_length": 9})
    shop.run(1)
    guest, other = new_guest(shop), new_guest(shop)
    finish(shop, buy(shop, guest))
    line = {"item": "book", "quantity": 1, "text": "Zoë"}
    before, others = [shop.ask("add_to_cart", each, **line) for each in (guest, other)]

    shop.staff("erase_guest", email=EMAIL)

    cart = shop.ask("get_cart", guest)
    if version == versions.V11:
        assert cart == before
    else:
        assert cart["version"] > before["version"]
        (line,) = cart["items"]
        assert (line["item"], line.get("texts")) == ("book", None)
    assert shop.ask("get_cart", other) == others
    shop.stop()
