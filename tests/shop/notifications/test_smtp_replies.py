"""Reading and interpreting SMTP replies, whatever bytes a server sends."""

from __future__ import annotations

import time

import pytest
from hypothesis import given
from hypothesis import strategies as st
from twisted.internet.defer import Deferred
from twisted.internet.error import ConnectionDone
from twisted.internet.task import Clock
from twisted.internet.testing import StringTransport
from twisted.python.failure import Failure

from cartnet.shop.notifications.errors import Undelivered
from cartnet.shop.notifications.smtp import _SmtpConnection
from cartnet.shop.notifications.smtp_replies import SmtpReply, rejection

FRAGMENTS = st.sampled_from(
    [b"250", b"550", b" ", b"-", b"\r\n", b"\n", b"5.1.1", b"@"]
)


def read(chunks):
    """Return the reply in some chunks of bytes, or None if they hold none."""
    connection, results = _SmtpConnection(Clock()), []
    connection.makeConnection(StringTransport())
    Deferred.fromCoroutine(connection.command("RCPT", b"RCPT")).addBoth(results.append)
    for chunk in chunks:
        connection.dataReceived(chunk)
    connection.connectionLost(Failure(ConnectionDone()))
    [result] = results
    if isinstance(result, Failure):
        result.trap(Undelivered)
        return None
    return result


@given(st.lists(FRAGMENTS | st.binary(max_size=8), max_size=20))
def test_any_bytes_in_any_chunks(chunks):
    reply = read(chunks)
    assert reply == read([b"".join(chunks)])
    if reply is not None:
        assert "@" not in str(rejection(reply, "RCPT"))


def test_all_lines_have_one_code():
    assert read([b"550-no\r\n550 never\r\n"]) == SmtpReply(550, ("no", "never"))
    assert read([b"550-no\r\n250 ok\r\n"]) is None


def test_long_reply_takes_no_time():
    began = time.process_time()
    rejection(SmtpReply(550, ("x" * 60_000,)), "RCPT")
    assert time.process_time() - began < 1


@pytest.mark.parametrize(
    ("code", "text", "cause", "permanent"),
    [
        (550, "Mailbox full", "quota", False),
        (550, "Sender verify failed", "sender", False),
        (553, "that domain isn't in my list of allowed rcpthosts", "relaying", False),
        (550, "5.1.1 Relaying denied", "relaying", False),
        (550, "5.1.1 User unknown in relay recipient table", "unknown", True),
        (552, "Message size exceeds fixed limit", "too large", True),
    ],
)
def test_rejection_cause_is_recognised(code, text, cause, permanent):
    error = rejection(SmtpReply(code, (text,)), "RCPT")
    assert (cause in str(error), error.permanent) == (True, permanent)
