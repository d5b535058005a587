"""``deploy/install`` upgrades a shop on three hosts, and one on PostgreSQL."""

import shutil
from contextlib import ExitStack
from pathlib import Path

import cartnet
from tests.postgres import server as postgres
from tests.system.conditions import eventually
from tests.system.deployment import shop
from tests.system.deployment.internet import (
    ORIGIN,
    Internet,
    internet_of,
    internet_on_loopback,
    needs_servers,
)
from tests.system.deployment.servers import (
    Server,
    blocks,
    booted,
    install_latest_release,
)
from tests.system.deployment.workstation import Workstation, printed_commands

pytestmark = needs_servers

AUTHORITY = "/etc/test-authority.pem"
"""The issuer of the shop's certificate, which the doctor must trust."""


def old_server(internet: Internet, number: int = 0) -> Server:
    server = internet.boot(booted, number)
    install_latest_release(server)
    shutil.copyfile(internet.authority, server.path(AUTHORITY))
    return server


def upgrade(server: Server) -> None:
    (commands,) = blocks("Upgrading one server")
    output = server.run(f"export SSL_CERT_FILE={AUTHORITY}\n{commands}")
    assert "0 failures" in output
    assert f"cartnet {cartnet.__version__}," in server.journal()


def sell(server: Server) -> set[str]:
    """Place some orders, and return their ids."""
    with shop.Guests(server) as guests:
        guests.wait_for_order()
    return set(guests.orders)


def wait_for_replicas(server: Server) -> None:
    def are_voting() -> bool:
        replicas = server.run(f"{shop.CARTNET} ctl list")
        return replicas.count(" alive ") == 9 and "learner" not in replicas

    eventually(are_voting, "all replicas are alive", pause=0.5)


def test_three_hosts(tmp_path: Path) -> None:
    (init,) = blocks("On three hosts")
    with internet_of(tmp_path, 3) as internet:
        servers = [old_server(internet, number) for number in range(3)]
        workstation = Workstation(tmp_path / "workstation", servers)
        commands = printed_commands(workstation.run(init))
        # The workstation has today's release, which writes a key that the hosts lack.
        workstation.run(f"sed -i /^start_closed/d hosts/cartnet.ini\n{commands}")
        for server in servers:
            internet.get(server, f"{ORIGIN}/readyz")
        shop.add_lamp(internet, servers[0])
        orders = sell(servers[0])

        for server in servers:
            upgrade(server)
            wait_for_replicas(server)
            orders |= sell(server)
        servers[0].run(f"{shop.CARTNET} ctl finish-upgrade")

        assert orders <= shop.all_orders(servers[0])


def test_postgresql(tmp_path: Path) -> None:
    (opening,) = blocks("Opening the shop")
    with internet_on_loopback(tmp_path) as internet, ExitStack() as stack:
        server = old_server(internet)
        database = server.machine.call(stack.enter_context, postgres.running())
        engine = server.machine.call(database.database, "shop")
        server.run(opening.replace(" --start", ""))
        shop.set_keys(server.path(shop.INI), f"[cluster]\nengine = {engine}")
        server.run(opening)
        shop.add_lamp(internet, server)
        orders = sell(server)

        upgrade(server)
        server.run(f"{shop.CARTNET} ctl finish-upgrade")

        assert orders | sell(server) == shop.all_orders(server)
