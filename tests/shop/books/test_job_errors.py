"""The job outlasts errors that no call's definition foresees."""

from unittest.mock import Mock

from cartnet.shop.books import job


def test_database_error_at_the_election_does_not_end_the_job(shop, monkeypatch):
    """PostgreSQL's store passes on errors such as a cancelled statement."""
    shop.job.on_step_down()
    order = shop.pay(shop.buy())
    with monkeypatch.context() as patch:
        patch.setattr(job, "keeps_books", Mock(side_effect=OSError("out of memory")))
        shop.job.on_elected()
        shop.run(2.5)
    assert [each.get("number") for each in shop.documents(order)] == ["INV-1"]
    assert shop.logged.pop()["log_failure"].check(OSError)
