"""Checks the shop on this machine, through its web server."""

import os
import socket
import ssl
import time  # noqa: TID251 (commands use the real system)
from collections.abc import Iterator
from contextlib import suppress
from functools import partial
from http import HTTPStatus
from typing import Any, NamedTuple
from urllib.parse import urlsplit

import msgspec
from prometheus_client.parser import text_string_to_metric_families

from cartnet.base.manual import cite_manual
from cartnet.config.configuration import Configuration
from cartnet.replication.cluster.endpoint_strings import parse_endpoint
from cartnet.replication.cluster.topology import describe_group
from cartnet.server.marker_files import REFUSAL, read_group_row
from cartnet.server.refusal import read_refusal
from cartnet.shop.api.responses import ShopId
from cartnet.supervisor.problems import KINDS
from cartnet.supervisor.upgrade_admin import advise_on_upgrade
from cartnet.tools.doctor.findings import (
    Finding,
    failed,
    ok,
    sentence,
    skipped,
    warning,
)
from cartnet.tools.doctor.groups import find_stopped
from cartnet.tools.doctor.http import WebServer, connect_tcp, connect_unix, describe
from cartnet.tools.doctor.runner import in_reactor
from cartnet.web.http.connection_info import CONNECTION, ConnectionInfo
from cartnet.web.http.routes import PREFIX


class _Error(msgspec.Struct):
    code: str
    message: str


class ErrorResponse(msgspec.Struct):
    """The body of a cartnet web server's error responses."""

    error: _Error


class Identity(NamedTuple):
    """The ids of a web server and its shop. The shop's id is None during an outage."""

    server: str
    shop: str | None


def local_server(configuration: Configuration) -> WebServer | None:
    """Return the web server at ``[console] listen``, if that names an address."""
    listen = configuration.console_listen
    if listen is None:
        return None
    endpoint = parse_endpoint(listen)
    if endpoint.kind == "unix":
        path = listen.split(":")[1].removeprefix("address=")
        return WebServer("localhost", partial(connect_unix, path))
    if not (port := endpoint.port):
        return None
    url = urlsplit(endpoint.local_url(port))

    def connect() -> socket.socket:
        connection = connect_tcp(url.hostname or "", port)
        if not endpoint.encrypted:
            return connection
        # Do not verify the certificate, which is for the public name and not for this
        # address. That is safe, because no secret is sent.
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        return context.wrap_socket(connection)

    return WebServer(url.netloc, connect)


def identify(server: WebServer) -> Identity | None:
    """Return the ids of a web server and its shop.

    Return None if the server does not answer, or does not run this release of cartnet.
    """
    with suppress(OSError):
        if info := server.get(CONNECTION).decode(ConnectionInfo):
            shop = server.get(f"{PREFIX}/shop/id").decode(ShopId)
            return Identity(info.server, shop.id if shop else None)
    return None


def check_shop(configuration: Configuration, reactor: Any = None) -> Iterator[Finding]:
    if refusal_message := _find_refusal(configuration):
        yield failed("shop", f"It has refused to open. {refusal_message}")
        return
    server = local_server(configuration)
    if server is None:
        yield skipped("shop", "[console] listen names no web server on this machine.")
        return
    try:
        response = server.get("/readyz")
    except ConnectionRefusedError, FileNotFoundError:
        yield warning("shop", "It is not running on this machine. Start it.")
        return
    except OSError as error:
        yield failed(
            "shop",
            f"Its web server at {server.host} does not answer: {describe(error)}. Look"
            f" at the log in {configuration.logs}.",
        )
        return
    if response.status == HTTPStatus.OK and "X-Request-Id" in response.headers:
        yield ok("shop", "It is running and ready.")
        if not configuration.expect_data:
            yield warning(
                "database" if configuration.engine else "disk",
                "If the shop's data went missing, a new shop would start in its place."
                " Set [cluster] expect_data = yes.",
            )
        yield from _list_problems(
            configuration, server, "The operator's page says what to do."
        )
    elif refusal := response.decode(ErrorResponse):
        yield failed(
            "shop",
            f"It is running, but not ready. {sentence(refusal.error.message)} Look at"
            f" the log in {configuration.logs}.",
        )
        if reactor is not None and configuration.engine is None:
            stopped = in_reactor(reactor, find_stopped(configuration, reactor))
            for name, reason in sorted(stopped.items()):
                group = describe_group(name, "the group ").capitalize()
                yield failed("shop", f"{group} has stopped: {reason}.")
        # Staff may be unable to log in to the operator's page.
        advice = f"See {cite_manual('reference/problems')}."
        yield from _list_problems(configuration, server, advice)
    else:
        yield failed(
            "shop",
            f"Another program answers at {server.host}. Stop it, or change [console]"
            " listen.",
        )


def _find_refusal(configuration: Configuration) -> str | None:
    """Return why the last start has refused the files that are in the data folder."""
    data, names = configuration.data, configuration.topology.inventory.names
    if configuration.engine is not None or not os.path.exists(data / REFUSAL):
        return None
    row = read_group_row(data / f"{name}.db" for name in names)
    refusal = read_refusal(data, row.group_id if row else None)
    return refusal.message if refusal else None


def _list_problems(
    configuration: Configuration, server: WebServer, advice: str
) -> Iterator[Finding]:
    """Repeat the running shop's own list of problems, which covers all its hosts."""
    response = server.get("/metrics")
    is_open = response.status == HTTPStatus.OK
    families = text_string_to_metric_families(response.body.decode() if is_open else "")
    samples = {each.name: each.samples for each in families}
    if (problems := samples.get("cartnet_problem")) is None:
        yield skipped(
            "problems",
            "The shop's problems cannot be read from /metrics here."
            " See the operator's page for them.",
        )
        return
    if "cartnet_upgrade_unfinished" in samples:
        step = advise_on_upgrade(on_postgresql=configuration.engine is not None)
        yield warning("upgrade", f"It is not finished. {sentence(step)}")
    if not problems:
        yield ok("problems", "The shop reports none.")
    expired = {
        f"{each.labels['kind']} {each.labels['name']}"
        for each in samples.get("cartnet_certificate_expiry_timestamp_seconds", [])
        if each.value <= time.time()
    }
    for sample in problems:
        kind, subject = sample.labels["kind"], sample.labels["subject"]
        title = KINDS[kind].title if kind in KINDS else kind
        is_mild = kind == "certificate" or kind.endswith("_warning")
        if kind == "certificate" and subject in expired:
            title, is_mild = "a certificate has expired", False
        text = sentence(f"{title} ({subject})" if subject else title)
        if kind == "checkouts":
            text += " The log gives the cause."
        yield (warning if is_mild else failed)("problems", f"{text} {advice}")
