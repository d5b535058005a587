"""Buys, ships and reviews a product with a client from OpenAPI Generator."""

import json
import sys
from types import SimpleNamespace

import urllib3_shop
from urllib3_shop import ApiClient, ApiException, Configuration, models

job = json.load(sys.stdin)


def connect(token=None):
    """Return the operations of all the generated classes, for one caller."""
    client = ApiClient(Configuration(job["url"], access_token=token))
    operations = {}
    for name, api in vars(urllib3_shop.api).items():
        if name.endswith("Api"):
            for method in vars(api):
                if hasattr(api, f"{method}_with_http_info"):
                    operations[method] = getattr(api(client), method)
    return SimpleNamespace(**operations)


visitor, staff = connect(), connect(job["token"])
visitor.create_account(models.CreateAccountRequest(**job["account"]))
customer = connect(visitor.login(models.LoginRequest(**job["account"])).session)

[product] = visitor.find_items(text="green").items
customer.add_to_cart(models.AddToCartRequest(item=product.id, quantity=2))
checkout = models.CheckoutRequest(
    address=models.AddressArgs(**job["address"]),
    contact=models.CartnetWireArgumentsContact(email=job["email"]),
    shipping_method="post",
    payment_method="on_delivery",
)
order = customer.checkout(checkout_request=checkout, idempotency_key="first")
parcel = models.ShipOrderRequest(tracking=job["tracking"])
staff.ship_order(order.id, ship_order_request=parcel)

rating = models.SubmitProductReviewRequest(item=product.id, rating=5)
review = customer.submit_product_review(order.id, rating)
uploaded = staff.upload_picture(bytes.fromhex(job["picture"]))
staff.change_item(product.id, models.ChangeItemRequest(picture=uploaded.picture))
report = staff.import_catalogue(job["catalogue"].encode(), check=True)
refusal = None
try:
    visitor.get_cart()
except ApiException as error:
    refusal = error.data.error.code

read = [name for name in job["reads"] if getattr(staff, name)() is not None]

result = {
    "operations": sorted(vars(staff)),
    "order": customer.get_order(order.id).to_dict(),
    "review": review.to_dict(),
    "picture": uploaded.picture,
    "report": report.to_dict(),
    "refusal": refusal,
    "read": read,
}
json.dump(result, sys.stdout)
