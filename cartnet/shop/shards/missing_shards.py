"""Finds a shard's files, and describes shards that the configuration lacks."""

import re
from collections.abc import Iterable
from pathlib import Path
from typing import Final

from cartnet.replication.cluster.topology import SHARD_NAME, shard_order

_SHARD_FILE: Final = re.compile(rf"({SHARD_NAME.pattern})r[0-9]+\.db")


def shards_with_files(data: Path) -> set[str]:
    """Return the names of the shards that have a replica file in a data folder."""
    try:
        matches = [_SHARD_FILE.fullmatch(path.name) for path in data.iterdir()]
    except OSError:
        return set()
    return {match[1] for match in matches if match}


def describe_missing(names: Iterable[str], source: str) -> str:
    """Describe the sections that the configuration file ``source`` lacks."""
    ordered = sorted(names, key=shard_order)
    sections = ", ".join(f"[shard:{name}]" for name in ordered)
    noun = "shard" if len(ordered) == 1 else "shards"
    return (
        f"the shop has data on {noun} {', '.join(ordered)}, but {source} lacks"
        f" {sections}"
    )
