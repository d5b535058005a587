"""Reads a console's ``/readyz`` and ``/metrics`` as a monitoring system would."""

import http.client
import json
from typing import Any

from prometheus_client.parser import text_string_to_metric_families

from tests.system.clusters import ProcessCluster
from tests.system.conditions import CONDITION_SECONDS_MAX


def request(
    cluster: ProcessCluster,
    path: str,
    body: Any = None,
    session: str = "",
    method: str | None = None,
    idempotency_key: str = "",
) -> tuple[int, str]:
    """Send a GET, or a ``body`` by ``method`` or POST. Status 0 means no listener."""
    connection = http.client.HTTPConnection(
        "127.0.0.1", cluster.console_port, timeout=CONDITION_SECONDS_MAX
    )
    headers = {"Content-Type": "application/json"}
    if session:
        headers["Authorization"] = f"Bearer {session}"
    if idempotency_key:
        headers["Idempotency-Key"] = idempotency_key
    try:
        if body is None:
            connection.request("GET", path, None, headers)
        else:
            connection.request(method or "POST", path, json.dumps(body), headers)
        response = connection.getresponse()
        return response.status, response.read().decode()
    except ConnectionRefusedError:
        return 0, ""
    finally:
        connection.close()


def metrics(cluster: ProcessCluster) -> dict[tuple[str, ...], float]:
    """Return every sample, by its name followed by its label values."""
    return {
        (sample.name, *sample.labels.values()): sample.value
        for family in text_string_to_metric_families(request(cluster, "/metrics")[1])
        for sample in family.samples
    }
