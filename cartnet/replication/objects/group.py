"""What every machine keeps: its group's id, the log's time, and the tables' version."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from cartnet.base import versions
from cartnet.shop.machines.results import Refusal
from cartnet.shop.machines.state import Group

if TYPE_CHECKING:
    from cartnet.replication.objects.tables import Tables

FORMING: Final = Refusal(
    "unavailable", "The group is still being formed; try again in a moment."
)
"""What is answered, and not remembered, before the group's first command."""


def _group(tables: Tables) -> Group:
    group = tables.get(Group, 1)
    assert group is not None, "it is there from the start"
    return group


def group_id(tables: Tables) -> str | None:
    """Return the group's random id, or ``None`` before its first command."""
    return _group(tables).group_id


def found(tables: Tables, new_id: str) -> bool:
    """Give the group its id; say whether it had none (a former one stands)."""
    group = _group(tables)
    if group.group_id is not None:
        return False
    first_version = group.version if group.version >= versions.V7 else 0
    tables.put(replace(group, group_id=new_id, first_version=first_version))
    return True


def first_version(tables: Tables) -> int:
    """Return the version at the group's first command; 0 if that was below 7."""
    group = _group(tables)
    if group.group_id is None:
        FORMING.raise_()
    return group.first_version


def founding_id(tables: Tables) -> str | None:
    """Return the id that the group was founded with, which :func:`rename` keeps."""
    known = group_id(tables)
    return known and known.partition("_")[0]


def rename(tables: Tables, suffix: str) -> None:
    """Give the group a new id that begins with its founding id.

    Replicas recognise their group by the founding id, so those from before the renaming
    can still be fenced.
    """
    tables.put(replace(_group(tables), group_id=f"{founding_id(tables)}_{suffix}"))


def version(tables: Tables) -> int:
    """Return the version of the tables (:mod:`cartnet.base.versions`)."""
    return _group(tables).version


def speak(tables: Tables, raised: int) -> None:
    """Note a new version of the tables, which have its columns by now."""
    tables.put(replace(_group(tables), version=raised))


# --- Time ----------------------------------------------------------------------------


def time_at(tables: Tables, now: int) -> int:
    """Return the log time of a command that would be stamped ``now``."""
    group = _group(tables)
    return max(now + group.ahead, group.log_time)


def advance(tables: Tables, stamped: int) -> tuple[int, bool]:
    """Move log time on to a command's stamp; it never moves back.

    Leaders' clocks differ, so a stamp may lie before the last one. Returns the
    command's log time, and whether that is later than the last command's.
    """
    group = _group(tables)
    time = stamped + group.ahead
    if time <= group.log_time:
        return group.log_time, False
    tables.put(replace(group, log_time=time))
    return time, True


def ahead(tables: Tables, now: int) -> tuple[int, int]:
    """Return by how many seconds log time is ahead of the clocks, which say ``now``: as
    was noted, and beyond that.

    It is once most clocks of a group were wrong: it cannot go back, and would stand
    still until they have caught up.
    """
    group = _group(tables)
    return group.ahead, group.log_time - group.ahead - now


def note_ahead(tables: Tables, by: int) -> None:
    """Have log time go on at the clocks' pace, ``by`` seconds more ahead of them."""
    group = _group(tables)
    tables.put(replace(group, ahead=group.ahead + by))


def date(tables: Tables, time: int) -> int:
    """Return what a calendar says at a log time: that is for people."""
    return time - _group(tables).ahead
