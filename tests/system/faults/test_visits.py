"""Two real web servers count each visit once, although the inventory's leader dies."""

from urllib.request import ProxyHandler, Request, build_opener

from tests.system.clusters import free_ports, temporary_cluster
from tests.system.mail import engine

__all__ = ["engine"]

ARRIVAL = {
    "Sec-Fetch-Dest": "document",
    "User-Agent": "Mozilla/5.0 (X11; Linux) Gecko/20100101 Firefox/140.0",
}


def visit(port: int, query: str) -> None:
    request = Request(f"http://127.0.0.1:{port}/?{query}", headers=ARRIVAL)
    with build_opener(ProxyHandler({})).open(request, timeout=30) as response:
        response.read()


def test_two_web_servers_and_a_dying_leader(tmp_path, engine):
    groups = {"lb": 1} if engine else {"lb": 1, "s1": 1, "it": 1}
    ports = dict(zip(("web1", "web2"), free_ports(2), strict=True))

    with temporary_cluster(tmp_path / "shop", groups, engine=engine) as cluster:
        cluster.start_each()
        cluster.wait_until_upgraded()
        with cluster.operator() as operator:
            operator.call(
                "change_settings", {"expected_version": 0, "statistics": "all"}
            )
        for name, port in ports.items():
            listen = f"--console=tcp:{port}:interface=127.0.0.1"
            cluster.start(name, "--role", "console", listen, "--admin", "none")
        for name, port in ports.items():
            cluster.wait_for_output(name, "serving after")
            for _ in range(3):
                visit(port, "utm_source=news")

        cluster.stop("web1")  # A web server sends its visits when it stops.
        leader = "lb0" if engine else "it0"
        cluster.kill(leader)
        cluster.start_replica(leader)
        cluster.wait_until_serving()
        visit(ports["web2"], "utm_source=news")
        with cluster.operator() as operator:
            cluster.stop("web2")
            sources = operator.call("get_sources", {"days": 2})["sources"]
        cluster.stop()

    assert [(each["name"], each["visits"]) for each in sources] == [("news", 7)]
