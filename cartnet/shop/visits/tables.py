"""Tables for the counts of visits. A day is a date such as ``2027-01-05``."""

import msgspec

from cartnet.replication.objects.layout import stored


@stored("visit_counts", "day", "name", "medium", "campaign")
class VisitCountRow(msgspec.Struct, frozen=True, gc=False):
    """The visits from one source on one day. A missing medium or campaign is empty.

    :ivar day: The date in the shop's time zone.
    :ivar is_built_in: 1 if the source is exempt from the day's limit on sources, or 0.
    """

    day: str
    name: str
    medium: str
    campaign: str
    visits: int
    is_built_in: int


@stored("visit_writers", "writer")
class VisitWriterRow(msgspec.Struct, frozen=True, gc=False):
    """The progress of one web server's batches, so that none is counted twice.

    :ivar writer: A random id, which the web server draws when it starts.
    :ivar sequence: The number of its latest batch.
    :ivar day: The latest day in any of its batches.
    """

    writer: str
    sequence: int
    day: str
