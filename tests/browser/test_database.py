"""A shop in a database: a process is killed, and the database itself."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest
from playwright.sync_api import Browser, Page, Route, expect

from tests.browser.operating import command, open_page
from tests.browser.test_shop import item, line, quantity
from tests.browser.visits import Shop, Visits, log_in, violations, visiting
from tests.postgres.server import Server
from tests.system.clusters import ProcessCluster, temporary_cluster

ADD = "Add Enamel mug to the cart"


@pytest.fixture
def processes(
    tmp_path: Path, server: Server
) -> Iterator[tuple[ProcessCluster, ProcessCluster]]:
    """Two processes that know nothing of each other but the database."""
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


def test_shopping_goes_on_through_a_kill(
    chromium: Browser, processes: tuple[ProcessCluster, ProcessCluster]
) -> None:
    """A process is killed before it has answered an order: whoever shops at the other
    one notices nothing, and the first one's shopper has the order, once, as soon as the
    process is back."""
    first, second = processes
    with (
        first.operator() as operator,
        visiting(chromium, first) as here,
        visiting(chromium, second) as there,
    ):
        shop = Shop(second, operator)
        mug = shop.put("MUG", "Enamel mug", price=900, stock=20)
        ann, ben = shop.account("ann"), shop.account("ben")
        at_first, at_second = enter(here, ann), enter(there, ben)
        phone = enter(there, ann)
        at_first.get_by_role("button", name=ADD).click()
        at_second.get_by_role("button", name=ADD).click()
        expect(quantity(line(phone, mug))).to_have_value("1")

        here.tolerate("net::ERR_|WebSocket connection to")

        def done_but_unanswered(route: Route) -> None:
            route.fetch()
            first.kill("all")
            route.abort()

        at_first.route("**/api/v1/checkout", done_but_unanswered, times=1)
        at_first.get_by_role("link", name="Check out").click()
        at_first.get_by_role("button", name="Place the order for 9.00").click()
        expect(at_first.locator("#unknown")).to_contain_text("We do not know yet")
        expect(at_first.locator("#connection")).not_to_have_text("Live")

        expect(item(at_second, mug)).to_contain_text("19 in stock")
        expect(line(phone, mug)).to_have_count(0)
        at_second.get_by_role("button", name=ADD).click()
        at_second.get_by_role("link", name="Check out").click()
        at_second.get_by_role("button", name="Place the order for 18.00").click()
        expect(at_second.get_by_text("Thank you, the order is placed")).to_be_visible()

        first.start_all()
        expect(at_first.get_by_text("Thank you, the order is placed")).to_be_visible()
        expect(at_first.locator("#connection")).to_have_text("Live")
        at_first.get_by_role("navigation").get_by_role("link", name="Shop").click()
        expect(item(at_first, mug)).to_contain_text("17 in stock")
        at_first.get_by_role("button", name=ADD).click()
        expect(quantity(line(phone, mug))).to_have_value("1")
        for user in (ann, ben):
            with shop.customer(user) as customer:
                assert len(customer.orders()) == 1
        assert shop.stock(mug) == 17


def enter(visits: Visits, user: str) -> Page:
    """Log in, and go to the shop."""
    page = visits.page()
    log_in(page, user)
    page.goto("/")
    expect(page.locator("#connection")).to_have_text("Live")
    return page


@pytest.mark.engines("postgresql")
def test_the_operator_is_told_of_the_database(
    visits: Visits, shop: Shop, server: Server
) -> None:
    """The operator hears whether the database answers, and nothing of leaders and
    tables that are not there."""
    overview, items = open_page(visits, shop), open_page(visits, shop, "items")
    health, notice = overview.locator(".health"), items.locator(".notice")
    silent = "The database does not answer."
    expect(health).to_contain_text("The database answers")
    expect(overview.get_by_text("leader")).to_have_count(0)
    expect(overview.locator(".lights")).to_be_hidden()
    expect(notice).to_be_hidden()
    assert violations(overview) == []
    command(overview, "Restart", "lb0")
    led = shop.cluster.admin_command("leader s1")
    assert led == "error: nobody leads s1: a database has it\n"

    server.control("stop", "-m", "immediate")
    try:
        expect(health).to_contain_text(silent)
        expect(notice).to_contain_text(silent)
    finally:
        server.control("start")

    expect(health).to_contain_text("Everything works.")
    expect(notice).to_be_hidden()
