"""Interpreting SMTP replies, whatever text a server sends."""

import time

import pytest
from hypothesis import given
from hypothesis import strategies as st

from cartnet.shop.notifications.sending.smtp_replies import SmtpReply, rejection

SENDER, RECIPIENT = "shop@example.org", "Ann@example.org"
FRAGMENTS = st.sampled_from(["550", " ", "-", "\n", "5.1.1", "@", "relay"])


@given(st.integers(400, 599), st.lists(FRAGMENTS | st.text(max_size=8), max_size=20))
def test_no_reply_puts_an_address_into_the_error(code, fragments):
    reply = SmtpReply(code, tuple("".join(fragments).split("\n")))
    assert "@" not in str(rejection(reply, "RCPT", SENDER, RECIPIENT))


def test_long_reply_takes_no_time():
    began = time.process_time()
    rejection(SmtpReply(550, ("x" * 60_000,)), "RCPT", SENDER, RECIPIENT)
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
        (552, "5.3.4 Too big for this sender's plan", "too large", True),
        (550, "5.1.1 Sender address rejected: User unknown", "sender is", False),
    ],
)
def test_rejection_cause_is_recognised(code, text, cause, permanent):
    error = rejection(SmtpReply(code, (text,)), "RCPT", SENDER, RECIPIENT)
    assert (cause in str(error), error.permanent) == (True, permanent)


@pytest.mark.parametrize("step", ["RCPT", "DATA", "the message"])
@pytest.mark.parametrize(
    ("code", "text"),
    [
        # Amazon SES
        (554, "Message rejected: Email address is not verified."),
        (554, "Access denied: User `u' is not authorized to perform `ses:SendEmail'"),
        (554, "Message rejected: Sending paused for this account."),
        # SendGrid
        (550, "The from address does not match a verified Sender Identity."),
        (550, "Unauthenticated senders not allowed"),
        (550, "Maximum credits exceeded"),
        # Mailgun
        (554, "Sandbox subdomains are for test purposes only."),
        (550, "Domain shop.test is not allowed to send: The domain is unverified"),
        # Brevo, SMTP2GO, SparkPost, Resend, Plunk, Microsoft 365 and Zoho
        (502, "5.7.0 Your SMTP account is not yet activated."),
        (550, "From header sender domain not verified."),
        (550, "5.7.1 Unconfigured Sending Domain <shop.test>"),
        (550, "The shop.test domain is not verified."),
        (550, "This domain is not associated with your account"),
        (554, "5.2.252 SendAsDenied; u not allowed to send as v"),
        (553, "Relaying disallowed"),
        # Other wordings
        (550, "Sender not verified"),
        (550, "5.1.1 Sender not verified"),
        (550, "The 'From' address you supplied is not a Sender Signature."),
        (554, "Account suspended"),
    ],
)
def test_provider_that_rejects_the_shop_defers_the_mail(step, code, text):
    error = rejection(SmtpReply(code, (text,)), step, SENDER, RECIPIENT)

    assert not error.permanent
    assert f"answers {step} with {code}" in str(error)
    assert text.lstrip("0123456789. ") in str(error)


@pytest.mark.parametrize(
    "text",
    [
        "5.1.1 Recipient address rejected: unverified address",
        "5.2.1 The account that you tried to reach is suspended",
        "Recipient verify failed",
        "No such user: please verify the address",
        "No such user sender@example.org",
        "5.1.1 User unknown, see https://senders.example/smtp-errors",
        "5.1.1 No such mailbox: returned to sender",
        "5.2.1 The mailbox is disabled, and accepts mail from no sender",
    ],
)
def test_unknown_recipient_still_fails(text):
    assert rejection(SmtpReply(550, (text,)), "RCPT", SENDER, RECIPIENT).permanent


@pytest.mark.parametrize(
    ("text", "shown"),
    [
        ("failed: shop@example.org, ann@EXAMPLE.org", "failed: [sender], [recipient]"),
        ("<Ann@example.org>: unknown", "<[recipient]>: unknown"),
        ("alias of ann.b@other.test", "alias of [address]"),
        ('Ann... unknown user "ann"', '[recipient]... unknown user "[recipient]"'),
        ("cannot\x1b deliver\n", "cannot\\u001b deliver"),
    ],
)
def test_quoted_text_names_no_customer(text, shown):
    error = rejection(SmtpReply(550, (text,)), "RCPT", SENDER, RECIPIENT)

    assert str(error) == f"the server answers RCPT with 550 {shown}"


@pytest.mark.parametrize("reason", ["5.7.1 blocked URL", "spam"])
@pytest.mark.parametrize(
    "path", ["unsubscribe?token=SECRET-_1", "#/orders/a?key=SECRET-_1&show=reviews"]
)
def test_quoted_link_loses_its_secret(reason, path):
    reply = SmtpReply(554, (f"{reason} <https://shop.example/{path}>",))

    error = str(rejection(reply, "DATA", SENDER, RECIPIENT))

    assert "https://shop.example/" in error
    assert "SECRET" not in error
