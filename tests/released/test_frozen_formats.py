"""A released format version never changes.

Today's declarations, without those of later versions, must equal the release's own. If
a test here fails, give the addition a format version that has not been released.
"""

import sqlite3
import tarfile
from contextlib import closing
from importlib import import_module
from pathlib import Path
from typing import Annotated, Literal, get_args, get_origin, get_type_hints

import msgspec
import pytest
from msgspec import inspect

from cartnet import __version__
from cartnet.base import versions
from cartnet.replication.objects.layout import Since
from cartnet.verification.simulator.release import current_module, register_package
from tests.released import FROZEN, FROZEN_RELEASE, source

pytestmark = pytest.mark.standard

KINDS = ("balancer", "shard", "inventory")

STORED_AS_JSON = (
    "replication.objects.commands.CommandRejected",
    "shop.catalogue.price_history.History",
    "shop.catalogue.renaming.renames.Rename",
    "shop.catalogue.results.Imported",
    "shop.catalogue.sale_prices.DatedSale",
    "shop.documents.results.Document",
    "shop.orders.contacts.StoredContact",
    "shop.product_ids.prices.DatedPrices",
    "shop.refunds.results.Credit",
    "shop.settings.model.Settings",
    "shop.tax_table.lookup.StoredRate",
    "shop.webhooks.succession._Bookmark",
)
"""The types in text columns, apart from those that are also fields of commands."""


def released_module(name):
    return import_module(f"{register_package(source(FROZEN_RELEASE))}.{name}")


def declared_version(hint):
    """Return the format version that a field's annotation names, or 0."""
    if type(hint).__name__ == "Since":
        return hint.version
    if type(hint).__name__ == "ContactField":
        return hint.since
    if get_origin(hint) is not Annotated and Literal in map(get_origin, get_args(hint)):
        return 0  # In a union of literals, a mark dates only some of the values.
    return max(map(declared_version, get_args(hint)), default=0)


def newer_values(hint):
    """Return the literal values that an annotation marks with a later version."""
    args = get_args(hint)
    if get_origin(hint) is Annotated and get_origin(args[0]) is Literal:
        return set(get_args(args[0])) if declared_version(hint) > FROZEN else set()
    return set().union(*map(newer_values, args))


def field_versions(module, struct):
    hints = get_type_hints(struct, include_extras=True)
    found = {name: declared_version(hint) for name, hint in hints.items()}
    # The optional fields of an item take their versions from their columns.
    details = {e.name: e.since for e in module("shop.catalogue.details").DETAILS}
    return found | details if details.keys() <= found.keys() else found


def describe(module, path, info, hint=None):
    """Yield a line for each fact that decides how a type is encoded."""
    match info:
        case inspect.StructType(cls=struct):
            omits = struct.__struct_config__.omit_defaults
            yield f"{path}: struct, tag {info.tag}, array {info.array_like}"
            since = field_versions(module, struct)
            hints = get_type_hints(struct, include_extras=True)
            for field in info.fields:
                if since[field.name] > FROZEN and field.required:
                    yield f"{path}.{field.name} is new, but has no default"
            fields = [each for each in info.fields if since[each.name] <= FROZEN]
            # Settings are encoded by a function that leaves out newer defaults. A
            # review is stored by column, and an older process ignores unknown fields.
            is_exempt = path == "Settings" or struct.__name__ == "RestoreReviewRow"
            new = [e for e in msgspec.structs.fields(struct) if since[e.name] > FROZEN]
            has_default = any(each.default is not msgspec.UNSET for each in new)
            if has_default and not omits and not is_exempt:
                yield f"{path} encodes the defaults of its new fields"
            for place, field in enumerate(fields):
                name = f"{path}.{field.encode_name}"
                default = "required" if field.required else f"{field.default!r}"
                omitted = omits and not field.required
                yield f"{name}: field {place}, {default}, omitted {omitted}"
                yield from describe(module, name, field.type, hints[field.name])
        case inspect.NamedTupleType():
            for place, field in enumerate(info.fields):
                name = f"{path}[{place}]"
                default = "required" if field.required else f"{field.default!r}"
                yield f"{name}: {field.name}, {default}"
                yield from describe(module, name, field.type)
        case inspect.UnionType():
            for each in info.types:
                yield from describe(module, path, each, hint)
        case inspect.TupleType():
            for place, each in enumerate(info.item_types):
                yield from describe(module, f"{path}[{place}]", each)
        case inspect.CollectionType():
            yield from describe(module, f"{path}[]", info.item_type)
        case inspect.DictType():
            yield from describe(module, f"{path}{{}}", info.value_type)
        case inspect.Metadata():
            yield from describe(module, path, info.type, hint)
        case inspect.LiteralType():
            for value in set(info.values) - newer_values(hint):
                yield f"{path}: value {value!r}"
        case _:
            yield f"{path}: {info}"


def commands(module):
    for kind in KINDS:
        for command in module("shop.assembly.machines").machine_for(kind).rules.rules:
            if command.since <= FROZEN:
                path = f"{kind} {command.__struct_config__.tag}"
                yield f"{path}: key {getattr(command, 'key_fields', ())}"
                yield from describe(module, path, inspect.type_info(command))


def stored_json(module):
    for each in STORED_AS_JSON:
        package, _, name = each.rpartition(".")
        struct = getattr(module(package), name)
        yield from describe(module, name, inspect.type_info(struct))


def tables(module):
    """Describe the release's tables as SQLite has them at each released version.

    Later tables do not count, because only later commands write to them.
    """
    for kind in KINDS:
        released = released_module("shop.assembly.machines").machine_for(kind).kinds
        layouts = released_module("replication.objects.layout").LAYOUTS
        pairs = [(layouts[row].table, layouts[row].lines) for row in released]
        names = {table.name for pair in pairs for table in pair if table}
        rows = module("shop.assembly.machines").machine_for(kind).kinds
        for version in range(versions.FIRST, FROZEN + 1):
            with closing(sqlite3.connect(":memory:")) as connection:
                cursor = connection.cursor()
                layout = module("replication.objects.layout")
                layout.create(cursor, rows)
                layout.add_columns(cursor, names, versions.FIRST, version)
                for name, sql in cursor.execute(
                    "SELECT tbl_name, sql FROM sqlite_master"
                ):
                    if name in names:
                        yield f"{kind} at version {version}: {sql}"


@pytest.mark.parametrize("facts", [tables, commands, stored_json])
def test_released_versions_are_unchanged(facts):
    today, released = set(facts(current_module)), set(facts(released_module))

    assert len(released) > 50
    changes = [f"+ {each}" for each in sorted(today - released)]
    changes += [f"- {each}" for each in sorted(released - today)]
    assert not changes, "\n".join(changes)


def test_every_earlier_format_is_frozen():
    assert released_module("base.versions").NEWEST == FROZEN
    assert versions.NEWEST - FROZEN <= 1
    assert __version__ != FROZEN_RELEASE or versions.NEWEST == FROZEN


@pytest.mark.parametrize(
    ("field", "omits", "is_allowed"),
    [
        (("b", Annotated[int, Since(FROZEN + 1)], 0), True, True),
        (("b", Annotated[int, Since(FROZEN + 1)], 0), False, False),
        (("b", Annotated[int, Since(FROZEN + 1)], msgspec.UNSET), False, True),
        (("b", Annotated[int, Since(FROZEN + 1)]), True, False),
        (("b", Annotated[int, Since(FROZEN)], 0), True, False),
        (("b", int, 0), True, False),
    ],
)
def test_only_an_omitted_field_of_a_later_version_may_be_added(
    field, omits, is_allowed
):
    def facts(*more):
        inner = msgspec.defstruct("Inner", [("a", str), *more], omit_defaults=omits)
        info = inspect.type_info(tuple[inner, ...] | None)
        return set(describe(current_module, "", info))

    assert (facts(field) == facts()) is is_allowed


@pytest.mark.parametrize(
    ("hint", "is_allowed"),
    [
        (Literal["a", "b"] | Annotated[Literal["c"], Since(FROZEN + 1)], True),
        (Literal["a", "b"] | Annotated[Literal["c"], Since(FROZEN)], False),
        (Literal["a"] | Annotated[Literal["b"], Since(FROZEN + 1)], False),
        (Literal["a", "b", "c"], False),
    ],
)
def test_only_a_value_of_a_later_version_may_be_added(hint, is_allowed):
    def facts(hint):
        info = inspect.type_info(msgspec.defstruct("Inner", [("a", hint)]))
        return set(describe(current_module, "", info))

    assert (facts(hint) == facts(Literal["a", "b"])) is is_allowed


def test_the_archive_has_what_the_next_release_needs():
    with tarfile.open(Path(__file__).with_name(f"{FROZEN_RELEASE}.tar.xz")) as archive:
        assert "comment" in archive.pax_headers, "The archive must name its commit."
    folder = source(FROZEN_RELEASE)
    needed = "README.md cartnet.ini deploy docs examples twisted web_console"

    assert set(needed.split()) <= {path.name for path in folder.iterdir()}
    assert (
        f'__version__ = "{FROZEN_RELEASE}"'
        in (folder / "cartnet/__init__.py").read_text()
    )
