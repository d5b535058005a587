"""The shop works behind a real PgBouncer that pools by transaction."""

from collections.abc import Iterator
from pathlib import Path

import psycopg
import pytest

from tests.postgres.pooler import POOL_SIZE, pgbouncer
from tests.postgres.processes import (
    OPERATOR,
    check_shopping_amid_faults,
    check_webhook_failover,
    processes,
)
from tests.postgres.server import Server
from tests.system.shoppers import ShopperGroup

LEFT_IN_SESSION = """
SELECT (SELECT count(*) FROM pg_prepared_statements),
  (SELECT count(*) FROM pg_listening_channels()),
  (SELECT count(*) FROM pg_locks
    WHERE locktype = 'advisory' AND pid = pg_backend_pid()),
  (SELECT count(*) FROM pg_settings WHERE name LIKE '%timeout' AND source = 'session')
"""


@pytest.fixture
def pooled(server: Server, engine: str) -> Iterator[str]:
    """Return the URL of an empty database behind PgBouncer."""
    with pgbouncer(server, engine) as address:
        yield address


def test_shopping_leaves_no_session_state(tmp_path: Path, pooled: str) -> None:
    """No statements are mixed up, and nothing is left in the shared sessions."""
    with processes(tmp_path, pooled) as cluster:
        crowd = ShopperGroup(cluster.balancers, OPERATOR)
        crowd.open(4)
        try:
            for _ in range(3):
                crowd.wait_for_progress()
            crowd.verify()
        finally:
            crowd.close()
        cluster.check_running()
        assert "database error: " not in cluster.logs()
        assert "Traceback" not in cluster.logs()
        with psycopg.connect(pooled, autocommit=True, prepare_threshold=None) as other:
            for _ in range(2 * POOL_SIZE):
                assert other.execute(LEFT_IN_SESSION).fetchone() == (0, 0, 0, 0)


def test_faults_behind_the_pooler(tmp_path: Path, server: Server, pooled: str) -> None:
    with processes(tmp_path, pooled) as cluster:
        check_shopping_amid_faults(cluster, server)


def test_webhooks_behind_the_pooler(tmp_path: Path, pooled: str) -> None:
    check_webhook_failover(tmp_path, pooled)
