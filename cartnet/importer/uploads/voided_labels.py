"""Recognises how a label tool's export marks voided labels and return labels."""

import re
from typing import Final

_VOID: Final = "void|refund|cancel|storn|(ge)?ann?ul|deleted|gelöscht"
_RETURN: Final = "returns?|retoure?|rücksendung"
_VOID_OR_RETURN: Final = (
    rf"(?!(no[nt]?|nicht|keine?)\b)(.*[ :/(-])?({_VOID}|"
    # A parcel that comes with a return label, or is on its way back, has been sent.
    r"(?<!with )(?<!mit )(?<!free )(?<!incl\. )(?<!inkl\. )(?<![+&] )(?<!and )"
    rf"({_RETURN})\b(?! (receipt|to )))"
)
_VOID_TITLE: Final = (
    "(shipment(information)?|label|is|ist)*"
    "(void(ed)?|refund(ed|requested)?|cancell?(ed|ation)|storn(o|iert))"
)
_EMPTY_DATE: Final = r"[^:]*\b(000[01]|1753|1899|1900|1970)\b"
_YES: Final = "(yes|y|true|1|x|ja|j|wahr|oui)$"

_RULES: Final = [
    (re.compile(title), re.compile(value))
    for title, value in (
        (".*(status|type).*|state|sendungsart", _VOID_OR_RETURN),
        ("(carrier|shipping)?service(code|name)?|shippingoptioncode", _VOID_OR_RETURN),
        # This is DHL's word for a service, but other files name the goods there.
        ("produkt", f"(?=.*(dhl|retoure|rücksendung)){_VOID_OR_RETURN}"),
        ("direction", "incoming|inbound|return"),
        (f"{_VOID_TITLE}(flag|indicator)?", f"{_YES}|{_VOID}"),
        (f"{_VOID_TITLE}status", "submitted|requested|pending|approved"),
        # Some databases write a year such as 0001, 1900 or 1970 for an empty date.
        (f"{_VOID_TITLE}(date|at|on|datum|am)", f"(?!{_EMPTY_DATE}).*[1-9]"),
        (f"(shipment|is|ist)*({_RETURN})(label)?(flag)?", _YES),
    )
]
"""Patterns for a simplified column title, and for the start of a cell that voids."""

IN_NUMBER: Final = [re.compile(rf"(?!http).*\b({_VOID}|{_RETURN})[a-z]*( |$)")]
"""The patterns for such a word beside a tracking number, as in ``VOID 1Z99``."""


def find_void_patterns(title: str) -> list[re.Pattern[str]]:
    """Return the patterns for :func:`is_voided`, given a column's simplified title."""
    return [value for titles, value in _RULES if titles.fullmatch(title)]


def is_voided(cell: str, patterns: list[re.Pattern[str]]) -> bool:
    """Return whether a cell says that its label is voided, refunded or a return."""
    return any(pattern.match(cell.lower().replace("_", " ")) for pattern in patterns)
