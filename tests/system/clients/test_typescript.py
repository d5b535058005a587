"""The types that openapi-typescript generates are true of real responses."""

import json

from tests.system.clients.shop import CLIENTS, SETTINGS, AppShop
from tests.system.https import curl

PROGRAMS = CLIENTS / "node_modules" / ".bin"
PRELUDE = """\
import type { components, operations } from "./api";
type Schemas = components["schemas"];
type Json<Part> = Part extends { content: { "application/json": infer T } } ? T : never;
type Body<Name extends keyof operations> = Json<operations[Name]["requestBody"]>;

declare const order: Schemas["Order"];
// @ts-expect-error: an order without refunds lacks the field.
order.refunds.length;
order.lines.length;
({}) satisfies Body<"checkout">;
({ price: 5 }) satisfies Body<"change_item">;
({ address: { country: "DE" } }) satisfies Body<"checkout">;
({ text_field: { label: "Engraving" } }) satisfies Body<"change_item">;
declare const field: Schemas["TextField"];
field.label.length;
"""


def test_responses_have_the_generated_types(shop: AppShop) -> None:
    shop.buy()
    order = shop.buy_and_refund()
    shop.call("mark_order", {"order": order["id"], "delivery": "shipped"})
    url = f"{shop.url}/api/v1/openapi.json"
    shop.run(PROGRAMS / "openapi-typescript", url, "--output", "api.d.ts")

    settings = json.dumps({"expected_version": 0, **SETTINGS})
    checks = [f'({settings}) satisfies Body<"change_settings">;']
    for pattern, methods in json.loads(curl(shop.folder, url).text)["paths"].items():
        path = pattern.replace("{id}", order["id"]).replace("{item}", "CAP-S")
        if "get" not in methods or "{" in path or "." in path:
            continue
        name = methods["get"]["operationId"]
        for session in shop.sessions:
            status, text = curl(
                shop.folder, shop.url + path, "--oauth2-bearer", session
            )
            kind = f'Json<operations["{name}"]["responses"][{status}]>'
            checks.append(f"({text}) satisfies {kind};")

    assert sum(check.endswith("[200]>;") for check in checks) > 30
    (shop.folder / "check.ts").write_text(PRELUDE + "\n".join(checks))
    shop.run(PROGRAMS / "tsc", "--strict", "--noEmit", "--lib", "es2022", "check.ts")
