"""The audit log's records of downloads."""

from tests.web.files.pdf_site import PdfSite


def test_only_files_that_staff_received_are_logged(request):
    shop = PdfSite()
    request.addfinalizer(shop.stop)
    order = shop.buy()
    (invoice,) = shop.pay(order)["documents"]
    pdf = f"/orders/{order['id']}/documents/{invoice['id']}.pdf"
    login = {"username": "eve", "password": "correct horse"}
    shop.ask("create_account", **login)
    eve = shop.ask("login", **login)["session"]
    shop.staff("put_staff", user="eve", rights=["orders", "payments"])

    assert shop.get(pdf, shop.ada).status == 200
    assert shop.get("/orders.csv", shop.ada).status == 403
    for path in (pdf, "/orders.csv?text=ada&since=2001-01-01", "/documents.zip"):
        assert shop.get(path, eve).status == 200
    shop.run(1)

    acts = [event["audit"] for event in shop.events if "audit" in event]
    assert [(act.who, act.what, act.args) for act in acts] == [
        ("eve", "download", {"file": name})
        for name in ("INV-1.pdf", "orders-2001-01-01.csv", "documents.zip")
    ]
