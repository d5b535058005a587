"""Generates ``routes.md``, the index of all HTTP routes."""

from typing import Final

from cartnet.web.http.routes import PREFIX, ROUTES
from cartnet.web.site import openapi
from tests.reference import format_table
from tests.reference.calls import link_call
from tests.reference.passages import format_page

_INTRODUCTION: Final = """\
This page lists every route of the web server. Those of the API are sorted by path, and
link to their arguments and responses. [The HTTP API](../integrator/http.md) explains
sessions, errors and retries."""

_WOOCOMMERCE: Final = "[WooCommerce's API](../integrator/woocommerce.md)"
_HEALTH: Final = "../operator/monitoring.md#health-checks-and-metrics"

OTHER_ROUTES: Final = (
    ("GET", "/", "The storefront's home page."),
    ("GET", "/products /offers /search", "Lists of products."),
    ("GET", "/categories /categories/{levels}", "All categories, and one category."),
    ("GET", "/items/{item}", "A product's page."),
    ("GET", "/pages/{slug}", "A page that the owner has written."),
    ("GET", "/withdraw", "The form for withdrawing from a contract."),
    ("GET", "/unsubscribe", "The button behind a mail's link, which has a `token`."),
    ("POST", "/unsubscribe", "Unsubscribes the address of the `token` (RFC 8058)."),
    ("GET", "/pictures/{name}", "An uploaded picture."),
    ("GET", "/static/{version}/{name} /favicon.ico", "Scripts, styles and icons."),
    ("GET", "/robots.txt /sitemap.xml /sitemap-{name}.xml", "Files for crawlers."),
    ("GET", "/feeds/google.xml", "The [product feed](../owner/storefront.md#google)."),
    ("GET", "/operator", "The operator's page."),
    ("GET", "/operator/manual /operator/manual/{name}", "This manual."),
    ("GET", "/ws", "The [WebSocket](../integrator/protocol.md#websockets)."),
    ("GET POST PUT PATCH DELETE", "/wp-json /wp-json/{resource}", f"{_WOOCOMMERCE}."),
    ("GET", "/wc-auth/v1/authorize", "The page on which an app asks for a key."),
    ("POST", f"{PREFIX}/apps/approve", "The operator's page grants that key here."),
    ("POST", "/webhooks/stripe", "[Stripe's events](../operator/services.md#stripe)."),
    ("GET", "/healthz /readyz", f"[Health checks]({_HEALTH})."),
    ("GET", "/metrics", "[Metrics](metrics.md) for Prometheus."),
    ("GET", "/connection", f"The [proxy's headers]({_HEALTH}), for the doctor."),
)
"""The methods, paths and purpose of the routes that OpenAPI does not describe."""


def generate_page() -> str:
    call_names = {route.call.name for route in ROUTES}
    operations = sorted(
        (path, method.upper(), operation["operationId"], operation["summary"])
        for path, by_method in openapi.document(secure=True)["paths"].items()
        for method, operation in by_method.items()
    )
    api = [
        (
            f"`{method} {path}`",
            link_call(name) if name in call_names else _link_file_route(name),
            f"{summary}.",
        )
        for path, method, name, summary in operations
    ]
    others = [
        (_format_words(methods), _format_words(paths), purpose)
        for methods, paths, purpose in OTHER_ROUTES
    ]
    return format_page(
        "HTTP routes",
        _INTRODUCTION,
        "## Calls, uploads and downloads",
        format_table(("route", "call", "purpose"), api),
        "## Other routes",
        format_table(("method", "path", "purpose"), others),
    )


def _link_file_route(name: str) -> str:
    return f"[`{name}`](calls-files.md#{name})"


def _format_words(words: str) -> str:
    return ", ".join(f"`{word}`" for word in words.split())
