"""Buys, ships and reviews a product with a client from openapi-python-client."""

import importlib
import io
import json
import pkgutil
import sys

import httpx_shop
from httpx_shop import AuthenticatedClient, Client, models
from httpx_shop.types import File

job = json.load(sys.stdin)
modules = [
    importlib.import_module(each.name)
    for each in pkgutil.walk_packages(httpx_shop.__path__, "httpx_shop.")
]
operations = {
    module.__name__.rpartition(".")[2]: module.sync_detailed
    for module in modules
    if hasattr(module, "sync_detailed")
}


def call(client, operation, /, *path, **arguments):
    response = operations[operation](*path, client=client, **arguments)
    assert response.status_code < 300, (operation, response.content)
    # The generator parses no PDF or ZIP files.
    is_zip = response.headers.get("content-type") == "application/zip"
    return response.content if is_zip else response.parsed


visitor = Client(job["url"])
staff = AuthenticatedClient(job["url"], job["token"])
call(visitor, "create_account", body=models.CreateAccountBody(**job["account"]))
login = call(visitor, "login", body=models.LoginBody(**job["account"]))
customer = AuthenticatedClient(job["url"], login.session)

[product] = call(visitor, "find_items", text="green").items
call(customer, "add_to_cart", body=models.AddToCartBody(item=product.id, quantity=2))
checkout = models.CheckoutBody(
    address=models.AddressArgs(**job["address"]),
    contact=models.ContactArgs(email=job["email"]),
    shipping_method="post",
    payment_method="on_delivery",
)
order = call(customer, "checkout", body=checkout, idempotency_key="first")
call(staff, "ship_order", order.id, body=models.ShipOrderBody(tracking=job["tracking"]))

rating = models.SubmitProductReviewBody(item=product.id, rating=5)
review = call(customer, "submit_product_review", order.id, body=rating)
picture = File(io.BytesIO(bytes.fromhex(job["picture"])))
uploaded = call(staff, "upload_picture", body=picture)
change = models.ChangeItemBody(picture=uploaded.picture)
call(staff, "change_item", product.id, body=change)
table = File(io.BytesIO(job["catalogue"].encode()))
report = call(staff, "import_catalogue", body=table, check=True)
# The visitor now has the login's cookie.
refusal = operations["get_cart"](client=Client(job["url"])).parsed

read = [name for name in job["reads"] if call(staff, name) is not None]

result = {
    "operations": sorted(operations),
    "order": call(customer, "get_order", order.id).to_dict(),
    "review": review.to_dict(),
    "picture": uploaded.picture,
    "report": report.to_dict(),
    "refusal": refusal.error.code,
    "read": read,
}
json.dump(result, sys.stdout)
