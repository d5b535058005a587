"""The settings for filters and swatches, and the owner's texts in customers' mails."""

import pytest
from msgspec.structs import replace

from cartnet.base.errors import ApiError
from cartnet.shop.notifications.mails import mail_template
from cartnet.shop.notifications.mails.customer_mail import customer_mail
from cartnet.shop.orders.results import Change
from cartnet.shop.settings.entries import MailTexts, PaymentMethod
from tests.shop.books.bookshop import Bookshop
from tests.shop.notifications.samples import ORDER, Document, latest, shop

KINDS = MailTexts.__struct_fields__
NAVY = {"value": "Navy", "colour": "#00008b"}
TRANSFER = {"payment_method": PaymentMethod("bank_transfer"), "pay_by": 2**31}
CARD = {**TRANSFER, "payment_method": PaymentMethod("stripe")}


def test_values_are_normalised_and_texts_are_replaced_together(market):
    market.change_settings(mail_texts={"ready": "Ring"})
    saved = market.change_settings(
        filter_options=[" Size "],
        swatches=[{"value": "Navy ", "colour": "#00008B"}],
        mail_texts={"shipped": " Enjoy\n", "unpaid": " "},
    )
    assert (saved["filter_options"], saved["swatches"]) == (["Size"], [NAVY])
    assert saved["mail_texts"] == {"shipped": "Enjoy"}


def test_a_refusal_names_the_field(market):
    for field, value in [
        ("filter_options", list("abcde")),
        ("filter_options.0", ["\N{NO-BREAK SPACE}"]),
        ("filter_options.0", ["Size:M"]),
        ("filter_options.1", ["Size", "size "]),
        ("filter_options.1", ["Tamaño", "Tamano"]),
        ("swatches.0.value", [{**NAVY, "value": " "}]),
        ("swatches.0.colour", [{**NAVY, "colour": "navy"}]),
        ("swatches.1.value", [NAVY, {**NAVY, "value": "NAVY"}]),
        ("swatches.1.value", [{**NAVY, "value": name} for name in ("Rosé", "Rose")]),
        ("mail_texts.ready", {"ready": "x" * 1001}),
    ]:
        with pytest.raises(ApiError) as raised:
            market.change_settings(**{field.split(".")[0]: value})
        assert raised.value.details["field"] == field


@pytest.mark.parametrize(
    ("change", "status", "fields", "expected"),
    [
        ("extended", "unpaid", TRANSFER, ["unpaid"]),
        ("extended", "unpaid", CARD, []),
        ("clearing", "unpaid", CARD, []),
        ("payment_failed", "unpaid", CARD, []),
        ("corrected", "unpaid", TRANSFER, []),
        ("placed", "placed", {}, ["confirmed"]),
        ("tracked", "placed", {"delivery": "shipped"}, []),
        ("cancelled", "cancelled", {}, ["cancelled"]),
        ("cancelled", "cancelled", {"delivery": "returned"}, []),
        ("paid", "cancelled", {}, []),
    ],
)
def test_a_mail_has_only_the_text_for_its_kind(change, status, fields, expected):
    texts = MailTexts(*[f"[{kind}]" for kind in KINDS])
    changes = (Change(ORDER.placed_at, None, change, None),)
    order = replace(ORDER, status=status, changes=changes, **fields)
    text = customer_mail(shop(mail_texts=texts), order).text
    assert [kind for kind in KINDS if f"[{kind}]" in text] == expected


def test_a_partial_refund_has_the_text_for_refunds(request):
    books = Bookshop()
    request.addfinalizer(books.stop)
    books.change_settings(mail_texts={kind: f"[{kind}]" for kind in KINDS})
    order = books.buy(units={"mug": 3})
    books.pay(order)
    books.refund(order, lines=[{"item": "mug", "quantity": 1}])
    text = customer_mail(books.settings, latest(books, order)).text
    assert [kind for kind in KINDS if f"[{kind}]" in text] == ["refunded"]


def test_a_text_stays_plain_and_replaces_nothing():
    paragraphs = ["100% <script>wool</script>", "%(number)s {{ shop }}"]
    texts = MailTexts(confirmed="\n\n".join(paragraphs))
    mail = customer_mail(shop(mail_texts=texts), ORDER)
    thanks, *rest = customer_mail(shop(), ORDER).blocks
    assert mail.blocks == [thanks, *paragraphs, *rest]
    assert all(each in Document(mail.html()).text for each in paragraphs)


def test_a_preview_shows_the_unsaved_text_with_the_shops_settings(market):
    def preview(kind, **text):
        return market.ask("preview_mail", market.operator, kind=kind, **text)

    for kind in KINDS:
        assert "\n\nDraft\n\n" in preview(kind, text="Draft")["text"]
    market.change_settings(
        language="de",
        mail_texts={"unpaid": "Saved"},
        payment_methods=[{"id": "bank_transfer", "instructions": "Sparkasse"}],
    )
    mail = preview("unpaid")
    assert "Bestellung 1001" in mail["subject"]
    assert "Sparkasse" in mail["text"]
    assert "Saved" not in mail["text"]
    assert "1970" not in mail["text"]


def test_a_preview_has_the_html_with_its_pictures_inside(market):
    iban = "DE02120300000000202051"
    market.change_settings(
        currency="EUR",
        iban=iban,
        account_holder="Lumen GmbH",
        payment_methods=[{"id": "bank_transfer", "instructions": f"Lumen GmbH {iban}"}],
    )
    mail = market.ask("preview_mail", market.operator, kind="unpaid", text="www.a.de")

    code, link = Document(mail["html"]).urls
    assert code.startswith("data:image/png;base64,iVBOR")
    assert link == "https://www.a.de"


def test_a_preview_has_only_the_text_if_the_template_fails(market, monkeypatch):
    monkeypatch.setattr(mail_template, "load_template", lambda: 1 / 0)

    mail = market.ask("preview_mail", market.operator, kind="shipped")

    assert mail.keys() == {"subject", "text"}
