"""The reference's pages of types and settings agree with the code."""

import pytest

from cartnet.base.docstrings import (
    describe_class,
    describe_fields,
    describe_json_fields,
)
from cartnet.shop.documents.results import Document
from cartnet.shop.orders.results import Order
from cartnet.shop.pricing.results import Quote
from cartnet.shop.settings.model import Settings
from tests.reference import ENTRY_WORDS_MAX, compare_or_rewrite, settings, structs


def test_the_page_of_types_is_current():
    compare_or_rewrite("types.md", structs.generate_page())


def test_the_page_of_settings_is_current():
    compare_or_rewrite("settings.md", settings.generate_page())


@pytest.mark.parametrize("struct", [Document, Order, Quote, Settings])
def test_every_field_has_an_ivar_text(struct):
    assert set(describe_fields(struct)) == set(struct.__struct_fields__)


def test_each_type_has_an_anchor_of_its_own():
    anchors = [struct.__name__.lower() for struct in structs.list_structs()]
    assert len(set(anchors)) == len(anchors)


def test_no_text_names_a_missing_field():
    assert not [
        (struct, name)
        for struct in structs.list_structs()
        for name in describe_fields(struct).keys() - struct.__struct_fields__
    ]


def test_texts_are_short():
    assert not [
        text
        for struct in structs.list_structs()
        for text in (describe_class(struct), *describe_json_fields(struct).values())
        if len(text.split()) > ENTRY_WORDS_MAX
    ]
