"""Only the state machines' rules know a format older than the previous release's."""

import ast
import re
from collections.abc import Iterator
from functools import cache
from typing import Final, NamedTuple

import pytest

from cartnet.base import versions
from cartnet.base.versions import OLDEST_SERVED, Capability
from cartnet.shop.api.annotations import Needs, Omittable, annotated_fields
from cartnet.shop.assembly import machines
from cartnet.shop.assembly.definitions import CALLS
from tests.repository import TOP

pytestmark = pytest.mark.standard

READERS_OF_OLD_DATA: Final = {
    "ops.backups.go_back": "The copy before an upgrade can be of any release.",
    "postgres.locks": "`first_version` decides whether a checkout reads the books.",
    "replication.storage.digest": "Stored logs hold digests at fixed intervals.",
    "replication.storage.owner": "Old files do not record their group's members.",
    "replication.storage.recovery": "Old files do not record their group's members.",
    "shop.settings.rules": "`first_version` decides the default notice of sales.",
    "shop.settings.shop_currency": "`first_version` decides a currency's decimals.",
}
"""The modules outside the rules that name an old format, with the reasons."""


class Name(NamedTuple):
    module: str
    name: str


class Module(NamedTuple):
    definitions: dict[str, ast.AST]
    imports: dict[str, Name]


@cache
def parse(module: str) -> Module:
    path = TOP / f"{module.replace('.', '/')}.py"
    found = Module({}, {})
    if not path.exists():
        return found
    tree = ast.parse(path.read_text("utf-8"))
    for node in ast.walk(tree):
        if isinstance(node, ast.ImportFrom) and node.module:
            for alias in node.names:
                imported = Name(node.module, alias.name)
                found.imports[alias.asname or alias.name] = imported
    for node in tree.body:
        match node:
            case (
                ast.FunctionDef(name=name)
                | ast.AsyncFunctionDef(name=name)
                | ast.ClassDef(name=name)
                | ast.AnnAssign(target=ast.Name(id=name))
            ):
                found.definitions[name] = node
    return found


def list_references(module: str, definition: ast.AST) -> Iterator[Name]:
    imports = parse(module).imports
    for node in ast.walk(definition):
        match node:
            case ast.Name(id=name):
                yield imports.get(name, Name(module, name))
            case ast.Attribute(value=ast.Name(id=owner)) if owner in imports:
                yield Name(".".join(imports[owner]), node.attr)


@cache
def find_rules_and_helpers() -> frozenset[Name]:
    """Return the definitions that the machines can reach. A class counts as a whole."""
    pending = [Name(machines.__name__, "machine_for")]
    for kind in ("balancer", "shard", "inventory"):
        for rule in machines.machine_for(kind).rules.rules.values():
            function = getattr(rule, "func", rule)
            pending.append(Name(function.__module__, function.__qualname__))
    found = set()
    while pending:
        name = pending.pop()
        definition = parse(name.module).definitions.get(name.name)
        # The list of features also names their handlers and jobs.
        if definition and name not in found and name.name != "FEATURES":
            found.add(name)
            pending += list_references(name.module, definition)
    return frozenset(found)


def find_outside_rules(pattern: str) -> list[Name]:
    """Return the definitions outside the rules whose code matches a pattern."""
    found = []
    for path in sorted(TOP.glob("cartnet/**/*.py")):
        if re.search(pattern, path.read_text("utf-8")):
            module = ".".join(path.relative_to(TOP).with_suffix("").parts)
            found += [
                Name(module, name)
                for name, definition in parse(module).definitions.items()
                if re.search(pattern, ast.unparse(definition))
            ]
    return [name for name in found if name not in find_rules_and_helpers()]


def test_only_rules_and_their_helpers_ask_a_gate() -> None:
    assert find_outside_rules(r"\bold_rules\.[A-Z]") == []


def test_only_rules_and_readers_of_old_data_name_an_old_format() -> None:
    numbers = "|".join(map(str, range(versions.FIRST, OLDEST_SERVED + 1)))
    # `Since` dates a stored field, and stays for ever.
    found = find_outside_rules(rf"(?<!Since\()versions\.V({numbers})\b")

    modules = {name.module.removeprefix("cartnet.") for name in found}
    assert modules == READERS_OF_OLD_DATA.keys()


def test_no_capability_has_expired() -> None:
    declared = [e for e in vars(versions).values() if isinstance(e, Capability)]

    assert [each for each in declared if each.since <= OLDEST_SERVED] == []


@pytest.mark.parametrize("kind", [Needs, Omittable])
def test_no_annotation_of_an_argument_has_expired(
    kind: type[Needs | Omittable],
) -> None:
    assert [
        (call.name, field)
        for call in CALLS.values()
        for field, annotation in annotated_fields(call.arguments, kind).items()
        if annotation.since <= OLDEST_SERVED
    ] == []


def test_no_call_or_command_waits_for_an_old_format() -> None:
    expired = range(versions.FIRST + 1, OLDEST_SERVED + 1)
    commands = [
        command
        for kind in ("balancer", "shard", "inventory")
        for command in machines.machine_for(kind).rules.rules
    ]

    assert [e for e in (*CALLS.values(), *commands) if e.since in expired] == []
