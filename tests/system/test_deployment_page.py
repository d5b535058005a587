"""The commands of docs/deployment.md work as they are printed.

Each test unpacks all blocks of its sections, so a block that is added to the page has
to be added here.
"""

from __future__ import annotations

import configparser
import contextlib
import json
import os
import shutil
import subprocess
import sysconfig
from collections.abc import Iterator, Sequence
from pathlib import Path

import pytest

from tests.replication.rpc.tls.authorities import root
from tests.system.conditions import eventually
from tests.system.customers import PASSWORD, RetryingClient
from tests.system.deployment.servers import (
    CHECKOUT,
    TOP,
    Server,
    blocks,
    booted,
    can_make_servers,
)
from tests.system.https import NGINX
from tests.system.machines import connected

pytestmark = pytest.mark.skipif(
    not can_make_servers(), reason="making namespaces takes root on Linux"
)


@contextlib.contextmanager
def installed(folder: Path, count: int) -> Iterator[list[Server]]:
    """Boot servers at 10.0.0.1 and up, and install the program on each."""
    (install,) = blocks("Installing")
    with connected(count) as cable, contextlib.ExitStack() as stack:
        assert cable.real, "the page's ports need networks of their own: install ip"
        servers = [
            stack.enter_context(booted(machine, folder / machine.address))
            for machine in cable.machines
        ]
        for server in servers:
            server.run(install)
        yield servers


PASSWORD_FILE = "/var/lib/cartnet/operator-password"


def set_keys(file: Path, keys: str) -> None:
    """Merge INI settings into a configuration file."""
    parser = configparser.ConfigParser(interpolation=None)
    parser.read(file)
    parser.read_string(keys)
    with file.open("w") as output:
        parser.write(output)


def post(server: Server, url: str, body: object, options: str = "") -> str:
    """Post JSON with curl on the server; an error status fails."""
    return server.run(
        f"curl -sS --fail-with-body {options} -H 'Content-Type: application/json'"
        f" --data '{json.dumps(body)}' {url}"
    )


def log_in(server: Server, origin: str, options: str = "") -> None:
    """Log in as the operator, with the password from the documented file."""
    file = server.path(PASSWORD_FILE)
    password = eventually(lambda: file.exists() and file.read_text(), "a password")
    body = {"username": "operator", "password": str(password).strip()}
    assert '"session"' in post(server, f"{origin}/api/v1/session", body, options)


@pytest.mark.skipif(NGINX is None, reason="nginx is not installed")
def test_one_server(tmp_path: Path) -> None:
    """A new shop starts, serves HTTPS with and without nginx, and makes a backup."""
    (keys,) = blocks("On one server", "ini")
    _, start, list_replicas = blocks("On one server")
    (proxy,) = blocks("HTTPS")
    (own_port,) = blocks("HTTPS", "ini")
    (upgrade,) = blocks("Upgrades")
    with installed(tmp_path, 1) as (server,):
        set_keys(server.path(f"{CHECKOUT}/cartnet.ini"), keys)
        server.run(start)
        server.wait_until_serving()
        assert server.run(list_replicas).count(" alive ") == 12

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

        backups = server.path("/var/lib/cartnet/backups")
        eventually(lambda: list(backups.glob("*.backup")), "a backup")

        server.run("install -m 640 -g cartnet /etc/letsencrypt/live/*/* /etc/cartnet/")
        set_keys(server.path("/etc/cartnet/cartnet.ini"), own_port)
        server.run(upgrade)
        server.wait_until_serving()
        log_in(server, "https://shop.example:8443", reach)


def test_one_server_with_earlier_data(tmp_path: Path) -> None:
    """The accounts of a shop that ran in the checkout are kept by the service."""
    (keys,) = blocks("On one server", "ini")
    copy_data, start, _ = blocks("On one server")
    ada = {"username": "ada", "password": PASSWORD}
    api = "http://127.0.0.1:8080/api/v1"
    with installed(tmp_path, 1) as (server,):
        server.run("/opt/cartnet/bin/twistd -n cartnet >/run/trial 2>&1 &")
        eventually(lambda: server.attempt("grep serving /run/trial")[0], "serving", 0.2)
        post(server, f"{api}/accounts", ada)
        server.run("kill $(cat twistd.pid)")
        eventually(lambda: server.attempt("test ! -e twistd.pid")[0], "stopped", 0.2)

        set_keys(server.path(f"{CHECKOUT}/cartnet.ini"), keys)
        server.run(copy_data + start)
        server.wait_until_serving()
        assert '"session"' in post(server, f"{api}/session", ada)
        log_in(server, "http://127.0.0.1:8080")


SSH = """
ssh() { [ "$1 $2 $3" = "root@10.0.0.1 mkdir -p" ] && mkdir -p "$SERVER$4"; }
scp() { to=${!#}; cp "${@:1:$#-1}" "$SERVER${to#root@10.0.0.1:}"; }
"""
"""Fake ssh and scp commands that work on the server's files under ``$SERVER``."""


class Workstation:
    """The operator's own machine."""

    def __init__(self, folder: Path, servers: Sequence[Server]) -> None:
        self.folder = folder
        self._servers = servers
        folder.mkdir()

    def run(self, commands: str, host: int = 0) -> None:
        """Run the page's commands, adapted from the first host to ``host``."""
        files = self._servers[host].path("")
        commands = commands.replace("}0*.pem", f"}}{host}*.pem")
        path = f"{sysconfig.get_path('scripts')}{os.pathsep}{os.environ['PATH']}"
        subprocess.run(
            ["bash", "-ec", SSH + commands],
            cwd=self.folder,
            env={**os.environ, "PATH": path, "SERVER": str(files)},
            check=True,
        )

    def run_for_each_host(self, commands: str) -> None:
        for host in range(len(self._servers)):
            self.run(commands, host)


def buy(server: Server, user: str) -> None:
    """Register and place an order at the balancer on a server."""
    with RetryingClient(user, [f"{server.machine.address}:8005"]) as customer:
        server.machine.call(customer.sign_up)
        server.machine.call(customer.call, "add_to_cart", {"item": "A", "quantity": 1})
        assert server.machine.call(customer.call, "checkout")["total"] == 100


def test_three_hosts(tmp_path: Path) -> None:
    """Three hosts start, get new certificates and a new authority, and restore."""
    distribute, start, list_replicas = blocks("On three hosts")
    (renew,) = blocks("Certificates")
    prepare, *rounds = blocks("Replacing the authority")
    (upgrade,) = blocks("Upgrades")
    (restore,) = blocks("Backups")
    with installed(tmp_path, 3) as servers:
        workstation = Workstation(tmp_path / "workstation", servers)
        shutil.copy(TOP / "deploy" / "cartnet.ini", workstation.folder)
        secrets = (
            "[cluster]\nsecret = of the three hosts\n[admin]\npassword = for ctl\n"
        )
        set_keys(workstation.folder / "cartnet.ini", secrets)
        workstation.run_for_each_host(distribute)
        for server in servers:
            server.run(start)
        for server in servers:
            server.wait_until_serving()
        first_leader = eventually(
            lambda: next((s for s in servers if s.path(PASSWORD_FILE).exists()), None),
            "a host has the password",
        )
        log_in(first_leader, "http://127.0.0.1:8080")
        buy(servers[0], "first")

        def restart(server: Server) -> None:
            """Restart a host, so that new connections have to use the new files."""
            server.run(upgrade)
            server.wait_until_serving()
            eventually(
                lambda: server.run(list_replicas).count(" alive ") == 9, "all are alive"
            )

        workstation.run(renew)
        workstation.run_for_each_host(distribute)
        restart(servers[2])
        workstation.run(prepare)
        assert len(rounds) == 3
        for number, commands in enumerate(rounds):
            workstation.run(commands, 0)
            restart(servers[0])
            buy(servers[0], f"round{number}")
            workstation.run(commands, 1)
            workstation.run(commands, 2)
            # Restart again, so that no handshake with the old files overlaps the next
            # round.
            restart(servers[0])
        for server in servers:
            assert "TLS:" not in server.path("/var/log/cartnet/cartnet.log").read_text()

        backups = [server.path("/var/lib/cartnet/backups") for server in servers]
        backup_files = eventually(
            lambda: [file for each in backups for file in each.glob("*.backup")],
            "a backup",
        )
        shutil.copy(backup_files[0], servers[0].path("/srv/shop.backup"))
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
