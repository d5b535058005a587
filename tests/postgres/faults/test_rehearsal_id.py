"""A database that does not answer cannot keep a process from starting."""

from cartnet.postgres import rehearsal


def test_a_query_that_hangs_counts_as_a_failure(server, monkeypatch):
    """A pooler accepts the connection, and holds queries while its server is down."""
    url = server.database("silent")
    assert rehearsal.fetch_rehearsal_id(url) == (None, False)

    monkeypatch.setattr(rehearsal, "_SELECT", b"SELECT pg_sleep(5)")
    monkeypatch.setattr(rehearsal, "DATABASE_SILENCE_SECONDS_MAX", 0.1)
    assert rehearsal.fetch_rehearsal_id(url) == (None, True)
