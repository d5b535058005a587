# ruff: noqa: RUF001 (these tests use confusable letters)
"""Tests for valid, equivalent and confusable usernames."""

import unicodedata

from hypothesis import example, given
from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.limits import USERNAME_CHARACTERS_MAX
from cartnet.shop.accounts.usernames import (
    canonical_username,
    directory_key,
    is_plain,
    skeleton,
)

LETTERS = st.characters(categories=["L", "M", "N", "P"])
NAMES = st.text(max_size=70) | st.text(LETTERS, min_size=1, max_size=9)


class UsernameTests(SynchronousTestCase):
    def test_equivalent_names_are_normalised(self) -> None:
        """Width, case, ligatures, symbols and other scripts' digits are normalised."""
        for text, folded in [
            ("Ann", "ann"), ("\uff21\uff2e\uff2e", "ann"), ("\u017fam", "sam"),
            ("ﬁn", "fin"), ("K", "k"), ("Straße", "strasse"), ("a.b_c-9", "a.b_c-9"),
            ("²", "2"), ("Zoe\u0308.Mu\u0308ller", "zoë.müller"), ("ИМЯ", "имя"),
            ("İbrahim", "ibrahim"), ("ΝΙΚΟΣ", "νικοσ"), ("ada\u0661", "ada1"),
            ("Ada+Shop@Example.COM", "ada+shop@example.com"),
        ]:  # fmt: skip
            self.assertEqual(canonical_username(text), folded)

    def test_international_names_are_valid(self) -> None:
        """Names in many scripts, and e-mail addresses, are accepted unchanged."""
        for name in [
            "имя", "山田太郎", "やまだ-タロー", "佐々木", "김철수", "नरेंद्र", "สมชาย",
            "محمد", "דוד", "իմ.անուն", "ışık", "имя@example.com",
        ]:  # fmt: skip
            self.assertEqual(canonical_username(name), name)

    def test_invalid_names_are_rejected(self) -> None:
        """This covers mixed scripts, invisible letters, guest names and lengths."""
        for text in [
            "", "a b", "\u0430nn", "a\n", "a" * 65, "ß" * 33, "\ufdfa", "a/b", "~abc",
            "a\u200db", "\u3164", "\u115f", "x\u0301", "a\u00adb", "\u17b5", "☃", "a,b",
            "ab@еx.com", "\U0001e900",
        ]:  # fmt: skip
            self.assertRaises(ValueError, canonical_username, text)

    @given(NAMES)
    @example("\u0345")
    def test_normalisation_is_idempotent(self, text: str) -> None:
        """Normalising a name, or taking its skeleton, a second time changes nothing."""
        try:
            folded = canonical_username(text)
        except ValueError:
            return
        self.assertEqual(canonical_username(folded), folded)
        self.assertTrue(1 <= len(folded) <= USERNAME_CHARACTERS_MAX)
        self.assertEqual(skeleton(skeleton(folded)), skeleton(folded))
        if folded.isascii():
            self.assertEqual(skeleton(folded), folded)

    @given(NAMES)
    def test_the_same_in_all_pythons(self, text: str) -> None:
        """Names use only Unicode 3.2, which every Python version normalises alike."""
        try:
            folded = canonical_username(text)
        except ValueError:
            return
        old = unicodedata.ucd_3_2_0
        self.assertNotIn("Cn", {old.category(each) for each in folded})
        self.assertEqual(old.normalize("NFKC", folded), folded)

    def test_look_alikes(self) -> None:
        """Confusable names share a skeleton, but an accent makes a difference."""
        for name, other in [("сора", "copa"), ("οσο", "ooo"), ("оё", "oë")]:
            self.assertEqual(skeleton(name), skeleton(other))
            self.assertEqual(directory_key(name), directory_key(other))
        self.assertNotEqual(skeleton("zoë"), skeleton("zoe"))

    def test_directory_has_no_addresses(self) -> None:
        """Plain names are their own directory key, and all others are hashed."""
        self.assertEqual(directory_key("ada.l"), "ada.l")
        self.assertTrue(is_plain("ada.l"))
        for name in ("ada@example.com", "zoë"):
            self.assertRegex(directory_key(name), r"\A#[0-9a-f]{64}\Z")
            self.assertFalse(is_plain(name))
