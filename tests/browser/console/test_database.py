"""The pages of a shop on PostgreSQL, while a server process or the database fails."""

import re
from collections.abc import Iterator
from pathlib import Path

import pytest
from playwright.sync_api import Browser, Page, Route, expect

from tests.browser.browsers import (
    Browsers,
    ShopHelper,
    log_in,
    open_browsers,
    violations,
)
from tests.browser.operator_page import open_page, run_command
from tests.browser.storefront.steps import item, line, quantity
from tests.postgres.server import Server
from tests.system.clusters import ProcessCluster, temporary_cluster

ADD = "Add Enamel mug to cart"


@pytest.fixture
def processes(
    tmp_path: Path, server: Server
) -> Iterator[tuple[ProcessCluster, ProcessCluster]]:
    """Run two server processes that share only the database."""
    engine = server.database(tmp_path.name)
    with (
        temporary_cluster(
            tmp_path / "first", {"lb": 1}, console=True, engine=engine
        ) as first,
        temporary_cluster(
            tmp_path / "second", {"lb": 1}, console=True, engine=engine
        ) as second,
    ):
        first.start_all()
        first.operator_password()
        second.start_all()
        yield first, second


def test_shopping_continues_when_a_process_is_killed(
    chromium: Browser, processes: tuple[ProcessCluster, ProcessCluster]
) -> None:
    """A process is killed after placing an order but before responding.

    Customers of the other process are unaffected. The first customer sees exactly one
    order once the process is back.
    """
    first, second = processes
    with (
        first.operator() as operator,
        open_browsers(chromium, first) as first_browsers,
        open_browsers(chromium, second) as second_browsers,
    ):
        shop = ShopHelper(second, operator)
        mug = shop.put_item("MUG", "Enamel mug", price=900, stock=20)
        ann, ben = shop.create_account("ann"), shop.create_account("ben")
        first_page, second_page = (
            open_shop(first_browsers, ann),
            open_shop(second_browsers, ben),
        )
        phone = open_shop(second_browsers, ann)
        first_page.get_by_role("button", name=ADD).click()
        second_page.get_by_role("button", name=ADD).click()
        expect(quantity(line(phone, mug))).to_have_value("1")

        first_browsers.allow_error("net::ERR_|WebSocket connection to")

        def drop_response(route: Route) -> None:
            route.fetch()
            first.kill("all")
            route.abort()

        first_page.route("**/api/v1/checkout", drop_response, times=1)
        first_page.get_by_role("link", name="Check out").click()
        first_page.get_by_role("button", name="Place order for 9.00").click()
        expect(first_page.locator("#unknown")).to_contain_text("Confirming your order")
        expect(first_page.locator("#connection")).not_to_have_text("Live")

        expect(item(second_page, mug)).to_contain_text("19 in stock")
        expect(line(phone, mug)).to_have_count(0)
        second_page.get_by_role("button", name=ADD).click()
        second_page.get_by_role("link", name="Check out").click()
        second_page.get_by_role("button", name="Place order for 18.00").click()
        expect(second_page.get_by_text("Thank you for your order")).to_be_visible()

        first.start_all()
        expect(first_page.get_by_text("Thank you for your order")).to_be_visible()
        expect(first_page.locator("#connection")).to_have_text("Live")
        first_page.locator("#brand").click()
        expect(item(first_page, mug)).to_contain_text("17 in stock")
        first_page.get_by_role("button", name=ADD).click()
        expect(quantity(line(phone, mug))).to_have_value("1")
        for user in (ann, ben):
            with shop.customer(user) as customer:
                assert len(customer.orders()) == 1
        assert shop.stock(mug) == 17


def open_shop(browsers: Browsers, user: str) -> Page:
    """Log in and open the shop in a new browser context."""
    page = browsers.page()
    log_in(page, user)
    page.goto("/")
    expect(page.locator("#connection")).to_have_text("Live")
    return page


@pytest.mark.engines("postgresql")
@pytest.mark.real_timeout
def test_overview_shows_database_health(
    browsers: Browsers, shop: ShopHelper, server: Server
) -> None:
    """The overview reports whether the database responds, and hides Raft details."""
    browsers.allow_error("50[34].*/api/v1/(search|stock|categories)")
    overview, items = open_page(browsers, shop), open_page(browsers, shop, "items")
    health = overview.locator(".health")
    notice = items.locator(".notice.warn[role=status]")
    outage_text = "The database is not responding."
    expect(health).to_contain_text("The database is responding")
    expect(overview.get_by_text("leader")).to_be_hidden()
    expect(overview.locator(".lights")).to_be_hidden()
    expect(notice).to_be_hidden()
    assert violations(overview) == []
    run_command(overview, "Restart", "lb0")
    reply = shop.cluster.admin_command("leader s1")
    assert reply == (
        "error: group s1 has no leader, because its data is in PostgreSQL,"
        " not on replicas\n"
    )

    server.control("stop", "-m", "immediate")
    try:
        # Once a balancer reports that it is not ready, the page shows its reason.
        expect(health).to_contain_text(
            re.compile("The database (is not responding|does not answer)")
        )
        expect(notice).to_contain_text(outage_text)
    finally:
        server.control("start")

    expect(health).to_contain_text("All servers are running.")
    expect(notice).to_be_hidden()
