"""Fixtures for the PostgreSQL tests."""

import itertools
from pathlib import Path

import pytest

from tests.postgres.copied_shop import CopiedShop
from tests.postgres.server import Server
from tests.system.surroundings import (  # noqa: F401
    function_timeout,
    module_timeout,
    pytest_configure,
    shop_folders,
    tmp_path,
)

_NUMBERS = itertools.count()


@pytest.fixture
def engine(server: Server) -> str:
    """Return the URL of a new, empty database."""
    return server.database(f"test{next(_NUMBERS)}")


@pytest.fixture
def shop(tmp_path: Path, engine: str) -> CopiedShop:  # noqa: F811
    return CopiedShop(tmp_path, engine)
