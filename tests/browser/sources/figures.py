"""A month of visits and sources, and the locators of the overview's card for them."""

from datetime import date, timedelta
from typing import Any, Final

from playwright.sync_api import Locator, Page, Route

from tests.browser.browsers import Browsers, ShopHelper
from tests.browser.operator_page import log_in_operator, wait_until_loaded

Json = dict[str, Any]


def figures(visits: int = 0, orders: int = 0, amount: int = 0, **source: str) -> Json:
    revenue = [{"amount": amount, "currency": "EUR", "decimals": 2}] if orders else []
    return {**source, "visits": visits, "orders": orders, "revenue": revenue}


MONTH: Final[Json] = {
    "sources": [
        figures(1210, 24, 151230, name="direct"),
        figures(1480, 19, 118450, name="google"),
        figures(312, 14, 98720, name="newsletter", medium="email", campaign="advent"),
        figures(204, 11, 60110, name="newsletter", medium="email", campaign="teapots"),
        figures(395, 7, 45900, name="google", medium="cpc"),
        figures(640, 5, 21480, name="instagram"),
        figures(122, 2, 9850, name="pinterest"),
        figures(88, 1, 6400, name="keramik-und-handwerk.example"),
        figures(71, 1, 2490, name="facebook"),
        figures(45, name="bing"),
        figures(21, name="chatgpt"),
    ],
    "other": figures(12),
    "unknown": figures(0, 8, 44000),
    "staff": figures(0, 4, 21370),
}


def open_overview(
    browsers: Browsers,
    shop: ShopHelper,
    sources: Json | None,
    width: int = 1280,
    sales: list[Json] | None = None,
) -> Page:
    """Open an overview whose response has ``sources``, with visits on every day."""

    def respond(route: Route) -> None:
        overview = route.fetch().json()
        days = [
            {"date": str(date(2040, 6, 1) + timedelta(day)), "visits": 90 + day % 7}
            for day in range(30)
        ]
        overview["sources"] = sources and {"days": days, **sources}
        overview["sales"] = sales or []
        route.fulfill(json=overview)

    page = browsers.page(width=width)
    log_in_operator(page, shop)
    page.route("**/api/v1/overview?*", respond)
    page.goto("/operator#sales")
    wait_until_loaded(page)
    return page


def card(page: Page) -> Locator:
    return page.get_by_role("region", name="Visits", exact=True)


def cells(page: Page, name: str) -> Locator:
    header = page.get_by_role("rowheader", name=name, exact=True)
    return card(page).get_by_role("row").filter(has=header).get_by_role("cell")
