"""The operator's page: login, the cluster views and replica commands."""

import re
from typing import Any

import pytest
from playwright.sync_api import Route, WebSocketRoute, expect

from cartnet.base import versions
from tests.browser.browsers import Browsers, ShopHelper, log_in, violations
from tests.browser.keyboard import press, type_text
from tests.browser.operator_page import (
    change_reports,
    dialog,
    expect_leader,
    log_in_operator,
    node,
    open_menu,
    open_page,
    open_view,
    override_groups,
    page_module,
    run_command,
    tab_to,
)


def test_log_in_and_out(browsers: Browsers, shop: ShopHelper) -> None:
    """The page shows progress, then a login form that needs the right password."""
    browsers.allow_error("401")
    page = browsers.page()
    held: list[Route] = []
    page.route("**/api/v1/session", lambda route: held.append(route), times=1)
    page.goto("/operator")
    expect(page.get_by_text("Checking your session")).to_be_visible()
    held[0].continue_()
    password = page.get_by_label("Password")
    expect(password).to_be_focused()
    password.fill("not the password")
    press(password, "Enter")
    expect(page.get_by_role("alert")).to_have_text("Incorrect operator password.")
    password.fill(shop.cluster.operator_password())
    page.get_by_role("button", name="Log in").click()
    expect(page.get_by_role("heading", level=1)).to_have_text("Overview")
    expect(page.locator("#connection")).to_have_text("Live")
    page.get_by_role("button", name="Log out").click()
    expect(page.get_by_label("Password")).to_be_visible()


def test_customer_has_no_access(browsers: Browsers, shop: ShopHelper) -> None:
    """A customer sees a staff-only notice, with a link for a separate login."""
    browsers.allow_error("401")
    page = browsers.page()
    user = shop.create_account()
    log_in(page, user)
    page.goto("/operator")
    view = page.locator("#view")
    expect(view).to_contain_text("This page is for staff only")
    expect(view).to_contain_text(user)
    expect(page.get_by_role("navigation", name="Operator")).to_be_hidden()
    expect(page.get_by_role("link", name="Back to the shop")).to_be_visible()
    with page.expect_popup() as opened:
        page.get_by_role("link", name="http://localhost:").click()
    expect(opened.value.get_by_label("Password")).to_be_visible()
    page.get_by_role("button", name="Switch account").click()
    expect(page.get_by_label("Password")).to_be_visible()


def test_connect_now_reconnects(browsers: Browsers, shop: ShopHelper) -> None:
    """ "Connect now" reconnects without waiting for the next automatic attempt."""
    page = browsers.page()
    log_in_operator(page, shop)
    refused = [True]

    def serve(socket: WebSocketRoute) -> None:
        if refused:
            socket.close()
        else:
            socket.connect_to_server()

    page.route_web_socket("**/ws", serve)
    page.goto("/operator#overview")
    connect_button = page.get_by_role("button", name="Connect now", include_hidden=True)
    expect(connect_button).to_be_visible()
    refused.clear()
    # An automatic attempt may hide the button before a real click could reach it.
    connect_button.dispatch_event("click")
    expect(page.locator("#connection")).to_have_text("Live")
    expect(page.locator("#subtitle")).to_contain_text("Cluster test")
    expect(connect_button).to_be_hidden()


def test_page_follows_a_restart_with_other_settings(
    browsers: Browsers, shop: ShopHelper
) -> None:
    """The page shows the new name and currency, and keeps what the user has typed."""
    page = browsers.page()
    log_in_operator(page, shop)
    sockets: list[WebSocketRoute] = []

    def serve(socket: WebSocketRoute) -> None:
        sockets.append(socket)
        socket.connect_to_server()

    page.route_web_socket("**/ws", serve)
    page.goto("/operator#items")
    page.get_by_label("Search").fill("Item B")
    expect(page.locator("#view")).to_contain_text("2.50")
    info = page.context.request.get("/api/v1/shop").json()
    info |= {"name": "Lamps", "currency": "JPY", "decimals": 0}
    page.route("**/api/v1/shop", lambda route: route.fulfill(json=info))

    sockets[-1].close()

    expect(page).to_have_title("Products · Lamps")
    expect(page.locator("#view")).to_contain_text("¥250")
    expect(page.get_by_label("Search")).to_have_value("Item B")


def test_kill_and_restart_a_leader(browsers: Browsers, shop: ShopHelper) -> None:
    """The dialog predicts the effect of a kill, and the page then shows each step."""
    page, other = open_page(browsers, shop), open_page(browsers, shop, "timeline")
    expect_leader(page, "s1r0")
    open_menu(page, "s1r0").get_by_role("button", name="Kill").click()
    modal = dialog(page, "Kill s1r0?")
    expect(modal).to_contain_text(
        "s1 will have 2 of 3 replicas: it keeps its majority."
    )
    expect(modal).to_contain_text("It is the leader of s1. Requests will wait")
    expect(modal.get_by_role("textbox")).to_have_count(0)
    modal.get_by_role("button", name="Kill s1r0").click()

    expect(node(page, "s1r0")).to_have_attribute(
        "aria-label", "s1r0, dead replica of s1"
    )
    expect(node(page, "s1r0")).to_contain_text("dead")
    expect_leader(page, "s1r1")
    card = page.get_by_role("article", name="s1")
    expect(card).to_contain_text("2 of 3 alive, none to spare")
    expect(page.locator(".health")).to_contain_text("Unavailable: s1r0.")
    killed = other.get_by_role("listitem").filter(has_text="s1r0 was killed").first
    expect(killed).to_contain_text("by operator")
    expect(killed.locator("time")).to_have_attribute(
        "title", re.compile(r"^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d UTC$")
    )
    elected = other.get_by_role("listitem").filter(
        has_text="s1r1 leads group s1 in term"
    )
    expect(elected.first).to_be_visible()

    run_command(page, "Start", "s1r0")
    expect_leader(page, "s1r0")
    expect(card).to_contain_text("all 3 alive")
    expect(page.locator(".health")).to_contain_text("All servers are running.")


def test_long_commit_index(browsers: Browsers, shop: ShopHelper) -> None:
    """A long figure stays on one line, and inside its group's card."""
    page = open_page(browsers, shop)
    override_groups(page, {"s1": {"commit": 1_798_718_963_458_571}})
    page.reload()
    card = page.get_by_role("article", name="s1")
    figure = card.get_by_text("1,798,718,963,458,571")
    for width in (320, 1280):
        page.set_viewport_size({"width": width, "height": 900})
        line = figure.evaluate("(dd) => parseFloat(getComputedStyle(dd).lineHeight)")
        assert figure.evaluate("(dd) => dd.offsetHeight") < 2 * line - 1
        assert card.evaluate("(card) => card.scrollWidth <= card.clientWidth")


def test_upgrade_and_clock_notices(browsers: Browsers, shop: ShopHelper) -> None:
    """Notices about upgrades and wrong clocks appear only when they apply."""
    page = open_page(browsers, shop)
    upgrade = page.get_by_role("region", name="An upgrade is in progress.")
    clocks = page.get_by_role("region", name="The replicated clock is ahead")
    card = page.get_by_role("article", name="s1")
    expect(card).to_contain_text(f"version {versions.NEWEST}")
    expect(upgrade.or_(clocks)).to_have_count(0)

    awaited = {"s1r1": "not connected", "s1r2": "speaks version 2"}
    s1 = {"version": 2, "awaited": awaited, "ahead_seconds": 90_000}
    override_groups(page, {"s1": s1, "it": {"ahead_seconds": 61}})
    page.reload()
    expect(upgrade).to_contain_text("Start these replicas with the new release")
    expect(upgrade.get_by_role("listitem")).to_have_text(
        "s1 uses format version 2 and is waiting for s1r1 (not connected),"
        " s1r2 (older release)"
    )
    expect(card).to_contain_text("version 2")
    expect(clocks).to_contain_text("s1 by 1 d 1 h, the inventory by 1 min.")
    expect(clocks).to_contain_text("No action is needed")
    expect(page.locator(".health")).to_contain_text("All servers are running.")
    assert violations(page) == []
    upgrade.get_by_role("link", name="s1r2").click()
    expect(page.get_by_role("heading", level=1)).to_have_text("s1r2")


def test_overview_warns_of_lost_orders(browsers: Browsers, shop: ShopHelper) -> None:
    page = open_page(browsers, shop)
    problem = {"kind": "backup_ahead", "subject": "", "text": "Writes are lost."}
    change_reports(page, lambda report: report.update(problems=[problem]))

    page.goto("/operator")

    expect(page.locator("#shop-notices")).to_contain_text("has lost recent orders")


@pytest.mark.real_timeout
def test_losing_a_majority_needs_typed_confirmation(
    browsers: Browsers, shop: ShopHelper
) -> None:
    """A command that would cost the majority requires typing the replica's name."""
    page = open_page(browsers, shop)
    run_command(page, "Kill", "s2r2")
    expect(node(page, "s2r2")).to_contain_text("dead")
    open_menu(page, "s2r1").get_by_role("button", name="Kill").click()
    modal = dialog(page, "Kill s2r1?")
    expect(modal).to_contain_text(
        "s2 will have 1 of 3 replicas: it loses its majority, so its customers"
        " cannot change their carts or orders until a replica is back."
    )
    name_input = modal.get_by_label("Type s2r1 to confirm")
    expect(name_input).to_be_focused()
    name_input.fill("s2r")
    press(name_input, "Enter")
    expect(modal.get_by_role("alert").first).to_contain_text("Type s2r1")
    page.keyboard.press("Escape")
    expect(node(page, "s2r1")).to_be_focused()
    expect(node(page, "s2r1")).to_contain_text("follower")

    open_menu(page, "s2r1").get_by_role("button", name="Kill").click()
    name_input.fill("s2r1")
    press(name_input, "Enter")
    expect(page.locator(".health")).to_contain_text("s2 has no majority.")
    expect(page.get_by_role("article", name="s2")).to_contain_text(
        "no majority: 1 of 3 alive"
    )
    run_command(page, "Start", "s2r1")
    run_command(page, "Start", "s2r2")
    expect_leader(page, "s2r0")
    expect(page.locator(".health")).to_contain_text("All servers are running.")


@pytest.mark.real_timeout
def test_pause_and_isolate(browsers: Browsers, shop: ShopHelper) -> None:
    """Paused and isolated replicas look different, and both can be brought back."""
    page = open_page(browsers, shop)
    run_command(page, "Pause", "s1r2")
    expect(node(page, "s1r2")).to_contain_text("paused")
    run_command(page, "Resume", "s1r2")
    expect(node(page, "s1r2")).to_contain_text("follower")
    run_command(page, "Isolate", "s2r2")
    expect(node(page, "s2r2")).to_contain_text("isolated")
    open_view(page, "Replicas")
    isolated = page.locator('tr[data-replica="s2r2"]')
    expect(isolated).to_contain_text("isolated")
    isolated.get_by_role("button", name="Actions for s2r2").click()
    page.get_by_role("button", name="Heal").click()
    dialog(page, "Heal s2r2?").get_by_role("button", name="Heal s2r2").click()
    expect(isolated).to_contain_text("follower")


def test_leadership_transfer(browsers: Browsers, shop: ShopHelper) -> None:
    """ "Make leader" transfers the leadership, and the diagram shows it."""
    page = open_page(browsers, shop)
    expect_leader(page, "s2r0")
    open_menu(page, "s2r1").get_by_role("button", name="Make leader").click()
    modal = dialog(page, "Make s2r1 leader?")
    expect(modal).to_contain_text(
        "s2 will have 3 of 3 replicas: the group is complete."
    )
    modal.get_by_role("button", name="Make leader").click()
    expect_leader(page, "s2r1")
    expect_leader(page, "s2r0")  # The preferred replica becomes leader again.


def test_keyboard_only_operation(browsers: Browsers, shop: ShopHelper) -> None:
    """The keyboard is enough to log in, restart a replica and read a chart."""
    browsers.allow_error("401")
    page = browsers.page()
    page.goto("/operator#overview")
    expect(page.get_by_label("Password")).to_be_focused()
    type_text(page, shop.cluster.operator_password())
    page.keyboard.press("Enter")
    expect(node(page, "lb2")).to_be_visible()
    for label in ("Kill", "Start"):
        tab_to(page, '.node[data-replica="lb2"]')
        page.keyboard.press("Enter")
        command_menu = page.get_by_role("dialog", name="lb2: actions")
        expect(command_menu.get_by_role("button").first).to_be_focused()
        tab_to(page, f'#command-menu .button:has-text("{label}")')
        page.keyboard.press("Enter")
        expect(dialog(page, f"{label} lb2?")).to_be_visible()
        tab_to(page, f'.dialog button[type=submit]:has-text("{label} lb2")')
        page.keyboard.press("Enter")
        expect(dialog(page, f"{label} lb2?")).to_have_count(0)
        expect(node(page, "lb2")).to_be_focused()
        state = "dead" if label == "Kill" else "follower"
        expect(node(page, "lb2")).to_contain_text(state)
    tab_to(page, "#cluster-nav [data-view=charts]")
    page.keyboard.press("Enter")
    expect(page.get_by_role("heading", level=1)).to_be_focused()
    tab_to(page, ".plot")
    page.keyboard.press("ArrowLeft")
    expect(page.locator(".plot-tip").first).to_be_visible()
    expect(page.locator(".plot").first).to_have_attribute(
        "aria-valuetext", re.compile(r"^\d\d:\d\d:\d\d, requests ")
    )
    page.keyboard.press("Escape")
    expect(page.locator(".plot-tip").first).to_be_hidden()


def test_charts_can_be_shown_as_tables(browsers: Browsers, shop: ShopHelper) -> None:
    """Each chart can be shown as a table, and the time range can be changed."""
    page = open_page(browsers, shop, "charts")
    toggles = page.get_by_role("button", name=re.compile("as a table$"))
    expect(toggles).to_have_count(4)
    for _ in range(4):
        toggles.first.click()
    expect(page.get_by_role("table")).to_have_count(4)
    expect(page.get_by_role("columnheader", name="p99")).to_be_visible()
    page.get_by_role("button", name="15 min").click()
    expect(page.get_by_role("button", name="15 min")).to_have_attribute(
        "aria-pressed", "true"
    )


def test_replica_table_and_detail_page(browsers: Browsers, shop: ShopHelper) -> None:
    """The replica table is sortable and links to each replica's status and log."""
    page = open_page(browsers, shop, "replicas")
    expect(page.locator("tbody tr")).to_have_count(12)
    page.get_by_role("button", name="Role").click()
    expect(page.get_by_role("columnheader", name="Role")).to_have_attribute(
        "aria-sort", "ascending"
    )
    expect(page.locator("tbody tr").last).to_contain_text("leader")
    page.get_by_role("link", name="it1").click()
    expect(page.get_by_role("heading", level=1)).to_have_text("it1")
    log = page.get_by_role("region", name="Log of it1")
    expect(log).to_contain_text("the group has formed")
    page.get_by_label("Filter").fill("the group has formed")
    expect(log.locator(".log-line")).to_have_count(1)
    page.get_by_role("button", name="Pause", exact=True).last.click()
    expect(page.get_by_role("button", name="Resume")).to_be_visible()
    page.get_by_role("link", name="All replicas").click()
    expect(page.get_by_role("heading", level=1)).to_have_text("Replicas")


def test_timeline_filters_and_pauses(browsers: Browsers, shop: ShopHelper) -> None:
    """The timeline filters by event type, and counts new events while it is paused."""
    page, other = open_page(browsers, shop, "timeline"), open_page(browsers, shop)
    page.get_by_role("button", name="Pause", exact=True).click()
    expect(page.get_by_text("Paused; nothing new")).to_be_visible()
    run_command(other, "Restart", "lb1")
    expect(page.get_by_text(re.compile(r"Paused; \d+ new"))).to_be_visible()
    page.get_by_role("button", name="Resume", exact=True).click()
    page.get_by_role("button", name="Started").click()
    expect(page.locator(".entry").first).to_contain_text("lb1")
    expect(page.locator('.entry:not([data-kind="started"])')).to_have_count(0)
    page.get_by_label("Text").fill("nothing is called this")
    page.get_by_role("button", name="Clear filters").click()
    expect(page.locator('.entry[data-kind="leader"]').first).to_be_visible()


def test_available_commands_and_predicted_effects(
    browsers: Browsers, shop: ShopHelper
) -> None:
    """Chaos commands appear only if enabled, and predictions match the live count."""
    page = open_page(browsers, shop)
    result: dict[str, Any] = page_module(page, "operator/cluster/quorum.js").evaluate(
        """({ predictEffect, availableCommands }) => {
            const group = (kind, alive, leader) => ({
                name: kind === "inventory" ? "it" : "s1", kind, alive, leader,
                majority: 2, members: ["r0", "r1", "r2"], learners: [],
            });
            const r0 = (state) => ({ name: "r0", state });
            return {
                quiet: availableCommands(r0("alive"), false),
                chaotic: availableCommands(r0("alive"), true),
                hung: availableCommands(r0("paused"), false),
                killed: predictEffect("kill", r0("alive"), group("shard", 3, "r0")),
                last: predictEffect("pause", r0("alive"), group("inventory", 2, "r0")),
                back: predictEffect("start", r0("dead"), group("shard", 1, null)),
                hopeless: predictEffect("kill", r0("alive"), group("shard", 1, null)),
                again: predictEffect("restart", r0("alive"), group("shard", 3, "r1")),
            };
        }"""
    )
    assert result["quiet"] == ["restart", "kill"]
    assert result["chaotic"] == ["restart", "kill", "pause", "isolate"]
    assert result["hung"] == ["restart", "kill"]
    assert result["killed"]["election"].startswith("It is the leader of s1")
    assert not result["killed"]["losesMajority"]
    assert result["last"]["losesMajority"]
    assert result["last"]["quorum"] == (
        "The inventory will have 1 of 3 replicas: it loses its majority, so checkouts"
        " and stock changes fail until a replica is back."
    )
    assert (
        result["back"]["quorum"]
        == "s1 will have 2 of 3 replicas: it has a majority again."
    )
    assert "still has no majority" in result["hopeless"]["quorum"]
    assert not result["hopeless"]["losesMajority"]
    assert result["again"]["quorum"] == (
        "s1 will have 2 of 3 replicas for a moment: it keeps its majority."
    )
