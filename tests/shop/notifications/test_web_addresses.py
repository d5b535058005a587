"""Web addresses in the owner's texts become links, and nothing else does."""

from urllib.parse import urlsplit

import pytest
from hypothesis import given
from hypothesis import strategies as st

from cartnet.shop.notifications.mails.customer_mail import customer_mail
from cartnet.shop.notifications.mails.mail_layout import (
    Letterhead,
    MailMessage,
    OwnerText,
)
from cartnet.shop.notifications.mails.web_addresses import split_at_addresses
from cartnet.shop.settings.entries import MailTexts
from tests.shop.notifications.samples import ORDER, Document, shop

ADDRESSES = [
    "https://shop.example",
    "HTTP://Shop.example:8080/",
    "www.shop.example/care?a=1&b[]=2#wool",
    "https://de.wikipedia.org/wiki/Tee_(Getränk)",
    "https://bücher.example/हिन्दी",
    "https://shop.example/mum's-day",
    "https://social.example/@shop",
]
SURROUNDINGS = [
    *("{}", "See {}.", "{}, too", "{}!", "{}?!", "{}…", "Web:{}", "{} – new", "*{}*"),  # noqa: RUF001
    *("({})", "({}).", "[{}]", "<{}>", "{{{}}}", "[care]({})", "({}),then"),
    *('"{}"', "'{}'.", "„{}“", "«{}»", "\u2068{}\u2069", "詳細「{}」。", "{}🎁"),
]
PIECES = st.sampled_from(
    [
        *ADDRESSES,
        "https://",
        "www.",
        "javascript:",
        "&amp;",
        *"a.:/@()[]<>\"'\\ é\u202e",
    ]
)


def links(text):
    return [part for part, url in split_at_addresses(text) if url]


@pytest.mark.parametrize("address", ADDRESSES)
def test_punctuation_brackets_and_quotes_stay_outside(address):
    for sentence in SURROUNDINGS:
        assert links(sentence.format(address)) == [address], sentence


def test_other_things_are_not_linked():
    text = (
        "shop.example ann@shop.example ann@www.shop.example www.ann.b@shop.example"
        " javascript:alert(1) ftp://www.shop.example mailto:a@b.example https:// www."
        " awww.so.cute www.nothing https://bank.example@evil.example"
    )
    assert links(text) == []


def test_only_the_html_has_links():
    text = "Care: www.shop.example/?a=1&b=2,\n<b>or</b> http://b.example,www.c.example."
    plain = customer_mail(shop(), ORDER)
    mail = customer_mail(shop(mail_texts=MailTexts(confirmed=text)), ORDER)

    assert Document(mail.html()).urls == [
        "https://www.shop.example/?a=1&b=2",
        "http://b.example",
        "https://www.c.example",
        *Document(plain.html()).urls,
    ]
    assert "</a>,<br>&lt;b&gt;or" in mail.html()
    assert text in mail.text


def test_other_paragraphs_get_no_links():
    mail = MailMessage("a@b", "Hi", ["https://evil.example"], 1, Letterhead("Shop"))
    assert Document(mail.html()).urls == []


@given(st.lists(PIECES | st.text(max_size=3)).map("".join))
def test_any_text_is_kept_and_links_only_to_the_web(text):
    parts = list(split_at_addresses(text))
    assert "".join(part for part, _ in parts) == text
    for part, url in parts:
        if url is not None:
            assert url in (part, f"https://{part}")
            assert url.lower().startswith(("http://", "https://"))
            assert url.isprintable()
            assert not set(url) & set(' <>"\\')
            assert not url.isascii() or urlsplit(url).username is None

    mail = MailMessage("a@b", "Hi", [OwnerText(text)], 1, Letterhead("Shop"))
    html = Document(mail.html())
    assert html.urls == [url for _, url in parts if url]
    assert html.tags.count("a") == len(html.urls)
