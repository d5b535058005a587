"""The manual's Caddy rules keep visitors' addresses behind a CDN."""

import contextlib
import json
import re
import subprocess
from itertools import count

import pytest

from cartnet.tools.init import caddyfile
from tests.system.clusters import free_ports, temporary_cluster
from tests.system.conditions import eventually
from tests.system.deployment.servers import blocks
from tests.system.hosts.documented_caddy import CADDY, needs_caddy
from tests.system.hosts.fake_cdn import CDN_ADDRESS, fake_cdn, public_address
from tests.system.https import SINGLE, certify, curl

pytestmark = needs_caddy

OPTIONS = "{\nadmin off\nauto_https off\nocsp_stapling off\n}\n"
FORGED = ("-H", "X-Forwarded-For: 192.0.2.1", "-H", "CF-Connecting-IP: 192.0.2.1")
NUMBERS = count()


def one_web_server():
    (rules,) = blocks("Behind a CDN", "caddyfile")
    return rules.replace("173.245.48.0/20", f"{CDN_ADDRESS}/32")


def several_web_servers():
    """Combine the rules of two sections, as the manual says."""
    cdn, _, own_block = one_web_server().partition("reverse_proxy")
    (header_up,) = re.findall("header_up .*", own_block)
    (rules,) = blocks("Using more cores", "caddyfile")
    return cdn + rules.replace("ip_hash", f"header CF-Connecting-IP\n{header_up}")


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    folder = tmp_path_factory.mktemp("cdn") / "shop"
    extra = "[shop]\naddress_limit = checkout=1\n"
    with temporary_cluster(folder, SINGLE, console=True, extra=extra) as cluster:
        ini = folder / "cartnet.ini"
        trusting = "[console]\nproxies = 127.0.0.1\n"
        ini.write_text(ini.read_text().replace("[console]\n", trusting))
        certify(folder)
        cluster.start_all()
        cluster.wait_until_upgraded()
        yield cluster


@contextlib.contextmanager
def site_behind_cdn(cluster, rules):
    """Run the Caddyfile of ``cartnet init``. Yield its URL and that of the CDN.

    :param rules: the replacement for its ``reverse_proxy`` line, or None.
    """
    folder, (port,) = cluster.folder, free_ports(1)
    site = caddyfile.render(f"localhost:{port}", "127.0.0.1:8080", ["127.0.0.1"])
    site = site.replace(" {\n", " {\nbind 127.0.0.1\ntls web.pem web-key.pem\n", 1)
    if rules is not None:
        site = re.sub("reverse_proxy .*", rules, site)
    site = re.sub(r"127.0.0.1:808\d\b", f"127.0.0.1:{cluster.console_port}", site)
    (folder / "Caddyfile").write_text(OPTIONS + site)
    with subprocess.Popen([CADDY, "run"], cwd=folder, env={"HOME": folder}) as caddy:
        try:
            origin = f"https://localhost:{port}"
            eventually(lambda: curl(folder, f"{origin}/readyz").status == 200, "Caddy")
            with fake_cdn(folder / "root.pem", port) as cdn:
                yield origin, cdn
        finally:
            caddy.kill()


def post(cluster, url, source, body, *options):
    return curl(
        cluster.folder,
        url,
        *("--interface", source, "-H", "Content-Type: application/json"),
        *("--data", json.dumps(body), *options),
    )


def seen_address(cluster, origin, source, *options):
    """Register an account, and return the client's address in the audit log."""
    name = f"visitor{next(NUMBERS)}x"
    account = {"username": name, "password": "a long enough password"}
    response = post(cluster, f"{origin}/api/v1/accounts", source, account, *options)
    assert 200 <= response.status < 300, response
    audit = cluster.folder / "logs" / "audit.log"
    (line,) = eventually(
        lambda: re.findall(f".*{name}.*\n", audit.read_text()), "the audit record"
    )
    return json.loads(line)["address"]


def test_without_the_rules_all_visitors_have_one_address(cluster):
    with site_behind_cdn(cluster, None) as (_, cdn):
        assert seen_address(cluster, cdn, "127.0.0.11") == CDN_ADDRESS


@pytest.mark.parametrize("rules", [one_web_server, several_web_servers])
def test_addresses_are_kept_and_cannot_be_forged(cluster, rules):
    with site_behind_cdn(cluster, rules()) as (origin, cdn):
        for headers in (), FORGED:
            through_cdn = seen_address(cluster, cdn, "127.0.0.11", *headers)
            assert through_cdn == public_address("127.0.0.11")
            assert seen_address(cluster, origin, "127.0.0.12", *headers) == "127.0.0.12"
        # A request that names no visitor must not pass for one from Caddy's machine.
        assert seen_address(cluster, origin, CDN_ADDRESS, *FORGED[:2]) == CDN_ADDRESS
        ipv6 = ("-H", "CF-Connecting-IP: 2001:db8::1")
        assert seen_address(cluster, origin, CDN_ADDRESS, *ipv6) == "2001:db8::1"


def test_each_visitor_has_their_own_checkout_limit(cluster):
    with site_behind_cdn(cluster, one_web_server()) as (_, cdn):

        def check_out(source, *options):
            guest = post(cluster, f"{cdn}/api/v1/session/guest", source, {})
            options += ("--oauth2-bearer", json.loads(guest.text)["session"])
            return post(cluster, f"{cdn}/api/v1/checkout", source, {}, *options)

        first = check_out("127.0.0.21")
        assert "empty" in first.text
        assert check_out("127.0.0.21", *FORGED).status == 429
        assert check_out("127.0.0.22") == first
