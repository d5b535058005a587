"""A handler recognises a rejection without reading its message."""

from cartnet.base.errors import ApiError
from cartnet.replication.objects.commands import CommandRejected

BUSY = CommandRejected("unavailable", "Try again.")


def test_rejection_recognises_its_error():
    assert BUSY.caused(BUSY.to_error())


def test_same_words_from_elsewhere_are_not_that_rejection():
    assert not BUSY.caused(ApiError(BUSY.code, BUSY.message))
    assert not BUSY.caused(CommandRejected(BUSY.code, BUSY.message).to_error())
