"""The log command that adds visits."""

from cartnet.replication.objects.commands import Command
from cartnet.shop.machines.locks import Lock

VisitCount = tuple[str, str, str, int, bool]
"""A source's name, medium and campaign, its visits, and whether it is built in.

The sender says which sources are built in, because that differs between releases.
"""


class RecordVisits(Command, frozen=True, tag="record_visits"):
    """Add a web server's batch of visits to a day. Repeating this changes nothing.

    :ivar writer: The web server's random id.
    :ivar sequence: A number that is higher in each of the writer's batches.
    :ivar day: The date in the shop's time zone, which state machines cannot compute.
    """

    locks = (Lock.VISITS,)

    writer: str
    sequence: int
    day: str
    counts: tuple[VisitCount, ...]
