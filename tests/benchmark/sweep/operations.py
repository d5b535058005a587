"""Lists the operations from cartnet's own lists of calls, routes and commands."""

import json
import re
from collections.abc import Callable, Iterator
from functools import partial
from typing import Any, Final, NamedTuple
from urllib.parse import quote, urlencode

from cartnet.shop.api.admin_commands import ADMIN_COMMANDS
from cartnet.shop.api.arguments import struct_fields
from cartnet.shop.api.call import AnyCall
from cartnet.shop.assembly.definitions import CALLS
from cartnet.tools.main import COMMANDS
from cartnet.web.definitions import CONSOLE_CALLS
from cartnet.web.http.routes import PREFIX, ROUTES
from cartnet.web.site import openapi
from cartnet.web.woocommerce import api as woocommerce
from cartnet.web.woocommerce.wire import PREFIX as WOOCOMMERCE
from tests.benchmark.sweep.cases import CASES, TASKS, VALUES, Case
from tests.benchmark.sweep.shop import Json, Refused, Shop, Step
from tests.reference.routes import OTHER_ROUTES

PUBLIC_CALLS: Final = {
    name: call
    for name, call in (CALLS | CONSOLE_CALLS).items()
    if call.access != "replica"
}

_ROUTES: Final = {route.call.name: route for route in ROUTES}
_PLACEHOLDER: Final = re.compile(r"{(\w+)}")

type _Binder = Callable[[Shop, Case], Step]
"""Returns the step that runs an operation with a case's arguments."""


class Operation(NamedTuple):
    """Something to time.

    :ivar name: For a further case of an operation, a colon and a label are added.
    :ivar prepare: Makes what the operation needs, and returns the step to time.
    """

    name: str
    prepare: Callable[[Shop], Step]
    is_get: bool = False


def required_arguments(call: AnyCall) -> list[str]:
    fields = struct_fields(call.arguments)
    names = [field.encode_name for field in fields if field.required]
    return [name for name in names if name not in call.trusted_fields]


def _complete(shop: Shop, args: Json, names: list[str]) -> Json:
    """Add the missing arguments from ``VALUES``."""
    missing = {name: VALUES[name] for name in names if name not in args}
    return args | {k: v(shop) if callable(v) else v for k, v in missing.items()}


def _format_query(args: Json) -> str:
    texts = {k: json.dumps(v) if isinstance(v, bool) else v for k, v in args.items()}
    return f"?{urlencode(texts, doseq=True)}" if args else ""


def _bind_http(method: str, path: str, caller: str, shop: Shop, case: Case) -> Step:
    """Put the arguments into the path's placeholders, and the others into the query.

    :param caller: The attribute of the shop that has the default caller, if any.
    """
    args = _complete(shop, case.args, _PLACEHOLDER.findall(path))
    path = _PLACEHOLDER.sub(lambda found: quote(str(args.pop(found[1]))), path)
    session = case.caller or (getattr(shop, caller) if caller else "")
    return partial(shop.request, method, path + _format_query(args), session, case.body)


def _bind_call(call: AnyCall, shop: Shop, case: Case) -> Step:
    args = _complete(shop, case.args, required_arguments(call))
    call.decode(json.dumps(args).encode(), trusted=False)
    session = case.caller
    if not session and call.access in ("staff", "operator"):
        session = shop.operator
    elif not session and (call.access != "anyone" or "order" in args):
        session = shop.customer
    if (route := _ROUTES.get(call.name)) is None:
        send = shop.ask_console if call.name in CONSOLE_CALLS else shop.ask
        return partial(send, session or None, call.name, **args)
    in_url: dict[str, Any] = {at: args.pop(n) for at, n in route.path_fields.items()}
    if route.is_write:
        case = Case(in_url, session, args)
    else:
        case = Case(in_url | args, session)
    return _bind_http(route.method, PREFIX + route.path, "", shop, case)


def _bind_command(name: str, shop: Shop, case: Case) -> Step:
    def run() -> str:
        done = shop.cluster.tool(name, *case.args.get("words", ()))
        if done.returncode:
            raise Refused(done.returncode, done.stderr or done.stdout)
        return done.stdout

    return run


def _bind_admin_command(name: str, shop: Shop, case: Case) -> Step:
    def run() -> str:
        reply = shop.cluster.admin_command(
            " ".join([name, *case.args.get("words", ())])
        )
        if reply.startswith("error"):
            raise Refused(reply)
        return reply

    return run


def _list_binders() -> Iterator[tuple[str, _Binder, bool]]:
    """Yield each operation's name and binder, and whether it is a GET request."""
    for name, call in PUBLIC_CALLS.items():
        is_get = name in _ROUTES and not _ROUTES[name].is_write
        yield name, partial(_bind_call, call), is_get
    for path, by_method in openapi.document(secure=True)["paths"].items():
        for method, described in by_method.items():
            if (name := described["operationId"]) not in _ROUTES:
                bind = partial(_bind_http, method.upper(), path, "operator")
                yield name, bind, method == "get"
    for methods, paths, _ in OTHER_ROUTES:
        # WooCommerce's routes have a list of their own.
        if not paths.startswith("/wp-json"):
            for method in methods.split():
                for path in paths.split():
                    bind = partial(_bind_http, method, path, "")
                    yield f"{method} {path}", bind, method == "GET"
    for route in woocommerce.ROUTES:
        path = route.pattern
        path = path if path.startswith("/") else f"{WOOCOMMERCE}/{path}".rstrip("/")
        bind = partial(_bind_http, route.method, path, "app")
        yield f"app {route.method} {route.pattern or '/'}", bind, route.method == "GET"
    for name in COMMANDS:
        yield f"cartnet {name}", partial(_bind_command, name), False
    for name in ADMIN_COMMANDS:
        yield f"admin {name}", partial(_bind_admin_command, name), False


def _prepare(name: str, bind: _Binder, shop: Shop) -> Step:
    given = CASES.get(name, Case({}))
    case = given(shop) if callable(given) else given
    step = bind(shop, case)

    def run() -> None:
        response = step()
        text = response.decode("latin-1") if isinstance(response, bytes) else response
        if not re.search(case.expect, str(text)):
            raise Refused(f"the response lacks {case.expect}", str(text)[:1000])

    return run


def list_operations() -> list[Operation]:
    """Return all operations. The GET requests come first, before any write."""
    operations = [
        Operation(name, partial(_prepare, name, bind), is_get)
        for base, bind, is_get in _list_binders()
        for name in (base, *(each for each in CASES if each.startswith(f"{base}: ")))
    ]
    operations += [Operation(name, prepare) for name, prepare in TASKS.items()]
    return sorted(operations, key=lambda operation: not operation.is_get)
