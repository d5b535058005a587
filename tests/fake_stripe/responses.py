"""Checks the imitation's answers against the response types of Stripe's library."""

import pkgutil
from collections.abc import Iterator
from typing import Any, ForwardRef, Literal, Union, get_args, get_origin

from stripe import StripeObject

CLASSES = {
    "checkout.session": "stripe.checkout:Session",
    "payment_intent": "stripe:PaymentIntent",
    "refund": "stripe:Refund",
    "dispute": "stripe:Dispute",
    "event": "stripe:Event",
}


def find_faults(answer: dict[str, Any]) -> Iterator[str]:
    """Yield each field that is unknown, missing or of the wrong type."""
    name = answer["object"]
    if name == "list":
        for each in answer["data"]:
            yield from find_faults(each)
        return
    yield from _faults(answer, pkgutil.resolve_name(CLASSES[name]), name)
    if name == "event":
        yield from find_faults(answer["data"]["object"])


def _faults(value: Any, kind: Any, path: str) -> Iterator[str]:
    origin, args = get_origin(kind), get_args(kind)
    if origin is Union:
        # The library adds ``str`` to each enumeration, for values newer than itself.
        is_enumeration = any(get_origin(each) is Literal for each in args)
        kinds = [each for each in args if not (is_enumeration and each is str)]
        found = [list(_faults(value, each, path)) for each in kinds]
        yield from found[0] if all(found) else ()
    elif origin is list and isinstance(value, list):
        for each in value:
            yield from _faults(each, args[0], f"{path}[]")
    elif isinstance(value, dict) and _is_object(kind):
        yield from _object_faults(value, kind, path)
    elif isinstance(value, dict) and _is_object(origin):
        for name, each in value.items():  # An object with free keys, such as metadata.
            yield from _faults(each, args[0], f"{path}.{name}")
    elif isinstance(kind, ForwardRef):
        yield f"{path} is not {kind.__forward_arg__}, which is never expanded here"
    elif not (value in args if origin is Literal else kind in (Any, type(value))):
        yield f"{path} cannot be {value!r}"


def _is_object(kind: Any) -> bool:
    return isinstance(kind, type) and issubclass(kind, StripeObject)


def _object_faults(value: dict[str, Any], kind: type, path: str) -> Iterator[str]:
    fields = {
        name: each
        for name, each in kind.__annotations__.items()
        if name.islower() and not name.startswith("_")
    }
    for name in value.keys() - fields.keys():
        yield f"{path}.{name} is unknown"
    for name, each in fields.items():
        if name in value:
            yield from _faults(value[name], each, f"{path}.{name}")
        elif type(None) not in get_args(each):
            yield f"{path}.{name} is missing"
