"""Runs Caddy on loopback, with the manual's rules for several web servers."""

import contextlib
import re
import shutil
import subprocess

import pytest

from tests.system.clusters import free_ports
from tests.system.conditions import eventually
from tests.system.deployment.servers import blocks
from tests.system.https import curl

CADDY = shutil.which("caddy")
CADDYFILE = """\
{
    admin off
    auto_https off
    ocsp_stapling off
}
https://localhost:%d {
    bind 127.0.0.1
    tls web.pem web-key.pem
    %s
}
"""

needs_caddy = pytest.mark.skipif(CADDY is None, reason="Caddy is not installed")


@contextlib.contextmanager
def documented_caddy(folder, ports):
    """Run Caddy with ``ports`` in place of 8080 and up, and yield its address."""
    (rules,) = blocks("Using more cores", "caddyfile")
    rules = re.sub(r":808(\d)", lambda found: f":{ports[int(found[1])]}", rules)
    (port,) = free_ports(1)
    (folder / "Caddyfile").write_text(CADDYFILE % (port, rules))
    with subprocess.Popen([CADDY, "run"], cwd=folder, env={"HOME": folder}) as caddy:
        try:
            origin = f"https://localhost:{port}"
            eventually(lambda: curl(folder, f"{origin}/readyz").status == 200, "Caddy")
            yield origin
        finally:
            caddy.kill()
