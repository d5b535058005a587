"""The shop's pages in other languages."""

import json
import re
from pathlib import Path
from unittest.mock import patch

import pytest
from msgspec.structs import replace

from cartnet.base.translations import install_translations
from cartnet.web.http.static_file import StaticFile
from tests.web.pages.shop_fixture import PagesTestCase

pytestmark = pytest.mark.standard


class LanguageTests(PagesTestCase):
    def choose(self, language: str) -> None:
        settings = self.console.settings
        settings.current = replace(settings.current, language=language)

    def install(self, name: str, text: str) -> None:
        folder = Path(self.mktemp())
        folder.mkdir()
        (folder / name).write_text(text)
        install_translations(folder)
        self.addCleanup(install_translations, None)

    def test_cached_page_and_cards_follow_the_language(self) -> None:
        self.put("lamp", price=123_450, stock=0)
        self.assertIn("€1,234.50", self.get("/").decode())

        self.choose("de-DE")

        page = self.get("/").decode()
        for text in ('lang="de-DE"', "1.234,50\u00a0€", "Ausverkauft", "Warenkorb"):
            self.assertIn(text, page)

    def test_accessible_names_contain_the_visible_labels(self) -> None:
        """People who use voice control say what they see (WCAG 2.5.3)."""
        self.put("lamp")
        self.put("cup", text_field={"label": "Name", "max_length": 9})
        for language in ("en", "de", "fr", "es"):
            self.choose(language)
            page = self.page("/?in_stock=1")
            for path in ("li/form/button", "li/div/a", "a[@class='filter-chip']"):
                [label], [name] = page.texts(path), page.values(path, "aria-label")
                self.assertIn(label.lower(), name.lower())

    def test_own_language_is_offered_and_stays_text(self) -> None:
        self.install("it.po", 'msgid "Cart"\nmsgstr "<b>\\"Carrello"\n')

        self.choose("it")

        self.assertIn(b"&lt;b&gt;&quot;Carrello", self.get("/"))
        self.assertIn(
            {
                "tag": "it-CH",
                "name": "italiano (Svizzera)",
                "english_name": "Italian (Switzerland)",
            },
            json.loads(self.get("/api/v1/languages"))["languages"],
        )

    def test_scripts_download_only_their_own_texts(self) -> None:
        self.install("de.po", 'msgid "Cart"\nmsgstr "Korb"\n')
        self.choose("de")
        [url] = re.findall(r'modulepreload" href="(.*/de.js)"', self.get("/").decode())

        self.assertIn(b"Zur Kasse", self.get(url))
        self.assertNotIn(b"Ihre Sendungsnummer", self.get(url))

    def test_made_up_tags_share_one_catalogue(self) -> None:
        self.choose("de")
        [url] = re.findall(r'modulepreload" href="(.*/de.js)"', self.get("/").decode())
        german = self.get(url)

        with patch.object(StaticFile, "build", side_effect=AssertionError("rebuilt")):
            self.assertEqual(self.get(url.replace("de.js", "de-xy.js")), german)
