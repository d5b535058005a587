"""Another platform's shop, and the steps that move it to cartnet."""

import html
import http.client
import re
import signal
import subprocess
import sys
import threading
from collections import Counter
from contextlib import closing, contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from tests.shop.pictures.photos import decode, small
from tests.system.conditions import CONDITION_SECONDS_MAX, eventually
from tests.system.picture_client import request

TITLES = (
    "Handle,Title,Body (HTML),Type,Published,Option1 Name,Option1 Value,Variant SKU,"
    "Variant Inventory Tracker,Variant Inventory Qty,Variant Price,Image Src,"
    "Image Position,Variant Image,Status"
)
EXPORT = """\
wool-hat,Wool Hat,Warm,Hats,true,Size,S,HAT-S,shopify,4,20.00,@/0.jpg?v=1,1,,active
wool-hat,,,,,,M,HAT-M,shopify,2,20.00,@/1.jpg?v=1,2,@/1.jpg?v=1,
wool-hat,,,,,,,,,,,@/moved.jpg,3,,
mütze,Mütze,,Hats,true,Title,Default Title,CAP,shopify,1,9.00,@/busy.jpg,1,,active
scarf,Scarf,,Scarves,true,Title,Default Title,SCARF,shopify,1,9.00,@/slow.jpg,1,,active
draft,Draft,,Hats,false,Title,Default Title,DRAFT,shopify,1,9.00,@/0.jpg?v=1,1,,draft
"""
REDIRECTS = """\
Redirect from,Redirect to
/products/woolen-hat,/products/wool-hat
/collections/hats,/categories/Hats
"""
OLD_ADDRESSES = {
    "/products/wool-hat?variant=42": "/items/HAT-M",
    "/collections/hats/products/wool-hat": "/items/HAT-M",
    "/products/m%C3%BCtze": "/items/CAP",
    "/products/scarf/": "/items/SCARF",
    "/products/woolen-hat": "/items/HAT-M",
    "/collections/hats": "/categories/Hats",
}
PICTURES = ["/0.jpg?v=1", "/1.jpg?v=1", "/2.jpg", "/busy.jpg", "/slow.jpg"]


class OldShop(BaseHTTPRequestHandler):
    """Serves pictures. The first requests for two of them fail."""

    protocol_version = "HTTP/1.1"

    def do_GET(self):
        requests = self.server.requests
        requests[self.path] += 1
        if self.path == "/moved.jpg":
            self.answer(302, b"Moved", Location="2.jpg")
        elif self.path == "/busy.jpg" and requests[self.path] == 1:
            self.answer(429, b"Slow down", **{"Retry-After": "1"})
        elif self.path == "/slow.jpg" and requests[self.path] == 1:
            self.rfile.read()  # It stalls until the client leaves.
        else:
            self.answer(200, small(PICTURES.index(self.path)))

    def answer(self, status, body, **headers):
        self.send_response(status)
        for name, value in {"Content-Length": len(body), **headers}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


@contextmanager
def old_shop():
    with ThreadingHTTPServer(("127.0.0.1", 0), OldShop) as server:
        server.requests = Counter()
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield server
        finally:
            server.shutdown()


def visit(cluster, path):
    """Return the status and the Location of a response."""
    connection = http.client.HTTPConnection(
        "127.0.0.1", cluster.console_port, timeout=CONDITION_SECONDS_MAX
    )
    with closing(connection):
        connection.request("GET", path, headers={"Accept": "text/html"})
        response = connection.getresponse()
        return response.status, response.getheader("Location")


def run(cluster, *arguments, status=0):
    done = cluster.tool(*arguments)
    assert done.returncode == status, done.stdout + done.stderr
    return done


def interrupt_copying(cluster, operator):
    """Press Ctrl-C when only the picture that stalls is left."""

    def links():
        items = operator.call("list_items")["items"]
        pictures = [p for i in items for p in i.get("pictures", [i["picture"]])]
        return [each.rpartition("/")[2] for each in pictures if "://" in each]

    command = [sys.executable, "-m", "cartnet", "copy-pictures", "--allow-private"]
    with subprocess.Popen(
        command, cwd=cluster.folder, stderr=subprocess.PIPE, text=True
    ) as process:
        try:
            eventually(lambda: links() == ["slow.jpg"], "four copies", pause=0.2)
        finally:
            process.send_signal(signal.SIGINT)
        errors = process.communicate(timeout=CONDITION_SECONDS_MAX)[1]
    lines = [line for line in errors.splitlines() if " of 5 pictures" not in line]
    assert (process.returncode, lines) == (130, ["cartnet: interrupted"])


def crawl(cluster):
    """Fetch every page and picture that the home page leads to; return the paths."""
    seen, queue = set(), ["/"]
    while queue:
        if (path := queue.pop()) in seen:
            continue
        seen.add(path)
        status, body = request(cluster, path)
        if status == 302:
            queue.append(visit(cluster, path)[1])
            continue
        assert status == 200, path
        if path.startswith("/pictures/"):
            decode(body).load()
            continue
        page = body.decode()
        sources = re.findall(r'<img [^>]*?\bsrc="([^"]+)"', page)
        assert all(each.startswith("/") for each in sources), sources
        links = re.findall(r'href="(/(?:items|categories|pictures)/[^"#]+)', page)
        queue += map(html.unescape, sources + links)
    return seen


def move_in(cluster):
    cluster.start_all()
    with cluster.operator() as operator:
        with old_shop() as server:
            origin = f"http://127.0.0.1:{server.server_port}"
            export = f"{TITLES}\n{EXPORT.replace('@', origin)}"
            (cluster.folder / "products.csv").write_text(export, "utf-8")
            imported = run(cluster, "import-catalog", "products.csv")
            assert "cartnet copy-pictures" in " ".join(imported.stdout.split())

            refused = run(cluster, "copy-pictures", status=3)
            assert f"{origin}/busy.jpg (item CAP): 127.0.0.1 is a pri" in refused.stderr
            assert not server.requests

            interrupt_copying(cluster, operator)
            finished = run(cluster, "copy-pictures", "--allow-private")
            assert finished.stdout == "copied 1 picture\n"
            assert server.requests == Counter([*PICTURES, *PICTURES[3:], "/moved.jpg"])

        items = operator.call("list_items")["items"]
        again = run(cluster, "import-catalog", "products.csv")
        assert "copy-pictures" not in again.stdout
        assert operator.call("list_items")["items"] == items
        path = "/api/v1/redirects.csv"
        assert request(cluster, path, REDIRECTS.encode(), operator.session)[0] == 200

    assert run(cluster, "copy-pictures").stdout.startswith("no item links to")
    assert [item["stock"] for item in items] == [1, 1, 2, 4, 1]
    seen = crawl(cluster)
    shown = {path.partition("?")[0] for path in seen if path.startswith("/pictures/")}
    assert len(shown) == len(PICTURES)
    for old, new in OLD_ADDRESSES.items():
        assert visit(cluster, old) == (301, new)
        assert visit(cluster, new) == (200, None)
    assert visit(cluster, "/products/draft") == (404, None)
    cluster.stop()
