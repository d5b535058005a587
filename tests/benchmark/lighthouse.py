"""Score the storefront for phones: ``python -m tests.benchmark.lighthouse``.

Lighthouse loads three pages of the flash sale's shop through Caddy, with HTTP/2 and an
empty cache. It simulates a slow mobile network, but does not slow down the processor.

npm installs Lighthouse in .venv/lighthouse. Everything else runs in a network namespace
that has only loopback, which needs root.
"""

import argparse
import asyncio
import json
import shutil
import socket
import ssl
import subprocess
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from typing import Any, Final

from playwright.sync_api import sync_playwright

from cartnet.tools.init import caddyfile
from tests.benchmark import layouts, processes
from tests.benchmark.figures import Figure, Table
from tests.benchmark.layouts import DOMAIN
from tests.benchmark.rush import phone
from tests.benchmark.rush.browser import Site
from tests.benchmark.rush.shop import RUSH_PAGE, prepare
from tests.benchmark.shop import HERE, source_tree
from tests.browser.conftest import CHROMIUM
from tests.system.clusters import ProcessCluster, free_ports
from tests.system.conditions import eventually
from tests.system.machines import isolated

PACKAGE: Final = "lighthouse@12.8.2"
FOLDER: Final = HERE / ".venv" / "lighthouse"
PAGES: Final = {"home": "/", "item": RUSH_PAGE, "checkout": "/#/checkout"}
METRICS: Final = {
    "first-contentful-paint": "first contentful paint, ms",
    "largest-contentful-paint": "largest contentful paint, ms",
    "total-blocking-time": "total blocking time, ms",
    "cumulative-layout-shift": "layout shift",
}
CADDY_OPTIONS: Final = "{\nadmin off\nlocal_certs\nskip_install_trust\n}\n"


def install() -> None:
    flags = ["--ignore-scripts", "--no-audit", "--no-fund", "--no-update-notifier"]
    subprocess.run(
        ["npm", "install", f"--prefix={FOLDER}", *flags, PACKAGE], check=True
    )


def serves_https() -> bool:
    context = ssl.create_default_context()
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    with suppress(OSError), socket.create_connection(("127.0.0.1", 443)) as plain:
        context.wrap_socket(plain, server_hostname=DOMAIN).close()
        return True
    return False


@contextmanager
def caddy(cluster: ProcessCluster) -> Iterator[None]:
    """Run the Caddyfile of ``cartnet init``, with a certificate that Caddy signs."""
    folder, upstream = cluster.folder, f"http://127.0.0.1:{cluster.console_port}"
    site = caddyfile.render(DOMAIN, upstream, ["127.0.0.1"])
    (folder / "Caddyfile").write_text(CADDY_OPTIONS + site)
    command = [str(shutil.which("caddy")), "run"]
    with (
        (folder / "caddy.log").open("w") as log,
        subprocess.Popen(
            command, cwd=folder, env={"HOME": folder}, stderr=log
        ) as proxy,
    ):
        try:
            eventually(serves_https, "Caddy has its certificate", 0.1)
            yield
        finally:
            proxy.kill()


def audit(name: str) -> dict[str, Any]:
    """Load a page in a new Chromium, and return Lighthouse's report."""
    [port], report = free_ports(1), FOLDER / f"{name}.json"
    flags = [
        f"--host-resolver-rules=MAP {DOMAIN} 127.0.0.1, MAP * ~NOTFOUND",
        f"--remote-debugging-port={port}",
        "--ignore-certificate-errors",
        "--disable-gpu",
    ]
    command = [
        str(FOLDER / "node_modules" / ".bin" / "lighthouse"),
        f"https://{DOMAIN}{PAGES[name]}",
        f"--port={port}",
        f"--output-path={report}",
        "--output=json",
        "--throttling.cpuSlowdownMultiplier=1",
        "--no-enable-error-reporting",
        "--quiet",
    ]
    with (
        sync_playwright() as playwright,
        # Lighthouse opens its tab in this profile. It clears the cache, but no cookies.
        playwright.chromium.launch_persistent_context(
            "", executable_path=CHROMIUM, args=flags, no_viewport=True
        ) as profile,
    ):
        page = profile.pages[0]
        if name == "checkout":
            page.goto(f"https://{DOMAIN}{RUSH_PAGE}")
            phone.add_to_cart(page)
            page.goto("about:blank")
        subprocess.run(command, check=True)
    return dict(json.loads(report.read_text()))


def read_figures(name: str, report: dict[str, Any]) -> Iterator[Figure]:
    """Check that Lighthouse has loaded the right page in full, and yield its scores."""
    audits = report["audits"]
    requests = audits["network-requests"]["details"]["items"]
    for script in (each for each in requests if each["url"].endswith(".js")):
        assert script["protocol"] == "h2", script
        assert script["transferSize"], f"{script['url']} came from the cache"
    if name == "checkout":
        is_quoted = any(each["url"].endswith("/cart/quote") for each in requests)
        assert is_quoted, "the checkout had an empty cart"
    for key, category in report["categories"].items():
        goal = ">= 95" if key == "performance" else ""
        yield Figure(category["title"], 100 * category["score"], goal)
    for key, title in METRICS.items():
        yield Figure(title, audits[key]["numericValue"])


async def make_thumbnails(site: Site) -> None:
    with closing(site.proxy):
        await site.contents.discover(["/", RUSH_PAGE])


def measure(options: argparse.Namespace) -> None:
    table = Table(["cartnet"])
    with layouts.one_server(options.source) as cluster, caddy(cluster):
        prepare(cluster, options.items, units=100)
        asyncio.run(make_thumbnails(Site(cluster.console_port)))
        for name in options.only * options.repeats:
            table.add(name, "cartnet", read_figures(name, audit(name)))
    print(f"\n{table.markdown()}\n\nThe last reports are in {FOLDER}.")


def main() -> None:
    parser = argparse.ArgumentParser(
        prog="python -m tests.benchmark.lighthouse", description=__doc__
    )
    option = parser.add_argument
    option("--only", nargs="+", choices=PAGES, default=list(PAGES), help="the pages")
    option("--source", type=source_tree, default=HERE, help="a release or a checkout")
    option("--items", type=int, default=300, help="the size of the catalogue")
    option("--repeats", type=int, default=5, help="the number of rounds")
    options = parser.parse_args()
    if min(options.items, options.repeats) <= 0:
        parser.error("--items and --repeats must be more than 0")
    if not (CHROMIUM and shutil.which("caddy") and shutil.which("npm")):
        parser.error("install Chromium, Caddy and npm first")
    install()
    print(processes.describe_machine(), flush=True)
    with isolated() as machine:
        machine.call(measure, options)


if __name__ == "__main__":
    main()
