"""A key or token in a URL reaches no log of cartnet, or of the shipped proxies."""

import contextlib
import json
import shutil
import subprocess

import pytest

from cartnet.tools.init import caddyfile
from tests.system.clusters import free_ports, temporary_cluster
from tests.system.conditions import eventually
from tests.system.https import NGINX, SINGLE, certify, curl, shipped_nginx

CADDY = shutil.which("caddy")
TOKEN = "from-a-link-to-unsubscribe"
UNSUBSCRIBE = f"/unsubscribe?token={TOKEN}"
CADDY_OPTIONS = "{\nadmin off\nauto_https off\nocsp_stapling off\n}\n"

pytestmark = pytest.mark.skipif(not (CADDY and NGINX), reason="needs Caddy and nginx")


@contextlib.contextmanager
def shipped_caddy(cluster):
    """Run the Caddyfile of ``cartnet init`` with the test's certificate."""
    folder, (port,) = cluster.folder, free_ports(1)
    upstream = f"127.0.0.1:{cluster.console_port}"
    site = caddyfile.render(f"localhost:{port}", upstream, ["127.0.0.1"])
    site = site.replace(" {\n", " {\nbind 127.0.0.1\ntls web.pem web-key.pem\n", 1)
    (folder / "Caddyfile").write_text(CADDY_OPTIONS + site)
    with subprocess.Popen([CADDY, "run"], cwd=folder, env={"HOME": folder}) as caddy:
        try:
            origin = f"https://localhost:{port}"
            eventually(lambda: curl(folder, f"{origin}/healthz").status == 200, "Caddy")
            yield origin
        finally:
            caddy.kill()


def test_no_log_has_the_key(tmp_path, capfd):
    folder = tmp_path / "shop"
    with temporary_cluster(folder, SINGLE, console=True) as cluster:
        with (folder / "cartnet.ini").open("a") as file:
            file.write("proxies = 127.0.0.1\n")
        certify(folder)
        cluster.start_all()
        cluster.wait_until_upgraded()
        with cluster.operator() as operator:
            key = operator.call(
                "create_app_key", {"name": "erp", "scope": "read_write"}
            )
        del key["name"]
        query = "&".join(f"{name}={value}" for name, value in key.items())
        with shipped_nginx(cluster) as (plain, nginx), shipped_caddy(cluster) as caddy:
            assert curl(folder, f"{plain}/wp-json?{query}").status == 301
            assert curl(folder, plain + UNSUBSCRIBE).status == 301
            for number, origin in enumerate((nginx, caddy)):
                tea = {"sku": f"tea{number}", "name": "Tea", "regular_price": "1"}
                url = f"{origin}//wp-json/wc/v3/products?_fields=sku&{query}"
                created = curl(folder, url, "--data", json.dumps(tea))
                assert json.loads(created.text) == {"sku": tea["sku"]}
                assert curl(folder, f"{origin}/wc-api/v3?{query}").status == 404
                assert curl(folder, origin + UNSUBSCRIBE).status == 200
                assert curl(folder, origin + UNSUBSCRIBE, "--data", "").status == 404
            cluster.kill_all()
            for origin in (nginx, caddy):
                for path in (f"/wp-json?{query}", UNSUBSCRIBE, "/ordinary"):
                    assert curl(folder, origin + path).status == 502
        errors, access = capfd.readouterr().err, folder / "nginx" / "access.log"
        assert "GET /ordinary" in access.read_text()
        assert "GET /ordinary" in errors
        assert '"uri":"/ordinary"' in errors
        own = "".join(path.read_text() for path in (folder / "logs").iterdir())
        assert "tea1" in own
        for secret in (*key.values(), TOKEN):
            assert secret not in errors + access.read_text() + own + cluster.logs()
