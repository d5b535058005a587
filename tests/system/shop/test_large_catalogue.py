"""Balancers, web servers and admin commands with 10,000 items, in real processes."""

import json
from contextlib import ExitStack, closing
from pathlib import Path

from tests.released.websocket import WebSocket
from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.conditions import CONDITION_SECONDS_MAX, eventually
from tests.system.customers import RetryingClient
from tests.system.line_clients import LineClient
from tests.system.shop.large_catalogue import (
    error_code,
    import_items,
    read_until,
    shows,
)
from tests.system.web import api


def test_shop_grows_large_fails_over_and_shrinks(tmp_path: Path) -> None:
    groups = {"lb": 1, "s1": 1, "it": 3}
    with (
        temporary_cluster(tmp_path / "shop", groups, console=True) as cluster,
        ExitStack() as stack,
    ):
        cluster.start("front", "--replica=lb0", "--replica=s1r0")
        cluster.start("console", "--role", "console", "--admin", "none")
        for name in cluster.members("it"):
            cluster.start_replica(name)
        cluster.wait_until_serving()
        cluster.wait_until_upgraded()
        for name in ("console", *cluster.members("it")):
            cluster.wait_for_output(name, "serving after")
        balancer, follower = cluster.addresses["lb0"], cluster.addresses["it2"]
        operator = stack.enter_context(cluster.operator())
        ada = stack.enter_context(RetryingClient("ada", [balancer]))
        ada.sign_up()
        released = [stack.enter_context(LineClient(at)) for at in (balancer, follower)]
        for client in released:
            client.call("watch_inventory")
        watcher = stack.enter_context(LineClient(balancer))
        watcher.call("watch_items", {"ids": ["I9000"]})
        assert watcher.receive()["event"]["removed"] == ["I9000"]

        import_items(operator, "first", 500)

        for client, address in zip(released, (balancer, follower), strict=True):
            assert read_until(client, lambda m: "code" in m)["code"] == "too_large"
            assert error_code(address, "watch_inventory") == "too_large"
            assert error_code(address, "get_inventory", stale=True) == "too_large"
        read_until(watcher, shows(price=500, stock=9000))
        cart = ada.call("add_to_cart", {"item": "I9000", "quantity": 2})
        assert (cart["total"], cart.get("stale")) == (1000, None)
        changed = operator.call("change_item", {"item": "I7", "price": 70})
        assert changed["partial"]
        assert api(cluster, "GET", "/lookup?ids=I7&ids=Z")["items"] == changed["items"]
        check_stock_commands(cluster)

        socket = WebSocket(cluster.console_port, {}, CONDITION_SECONDS_MAX)
        stack.enter_context(closing(socket))
        request = {"id": 1, "call": "watch_cart", "session": ada.session}
        socket.send_text(json.dumps(request))
        read_until(socket, shows(item="I9000", price=500))
        leader = cluster.wait_for_leader("it")
        cluster.kill(leader)
        cluster.wait_for_leader("it", other_than=leader)
        import_items(operator, "second", 600)
        assert read_until(socket, shows(price=600))["total"] == 1200
        read_until(watcher, shows(price=600))
        assert ada.call("checkout", {"expected_total": 1200})["total"] == 1200
        read_until(watcher, shows(stock=8998))
        cluster.start_replica(leader)
        eventually(lambda: cluster.out(leader).count("serving after") == 2, "readiness")

        assert len(operator.call("reset_inventory")["items"]) == 3
        read_until(watcher, lambda event: event["removed"] == ["I9000"])
        released[0].call("watch_inventory")
        assert len(released[0].receive()["event"]["items"]) == 3
        cluster.stop()


def check_stock_commands(cluster: ProcessCluster) -> None:
    """Check ``stock`` on the admin port and through the web server."""

    def over_http(command: str) -> str:
        url = f"http://127.0.0.1:{cluster.console_port}"
        done = cluster.tool("ctl", "--url", url, *command.split())
        return done.stdout + done.stderr

    for run in (cluster.admin_command, over_http):
        assert run("stock I42") == "I42  42\n"
        assert "too large to list" in run("stock")
        assert "no item is called" in run("stock Z")
    assert "no item is called" in cluster.admin_command("stock no/such")
    assert "item" in over_http("stock Z 5")
