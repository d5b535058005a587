"""The routes below ``/api/v1``: the calls' definitions as HTTP has them.

A route is a call of the protocol under a method and a path. What the path and the query
hold are arguments of that call; the rest of them are the fields of the JSON body.
"""

from __future__ import annotations

import re
from typing import Final, get_args, get_type_hints

from cartnet.shop.api.arguments import TRUSTED_FIELDS
from cartnet.shop.api.call import Call
from cartnet.shop.api.definitions import CALLS
from cartnet.web.definitions import CONSOLE_CALLS

PREFIX: Final = "/api/v1"

_KEYLESS: Final = CONSOLE_CALLS.keys() | {"login", "logout"}


class Route:
    """One method of one path.

    :ivar path: below :data:`PREFIX`.
    :ivar in_path: its placeholders, and which argument each is.
    :ivar in_body: the arguments that stand in the body, and
    :ivar query: those in the query, of which
    :ivar flags: are true or false, and
    :ivar numbers: integers.
    :ivar takes_key: whether an ``Idempotency-Key`` makes it one effect.
    """

    def __init__(self, call: Call, http: str) -> None:
        self.call = call
        self.method, path, *status = http.split()
        self.status = int(status[0]) if status else 200 if call.answer else 204
        self.path = re.sub(r"=\w+", "", path)
        placeholders = re.findall(r"{(\w+)=?(\w*)}", path)
        self.in_path = {name: argument or name for name, argument in placeholders}
        self.is_write = self.method != "GET"
        self.takes_key = self.is_write and call.name not in _KEYLESS
        elsewhere = {*self.in_path.values(), *TRUSTED_FIELDS}
        fields = call.arguments.__struct_fields__
        others = tuple(name for name in fields if name not in elsewhere)
        self.in_body = others if self.is_write else ()
        self.query = () if self.is_write else others
        self.flags = self._of_type(bool)
        self.numbers = self._of_type(int)

    def _of_type(self, kind: type) -> frozenset[str]:
        forms = get_type_hints(self.call.arguments)
        return frozenset(
            name for name in self.query if kind in (forms[name], *get_args(forms[name]))
        )


ROUTES: Final = tuple(
    Route(call, call.http) for call in (CALLS | CONSOLE_CALLS).values() if call.http
)
