"""The operator's guide works on Debian with the real systemd, pip and Caddy."""

import fcntl
import math
import re
import shutil
import time
from contextlib import closing
from datetime import UTC, datetime

import pytest

import cartnet
from tests import released
from tests.system.conditions import eventually
from tests.system.deployment import shop
from tests.system.deployment.containers import DEBIAN, booted_debian, needs_debian
from tests.system.deployment.internet import (
    DOMAIN,
    ORIGIN,
    internet_on_loopback,
    needs_servers,
)
from tests.system.deployment.servers import blocks, install_latest_release
from tests.system.minio import BUCKET, needs_minio
from tests.system.owner import Owner

pytestmark = [needs_servers, needs_minio, needs_debian]


@pytest.fixture
def internet(tmp_path):
    # Two containers at once would share their control groups.
    with (DEBIAN / "etc" / "debian_version").open() as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        with internet_on_loopback(tmp_path) as internet:
            yield internet


@pytest.fixture
def owner(internet):
    with closing(internet.outside.call(Owner)) as owner:
        yield owner


def guide(heading, number=0):
    return blocks(heading)[number].replace("s3://NAME/shop", BUCKET)


def new_server(internet):
    """Boot Debian, and make it trust the test's certificate authority."""
    server = internet.boot(booted_debian)
    trusted = server.path("/usr/local/share/ca-certificates/test.crt")
    shutil.copyfile(internet.authority, trusted)
    server.run("chmod -R a+rX /usr/local/share/ca-certificates; update-ca-certificates")
    return server


def sell(server):
    """Place some orders, and return their ids."""
    with shop.Guests(server) as guests:
        guests.wait_for_order()
    return set(guests.orders)


def kill_and_wait_for_restart(server, unit):
    pid = server.unit_property(unit, "MainPID")
    server.run(f"kill -9 {pid}")
    eventually(
        lambda: server.unit_property(unit, "MainPID") not in ("0", pid),
        f"systemd restarts {unit}",
        pause=0.5,
    )


def test_opening_moving_and_restoring(internet, owner):
    old = new_server(internet)
    old.run(guide("Installing") + guide("Opening the shop"))
    picture = shop.add_lamp(internet, old)
    assert shop.read_keys(old.path(shop.INI)).getboolean("cluster", "expect_data")
    assert old.unit_property("cartnet", "UnitFileState") == "enabled"
    for unit in ("caddy", "cartnet"):
        kill_and_wait_for_restart(old, unit)
        internet.get(old, f"{ORIGIN}/readyz")

    shop.turn_on_bucket(internet, old)
    shop.set_keys(old.path(shop.INI), owner.ini)
    old.run(guide("Changing the configuration"))
    assert owner.smtp.received
    shop.wait_until_uploaded(old)
    assert "can be restored" in old.run(guide("Testing the backup"))
    owner.wait_for_ping()

    # A planned move loses not even the last order.
    ini = old.path(shop.INI).read_text()
    orders = sell(old)
    old.run("systemctl stop cartnet")
    assert old.unit_property("cartnet", "Result") == "success"
    old.destroy()
    new = new_server(internet)
    new.run(guide("Installing"))
    new.run("mkdir /etc/cartnet /var/lib/cartnet; mount -t tmpfs disk /var/lib/cartnet")
    new.path(shop.INI).write_text(ini)
    new.run(guide("Replacing a lost server"))
    assert internet.get(new, picture) == shop.PICTURE
    assert shop.all_orders(new) == orders

    # The bucket now has two shops, and the data folder is a mount point.
    orders |= sell(new)
    shop.wait_until_uploaded(new)
    second = math.ceil(time.time())  # The bucket's times are rounded up.
    eventually(lambda: time.time() > second, "the next second")
    moment = datetime.fromtimestamp(second, UTC).isoformat()
    dropped = sell(new)
    new.run("systemctl stop cartnet; mkdir /root/old; mv /var/lib/cartnet/* /root/old")
    new.run("systemctl start cartnet")
    eventually(lambda: "expect_data" in new.journal(), "the empty start", pause=0.5)
    assert not new.attempt("curl -f http://127.0.0.1:8080/readyz")[0]
    new.run("systemctl stop cartnet; rm -rf /var/lib/cartnet/*")
    new.run("mv /root/old/* /var/lib/cartnet")
    restore = guide("Restoring on the same server")
    output = new.run(
        re.sub(r"--until \S+", f"--until {moment} --drop-changes", restore)
    )
    assert all(order in output for order in dropped), output
    new.run("systemctl start cartnet")
    internet.get(new, f"{ORIGIN}/readyz")
    assert shop.all_orders(new) == orders


def test_changing_the_domain(internet):
    server = new_server(internet)
    opening = guide("Opening the shop").replace(DOMAIN, "trial.example")
    server.run(guide("Installing") + opening)

    server.run(f"sed -i s/trial.example/{DOMAIN}/ {shop.INI} /etc/cartnet/Caddyfile")
    server.run(f"{shop.CARTNET} init --start /etc/cartnet")

    assert ORIGIN.encode() in internet.get(server, f"{ORIGIN}/robots.txt")
    assert "reaches this shop" in server.attempt(f"{shop.CARTNET} doctor")[1]


def test_using_more_cores(internet):
    (rules,) = blocks("Using more cores", "caddyfile")
    (commands,) = blocks("Using more cores")
    units = re.findall(r"cartnet-console@\d+", commands)
    server = new_server(internet)
    server.run(guide("Installing") + guide("Opening the shop"))
    caddyfile = server.path("/etc/cartnet/Caddyfile")
    caddyfile.write_text(re.sub("reverse_proxy .*", rules, caddyfile.read_text()))

    def pids():
        eventually(
            lambda: all("serving" in server.journal(unit) for unit in units),
            "the web servers are serving",
            pause=0.5,
        )
        return {server.unit_property(unit, "MainPID") for unit in units}

    server.run(commands)
    before = pids()
    picture = shop.add_lamp(internet, server)
    assert "reaches this shop" in server.attempt(f"{shop.CARTNET} doctor")[1]

    server.run("systemctl restart cartnet")
    assert pids().isdisjoint(before)
    kill_and_wait_for_restart(server, units[0])
    assert internet.get(server, picture) == shop.PICTURE

    server.run("systemctl stop cartnet")
    assert {server.unit_property(unit, "MainPID") for unit in units} == {"0"}


def installations(server):
    return server.run("ls -d /opt/cartnet-*").split()


def serving_state(server):
    """Return the folder that the link names, and the id of the service's process."""
    folder = server.run("realpath /opt/cartnet").strip()
    return folder, server.unit_property("cartnet", "MainPID")


def test_upgrading_and_going_back(internet):
    server = new_server(internet)
    install_latest_release(server)
    server.run(guide("Opening the shop"))
    shop.add_lamp(internet, server)
    orders = sell(server)

    assert "0 failures" in server.run(guide("Upgrading one server"))
    assert f"before-{cartnet.__version__}" in server.journal()
    assert sell(server) | orders == shop.all_orders(server)
    assert "expect_data" not in server.run(f"{shop.CARTNET} doctor")

    succeeded, output = server.attempt(guide("Going back"))
    assert (succeeded, "Going back drops these changes" in output) == (False, True)
    going_back = guide("Going back").replace("go-back.sh", "go-back.sh --drop-changes")
    server.run(going_back)
    server.wait_until_serving()
    assert f"cartnet {released.LATEST}," in server.journal()
    assert shop.all_orders(server) == orders

    # The script is now outdated: it would drop the orders since.
    orders |= sell(server)
    assert not server.attempt(going_back)[0]
    server.run("systemctl start cartnet")
    server.wait_until_serving()
    assert shop.all_orders(server) == orders


def test_installing_again(internet):
    """The script changes nothing without need, or if a step before the switch fails."""
    server = new_server(internet)
    server.run("umask 077\n" + guide("Installing"))
    server.run(guide("Opening the shop"))
    internet.get(server, f"{ORIGIN}/readyz")
    before = serving_state(server)

    def assert_refused(change, undo, message):
        server.run(change)
        succeeded, output = server.attempt("deploy/install")
        assert not succeeded
        assert message in output
        assert serving_state(server) == before
        server.run(undo)

    assert "already installed" in server.run("deploy/install")
    assert serving_state(server) == before
    assert_refused(
        "echo twisted==1.0 >>deploy/constraints.txt",
        "sed -i '$d' deploy/constraints.txt",
        "nothing was changed",
    )
    assert_refused(
        f"echo '[nonsense]' >>{shop.INI}", f"sed -i '$d' {shop.INI}", "nonsense"
    )
    assert_refused(
        'sed -i.saved \'/^__version__/s/".*"/"0.9.0"/\' cartnet/__init__.py',
        "mv cartnet/__init__.py.saved cartnet/__init__.py",
        "newer than 0.9.0",
    )
    succeeded, output = server.attempt("""
        install -D /bin/true /root/bin/python3.15
        touch docs/changed
        PATH=/root/bin:$PATH deploy/install
    """)
    assert not succeeded
    assert "in a home folder" in output
    server.run("rm docs/changed")
    assert installations(server) == [before[0]]

    server.run("systemctl stop cartnet")
    server.run("deploy/install")
    assert server.unit_property("cartnet", "ActiveState") == "inactive"


def test_repairing_after_python_was_replaced(internet):
    server = new_server(internet)
    server.run(guide("Installing") + guide("Opening the shop"))
    shop.add_lamp(internet, server)
    orders = sell(server)
    # A new Python looks for the libraries in a folder named after its own version.
    server.run("cd /opt/cartnet/lib; mv python3.* python3.10")
    server.run("systemctl restart cartnet")
    eventually(
        lambda: "No module named 'twisted'" in server.run("journalctl -u cartnet"),
        "the failed start",
        pause=0.5,
    )

    assert "0 failures" in server.run("deploy/install")

    assert serving_state(server)[0] == f"/opt/cartnet-{cartnet.__version__}-2"
    assert shop.all_orders(server) == orders

    # The broken folder may be deleted, without causing another build.
    repaired = serving_state(server)
    server.run(f"rm -r /opt/cartnet-{cartnet.__version__}; deploy/install")
    assert serving_state(server) == repaired


def test_installing_by_hand_after_the_script(internet):
    """The commands of earlier manuals work on what the script has installed."""
    server = new_server(internet)
    server.run(guide("Installing") + guide("Opening the shop"))
    name = f"cartnet-{cartnet.__version__}"

    server.run(f"""
        python3.15 -m venv /opt/{name}
        /opt/{name}/bin/pip install '.[invoices,s3,stripe]'
        /opt/{name}/bin/twistd cartnet --version
        ln -sfn {name} /opt/cartnet
        systemctl restart cartnet
    """)

    internet.get(server, f"{ORIGIN}/readyz")
    assert "already installed" in server.run("deploy/install")
