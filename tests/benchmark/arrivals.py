"""The cost of counting a visit: ``python -m tests.benchmark.arrivals``.

One server sends cached item pages to arrivals from Google, alternately with statistics
off and on. Each advert's click has an id of its own, as in reality.
"""

import argparse
import itertools
import json
from collections.abc import Sequence
from contextlib import closing
from http.client import HTTPConnection
from typing import Final

from tests.benchmark import layouts, load, processes
from tests.benchmark.figures import Table
from tests.benchmark.load import Clients, Requests, Timing
from tests.benchmark.shop import pids
from tests.benchmark.storefront import import_catalogue
from tests.benchmark.targets import CONNECTIONS, measure
from tests.system.clusters import ProcessCluster
from tests.system.conditions import eventually

ITEMS: Final = 20
QUERIES: Final = {
    "from a search": "",
    "from a newsletter": "?utm_source=news&utm_medium=email&utm_campaign=spring",
    "from an advert": "?gad_source=1&gclid={click:064x}",
}
HEADERS: Final = (
    "Host: 127.0.0.1\r\n"
    "User-Agent: Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36"
    " (KHTML, like Gecko) Chrome/140.0.0.0 Safari/537.36\r\n"
    "Accept: text/html\r\n"
    "Accept-Encoding: gzip\r\n"
    "Accept-Language: en\r\n"
    "Referer: https://www.google.com/\r\n"
    "Sec-Fetch-Dest: document\r\n"
    "Sec-Fetch-Mode: navigate\r\n"
    "Sec-Fetch-Site: cross-site\r\n"
)

_clicks = itertools.count()


def arrivals(items: Sequence[str], query: str) -> Requests:
    for item in itertools.cycle(items):
        url = f"/items/{item}{query.format(click=next(_clicks))}"
        yield f"GET {url} HTTP/1.1\r\n{HEADERS}\r\n".encode()


def set_statistics(cluster: ProcessCluster, value: str) -> None:
    """Change the setting, and wait until the web server has it."""
    with cluster.operator() as operator:
        version = operator.call("get_settings")["version"]
        change = {"statistics": value, "expected_version": version}
        version = operator.call("change_settings", change)["version"]

    def is_served() -> bool:
        with closing(HTTPConnection("127.0.0.1", cluster.console_port)) as console:
            console.request("GET", "/api/v1/shop")
            return bool(json.load(console.getresponse())["settings_version"] >= version)

    eventually(is_served, "the web server has the new settings")


def count_stored_visits(cluster: ProcessCluster) -> int:
    """Restart the server, which makes it store its counts, and return their sum."""
    cluster.stop()
    cluster.start_all()
    with cluster.operator() as operator:
        days = operator.call("get_sources", {"days": 2})["days"]
    return sum(day["visits"] for day in days)


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="python -m tests.benchmark.arrivals", description=__doc__
    )
    option = parser.add_argument
    option("--warm-up", type=float, default=0.3, help="seconds before each load")
    option("--seconds", type=float, default=1.5, help="seconds to measure each load")
    option("--repeats", type=int, default=5, help="the number of rounds")
    options = parser.parse_args()
    if min(options.seconds, options.repeats) <= 0:
        parser.error("--seconds and --repeats must be more than 0")
    return options


def main() -> None:
    options = parse()
    print(processes.describe_machine(), flush=True)
    timing = Timing(options.warm_up, options.seconds)
    table, values = Table(["all", "off"]), ["all", "off"]
    with layouts.one_server() as cluster:
        items = import_catalogue(cluster, ITEMS).items
        for _ in range(options.repeats):
            values.reverse()
            for value in values:
                set_statistics(cluster, value)
                processes.wait_until_calm(pids(cluster))
                for title, query in QUERIES.items():
                    streams = [arrivals(items, query) for _ in range(CONNECTIONS)]
                    clients = Clients(
                        cluster.console_port, streams, timing, read=load.read_http
                    )
                    figures = measure(cluster, clients, timing, "> 0.91 x")
                    table.add(title, value, figures)
        visits = count_stored_visits(cluster)
    assert visits, "the requests were not counted as visits"
    print(f"\n{table.markdown()}\n\n{visits:,} visits were counted.")


if __name__ == "__main__":
    main()
