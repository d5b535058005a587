"""Helpers that log in to the operator's page, inspect it and send commands from it."""

import io
import json
import re
from collections.abc import Callable, Mapping
from typing import Any

from PIL import Image
from playwright.sync_api import JSHandle, Locator, Page, WebSocketRoute, expect

from tests.browser.browsers import Browsers, ShopHelper
from tests.browser.keyboard import press

SHOP_VIEWS = (
    "sales",
    "orders",
    "items",
    "people",
    "books",
    "discounts",
    "settings",
    "account",
    "staff",
    "apps",
    "programs",
)
SETTINGS_VIEWS = tuple(
    f"settings?show={name}"
    for group in (
        ("details", "brand", "home", "menu", "filters", "footer", "language"),
        ("email", "email-texts"),
        ("opening", "currency", "payment", "checkout", "shipping", "tax", "stock"),
        ("reviews", "statistics"),
        ("invoices", "legal", "withdrawal", "reductions"),
    )
    for name in group
)
CLUSTER_VIEWS = ("overview", "replicas", "charts", "timeline")
VIEWS = (*SHOP_VIEWS, *CLUSTER_VIEWS)

UPGRADING = {"code": "unavailable", "message": "wait", "details": {"upgrading": True}}


def log_in_operator(page: Page, shop: ShopHelper) -> None:
    """Log the page's browser context in as the operator, through the API."""
    password = shop.cluster.operator_password()
    response = page.context.request.post(
        "/api/v1/session", data={"username": "operator", "password": password}
    )
    assert response.ok, response.text()


def open_page(
    browsers: Browsers, shop: ShopHelper, view: str = "overview", width: int = 1280
) -> Page:
    """Open a view as the operator in a new browser context, and wait until it loads."""
    page = browsers.page(width=width)
    log_in_operator(page, shop)
    page.goto(f"/operator#{view}")
    expect(page.get_by_role("navigation", name="Operator")).to_be_visible()
    wait_until_loaded(page)
    return page


def wait_until_loaded(page: Page) -> None:
    """Wait until the current view has loaded its data or its first cluster report."""
    if page.get_by_role("navigation", name="Cluster").is_visible():
        expect(page.locator("#subtitle")).to_contain_text("Cluster test")
    loading = re.compile("Waiting for|Loading")
    view = page.locator("#view")
    expect(view).not_to_be_empty()
    expect(view).not_to_contain_text(loading, use_inner_text=True)


def override_groups(page: Page, groups: Mapping[str, Mapping[str, object]]) -> None:
    """Override fields of the given groups in the cluster reports that the page gets."""

    def change(report: dict[str, Any]) -> None:
        for group in report["groups"]:
            group |= groups.get(group["name"], {})

    change_reports(page, change)


def change_reports(page: Page, change: Callable[[dict[str, Any]], None]) -> None:
    """Let a function edit each cluster report before the page gets it."""

    def forward(socket: WebSocketRoute, message: str) -> None:
        content = json.loads(message)
        if "groups" in content.get("event", {}):
            change(content["event"])
        socket.send(json.dumps(content))

    def serve(socket: WebSocketRoute) -> None:
        server = socket.connect_to_server()
        server.on_message(lambda message: forward(socket, str(message)))

    page.route_web_socket("**/ws", serve)


def open_view(page: Page, view: str) -> None:
    """Open a view by clicking its tab, or its link inside the Cluster tab."""
    tabs = page.get_by_role("navigation", name="Operator")
    if view.lower() in CLUSTER_VIEWS:
        tabs.get_by_role("link", name="Cluster").click()
        tabs = page.get_by_role("navigation", name="Cluster")
    tabs.get_by_role("link", name=view, exact=True).click()
    expect(page.get_by_role("heading", level=1)).to_have_text(view)


def node(page: Page, name: str) -> Locator:
    """Locate a replica in the topology diagram."""
    return page.locator(f'.node[data-replica="{name}"]')


def open_menu(page: Page, name: str) -> Locator:
    """Open a replica's command menu from the topology diagram."""
    node(page, name).click()
    return page.get_by_role("dialog", name=f"{name}: actions")


def dialog(page: Page, title: str) -> Locator:
    return page.get_by_role("dialog", name=title)


def page_module(page: Page, path: str) -> JSHandle:
    """Return the exports of one of the page's modules, such as ``lib/api.js``.

    Importing the module's own address would load a second copy of it.
    """
    return page.evaluate_handle(
        """async (path) => {
          const bundle = document.querySelector("script[type=module]").src;
          return (await import(bundle)).modules[`js/${path}`];
        }""",
        path,
    )


def open_without_bundle(page: Page) -> None:
    """Open the operator's page without its modules, so that a test can import any."""
    empty = {"body": "", "content_type": "text/javascript"}
    page.route("**/operator/bundle.js", lambda route: route.fulfill(**empty))
    page.goto("/operator")


def run_command(page: Page, label: str, name: str) -> None:
    """Run a replica command from the diagram. The group must keep its majority."""
    open_menu(page, name).get_by_role("button", name=label).click()
    dialog(page, f"{label} {name}?").get_by_role("button", name=label).click()
    expect(dialog(page, f"{label} {name}?")).to_have_count(0)


def expect_leader(page: Page, name: str) -> None:
    """Wait until the diagram shows ``name`` as a leader."""
    expect(node(page, name)).to_have_attribute(
        "aria-label", re.compile(rf"^{name}, leader of ")
    )


def row(page: Page, item: str) -> Locator:
    """Locate an item's row in the product list."""
    return page.locator(f'tr[data-item="{item}"]')


def stock_input(page: Page, item: str) -> Locator:
    """Locate an item's stock input in the product list."""
    return page.get_by_label(f"Stock of {item}", exact=True)


def open_item(page: Page, item: str) -> None:
    """Open an item's page from the product list."""
    row(page, item).get_by_role("link").click()
    expect(page.get_by_role("form", name="Product")).to_be_visible()


def stored(shop: ShopHelper, item: str) -> dict[str, Any]:
    """Return an item as the shop has stored it, even if it is hidden."""
    return shop.operator.call("get_item", {"item": item, "all": True})


def values(shop, ids, name):
    """Return one stored field of each of some items."""
    return [stored(shop, item).get(name) for item in ids]


def add_shirts(shop: ShopHelper, **details: object) -> list[str]:
    """Add a product in the sizes S, M and L, and return their ids."""
    shared: dict[str, Any] = {"group": "Shirt", "category": "Clothes", **details}
    return [
        shop.put_item(
            f"SHIRT-{size}", f"Shirt, {size}", options={"Size": size}, **shared
        )
        for size in "SML"
    ]


def png(colour: str) -> bytes:
    """Return a small picture of one colour."""
    file = io.BytesIO()
    Image.new("RGB", (60, 40), colour).save(file, "PNG")
    return file.getvalue()


def choose_files(page: Page, files: Mapping[str, bytes]) -> None:
    """Select files, given by name, in the page's file input."""
    page.locator("#view input[type=file]").first.set_input_files(
        [
            {"name": name, "mimeType": "application/octet-stream", "buffer": content}
            for name, content in files.items()
        ]
    )


def add_chip(parent: Page | Locator, label: str, text: str) -> None:
    """Type a name into a field for several values, and wait until it is accepted."""
    control = parent.get_by_label(label, exact=True)
    control.fill(text)
    press(control, "Enter")
    expect(control).to_have_value("")


def save_item(page: Page) -> None:
    """Save the product form, and wait for the confirmation."""
    save = page.get_by_role("button", name="Save", exact=True)
    save.click()
    expect(save).not_to_have_attribute("aria-busy", "true")
    expect(page.get_by_text("Saved.", exact=True).first).to_be_visible()


def tab_to(page: Page, selector: str) -> None:
    """Press Tab until the element has the focus, and fail after 80 presses."""
    for _ in range(80):
        if page.evaluate("s => document.activeElement.matches(s)", _css_only(selector)):
            text = re.search(r':has-text\("(.+)"\)', selector)
            content = page.evaluate("document.activeElement.textContent")
            if text is None or text[1] in content:
                return
        page.keyboard.press("Tab")
    raise AssertionError(f"Tab does not reach {selector}")


def _css_only(selector: str) -> str:
    return re.sub(r":has-text\(.*\)", "", selector)
