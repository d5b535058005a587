"""The server's pages of items that cannot be ordered yet."""

from datetime import UTC, datetime
from zoneinfo import ZoneInfo

import pytest
from msgspec.structs import replace

from cartnet.base.i18n import format_weekday_and_time, use_language
from tests.web.pages.shop_fixture import PagesTestCase

FRIDAY = int(datetime(2100, 3, 5, 17, tzinfo=UTC).timestamp())
SATURDAY = FRIDAY + 86_400
DISABLED = "button[@type='submit'][@aria-disabled]"


@pytest.mark.parametrize(
    ("language", "text"),
    [
        ("en", "Friday, March 5, 6:00\u202fPM CET"),
        ("de", "Freitag, 5. März, 18:00 MEZ"),
        ("es", "viernes, 5 de marzo, 18:00 CET"),
        ("fr", "vendredi 5 mars, 18:00 CET"),
    ],
)
def test_names_are_written_in_full(language: str, text: str) -> None:
    moment = datetime.fromtimestamp(FRIDAY, ZoneInfo("Europe/Berlin"))
    with use_language(language):
        assert format_weekday_and_time(moment) == text


@pytest.mark.standard
class DropTests(PagesTestCase):
    def test_page_and_card_wait_until_the_field_is_cleared(self) -> None:
        self.put("cup", available_from=FRIDAY)
        for page in (self.page("/"), self.page("/items/cup")):
            self.assertRegex(page.texts("time")[0], r"^Available Friday, March 5, 5:00")
            self.assertEqual(len(page.texts(DISABLED)), 1)
        offer = page.structured_data["Product"]["offers"]
        self.assertEqual(offer["availability"], "https://schema.org/OutOfStock")
        self.assertEqual(offer["availabilityStarts"], "2100-03-05T17:00:00+00:00")

        self.put("cup", available_from=0)
        for page in (self.page("/"), self.page("/items/cup")):
            self.assertEqual(page.texts("time") + page.texts(DISABLED), [])

    def test_cached_card_follows_the_time_zone(self) -> None:
        self.put("cup", available_from=FRIDAY)
        self.page("/")
        cache = self.console.settings
        cache.current = replace(cache.current, timezone="Asia/Tokyo")

        self.assertIn("Saturday", self.page("/").texts("time")[0])

    def test_product_waits_for_its_first_variant_in_stock(self) -> None:
        self.put_variant("S", "Red", available_from=SATURDAY)
        self.put_variant("M", "Red", available_from=FRIDAY)
        self.put_variant("L", "Red", stock=0, available_from=0)
        self.assertIn("Friday", self.page("/items/S-Red?choose").texts("time")[0])
        self.assertIn("Saturday", self.page("/items/S-Red").texts("time")[0])

        self.put_variant("L", "Red", stock=1)
        self.assertEqual(self.page("/items/S-Red?choose").texts("time"), [])
