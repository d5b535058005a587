"""The additions of the previous release's format version, and a log's use of them.

An addition is named ``Command``, ``Struct.field`` or ``table.column``. A field or a
column counts as used once it has another value than its default.
"""

from collections.abc import Iterator
from contextlib import closing
from functools import cache, reduce
from operator import or_
from typing import Any, get_args, get_type_hints

import msgspec

from cartnet.base.versions import OLDEST_SERVED
from cartnet.replication.objects.layout import LAYOUTS, Column, Since
from cartnet.shop.assembly.machines import machine_for
from cartnet.verification.simulator.release import current_module
from tests.released.logs.recording import Entry, Log, Member, patched_limits


def list_new_columns(kind: str) -> list[tuple[str, Column]]:
    """Return the columns that were added to a group's tables, with their tables."""
    layouts = [LAYOUTS[row] for row in machine_for(kind).kinds]
    tables = [t for each in layouts for t in (each.table, each.lines) if t]
    return [
        (table.name, column)
        for table in tables
        for column in table.columns
        if column.since == OLDEST_SERVED
    ]


@cache
def list_additions(kind: str) -> frozenset[str]:
    """Return a group's new commands, fields and columns, and all of its tables.

    No declaration says which tables are new.
    """
    commands = machine_for(kind).rules.rules
    names = {each.__name__ for each in commands if each.since == OLDEST_SERVED}
    names |= {name for each in commands for name in _list_new_fields(each)}
    names |= {f"{table}.{column.name}" for table, column in list_new_columns(kind)}
    return frozenset(names | _list_tables(kind))


def _is_new(hint: Any) -> bool:
    if isinstance(hint, Since):
        return hint.version == OLDEST_SERVED
    return any(map(_is_new, get_args(hint)))


def _list_new_fields(hint: Any) -> Iterator[str]:
    if not (isinstance(hint, type) and issubclass(hint, msgspec.Struct)):
        for each in get_args(hint):
            yield from _list_new_fields(each)
        return
    hints = get_type_hints(hint, include_extras=True)
    for field in _fields_of(hint):
        if _is_new(hints[field.name]):
            yield _name_field(hint, field.name)
        yield from _list_new_fields(hints[field.name])


_fields_of = cache(msgspec.structs.fields)


@cache
def _name_field(struct: type, field: str) -> str:
    """Name a field after the first base class that has it."""
    bases = [each for each in struct.__mro__ if issubclass(each, msgspec.Struct)]
    first = [each for each in bases if field in each.__struct_fields__][-1]
    return f"{first.__name__}.{field}"


def _list_set_fields(value: Any) -> Iterator[str]:
    if isinstance(value, msgspec.Struct):
        for field in _fields_of(type(value)):
            if (part := getattr(value, field.name)) != field.default:
                yield _name_field(type(value), field.name)
                yield from _list_set_fields(part)
    elif isinstance(value, tuple | list):
        for part in value:
            yield from _list_set_fields(part)


def _watch_rows(member: Member, kind: str) -> None:
    """Make a database note each used table and new column in ``temp.uses``."""
    watched = [(table, table, "TRUE") for table in _list_tables(kind)]
    for table, column in list_new_columns(kind):
        default = "NULL" if column.default is None else column.default
        condition = f"NEW.{column.name} IS NOT {default}"
        watched.append((f"{table}.{column.name}", table, condition))
    member.cursor.execute("CREATE TEMP TABLE uses (name TEXT)")
    for name, table, condition in watched:
        for event in ("INSERT", "UPDATE"):
            member.cursor.execute(
                f'CREATE TEMP TRIGGER "{event} {name}" AFTER {event} ON {table}'
                f" WHEN {condition} BEGIN INSERT INTO uses VALUES ('{name}'); END"
            )


def _list_tables(kind: str) -> set[str]:
    return {LAYOUTS[row].table.name for row in machine_for(kind).kinds}


def list_uses(log: Log) -> set[str]:
    """Apply a log, and return the additions that it uses."""
    header, used, index = log.header, set(), 0
    command_type = reduce(or_, machine_for(header.kind).rules.rules)
    decode = msgspec.json.Decoder(tuple[int, command_type]).decode
    member = Member(current_module, header.kind, header.version)
    with closing(member), patched_limits(header.limits):
        _watch_rows(member, header.kind)
        for step in log.steps:
            if not isinstance(step, Entry):
                member.change_group(step)
                continue
            index += 1
            member.apply(index, bytes(step.command))
            _, command = decode(step.command)
            used |= {type(command).__name__, *_list_set_fields(command)}
        used |= {name for (name,) in member.cursor.execute("SELECT name FROM uses")}
    return used & list_additions(header.kind)
