"""Uploads and downloads pictures at a real console."""

import http.client
import json
from contextlib import closing

from tests.system.clusters import ProcessCluster
from tests.system.conditions import CONDITION_SECONDS_MAX, eventually


def request(
    cluster: ProcessCluster, path: str, body: bytes | None = None, session: str = ""
) -> tuple[int, bytes]:
    """Return the status and the body of a GET, or of a POST if there is a body."""
    headers = {"Authorization": f"Bearer {session}"} if session else {}
    with closing(
        http.client.HTTPConnection(
            "127.0.0.1", cluster.console_port, timeout=CONDITION_SECONDS_MAX
        )
    ) as connection:
        connection.request("GET" if body is None else "POST", path, body, headers)
        response = connection.getresponse()
        return response.status, response.read()


def upload(cluster: ProcessCluster, session: str, data: bytes) -> str:
    """Upload a picture, retrying while the shop is unavailable; return its name."""

    def attempt() -> str | None:
        status, body = request(cluster, "/api/v1/pictures", data, session)
        assert status in (201, 503, 504), body
        return json.loads(body)["picture"] if status == 201 else None

    return eventually(attempt, "an upload")


def download(cluster: ProcessCluster, name: str) -> bytes:
    """Download a picture, retrying while the shop is unavailable."""

    def attempt() -> bytes | None:
        status, body = request(cluster, f"/pictures/{name}")
        assert status in (200, 503), body
        return body if status == 200 else None

    return eventually(attempt, "a download")
