"""The internal call with which web servers report their counts of visits."""

from typing import Annotated, Final

from msgspec import Meta

from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import Flag, Positive
from cartnet.shop.visits.commands import RecordVisits
from cartnet.shop.visits.sources import SOURCE_CHARACTERS_MAX

_Writer = Annotated[
    str, Meta(pattern=r"\A[0-9a-f]{1,64}\Z", description="1 to 64 hexadecimal digits")
]
_Day = Annotated[
    str,
    Meta(
        pattern=r"\A[0-9]{4}-[0-9]{2}-[0-9]{2}\Z",
        description="a date such as 2027-01-05",
    ),
]
_Text = Annotated[str, Meta(max_length=SOURCE_CHARACTERS_MAX)]
_Counts = Annotated[
    tuple[tuple[_Text, _Text, _Text, Positive, Flag], ...],
    Meta(description="a list of [name, medium, campaign, visits, is_built_in]"),
]


class RecordVisitsArgs(Arguments, frozen=True):
    writer: _Writer
    sequence: Positive
    day: _Day
    counts: _Counts


RECORD_VISITS: Final = Call(
    "record_visits",
    RecordVisitsArgs,
    "replica",
    group="inventory",
    command=RecordVisits,
)

CALLS: Final = (RECORD_VISITS,)
