"""Only the state machines' rules know a format older than the previous release's."""

import ast
import re
from collections.abc import Iterator, Mapping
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
    "server.unclean_stops": "Releases before 0.14.0 left the marker of a run alone.",
    "shop.accounts.rules": "`first_version` decides whether sessions may be unchecked.",
    "shop.settings.shop_currency": "`first_version` decides a currency's decimals.",
    "tools.backup.copy": "Old files do not heed the marker that skips numbers.",
}
"""The modules outside the rules that name an old format, with the reasons."""

REFUSAL_READERS: Final = {
    "cartnet/shop/api/errors.py": "It builds the refusal.",
    "cartnet/shop/checkout/failures.py": "A refusal is no fault of the shop.",
    "cartnet/shop/customers/deletion.py": "A rule refuses in this way.",
    "cartnet/shop/kept_orders/rules.py": "A rule refuses in this way.",
    "cartnet/tools/operator_client.py": "It does not retry after a refusal.",
    "cartnet/web/files/shop_client.py": "It does not retry after a refusal.",
}
"""The files that handle every release's refusals alike, with the reasons."""

REFUSAL: Final = re.compile(
    r"""["']upgrading["']|\.upgrading\b|upgraded: omit|has no argument ["']\(?\w"""
)
"""Matches code that tells the refusal of a newer call or argument from other errors."""

CAPABILITY: Final = re.compile(r"\bversions\.([A-Z][A-Z0-9_]*)\b")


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


@cache
def read_sources() -> dict[str, str]:
    """Return the text of each file that could hold a fallback, by its path."""
    patterns = "cartnet/**/*.py", "web_console/js/**/*.js", "deploy/**/*"
    return {
        path.relative_to(TOP).as_posix(): path.read_text("utf-8")
        for pattern in patterns
        for path in sorted(TOP.glob(pattern))
        if path.is_file()
    }


def list_capabilities() -> dict[str, Capability]:
    return {k: v for k, v in vars(versions).items() if isinstance(v, Capability)}


def find_capability_faults(
    declared: Mapping[str, Capability], sources: Mapping[str, str]
) -> Iterator[str]:
    """Yield each expired, unknown or unused capability, and each unnamed fallback."""
    unused = dict(declared)
    for path, text in sources.items():
        names = sorted(set(CAPABILITY.findall(text)))
        for name in names:
            unused.pop(name, None)
            if name in declared and declared[name].since <= OLDEST_SERVED:
                yield f"{path}: {name} has expired"
            elif name not in declared and not hasattr(versions, name):
                yield f"{path}: {name} is not declared"
        is_named = any(name in declared for name in names)
        if REFUSAL.search(text) and not is_named and path not in REFUSAL_READERS:
            yield f"{path}: its fallback names no capability"
    for name in unused:
        yield f"no fallback names {name}"


def test_only_rules_and_their_helpers_ask_a_gate() -> None:
    assert find_outside_rules(r"\bold_rules\.[A-Z]") == []


def test_only_rules_and_readers_of_old_data_name_an_old_format() -> None:
    numbers = "|".join(map(str, range(versions.FIRST, OLDEST_SERVED + 1)))
    # `Since` dates a stored field, and stays for ever.
    found = find_outside_rules(rf"(?<!Since\()versions\.V({numbers})\b")

    modules = {name.module.removeprefix("cartnet.") for name in found}
    assert modules == READERS_OF_OLD_DATA.keys()


def test_each_fallback_has_a_capability_that_has_not_expired() -> None:
    assert list(find_capability_faults(list_capabilities(), read_sources())) == []


def test_each_listed_file_reads_refusals() -> None:
    assert [e for e in REFUSAL_READERS if not REFUSAL.search(read_sources()[e])] == []


NAMED: Final = "// For `versions.WRAPS`.\nif (error.details.upgrading) omit();"


@pytest.mark.parametrize(
    ("since", "text", "faults"),
    [
        (OLDEST_SERVED + 1, NAMED, []),
        (OLDEST_SERVED, NAMED, ["a: WRAPS has expired"]),
        (None, "# For `versions.WRAPS`.", ["a: WRAPS is not declared"]),
        (OLDEST_SERVED + 1, "versions.NEWEST", ["no fallback names WRAPS"]),
        (None, '"upgrading" in error.details', ["a: its fallback names no capability"]),
        (None, '/has no argument "wrap/', ["a: its fallback names no capability"]),
    ],
)
def test_faults_of_capabilities_are_found(
    since: int | None, text: str, faults: list[str]
) -> None:
    declared = {} if since is None else {"WRAPS": Capability(since)}

    assert list(find_capability_faults(declared, {"a": text})) == faults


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
