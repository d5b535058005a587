"""Order mails link to the products' pictures, and go out even without them."""

from msgspec.structs import replace
from twisted.internet.defer import Deferred, fail

from cartnet.base.errors import ApiError
from cartnet.config.shop import ShopConfig
from cartnet.shop.notifications.mails.customer_mail import customer_mail
from cartnet.shop.notifications.mails.mail_pictures import (
    LOOKUP_RETRY_SECONDS,
    LOOKUP_SECONDS,
    MailPictures,
)
from cartnet.shop.orders.results import ShownLine
from tests.shop.notifications.mail_queue_case import ANN, BOB, MailQueueCase
from tests.shop.notifications.samples import ORDER, Document, shop

RED, BLUE = f"{'a' * 32}.webp", f"{'b' * 32}.jpg"
URL = "https://shop.example/pictures/{}?width=160&for=mail"


class MailPictureTests(MailQueueCase):
    def setUp(self):
        super().setUp()
        self.market.settings.config = ShopConfig(url="https://shop.example/")
        self.put("A", picture=RED)

    def put(self, item, **details):
        self.call("put_item", item=item, name=item, price=100, stock=9, **details)

    def start_lookup(self, pictures, *items):
        lines = tuple(ShownLine(item, item, 1, 100) for item in items)
        mail = customer_mail(shop(), replace(ORDER, lines=lines))
        return Deferred.fromCoroutine(pictures.add_to(mail))

    def look_up(self, *items):
        pictures = MailPictures(self.market.job_context())
        return self.market.wait(self.start_lookup(pictures, *items)).pictures

    def break_call(self, name, outcome):
        client = self.market.clients["it"]
        call = client.call
        return self.patch(
            client, "call", lambda *a, **k: outcome() if a[0] == name else call(*a, **k)
        )

    def test_confirmation_links_to_the_picture(self):
        self.order(ANN)
        self.market.run(1)

        [mail] = self.mailer.sent
        self.assertEqual(Document(mail.html()).urls, [URL.format(RED)])
        self.assertNotIn(RED, mail.text)

    def test_only_uploaded_pictures_are_shown(self):
        self.put("LINKED", picture="https://elsewhere.example/a.png")
        self.put("PLAIN")

        found = self.look_up("LINKED", "A", "PLAIN", "REMOVED")

        self.assertEqual(found, {"A": URL.format(RED)})

    def test_shop_without_a_public_address_shows_none(self):
        self.market.settings.config = ShopConfig()
        self.assertEqual(self.look_up("A"), {})

    def test_variant_borrows_the_picture_of_its_colour(self):
        for colour, size, picture in [
            ("blue", "S", BLUE),
            ("red", "S", RED),
            ("red", "L", None),
        ]:
            options = {"Colour": colour, "Size": size}
            self.put(f"{colour}-{size}", group="Cap", options=options, picture=picture)
        self.market.run(5)
        self.assertEqual(self.look_up("red-L"), {"red-L": URL.format(RED)})

        self.break_call("find_items", lambda: fail(ApiError("unavailable", "later")))

        self.assertEqual(self.look_up("red-L", "A"), {"A": URL.format(RED)})

    def test_failed_lookup_loses_no_mail(self):
        self.break_call("get_items", lambda: fail(ValueError("a bug")))

        self.order(ANN)
        self.order(BOB)
        self.market.run(1)

        self.assertEqual((self.sent(), self.undelivered()), ([ANN, BOB], []))

    def test_slow_lookup_is_abandoned_and_not_repeated_for_a_while(self):
        pictures, clock = MailPictures(self.market.job_context()), self.market.clock
        broken = self.break_call("get_items", Deferred)
        first = self.start_lookup(pictures, "A")

        clock.advance(LOOKUP_SECONDS)

        self.assertEqual(self.successResultOf(first).pictures, {})
        second = self.start_lookup(pictures, "A")
        self.assertEqual(self.successResultOf(second).pictures, {})
        broken.restore()
        self.market.run(LOOKUP_RETRY_SECONDS + 1)
        third = self.market.wait(self.start_lookup(pictures, "A"))
        self.assertEqual(third.pictures, {"A": URL.format(RED)})
