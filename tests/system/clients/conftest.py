"""Fixtures for the tests with other people's clients."""

import threading
from collections.abc import Iterator

import pytest

from tests.system.clients.shop import CLIENTS, AppShop, Receiver
from tests.system.clusters import temporary_cluster
from tests.system.customers import RetryingClient
from tests.system.https import certify, endpoint


@pytest.fixture(scope="module", params=["replicas", "postgresql"])
def shop(
    request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[AppShop]:
    assert (CLIENTS / "installed").exists(), "Run .ci/clients/install first."
    folder = tmp_path_factory.mktemp("clients")
    groups, engine = {"lb": 1, "s1": 1, "s2": 1, "it": 1}, ""
    if request.param == "postgresql":
        groups = {"lb": 1}
        engine = request.getfixturevalue("server").database(folder.name)
    with temporary_cluster(folder / "cluster", groups, engine=engine) as cluster:
        certify(cluster.folder)
        port = cluster.console_port
        cluster.configure(
            extra=f"[console]\nlisten = {endpoint(port)}\nprivate_webhooks = yes\n"
            f"[shop]\nurl = https://localhost:{port}\n"
        )
        cluster.start_all()
        cluster.wait_until_upgraded()
        with (
            cluster.operator() as operator,
            RetryingClient("ann", cluster.balancers) as ann,
            RetryingClient("bob", cluster.balancers) as bob,
        ):
            ann.sign_up()
            bob.sign_up()
            yield AppShop(cluster, operator, [ann, bob])


@pytest.fixture
def receiver() -> Iterator[Receiver]:
    with Receiver() as receiver:
        threading.Thread(target=receiver.serve_forever, daemon=True).start()
        yield receiver
        receiver.shutdown()
