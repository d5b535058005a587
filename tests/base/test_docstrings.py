"""Reading the texts of classes and their fields from docstrings."""

from cartnet.base.docstrings import describe_class, describe_fields


class Parcel:
    """A parcel with
    a ``weight``.

    This paragraph is for maintainers.

    :ivar weight: In grams, or ``null``
        if unknown: see :class:`~cartnet.shop.Scale`.
    :ivar carrier: Any carrier.
    :raises ValueError: if the parcel
        is empty.
    """


class Letter(Parcel):
    """:ivar carrier: The post."""


def test_a_class_is_described_by_its_first_paragraph():
    assert describe_class(Parcel) == "A parcel with a `weight`."


def test_a_text_ends_at_the_next_entry():
    assert describe_fields(Parcel) == {
        "weight": "In grams, or `null` if unknown: see `Scale`.",
        "carrier": "Any carrier.",
    }


def test_a_subclass_inherits_and_replaces_texts():
    assert describe_fields(Letter) == describe_fields(Parcel) | {"carrier": "The post."}


def test_a_class_needs_no_docstring():
    bare = type("Bare", (), {})
    assert (describe_class(bare), describe_fields(bare)) == ("", {})
