"""Tests of the ``[shop]`` section."""

from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.currencies import Currency, format_amount
from cartnet.config.configuration import parse
from cartnet.config.printer import to_ini
from cartnet.config.sections import ConfigurationError
from tests.config.samples import GROUPS

FULL_SECTION = """
[console]
pictures = /srv/pictures
[shop]
name = Käserei Muster
currency = CHF
address =
    Käserei Muster
    Dorfstrasse 1, 3000 Bern
pages =
    Imprint https://shop.example/imprint
    Terms and conditions https://shop.example/terms
accept = Terms and conditions
guests = no
unpaid_pieces = 5
tax = 2,6
"""


class ShopTests(SynchronousTestCase):
    def test_section_is_parsed_and_printed_back(self) -> None:
        configuration = parse(GROUPS + FULL_SECTION, "x.ini")
        shop = configuration.shop

        self.assertEqual(shop.address, "Käserei Muster\nDorfstrasse 1, 3000 Bern")
        self.assertEqual(shop.accept, "Terms and conditions")
        self.assertEqual(dict(shop.pages)["Imprint"], "https://shop.example/imprint")
        self.assertFalse(shop.guests)
        self.assertEqual((shop.currency, shop.decimals), ("CHF", 2))
        self.assertEqual(parse(to_ini(configuration), "x.ini"), configuration)

    def test_decimals_default_to_those_of_the_currency(self) -> None:
        for text, amount in (
            ("", "0.05"),
            ("currency = JPY", "JPY 5"),
            ("currency = KWD", "KWD 0.005"),
            ("currency = IDR\ndecimals = 0", "IDR 5"),
        ):
            shop = parse(f"{GROUPS}[shop]\n{text}", "x.ini").shop
            self.assertEqual(Currency(shop.currency, shop.decimals).format(5), amount)
        self.assertEqual(format_amount(1_005, 2, ","), "10,05")

    def test_decimals_that_depend_on_the_shop(self) -> None:
        """``cartnet config`` must not print decimals that may be wrong."""
        configuration = parse(f"{GROUPS}[shop]\ncurrency = RWF", "x.ini")
        self.assertIsNone(configuration.shop.decimals)
        self.assertEqual(parse(to_ini(configuration), "x.ini"), configuration)

    def test_payment_warnings(self) -> None:
        """Settings that would keep customers from paying get a warning."""
        for text, expected in (
            ("payment_text = IBAN", "payment = outside"),
            ("payment_url = https://pay.example/", "payment = outside"),
            ("payment_text = IBAN\npayment = outside", "after 30 minutes"),
        ):
            (warning,) = parse(f"{GROUPS}[shop]\n{text}", "x.ini").warnings
            self.assertIn(expected, warning)

    def test_invalid_value_is_rejected_with_the_expected_form(self) -> None:
        for text, expected in (
            ("currency = Franken", "such as CHF"),
            ("pages = Imprint", "lines such as"),
            ("accept = Terms", "configured pages"),
            ("decimals = 5", "from 0 to 4"),
        ):
            with self.assertRaises(ConfigurationError) as raised:
                parse(f"{GROUPS}[shop]\n{text}", "x.ini")
            self.assertIn(expected, str(raised.exception))
