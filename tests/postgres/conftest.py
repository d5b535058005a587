"""Fixtures for the PostgreSQL tests."""

from __future__ import annotations

import itertools
from pathlib import Path

import pytest

from tests.postgres.copied_shop import CopiedShop
from tests.postgres.server import Server

_NUMBERS = itertools.count()


@pytest.fixture
def engine(server: Server) -> str:
    """Return the URL of a new, empty database."""
    return server.database(f"test{next(_NUMBERS)}")


@pytest.fixture
def shop(tmp_path: Path, engine: str) -> CopiedShop:
    return CopiedShop(tmp_path, engine)
