"""The commands of the operator's manual work.

Each test unpacks all blocks of its sections, so a block that is added to a page has to
be added here. ``test_lost_server.py`` follows the main path, with Caddy and a bucket.
"""

import json
import re
import shutil
from pathlib import Path

import pytest

from tests.replication.rpc.tls.authorities import root
from tests.system.conditions import eventually
from tests.system.customers import PASSWORD, RetryingClient
from tests.system.deployment.internet import ORIGIN, internet_of, needs_servers
from tests.system.deployment.servers import Server, blocks
from tests.system.deployment.shop import (
    CARTNET,
    INI,
    as_operator,
    open_with_lamp,
    operator_password,
    set_keys,
)
from tests.system.deployment.workstation import Workstation, printed_commands
from tests.system.https import NGINX

pytestmark = needs_servers


def post(server: Server, url: str, body: object, options: str = "") -> str:
    """Post JSON with curl on the server; an error status fails."""
    return server.run(
        f"curl -sS --fail-with-body {options} -H 'Content-Type: application/json'"
        f" --data '{json.dumps(body)}' {url}"
    )


def log_in(server: Server, origin: str, options: str = "") -> None:
    """Log in as the operator, with the password from the documented place."""
    body = {"username": "operator", "password": operator_password(server)}
    assert '"session"' in post(server, f"{origin}/api/v1/session", body, options)


def first_backup(*servers: Server) -> Path:
    folders = [server.path("/var/lib/cartnet/backups") for server in servers]
    return eventually(
        lambda: [file for each in folders for file in each.glob("*.backup")], "a backup"
    )[0]


def test_the_printed_commands(tmp_path: Path) -> None:
    """Without --start, they open the shop. Root can restore its local backup."""
    (start,) = blocks("Opening the shop")
    _, restore = blocks("Restoring on the same server")
    with internet_of(tmp_path, 1) as internet:
        server = internet.server()
        output = server.run(start.replace(" --start", ""))
        assert not server.attempt("id cartnet")[0]
        server.run(printed_commands(output))
        internet.get(server, f"{ORIGIN}/readyz")
        assert server.run(f"{CARTNET} ctl list").count(" alive ") == 3
        assert "warning" not in server.path("/run/journal").read_text().lower()
        assert server.run("find /etc/cartnet -perm /o=rwx") == ""
        # Debian's own site still works.
        assert "Caddy" in server.run("curl -fsS http://10.0.0.1/")

        name = first_backup(server).name
        server.run("systemctl stop cartnet")
        server.run("rm /var/log/cartnet/*")
        server.run(re.sub(r"cartnet-[\d-]+\.backup", name, restore))
        assert server.run("find /var/{lib,log}/cartnet ! -user cartnet") == ""
        server.run(start)
        server.wait_until_serving()
        log_in(server, "http://127.0.0.1:8080")
        assert server.path("/etc/caddy/Caddyfile").read_text().count("import") == 1


def test_opening_after_failures(tmp_path: Path) -> None:
    """Following the advice after each failure completes the opening."""
    (start,) = blocks("Opening the shop")
    with internet_of(tmp_path, 1) as internet:
        server = internet.server()
        # The first obstacle stops the command before the shop runs, the second after.
        obstacles = (
            "/etc/systemd/system/cartnet.service",
            "/etc/caddy/cartnet.caddyfile",
        )
        server.run(f"mkdir {obstacles[0]} {obstacles[1]} {obstacles[1]}/Caddyfile")
        for obstacle in obstacles:
            has_succeeded, output = server.attempt(start)
            assert not has_succeeded
            assert "Correct the cause, then run: " in output
            start = re.search("then run: (.*)", output)[1]
            server.run(f"rm -r {obstacle}")
        server.wait_until_serving()
        lamp = {"item": "A", "name": "Lamp", "price": 100, "stock": 1}
        as_operator(server, ("put_item", lamp))

        output = server.run(start)

        (on_sale,) = as_operator(server, ("get_items", {"ids": ["A", "B", "C"]}))
        assert [item["name"] for item in on_sale["items"]] == ["Lamp"]
        assert "Keep a private, current copy" in output

        server.run("systemctl stop cartnet; rm -r /var/lib/cartnet/*")
        assert "remove [cluster] expect_data" in server.attempt(start)[1]
        server.run("systemctl start cartnet")
        journal = server.path("/run/journal")
        eventually(lambda: "expect_data says" in journal.read_text(), "the refusal")


@pytest.mark.skipif(NGINX is None, reason="nginx is not installed")
def test_without_caddy(tmp_path: Path) -> None:
    """A new shop serves HTTPS through nginx, and by itself."""
    (start,) = blocks("Opening the shop")
    (proxy,) = blocks("HTTPS")
    (own_port,) = blocks("HTTPS", "ini")
    with internet_of(tmp_path, 1) as internet:
        server = internet.server(caddy=False)
        assert "nothing provides HTTPS" in server.run(start)
        server.wait_until_serving()

        authority = root(tmp_path / "ca")
        site = authority.intermediate("intermediate").issue("shop.example")
        live = server.path("/etc/letsencrypt/live/shop.example")
        live.mkdir(parents=True)
        (live / "fullchain.pem").write_bytes(site.chain)
        shutil.copy(site.key, live / "privkey.pem")
        shutil.copy(authority.certificate, server.path("/root/root.pem"))
        reach = "--cacert /root/root.pem --connect-to ::10.0.0.1:"
        server.run(proxy)
        log_in(server, "https://shop.example", reach)
        assert '"10.0.0.1"' in server.path("/var/log/cartnet/audit.log").read_text()
        assert "cartnet_" in server.run("curl -fsS http://127.0.0.1:8080/metrics")
        _, output = server.attempt(f"curl -fsS {reach} https://shop.example/metrics")
        assert "401" in output

        server.run("install -m 640 -g cartnet /etc/letsencrypt/live/*/* /etc/cartnet/")
        set_keys(server.path(INI), own_port)
        server.run("systemctl restart cartnet")
        server.wait_until_serving()
        log_in(server, "https://shop.example:8443", reach)


def test_a_shop_from_the_checkout(tmp_path: Path) -> None:
    """The accounts of a shop that ran in the checkout are kept by the service."""
    (move,) = blocks("Keeping a shop from the checkout")
    ada = {"username": "ada", "password": PASSWORD}
    api = "http://127.0.0.1:8080/api/v1"
    with internet_of(tmp_path, 1) as internet:
        server = internet.server()
        server.run("/opt/cartnet/bin/twistd -n cartnet >/run/trial 2>&1 &")
        eventually(lambda: server.attempt("grep serving /run/trial")[0], "serving", 0.2)
        post(server, f"{api}/accounts", ada)
        server.run("kill $(cat twistd.pid)")
        eventually(lambda: server.attempt("test ! -e twistd.pid")[0], "stopped", 0.2)

        server.run(move)
        server.wait_until_serving()
        assert '"session"' in post(server, f"{api}/session", ada)
        log_in(server, "http://127.0.0.1:8080")


def buy(server: Server, user: str) -> None:
    """Register and place an order at the balancer on a server."""
    with RetryingClient(user, [f"{server.machine.address}:8005"]) as customer:
        server.machine.call(customer.sign_up)
        server.machine.call(customer.call, "add_to_cart", {"item": "A", "quantity": 1})
        assert server.machine.call(customer.call, "checkout")["total"] == 100


def for_host(commands: str, number: int) -> str:
    """Adapt the commands for the first host to another one."""
    commands = commands.replace("}0*.pem", f"}}{number}*.pem")
    return commands.replace("10.0.0.1", f"10.0.0.{number + 1}")


def test_three_hosts(tmp_path: Path) -> None:
    """Three hosts start, get new certificates and a new authority, and restore."""
    (init,) = blocks("On three hosts")
    renew, distribute = blocks("Renewing")
    prepare, *rounds = blocks("Replacing the authority")
    (restore,) = blocks("Restoring three hosts")
    with internet_of(tmp_path, 3) as internet:
        servers = [internet.server(number) for number in range(3)]
        workstation = Workstation(tmp_path / "workstation", servers)
        workstation.run(printed_commands(workstation.run(init)))
        for server in servers:
            server.wait_until_serving()
            internet.get(server, f"{ORIGIN}/readyz")
        log_in(servers[2], "http://127.0.0.1:8080")
        open_with_lamp(servers[0])
        buy(servers[0], "first")
        # A challenge that no host expects ends at the last one.
        unknown = "http://shop.example/.well-known/acme-challenge/unknown"
        assert "301 Moved" in servers[1].run(f"curl -si --max-time 20 {unknown}")

        def restart(server: Server) -> None:
            """Restart a host, so that new connections have to use the new files."""
            server.run("systemctl restart cartnet")
            server.wait_until_serving()
            eventually(
                lambda: server.run(f"{CARTNET} ctl list").count(" alive ") == 9,
                "all are alive",
            )

        workstation.folder /= "hosts"
        workstation.run(renew)
        for host in range(3):
            workstation.run(for_host(distribute, host))
        restart(servers[2])
        workstation.run(prepare)
        assert len(rounds) == 3
        for number, commands in enumerate(rounds):
            workstation.run(commands)
            restart(servers[0])
            buy(servers[0], f"round{number}")
            workstation.run(for_host(commands, 1))
            workstation.run(for_host(commands, 2))
            # Restart again, so that no handshake with the old files overlaps the next
            # round.
            restart(servers[0])
        for server in servers:
            assert "TLS:" not in server.path("/var/log/cartnet/cartnet.log").read_text()

        shutil.copy(first_backup(*servers), servers[0].path("/srv/shop.backup"))
        for server in servers:
            server.run("systemctl stop cartnet")
        servers[0].run(restore)
        for number, server in enumerate(servers):
            server.run("cd /var/lib/cartnet; rm -f *.db* *.joined")
            for name in ("lb", "s1r", "it"):
                file = servers[0].path(f"/srv/restored/{name}{number}.db")
                shutil.copy(file, server.path("/var/lib/cartnet"))
            server.run("chown -R cartnet: /var/lib/cartnet; systemctl start cartnet")
        servers[1].wait_until_serving()
        buy(servers[1], "restored")
