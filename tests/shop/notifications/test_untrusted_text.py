"""Text that a guest controls cannot turn a mail to a stranger into spam."""

import pytest
from msgspec.structs import replace

from cartnet.base.contact import Contact
from cartnet.shop.notifications.mails.customer_mail import customer_mail
from cartnet.shop.orders.results import Change
from tests.shop.notifications.samples import ORDER, Document, shop


@pytest.mark.parametrize(("by", "is_mailed"), [("~guest", False), ("operator", True)])
def test_only_a_reason_from_staff_is_mailed(by, is_mailed):
    change = Change(20, by, "cancelled", "Cheap pills")
    order = replace(ORDER, user="~guest", status="cancelled", changes=(change,))

    mail = customer_mail(shop(), order)

    assert "has been cancelled" in mail.text
    assert ("pills" in mail.text, "pills" in mail.html()) == (is_mailed, is_mailed)


@pytest.mark.parametrize(
    ("typed", "shown"),
    [
        ("https://pills.example/buy", "https: //pills. example/buy"),
        ("http://192.0.2.1/", "http: //192.0.2.1/"),
        ("www.pills.example", "www. pills. example"),
        ("buy@pills\u3002example", "buy@pills\u3002 example"),
        ("pills.\u200bexample", "pills. \u200bexample"),
        ("St. Anna-Str.12, P.O. Box 3", "St. Anna-Str.12, P.O. Box 3"),
    ],
)
def test_shipping_address_has_nothing_that_mail_clients_link(typed, shown):
    contact = Contact(f"Ann {typed}", "ann@example.org", f"{typed}\nTown")

    mail = customer_mail(shop(), replace(ORDER, contact=contact, shipping=500))

    assert f"Ann {shown}\n{shown}\nTown" in mail.text


@pytest.mark.parametrize(
    ("name", "greeting"),
    [
        (None, "Hello,"),
        (" ", "Hello,"),
        ("Ann\n <b>Lee", "Hello Ann <b>Lee,"),
        ("www.pills.example", "Hello www. pills. example,"),
        ("Buy pills " * 6, "Hello,"),
    ],
)
def test_greeting_has_only_a_short_name_without_links(name, greeting):
    mail = customer_mail(shop(), replace(ORDER, contact=Contact(name, "a@b")))

    assert mail.text.startswith(f"{greeting}\n\nThank you")
    html = Document(mail.html())
    # The inbox's preview line comes first, and does not start with the greeting.
    assert html.text.index("Thank you") < html.text.index(greeting)
    assert "b" not in html.tags


@pytest.mark.parametrize(
    ("tracking", "links"),
    [
        ("https://post.example/?id=1&b=2", ["https://post.example/?id=1&b=2"]),
        ("HTTP://post.example/1", ["HTTP://post.example/1"]),
        ("Post 12: https://post.example/12", ["https://post.example/12"]),
        ('https://post.example/"><b>', ['https://post.example/"><b>']),
        ("javascript:alert(1)//https://post.example", []),
        ("ftp://post.example/1", []),
        ("https://", []),
        ("https://post.example/\u202e1", []),
        ("1Z 999", []),
    ],
)
def test_tracking_is_a_link_only_for_http_and_https(tracking, links):
    change = Change(20, "operator", "shipped", None)
    order = replace(ORDER, delivery="shipped", tracking=tracking, changes=(change,))

    mail = customer_mail(shop(url=None), order)

    document = Document(mail.html())
    assert (document.urls, "b" in document.tags) == (links, False)
    assert tracking in mail.text
