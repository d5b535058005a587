"""A blocking client for the console's HTTP API."""

import http.client
import json
from typing import Any

from tests.system.clusters import ProcessCluster
from tests.system.conditions import CONDITION_SECONDS_MAX


def api(
    cluster: ProcessCluster, method: str, path: str, body: Any = None, **headers: str
) -> Any:
    """Send one request and return its JSON body. An error status fails the test."""
    connection = http.client.HTTPConnection(
        "127.0.0.1", cluster.console_port, timeout=CONDITION_SECONDS_MAX
    )
    try:
        data = None if body is None else json.dumps(body)
        extra_headers = {
            name.replace("_", "-"): value for name, value in headers.items()
        }
        connection.request(
            method,
            f"/api/v1{path}",
            data,
            {"Content-Type": "application/json", **extra_headers},
        )
        response = connection.getresponse()
        content = response.read()
    finally:
        connection.close()
    assert response.status < 300, (response.status, content)
    return json.loads(content) if content else None
