"""Stored webhooks in real processes, on both engines."""

import hmac
import json
import threading
from base64 import b64decode, b64encode

import pytest

from tests.system.bookkeeping import OPERATOR, run_tool, running, use_engine
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.probes import metrics
from tests.system.second_factor import oathtool
from tests.system.webhooks import PRIVATE, Endpoint


@pytest.fixture
def endpoint():
    with Endpoint() as endpoint:
        threading.Thread(target=endpoint.serve_forever, daemon=True).start()
        yield endpoint
        endpoint.shutdown()


@pytest.fixture
def cluster(tmp_path):
    groups = {"lb": 1, "s1": 1, "it": 1}
    with temporary_cluster(tmp_path / "shop", groups, extra=OPERATOR) as cluster:
        cluster.warnings.append("webhook:#")
        yield cluster


def allow_private(cluster):
    listen = f"listen = tcp:{cluster.console_port}:interface=127.0.0.1\n"
    cluster.configure(extra=PRIVATE + listen)


def sign(key, content):
    return b64encode(hmac.digest(key, content, "sha256")).decode()


def has_problem(cluster, kind):
    return any(key[:2] == ("cartnet_problem", kind) for key in metrics(cluster))


def receivers(shop):
    return shop.staff("list_receivers")["receivers"]


@pytest.mark.parametrize("is_postgresql", [False, True])
def test_deliveries(cluster, endpoint, request, is_postgresql):
    def put(path, session=None, **args):
        args["url"] = endpoint.url + path
        return shop.call("put_webhook", args, session=session or shop.session)

    allow_private(cluster)
    if is_postgresql:
        use_engine(cluster, request.getfixturevalue("server").database("webhooks"))
    with running(cluster) as shop:
        shop.open_shop()
        token = shop.staff("create_token", name="erp", rights=["orders"])["token"]
        gone, own = put("/gone"), put("/own", token)
        put("/created", topic="order.created", secret="sésame")
        put("/updated", topic="order.updated", paused=True)
        order = shop.pay(shop.buy())
        shop.staff("note_order", order=order["id"], internal_note="Fragile")
        shop.staff("mark_order", order=order["id"], delivery="shipped")

        key = b64decode(own["secret"].removeprefix("whsec_"))
        for headers, body in endpoint.wait("/own", 4):
            start = f"{headers['webhook-id']}.{headers['webhook-timestamp']}.".encode()
            assert headers["webhook-signature"] == f"v1,{sign(key, start + body)}"
            assert "access_key" not in json.loads(body)["order"]
        ((headers, body),) = endpoint.wait("/created", 1)
        assert headers["X-WC-Webhook-Signature"] == sign("sésame".encode(), body)
        assert headers["X-WC-Webhook-Event"] == "created"
        assert all(line["product_id"] for line in json.loads(body)["line_items"])

        assert "/updated" not in endpoint.received
        put("/updated", topic="order.updated", paused=False)
        updates = [json.loads(body) for _, body in endpoint.wait("/updated", 2)]
        assert [each["status"] for each in updates] == ["processing", "completed"]

        eventually(lambda: shop.staff("list_webhooks")["webhooks"][0]["stopped"], "410")
        eventually(lambda: has_problem(cluster, "suspended"), "the problem is shown")
        assert not put("/moved", webhook=gone["id"])["stopped"]
        endpoint.wait("/moved", 4)

        shop.staff("remove_token", name="erp")
        shop.buy()
        endpoint.wait("/created", 2)
        eventually(lambda: len(receivers(shop)) == 3, "the token's webhook is removed")
        assert len(endpoint.received["/own"]) == 4
        put("/own", shop.staff("create_token", name="new", rights=["orders"])["token"])
        *_, (_, missed) = endpoint.wait("/own", 5)
        assert json.loads(missed)["order"]["number"] == order["number"] + 1


@pytest.mark.parametrize("is_postgresql", [False, True])
def test_staff_need_their_second_factor(cluster, endpoint, request, is_postgresql):
    allow_private(cluster)
    if is_postgresql:
        use_engine(cluster, request.getfixturevalue("server").database("held"))
    with running(cluster) as shop:
        shop.open_shop()
        login = {"username": "cyd", "password": "a few plain words"}
        shop.call("create_account", login)
        shop.staff("put_staff", user="cyd", rights=["orders"])
        cyd = shop.call("login", login)["session"]
        token = shop.staff("create_token", name="cyd", rights=["orders"])["token"]
        for path, session in ("/staff", cyd), ("/token", token):
            args = {"url": endpoint.url + path}
            shop.call("put_webhook", args, session=session, key="same")
        shop.staff("require_totp", required=True)
        shop.buy()
        endpoint.wait("/token", 1)
        why = eventually(lambda: receivers(shop)[0]["why"], "the delivery is held")
        assert "second factor" in why
        assert "/staff" not in endpoint.received

        begun = shop.call("begin_totp", {"password": login["password"]}, session=cyd)
        shop.call("confirm_totp", {"code": oathtool(begun["secret"])[0]}, session=cyd)
        endpoint.wait("/staff", 1)


def test_private_address_is_refused_until_it_is_allowed(cluster, endpoint):
    with running(cluster) as shop:
        shop.open_shop()
        shop.staff("put_webhook", url=f"http://localhost:{endpoint.server_port}/")
        shop.buy()
        why = eventually(lambda: receivers(shop)[0]["why"], "the delivery fails")
        assert "private_webhooks" in why
        assert not endpoint.received
    allow_private(cluster)
    with running(cluster):
        endpoint.wait("/", 1)


def test_copy_and_restore(cluster, endpoint, server):
    allow_private(cluster)
    with running(cluster) as shop:
        shop.open_shop()
        shop.staff("put_webhook", url=endpoint.url + "/", paused=True)
        shop.buy()
        run_tool(cluster, "backup", "--with-credentials", "whole.backup")
        run_tool(cluster, "backup", "--without-credentials", "bare.backup")
    run_tool(cluster, "check")
    copied, whole, bare = (server.database(f"webhooks_{n}") for n in range(3))
    run_tool(cluster, "copy", "--to", copied)
    for url, backup in ((whole, "whole.backup"), (bare, "bare.backup")):
        use_engine(cluster, url)
        report = run_tool(cluster, "restore", backup)
    assert "Connect each app" in report
    with running(cluster) as shop:
        eventually(lambda: not receivers(shop), "the omitted webhook is forgotten")
        assert shop.staff("put_webhook", url=endpoint.url, paused=True)["id"] > 10**9
    for count, url in enumerate((copied, whole), 1):
        use_engine(cluster, url)
        with running(cluster) as shop:
            shop.staff("put_webhook", webhook=1, paused=False)
            endpoint.wait("/", count)
