"""Every call and argument that the frozen release lacks says which version adds it.

The release gate derives from these annotations when older processes must be shut out.
"""

from importlib import import_module
from typing import Annotated, Literal

import msgspec
import pytest

from cartnet.replication.objects.layout import Since
from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.annotations import Needs, Omittable, annotated_fields
from cartnet.shop.api.argument_versions import list_arguments
from cartnet.shop.api.arguments import struct_fields
from cartnet.shop.api.call import Call
from cartnet.shop.assembly.definitions import ROUTED
from cartnet.verification.simulator.release import register_package
from tests.released import FROZEN, FROZEN_RELEASE, source

pytestmark = pytest.mark.standard

CONDITIONS = ("expected", "expected_refunds", "expected_version", "if_absent")


def omits_default(argument):
    """Return whether an argument is not encoded while it has its default."""
    defaults = {e.encode_name: e.default for e in struct_fields(argument.struct)}
    is_unset = defaults[argument.path[-1]] is msgspec.UNSET
    return is_unset or argument.struct.__struct_config__.omit_defaults


def unmarked(call, released):
    """Yield a call's unannotated additions to the released one, which may be None."""
    if released is None:
        if call.is_staff_write and call.since <= FROZEN:
            yield call.name
        return
    known = {each.path: each.values for each in list_arguments(released.arguments)}
    # The other annotations make an argument wait for an upgrade, but shut nobody out.
    kinds = [Omittable] if call.is_staff_write else [Omittable, Needs]
    added = [
        (name,)
        for kind in kinds
        for name, annotation in annotated_fields(call.arguments, kind).items()
        if annotation.since > FROZEN and (name,) not in known
    ]
    # A precondition stores nothing, so it need not shut anybody out.
    added += [(e,) for e in annotated_fields(call.arguments, Needs) if e in CONDITIONS]
    for each in list_arguments(call.arguments):
        name = ".".join((call.name, *each.path))
        if any(each.path[: len(path)] == path for path in added):
            continue
        if each.path in known:
            values = known[each.path]
            for value, since in each.values.items():
                if values and value not in values and since <= FROZEN:
                    yield f"{name} = {value}"
        elif each.since > FROZEN and omits_default(each):
            added.append(each.path)
        else:
            yield name


def test_new_calls_and_arguments_are_marked():
    package = register_package(source(FROZEN_RELEASE))
    released = import_module(f"{package}.shop.assembly.definitions").ROUTED

    found = [e for name, c in ROUTED.items() for e in unmarked(c, released.get(name))]

    assert found == [], "See docs/developer/compatibility.md."


def define(*line_fields, more=(), omits=True, **options):
    line = msgspec.defstruct("Line", line_fields, omit_defaults=omits)
    fields = [("lines", tuple[line, ...]), *more]
    arguments = msgspec.defstruct("Args", fields, bases=(Arguments,), frozen=True)
    common = {"group": "inventory", "right": "orders", "audit": "staff"}
    return Call("send", arguments, "staff", **common, **options)


WAY = ("way", Literal["post"])
NEXT = Since(FROZEN + 1)


@pytest.mark.parametrize(
    ("call", "expected"),
    [
        (define(WAY), []),
        (define(WAY, ("gift", Annotated[str, NEXT] | None, None)), []),
        (define(WAY, ("gift", str | None, None)), ["send.lines.gift"]),
        (define(WAY, ("gift", Annotated[str, Since(FROZEN)], "")), ["send.lines.gift"]),
        (define(("way", Literal["post"] | Annotated[Literal["air"], NEXT])), []),
        (define(("way", Literal["post", "air"])), ["send.lines.way = air"]),
        (define(WAY, more=[("a", Annotated[int, Omittable(FROZEN + 1)], 0)]), []),
        (
            define(WAY, more=[("a", Annotated[int, Needs(FROZEN + 1, "")], 0)]),
            ["send.a"],
        ),
    ],
)
def test_an_unmarked_argument_is_found(call, expected):
    assert list(unmarked(call, define(WAY))) == expected


def test_an_argument_whose_default_would_reach_older_processes_is_found():
    call = define(WAY, ("gift", Annotated[str, NEXT], ""), omits=False)

    assert list(unmarked(call, define(WAY))) == ["send.lines.gift"]


def test_an_unmarked_write_is_found():
    assert list(unmarked(define(WAY), None)) == ["send"]
    assert list(unmarked(define(WAY, since=FROZEN + 1), None)) == []
