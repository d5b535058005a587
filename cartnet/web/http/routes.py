"""Derives the routes under ``/api/v1`` from the call definitions.

A route maps an HTTP method and path to a call. The call's arguments come from the path,
and then from the query for a GET or from the JSON body otherwise.
"""

import re
from typing import Final, get_args, get_origin, get_type_hints

from cartnet.shop.api.call import AnyCall
from cartnet.shop.assembly.definitions import CALLS
from cartnet.web.definitions import CONSOLE_CALLS

PREFIX: Final = "/api/v1"

OTHER_LABEL: Final = "other"
"""The metrics' label for unknown routes, methods and calls, which keeps label
cardinality bounded.
"""

_KEYLESS: Final = CONSOLE_CALLS.keys() | {"login", "logout"}


class HttpRoute:
    """The mapping of one HTTP method and path to a call.

    :ivar path: the path after :data:`PREFIX`.
    :ivar path_fields: maps each placeholder in the path to an argument name.
    :ivar body_fields: the arguments that are read from the body.
    :ivar query: the arguments that are read from the query.
    :ivar flags: the query arguments that are booleans.
    :ivar numbers: the query arguments that are integers.
    :ivar lists: the query arguments that are lists, and are given once per element.
    :ivar takes_key: whether the route accepts an ``Idempotency-Key`` header.
    """

    def __init__(self, call: AnyCall, http: str) -> None:
        self.call = call
        self.method, path, *status = http.split()
        self.status = int(status[0]) if status else 200 if call.response else 204
        self.path = re.sub(r"=\w+", "", path)
        placeholders = re.findall(r"{(\w+)=?(\w*)}", path)
        self.path_fields = {name: argument or name for name, argument in placeholders}
        self.is_write = self.method != "GET"
        self.takes_key = self.is_write and call.name not in _KEYLESS
        excluded = {*self.path_fields.values(), *call.trusted_fields}
        fields = call.arguments.__struct_fields__
        others = tuple(name for name in fields if name not in excluded)
        self.body_fields = others if self.is_write else ()
        self.query = () if self.is_write else others
        self.flags = self._of_type(bool)
        self.numbers = self._of_type(int)
        self.lists = self._of_type(tuple)

    def _of_type(self, kind: type) -> frozenset[str]:
        types = get_type_hints(self.call.arguments)
        return frozenset(
            name
            for name in self.query
            if kind in (types[name], get_origin(types[name]), *get_args(types[name]))
        )


ROUTES: Final = tuple(
    HttpRoute(call, call.http) for call in (CALLS | CONSOLE_CALLS).values() if call.http
)
