"""Reads the list of shards from the admin line."""

from __future__ import annotations

import json
from typing import Any

from tests.system.clusters import ProcessCluster


def shards(cluster: ProcessCluster) -> dict[str, tuple[str, int | None]]:
    reply: Any = json.loads(cluster.admin_command("json shards"))
    return {each["name"]: (each["state"], each["users"]) for each in reply["ok"]}
