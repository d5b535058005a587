"""A transaction that fails while its function waits for rows ends that function."""

from types import SimpleNamespace

import pytest
from twisted.internet.defer import Deferred, fail

from cartnet.postgres.connection import DatabaseLost
from cartnet.postgres.transaction import BEGIN_READ, Transaction

pytestmark = pytest.mark.quick


def test_function_ends_with_its_lost_connection():
    """The garbage collector cannot close a generator that is waiting for rows."""
    ended, failures = [], []
    connection = SimpleNamespace(pooled=False, execute=lambda _: fail(DatabaseLost()))

    def read(transaction):
        try:
            transaction.rows(transaction.queue(b"SELECT 1"))
        finally:
            ended.append(True)

    run = Transaction(BEGIN_READ).run(connection, read)
    Deferred.fromCoroutine(run).addErrback(failures.append)

    assert [each.type for each in failures] == [DatabaseLost]
    assert ended
