"""Clients that are generated from the OpenAPI document can buy and ship a product."""

import io
import json
import re
from typing import Any

import pytest
from PIL import Image

from tests.system.clients.shop import ADDRESS, CLIENTS, DRIVERS, AppShop
from tests.system.conditions import eventually
from tests.system.https import curl

PROGRAMS = CLIENTS / "generators" / "bin"
DOCUMENT = "openapi.json"


@pytest.fixture(scope="module")
def operations(shop: AppShop) -> dict[str, Any]:
    """Save the shop's document, and return its operations with their routes."""
    text = curl(shop.folder, f"{shop.url}/api/v1/{DOCUMENT}").text
    (shop.folder / DOCUMENT).write_text(text)
    return {
        operation["operationId"]: {**operation, "method": method, "path": path}
        for path, methods in json.loads(text)["paths"].items()
        for method, operation in methods.items()
    }


@pytest.fixture(scope="module", autouse=True)
def _open_for_reviews(shop: AppShop) -> None:
    version = shop.call("get_settings", {})["version"]
    shop.call("change_settings", {"expected_version": version, "product_reviews": True})
    eventually(
        lambda: shop.call("find_items", {"text": "green"})["items"],
        "the search finds the tea",
    )


def test_openapi_python_client(shop: AppShop, operations: dict[str, Any]) -> None:
    # The default hooks only format the code.
    (shop.folder / "generator.json").write_text('{"post_hooks": []}')
    shop.run(
        *(PROGRAMS / "openapi-python-client", "generate", "--path", DOCUMENT),
        *("--config", "generator.json", "--meta", "none"),
        *("--output-path", "httpx_shop"),
    )

    # The generator leaves out a class that it cannot make, with only a warning.
    generated = (shop.folder / "httpx_shop" / "models" / "__init__.py").read_text()
    schemas = json.loads((shop.folder / DOCUMENT).read_text())["components"]["schemas"]
    titles = {schema["title"] for schema in schemas.values()}
    assert titles - set(re.findall(r"\bimport (\w+)", generated)) == set()
    check_client(shop, operations, "openapi_python_client_shopper.py", "carol")


def test_openapi_generator(shop: AppShop, operations: dict[str, Any]) -> None:
    shop.run(
        *(PROGRAMS / "openapi-generator-cli", "generate", "--input-spec", DOCUMENT),
        *("--generator-name", "python", "--package-name", "urllib3_shop"),
        *("--additional-properties", "generateSourceCodeOnly=true"),
        *("--global-property", "apiDocs=false,modelDocs=false"),
        *("--global-property", "apiTests=false,modelTests=false"),
    )

    check_client(shop, operations, "openapi_generator_shopper.py", "dave")


def check_client(
    shop: AppShop, operations: dict[str, Any], driver: str, user: str
) -> None:
    """Run a driver, and compare what its client saw with what the shop holds."""
    picture = io.BytesIO()
    Image.new("RGB", (len(user), 8)).save(picture, "PNG")
    reads = list_reads(shop, operations)
    job = {
        "url": shop.url,
        "token": shop.sessions[0],
        "account": {"username": user, "password": "correct horse battery"},
        "address": ADDRESS,
        "email": f"{user}@example.com",
        "tracking": f"JD-{user}",
        "picture": picture.getvalue().hex(),
        "catalogue": "id,name,price,stock\nMUG,Mug,4.50,3\n",
        "reads": reads,
    }

    output = shop.run(PROGRAMS / "python", DRIVERS / driver, stdin=json.dumps(job))

    seen = json.loads(output)
    assert seen["operations"] == sorted(operations)
    for order in seen["order"], shop.call("get_order", {"order": seen["order"]["id"]}):
        assert (order["user"], order["total"]) == (user, 2856)
        assert (order["delivery"], order["tracking"]) == ("shipped", job["tracking"])
        assert order["contact"]["email"] == job["email"]
        assert order["address"]["name"] == ADDRESS["name"]
    assert (seen["review"]["item"], seen["review"]["status"]) == ("TEA", "pending")
    assert shop.call("get_item", {"item": "TEA"})["picture"] == seen["picture"]
    assert seen["report"]["added"] == 1
    assert seen["refusal"] == "unauthenticated"
    assert seen["read"] == reads


def list_reads(shop: AppShop, operations: dict[str, Any]) -> list[str]:
    """Return the GET operations that succeed without arguments, for the operator."""
    options = "--oauth2-bearer", shop.sessions[0], "--output", "response"
    reads = [
        name
        for name, each in operations.items()
        if each["method"] == "get"
        and not any(field.get("required") for field in each.get("parameters", ()))
        and curl(shop.folder, shop.url + each["path"], *options).status == 200
    ]
    assert len(reads) > 30
    return reads
