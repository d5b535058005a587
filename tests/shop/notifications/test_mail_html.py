"""Mails carry the shop's brand and language, and go out even without the logo."""

import email
import email.policy
from types import SimpleNamespace
from unittest.mock import patch

import pytest
from msgspec.structs import replace
from PIL import Image, ImageDraw
from twisted.internet.defer import Deferred, fail, succeed
from twisted.internet.task import Clock

from cartnet.base.contact import Contact
from cartnet.base.errors import ApiError
from cartnet.base.translations import install_translations
from cartnet.shop.notifications.mails.customer_mail import customer_mail
from cartnet.shop.notifications.mails.mail_logo import (
    LOGO_RETRY_SECONDS,
    LOGO_WAIT_SECONDS,
    Logo,
    LogoCache,
)
from cartnet.shop.notifications.mails.owner_mail import owner_mail
from cartnet.shop.notifications.mails.reset_mail import password_reset_mail
from cartnet.shop.notifications.sending.mail import _encode
from cartnet.shop.orders.results import ShownLine
from cartnet.shop.pictures import images
from cartnet.shop.pictures.image_process import ImageProcess
from cartnet.shop.settings.entries import ShopPage
from tests.shop.memory import counting_bytes, memory_seams, quiet
from tests.shop.notifications.samples import ORDER, Document, shop
from tests.shop.pictures.photos import decode, encode, result_of, small

MARKUP = '"><script>&amp;{{ 7 * 7 }}'


def test_html_has_all_of_the_plain_text_and_no_markup_from_users():
    page = ShopPage(MARKUP, f"https://a.example/{MARKUP}")
    branded = shop(name=MARKUP, address=f"a\n{MARKUP}", footer=MARKUP, pages=(page,))
    lines = (ShownLine("A", MARKUP, 1, 5),)
    order = replace(ORDER, lines=lines, contact=Contact(MARKUP, "a@b", note=MARKUP))

    for mail in (
        customer_mail(branded, order),
        owner_mail(branded, "owner@b", order),
        password_reset_mail(branded, "a@b", MARKUP, "https://shop.example/#/r", 0),
    ):
        html = Document(mail.html())
        assert "script" not in html.tags
        shown = html.text + " ".join(html.urls)
        assert [
            word for word in mail.text.split() if word.rstrip(":") not in shown
        ] == []


@pytest.mark.parametrize("url", ["https://shop.example/", None])
def test_links_into_the_shop_need_its_address(url):
    pages = ShopPage("Terms", "/pages/terms"), ShopPage("Blog", "https://blog.example")
    html = Document(customer_mail(shop(url, pages=pages), ORDER).html())
    own = [f"{url}#/orders/s1-3", f"{url}pages/terms"] if url else []
    assert html.urls == [*own, "https://blog.example"]


def test_only_customers_get_the_language_of_the_shop(tmp_path, request):
    (tmp_path / "da.po").write_text(
        'msgid "Total"\nmsgstr "I alt"\n\n'
        'msgid "Reset your password"\nmsgstr "Ny kode"\n'
    )
    install_translations(tmp_path)
    request.addfinalizer(lambda: install_translations(None))
    danish, order = shop(language="da"), replace(ORDER, currency="EUR", decimals=2)

    mail = customer_mail(danish, order)

    assert "18,90\xa0€  I alt" in mail.text
    assert "14. november 2023" in mail.text
    assert '<html lang="da">' in mail.html()
    assert password_reset_mail(danish, "a@b", "a", "link", 0).title == "Ny kode"
    assert "€18.90  Total" in owner_mail(danish, "owner@b", order).text


@pytest.mark.parametrize(
    ("language", "zone", "time"),
    [
        ("de", "Europe/Berlin", "23:13 MEZ"),
        ("de", "America/New_York", "17:13 EST"),
        ("fr", "Europe/Paris", "23:13 CET"),
        ("fr", "UTC", "22:13 UTC"),
    ],
)
def test_time_zone_has_its_local_abbreviation_if_there_is_one(language, zone, time):
    assert time in customer_mail(shop(language=language, timezone=zone), ORDER).text


def test_wide_logo_replaces_the_name():
    mail = customer_mail(shop(name="Hudson"), ORDER)
    compact, wide = (mail.html(Logo(b"", width, 50)) for width in (99, 100))

    counts = [Document(html).text.count("Hudson") for html in (compact, wide)]
    assert counts == [3, 2]  # The title and the footer have it too.
    assert 'alt="Hudson"' in wide


@pytest.mark.parametrize("always_light", [False, True])
def test_always_light_removes_the_dark_colours(always_light):
    html = customer_mail(shop(always_light=always_light), ORDER).html()

    assert ("dark" in html) != always_light


def test_logo_is_an_inline_part_that_the_html_refers_to():
    mail = customer_mail(shop(name="Änne " * 40, accent="#b3402a"), ORDER)
    content = _encode(mail, Logo(small(0), 6, 6), "a@b", "c@d", "id")

    parts = [*email.message_from_bytes(content, policy=email.policy.default).walk()]

    assert [part.get_content_subtype() for part in parts] == [
        "alternative",
        "plain",
        "related",
        "html",
        "png",
    ]
    html, logo = parts[3].get_content(), parts[4]
    assert Document(html).urls[0] == f"cid:{logo['Content-ID'].strip('<>')}"
    assert logo.get_content() == small(0)
    assert 'bgcolor="#b3402a"' in html
    assert content.isascii()
    assert max(map(len, content.split(b"\r\n"))) <= 78


@pytest.mark.parametrize(
    "name",
    ["Müller, Söhne & Co.", 'A "B" \\ <c@d>, e', "=?utf-8?q?a=0D=0ABcc:_e@f?="],
)
def test_sender_and_subject_show_the_shops_name_as_it_is(name):
    mail = customer_mail(shop(name=name), ORDER)
    content = _encode(mail, None, "a@b", "c@d", "id")

    parsed = email.message_from_bytes(content, policy=email.policy.default)

    [sender] = parsed["From"].addresses
    assert (sender.display_name, sender.addr_spec) == (name, "a@b")
    assert parsed["Subject"] == mail.subject
    assert _encode(mail, None, "Own<a@b>", "c@d", "id").startswith(b"From: Own<a@b>")


@pytest.mark.parametrize(("ink", "plate"), [("navy", 255), ("white", 0)])
def test_transparent_logo_stands_out_from_an_opaque_plate(ink, plate):
    image = Image.new("RGBA", (900, 300), (255, 255, 255, 0))
    ImageDraw.Draw(image).ellipse((300, 100, 599, 199), ink)

    logo = decode(images.make_mail_logo(encode(image, "WEBP", lossless=True)).data)

    assert (logo.format, logo.mode, logo.size) == ("PNG", "RGB", (360, 136))
    assert logo.getpixel((20, 20)) == (plate,) * 3


@pytest.fixture
def logos():
    """A cache whose store gives the responses in ``responses``, one after the other."""

    async def convert(_, data):
        return images.make_mail_logo(data)

    clock, responses = Clock(), []
    store = SimpleNamespace(get=lambda _: responses.pop(0))
    cache = LogoCache(store, memory_seams(clock, counting_bytes()), quiet())
    with patch.object(ImageProcess, "make_mail_logo", convert):
        yield SimpleNamespace(get=cache.get, clock=clock, responses=responses)


def test_slow_logo_delays_only_the_first_mail(logos):
    logos.responses.append(slow := Deferred())
    first = Deferred.fromCoroutine(logos.get("a"))
    assert not first.called

    logos.clock.advance(LOGO_WAIT_SECONDS)

    assert first.result is None
    assert result_of(logos.get("a")) is None
    slow.callback(small(0))
    assert result_of(logos.get("a")).height == 56


@pytest.mark.parametrize(
    "bad",
    [None, small(0)[:60], ApiError("unavailable", "down")],
    ids=["missing", "damaged", "down"],
)
def test_unusable_logo_is_left_out_and_tried_again_later(logos, bad):
    logos.responses.append(fail(bad) if isinstance(bad, ApiError) else succeed(bad))
    logos.responses += [succeed(small(0)), succeed(small(1))]
    assert [result_of(logos.get("a")) for _ in range(2)] == [None, None]

    logos.clock.advance(LOGO_RETRY_SECONDS)

    first, second = result_of(logos.get("a")), result_of(logos.get("b"))
    assert first.png != second.png


def test_customers_mails_say_how_to_reach_the_shop():
    settings = shop(footer_contact="help@shop.example\n030 1234", footer="Open Mondays")
    for mail in (
        customer_mail(settings, ORDER),
        password_reset_mail(settings, "a@b", "ann", "https://shop.example/#/r", 0),
    ):
        for text in ("help@shop.example", "030 1234", "Open Mondays"):
            assert text in mail.text
            assert text in Document(mail.html()).text
